/*-------------------------------------------------------------------------
 *
 * conflicts.h
 *		Cancels the queries, and ends the pauses, that hold up replay on a standby.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFLICTS_H
#define PG_LEADER_CONFLICTS_H

/* Returns whether replay is waiting for a query.  It takes no lock, so the ticker may call it. */
extern bool replay_is_blocked(void);

/*
 * Cancels the queries that replay is waiting for.  It begins with the oldest snapshots, and so takes
 * some time, in order to spare other queries.  The failover worker calls this every few milliseconds
 * for as long as it is needed.
 */
extern void replay_cancel_holders(void);

/*
 * Cancels all queries that replay may be waiting for, and resumes replay if it is paused.  The
 * failover worker calls this every few milliseconds for as long as it is needed.
 */
extern void replay_unblock(void);

#endif							/* PG_LEADER_CONFLICTS_H */
