/*-------------------------------------------------------------------------
 *
 * config_cost.c
 *		What a change of the shared configuration costs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/survey.h"
#include "bin/lib/word_list.h"
#include "bin/config/config_cost.h"
#include "bin/output/hint.h"
#include "common/logging.h"
#include "common/server_files.h"
#include "common/shared_config.h"
#include "common/shared_config_http.h"

#define MODE		"archive_mode"
#define COMMAND		"archive_command"
#define LIBRARY		"archive_library"
#define QUORUM		"pg_leader.commit_quorum"
#define HOOK		"pg_leader.on_leader_change"
#define HTTP		SHARED_HTTP_SETTING
#define HTTP_SSL	SHARED_HTTP_SSL_SETTING

/*
 * A query for a node's own values of those settings, in the order in which they replace each other.  The last column
 * says whether a value overrides a shared one, which the last line of pg_leader.conf includes.  An inherited value
 * (server/inherited_list.h) does not.
 */
#define OWN_QUERY \
"WITH line AS (SELECT *, sourcefile LIKE '%/" SHARED_CONFIG_FILE "' AS is_shared FROM pg_file_settings)" \
" SELECT lower(name), setting, overrides FROM (" \
"  SELECT name, setting, seqno, CASE WHEN sourcefile LIKE '%/postgresql.auto.conf' THEN" \
"  strpos(lower(concat(',', current_setting('" INHERITED_SETTING "', true))), ',' || lower(name) || ':') = 0 ELSE" \
"  seqno > (SELECT max(seqno) FROM line WHERE is_shared OR sourcefile LIKE '%/" OWN_CONFIG_FILE "') END AS overrides" \
"  FROM line WHERE NOT is_shared" \
"  UNION ALL SELECT name, reset_val, NULL, true FROM pg_settings WHERE source = 'command line') AS own" \
" WHERE lower(name) IN ('" MODE "', '" COMMAND "', '" LIBRARY "', '" QUORUM "', '" HOOK "', '" HTTP "'," \
" '" HTTP_SSL "') ORDER BY seqno"

static const char *const watched[] = {MODE, COMMAND, LIBRARY, QUORUM, HOOK, HTTP, HTTP_SSL, NULL};

/* ----------
 * Judging
 * ----------
 */

/* Returns a setting's value on a node after the changes, or "otherwise" if no file has one. */
static const char *
value_of(const CtlOwnSettings *own, CtlSetting *present, CtlSetting *changes, const char *name, const char *otherwise)
{
	const CtlSetting *changed = ctl_setting_find(changes, name);
	const CtlSetting *candidates[] = {
		ctl_setting_find(own->overriding, name), changed ? changed : ctl_setting_find(present, name),
		ctl_setting_find(own->yielding, name)
	};

	for (size_t i = 0; i < lengthof(candidates); i++)
	{
		if (candidates[i] && candidates[i]->value)
			return candidates[i]->value;
	}
	return otherwise;
}

static bool
is_off(const char *value)
{
	static const char *const spellings[] = {"of*", "f*", "n*", "0", NULL};

	return ctl_word_list_contains(value, spellings);
}

/* Does a shell command do nothing?  Such commands are the usual way to end archiving without a restart. */
static bool
is_idle(const char *command)
{
	static const char *const spellings[] = {":", "true", "/bin/true", "/usr/bin/true", "exit 0", NULL};

	return command[0] == '\0' || ctl_word_list_contains(command, spellings);
}

/* Returns the flags of what a node does after the changes. */
static int
find_services(const CtlOwnSettings *own, CtlSetting *present, CtlSetting *changes)
{
	int			services = 0;

	if (!is_off(value_of(own, present, changes, MODE, "off")) &&
		(!is_idle(value_of(own, present, changes, COMMAND, "")) ||
		 value_of(own, present, changes, LIBRARY, "")[0] != '\0'))
		services |= CONFIG_COST_ARCHIVE;
	if (!is_off(value_of(own, present, changes, QUORUM, "on")))
		services |= CONFIG_COST_QUORUM;
	if (!is_idle(value_of(own, present, changes, HOOK, "")))
		services |= CONFIG_COST_HOOK;
	return services;
}

/* Returns the flag for what the changes do to a node's HTTP endpoint, or 0. */
static int
judge_endpoint(const CtlOwnSettings *own, CtlSetting *present, CtlSetting *changes)
{
	const char *before = value_of(own, present, NULL, HTTP, "");
	const char *after = shared_config_http_spell(value_of(own, present, changes, HTTP, ""));

	if (before[0] == '\0' || strcmp(before, after) == 0)
		return 0;
	return after[0] == '\0' ? CONFIG_COST_HTTP : CONFIG_COST_ADDRESS;
}

/* Returns the flag if a node's endpoint begins or ceases to use TLS, or begins to demand certificates, or else 0. */
static int
judge_tls(const CtlOwnSettings *own, CtlSetting *present, CtlSetting *changes)
{
	const char *before = value_of(own, present, NULL, HTTP_SSL, "off");
	const char *after = value_of(own, present, changes, HTTP_SSL, "off");

	if (value_of(own, present, NULL, HTTP, "")[0] == '\0')
		return 0;
	return is_off(before) != is_off(after) ||
		(pg_strcasecmp(after, "verify-ca") == 0 && pg_strcasecmp(before, after) != 0) ? CONFIG_COST_SSL : 0;
}

int
ctl_config_cost_judge(const CtlOwnSettings *own, CtlSetting *present, CtlSetting *changes)
{
	return (find_services(own, present, NULL) & ~find_services(own, present, changes)) |
		judge_endpoint(own, present, changes) | judge_tls(own, present, changes);
}

/* ----------
 * Asking and telling
 * ----------
 */

/* Does one of the settings that can cost something get another shared value? */
static bool
changes_watched(CtlSetting *present, const CtlSetting *changes)
{
	for (const CtlSetting *change = changes; change; change = change->next)
	{
		const CtlSetting *stored = ctl_setting_find(present, change->name);

		if (ctl_word_list_contains(change->name, watched) &&
			!ctl_config_text_is_stored_as(change->name, change->value, stored ? stored->value : NULL))
			return true;
	}
	return false;
}

/*
 * Only a superuser can read a node's files.  On a node's host, the command is one only at that node, which then stands
 * for the others.  Without any such node, the shared values alone count.
 */
int
ctl_config_cost_ask(const Ctl *ctl, CtlSetting *present, CtlSetting *changes)
{
	static const CtlOwnSettings none = {0};
	bool		has_asked = false;
	int			cost = 0;

	if (!changes_watched(present, changes))
		return 0;
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		CtlOwnSettings own = {0};
		const CtlNode *answer;

		if (!ctl_survey_has_data(ctl, node) || !ctl_survey_is(node, "is_superuser"))
			continue;
		answer = ctl_survey_read(ctl, node, OWN_QUERY);
		if (answer->state != CTL_ANSWERED)
			return -1;
		for (int row = 0; row < PQntuples(answer->result); row++)
			ctl_setting_put(PQgetvalue(answer->result, row, 2)[0] == 't' ? &own.overriding : &own.yielding,
							PQgetvalue(answer->result, row, 0), PQgetvalue(answer->result, row, 1));
		cost |= ctl_config_cost_judge(&own, present, changes);
		has_asked = true;
	}
	return has_asked ? cost : ctl_config_cost_judge(&none, present, changes);
}

void
ctl_config_cost_warn(const Ctl *ctl, int cost)
{
	const char *ends = ctl->dry_run ? "would end" : "ends";

	if (cost < 0)
	{
		pg_log_warning("could not read a node's own settings, to find out what the change ends");
		return;
	}
	if (cost & CONFIG_COST_ARCHIVE)
	{
		pg_log_warning("the change %s the archiving of WAL", ends);
		pg_log_warning_detail("No backup can be recovered to a time after it has taken effect.");
		pg_log_warning_hint("%s", ctl_hint(HINT_KEEP_ARCHIVING));
	}
	if (cost & CONFIG_COST_QUORUM)
	{
		pg_log_warning("the change %s the wait of commits for the standbys", ends);
		pg_log_warning_detail("While " QUORUM " is off, a failover can lose acknowledged commits.");
	}
	if (cost & CONFIG_COST_HOOK)
	{
		pg_log_warning("the change %s the runs of " HOOK, ends);
		pg_log_warning_detail("A proxy or a virtual address that depends on it loses the primary at the next "
							  "failover or switchover.");
	}
	if (cost & CONFIG_COST_HTTP)
	{
		pg_log_warning("the change %s a node's HTTP endpoint", ctl->dry_run ? "would turn off" : "turns off");
		pg_log_warning_detail("Once the nodes have restarted, proxies that check the endpoint lose the primary, "
							  "and its metrics end.");
	}
	if (cost & CONFIG_COST_ADDRESS)
	{
		pg_log_warning("the change %s the address of a node's HTTP endpoint",
					   ctl->dry_run ? "would replace" : "replaces");
		pg_log_warning_detail("Once the nodes have restarted, proxies lose the primary unless they reach the "
							  "new address.");
	}
	if (cost & CONFIG_COST_SSL)
	{
		pg_log_warning("the change %s how clients must connect to a node's HTTP endpoint",
					   ctl->dry_run ? "would alter" : "alters");
		pg_log_warning_detail("Proxies lose the primary, and its metrics end, until they are adapted to %s.", HTTP_SSL);
	}
}
