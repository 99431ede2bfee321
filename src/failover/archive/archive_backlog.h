/*-------------------------------------------------------------------------
 *
 * archive_backlog.h
 *		A standby fetches from its leader the unarchived WAL that it lacks.
 *
 * A clone has no WAL from before its base backup.  If the archive is behind, it could
 * not archive that WAL once it is promoted.
 *
 * Failover worker only.  Neither function waits for the leader or for a process.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_BACKLOG_H
#define PG_LEADER_ARCHIVE_BACKLOG_H

#include "failover/wal/wal_files.h"

/*
 * Standby: see to it that pg_wal has these segments, which precede the position of
 * replay.  Returns a sentence for the operator, or "".
 */
extern const char *archive_backlog_step(List *history, SegmentRange wanted);

/* Stop fetching.  The exit of the worker does as much. */
extern void archive_backlog_cancel(void);

#endif							/* PG_LEADER_ARCHIVE_BACKLOG_H */
