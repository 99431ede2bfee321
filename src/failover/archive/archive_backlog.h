/*-------------------------------------------------------------------------
 *
 * archive_backlog.h
 *		Fetches the unarchived WAL that a clone lacks.
 *
 * A clone has no WAL from before its base backup.  If the archive is behind, the clone could not archive that
 * WAL after a promotion.  So a child of the failover worker fetches it from the leader, into a directory of
 * its own.  Only the worker moves the files into pg_wal, so none appears there during or after a promotion.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_BACKLOG_H
#define PG_LEADER_ARCHIVE_BACKLOG_H

#include "failover/wal/wal_files.h"

/*
 * Sees to it that pg_wal has the "wanted" segments, which are unarchived and precede the replay position, by
 * fetching those that are missing from the leader.  Returns a sentence for the node's status note if some have
 * been missing for a while, and otherwise "".
 */
extern const char *archive_backlog_watch(List *history, SegmentRange wanted);

/*
 * Stops the child that fetches segments, and removes its directory.  If the child has not exited yet, the
 * removal is left to a later call.  The worker need not call this at its exit, which ends the child too.
 */
extern void archive_backlog_cancel(void);

#endif							/* PG_LEADER_ARCHIVE_BACKLOG_H */
