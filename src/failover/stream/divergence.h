/*-------------------------------------------------------------------------
 *
 * divergence.h
 *		Finds out that a standby cannot follow its leader, and tells the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DIVERGENCE_H
#define PG_LEADER_DIVERGENCE_H

#include "access/xlogdefs.h"

/*
 * Before a stream of the "wanted" timeline begins.  If the sender's timeline does not
 * continue the replayed WAL, this waits until another node leads, and then raises an
 * error.  PostgreSQL would try again every few seconds, and log the same each time.
 */
extern void divergence_check(int32 sender, TimeLineID sender_timeline, TimeLineID wanted,
							 TimeLineID replayed_timeline, XLogRecPtr replayed);

/* Does this error of the sender's say that it has removed the requested WAL? */
extern bool divergence_is_removed_wal(const char *message);

/* It does: fetch that WAL from the archive, or ask for a clone. */
extern void divergence_note_removed_wal(int32 sender, TimeLineID sender_timeline);

/* WAL has arrived, so no rejoin is needed. */
extern void divergence_clear(void);

#endif							/* PG_LEADER_DIVERGENCE_H */
