/*-------------------------------------------------------------------------
 *
 * rejoin.h
 *		A server whose data cannot follow the leader gets data that can.
 *
 * A standby finds out while it runs, notes a plan, and restarts in place.  Its next
 * life carries the plan out before PostgreSQL touches the data: pg_rewind, or, where
 * that cannot work, a base backup beside the old data, which takes its place when it
 * is whole.  What is the node's own stays where it is: configuration, logs, identity
 * and vote.  So does the PID file, which keeps other servers out.
 *
 * The plan is a file, written anew before each step, and each step can begin again,
 * but for pg_rewind, in whose place a base backup comes.  So whatever ends the process,
 * the next start of the server goes on.
 *
 * Nothing changes before it is known that the source has all commits which this node
 * knows to be acknowledged (rejoin_loss.h), and before the WAL that it lacks is saved
 * (rejoin_save.h).  Otherwise the server starts with its old data.
 *
 * Why the vote is safe: the node has noted durably (RAFT_INPUT_MARK_DATA) how far its
 * data had come before the first byte of it changes.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_H
#define PG_LEADER_REJOIN_H

#include "shared/lifecycle.h"

/*
 * Failover worker: may the server be mended by itself now?  Not if
 * pg_leader.rejoin is off, or if that was tried in vain, a few times or a moment ago,
 * or if it would discard acknowledged commits and no operator has allowed that.
 */
extern bool rejoin_may_begin(uint64 leader_term);

/*
 * Any process: why the data was kept rather than replaced by that leader's, as a
 * sentence for "note".  NULL: there was no such reason.
 */
extern char *rejoin_obstacle(uint64 leader_term);

/* Failover worker, once the data is marked: note durably what the next life does. */
extern void rejoin_plan(RejoinNeed need, int32 leader_id, uint64 leader_term);

/* Failover worker, when the server is on its leader's timeline: end the rejoin. */
extern void rejoin_report(void);

/*
 * Postmaster, before recovery: carry out what was planned.  True: something was,
 * and the server has to start anew, as the data is not that with which it began.
 */
extern bool rejoin_carry_out(void);

#endif							/* PG_LEADER_REJOIN_H */
