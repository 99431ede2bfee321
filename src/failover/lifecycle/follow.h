/*-------------------------------------------------------------------------
 *
 * follow.h
 *		The actions of a standby: it keeps its walreceiver on the leader.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FOLLOW_H
#define PG_LEADER_FOLLOW_H

#include "failover/server/turn.h"

/* Tell the walreceiver to exit, which takes a moment. */
extern void follow_end_receiver(void);

/* Does this standby confirm WAL of the leader's timeline to the leader? */
extern bool follow_is_confirming(const Turn *turn);

/* Does recovery wait for the rest of a record that will never come? */
extern bool follow_meets_torn_record(const Turn *turn);

/* In each turn: a failure to connect to a former leader no longer matters. */
extern void follow_forget_failure(const Turn *turn);

/* The action of the states in which the walreceiver may connect. */
extern long follow_leader(const Turn *turn);

/* The action of "recovering". */
extern long follow_recovery(const Turn *turn);

/* A number that grows while recovery advances. */
extern uint64 replay_progress(void);

/* Wake recovery, and the processes that its end waits for. */
extern void replay_wake(void);

#endif							/* PG_LEADER_FOLLOW_H */
