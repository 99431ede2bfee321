/*-------------------------------------------------------------------------
 *
 * archive_fetch.h
 *		Lets a standby fetch from the archive the WAL that its leader has removed.
 *
 * This is the only way in which anything from the archive reaches recovery.  The leader's timeline history
 * says which segments are asked for, and each segment is checked before it enters pg_wal.  The walreceiver
 * fetches in place of streaming, so a change of the leader ends the fetching just as it ends a stream.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_FETCH_H
#define PG_LEADER_ARCHIVE_FETCH_H

#include "access/xlogdefs.h"

/*
 * Restores the segments that recovery needs next into pg_wal, up to max_wal_size of them.  "timeline" is that
 * of the elected leader, and the data must be on its history.  For the walreceiver; recovery reads the
 * segments once that process has exited.  SIGTERM ends the process.
 */
extern void archive_fetch_wal(TimeLineID timeline);

/*
 * After a rewind, pg_wal may have the segment of the fork only as this server wrote it.  This removes such a
 * file, so that the leader's version is fetched.  For the postmaster, before recovery.
 */
extern void archive_fetch_prepare(void);

#endif							/* PG_LEADER_ARCHIVE_FETCH_H */
