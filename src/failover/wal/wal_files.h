/*-------------------------------------------------------------------------
 *
 * wal_files.h
 *		The segments in pg_wal: their names, their checks, and the room for them.
 *
 * PostgreSQL keeps the WAL that the server itself needs.  But any member can be the next
 * primary, and then has to supply the other members, the archive and the replication slots.
 * These files see to that:
 *
 * wal_retention.h  The failover worker decides once a second from where on WAL is kept, and
 *                  moves a replication slot there.  wal_files_room() limits that, and
 *                  all else that takes room for WAL.
 * wal_fetch.h      A segment that is missing all the same is fetched from another member or
 *                  from the archive: by the walreceiver if replay needs it, and by a child
 *                  of the failover worker if the archive or a slot does.
 * wal_tail.h       Before a promotion and after a start, the failover worker reads what was
 *                  received but not replayed, to tell an incomplete record from damage.
 * spare_segment.h  The failover worker keeps an empty segment ready, which the walreceiver
 *                  or a promotion takes for the next timeline.
 * wal_forks.h      The failover worker keeps the partial files of the latest timelines, and no others.
 * wal_reader.h     Any process reads pages and records; wal_scan.h does so for a server that is down.
 * wal_message.h    A primary writes records of its own into the WAL, which the startup process
 *                  of each standby reads.
 * wal_history.h    Any process compares timeline histories; wal_end.h says where a primary's
 *                  WAL ends.
 *
 * Timelines are terms, so a segment often has files under several of them.  Only the file of the
 * timeline that has the segment's last byte is complete.  A file's name proves nothing, since
 * PostgreSQL recycles files, so its header is checked before it is used.
 *
 * Any process may call the functions below.  "history" is a result of readTimeLineHistory().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_FILES_H
#define PG_LEADER_WAL_FILES_H

#include "access/xlogdefs.h"
#include "nodes/pg_list.h"

/* A range of segments, which includes "begin" and excludes "end". */
typedef struct SegmentRange
{
	XLogSegNo	begin;
	XLogSegNo	end;
} SegmentRange;

/*
 * Returns the timeline under whose name a segment is complete, which is the timeline of its last byte.  A file
 * of that segment under any other timeline is partial, or has diverged.
 */
extern TimeLineID wal_files_timeline(List *history, XLogSegNo segment);

/* Returns the name of a segment's file, under the timeline that wal_files_timeline() chooses. */
extern char *wal_files_name(List *history, XLogSegNo segment);

/*
 * Returns whether a file has the size and the header of the given segment of this database system.  A file
 * that cannot be read gives false too.
 */
extern bool wal_files_is_segment(const char *path, XLogSegNo segment);

/* Like wal_files_is_segment(), for a process that has no shared memory and so passes the system identifier. */
extern bool wal_files_is_segment_of(const char *path, XLogSegNo segment, uint64 system_identifier);

/*
 * Like wal_files_is_segment_of(), but a file that exists and cannot be read gives true.  This is for a caller that
 * would give up a file, or skip a precaution, if the file were not that segment.
 */
extern bool wal_files_may_be_segment(const char *path, XLogSegNo segment, uint64 system_identifier);

/*
 * Narrows the range so that it begins with the first segment that pg_wal lacks, and ends with the last.
 * Returns false if pg_wal lacks none.
 */
extern bool wal_files_find_missing(List *history, SegmentRange *range);

/*
 * Returns whether the named file of pg_wal is a history file that holds only the comment of
 * timelines_reserve().
 */
extern bool wal_files_is_comment(const char *name);

/* Returns whether two files begin with the same "length" bytes or, if "length" is -1, whether they are equal. */
extern bool wal_files_match(const char *path, const char *other_path, off_t length);

/*
 * Writes a whole segment to "path", without a sync: the first "length" bytes of the source file, and then
 * zeros.  Logs a failure, and returns false.
 */
extern bool wal_files_copy(const char *source_path, const char *path, int length);

/*
 * Returns how many bytes of WAL may be kept on the file system of the given path.  "reusable" is a number of
 * used bytes that count as free.
 */
extern uint64 wal_files_room(const char *path, uint64 reusable);

/*
 * Durably renames a file to a segment of pg_wal, and marks that segment so that this server does not archive
 * it.  Reports a failure at "elevel", and returns false.
 */
extern bool wal_files_install(const char *path, TimeLineID timeline, XLogSegNo segment, int elevel);

/* Returns the timeline with which the name of a segment, a history file or a similar file of pg_wal begins. */
extern TimeLineID wal_files_timeline_of(const char *name);

/*
 * Has the kernel begin to write all segments to disk, so that a later sync takes less time.  This itself syncs
 * nothing.
 */
extern void wal_files_start_writeback(void);

#endif							/* PG_LEADER_WAL_FILES_H */
