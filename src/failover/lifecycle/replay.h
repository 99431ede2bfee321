/*-------------------------------------------------------------------------
 *
 * replay.h
 *		Keeps queries and pauses on a standby from holding up a failover.
 *
 * PostgreSQL asks for another stream, and promotes, only when it has replayed all that it
 * has received.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REPLAY_H
#define PG_LEADER_REPLAY_H

/* Cancel what replay is waiting for, and resume it if it is paused. */
extern void replay_unblock(void);

/* A number that grows while recovery advances. */
extern uint64 replay_progress(void);

/* Wake recovery, and the processes that its end waits for. */
extern void replay_wake(void);

#endif							/* PG_LEADER_REPLAY_H */
