/*-------------------------------------------------------------------------
 *
 * divergence.h
 *		Finds and reports that a standby cannot follow its leader, because their WAL has diverged or the
 *		leader has removed WAL.
 *
 * For the walreceiver only.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DIVERGENCE_H
#define PG_LEADER_DIVERGENCE_H

#include "access/xlogdefs.h"

/* Lets the startup process publish the timeline at which it aims.  For the postmaster. */
extern void divergence_install(void);

/*
 * Checks, before a stream of the "wanted" timeline begins, that the sender's timeline continues the WAL that
 * this server has replayed.  If it does not, this reports the problem, waits until another node leads, and
 * then raises an error.  Without the wait, PostgreSQL would try again every few seconds, and log the same
 * error each time.
 */
extern void divergence_check(int32 sender, TimeLineID sender_timeline, TimeLineID wanted,
							 TimeLineID replayed_timeline, XLogRecPtr replayed);

/* Returns whether an error message from the sender says that it has removed the requested WAL. */
extern bool divergence_is_removed_wal(const char *message);

/*
 * Reacts to the error that the sender has removed the requested WAL: fetches that WAL from the archive, or
 * asks the failover worker for a clone.
 */
extern void divergence_observe_removed_wal(int32 sender, TimeLineID sender_timeline);

/* Withdraws any request for a rewind or a clone.  To be called when WAL has arrived from the leader. */
extern void divergence_clear(void);

#endif							/* PG_LEADER_DIVERGENCE_H */
