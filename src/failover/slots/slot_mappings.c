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
#include "failover/slots/slot_mappings.h"
#include "storage/fd.h"

/*
 * Writes the logical rewrite mappings of one WAL record into their file, as heap_xlog_logical_rewrite() does,
 * but without truncating the file, to which replay may have added.  The next checkpoint syncs the file, and if
 * the server restarts before that, the mappings are rebuilt again.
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

	/* A short write does not set errno. */
	if (fd >= 0)
		errno = ENOSPC;
	if (fd < 0 || pwrite(fd, record + 1, length, record->offset) != length)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", path)));
	(void) CloseTransientFile(fd);
}

void
slot_mappings_rebuild(XLogRecPtr begin, XLogRecPtr end, WalSegmentPath segment_path)
{
	WalReader	reader = {.segment_path = segment_path,.limit = end};

	if (begin >= end)
		return;
	wal_reader_begin(&reader, begin);
	while (wal_reader_next(&reader))
	{
		XLogReaderState *record = reader.record;

		if (XLogRecGetRmid(record) == RM_HEAP2_ID && (XLogRecGetInfo(record) & XLOG_HEAP_OPMASK) == XLOG_HEAP2_REWRITE)
			write_mappings(record, (const xl_heap_rewrite_mapping *) XLogRecGetData(record));
	}

	/*
	 * The reader has to stop at the limit, which may be within a record,
	 * since a primary may have flushed only part of its last one.  Any other
	 * end is an error.
	 */
	if (reader.result != WAL_READ_AT_LIMIT)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("could not read WAL at %X/%X: %s", LSN_FORMAT_ARGS(reader.record->EndRecPtr), reader.problem)));
	wal_reader_close(&reader);
}
