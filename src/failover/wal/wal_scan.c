/*-------------------------------------------------------------------------
 *
 * wal_scan.c
 *		Reads the WAL in pg_wal of a server that is down.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/rmgr.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogreader.h"
#include "catalog/pg_control.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_scan.h"
#include "storage/fd.h"

static bool
read_wal(List *history, XLogRecPtr position, void *buffer, int length)
{
	char	   *name = wal_files_name(history, position / wal_segment_size);
	char		path[MAXPGPATH];
	bool		is_read;
	int			fd;

	snprintf(path, sizeof(path), XLOGDIR "/%s", name);
	pfree(name);
	fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	if (fd < 0)
		return false;
	is_read = pread(fd, buffer, length, XLogSegmentOffset(position, wal_segment_size)) == length;
	(void) CloseTransientFile(fd);
	return is_read;
}

static int
read_page(XLogReaderState *reader, XLogRecPtr page, int needed, XLogRecPtr record,
		  char *buffer)
{
	return read_wal((List *) reader->private_data, page, buffer, XLOG_BLCKSZ) ? XLOG_BLCKSZ : -1;
}

static bool
is_commit(XLogReaderState *reader)
{
	uint8		operation = XLogRecGetInfo(reader) & XLOG_XACT_OPMASK;

	return XLogRecGetRmid(reader) == RM_XACT_ID &&
		(operation == XLOG_XACT_COMMIT || operation == XLOG_XACT_PREPARE ||
		 operation == XLOG_XACT_COMMIT_PREPARED);
}

static bool
is_checkpoint(XLogReaderState *reader)
{
	uint8		operation = XLogRecGetInfo(reader) & ~XLR_INFO_MASK;

	return XLogRecGetRmid(reader) == RM_XLOG_ID &&
		(operation == XLOG_CHECKPOINT_ONLINE || operation == XLOG_CHECKPOINT_SHUTDOWN);
}

static bool
is_shutdown_on(XLogReaderState *reader, TimeLineID timeline)
{
	CheckPoint	checkpoint;

	if (XLogRecGetRmid(reader) != RM_XLOG_ID ||
		(XLogRecGetInfo(reader) & ~XLR_INFO_MASK) != XLOG_CHECKPOINT_SHUTDOWN)
		return false;
	memcpy(&checkpoint, XLogRecGetData(reader), sizeof(checkpoint));
	return checkpoint.ThisTimeLineID == timeline;
}

WalScan
wal_scan_records(List *history, XLogRecPtr from, XLogRecPtr to)
{
	XLogReaderRoutine routine = {.page_read = read_page};
	WalScan		scan = {.end = from};
	XLogReaderState *reader;
	char	   *error;

	reader = XLogReaderAllocate(wal_segment_size, NULL, &routine, history);
	if (reader == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OUT_OF_MEMORY),
				 errmsg("out of memory")));
	if (from != InvalidXLogRecPtr && XLogFindNextRecord(reader, from) != InvalidXLogRecPtr)
	{
		while (scan.end < to && XLogReadRecord(reader, &error) != NULL)
		{
			scan.end = reader->EndRecPtr;
			if (scan.end <= to && is_commit(reader))
				scan.commits++;
			if (is_checkpoint(reader))
				scan.checkpoints++;
			if (scan.shutdown_end == InvalidXLogRecPtr && is_shutdown_on(reader, wal_history_timeline(history)))
				scan.shutdown_end = scan.end;
		}
	}
	XLogReaderFree(reader);
	return scan;
}

/* A recycled file has the name of a future segment, and the pages of a former one. */
static bool
is_written(List *history, XLogSegNo segment)
{
	XLogPageHeaderData header;

	return read_wal(history, segment * wal_segment_size, &header, sizeof(header)) &&
		header.xlp_pageaddr == segment * wal_segment_size;
}

static int
compare_segments(const void *one, const void *other)
{
	XLogSegNo	a = *(const XLogSegNo *) one;
	XLogSegNo	b = *(const XLogSegNo *) other;

	return (a > b) - (a < b);
}

int
wal_scan_segments(List *history, XLogRecPtr from, XLogSegNo **segments)
{
	DIR		   *directory = AllocateDir(XLOGDIR);
	struct dirent *entry;
	int			count = 0;

	*segments = palloc(sizeof(XLogSegNo));
	while ((entry = ReadDir(directory, XLOGDIR)) != NULL)
	{
		TimeLineID	timeline;
		XLogSegNo	segment;

		if (!IsXLogFileName(entry->d_name))
			continue;
		XLogFromFileName(entry->d_name, &timeline, &segment, wal_segment_size);
		if (segment < from / wal_segment_size ||
			strcmp(entry->d_name, wal_files_name(history, segment)) != 0 ||
			!is_written(history, segment))
			continue;
		*segments = repalloc(*segments, (count + 1) * sizeof(XLogSegNo));
		(*segments)[count++] = segment;
	}
	FreeDir(directory);
	qsort(*segments, count, sizeof(XLogSegNo), compare_segments);
	return count;
}
