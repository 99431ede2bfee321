/*-------------------------------------------------------------------------
 *
 * wal_scan.c
 *		Scans the WAL in pg_wal that is no longer being written.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/rmgr.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_reader.h"
#include "failover/wal/wal_scan.h"
#include "storage/fd.h"

/* Returns whether a record is that of COMMIT, PREPARE TRANSACTION or COMMIT PREPARED. */
static bool
is_commit(XLogReaderState *record)
{
	uint8		operation = XLogRecGetInfo(record) & XLOG_XACT_OPMASK;

	return XLogRecGetRmid(record) == RM_XACT_ID &&
		(operation == XLOG_XACT_COMMIT || operation == XLOG_XACT_PREPARE ||
		 operation == XLOG_XACT_COMMIT_PREPARED);
}

static bool
is_checkpoint(XLogReaderState *record)
{
	uint8		operation = XLogRecGetInfo(record) & ~XLR_INFO_MASK;

	return XLogRecGetRmid(record) == RM_XLOG_ID &&
		(operation == XLOG_CHECKPOINT_ONLINE || operation == XLOG_CHECKPOINT_SHUTDOWN);
}

/* Returns whether a record is a shutdown checkpoint that was written on the given timeline. */
static bool
is_shutdown_on(XLogReaderState *record, TimeLineID timeline)
{
	CheckPoint	checkpoint;

	if (XLogRecGetRmid(record) != RM_XLOG_ID ||
		(XLogRecGetInfo(record) & ~XLR_INFO_MASK) != XLOG_CHECKPOINT_SHUTDOWN)
		return false;
	memcpy(&checkpoint, XLogRecGetData(record), sizeof(checkpoint));
	return checkpoint.ThisTimeLineID == timeline;
}

WalScan
wal_scan_records(List *history, XLogRecPtr from, XLogRecPtr to)
{
	WalReader	reader = {.history = history};
	WalScan		scan = {.end = from};

	if (from != InvalidXLogRecPtr && wal_reader_find(&reader, from))
	{
		while (scan.end < to && wal_reader_next(&reader))
		{
			scan.end = reader.record->EndRecPtr;
			if (scan.end <= to && is_commit(reader.record))
				scan.commits++;
			if (is_checkpoint(reader.record))
				scan.checkpoints++;
			if (scan.shutdown_end == InvalidXLogRecPtr && is_shutdown_on(reader.record, wal_history_timeline(history)))
				scan.shutdown_end = scan.end;
		}
	}
	wal_reader_close(&reader);
	scan.has_failed = reader.result == WAL_READ_FAILED;
	if (scan.has_failed)
		wal_reader_report_failure(&reader, LOG);
	return scan;
}

bool
wal_scan_has_no_commit_after(List *history, const RaftPosition *position, XLogRecPtr to)
{
	const TimeLineHistoryEntry *entry = wal_history_find(history, (TimeLineID) position->timeline);
	WalReader	reader = {.history = history};
	XLogRecPtr	after;
	XLogRecPtr	end = InvalidXLogRecPtr;

	if (entry == NULL || position->lsn == InvalidXLogRecPtr)
		return false;
	after = Min(position->lsn, wal_history_end(history, entry));

	/*
	 * Begin earlier, so as to read a record that spans the position.  If the
	 * first record ends after it nevertheless, such a record may have been
	 * skipped.
	 */
	if (wal_reader_find(&reader, after - 1 - XLogSegmentOffset(after - 1, wal_segment_size)))
	{
		while (end < to && wal_reader_next(&reader))
		{
			if (reader.record->EndRecPtr > after && (end == InvalidXLogRecPtr || is_commit(reader.record)))
				break;
			end = reader.record->EndRecPtr;
		}
	}
	wal_reader_close(&reader);
	return end >= to;
}

/*
 * Returns whether a segment's file has been written under its present name, or cannot be read.  A
 * recycled file has the name of a future segment, but still the pages of an old one.
 */
static bool
may_have_wal(List *history, XLogSegNo segment)
{
	WalReader	reader = {.history = history};
	PGAlignedXLogBlock page = {0};

	/* A file that ends within its first page can still have records. */
	(void) wal_reader_page(&reader, segment * wal_segment_size, page.data);
	wal_reader_close(&reader);
	return reader.result == WAL_READ_FAILED ||
		((const XLogPageHeaderData *) page.data)->xlp_pageaddr == segment * wal_segment_size;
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
			!may_have_wal(history, segment))
			continue;
		*segments = repalloc(*segments, (count + 1) * sizeof(XLogSegNo));
		(*segments)[count++] = segment;
	}
	FreeDir(directory);
	qsort(*segments, count, sizeof(XLogSegNo), compare_segments);
	return count;
}
