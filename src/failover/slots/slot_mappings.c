/*-------------------------------------------------------------------------
 *
 * slot_mappings.c
 *		Rebuilds the files of pg_logical/mappings from the WAL.
 *
 * Runs in the child of the failover worker that slot_wal.c starts.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/heapam_xlog.h"
#include "access/rewriteheap.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogreader.h"
#include "failover/slots/slot_mappings.h"
#include "storage/fd.h"

typedef struct MappingScan
{
	void		(*segment_path) (char *path, XLogSegNo segment);
	XLogRecPtr	end;
	bool		is_at_end;
	XLogSegNo	segment;
	int			fd;				/* of that segment; -1: none is open */
} MappingScan;

/* A primary may have flushed only part of its last record. */
static int
read_page(XLogReaderState *reader, XLogRecPtr page, int needed, XLogRecPtr record, char *buffer)
{
	MappingScan *scan = reader->private_data;
	char		path[MAXPGPATH];

	scan->is_at_end = page + needed > scan->end;
	if (scan->is_at_end)
		return -1;
	if (scan->fd < 0 || scan->segment != page / wal_segment_size)
	{
		if (scan->fd >= 0)
			(void) CloseTransientFile(scan->fd);
		scan->segment = page / wal_segment_size;
		scan->segment_path(path, scan->segment);
		scan->fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	}
	if (scan->fd < 0 || pread(scan->fd, buffer, XLOG_BLCKSZ, XLogSegmentOffset(page, wal_segment_size)) != XLOG_BLCKSZ)
		return -1;
	return (int) Min(XLOG_BLCKSZ, scan->end - page);
}

/*
 * As heap_xlog_logical_rewrite(), but the file is not truncated: replay may have added
 * to it.  The next checkpoint syncs it, and a start before that repeats this.
 */
static void
write_mappings(XLogReaderState *reader, const xl_heap_rewrite_mapping *record)
{
	ssize_t		length = record->num_mappings * sizeof(LogicalRewriteMappingData);
	char		path[MAXPGPATH];
	int			fd;

	snprintf(path, sizeof(path), "pg_logical/mappings/" LOGICAL_REWRITE_FORMAT,
			 record->mapped_db, record->mapped_rel, LSN_FORMAT_ARGS(record->start_lsn),
			 record->mapped_xid, XLogRecGetXid(reader));
	fd = OpenTransientFile(path, O_WRONLY | O_CREAT | PG_BINARY);

	/* A short write sets none. */
	if (fd >= 0)
		errno = ENOSPC;
	if (fd < 0 || pwrite(fd, record + 1, length, record->offset) != length)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", path)));
	(void) CloseTransientFile(fd);
}

void
slot_mappings_rebuild(XLogRecPtr begin, XLogRecPtr end, void (*segment_path) (char *path, XLogSegNo segment))
{
	MappingScan scan = {.segment_path = segment_path,.end = end,.fd = -1};
	XLogReaderRoutine routine = {.page_read = read_page};
	XLogReaderState *reader;
	char	   *error = NULL;

	if (begin >= end)
		return;
	reader = XLogReaderAllocate(wal_segment_size, NULL, &routine, &scan);
	if (reader == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OUT_OF_MEMORY),
				 errmsg("out of memory")));
	XLogBeginRead(reader, begin);
	while (XLogReadRecord(reader, &error) != NULL)
	{
		if (XLogRecGetRmid(reader) == RM_HEAP2_ID && (XLogRecGetInfo(reader) & XLOG_HEAP_OPMASK) == XLOG_HEAP2_REWRITE)
			write_mappings(reader, (const xl_heap_rewrite_mapping *) XLogRecGetData(reader));
	}
	if (!scan.is_at_end)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("could not read WAL at %X/%X: %s", LSN_FORMAT_ARGS(reader->EndRecPtr),
						error != NULL ? error : "its file cannot be read")));
	if (scan.fd >= 0)
		(void) CloseTransientFile(scan.fd);
	XLogReaderFree(reader);
}
