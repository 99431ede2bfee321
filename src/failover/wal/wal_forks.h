/*-------------------------------------------------------------------------
 *
 * wal_forks.h
 *		Keeps the partial files that changes of timeline leave in pg_wal, but only those of the latest changes.
 *
 * Each promotion copies the present segment to a file of the new timeline.  The former file is then *superseded*:
 * the new one begins with the same WAL, and recovery and logical decoding read only the newest.  But a walsender
 * reads the end of a timeline from the next timeline's file, even if that is superseded too.  A standby or
 * pg_receivewal that has missed two changes within one segment therefore needs such a file.
 *
 * PostgreSQL removes files by the number of their segment.  In a crash loop the WAL hardly advances, so nothing
 * would be removed, and each promotion would cost every node another file.  So superseded files are kept only for as
 * many timelines as fit into half of max_wal_size, and into the room on the disk (wal_files_room()).  Whoever has
 * missed more changes than that may find that its WAL was removed, and a member is then cloned.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_FORKS_H
#define PG_LEADER_WAL_FORKS_H

#include "access/xlogdefs.h"
#include "nodes/pg_list.h"

/*
 * Writes the missing files of those recent timelines that both begin and end within the given segment.  Each is
 * copied from "source", the segment's complete file, by way of the temporary file "new_file".  Logs a failure,
 * and returns false.
 */
extern bool wal_forks_write(List *history, XLogSegNo segment, const char *source, const char *new_file);

/* Calls wal_forks_write() for all segments in pg_wal that need it, after a promotion to the given timeline. */
extern void wal_forks_complete(TimeLineID timeline);

/*
 * Removes the superseded files that are too old, once for each timeline that this server reaches.  For the failover
 * worker of a primary, or of a standby that streams.
 */
extern void wal_forks_trim(void);

#endif							/* PG_LEADER_WAL_FORKS_H */
