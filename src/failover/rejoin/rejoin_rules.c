/*-------------------------------------------------------------------------
 *
 * rejoin_rules.c
 *		The decisions in front of what a rejoin removes, renames or replays.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/archive/archive_held.h"
#include "failover/rejoin/rejoin_rules.h"

/* The pause after a failed rejoin grows by this with each round. */
#define PAUSE_STEP_S		5

/*
 * While a volume is too full for a clone, a rejoin is still tried after this long, as a rewind may have become
 * possible.  That is likelier with another leader.  Each attempt takes the node's vote away for a restart.
 */
#define NO_ROOM_PAUSE_S				3600
#define NO_ROOM_NEW_LEADER_PAUSE_S	600

/* A long wait for a busy source, and the number of rounds whose pauses add up to about as much. */
#define LONG_WAIT_S			600
#define LONG_WAIT_ROUNDS	15

/* ----------
 * The plan
 * ----------
 */

/*
 * Returns whether so many seconds have passed since a rewind or clone has failed.  If the clock was set back
 * to before the failure, they count as passed.
 */
static bool
has_paused(const RejoinPlan *plan, int64 now_s, int64 pause_s)
{
	return now_s < plan->failed_s || now_s - pause_s >= plan->failed_s;
}

RejoinRetry
rejoin_rules_retry(const RejoinPlan *failed, const RejoinRetryFacts *facts)
{
	int64		pause_s = Min((int64) failed->round * PAUSE_STEP_S, REJOIN_PAUSE_MAX_S);

	if (failed->obstacle == OBSTACLE_ACKNOWLEDGED)
		return facts->may_discard ? RETRY_NOW : RETRY_NOT_YET;
	if (rejoin_rules_awaits_reinit(failed))
		return RETRY_NOT_YET;
	if (!has_paused(failed, facts->now_s, Max(pause_s, clone_rules_pause_s(failed->wasted_s))))
		return RETRY_NOT_YET;
	if (failed->obstacle != OBSTACLE_NO_ROOM || !facts->checks_room ||
		has_paused(failed, facts->now_s, NO_ROOM_PAUSE_S))
		return RETRY_NOW;
	return RETRY_IF_ROOM;
}

bool
rejoin_rules_still_lacks_room(const RejoinPlan *failed, int64 now_s)
{
	return failed->obstacle == OBSTACLE_NO_ROOM && !has_paused(failed, now_s, NO_ROOM_NEW_LEADER_PAUSE_S);
}

bool
rejoin_rules_is_under_way(const RejoinPlan *plan)
{
	return plan->step != STEP_DONE && plan->step != STEP_FAILED;
}

bool
rejoin_rules_is_rewind_unfinished(const RejoinPlan *plan, bool is_consistent, TimeLineID replayed)
{
	return plan->step == STEP_DONE && plan->is_lost && (!is_consistent || replayed < plan->leader_term);
}

RejoinStep
rejoin_rules_first_step(RejoinNeed need, bool is_lost)
{
	return need == REJOIN_DIVERGED && !is_lost ? STEP_REWIND : STEP_COPY;
}

bool
rejoin_rules_take_request(const RejoinPlan *former, RejoinPlan *requested)
{
	if (rejoin_rules_is_under_way(former))
		return false;

	/*
	 * If the data was last repaired by a rewind, it may not be consistent
	 * yet, and so cannot be fallen back on if the clone fails.
	 */
	if (former->step == STEP_DONE)
		requested->is_lost = former->is_lost;
	else
		requested->is_foreign = former->is_foreign;
	requested->bound = former->bound;
	return true;
}

bool
rejoin_rules_must_hold_wal(const RejoinPlan *plan)
{
	return !plan->is_lost && plan->step <= STEP_COPY;
}

/* ----------
 * The source
 * ----------
 */

/*
 * Returns whether the source has all WAL that this node has confirmed, and all that it knows to be committed.  This
 * is the test by which the node would vote for that server, except that any source passes an unknown bound.  The node
 * then casts no vote before a leader has given it one.
 */
static bool
is_far_enough(const RejoinPlan *plan, const RejoinSource *source, const RaftPosition *committed)
{
	return raft_compare_positions(&source->position, &plan->bound) >= 0 &&
		raft_compare_positions(&source->position, committed) >= 0;
}

bool
rejoin_rules_is_primary(const RejoinPlan *plan, const RejoinSource *source)
{
	return source->is_primary && source->position.timeline >= plan->leader_term;
}

bool
rejoin_rules_is_better(const RejoinPlan *plan, const RejoinSource *source, const RejoinSource *best)
{
	return best == NULL || rejoin_rules_is_primary(plan, source) ||
		raft_compare_positions(&source->position, &best->position) > 0;
}

bool
rejoin_rules_is_unchanged(const RejoinSource *before, const RejoinSource *now)
{
	return now->is_primary == before->is_primary && now->position.timeline == before->position.timeline;
}

/*
 * Only in this step would the lack of a primary turn the rewind into a clone.  As long as a standby gets new WAL, the
 * other nodes have a primary, and do not need this node's vote.
 */
bool
rejoin_rules_expects_primary(const RejoinPlan *plan, bool is_leader_full, const RejoinSource *earlier,
							 const RejoinSource *best)
{
	if (plan->step != STEP_REWINDING)
		return false;
	return is_leader_full || (best != NULL && best->node_id == earlier->node_id &&
							  best->position.timeline == earlier->position.timeline &&
							  best->position.lsn > earlier->position.lsn);
}

/* The other nodes may be unable to elect a primary without this node's vote. */
RejoinSearch
rejoin_rules_without_primary(const RejoinPlan *plan, const RejoinSource *best, const RaftPosition *committed)
{
	if (!plan->is_lost)
		return SEARCH_KEEPS_DATA;
	return best != NULL && is_far_enough(plan, best, committed) ? SEARCH_TAKES_STANDBY : SEARCH_GOES_ON;
}

bool
rejoin_rules_may_stand_in(const RejoinPlan *plan, const RejoinSource *standby, const RejoinSource *primary,
						  const RaftPosition *committed)
{
	return !standby->is_primary && standby->position.timeline == primary->position.timeline &&
		is_far_enough(plan, standby, committed);
}

/* ----------
 * The old data
 * ----------
 */

/* Data that is merely set aside cannot be started, but may be the last copy of some commits. */
bool
rejoin_rules_protects_data(const RejoinPlan *plan)
{
	return !plan->is_overwritten;
}

bool
rejoin_rules_refuses_loss(bool is_acknowledged, bool may_discard)
{
	return is_acknowledged && !may_discard;
}

RejoinObstacle
rejoin_rules_outside_obstacle(const OutsideLoss *outside)
{
	if (outside->is_unclaimed)
		return OBSTACLE_UNCLAIMED;
	return outside->commits > 0 || outside->is_uncertain ? OBSTACLE_OUTSIDE : OBSTACLE_NONE;
}

bool
rejoin_rules_awaits_reinit(const RejoinPlan *plan)
{
	return plan->obstacle == OBSTACLE_UNCLAIMED || plan->obstacle == OBSTACLE_OUTSIDE;
}

/* ----------
 * A rewind
 * ----------
 */

bool
rejoin_rules_has_waited_long(const RejoinPlan *plan, int64 waited_s)
{
	return plan->round > LONG_WAIT_ROUNDS || waited_s >= LONG_WAIT_S;
}

bool
rejoin_rules_is_shut_down(const ControlFileData *control)
{
	return control->state == DB_SHUTDOWNED || control->state == DB_SHUTDOWNED_IN_RECOVERY;
}

/*
 * pg_rewind insists on a clean shutdown only to learn where the target's WAL ends.  The data files need not be
 * up to date: it copies each page that has changed since the last common checkpoint, and recovery then begins
 * at that checkpoint.  So the files only need all changes before that checkpoint, which is certain if the
 * control file names the last checkpoint in the WAL.  That holds for a former primary, whereas a standby's
 * restartpoint is often older.
 */
bool
rejoin_rules_may_omit_replay(const ControlFileData *control, TimeLineID timeline, bool has_backup_label)
{
	/*
	 * The last checkpoint must be on the database's timeline, because
	 * pg_rewind of PostgreSQL 15 takes the target's timeline from there.
	 */
	if (control->state != DB_IN_ARCHIVE_RECOVERY ||
		control->checkPointCopy.ThisTimeLineID != timeline || control->minRecoveryPointTLI > timeline)
		return false;

	/*
	 * A backup that is not consistent yet has pages that are newer than its
	 * WAL, so it has to be recovered.
	 */
	return XLogRecPtrIsInvalid(control->backupStartPoint) && !control->backupEndRequired && !has_backup_label;
}

XLogRecPtr
rejoin_rules_end_without_replay(const ControlFileData *control, const WalScan *scan, XLogRecPtr fork)
{
	/*
	 * The end of WAL is unknown if a file cannot be read.  WAL that ends
	 * before minRecoveryPoint is damaged.
	 */
	if (scan->has_failed || scan->end < control->minRecoveryPoint)
		return InvalidXLogRecPtr;

	/*
	 * If the WAL ends at or before the fork, pg_rewind would do nothing,
	 * whereas recovery adds a checkpoint record beyond the fork.
	 */
	return scan->checkpoints == 1 && scan->end > fork ? scan->end : InvalidXLogRecPtr;
}

/* ----------
 * A clone
 * ----------
 */

/* A node's address can lead to another database, and pg_basebackup copies whichever it finds. */
bool
rejoin_rules_is_same_database(const ControlFileData *own, const ControlFileData *copy)
{
	return own != NULL && copy != NULL && own->system_identifier == copy->system_identifier;
}

bool
rejoin_rules_ends_at_obstacle(const RejoinPlan *plan)
{
	return !plan->is_lost && plan->obstacle != OBSTACLE_NONE;
}

/*
 * The loss of a source says nothing about the next one, nor a standby's failure about the primary.  A server that
 * still has its old data gives up after a few other failures, or after one that was costly, so that it starts with
 * that data and can show the failure in its note.
 */
RejoinCopyFailure
rejoin_rules_after_copy(const RejoinPlan *plan, const RejoinCopyFacts *facts)
{
	if (!facts->is_source_there)
		return COPY_LOST_ITS_SOURCE;
	if (facts->is_stand_in && plan->obstacle == OBSTACLE_NONE)
		return COPY_AVOIDS_STANDBYS;
	if (plan->is_lost)
		return COPY_IS_THE_ONLY_WAY;
	if (facts->failures + 1 >= REJOIN_ATTEMPTS || facts->wasted_s >= CLONE_COSTLY_S)
		return COPY_IS_GIVEN_UP;
	return COPY_IS_REPEATED;
}

/* ----------
 * Files
 * ----------
 */

/* A directory may have stayed for the foreign files in it.  A foreign file is never replaced. */
RejoinClash
rejoin_rules_clash(const RejoinClashFacts *facts)
{
	if (facts->is_source_foreign)
		return CLASH_LEAVES_BOTH;
	if (facts->is_source_directory && facts->is_target_directory)
		return CLASH_MERGES;
	if (facts->is_target_foreign || facts->is_source_directory || facts->is_target_directory)
		return CLASH_RENAMES_TARGET;
	return CLASH_REPLACES_TARGET;
}

/* The directory of a slot cannot stay, because the server would take it for a slot, or remove it. */
RejoinRemoval
rejoin_rules_removal(const RejoinPartFacts *facts)
{
	if (!facts->is_directory || facts->is_mount_point)
		return REMOVAL_OF_NOTHING;
	return facts->part == PART_SLOT || !facts->is_writable ? REMOVAL_BY_RENAME : REMOVAL_OF_OWN_ENTRIES;
}

/* The directory of WAL segments that are preserved until they are archived belongs to the node. */
bool
rejoin_rules_may_remove(const char *name, DatabasePart part, const char *spared)
{
	return part != PART_FOREIGN && strcmp(name, spared) != 0 && strcmp(name, HELD_DIRECTORY_NAME) != 0;
}

/* What an earlier removal has renamed out of the way stays there. */
bool
rejoin_rules_may_move(const char *name, const char *spared)
{
	return strcmp(name, spared) != 0 && strncmp(name, LEFT_PREFIX, strlen(LEFT_PREFIX)) != 0;
}
