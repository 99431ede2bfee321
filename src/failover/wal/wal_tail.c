/*-------------------------------------------------------------------------
 *
 * wal_tail.c
 *		Examines the WAL that a standby has received but not replayed, which is called its tail.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/wal/position.h"
#include "failover/wal/wal_reader.h"
#include "failover/wal/wal_tail.h"

/* A power failure does not tear a write of this size.  PostgreSQL assumes the same. */
#define SECTOR_SIZE		512

/*
 * Raises an error if the reader's last read has failed for a reason that says nothing about the
 * stored WAL, such as a lack of file descriptors or memory.  EIO is not such a reason: it means that
 * the disk has lost the WAL, which the callers treat as damage.
 */
static void
check_failure(const WalReader *reader)
{
	if (reader->result == WAL_READ_FAILED && reader->error_number != EIO)
		wal_reader_report_failure(reader, ERROR);
}

/* Reads the record that begins at the given position, and returns whether it is whole and valid. */
static bool
read_record_at(WalReader *reader, XLogRecPtr position)
{
	bool		is_valid;

	wal_reader_begin(reader, position);
	is_valid = wal_reader_next(reader);
	check_failure(reader);
	return is_valid;
}

/* Returns where the next record begins if the previous one ends at the given position. */
static XLogRecPtr
skip_page_header(XLogRecPtr position)
{
	if (XLogSegmentOffset(position, wal_segment_size) == 0)
		return position + SizeOfXLogLongPHD;
	return position % XLOG_BLCKSZ == 0 ? position + SizeOfXLogShortPHD : position;
}

/*
 * Classifies the WAL of a timeline between "replayed", where replay stands, and "end", by reading the
 * first record there.  For WAL_TAIL_DAMAGED, *damage is set to a sentence that describes the damage.
 */
static WalTail
examine(XLogRecPtr replayed, TimeLineID timeline, XLogRecPtr end, char **damage)
{
	WalReader	reader = {.timeline = timeline,.limit = end};
	bool		is_valid;

	if (end <= replayed)
		return WAL_TAIL_EMPTY;
	is_valid = read_record_at(&reader, skip_page_header(replayed));
	wal_reader_close(&reader);

	/* If replay has moved on meanwhile, the files may have changed. */
	if (is_valid || GetXLogReplayRecPtr(NULL) != replayed)
		return WAL_TAIL_REPLAYABLE;

	/*
	 * The replication protocol splits a record only between pages.  So a
	 * record that is cut off anywhere else has a damaged length.
	 */
	if (reader.result == WAL_READ_AT_LIMIT && end % XLOG_BLCKSZ == 0)
		return WAL_TAIL_EMPTY;
	*damage = psprintf("It has received WAL up to %X/%X, but cannot replay beyond %X/%X: %s.",
					   LSN_FORMAT_ARGS(end), LSN_FORMAT_ARGS(replayed), reader.problem);
	return WAL_TAIL_DAMAGED;
}

WalTail
wal_tail_examine(char **damage)
{
	XLogRecPtr	replayed;
	TimeLineID	replayed_timeline;
	TimeLineID	timeline;
	XLogRecPtr	end = position_received(&replayed, &timeline);
	WalTail		tail;

	/* A restored backup replays nothing before its checkpoint has arrived. */
	if (XLogRecPtrIsInvalid(replayed))
		return WAL_TAIL_EMPTY;
	tail = examine(replayed, timeline, end, damage);
	if (tail == WAL_TAIL_EMPTY && GetXLogReplayRecPtr(&replayed_timeline) == replayed &&
		replayed_timeline == timeline)
		position_observe_incomplete(replayed, end);
	return tail;
}

WalTail
wal_tail_examine_to(const RaftPosition *end, char **damage)
{
	return examine(GetXLogReplayRecPtr(NULL), (TimeLineID) end->timeline, end->lsn, damage);
}

/*
 * Returns whether the WAL record header that follows the last replayed record really belongs to the
 * next record, which shows in its link (xl_prev) to the replayed one.  A standby writes into recycled
 * files, so the header could as well be that of an old record.
 */
static bool
has_next_header(WalReader *reader, XLogRecPtr replayed)
{
	XLogRecPtr	begin = skip_page_header(replayed);
	uint32		offset = begin % XLOG_BLCKSZ;
	PGAlignedXLogBlock page;
	XLogRecPtr	previous;

	/*
	 * A correct xl_prev proves that the header's length is right only if both
	 * fields lie in one sector, and so were written at once.
	 */
	if (offset % SECTOR_SIZE + offsetof(XLogRecord, xl_prev) + sizeof(previous) > SECTOR_SIZE)
		return false;
	if (!wal_reader_page(reader, begin - offset, page.data))
	{
		check_failure(reader);
		return false;
	}
	memcpy(&previous, page.data + offset + offsetof(XLogRecord, xl_prev), sizeof(previous));
	if (previous >= replayed || !XRecOffIsValid(previous))
		return false;
	return read_record_at(reader, previous) && reader->record->EndRecPtr == replayed;
}

/*
 * Finds how far the incomplete record after the replayed WAL reaches on disk, and counts that part
 * in this node's position.
 *
 * PostgreSQL's reader asks for a page only if the record continues there, and after it has checked the
 * headers of the pages before.  So no record ends before the last page that it asks for, provided that
 * the record's length is right; with a wrong length, this node would claim commits that it lacks.  The
 * header of a second page that continues the record proves the length.  If only the record's first
 * page is there, the proof is the record's own header (has_next_header()), and none is needed if the
 * node is known to have all commits.
 *
 * "mark" records that the data may lack WAL which this node has confirmed, and is cleared when the
 * position reaches its "bound".  The mark may have been set because that very length is damaged.  So
 * on marked data the first page alone counts only if its end is exactly the bound.
 */
void
wal_tail_recover(const RaftDataMark *mark, bool has_all_commits)
{
	WalReader	reader = {0};
	XLogRecPtr	replayed = GetXLogReplayRecPtr(&reader.timeline);
	XLogRecPtr	begin = skip_page_header(replayed);
	XLogRecPtr	first_page = begin - begin % XLOG_BLCKSZ;
	XLogRecPtr	end;

	if (XLogRecPtrIsInvalid(replayed))
		return;
	end = read_record_at(&reader, begin) ? first_page : reader.last_page;
	if (mark->is_set && end == first_page + XLOG_BLCKSZ && end != mark->bound.lsn)
		end = first_page;
	if (end > first_page + XLOG_BLCKSZ ||
		(end > first_page && (has_all_commits || has_next_header(&reader, replayed))))
		position_observe_incomplete(replayed, end);
	wal_reader_close(&reader);
}
