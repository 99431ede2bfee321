/*-------------------------------------------------------------------------
 *
 * rejoin_plan.c
 *		Plans how a server's data is to be replaced, and keeps that plan in a file.
 *
 * Runs in the failover worker, the walreceiver and the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>

#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "common/clone_room.h"
#include "common/server_files.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/rejoin/rejoin_rules.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_history.h"
#include "guc_values.h"
#include "process/marker_file.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/fd.h"

#define PLAN_FORMAT			1
#define PLAN_MAX_LENGTH		(MARKER_MAX_LENGTH - 128)

/* In the plan's file, this precedes the fields that version 0.4 lacks, which takes them for part of the error. */
#define CLONE_FIELDS_SENTINEL	" +"

/* ----------
 * The plan's file
 * ----------
 */

/* Reads the fields that format_clone_fields() has written, if "rest" begins with them, and returns what follows. */
static char *
read_clone_fields(char *rest, RejoinPlan *plan)
{
	uint64		number;

	if (strncmp(rest, CLONE_FIELDS_SENTINEL, strlen(CLONE_FIELDS_SENTINEL)) != 0)
		return rest;
	number = strtou64(rest + strlen(CLONE_FIELDS_SENTINEL), &rest, 10);
	plan->wasted_s = (int64) Min(number, PG_INT32_MAX);
	plan->avoids_standbys = strtol(rest, &rest, 10) != 0;
	plan->primary_at.timeline = strtou64(rest, &rest, 10);
	plan->primary_at.lsn = strtou64(rest, &rest, 10);
	plan->shortage.needed_bytes = strtou64(rest, &rest, 10);
	plan->shortage.free_bytes = strtou64(rest, &rest, 10);
	number = strtou64(rest, &rest, 10);
	rest += *rest == ':';
	number = strnlen(rest, Min(number, CLONE_DIRECTORY_SIZE - 1));
	strlcpy(plan->shortage.directory, rest, number + 1);
	return rest + number;
}

/*
 * Returns the text for those fields of the plan that only concern a clone, which is empty if none is set.  The
 * directory is preceded by its length, and ends at any line break, since the file has only one line.
 */
static const char *
format_clone_fields(const RejoinPlan *plan)
{
	const CloneShortage *shortage = &plan->shortage;
	int			length = (int) strcspn(shortage->directory, "\n");

	if (plan->wasted_s == 0 && !plan->avoids_standbys && plan->primary_at.timeline == 0 && length == 0)
		return "";
	return psprintf(CLONE_FIELDS_SENTINEL INT64_FORMAT " %d " UINT64_FORMAT " " UINT64_FORMAT " " UINT64_FORMAT " "
					UINT64_FORMAT " %d:%.*s",
					plan->wasted_s, plan->avoids_standbys, plan->primary_at.timeline, plan->primary_at.lsn,
					shortage->needed_bytes, shortage->free_bytes, length, length, shortage->directory);
}

bool
rejoin_plan_read(RejoinPlan *plan)
{
	Marker		marker;
	char	   *rest = marker.rest;

	memset(plan, 0, sizeof(*plan));
	if (!marker_file_read(REJOIN_PLAN_FILE, &marker))
		return false;
	if (marker.number != PLAN_FORMAT)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("file \"%s\" was written by another version of pg_leader", REJOIN_PLAN_FILE)));
	plan->step = (RejoinStep) strtol(rest, &rest, 10);
	plan->is_lost = strtol(rest, &rest, 10) != 0;
	plan->leader_id = (int32) strtol(rest, &rest, 10);
	plan->leader_term = strtou64(rest, &rest, 10);
	plan->round = (int) strtol(rest, &rest, 10);
	plan->since_s = (int64) strtou64(rest, &rest, 10);
	for (int i = 0; i < RAFT_MAX_NODES; i++)
		plan->ports[i] = (int) strtol(rest, &rest, 10);
	plan->is_foreign = strtol(rest, &rest, 10) != 0;
	plan->is_overwritten = strtol(rest, &rest, 10) != 0;
	plan->timeline = (TimeLineID) strtou64(rest, &rest, 10);
	plan->obstacle = (RejoinObstacle) strtol(rest, &rest, 10);
	plan->fork = strtou64(rest, &rest, 10);
	plan->acknowledged = strtou64(rest, &rest, 10);
	plan->bound.timeline = strtou64(rest, &rest, 10);
	plan->bound.lsn = strtou64(rest, &rest, 10);
	plan->failed_s = (int64) strtou64(rest, &rest, 10);
	plan->timeouts = (int) strtol(rest, &rest, 10);
	rest = read_clone_fields(rest, plan);
	strlcpy(plan->failure, rest + strspn(rest, " "), sizeof(plan->failure));
	if (marker.is_copy)
		return false;
	if (plan->step < STEP_REWIND || plan->step > STEP_FAILED)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("file \"%s\" is damaged", REJOIN_PLAN_FILE),
				 errdetail("The data directory was being replaced, and may be incomplete."),
				 errhint("Replace the data directory with a new base backup.")));
	return true;
}

void
rejoin_plan_write(const RejoinPlan *plan)
{
	char		rest[PLAN_MAX_LENGTH];
	int			length;

	length = snprintf(rest, sizeof(rest), " %d %d %d " UINT64_FORMAT " %d " INT64_FORMAT,
					  plan->step, plan->is_lost, plan->leader_id, plan->leader_term,
					  plan->round, plan->since_s);
	for (int i = 0; i < RAFT_MAX_NODES; i++)
		length += snprintf(rest + length, sizeof(rest) - length, " %d", plan->ports[i]);
	length += snprintf(rest + length, sizeof(rest) - length, " %d %d %u %d " UINT64_FORMAT " " UINT64_FORMAT,
					   plan->is_foreign, plan->is_overwritten, plan->timeline, plan->obstacle,
					   plan->fork, plan->acknowledged);
	snprintf(rest + length, sizeof(rest) - length, " " UINT64_FORMAT " " UINT64_FORMAT " " INT64_FORMAT " %d%s %s",
			 plan->bound.timeline, plan->bound.lsn, plan->failed_s, plan->timeouts, format_clone_fields(plan),
			 plan->failure);
	marker_file_write(REJOIN_PLAN_FILE, PLAN_FORMAT, rest);
}

bool
rejoin_plan_read_vouched(RaftPosition *position)
{
	RejoinPlan	plan;

	if (!rejoin_plan_read(&plan) || plan.step != STEP_DONE || plan.primary_at.timeline == 0)
		return false;
	*position = plan.primary_at;
	return true;
}

/* ----------
 * The operator's decision
 * ----------
 */

/*
 * Returns the old data's timeline and the position at which it forks from the leader's history, as the
 * value for pg_leader.allow_discard.  The position alone would not do: if the same backup is restored
 * twice, the fork is the same, and the first permission must not cover the second loss.
 */
char *
rejoin_plan_name_fork(const RejoinPlan *plan)
{
	return psprintf("%u:%X/%X", plan->timeline, LSN_FORMAT_ARGS(plan->fork));
}

bool
rejoin_plan_may_discard(const RejoinPlan *plan)
{
	return guc_allow_discard != NULL && pg_strcasecmp(guc_allow_discard, rejoin_plan_name_fork(plan)) == 0;
}

char *
rejoin_plan_describe_commits(const RejoinPlan *plan)
{
	if (plan->acknowledged == 0)
		return pstrdup("WAL that it cannot read, and that may have commits");
	return psprintf(UINT64_FORMAT " acknowledged commit%s", plan->acknowledged,
					plan->acknowledged == 1 ? "" : "s");
}

const char *
rejoin_plan_describe_outside(const RejoinPlan *plan)
{
	if (plan->obstacle == OBSTACLE_UNCLAIMED)
		return "pg_leader has never run on it, and a clone would discard the whole database";
	if (plan->acknowledged == 0)
		return "commits may have been made outside the cluster, and its WAL does not show how many";
	return psprintf("a rejoin would discard " UINT64_FORMAT " commit%s from outside the cluster",
					plan->acknowledged, plan->acknowledged == 1 ? "" : "s");
}

/*
 * Returns whether the last rewind or clone has failed, and that failure still applies to the leader of
 * the given term.
 *
 * A new term normally allows a new attempt, but it makes no room.  And the nodes that refuse to discard commits may
 * be the majority, and the same leader is then elected again and again.  So a refusal continues to apply
 * until the walreceiver has fetched a history with another fork.  With data that was written outside
 * the cluster ("foreign") no walreceiver runs, so there a new term always allows a new attempt.
 */
static bool
is_failure_in_force(const RejoinPlan *plan, uint64 leader_term)
{
	List	   *own;
	List	   *leaders;

	if (plan->step != STEP_FAILED || plan->leader_term == leader_term)
		return plan->step == STEP_FAILED;
	if (rejoin_rules_still_lacks_room(plan, (int64) time(NULL)))
		return true;
	if (plan->obstacle != OBSTACLE_ACKNOWLEDGED && plan->obstacle != OBSTACLE_OUTSIDE)
		return false;
	if (plan->is_foreign || timelines_of_data() != plan->timeline)
		return false;
	own = wal_history_read(XLOGDIR, plan->timeline);
	if (own == NIL)
		return false;
	leaders = wal_history_read(XLOGDIR, (TimeLineID) leader_term);
	return leaders != NIL && (list_length(leaders) == 1 || wal_history_fork(own, leaders).lsn == plan->fork);
}

static bool
is_paused(void)
{
	return members_current()->membership.is_paused;
}

/* Returns the text of the note about a failed rejoin, with the time of the next attempt if that is far off. */
static const char *
describe_retry(const RejoinPlan *plan)
{
	int			pause_s = clone_rules_pause_s(plan->wasted_s);
	time_t		due = (time_t) ((uint64) plan->failed_s + pause_s);
	struct tm	parts;

	if (pause_s <= REJOIN_PAUSE_MAX_S || gmtime_r(&due, &parts) == NULL)
		return "Its rejoin has failed, and will be retried";
	return psprintf("Its rejoin has failed, and will be retried at %02d:%02d UTC", parts.tm_hour, parts.tm_min);
}

PostedNote
rejoin_plan_obstacle(uint64 leader_term)
{
	RejoinPlan	plan;
	PostedNote	note = {FINDING_NOT_FOLLOWING};

	if (!rejoin_plan_read(&plan) || !is_failure_in_force(&plan, leader_term))
	{
		if (guc_rejoin && is_paused())
			note.text = "It cannot follow the leader, "
				"and is not rewound or cloned until the paused cluster is resumed.";
	}
	else if (plan.obstacle == OBSTACLE_NOT_SAVED)
	{
		note.code = FINDING_REJOIN_FAILED;
		note.text = "It cannot save the WAL that a rejoin would discard";
		note.detail = "free some space in its data directory, or to discard its unconfirmed commits unsaved, "
			"lower pg_leader.max_saved_wal_size.";
	}
	else if (plan.obstacle == OBSTACLE_NO_ROOM)
	{
		note.code = FINDING_NO_ROOM_FOR_CLONE;
		note.text = "It needs a clone, which begins when you free space or enlarge a volume";
		note.detail = psprintf("%s.", plan.failure);
	}
	else if (plan.obstacle == OBSTACLE_BUSY_SOURCE)
	{
		note.code = FINDING_REJOIN_FAILED;
		note.text = "Its rewind waits for a slow, busy or full primary";
		note.detail = pstrdup(plan.failure);
	}
	else if (rejoin_rules_awaits_reinit(&plan))
	{
		note.code = FINDING_REJOIN_REFUSED;
		note.text = pstrdup(plan.failure);
		note.detail = "to discard what only this node has, run \"pg_leaderctl reinit\".";
	}
	else if (plan.obstacle != OBSTACLE_ACKNOWLEDGED)
	{
		note.code = FINDING_REJOIN_FAILED;
		note.text = describe_retry(&plan);
		note.detail = plan.failure[0] != '\0' ? pstrdup(plan.failure) : "the server log says why.";
	}
	else
	{
		note.code = FINDING_REJOIN_REFUSED;
		if (plan.acknowledged == 0)
			note.text = "It keeps its data because it cannot read its WAL to see if the leader lacks a commit";
		else
			note.text = psprintf("It keeps its data because the leader lacks %s", rejoin_plan_describe_commits(&plan));
		note.detail = psprintf("to discard what only this node has, set pg_leader.allow_discard = '%s'.",
							   rejoin_plan_name_fork(&plan));
	}
	return note;
}

/* ----------
 * The failover worker
 * ----------
 */

/* The last measurement has found room for a clone of the leader's present data. */
static bool does_clone_fit = false;

void
rejoin_plan_observe_room(bool fits)
{
	does_clone_fit = fits;
}

bool
rejoin_plan_may_begin(uint64 leader_term)
{
	RejoinPlan	plan;
	RejoinRetryFacts facts = {.now_s = (int64) time(NULL),.checks_room = guc_clone_check_room};
	RejoinRetry retry;

	if (!guc_rejoin || is_paused())
		return false;
	if (!rejoin_plan_read(&plan) || !is_failure_in_force(&plan, leader_term))
		return true;
	facts.may_discard = rejoin_plan_may_discard(&plan);
	retry = rejoin_rules_retry(&plan, &facts);
	if (retry == RETRY_IF_ROOM)
		return does_clone_fit || clone_room_has_appeared(&plan.shortage);
	return retry == RETRY_NOW;
}

static bool
is_rewind_unfinished(const RejoinPlan *plan)
{
	TimeLineID	replayed;

	(void) GetXLogReplayRecPtr(&replayed);
	return rejoin_rules_is_rewind_unfinished(plan, HotStandbyActive(), replayed);
}

void
rejoin_plan_make(RejoinNeed need, int32 leader_id, uint64 leader_term)
{
	PublishedState *published = palloc(sizeof(*published));
	RejoinPlan	former;
	bool		has_former = rejoin_plan_read(&former);
	RejoinPlan	plan = {
		/* Rewound data that has become foreign may have new commits. */
		.is_lost = need != REJOIN_FOREIGN && has_former && is_rewind_unfinished(&former),
		.leader_id = leader_id,
		.leader_term = leader_term,
		.round = 1,
		.since_s = (int64) time(NULL),
		.is_foreign = need == REJOIN_FOREIGN
	};

	/* The mark has to be on disk before a plan that changes the data. */
	Assert(lifecycle_read().is_marked);
	if (plan.is_lost)
		ereport(LOG,
				(errmsg("node %d still cannot follow its leader after a rewind, and takes a base backup",
						guc_node_id)));
	plan.step = rejoin_rules_first_step(need, plan.is_lost);
	if (has_former && former.leader_term == leader_term)
	{
		plan.round = Min(former.round, PG_INT32_MAX - 1) + 1;
		plan.wasted_s = former.wasted_s;
		plan.avoids_standbys = former.avoids_standbys || (former.step == STEP_DONE && former.primary_at.timeline != 0);
	}
	if (has_former && former.step == STEP_FAILED)
		plan.timeouts = former.timeouts;
	if (has_former)
		memcpy(plan.ports, former.ports, sizeof(plan.ports));
	if (shared_state_read(published))
	{
		plan.bound = published->raft.data_mark.bound;
		for (int i = 0; i < members_count(); i++)
		{
			if (i != guc_node_id && !members_other_has_data(published, i))
				plan.ports[i] = REJOIN_NO_SOURCE;
			else if (published->peers[i].advertised_port != 0 || plan.ports[i] == REJOIN_NO_SOURCE)
				plan.ports[i] = published->peers[i].advertised_port;
		}
	}
	pfree(published);
	rejoin_plan_write(&plan);
}

void
rejoin_plan_finish(void)
{
	static bool is_reported = false;
	RejoinPlan	plan;

	if (is_reported)
		return;
	is_reported = true;
	if (!rejoin_plan_read(&plan) || plan.step != STEP_DONE)
		return;

	/*
	 * Durably remove the plan file of the finished rewind or clone.  If it
	 * came back after a power failure, the next start would take data that is
	 * merely being recovered for the result of an unfinished rewind.
	 */
	(void) durable_unlink(REJOIN_PLAN_FILE, ERROR);
	ereport(LOG,
			(errmsg("node %d can follow its leader again", guc_node_id),
			 errdetail("%s took " INT64_FORMAT " s.",
					   plan.is_lost ? "Rewinding its data" : "Replacing its data by a base backup",
					   (int64) time(NULL) - plan.since_s)));
}
