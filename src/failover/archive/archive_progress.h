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

#include "access/xlogdefs.h"
#include "nodes/pg_list.h"

/* Also the layout in the WAL and in the file. */
typedef struct ArchiveProgress
{
	XLogSegNo	segment;		/* all before it are archived; 0: unknown */
	TimeLineID	timeline;		/* of the primary that says so */
	TimeLineID	history_files;	/* all up to this one are archived */
} ArchiveProgress;

/* Postmaster, in _PG_init(): have replay keep these records. */
extern void archive_progress_install(void);

/* The last that this server has written or replayed, as far as it holds for "history". */
extern ArchiveProgress archive_progress_read(List *history);

/* Primary: returns where the record ends. */
extern XLogRecPtr archive_progress_write(const ArchiveProgress *progress);

#endif							/* PG_LEADER_ARCHIVE_PROGRESS_H */
