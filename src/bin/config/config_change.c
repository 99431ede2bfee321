/*-------------------------------------------------------------------------
 *
 * config_change.c
 *		Makes a change for "config": all nodes verify it, the primary stores
 *		it as a proposal, and new logins confirm it.
 *
 * A node can test the logins of its own host, but not those of this program.
 * So the change expires unless the program has logged in again at each node,
 * under the new configuration.  A program that is killed, cut off or locked
 * out thus has nothing to clean up.  A program that is still able to do so
 * withdraws its proposal, which only shortens the wait.
 *
 * A primary of version 0.4 knows no proposals.  It makes the change final at
 * once, and the withdrawal is the only way back.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>

#include "bin/client/extension.h"
#include "bin/cluster/print.h"
#include "bin/cluster/survey.h"
#include "bin/cluster/ticket.h"
#include "bin/config/commands.h"
#include "bin/config/concealed.h"
#include "bin/config/config_cost.h"
#include "bin/lib/clock.h"
#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/lib/word_list.h"
#include "bin/output/hint.h"
#include "bin/output/json.h"
#include "bin/output/result.h"
#include "bin/process/child.h"
#include "common/hba_sharing.h"
#include "common/logging.h"
#include "common/refusal.h"
#include "common/shared_config.h"
#include "common/shared_config_http.h"

/*
 * The default time limits for each step, and for waiting while the changes of
 * other commands go first.
 */
#define STEP_LIMIT_S	30
#define QUEUE_LIMIT_S	120

/*
 * How long a proposal lives without a confirmation, and how long the
 * confirmation waits for a slow standby.
 */
#define LIFETIME_S		30
#define PATIENCE_S		20

#define SQLSTATE_CHANGED_MEANWHILE	"40001"
#define SQLSTATE_NOT_A_NUMBER		"22P02"

/*
 * The result of a change that is to make a certain version at most.  For a later one, the cast fails, which rolls the
 * change back; plain SQL has no other way to raise an error.  This is a format string, whose argument is that version.
 */
#define VERSION_UP_TO \
"CASE WHEN made <= " INT64_FORMAT " THEN made" \
" ELSE ('version ' || made || ' could overwrite another change, so it is tried again')::bigint END"

/* A role that may only call pg_leader_alter_config() makes its change without a trial. */
#define CAN_PROPOSE_QUERY \
"SELECT " CTL_SINCE("0.5", "pg_leader_version() <> '0.4' AND " \
					CTL_MAY_CALL("pg_leader_propose_config(json, interval, boolean, text)") " AND " \
					CTL_MAY_CALL("pg_leader_confirm_config(bigint, text)"), "false") " AS can_propose"

typedef struct ConfigChange
{
	const CtlConfigEdit *edit;
	const char *changes;		/* a JSON object */
	SimpleStringList names;		/* its keys */
	SimpleStringList differences;	/* such as "set work_mem", for each key
									 * whose stored value would change */
	int			cost;			/* see config_cost.h */
	const char *signature;
	bool		has_rules;		/* it changes pg_hba.conf */
	bool		is_proposal;
	int64		compared;		/* the version from which it was derived */
	int64		version;		/* the configuration's version, once the
								 * change is committed */
	bool	   *was_superuser;	/* for each of Ctl.nodes: was our login a
								 * superuser's before the change? */
} ConfigChange;

static volatile sig_atomic_t is_interrupted = false;

/*
 * Returns an SQL expression for the text.  It uses hexadecimal, so that no
 * setting of the session changes its meaning.
 */
static char *
quote(const char *text)
{
	return psprintf("convert_from(decode('%s', 'hex'), 'UTF8')", ctl_hex_encode(text, strlen(text)));
}

/* ----------
 * Up to the commit
 * ----------
 */

void
ctl_commands_await_turn(const Ctl *ctl)
{
	(void) ctl_ticket_take(ctl, "config", ctl_wait_limit_us(QUEUE_LIMIT_S * US_PER_S), NULL);
}

/* Adds a setting to the changes, whose stored value is "stored".  NULL stands for one that is not shared. */
static void
add_setting(ConfigChange *change, PQExpBuffer changes, const char *name, const char *value, const char *stored)
{
	bool		is_rules = pg_strcasecmp(name, SHARED_HBA_NAME) == 0;

	ctl_json_key(changes, name);
	ctl_json_text(changes, value);
	simple_string_list_append(&change->names, name);
	change->has_rules |= is_rules;
	if (is_rules && value && change->edit->role)
		value = hba_sharing_select(value, change->edit->role, false);
	if (!ctl_config_text_is_stored_as(name, value, stored))
		simple_string_list_append(&change->differences, psprintf("%s %s", value ? "set" : "reset", name));
}

void
ctl_commands_check_removals(const Ctl *ctl, CtlSetting *wanted, CtlSetting *present)
{
	if (ctl->is_confirmed)
		return;
	if (present && !wanted)
		ctl_fail("the file is empty, so nothing was changed", NULL, ctl_hint(HINT_CONFIRM_EMPTY_CONFIG));
	if (ctl_setting_find(present, SHARED_HBA_NAME) && !ctl_setting_find(wanted, SHARED_HBA_NAME))
		ctl_fail("the file has no rules, but the nodes share some, so nothing was changed",
				 "Each node would return to the pg_hba.conf that it had before the sharing.",
				 ctl_hint(HINT_KEEP_RULES_OR_CONFIRM));
}

/* Derives the changes from what the command wants, and from the configuration that the primary has now. */
static void
compose(const Ctl *ctl, ConfigChange *change)
{
	const CtlConfigEdit *edit = change->edit;
	CtlSetting *present = ctl_commands_read_config(ctl);
	PQExpBuffer changes = createPQExpBuffer();
	CtlSetting *settings = NULL;

	if (edit->is_whole)
		ctl_commands_check_removals(ctl, edit->settings, present);
	if (edit->check)
		edit->check(present, edit->argument);
	memset(&change->names, 0, sizeof(change->names));
	memset(&change->differences, 0, sizeof(change->differences));
	ctl_json_open(changes, '{');
	for (const CtlSetting *setting = edit->settings; setting; setting = setting->next)
	{
		const CtlSetting *stored = ctl_setting_find(present, setting->name);

		add_setting(change, changes, setting->name, setting->value, stored ? stored->value : NULL);
		ctl_setting_put(&settings, setting->name, setting->value);
	}
	for (const CtlSetting *stored = present; stored && edit->is_whole; stored = stored->next)
	{
		if (ctl_setting_find(edit->settings, stored->name))
			continue;
		add_setting(change, changes, stored->name, NULL, stored->value);
		ctl_setting_put(&settings, stored->name, NULL);
	}
	appendPQExpBufferChar(changes, '}');
	change->changes = changes->data;
	change->cost = ctl_config_cost_ask(ctl, present, settings);
}

/* Does a node refuse the present configuration?  Any change then makes it try again. */
static bool
is_refused(const Ctl *ctl)
{
	for (int i = 0; i < ctl->count; i++)
	{
		if (ctl_view_text(&ctl->nodes[i], "refuses")[0] != '\0')
			return true;
	}
	return false;
}

/*
 * Returns a superuser's signature for these changes of the shared
 * configuration at this version of it, or "" if all our logins are
 * superusers.  A server at which we are logged in with the less privileged
 * role that the nodes use among themselves accepts the change only with that
 * signature.  Ends the program if no server has accepted us as a superuser.
 */
static const char *
sign(const Ctl *ctl, const char *changes, int64 version)
{
	const CtlNode *signer = NULL;
	bool		is_needed = false;

	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (ctl_survey_is(node, "is_superuser"))
			signer = node;
		else if (node->state == CTL_ANSWERED)
			is_needed = true;
	}
	if (!signer)
	{
		pg_log_error("a change needs a login as a superuser, which no server has accepted");
		pg_log_error_hint("%s", ctl_hint(HINT_NEEDS_NODE_OR_SUPERUSER));
		exit(CTL_NO);
	}
	if (!is_needed)
		return "";
	signer = ctl_concealed_call(ctl, signer,
								psprintf("SELECT pg_leader_sign_config(%s::json, " INT64_FORMAT "::bigint)"
										 " AS signature",
										 CTL_CONCEALED, version),
								changes, 0);
	if (signer->state != CTL_ANSWERED)
		exit(ctl_survey_fail(ctl, signer));
	return ctl_view_text(signer, "signature");
}

/*
 * Calls an SQL function on the node with the changes of the shared
 * configuration, "arguments" and a superuser's signature of the changes, in
 * this order, and returns the answer.  The changes are concealed from the
 * server's log.
 *
 * If is_conditional is true, the call fails if another change has come after
 * the compared version.  The signature would not ensure that, since a
 * superuser needs none.
 */
static const CtlNode *
send_change(const Ctl *ctl, const CtlNode *node, const ConfigChange *change, const char *function,
			const char *arguments, bool is_conditional, int limit_s)
{
	const char *result = is_conditional ? psprintf(VERSION_UP_TO, change->compared + 1) : "made";
	CtlWait		wait = ctl_wait_begin(limit_s * US_PER_S);
	const CtlNode *answer = ctl_concealed_call(ctl, node,
											   psprintf("SELECT %s AS version"
														" FROM %s(" CTL_CONCEALED "::json, %s, %s) AS made",
														result, function, arguments, quote(change->signature)),
											   change->changes, ctl_wait_end_us(&wait));

	if (answer->has_timed_out)
		ctl_wait_give_up(&wait, psprintf("%s to take the change", ctl_survey_name(ctl, node)));
	return answer;
}

static bool
has_reason(const CtlNode *answer, const char *reason)
{
	return answer->state == CTL_REFUSED && answer->reason && strcmp(answer->reason, reason) == 0;
}

/*
 * Has each node with data verify a change of the shared configuration,
 * beginning with the primary, and collects warnings.  Returns the answer that
 * forbids the change, or NULL.
 *
 * A standby that does not answer only causes a warning, as it verifies the
 * change when it returns.  A node may override a value precisely because the
 * shared one does not suit its host, so it is enough if such a value works on
 * some node.
 */
static const CtlNode *
verify(const Ctl *ctl, const ConfigChange *change, SimpleStringList *warnings)
{
	const CtlNode *primary = ctl_survey_primary(ctl);
	const CtlNode *overriding = NULL;
	bool		works = false;

	for (int i = 0; i < ctl->count; i++)
	{
		const CtlNode *node = &ctl->nodes[(primary - ctl->nodes + i) % ctl->count];
		const CtlNode *answer = node;

		if (ctl_survey_has_data(ctl, node))
			answer = send_change(ctl, node, change, "pg_leader_alter_config", "true", false, STEP_LIMIT_S);
		else if (!ctl_survey_is_missing(ctl, node))
			continue;

		if (node == primary && answer->warning)
			simple_string_list_append(warnings, answer->warning);
		else if (answer->warning && !simple_string_list_member(warnings, answer->warning))
			simple_string_list_append(warnings, psprintf("%s: %s", ctl_survey_name(ctl, node), answer->warning));
		if (answer->state == CTL_ANSWERED)
			works = true;
		else if (has_reason(answer, REFUSAL_OVERRIDDEN))
		{
			overriding = answer;
			simple_string_list_append(warnings, psprintf("%s must keep its own value, as it could not start "
														 "with the shared one: %s",
														 ctl_survey_name(ctl, node), answer->detail));
		}
		else if (node == primary || (answer != node && answer->state == CTL_REFUSED))
			return answer;
		else
			simple_string_list_append(warnings, psprintf("%s does not answer, and could not verify the change",
														 ctl_survey_name(ctl, node)));
	}
	return works ? NULL : overriding;
}

/*
 * Warns if a setting changes that witnesses need too, since these, which vote
 * but have no data, do not get the configuration that the other nodes share.
 */
static void
warn_of_witnesses(const Ctl *ctl, const SimpleStringList *names)
{
	static const char *const needed[] = {
		"pg_leader.election_*", "pg_leader.heartbeat_interval", "pg_leader.max_clock_drift", SHARED_HTTP_SETTING,
		SHARED_HTTP_SSL_SETTING, NULL
	};

	for (const SimpleStringListCell *name = names->head; name; name = name->next)
	{
		for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
		{
			if (ctl_word_list_contains(name->val, needed) && node->state == CTL_ANSWERED &&
				!ctl_survey_is(node, "has_data"))
				pg_log_warning("witness %s has its own configuration, so change %s there too",
							   ctl_survey_name(ctl, node), name->val);
		}
	}
}

static void
observe_interrupt(int signal_number)
{
	is_interrupted = true;
	(void) signal(signal_number, ctl_child_die);
}

/*
 * Makes SIGHUP, SIGINT and SIGTERM only set is_interrupted, so that a change
 * of the configuration that is in progress can be withdrawn.  A second signal
 * ends the program at once.  Signals that are ignored stay so.
 */
static void
catch_interrupts(void)
{
	static const int signals[] = {SIGHUP, SIGINT, SIGTERM};
	const struct sigaction action = {.sa_handler = observe_interrupt,.sa_flags = SA_RESTART};

	for (size_t i = 0; i < lengthof(signals); i++)
	{
		struct sigaction former;

		if (sigaction(signals[i], NULL, &former) == 0 && former.sa_handler != SIG_IGN)
			(void) sigaction(signals[i], &action, NULL);
	}
}

/*
 * Has the primary store a change of the shared configuration, and returns its
 * answer.  If the primary supports that, it stores a proposal, which expires
 * unless this command confirms it.  Values that are shared already make no
 * new version of the configuration, unless a node has refused them and is to
 * try again.
 */
static const CtlNode *
commit(const Ctl *ctl, ConfigChange *change)
{
	const CtlNode *primary = ctl_survey_primary(ctl);
	const CtlNode *answer = ctl_survey_read(ctl, primary, CAN_PROPOSE_QUERY);
	bool		is_conditional = change->edit->check != NULL;

	if (answer->state != CTL_ANSWERED)
		return answer;
	for (int i = 0; i < ctl->count; i++)
		change->was_superuser[i] = ctl_survey_is(&ctl->nodes[i], "is_superuser");
	change->is_proposal = ctl_survey_is(answer, "can_propose");
	catch_interrupts();
	if (!change->is_proposal)
		return send_change(ctl, primary, change, "pg_leader_alter_config", "false", is_conditional, STEP_LIMIT_S);
	return send_change(ctl, primary, change, "pg_leader_propose_config",
					   psprintf("'%d s'::interval, %s", LIFETIME_S, is_refused(ctl) ? "true" : "false"),
					   is_conditional, QUEUE_LIMIT_S);
}

/* Has the change failed only because another one has come first? */
static bool
is_overtaken(const ConfigChange *change, const CtlNode *answer, bool is_sent)
{
	return strcmp(answer->sqlstate, SQLSTATE_CHANGED_MEANWHILE) == 0 ||
		(is_sent && change->edit->check && strcmp(answer->sqlstate, SQLSTATE_NOT_A_NUMBER) == 0);
}

/*
 * Has the nodes verify a change of the shared configuration and, except in a
 * dry run, commits it.  Ends the program if that fails.  The superuser's
 * signature that authorizes the change is valid for one version of the
 * configuration only, so all steps are repeated if another change has come
 * first.
 */
static void
verify_and_commit(Ctl *ctl, ConfigChange *change)
{
	CtlWait		wait = ctl_wait_begin(QUEUE_LIMIT_S * US_PER_S);
	SimpleStringList warnings;
	const CtlNode *answer;
	bool		is_sent;
	bool		differs;
	CtlExit		status;

	do
	{
		change->compared = ctl_survey_number(ctl_survey_begin(ctl), "version");
		compose(ctl, change);
		if (!change->names.head)
			return;

		/* With the first version, each node begins to include the file. */
		differs = change->differences.head || is_refused(ctl) || change->compared == 0;
		memset(&warnings, 0, sizeof(warnings));
		change->signature = sign(ctl, change->changes, change->compared);
		answer = verify(ctl, change, &warnings);
		is_sent = !answer && !ctl->dry_run;
		if (is_sent)
			answer = commit(ctl, change);
		wait.detail = answer ? answer->message : NULL;
	} while (answer && is_overtaken(change, answer, is_sent) && !is_interrupted &&
			 ctl_wait_for(&wait, "other changes of the configuration"));

	if (answer && answer->state != CTL_ANSWERED)
	{
		status = ctl_survey_fail(ctl, answer);
		pg_log_info(!is_sent || status == CTL_NO ? "nothing was changed" :
					change->is_proposal ? "if the change was made, it expires by itself" :
					"\"pg_leaderctl config show\" tells whether the change was made");
		exit(status);
	}
	for (const SimpleStringListCell *warning = warnings.head; warning; warning = warning->next)
		pg_log_warning("%s", warning->val);
	warn_of_witnesses(ctl, &change->names);
	ctl_config_cost_warn(ctl, change->cost);
	if (differs)
		ctl_result_mark_changed();
	change->version = answer ? ctl_survey_number(answer, "version") : 0;
}

/* ----------
 * After the commit
 * ----------
 */

/*
 * Has the node, which may be NULL, applied or refused the version of the
 * shared configuration that this change has made, or a later one?
 */
static bool
has_verdict(const CtlNode *node, const ConfigChange *change)
{
	return node && ctl_survey_number(node, "node_version") >= change->version;
}

/*
 * Is there a primary, and has each answering node with data applied or
 * refused this change of the shared configuration?  A node that refuses to
 * rejoin cannot fetch it before an operator has decided, so it does not count.
 */
static bool
have_verdicts(const Ctl *ctl, const ConfigChange *change)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (ctl_survey_has_data(ctl, node) && !has_verdict(node, change) &&
			!ctl_survey_has_finding(node, FINDING_REJOIN_REFUSED))
			return false;
	}
	return ctl_survey_primary(ctl) != NULL;
}

/*
 * Stops querying the servers that have already timed out.  The primary stores
 * a change of the configuration as a proposal, which expires unless this
 * command confirms it in time, so further waits for them could undo the change.
 */
static void
exclude_silent_nodes(Ctl *ctl)
{
	for (CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count; node++)
	{
		if (node->state == CTL_UNREACHABLE && node->has_timed_out)
			ctl_query_exclude(node, pg_strdup(node->message));
	}
}

/*
 * Waits until the nodes have applied or refused a change of the shared
 * configuration.  Standbys get PATIENCE_S, or a shorter --timeout.  The
 * primary gets all of LIFETIME_S, after which an unconfirmed change expires,
 * whatever --timeout says, because the test login that follows proves nothing
 * until the primary has the change.
 */
static void
await_verdicts(Ctl *ctl, const ConfigChange *change)
{
	CtlWait		standbys = ctl_wait_begin_optional(PATIENCE_S * US_PER_S);
	CtlWait		primary = ctl_wait_begin_fixed(LIFETIME_S * US_PER_S);

	ctl_survey_ask(ctl);
	while (!is_interrupted && !have_verdicts(ctl, change) &&
		   (has_verdict(ctl_survey_primary(ctl), change) ? ctl_survey_again(ctl, &standbys, NULL) :
			ctl_survey_again(ctl, &primary, "the primary to apply the change")))
		;
}

/*
 * Logs in at the node with a new session.  Returns NULL if that works as well
 * as before the change of the configuration, and otherwise the reason.  The
 * loss of superuser rights counts too, as the login may have fallen back on
 * another role.
 *
 * A server that has no room for the session has rejected nobody.  But new
 * rules of pg_hba.conf are too dangerous to be confirmed without a test.
 */
static const char *
try_login(const Ctl *ctl, const ConfigChange *change, const CtlNode *node)
{
	CtlNode		login = {.server = node->server,.tests_login = true};
	const char *name = ctl_survey_name(ctl, node);
	const char *reason = NULL;

	ctl_query_act(ctl->servers, &login, "SELECT current_setting('is_superuser')::boolean AS is_superuser",
				  ctl_clock_now_us() + ctl->limit_us);
	if (login.state != CTL_ANSWERED ||
		(change->was_superuser[node - ctl->nodes] && !ctl_survey_is(&login, "is_superuser")))
	{
		if (!login.was_full)
			reason = psprintf("its author could no longer log in at %s: %s", name,
							  login.state != CTL_ANSWERED ? login.message : "the superuser is refused");
		else if (change->has_rules)
			reason = psprintf("%s had neither a connection nor a walsender free to test it", name);
	}
	ctl_query_end(&login, 1);
	return reason;
}

/*
 * Tests a new login at each node with data, after a change of the shared
 * configuration that is undone unless it is confirmed.  Returns the reason
 * why it must not be confirmed, or NULL.
 */
static const char *
find_objection(Ctl *ctl, const ConfigChange *change)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count && !is_interrupted; node++)
	{
		const char *reason;

		if (!ctl_survey_has_data(ctl, node) || !try_login(ctl, change, node))
			continue;

		/*
		 * The login has failed, but the node may merely have stopped.  That
		 * would have ended our older session too, which ctl_survey_ask()
		 * uses, so blame the change of the configuration only if that session
		 * still answers.
		 */
		ctl_survey_ask(ctl);
		if (node->state == CTL_ANSWERED && (reason = try_login(ctl, change, node)) != NULL)
			return reason;
	}
	return is_interrupted ? "its command was interrupted" : NULL;
}

/*
 * Reports that the primary was lost before the outcome of a change of the
 * shared configuration was known, and ends the program.
 */
static void
give_up(const ConfigChange *change)
{
	if (change->is_proposal)
		pg_log_error("the primary has not acknowledged the confirmation of the change");
	else
		pg_log_error("the change was committed, but then the primary was lost");
	if (change->is_proposal)
		pg_log_error_hint("%s", ctl_hint_with(HINT_RETRY_AFTER_EXPIRY, psprintf("%d", LIFETIME_S)));
	exit(CTL_CANNOT_TELL);
}

/* Waits until the nodes have the configuration again that the primary has just gone back to. */
static void
await_undoing(Ctl *ctl)
{
	ctl_wait_note_progress();
	(void) ctl_survey_await_verdicts(ctl, STEP_LIMIT_S * US_PER_S);
}

/*
 * Runs a statement on the primary, and ends the program unless it succeeds.
 * This uses the session that we opened before the configuration was changed,
 * and so works even if new logins do not.
 */
static void
tell_primary(Ctl *ctl, const ConfigChange *change, const char *statement)
{
	CtlNode    *primary = ctl_survey_primary(ctl);
	const char *message;

	if (!primary)
		give_up(change);
	ctl_query_act(ctl->servers, primary, statement, ctl_clock_now_us() + LIFETIME_S * US_PER_S + ctl->limit_us);
	if (has_reason(primary, REFUSAL_UNDONE))
	{
		message = pg_strdup(primary->message);
		await_undoing(ctl);
		pg_fatal("%s", message);
	}
	if (primary->state != CTL_ANSWERED)
	{
		pg_log_error("%s", primary->message);
		give_up(change);
	}
	ctl_survey_ask(ctl);
}

/*
 * Makes a tentative change of the shared configuration final if new logins
 * still work, and withdraws it otherwise.  Returns only if the change is
 * final.  If the change has already expired when we try to withdraw it, the
 * attempt to confirm it reports the error.
 */
static void
decide(Ctl *ctl, const ConfigChange *change)
{
	const char *objection = find_objection(ctl, change);
	const CtlNode *primary;

	if (objection)
		tell_primary(ctl, change,
					 psprintf("SELECT count(pg_leader_undo_config(" INT64_FORMAT "::bigint, %s))%s",
							  change->version, quote(objection),
							  change->is_proposal ?
							  " FROM pg_leader_get_proposal() WHERE expires_in IS NOT NULL" : ""));
	else
		ctl_survey_ask(ctl);

	if ((primary = ctl_survey_primary(ctl)) == NULL)
		give_up(change);
	if (ctl_survey_number(primary, "version") == change->version + 1 && ctl_view_text(primary, "refusal")[0] != '\0')
	{
		const char *refusal = pg_strdup(ctl_view_text(primary, "refusal"));

		await_undoing(ctl);
		pg_fatal("the change was undone, as %s", refusal);
	}
	if (change->is_proposal)
	{
		bool		is_superuser = ctl_survey_is(primary, "is_superuser");

		tell_primary(ctl, change,
					 psprintf("SELECT pg_leader_confirm_config(" INT64_FORMAT "::bigint, %s)", change->version,
							  quote(is_superuser ? "" : sign(ctl, SHARED_CONFIRMATION, change->version))));
	}
}

/*
 * Does some node still regard this change of the shared configuration as
 * unconfirmed?  If such a node stopped now, it would start with its previous
 * values.
 */
static bool
is_on_probation(const Ctl *ctl, const ConfigChange *change)
{
	for (const CtlNode *node = ctl->nodes; node < ctl->nodes + ctl->count && change->is_proposal; node++)
	{
		if (ctl_survey_has_data(ctl, node) && ctl_survey_number(node, "node_version") == change->version &&
			ctl_survey_is(ctl_survey_read(ctl, node, "SELECT on_probation FROM pg_leader_get_proposal()"),
						  "on_probation"))
			return true;
	}
	return false;
}

static void
print_dry_run(const Ctl *ctl, const ConfigChange *change)
{
	PQExpBuffer json = createPQExpBuffer();

	appendPQExpBufferStr(json, "{\"verified\": true");
	ctl_result_append_changed(json, false);
	appendPQExpBufferChar(json, '}');
	if (ctl->json)
		ctl_print_json(stdout, json);
	if (ctl->json || ctl->quiet)
		return;
	for (const SimpleStringListCell *cell = change->differences.head; cell && change->edit->is_whole; cell = cell->next)
		printf("would %s\n", cell->val);
	printf("nothing was changed%s; the nodes would start with this configuration\n",
		   ctl_result_has_changed() ? "" : ", and nothing needs to be");
}

CtlExit
ctl_commands_change_config(Ctl *ctl, const CtlConfigEdit *edit)
{
	ConfigChange change = {.edit = edit,.was_superuser = pg_malloc0(ctl->count * sizeof(bool))};
	CtlWait		wait;
	bool		is_settled;

	verify_and_commit(ctl, &change);
	if (ctl->dry_run)
	{
		print_dry_run(ctl, &change);
		return CTL_YES;
	}

	/* An empty file was applied, and nothing is shared. */
	if (!change.names.head)
		return ctl_commands_show_config(ctl, &change.names, true);
	wait = ctl_wait_begin(STEP_LIMIT_S * US_PER_S);
	exclude_silent_nodes(ctl);
	await_verdicts(ctl, &change);
	decide(ctl, &change);
	while ((!have_verdicts(ctl, &change) || is_on_probation(ctl, &change)) && !is_interrupted &&
		   ctl_survey_again(ctl, &wait, "all nodes to apply the change"))
		;
	is_settled = have_verdicts(ctl, &change);
	if (!ctl_survey_primary(ctl))
	{
		pg_log_error("the change was committed, but then the primary was lost");
		return CTL_CANNOT_TELL;
	}
	return ctl_commands_show_config(ctl, &change.names, true) == CTL_NO ? CTL_NO :
		is_settled ? CTL_YES : CTL_CANNOT_TELL;
}
