/*-------------------------------------------------------------------------
 *
 * rejoin.h
 *		A server whose data cannot follow the leader gets data that can.
 *
 * A standby finds out while it runs, writes a plan (failover/rejoin/rejoin_plan.h), and ends its
 * processes.  The postmaster carries the plan out before it restarts in place: pg_rewind,
 * or, where that cannot work, a base backup beside the old data, which takes its place
 * when it is whole.  What is the node's own stays where it is: configuration, logs,
 * identity and vote.  So does the PID file, which keeps other servers out.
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
 * data had come before the first byte of it changes.  It has no vote during a rejoin, so
 * it does not wait for a primary that may need this vote: it starts with its old data, or
 * else with a copy of a standby.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_H
#define PG_LEADER_REJOIN_H

#include "member_list.h"

#include "failover/rejoin/rejoin_plan.h"

/*
 * Postmaster, before recovery: carry out what was planned.  True: something was,
 * and the server has to start anew, as the data is not that with which it began.
 */
extern bool rejoin_carry_out(const MemberList *members);

#endif							/* PG_LEADER_REJOIN_H */
