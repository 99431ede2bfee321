/*-------------------------------------------------------------------------
 *
 * archive_progress.h
 *		How standbys learn what the primary has archived.
 *
 * The primary writes a report into the WAL, as a logical decoding message that belongs to no database.
 * Servers without pg_leader ignore such a record, no decoding sees it, and no session can forge it.  Each
 * member keeps the last report in a file.  Losing the record or the file only makes the next primary archive
 * some files again.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_PROGRESS_H
#define PG_LEADER_ARCHIVE_PROGRESS_H

#include "access/xlogreader.h"
#include "failover/wal/wal_files.h"

/*
 * A primary's report of what is archived: the segments from "first" up to but excluding "segment", except
 * those of the gap.  This is also the layout in the WAL and in the file.
 */
typedef struct ArchiveProgress
{
	/*
	 * For readers of version 0.3, which know no gap: where the gap begins, or
	 * "segment" if there is none.
	 */
	XLogSegNo	without_gap;
	TimeLineID	timeline;		/* of the reporting primary */

	/* The history files of all timelines up to this one are archived. */
	TimeLineID	history_files;

	/* The reports of version 0.3 end here. */
	XLogSegNo	first;			/* earlier segments may be unarchived */

	/*
	 * The next segment to archive.  The primary has it, and all later ones. 0
	 * if that is not known.
	 */
	XLogSegNo	segment;

	/* Segments that are not archived, and that the primary lacks. */
	SegmentRange gap;

	/* When the gap was found, in seconds since 1970. */
	int64		gap_since_s;

	/*
	 * The ID of the reporting node, or RAFT_NO_NODE in a report of version
	 * 0.3.
	 */
	int64		author;
} ArchiveProgress;

/* Returns whether a segment is not known to be archived, and the primary is not going to archive it either. */
static inline bool
archive_progress_lacks(const ArchiveProgress *progress, XLogSegNo segment)
{
	return segment < progress->first || (segment >= progress->gap.begin && segment < progress->gap.end);
}

/* Returns whether the report shows that a segment is archived. */
static inline bool
archive_progress_confirms(const ArchiveProgress *progress, XLogSegNo segment)
{
	return segment < progress->segment && !archive_progress_lacks(progress, segment);
}

/*
 * Returns the last report that this server has written or replayed, reduced to what is valid for the timeline
 * history "history".  If there is none, the result's "segment" is 0.
 */
extern ArchiveProgress archive_progress_read(List *history);

/* Writes a report into the WAL and into the file, and returns where its record ends.  For the primary. */
extern XLogRecPtr archive_progress_write(const ArchiveProgress *progress);

/* Returns whether the record of a logical message is a report on the archive.  For the startup process. */
extern bool archive_progress_is_report(XLogReaderState *record);

/*
 * Returns the report in such a record.  "former" is the previous report, which supplies what a report of
 * version 0.3 lacks.  For the startup process.
 */
extern ArchiveProgress archive_progress_decode(XLogReaderState *record, const ArchiveProgress *former);

/* Stores a report in this server's file.  Failures are ignored. */
extern void archive_progress_store(const ArchiveProgress *progress);

#endif							/* PG_LEADER_ARCHIVE_PROGRESS_H */
