/*-------------------------------------------------------------------------
 *
 * archive_fetch.h
 *		A standby fetches from the archive the WAL that its leader has removed.
 *
 * This is the only way in which anything from the archive reaches recovery.  The
 * leader's history says which segments are asked for, and each is checked before it
 * enters pg_wal.  The walreceiver does it in place of streaming, so a change of
 * leader ends it as it ends a stream.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_FETCH_H
#define PG_LEADER_ARCHIVE_FETCH_H

#include "access/xlogdefs.h"

/*
 * Walreceiver: put the next segments into pg_wal, up to max_wal_size of them.
 * "timeline" is that of the elected leader, and the data must be on its history.
 * Recovery reads them once this process has exited.  SIGTERM ends the process.
 */
extern void archive_fetch_wal(TimeLineID timeline);

/*
 * Postmaster, before recovery.  After a rewind, pg_wal may have the segment of the
 * fork only as this server wrote it.  Remove that, so that the leader's is fetched.
 */
extern void archive_fetch_prepare(void);

#endif							/* PG_LEADER_ARCHIVE_FETCH_H */
