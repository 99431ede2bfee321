/*-------------------------------------------------------------------------
 *
 * follow.h
 *		The actions of a standby, which keep its walreceiver connected to the leader.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FOLLOW_H
#define PG_LEADER_FOLLOW_H

#include "failover/server/turn.h"

/* Tells the walreceiver, if one runs, to exit.  Does not wait for that. */
extern void follow_end_receiver(void);

/* Returns whether this standby streams from the present leader, and confirms WAL of that leader's timeline. */
extern bool follow_is_confirming(const Turn *turn);

/*
 * Returns whether recovery waits for the rest of a record that will never come, and the server should restart
 * now.
 */
extern bool follow_meets_torn_record(const Turn *turn);

/* Clears the note about a failure to connect to a node that is no longer the leader.  To be called in each turn. */
extern void follow_forget_failure(const Turn *turn);

/*
 * The action of the states in which the walreceiver may connect: sees to it that the walreceiver streams from
 * the present leader.  Returns the milliseconds until the next turn.
 */
extern long follow_leader(const Turn *turn);

/* The action of the state "recovering", in which the server replays its own WAL.  Returns the same. */
extern long follow_recovery(const Turn *turn);

#endif							/* PG_LEADER_FOLLOW_H */
