/*-------------------------------------------------------------------------
 *
 * whole_records.c
 *		Finds where a piece of a WAL stream can be cut between two records.
 *
 * Pure, apart from PostgreSQL's definitions of the WAL format.  Runs in the walsenders that serve no member.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog_internal.h"
#include "failover/consumers/whole_records.h"

static uint32
page_header_size(XLogRecPtr page, int segment_size)
{
	return XLogSegmentOffset(page, segment_size) == 0 ? SizeOfXLogLongPHD : SizeOfXLogShortPHD;
}

/*
 * Returns the position after "length" bytes of a record that begin at "position", allowing for the record's
 * padding and for the page headers in between.
 */
static XLogRecPtr
skip_bytes(XLogRecPtr position, uint32 length, int segment_size)
{
	uint64		left = MAXALIGN64(length);

	while (left > 0)
	{
		uint64		step;

		if (position % XLOG_BLCKSZ == 0)
			position += page_header_size(position, segment_size);
		step = Min(left, XLOG_BLCKSZ - position % XLOG_BLCKSZ);
		position += step;
		left -= step;
	}
	return position;
}

/*
 * Returns the end of the record that begins or continues at "position".  "wal" points to the bytes from that
 * position up to "end".  If they are too few to contain the record's length, returns "end".
 */
static XLogRecPtr
record_end(const char *wal, XLogRecPtr position, XLogRecPtr end, int segment_size)
{
	uint32		offset = position % XLOG_BLCKSZ == 0 ? page_header_size(position, segment_size) : 0;
	XLogPageHeaderData header = {0};
	uint32		length;

	if (end - position < offset + sizeof(length))
		return end;
	if (offset > 0)
		memcpy(&header, wal, sizeof(header));
	if ((header.xlp_info & XLP_FIRST_IS_CONTRECORD) != 0)
		length = header.xlp_rem_len;
	else
		memcpy(&length, wal + offset, sizeof(length));

	/*
	 * After a segment switch, the rest of the segment is filled with zeros.
	 * Skip those page by page.
	 */
	if (length == 0)
		return position - position % XLOG_BLCKSZ + XLOG_BLCKSZ;
	return skip_bytes(position, length, segment_size);
}

XLogRecPtr
whole_records_end(const char *wal, XLogRecPtr start, XLogRecPtr end, XLogRecPtr limit, int segment_size)
{
	XLogRecPtr	position = start;

	/*
	 * A limit that is not at a page boundary must be the end of a record, so
	 * the records need not be parsed.
	 */
	if (limit % XLOG_BLCKSZ != 0)
		return Max(start, Min(end, limit));
	while (position < end)
	{
		XLogRecPtr	next = record_end(wal + (position - start), position, end, segment_size);

		if (next > limit)
			return position;
		position = next;
	}
	return end;
}
