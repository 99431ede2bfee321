/*-------------------------------------------------------------------------
 *
 * wal_files.h
 *		The WAL that a member keeps, fetches and examines; here, its files.
 *
 * PostgreSQL keeps the WAL that the server itself needs.  But any member can be the next
 * primary, and then has to supply the other members, the archive and the replication slots.
 * The files of this folder see to that:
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
 * wal_message.h    A primary writes records of its own into the WAL, which the startup process
 *                  of each standby reads.
 * wal_history.h    Any process compares timeline histories; wal_end.h says where a primary's
 *                  WAL ends.
 *
 * Timelines are terms, so a segment often has files under several of them.  Only the one of its
 * last byte is complete.  A file's name proves nothing, since PostgreSQL recycles files, so its
 * header is checked before it is used.
 *
 * Any process may call the functions below.  "history" is a result of readTimeLineHistory().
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

/*
 * The timeline under whose name a segment is complete: that of its last byte.  A
 * file of that segment under any other timeline is partial, or has diverged.
 */
extern TimeLineID wal_files_timeline(List *history, XLogSegNo segment);

/* Returns the name of the file that has a segment under that timeline. */
extern char *wal_files_name(List *history, XLogSegNo segment);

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

/* Durably make that file a segment of pg_wal, which this server's archiver is to leave alone. */
extern bool wal_files_install(const char *path, TimeLineID timeline, XLogSegNo segment, int elevel);

/*
 * Write the missing files of the timelines that begin and end in that segment, from its
 * complete file, and by way of "new_file".  Logs and returns false if it cannot.
 */
extern bool wal_files_write_forks(List *history, XLogSegNo segment, const char *source, const char *new_file);

/* After a promotion to that timeline: the same for all segments of pg_wal. */
extern void wal_files_complete_forks(TimeLineID timeline);

/* By the name of a segment, a history file, or another file of pg_wal that has a timeline. */
extern TimeLineID wal_files_timeline_of(const char *name);

/* Have the kernel begin to write all segments to disk.  Only a hint: it syncs nothing. */
extern void wal_files_start_writeback(void);

#endif							/* PG_LEADER_WAL_FILES_H */
