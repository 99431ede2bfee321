/*-------------------------------------------------------------------------
 *
 * rejoin_plan.h
 *		Plans how a server's data is to be replaced, and keeps that plan in a file.
 *
 * A standby that cannot follow writes a plan and restarts in place.  The postmaster
 * carries the plan out (rejoin/rejoin.h), and writes it again before each step.  The
 * plan stays until the node streams and confirms, so that the next rejoin knows what has
 * not helped.
 *
 * No locks: the failover worker and the postmaster never write at the same time.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_PLAN_H
#define PG_LEADER_REJOIN_PLAN_H

#include "failover/rejoin/rejoin_steps.h"
#include "shared/lifecycle_state.h"
#include "shared/note_state.h"

/*
 * Returns whether a rejoin to the leader of that term may begin now.  It may not if pg_leader.rejoin is off,
 * if the cluster is paused, during the pause after a failed rejoin, while a volume is still too full for a
 * clone, or if it would discard commits that have to be kept and the operator has not allowed that.
 * For any process.
 */
extern bool rejoin_plan_may_begin(uint64 leader_term);

/* Tells rejoin_plan_may_begin() in this process whether a clone that has lacked room would fit by now. */
extern void rejoin_plan_observe_room(bool fits);

/*
 * Returns the finding that says why the data was kept instead of being replaced by that of the leader of that
 * term.  Its text is NULL if no rejoin has failed, and no pause of the cluster prevents one.  For any process.
 */
extern PostedNote rejoin_plan_obstacle(uint64 leader_term);

/*
 * Chooses between a rewind and a clone, and durably writes the plan for the postmaster.  The failover worker
 * calls this once the Raft state records that the data is about to be replaced.
 */
extern void rejoin_plan_make(RejoinNeed need, int32 leader_id, uint64 leader_term);

/*
 * Removes the plan of a completed rejoin, and logs its success.  The failover worker calls this when the node
 * streams and confirms WAL again.
 */
extern void rejoin_plan_finish(void);

/* The remaining functions are for the postmaster. */

/*
 * If the data is a clone of a standby for which the primary has vouched (common/clone_standby.h), sets
 * *position to where the primary's WAL ended at that time, and returns true.
 */
extern bool rejoin_plan_read_vouched(RaftPosition *position);

/*
 * Reads the plan.  Returns false if there is none, or if the file is another server's, which came with a copy
 * of that server's data.
 */
extern bool rejoin_plan_read(RejoinPlan *plan);

/* Durably replaces the plan. */
extern void rejoin_plan_write(const RejoinPlan *plan);

/* Returns the value that pg_leader.allow_discard must have to allow the loss of this plan's commits. */
extern char *rejoin_plan_name_fork(const RejoinPlan *plan);

/* Returns whether pg_leader.allow_discard has that value. */
extern bool rejoin_plan_may_discard(const RejoinPlan *plan);

/* Returns words for what OBSTACLE_ACKNOWLEDGED protects, such as "3 acknowledged commits". */
extern char *rejoin_plan_describe_commits(const RejoinPlan *plan);

/* Returns what a rejoin would lose, as a clause, if rejoin_rules_awaits_reinit(). */
extern const char *rejoin_plan_describe_outside(const RejoinPlan *plan);

#endif							/* PG_LEADER_REJOIN_PLAN_H */
