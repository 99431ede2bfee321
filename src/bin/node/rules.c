/*-------------------------------------------------------------------------
 *
 * rules.c
 *		The decisions in front of what "reinit", "leave" and a recovery change, and of the moves of former data.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/rules.h"
#include "common/timeline_history.h"

bool
ctl_rules_may_rename(DirectoryFacts directory)
{
	return !directory.is_mount_point && !directory.is_link && directory.has_writable_parent;
}

bool
ctl_rules_may_set_aside(DirectoryFacts data, DirectoryFacts wal, bool holds_node_directory)
{
	return ctl_rules_may_rename(data) && !wal.is_mount_point && !holds_node_directory;
}

/* The cluster already does without a server that does not answer. */
bool
ctl_rules_may_reinit(const ReinitFacts *facts)
{
	return !facts->is_answering || facts->is_confirmed || facts->is_dispensable;
}

/*
 * A server that has meanwhile handed over, been demoted or restarted stops as a standby, and must not be started as
 * a plain primary.  Also, the membership can change until the server has stopped: a "leave" that fails on another
 * host gives the other nodes their votes back, and they could then elect a second primary.
 */
LeaveRefusal
ctl_rules_leave_as_primary(const LeavePrimaryFacts *facts)
{
	if (facts->is_standby || strcmp(facts->state, "shut down") != 0)
		return LEAVE_NOT_PRIMARY;
	return facts->is_only_voter ? LEAVE_ALLOWED : LEAVE_NOT_ONLY_VOTER;
}

LeaveRefusal
ctl_rules_leave_as_witness(const char *role, bool has_leader, bool is_confirmed)
{
	if (strcmp(role, "replica") == 0 || strcmp(role, "removed") == 0)
		return LEAVE_ALLOWED;
	if (has_leader)
		return LEAVE_WITNESS_IN_USE;
	return is_confirmed ? LEAVE_ALLOWED : LEAVE_WITNESS_UNSURE;
}

CtlRecoveryStage
ctl_rules_recovery_stage(const char *record, bool has_signal, bool has_timeline_file)
{
	if (has_signal || (record && record[0] == '\0'))
		return RECOVERY_REPLAYING;
	if (!record)
		return RECOVERY_NONE;
	return has_timeline_file ? RECOVERY_ACCEPTED : RECOVERY_REPLAYED;
}

/*
 * The last line tells where replay has ended.  The true parent is the latest ancestor that has begun before that
 * position.  Its line gets the position and the reason from the last line.
 */
char *
ctl_rules_reached_history(const char *history)
{
	HistoryLine last = {0};
	HistoryLine parent = {0};
	HistoryLine line;
	uint64		begin = 0;

	for (const char *text = history; history_next_line(&text, &last);)
	{
		if (!last.is_valid)
			return NULL;
	}
	for (const char *text = history; history_next_line(&text, &line); begin = line.end)
	{
		if (begin < last.end)
			parent = line;
	}
	if (!parent.is_valid || parent.rest == last.rest)
		return NULL;
	return psprintf("%.*s%s", (int) (parent.rest - history), history, last.rest);
}

/*
 * PostgreSQL removes its signal file a moment before the recovery has ended.  After a crash in between, it would
 * replay past the target.  A server in crash recovery had ended its archive recovery before.
 */
bool
ctl_rules_lacks_signal(bool has_signal, const char *state)
{
	return !has_signal && strstr(state, "recovery") && !strstr(state, "crash");
}

HeldReplay
ctl_rules_join_replay(const HeldReplayFacts *facts)
{
	if (facts->has_target || facts->has_loaded_target)
		return REPLAY_HAS_TARGET;
	if (facts->is_delayed)
		return REPLAY_DELAYED;
	return facts->is_paused ? REPLAY_PAUSED : REPLAY_ALL;
}

/*
 * A running node and a former primary have applied all their WAL, so a target comes too late for them.  A timeline is
 * obeyed too, but it stops before no mistake, and so is no substitute for a delay or a pause.
 */
HeldReplay
ctl_rules_force_replay(const HeldReplayFacts *facts)
{
	HeldReplay	verdict = ctl_rules_join_replay(facts);

	if (facts->runs_as_node || facts->was_primary)
		return verdict;
	if (facts->has_target_option || (facts->has_loaded_target && !facts->has_target))
		return REPLAY_TARGET_NOT_IN_FILES;
	return facts->has_target || (facts->has_timeline && verdict == REPLAY_ALL) ? REPLAY_TO_TARGET : verdict;
}

bool
ctl_rules_former_must_be_down(const FormerServerFacts *facts)
{
	return facts->is_of_host || facts->takes_place || facts->is_in_service;
}

FormerVerdict
ctl_rules_former_server(const FormerServerFacts *facts)
{
	if (facts->is_down || facts->is_expected)
		return FORMER_NO_OBSTACLE;
	if (!ctl_rules_former_must_be_down(facts))
		return facts->runs ? FORMER_RUNS_APART : FORMER_NO_OBSTACLE;
	if (!facts->runs)
		return FORMER_SILENT;
	return facts->is_in_service && !facts->is_of_host ? FORMER_SHARES_CLIENTS : FORMER_REPLACED;
}
