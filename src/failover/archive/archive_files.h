/*-------------------------------------------------------------------------
 *
 * archive_files.h
 *		What the files of pg_wal are to the archive.
 *
 * "history" is a result of readTimeLineHistory().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_FILES_H
#define PG_LEADER_ARCHIVE_FILES_H

#include "access/xlogdefs.h"
#include "nodes/pg_list.h"

/*
 * The timeline under whose name a segment is complete: that of its last byte.  A
 * file of that segment under any other timeline is partial, or has diverged.
 */
extern TimeLineID archive_files_timeline(List *history, XLogSegNo segment);

/* Has the file the size and the header of that segment of this database system? */
extern bool archive_files_is_segment(const char *path, XLogSegNo segment);

/* The same for a process without shared memory. */
extern bool archive_files_is_segment_of(const char *path, XLogSegNo segment, uint64 system_identifier);

/* Is that file of pg_wal a history file written by timelines_reserve()? */
extern bool archive_files_is_comment(const char *name);

#endif							/* PG_LEADER_ARCHIVE_FILES_H */
