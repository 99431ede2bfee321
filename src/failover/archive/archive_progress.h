/*-------------------------------------------------------------------------
 *
 * archive_progress.h
 *		How standbys learn what the primary has archived.
 *
 * The primary writes it into the WAL, as a logical decoding message of no database.
 * Servers without pg_leader ignore such a record, no decoding sees it, and no session
 * can forge it.  Each member keeps the last one in a file.  Losing the record or the
 * file only makes the next primary archive some files again.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ARCHIVE_PROGRESS_H
#define PG_LEADER_ARCHIVE_PROGRESS_H

#include "access/xlogreader.h"
#include "failover/wal/wal_files.h"

/* Also the layout in the WAL and in the file. */
typedef struct ArchiveProgress
{
	XLogSegNo	without_gap;	/* for version 0.3: where the gap begins, or
								 * else "segment" */
	TimeLineID	timeline;		/* of the primary that says so */
	TimeLineID	history_files;	/* all up to this one are archived */

	/* Version 0.3 ends here. */
	XLogSegNo	first;			/* nothing is known of those before it */
	XLogSegNo	segment;		/* the primary has it, and all later ones; 0:
								 * unknown */
	SegmentRange gap;			/* not archived, and the primary lacks them */
	int64		gap_since_s;	/* by the calendar */
	int64		author;			/* a node ID; RAFT_NO_NODE: version 0.3 */
} ArchiveProgress;

/* Is nobody known to have archived the segment, and the primary not going to? */
static inline bool
archive_progress_lacks(const ArchiveProgress *progress, XLogSegNo segment)
{
	return segment < progress->first || (segment >= progress->gap.begin && segment < progress->gap.end);
}

/* Is the segment known to be archived? */
static inline bool
archive_progress_confirms(const ArchiveProgress *progress, XLogSegNo segment)
{
	return segment < progress->segment && !archive_progress_lacks(progress, segment);
}

/* The last that this server has written or replayed, as far as it holds for "history". */
extern ArchiveProgress archive_progress_read(List *history);

/* Primary: returns where the record ends. */
extern XLogRecPtr archive_progress_write(const ArchiveProgress *progress);

/* Startup process: is that logical message such a report? */
extern bool archive_progress_is_report(XLogReaderState *record);

/* Startup process: what it says, if "former" is the one before. */
extern ArchiveProgress archive_progress_decode(XLogReaderState *record, const ArchiveProgress *former);

/* Startup process: keep it. */
extern void archive_progress_store(const ArchiveProgress *progress);

#endif							/* PG_LEADER_ARCHIVE_PROGRESS_H */
