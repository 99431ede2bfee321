/*-------------------------------------------------------------------------
 *
 * held_replay.c
 *		Keeps a command from replaying WAL that a standby of this host is meant to hold back.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <time.h>

#include "bin/client/sql.h"
#include "bin/lib/files.h"
#include "bin/lib/iso_time.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/lib/word_list.h"
#include "bin/node/forked_wal.h"
#include "bin/node/held_replay.h"
#include "bin/node/restore_command.h"
#include "bin/node/rules.h"
#include "bin/output/hint.h"
#include "bin/server/control_file.h"
#include "bin/server/identity.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "common/timeline_history.h"

/* The texts of a recovery.signal that was written for a standby, so that a repeated command takes the same care. */
#define TARGET_MARK		"pg_leaderctl recovers this standby to its target.\n"
#define END_MARK		"pg_leaderctl recovers this standby to the end of its WAL.\n"

#define NODE_DETAIL		"A node replays all WAL at once."

/* The configuration as "recover" has found it, since its plan removes the target. */
static const CtlEditor *unplanned_files;

static const char *const targets[] = {
	"recovery_target", "recovery_target_lsn", "recovery_target_name", "recovery_target_time", "recovery_target_xid",
	NULL
};

/*
 * Returns whether the server has lower limits than its WAL needs.  PostgreSQL then pauses replay by itself, as it does
 * on most standbys once "setup" has run on their primary.
 */
static bool
lacks_resources(const CtlLocal *local, const PGresult *server)
{
	CtlControl	control = ctl_control_read(local);

	return ctl_sql_integer(server, "connections") < control.max_connections ||
		ctl_sql_integer(server, "workers") < control.max_worker_processes ||
		ctl_sql_integer(server, "senders") < control.max_wal_senders ||
		ctl_sql_integer(server, "prepared") < control.max_prepared_transactions ||
		ctl_sql_integer(server, "locks") < control.max_locks_per_transaction;
}

/* Adds what only the running server knows. */
static void
ask_server(const CtlLocal *local, HeldReplayFacts *facts)
{
	PGconn	   *connection = ctl_superuser_connect(local);
	const PGresult *server = ctl_sql(connection, CTL_SQL(held_replay), NULL);

	PQfinish(connection);
	facts->is_delayed |= ctl_sql_is(server, "is_delayed");
	facts->has_loaded_target |= ctl_sql_is(server, "has_target");
	facts->is_paused = ctl_sql_is(server, "is_paused") && !lacks_resources(local, server);
}

/* Adds the options of the last start, which the next one may well have again. */
static void
read_options(const CtlLocal *local, bool is_running, HeldReplayFacts *facts)
{
	for (const SimpleStringListCell *cell = local->last_options.head; cell; cell = cell->next)
	{
		char	   *value = pg_strdup(cell->val + strspn(cell->val, "-"));
		const char *name = strsep(&value, "=");

		if (value && strcmp(name, "recovery_min_apply_delay") == 0)
			facts->is_delayed |= strtod(value, NULL) != 0;
		if (value && value[0] != '\0' && ctl_word_list_contains(name, targets))
			facts->has_loaded_target = true;
	}
	facts->has_target_option = is_running && facts->has_loaded_target;
}

static HeldReplayFacts
read_files(const CtlLocal *local)
{
	const CtlEditor *editor = ctl_local_editor(local);
	const char *timeline = ctl_editor_get(editor, "recovery_target_timeline", "latest");
	HeldReplayFacts facts = {
		.has_timeline = ctl_identity_node_id(local) < 0 && strcmp(timeline, "latest") != 0,
		.is_delayed = strtod(ctl_editor_get(editor, "recovery_min_apply_delay", "0"), NULL) != 0
	};

	for (const char *const *name = targets; *name; name++)
		facts.has_target |= ctl_editor_get(editor, *name, "")[0] != '\0';
	return facts;
}

static HeldReplayFacts
collect_facts(const CtlLocal *local)
{
	HeldReplayFacts facts = read_files(local);
	bool		is_running = ctl_postmaster_is_running(local);

	facts.runs_as_node = is_running && ctl_identity_node_id(local) >= 0;
	read_options(local, is_running, &facts);
	if (facts.has_target && !ctl_file_exists(ctl_local_data_file(local, "backup_label")))
		facts.was_primary = !strstr(ctl_control_read(local).state, "recovery");

	/* Nobody can have paused a server that accepts no connections. */
	if (is_running && !ctl_postmaster_is_starting(local))
		ask_server(local, &facts);
	return facts;
}

/* Returns the hint for a standby without a target.  "may_stop" says that the command could recover it to one. */
static const char *
advise(FindingAction to_replay_all, bool may_stop)
{
	return may_stop ? ctl_hint_with(HINT_SET_TARGET, ctl_hint(to_replay_all)) : ctl_hint(to_replay_all);
}

/* Fails if the verdict is a refusal. */
static void
refuse(HeldReplay verdict, bool may_stop)
{
	if (verdict == REPLAY_DELAYED)
		ctl_fail("this standby is delayed", NODE_DETAIL, advise(HINT_REMOVE_DELAY, may_stop));
	if (verdict == REPLAY_PAUSED)
		ctl_fail("replay is paused on this standby", NODE_DETAIL, advise(HINT_RESUME_REPLAY, may_stop));
	if (verdict == REPLAY_HAS_TARGET)
		ctl_fail("this standby has a recovery target", NODE_DETAIL, ctl_hint(HINT_REMOVE_TARGET));
	if (verdict == REPLAY_TARGET_NOT_IN_FILES)
		ctl_fail("this standby was started with a recovery target that is not from its configuration files",
				 "The command restarts the server, which would then pass that target.", ctl_hint(HINT_WRITE_TARGET));
}

void
ctl_held_replay_check_join(const CtlLocal *local)
{
	HeldReplayFacts facts;

	if (!ctl_local_is_standby(local))
		return;
	facts = collect_facts(local);
	refuse(ctl_rules_join_replay(&facts), false);
}

/*
 * Reads the target from the files, and returns it as it is written there, or an empty string if there is none to check.
 * A running server knows better than its control file how far it has replayed, and understands any form of a time.
 */
static const char *
read_target(const CtlLocal *local, WalTarget *target, CtlControl *control)
{
	const CtlEditor *editor = unplanned_files;
	const char *xid = ctl_editor_get(editor, "recovery_target_xid", "");
	const char *lsn = ctl_editor_get(editor, "recovery_target_lsn", "");
	const char *stamp = ctl_editor_get(editor, "recovery_target_time", "");
	const char *name = ctl_editor_get(editor, "recovery_target_name", "");
	const char *text = psprintf("%s%s%s%s", name, xid, lsn, stamp);

	*target = (WalTarget)
	{
		name, (uint32) strtou64(xid, NULL, 0),
			.is_exclusive = !ctl_editor_get_boolean(editor, "recovery_target_inclusive", true)
	};
	if (text[0] == '\0')
		return text;
	(void) history_take_lsn(&lsn, &target->lsn);
	*control = ctl_control_read(local);
	if (!ctl_iso_time_parse(stamp, ctl_editor_get(editor, "timezone", "GMT"), &target->time_us))
		target->time_us = 0;
	if (ctl_postmaster_is_running(local) && !ctl_postmaster_is_starting(local))
	{
		PGconn	   *connection = ctl_superuser_connect(local);
		const PGresult *server = ctl_sql(connection, CTL_SQL(replay_and_time), stamp, NULL);

		PQfinish(connection);
		control->min_recovery_point = Max(control->min_recovery_point,
										  strtou64(ctl_sql_text(server, "replayed"), NULL, 10));
		if (target->time_us == 0)
			target->time_us = strtoi64(ctl_sql_text(server, "time_us"), NULL, 10);
	}

	/* The snapshot of a primary is consistent only at the end of its WAL. */
	if (strcmp(control->state, "in production") == 0 && !ctl_file_exists(ctl_local_data_file(local, "backup_label")))
		control->min_recovery_point = ctl_forked_wal_ending(local, control).end;
	if (stamp[0] != '\0' && target->time_us == 0)
		ctl_fail(psprintf("could not check that the recovery can stop at target \"%s\"", stamp), NULL,
				 ctl_hint(HINT_WRITE_UTC_OFFSET));
	return text;
}

static char *
format_time(int64 time_us)
{
	time_t		seconds = time_us / US_PER_S;
	struct tm	parts;
	char		stamp[64] = "";

	(void) strftime(stamp, sizeof(stamp), "%Y-%m-%d %H:%M:%S", gmtime_r(&seconds, &parts));
	return psprintf("%s.%06d+00", stamp, (int) (time_us % US_PER_S));
}

/*
 * Fails if the data has passed its target.  PostgreSQL would either stop at once, and call that a success, or
 * replay all WAL in search of it.  Returns the target's text if pg_wal does not have it, and otherwise NULL.
 */
static const char *
check_not_passed(const CtlLocal *local)
{
	WalTarget	target;
	CtlControl	control;
	const char *text = read_target(local, &target, &control);
	TargetPlace place = TARGET_AHEAD;

	if (text[0] != '\0')
		place = ctl_forked_wal_find_target(local, &control, &target);
	if (place == TARGET_PASSED)
		ctl_fail(psprintf("this data has passed recovery target \"%s\"", text),
				 "A recovery cannot undo what has been replayed.", ctl_hint(HINT_RESTORE_EARLIER_BACKUP));
	if (place == TARGET_MAYBE_PASSED)
		ctl_fail(psprintf("this data may have passed recovery target \"%s\"", text),
				 psprintf("It may have commits whose WAL is gone.  The earliest safe target is %s.",
						  format_time((control.checkpoint_s + 1) * US_PER_S)), ctl_hint(HINT_RESTORE_EARLIER_BACKUP));
	return place == TARGET_NOT_FOUND ? text : NULL;
}

bool
ctl_held_replay_has_target(const CtlLocal *local)
{
	return read_files(local).has_target;
}

ReplayAim
ctl_held_replay_aim(const CtlSetup *setup)
{
	ReplayAim	aim = {ctl_held_replay_has_target(setup->local), ctl_setup_given(setup, "recovery_target_timeline")};

	for (const char *const *name = targets; *name; name++)
	{
		const char *given = ctl_setup_given(setup, *name);

		aim.has_target |= given && given[0] != '\0';
	}
	if (!aim.timeline)
		aim.timeline = ctl_editor_get(ctl_local_editor(setup->local), "recovery_target_timeline", "latest");
	return aim;
}

void
ctl_held_replay_check_again(const CtlLocal *local)
{
	(void) check_not_passed(local);
}

/*
 * Fails if the recovery would not meet its target.  PostgreSQL may report that only when it has replayed all WAL, and
 * unlike a backup, a standby cannot be restored for another attempt.
 */
static void
check_target_is_ahead(const CtlSetup *setup, const HeldReplayFacts *facts)
{
	const CtlLocal *local = setup->local;
	const char *missing = check_not_passed(local);
	const char *message;
	const char *detail;
	CtlControl	control;
	WalEnding	ending;

	if (!missing)
		return;
	control = ctl_control_read(local);
	ending = ctl_forked_wal_ending(local, &control);
	message = psprintf("recovery target \"%s\" is not in the WAL that this standby has yet to replay", missing);
	detail = ending.last_transaction_us != 0 ?
		psprintf("The last transaction that it has received is of %s.", format_time(ending.last_transaction_us)) :
		psprintf("It has received no transaction since its checkpoint of %s.",
				 format_time(control.checkpoint_s * US_PER_S));
	if (facts->has_timeline ? ctl_restore_command_find(setup)[0] == '\0' :
		!ctl_restore_command_has_more(setup, ending.timeline, ending.end))
		ctl_fail(message, detail, ctl_hint(HINT_STREAM_TO_TARGET));
	pg_log_warning("%s", message);
	pg_log_warning_detail("%s  Unless the target is in the archive, the recovery fails, and may replay everything "
						  "first.", detail);
}

StandbyRecovery
ctl_held_replay_check_force(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;
	const char *signal_text = ctl_file_read(ctl_local_data_file(local, "recovery.signal"), NULL);
	bool		had_target = signal_text && strcmp(signal_text, TARGET_MARK) == 0;
	bool		is_ours = had_target || (signal_text && strcmp(signal_text, END_MARK) == 0);
	bool		is_bare_backup = !signal_text && !ctl_local_is_standby(local);
	HeldReplayFacts facts;
	HeldReplay	verdict;

	unplanned_files = ctl_local_editor(local);
	if (signal_text && !is_ours)
	{
		(void) check_not_passed(local);
		return STANDBY_NOT_RECOVERED;
	}

	/* A backup without a signal file obeys a target too, if it can reach it. */
	if (is_bare_backup && !(ctl_file_exists(ctl_local_data_file(local, "backup_label")) &&
							ctl_restore_command_find(setup)[0] != '\0' && read_files(local).has_target))
		return STANDBY_NOT_RECOVERED;

	/* Once the recovery has begun, the server is this command's own. */
	facts = signal_text ? read_files(local) : collect_facts(local);
	verdict = ctl_rules_force_replay(&facts);
	if (had_target && verdict != REPLAY_TO_TARGET)
		ctl_fail("the recovery of this standby no longer has a target", NULL, ctl_hint(HINT_RESTORE_TARGET));
	refuse(verdict, !facts.runs_as_node);
	if (verdict == REPLAY_ALL)
		return signal_text || ctl_identity_node_id(local) < 0 ? STANDBY_TO_END : STANDBY_NOT_RECOVERED;
	check_target_is_ahead(setup, &facts);
	return STANDBY_TO_TARGET;
}

void
ctl_held_replay_request_recovery(const CtlLocal *local, StandbyRecovery how)
{
	ctl_file_write(ctl_local_data_file(local, "recovery.signal"), how == STANDBY_TO_END ? END_MARK : TARGET_MARK);
}
