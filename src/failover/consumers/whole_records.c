/*-------------------------------------------------------------------------
 *
 * whole_records.c
 *		Finds where a piece of a WAL stream can be cut between two records.
 *
 * This code is pure.  Runs in the walsenders that serve no member.
 *
 *-------------------------------------------------------------------------
 */
#include <string.h>
#include <sys/param.h>

#include "failover/consumers/whole_records.h"

static uint32_t
page_header_size(uint64_t page, const WalLayout *layout)
{
	return page % layout->segment_size == 0 ? layout->long_header_size : layout->short_header_size;
}

/*
 * Returns the position after "length" bytes of a record that begin at "position", allowing for the record's
 * padding and for the page headers in between.
 */
static uint64_t
skip_bytes(uint64_t position, uint32_t length, const WalLayout *layout)
{
	uint64_t	left = ((uint64_t) length + layout->alignment - 1) / layout->alignment * layout->alignment;

	while (left > 0)
	{
		uint64_t	step;

		if (position % layout->page_size == 0)
			position += page_header_size(position, layout);
		step = MIN(left, layout->page_size - position % layout->page_size);
		position += step;
		left -= step;
	}
	return position;
}

/*
 * Returns the end of the record that begins or continues at "position".  "wal" points to the bytes from that
 * position up to "end".  If they are too few to contain the record's length, returns "end".
 */
static uint64_t
record_end(const char *wal, uint64_t position, uint64_t end, const WalLayout *layout)
{
	uint32_t	offset = position % layout->page_size == 0 ? page_header_size(position, layout) : 0;
	uint32_t	length;

	if (end - position < offset + sizeof(length))
		return end;
	if (offset == 0 || !layout->continues_record(wal, &length))
		memcpy(&length, wal + offset, sizeof(length));

	/*
	 * After a segment switch, the rest of the segment is filled with zeros.
	 * Skip those page by page.
	 */
	if (length == 0)
		return position - position % layout->page_size + layout->page_size;
	return skip_bytes(position, length, layout);
}

uint64_t
whole_records_end(const char *wal, uint64_t start, uint64_t end, uint64_t limit, const WalLayout *layout)
{
	uint64_t	position = start;

	/*
	 * A limit that is not at a page boundary must be the end of a record, so
	 * the records need not be parsed.
	 */
	if (limit % layout->page_size != 0)
		return MAX(start, MIN(end, limit));
	while (position < end)
	{
		uint64_t	next = record_end(wal + (position - start), position, end, layout);

		if (next > limit)
			return position;
		position = next;
	}
	return end;
}
