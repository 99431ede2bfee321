/*-------------------------------------------------------------------------
 *
 * conflicts.h
 *		Ends what holds up replay on a standby.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFLICTS_H
#define PG_LEADER_CONFLICTS_H

/* Does replay wait for a query?  Takes no lock, so the ticker may ask. */
extern bool replay_is_held(void);

/*
 * The failover worker calls these two every few milliseconds.  The first cancels the queries
 * that replay waits for, and takes some time to spare the others.
 */
extern void replay_cancel_holders(void);

/* Cancels all that replay may be waiting for, and resumes it if it is paused. */
extern void replay_unblock(void);

#endif							/* PG_LEADER_CONFLICTS_H */
