/*-------------------------------------------------------------------------
 *
 * wal_files.h
 *		The segments in pg_wal: their names, their checks, and the room for them.
 *
 * "history" is a result of readTimeLineHistory().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_FILES_H
#define PG_LEADER_WAL_FILES_H

#include "access/xlogdefs.h"
#include "nodes/pg_list.h"

/* Segments from "begin" up to, but without, "end". */
typedef struct SegmentRange
{
	XLogSegNo	begin;
	XLogSegNo	end;
} SegmentRange;

/* A worker's child, before it opens any file. */
extern void wal_files_begin_child(void);

/*
 * The timeline under whose name a segment is complete: that of its last byte.  A
 * file of that segment under any other timeline is partial, or has diverged.
 */
extern TimeLineID wal_files_timeline(List *history, XLogSegNo segment);

/* Has the file the size and the header of that segment of this database system? */
extern bool wal_files_is_segment(const char *path, XLogSegNo segment);

/* The same for a process without shared memory. */
extern bool wal_files_is_segment_of(const char *path, XLogSegNo segment, uint64 system_identifier);

/*
 * Narrow the range to the first and the last segment that pg_wal lacks.  Returns
 * false if it lacks none.
 */
extern bool wal_files_find_missing(List *history, SegmentRange *range);

/* Is that file of pg_wal a history file written by timelines_reserve()? */
extern bool wal_files_is_comment(const char *name);

/* Do two files begin with the same "length" bytes?  With -1: are they equal? */
extern bool wal_files_match(const char *path, const char *other_path, off_t length);

/*
 * Write a whole segment, without a sync: "length" bytes of the source, and zeros.  Logs and
 * returns false if it cannot.
 */
extern bool wal_files_copy(const char *source_path, const char *path, int length);

/*
 * How many bytes of WAL may be kept on the file system of that path.  "reusable" counts as
 * free.
 */
extern uint64 wal_files_room(const char *path, uint64 reusable);

/*
 * After a promotion to that timeline: write the missing files of timelines that begin and
 * end in one segment.  Failures are logged.
 */
extern void wal_files_complete_forks(TimeLineID timeline);

#endif							/* PG_LEADER_WAL_FILES_H */
