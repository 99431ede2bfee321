/*-------------------------------------------------------------------------
 *
 * rules_command.c
 *		Shows and changes the shared rules of pg_hba.conf, for "config hba" and "config apply".
 *
 * The author of a change has seen only the rules that the command prints.  So
 * before a change, the command reads each node's file, composes the future
 * file as the node will, and reports what else would change there.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/cluster/print.h"
#include "bin/cluster/survey.h"
#include "bin/config/commands.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/hex.h"
#include "bin/output/hint.h"
#include "bin/output/json.h"
#include "common/hba_sharing.h"
#include "common/logging.h"
#include "common/shared_config.h"

#define RULES_QUERY \
"SELECT (SELECT encode(convert_to(hba, 'UTF8'), 'hex') FROM pg_leader_fetch_config()) AS shared," \
" min(value) FILTER (WHERE kind = 'file' AND name = 'pg_hba.conf') AS file," \
" min(value) FILTER (WHERE kind = 'setting' AND name = 'primary_conninfo') AS conninfo," \
" pg_leader_version() ~ '^0[.]4' AS is_of_0_4 FROM pg_leader_get_configuration()"

typedef struct RulesChange
{
	const char *former;			/* the current rules, as the command would
								 * print them */
	const char *future;			/* the new rules */
	const char *role;			/* the nodes' role, as the primary has it */
	bool		is_first;		/* no rules are shared yet */
} RulesChange;

/* ----------
 * The present rules
 * ----------
 */

/* Returns the decoded text of a hexadecimal column of the answer, or "" if it is missing. */
static char *
decode(const CtlNode *answer, const char *column)
{
	size_t		length;
	char	   *text = ctl_hex_decode(ctl_view_text(answer, column), &length);

	return text ? text : "";
}

static const CtlNode *
ask_primary(Ctl *ctl)
{
	const CtlNode *answer = ctl_survey_read(ctl, ctl_survey_begin(ctl), RULES_QUERY);

	if (answer->state != CTL_ANSWERED)
		exit(ctl_survey_fail(ctl, answer));
	return answer;
}

/*
 * Returns the rules of pg_hba.conf that all nodes share, from the primary's
 * answer.  If none are shared yet, returns the primary's own pg_hba.conf, as
 * the text to begin with.
 */
static char *
rules_of(const CtlNode *answer)
{
	return decode(answer, ctl_view_text(answer, "shared")[0] != '\0' ? "shared" : "file");
}

/* Returns the role with which the node logs in at other nodes, from its primary_conninfo. */
static const char *
role_of(const CtlNode *answer)
{
	return ctl_conninfo_get(ctl_view_text(answer, "conninfo"), "user");
}

CtlExit
ctl_commands_print_rules(Ctl *ctl)
{
	const char *rules = rules_of(ask_primary(ctl));
	PQExpBuffer json = createPQExpBuffer();

	ctl_json_open(json, '{');
	ctl_json_key(json, "rules");
	ctl_json_text(json, rules);
	appendPQExpBufferChar(json, '}');
	if (ctl->json)
		ctl_print_json(stdout, json);
	else if (rules[0] != '\0')
		printf(rules[strlen(rules) - 1] == '\n' ? "%s" : "%s\n", rules);
	return CTL_YES;
}

/* ----------
 * What else a change does
 * ----------
 */

/*
 * Is this line of pg_hba.conf a rule that "future" lacks?  Rules that are
 * only for "role", with which the nodes log in at each other, do not count.
 */
static bool
is_removed(const HbaRule *rule, HbaRules future, const char *role)
{
	return rule->key && !hba_rules_is_only_for(rule, role) && hba_rules_find(future, rule) < 0;
}

/*
 * Warns of each rule of pg_hba.conf that only this node has, if it can match
 * the same clients, with the same effect, as a rule that the change removes
 * from those that all nodes share.  The user expects that those clients are
 * now locked out, or no longer rejected.
 */
static void
warn_of_remains(const RulesChange *change, const char *name, HbaRules own, const char *role)
{
	HbaRules	former = hba_rules_parse(change->former);
	HbaRules	future = hba_rules_parse(change->future);

	for (int i = 0; i < own.count; i++)
	{
		const HbaRule *rule = &own.lines[i];

		for (int j = 0; rule->key && !hba_rules_is_only_for(rule, role) && j < former.count; j++)
		{
			const HbaRule *removed = &former.lines[j];

			if (hba_rules_is_rejection(rule) != hba_rules_is_rejection(removed) || !hba_rules_overlap(rule, removed) ||
				!is_removed(removed, future, role))
				continue;
			pg_log_warning("%s keeps its own rule \"%s\", which can match the clients of the removed \"%s\"",
						   name, hba_rules_show(rule), hba_rules_show(removed));
			break;
		}
	}
}

/*
 * Composes the pg_hba.conf that one node will have after a change of the
 * rules that all nodes share, and warns of effects that the user may not
 * expect.  Returns true if the node gets shared rules for the first time, and
 * would lose or reorder its own.  Gaining the primary's rules does not count,
 * as that is the purpose of sharing them.
 */
static bool
foresee(const RulesChange *change, const char *name, const CtlNode *answer)
{
	HbaNode		node = {decode(answer, "file"), "", role_of(answer), ctl_survey_is(answer, "is_of_0_4")};
	bool		is_first = !hba_sharing_has_sentinel(node.present);
	const char *future;
	HbaParts	parts;
	bool		has_risk = false;

	/*
	 * Reconstruct the part with the shared rules, between its two marker
	 * lines, as the node last wrote it to pg_hba.conf.  That does not apply
	 * to a node of version 0.4, which takes whatever is between the marker
	 * lines for the shared rules.
	 */
	if (!is_first && !node.is_of_0_4)
		node.last = psprintf(SHARED_HBA_BEGIN "%s" SHARED_HBA_END,
							 hba_sharing_select(change->former, node.role, false));
	future = hba_sharing_compose(&node, hba_sharing_select(change->future, change->role, false));
	parts = hba_sharing_split(node.is_of_0_4 && hba_sharing_enclosed(node.present) ? node.present : future);
	warn_of_remains(change, name, parts.before, node.role);
	warn_of_remains(change, name, parts.after, node.role);
	for (const HbaChange *found = is_first ? hba_sharing_compare(&node, future, change->former) : NULL; found;
		 found = found->next)
	{
		pg_log_warning("pg_hba.conf of %s %s", name, hba_sharing_describe(found));
		has_risk |= found->kind != HBA_GAINED;
	}
	return has_risk;
}

/*
 * Is the node among the servers that we have queried, or a witness, which has
 * no data, and whose rules in pg_hba.conf do not matter?
 */
static bool
is_in_survey(const Ctl *ctl, int node_id)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (ctl_survey_node_id(node) == node_id)
			return true;
	}
	return ctl_survey_lists(ctl, "witnesses", node_id);
}

/*
 * Warns that this node's pg_hba.conf could not be read, if the nodes are
 * about to share their rules for the first time.  Always returns true.
 */
static bool
warn_of_unknown(const RulesChange *change, const char *name)
{
	if (change->is_first)
		pg_log_warning("the rules of %s could not be read; it will log those that it loses", name);
	return true;
}

/*
 * Warns of the side effects that new shared rules for pg_hba.conf have on
 * each node.  Ends the program if no rules were shared before, and a node
 * would or might lose rules of its own, unless --yes was given.
 */
static void
examine_nodes(const Ctl *ctl, const RulesChange *change)
{
	bool		has_risk = false;
	bool		is_blind = false;

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		const CtlNode *answer = ctl_survey_has_data(ctl, node) ? ctl_survey_read(ctl, node, RULES_QUERY) : NULL;

		if (answer && answer->state == CTL_ANSWERED)
			has_risk |= foresee(change, ctl_survey_name(ctl, node), answer);
		else if (answer || ctl_survey_is_missing(ctl, node))
			is_blind = warn_of_unknown(change, ctl_survey_name(ctl, node));
	}
	for (int i = 0; i < ctl->member_count; i++)
	{
		if (!is_in_survey(ctl, ctl->members[i].node_id))
			is_blind = warn_of_unknown(change, ctl->members[i].name);
	}
	if (!change->is_first || ctl->is_confirmed || (!has_risk && !is_blind))
		return;
	pg_log_error(has_risk ? "sharing these rules would change who is admitted, so nothing was changed" :
				 "sharing these rules might change who is admitted, so nothing was changed");
	pg_log_error_hint("%s", ctl_hint(has_risk ? HINT_KEEP_OWN_RULES : HINT_RETRY_WHEN_ALL_ANSWER));
	exit(CTL_NO);
}

/*
 * Prints the rules of pg_hba.conf that the change removes, so that the user
 * notices one that was left out by mistake, and can put it back.
 */
static void
print_removed(const Ctl *ctl, const RulesChange *change)
{
	HbaRules	former = hba_rules_parse(change->former);
	HbaRules	future = hba_rules_parse(change->future);

	for (int i = 0; i < former.count && !ctl->quiet && !ctl->json; i++)
	{
		const HbaRule *rule = &former.lines[i];

		if (is_removed(rule, future, change->role))
			printf("%s: %s\n", ctl->dry_run ? "would remove" : "removed",
				   hba_rules_has_password(rule->text) ? hba_rules_show(rule) : rule->text);
	}
}

CtlExit
ctl_commands_change_rules(Ctl *ctl, CtlConfigEdit *edit)
{
	const char *rules = ctl_setting_find(edit->settings, SHARED_HBA_NAME)->value;
	const CtlNode *primary = ask_primary(ctl);
	RulesChange change = {rules_of(primary), rules, role_of(primary), ctl_view_text(primary, "shared")[0] == '\0'};
	CtlExit		status;

	examine_nodes(ctl, &change);
	edit->role = change.role;
	status = ctl_commands_change_config(ctl, edit);
	print_removed(ctl, &change);
	return status;
}
