/*-------------------------------------------------------------------------
 *
 * rejoin.c
 *		Replaces the data of a server that cannot follow the leader, by a rewind or a clone.
 *
 * Runs in the postmaster, before recovery.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>

#include "common/remedy.h"
#include "common/server_files.h"
#include "datatype/timestamp.h"
#include "failover/archive/archive_held.h"
#include "failover/fetch/archive_restore.h"
#include "failover/rejoin/reinit_request.h"
#include "failover/rejoin/rejoin.h"
#include "failover/rejoin/rejoin_counts.h"
#include "failover/rejoin/rejoin_files.h"
#include "failover/rejoin/rejoin_loss.h"
#include "failover/rejoin/rejoin_rules.h"
#include "failover/rejoin/rejoin_save.h"
#include "failover/rejoin/rejoin_tools.h"
#include "failover/server/note_text.h"
#include "failover/server/restart.h"
#include "failover/server/transition.h"
#include "failover/wal/progress.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_scan.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/program.h"

/*
 * How long a node waits for a primary before it does without one.  The wait is longer once a rewind has begun,
 * because giving up then turns the rewind into a clone.
 */
#define PATIENCE_NS			(2 * CLOCK_NS_PER_S)
#define REWIND_PATIENCE_NS	(10 * CLOCK_NS_PER_S)

/* A continuing wait for a source is logged at this interval. */
#define REPORT_INTERVAL_NS	(60 * CLOCK_NS_PER_S)

/*
 * If the node has no usable data, a failed clone is repeated after a pause that doubles from 1 s up to this
 * limit, unless the failed copies have been costly.
 */
#define PAUSE_MAX_S			30

/* The members of the cluster, among which the source is sought. */
static const MemberList *nodes;

static OutsideAssessor assess_outside;

/* The time since which no primary has answered; 0 if one answered at the last attempt. */
static uint64 no_primary_since_ns;

/* When this postmaster has begun its present step. */
static uint64 step_began_ns;

/* Where the source's WAL ended at the last attempt of this step that it was too busy for; or all zero. */
static RaftPosition busy_at;

/* The total of all pauses of this rejoin, in seconds. */
static int	paused_s;

/* Durably records the next step in the plan of the rewind or clone. */
static void
record_next_step(RejoinPlan *plan, RejoinStep step)
{
	plan->step = step;
	if (step == STEP_FAILED)
		plan->failed_s = (int64) time(NULL);
	rejoin_plan_write(plan);
}

/* The node's status note will show the error. */
static void
record_failure(RejoinPlan *plan, const char *error)
{
	Assert(error != NULL);
	note_text_copy(plan->failure, error, sizeof(plan->failure));
}

/*
 * Sleeps before the next attempt at a rewind or clone.  If a reload was requested, or the pauses add
 * up to an hour, it restarts the server instead, keeping the postmaster's process ID, which resumes
 * the attempts.  The operator's remedy may be in the configuration, which at this stage only a restart
 * reads.  A restart also frees the memory that the attempts have allocated.
 */
static void
pause_for(int seconds)
{
	for (int i = 0; i < seconds; i++)
	{
		paused_s++;
		if (restart_is_reload_pending() || paused_s > SECS_PER_HOUR)
			restart_server();
		rejoin_tools_pause(1);
	}
}

static bool
has_waited_long(const RejoinPlan *plan)
{
	return rejoin_rules_has_waited_long(plan, (int64) ((clock_now_ns() - step_began_ns) / CLOCK_NS_PER_S));
}

/* ----------
 * The source
 * ----------
 */

/* Returns the ID of the node that is asked first for its data, which is the leader if the plan's ID is valid. */
static int
first_node_to_ask(const RejoinPlan *plan)
{
	return plan->leader_id >= 0 && plan->leader_id < nodes->membership.count ? plan->leader_id : 0;
}

/*
 * Fills in *source with the address of a node's server.  For a node whose port is unknown, the leader's port is
 * assumed, or else this node's.
 */
static void
address_source(RejoinPlan *plan, int node_id, RejoinSource *source)
{
	memset(source, 0, sizeof(*source));
	source->node_id = node_id;
	source->timeouts = &plan->timeouts;
	source->round = plan->round;
	source->name = nodes->addresses[node_id];
	source->port = plan->ports[plan->ports[node_id] != 0 ? node_id : first_node_to_ask(plan)];
	if (source->port == 0)
		source->port = PostPortNumber;
}

static bool
may_have_data(const RejoinSource *source)
{
	return source->node_id != guc_node_id && source->port != REJOIN_NO_SOURCE &&
		membership_role(&nodes->membership, source->node_id) != RAFT_NODE_NONE;
}

/*
 * Looks for a server to rewind from or to clone.  It asks the other nodes, the leader first, and sets
 * *best to a primary, or else to the standby that has the most WAL.  A primary counts even if it
 * cannot commit without this node.  Returns false if no node answers.  Sets *is_leader_full if the leader
 * has no walsender left.
 */
static bool
find_source(RejoinPlan *plan, bool is_logged, RejoinSource *best, bool *is_leader_full)
{
	int			count = nodes->membership.count;
	bool		is_found = false;

	for (int i = 0; i < count; i++)
	{
		RejoinSource source;
		char	   *error;

		address_source(plan, (first_node_to_ask(plan) + i) % count, &source);
		if (!may_have_data(&source))
			continue;
		error = rejoin_source_identify(&source);
		if (error != NULL)
		{
			if (i == 0)
			{
				record_failure(plan, error);
				*is_leader_full = source.is_busy;
			}
			if (is_logged)
				ereport(LOG,
						(errmsg("could not ask node %d for its timeline history", source.node_id),
						 errdetail_internal("%s", error)));
			continue;
		}
		if (rejoin_rules_is_better(plan, &source, is_found ? best : NULL))
			*best = source;
		is_found = true;
		if (rejoin_rules_is_primary(plan, best))
			break;
	}
	return is_found;
}

/*
 * Waits for a primary to rewind from or to clone, and returns true with *source set to it.  The other
 * nodes may be unable to elect a primary without this node's vote, so the wait changes after
 * "patience_ns".  If this node can still start with its old data, the function then returns false.
 * Otherwise it goes on waiting, but also accepts a standby that has enough WAL.
 */
static bool
await_source(RejoinPlan *plan, uint64 patience_ns, RejoinSource *source)
{
	uint64		logged_ns = 0;
	RejoinSource earlier = {0};

	if (plan->is_lost && nodes->membership.count == 0)
		ereport(FATAL,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node %d has no usable data, and knows no node to take it from", guc_node_id),
				 errdetail("Its state directory was lost or copied during a rejoin."),
				 errhint("Run \"pg_leaderctl setup --replace=%d --replace-data\".", guc_node_id)));
	for (;;)
	{
		uint64		now_ns = clock_now_ns();
		bool		is_logged = logged_ns == 0 || now_ns - logged_ns >= REPORT_INTERVAL_NS;
		bool		is_leader_full = false;
		bool		is_found = find_source(plan, is_logged, source, &is_leader_full);

		if (is_found && rejoin_rules_is_primary(plan, source))
		{
			no_primary_since_ns = 0;
			return true;
		}
		if (no_primary_since_ns == 0)
			no_primary_since_ns = now_ns;
		if (rejoin_rules_expects_primary(plan, is_leader_full && !has_waited_long(plan), &earlier,
										 is_found ? source : NULL))
			no_primary_since_ns = clock_now_ns();
		if (is_found)
			earlier = *source;
		if (clock_now_ns() - no_primary_since_ns >= patience_ns)
		{
			RaftPosition committed = progress_read_committed();
			RejoinSearch search = rejoin_rules_without_primary(plan, is_found ? source : NULL, &committed);

			if (is_leader_full && plan->step == STEP_REWIND)
				plan->obstacle = OBSTACLE_BUSY_SOURCE;
			if (search != SEARCH_GOES_ON)
				return search == SEARCH_TAKES_STANDBY;
		}
		if (is_logged)
		{
			logged_ns = now_ns;
			ereport(LOG,
					(errmsg("node %d waits for a primary to take its data from", guc_node_id),
					 !plan->is_lost ? 0 :
					 errdetail("It has no usable data.  "
							   "A standby can be cloned if it has all WAL that this node has confirmed.")));
		}
		pause_for(1);
	}
}

/*
 * Returns whether the server that was used for a rewind or clone still answers, in the same role and
 * on the same timeline.  If it does not, the callers do not count a failed attempt, since the failure
 * says nothing about what the next source can do.
 */
static bool
is_still_there(const RejoinSource *source)
{
	RejoinSource again = *source;

	return rejoin_source_identify(&again) == NULL && rejoin_rules_is_unchanged(source, &again);
}

/*
 * Returns whether the old data has to be kept because the loss includes something that the cluster has not
 * written.  If so, plan->obstacle says why, except after a failed read, which is retried like any failure.  Data that
 * a rewind has set aside has passed this check already.  If acknowledged commits are lost, the operator has
 * consented by pg_leader.allow_discard, which covers all that is lost.
 */
static bool
keep_outside_data(RejoinPlan *plan, const RejoinLoss *loss)
{
	OutsideLoss outside;

	if (loss->is_acknowledged || plan->is_lost || reinit_request_is_pending())
		return false;
	outside = assess_outside(loss);
	plan->obstacle = rejoin_rules_outside_obstacle(&outside);
	if (plan->obstacle == OBSTACLE_NONE)
	{
		if (!outside.has_failed)
			return false;
		record_failure(plan, "WAL that may have commits cannot be read");
		return true;
	}
	plan->acknowledged = outside.commits;
	record_failure(plan, psprintf(KEPT_DATA_SENTINEL "%s", rejoin_plan_describe_outside(plan)));
	ereport(WARNING,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("node %d refuses to discard data that the cluster has not written", guc_node_id),
			 errdetail("%s.", plan->failure),
			 errhint("To discard what only this node has, run \"pg_leaderctl reinit\" on it.  "
					 "To discard what only the cluster has instead, make a new cluster from this node.")));
	return true;
}

/*
 * Returns whether data with the given history may replace the old data, which is so unless
 * acknowledged commits, or data that the cluster has not written, would be lost without the operator's
 * consent.  If not, plan->obstacle says why.
 * With "is_final", the old data is about to change, so this also saves the WAL that will be discarded,
 * and returns false if it cannot.  Old data that a rewind has already overwritten may always be
 * replaced.
 */
static bool
approve_replacement(RejoinPlan *plan, List *history, bool is_final)
{
	RejoinLoss	loss;

	plan->obstacle = OBSTACLE_NONE;
	if (!rejoin_rules_protects_data(plan))
		return true;
	rejoin_loss_assess(plan->timeline, plan->is_foreign, history, &loss);
	plan->fork = loss.fork;
	plan->acknowledged = loss.acknowledged;
	if (rejoin_rules_refuses_loss(loss.is_acknowledged, rejoin_plan_may_discard(plan)))
	{
		plan->obstacle = OBSTACLE_ACKNOWLEDGED;
		ereport(WARNING,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node %d refuses to discard %s", guc_node_id, rejoin_plan_describe_commits(plan)),
				 errdetail("The leader's timeline %u forks from this server's timeline %u at %X/%X, "
						   "but a majority of the nodes had WAL beyond that position.",
						   wal_history_timeline(history), plan->timeline, LSN_FORMAT_ARGS(loss.fork)),
				 errhint("To discard what only this node has, set pg_leader.allow_discard = '%s' on it.  "
						 "To discard the leader's later commits instead, make a new cluster from this node.",
						 rejoin_plan_name_fork(plan))));
		return false;
	}
	if (keep_outside_data(plan, &loss))
		return false;
	if (!is_final)
		return true;
	if (!rejoin_save_wal(&loss, plan->since_s))
	{
		plan->obstacle = OBSTACLE_NOT_SAVED;
		return false;
	}
	if (loss.is_acknowledged)
		ereport(WARNING,
				(errmsg("node %d discards %s, as pg_leader.allow_discard allows",
						guc_node_id, rejoin_plan_describe_commits(plan))));
	return true;
}

/* ----------
 * Rewinding
 * ----------
 */

static void
report_rewind_obstacle(RejoinPlan *plan, const char *error)
{
	ereport(LOG,
			(errmsg("node %d cannot be rewound", guc_node_id),
			 errdetail_internal("%s", error)));
	record_failure(plan, error);
}

static RejoinStep
fall_back_to_clone(RejoinPlan *plan, const char *error)
{
	report_rewind_obstacle(plan, error);
	return STEP_COPY;
}

/* Returns how many voters have the WAL that the primary had at the last attempt, including the primary. */
static int
count_copies(RejoinPlan *plan, const RejoinSource *primary)
{
	int			copies = 1;

	for (int id = 0; id < nodes->membership.count; id++)
	{
		RejoinSource standby;

		if (id == primary->node_id || membership_role(&nodes->membership, id) != RAFT_NODE_VOTER)
			continue;
		address_source(plan, id, &standby);
		if (!may_have_data(&standby))
			continue;
		if (rejoin_source_identify(&standby) == NULL)
			copies += raft_compare_positions(&standby.position, &busy_at) >= 0;
	}
	return copies;
}

static bool
is_worth_waiting_for(RejoinPlan *plan, const RejoinSource *source)
{
	if (!source->is_busy)
		return false;
	if (!has_waited_long(plan))
		return true;
	return !source->may_stay_busy && count_copies(plan, source) >= membership_copies(&nodes->membership).needed;
}

/*
 * Logs an error that the source of a rewind may have caused, and stores it in the plan.  Returns whether to wait for
 * that source, instead of counting the error towards a clone.
 */
static bool
handle_source_error(RejoinPlan *plan, const RejoinSource *source, const char *error)
{
	if (!is_worth_waiting_for(plan, source))
	{
		report_rewind_obstacle(plan, error);
		return false;
	}
	busy_at = source->position;
	record_failure(plan, error);
	ereport(LOG,
			(errmsg("the rewind of node %d waits for node %d", guc_node_id, source->node_id),
			 errdetail_internal("%s", error)));
	return true;
}

/*
 * Checks all that can be checked for a rewind while the server could still start with its old data, and saves
 * the WAL that the rewind will discard.  Returns the next step: the rewind, a clone instead, or failure, which
 * keeps the old data.  The server also waits for a busy source in that way, so that it can vote meanwhile.
 */
static RejoinStep
prepare_rewind(RejoinPlan *plan)
{
	int			waits = 0;
	const char *error;

	error = program_check("pg_rewind");
	if (error != NULL)
		return fall_back_to_clone(plan, error);
	error = rejoin_files_check_replace();
	if (error != NULL)
		return fall_back_to_clone(plan, error);
	error = rejoin_files_check_rewind();
	if (error != NULL)
		return fall_back_to_clone(plan, error);
	error = archive_held_evacuate();
	if (error != NULL)
		return fall_back_to_clone(plan, error);
	for (int failures = 0; failures < REJOIN_ATTEMPTS;)
	{
		RejoinSource source;
		bool		is_awaited;

		if (!await_source(plan, PATIENCE_NS, &source))
			return STEP_FAILED;
		if (!approve_replacement(plan, source.history, false))
			return STEP_FAILED;
		source.is_awaited = waits > 0;
		error = rejoin_source_check_rewind(&source, plan->fork);
		if (error == NULL)
		{
			/*
			 * The source may have taken minutes to get ready, and pg_rewind
			 * would remove any foreign file that has appeared meanwhile.
			 */
			error = rejoin_files_check_rewind();
			if (error != NULL)
				return fall_back_to_clone(plan, error);
			if (!approve_replacement(plan, source.history, true))
				return STEP_FAILED;
			plan->is_lost = true;

			/*
			 * Earlier failures must not delay a clone that this node cannot
			 * start without.
			 */
			plan->wasted_s = 0;
			return STEP_REWINDING;
		}
		is_awaited = handle_source_error(plan, &source, error);
		if (is_awaited)
			waits += is_still_there(&source);
		else
			failures += is_still_there(&source);
		if (waits == REJOIN_ATTEMPTS)
		{
			plan->obstacle = OBSTACLE_BUSY_SOURCE;
			return STEP_FAILED;
		}
		pause_for(1);
	}
	return STEP_COPY;
}

/*
 * After pg_rewind has succeeded, checks that the source's WAL after the fork, where the two histories
 * part, has arrived.  Returns the next step, which is a clone if it has not.  Without the source's
 * segment of the fork, recovery would replay this server's own records again, on top of the source's
 * pages.  If there is an archive, archive_fetch_prepare() removes this server's own segment of the fork
 * before recovery, which then waits until the source's has been fetched.
 */
static RejoinStep
finish_rewind(RejoinPlan *plan, const RejoinSource *source)
{
	WalScan		scan;

	if (archive_restore_is_configured())
		return STEP_RETURN_FORMER;
	scan = wal_scan_records(source->history, plan->fork, plan->fork + 1);
	if (scan.end > plan->fork)
		return STEP_RETURN_FORMER;
	return fall_back_to_clone(plan, scan.has_failed ? "the WAL that follows the fork cannot be read" :
							  "the source has removed the WAL that follows the fork");
}

/*
 * Sets the old data aside, and rewinds it.  Returns the next step, which is a clone if the rewind fails.
 *
 * pg_rewind is allowed to change the data only once.  Before it runs, the plan already names a clone as the
 * next step, in case of a crash.  Data that a failed or interrupted run leaves may look sound, but is not
 * known to be on disk.  And recovering it for a second run would write this server's own records into the
 * leader's timeline, after which the node would confirm WAL that it can never replay.
 */
static RejoinStep
rewind_data(RejoinPlan *plan)
{
	bool		is_awaited = false;
	const char *error;

	rejoin_files_set_aside();
	error = rejoin_tools_recover(REJOIN_FORMER, plan->timeline, plan->fork);
	if (error != NULL)
		return fall_back_to_clone(plan, error);
	for (int failures = 0; failures < REJOIN_ATTEMPTS;)
	{
		RejoinSource source;
		bool		is_untouched;

		if (!await_source(plan, REWIND_PATIENCE_NS, &source))
			break;
		if (!rejoin_rules_is_primary(plan, &source))
			break;
		if (!approve_replacement(plan, source.history, true))
			break;
		source.is_awaited = is_awaited;
		error = rejoin_source_check_rewind(&source, plan->fork);

		/*
		 * Ask the source again after the check, because the check can wait
		 * for long, and the source's history can change meanwhile.
		 */
		if (error == NULL && is_still_there(&source))
		{
			/*
			 * A foreign file may have appeared during these waits, or while
			 * the server was stopped in this step.
			 */
			error = rejoin_files_check_former();
			if (error != NULL)
				return fall_back_to_clone(plan, error);
			rejoin_files_add_tablespaces(source.places);
			plan->is_overwritten = true;
			record_next_step(plan, STEP_COPY);
			error = rejoin_tools_rewind(REJOIN_FORMER, &source, &is_untouched);
			if (error == NULL)
				return finish_rewind(plan, &source);
			record_failure(plan, error);
			if (!is_untouched)
				break;
			plan->is_overwritten = false;
			record_next_step(plan, STEP_REWINDING);
		}
		is_awaited = false;
		if (error != NULL)
			is_awaited = handle_source_error(plan, &source, error);
		failures += error != NULL && !is_awaited && is_still_there(&source);
		pause_for(1);
	}
	return STEP_COPY;
}

/* ----------
 * Cloning
 * ----------
 */

static void
report_clone_obstacle(RejoinPlan *plan, const char *error)
{
	ereport(LOG,
			(errmsg("node %d cannot take a base backup", guc_node_id),
			 errdetail_internal("%s", error)));
	record_failure(plan, error);
}

/*
 * Looks for a standby of this node's zone that may be cloned instead of the primary, and returns whether it has
 * set *standby to one.  If so, it records the primary's position in the plan.
 */
static bool
find_near_standby(RejoinPlan *plan, const RejoinSource *primary, RejoinSource *standby)
{
	RaftPosition committed = progress_read_committed();

	memset(&plan->primary_at, 0, sizeof(plan->primary_at));
	if (plan->avoids_standbys || !rejoin_rules_is_primary(plan, primary))
		return false;
	for (int id = 0; id < nodes->membership.count; id++)
	{
		address_source(plan, id, standby);
		if (id == primary->node_id || !may_have_data(standby) || !rejoin_source_is_near(standby, primary))
			continue;
		if (rejoin_source_identify(standby) != NULL)
			continue;
		if (rejoin_rules_may_stand_in(plan, standby, primary, &committed))
		{
			plan->primary_at = primary->position;
			return true;
		}
	}
	return false;
}

/*
 * Prepares a copy, and returns whether each volume has room for its part of it.  If not, the plan says what is
 * missing.  Data that a failed rewind has overwritten is of no use, so it gives way to the clone if need be.
 */
static bool
make_room_for_copy(RejoinPlan *plan, RejoinCopy *copy)
{
	if (rejoin_tools_prepare_copy(copy, &plan->shortage))
		return true;
	if (!rejoin_rules_protects_data(plan))
	{
		ereport(LOG,
				(errmsg("node %d makes room for a base backup by removing the data that its rewind has left unusable",
						guc_node_id)));
		rejoin_files_drop_former();
		if (rejoin_tools_prepare_copy(copy, &plan->shortage))
			return true;
	}
	plan->obstacle = OBSTACLE_NO_ROOM;
	record_failure(plan, clone_rules_describe_shortage(&plan->shortage));
	ereport(WARNING,
			(errcode(ERRCODE_DISK_FULL),
			 errmsg("node %d has no room for a base backup", guc_node_id),
			 errdetail("%s.", clone_rules_describe_shortage(&plan->shortage)),
			 errhint("%s", remedy_of_action(ACTION_OF(FINDING_NO_ROOM_FOR_CLONE)))));
	return false;
}

/*
 * Takes a base backup of the source, beside the old data, and returns whether that copy may replace the old
 * data.  If not, the copy is removed, and plan->wasted_s grows by the time that it has taken.  The copy's own
 * history decides; the source's history is checked beforehand only to avoid a useless copy.  "primary" is NULL
 * unless the source is a standby that is cloned instead of that primary.
 */
static bool
take_copy(RejoinPlan *plan, RejoinSource *source, const RejoinSource *primary)
{
	/* A node without usable data cannot vote sooner by giving its copy up. */
	RejoinCopy	copy = {.source = source,.watched = plan->is_lost ? NULL : primary};
	const char *error = program_check("pg_basebackup");

	if (error == NULL)
		error = rejoin_files_check_replace();
	if (error != NULL)
	{
		report_clone_obstacle(plan, error);
		return false;
	}
	if (!approve_replacement(plan, source->history, false))
		return false;
	rejoin_source_inspect(source);
	if (source->obstacle != NULL)
	{
		report_clone_obstacle(plan, source->obstacle);
		return false;
	}
	rejoin_files_prepare_copy(source->places);
	if (!make_room_for_copy(plan, &copy))
		return false;
	ereport(LOG,
			(errmsg("node %d takes a base backup of node %d", guc_node_id, source->node_id),
			 rejoin_rules_is_primary(plan, source) ? 0 :
			 primary != NULL ? errdetail("This standby is in the same zone, and keeps up with the primary.") :
			 errdetail("No primary answers, and this standby has all WAL that this node has confirmed.")));
	error = rejoin_tools_copy(&copy);
	if (error != NULL)
		record_failure(plan, error);
	else if (approve_replacement(plan, copy.history, true))
		return true;
	plan->wasted_s = clone_rules_add_waste(plan->wasted_s, copy.busy_s);
	rejoin_files_prepare_copy(source->places);
	return false;
}

/*
 * Takes a base backup, with retries, and returns the next step.  A server that still has its old data gives up
 * soon.  A server without usable data can only go on trying.
 */
static RejoinStep
clone_data(RejoinPlan *plan)
{
	RejoinCopyFacts facts = {0};
	int			pause_s = 1;

	rejoin_files_prepare_copy(NIL);
	for (;;)
	{
		int64		wasted_so_far_s = plan->wasted_s;
		RejoinSource source;
		RejoinSource standby;
		int			cost_s = 0;

		plan->obstacle = OBSTACLE_NONE;
		if (!await_source(plan, PATIENCE_NS, &source))
			return STEP_FAILED;
		facts.is_stand_in = find_near_standby(plan, &source, &standby);
		if (facts.is_stand_in ? take_copy(plan, &standby, &source) : take_copy(plan, &source, NULL))
			return STEP_CLEAR;
		if (rejoin_rules_ends_at_obstacle(plan))
			return STEP_FAILED;
		facts.is_source_there = is_still_there(&source);
		facts.wasted_s = plan->wasted_s - wasted_so_far_s;
		switch (rejoin_rules_after_copy(plan, &facts))
		{
			case COPY_LOST_ITS_SOURCE:
				plan->wasted_s = wasted_so_far_s;
				pause_s = 1;
				break;
			case COPY_AVOIDS_STANDBYS:
				plan->wasted_s = wasted_so_far_s;
				plan->avoids_standbys = true;
				break;
			case COPY_IS_THE_ONLY_WAY:

				/*
				 * The count has to outlast the restart that ends a long
				 * pause.
				 */
				rejoin_plan_write(plan);
				cost_s = Min(clone_rules_pause_s(plan->wasted_s), SECS_PER_HOUR);
				break;
			case COPY_IS_REPEATED:
				facts.failures++;
				break;
			case COPY_IS_GIVEN_UP:
				return STEP_FAILED;
		}
		if (plan->is_lost)
		{
			rejoin_counts_add(OUTCOME_FAILED);
			ereport(WARNING,
					(errmsg("node %d has no data with which it could start", guc_node_id),
					 errdetail("The next attempt at a base backup begins in %d s.", Max(pause_s, cost_s)),
					 errhint("Correct what is reported above, and reload the configuration if that has changed.")));
		}
		pause_for(Max(pause_s, cost_s));
		pause_s = Min(2 * pause_s, PAUSE_MAX_S);
	}
}

/* ----------
 * The steps
 * ----------
 */

/*
 * Carries out the present step of a rewind or clone, and durably records the next one.  While the old
 * data is still intact, it first puts aside the WAL segments that are not archived yet.
 */
static void
carry_out_step(RejoinPlan *plan)
{
	bool		is_rewind = plan->step < STEP_COPY || plan->step == STEP_RETURN_FORMER;

	step_began_ns = clock_now_ns();
	memset(&busy_at, 0, sizeof(busy_at));
	restart_tell_state(is_rewind ? SERVER_REWINDING : SERVER_CLONING);
	if (plan->step <= STEP_COPY)
		(void) transition_make(SET_OF(plan->step == STEP_COPY ? ON_CLONE : ON_REWIND));
	if (rejoin_rules_must_hold_wal(plan))
	{
		const char *error = archive_held_collect(plan->is_foreign ? HELD_OF_FOREIGN_DATA : HELD_AT_REJOIN);

		if (error != NULL)
		{
			record_failure(plan, error);
			record_next_step(plan, STEP_FAILED);
		}
	}
	switch (plan->step)
	{
		case STEP_REWIND:
			record_next_step(plan, prepare_rewind(plan));
			break;
		case STEP_REWINDING:
			record_next_step(plan, rewind_data(plan));
			break;
		case STEP_COPY:
			record_next_step(plan, clone_data(plan));
			break;
		case STEP_CLEAR:
			rejoin_files_clear();
			plan->is_lost = false;
			record_next_step(plan, STEP_RETURN_COPY);
			break;
		case STEP_RETURN_FORMER:
			rejoin_files_return(REJOIN_FORMER);
			record_next_step(plan, STEP_DONE);
			break;
		case STEP_RETURN_COPY:
			rejoin_files_return(REJOIN_COPY);
			record_next_step(plan, STEP_DONE);
			break;
		case STEP_DONE:
		case STEP_FAILED:
			break;
	}
}

bool
rejoin_carry_out(const MemberList *members, OutsideAssessor assessor)
{
	RejoinPlan	plan;

	Assert(!IsUnderPostmaster);
	rejoin_counts_load();
	if (!rejoin_plan_read(&plan) || !rejoin_rules_is_under_way(&plan))
	{
		(void) archive_held_collect(HELD_AT_START);
		return false;
	}
	restart_suspend_service();
	nodes = members;
	assess_outside = assessor;
	no_primary_since_ns = 0;
	paused_s = 0;
	ereport(LOG,
			(errmsg("node %d makes its data that of its leader, node %d, before it starts",
					guc_node_id, plan.leader_id)));
	if (plan.timeline == 0)
		plan.timeline = timelines_of_data();
	while (rejoin_rules_is_under_way(&plan))
		carry_out_step(&plan);

	/*
	 * is_lost is still set after a rewind, whose data is not consistent yet,
	 * but not after a clone.  So it tells which of the two has taken place.
	 */
	rejoin_counts_add(plan.step == STEP_FAILED ? OUTCOME_FAILED :
					  plan.is_lost ? OUTCOME_REWOUND : OUTCOME_CLONED);
	(void) transition_make(SET_OF(ON_REJOIN_END));
	if (plan.step == STEP_FAILED)
		ereport(LOG,
				(errmsg("node %d starts with the data that it had", guc_node_id),
				 plan.obstacle != OBSTACLE_NONE ? 0 :
				 no_primary_since_ns != 0 ?
				 errdetail("No primary answers, and the other nodes may need its vote to elect one.") :
				 errdetail("The rejoin has failed as reported above, and will be retried.")));
	return true;
}
