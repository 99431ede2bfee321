/*-------------------------------------------------------------------------
 *
 * test_whole_records.c
 *		Unit tests of where a WAL stream is cut.
 *
 * If this broke, a physical consumer would get the beginning of a record that the next
 * timeline lacks, or would wait for WAL that is committed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlog_internal.h"
#include "failover/consumers/whole_records.h"

#define SEGMENT_SIZE	(4 * XLOG_BLCKSZ)
#define WAL_SIZE		(4 * SEGMENT_SIZE)

static char wal[WAL_SIZE];
static XLogRecPtr written;

/* Where records end, and where WAL may be cut at all. */
static bool is_record_end[WAL_SIZE + 1];
#define MAY_CUT(position)	(is_record_end[position] || (position) % XLOG_BLCKSZ == 0)

static int
set_up(void **state)
{
	memset(wal, 0, sizeof(wal));
	memset(is_record_end, 0, sizeof(is_record_end));
	written = 0;
	return 0;
}

/* Byte by byte, as PostgreSQL lays it out. */
static void
write_record(uint32 length)
{
	for (uint32 done = 0; done < length; done++)
	{
		if (written % XLOG_BLCKSZ == 0)
		{
			XLogPageHeaderData header = {.xlp_magic = XLOG_PAGE_MAGIC};

			header.xlp_info = done > 0 ? XLP_FIRST_IS_CONTRECORD : 0;
			header.xlp_rem_len = done > 0 ? length - done : 0;
			memcpy(wal + written, &header, sizeof(header));
			written += written % SEGMENT_SIZE == 0 ? SizeOfXLogLongPHD : SizeOfXLogShortPHD;
		}
		wal[written++] = done < sizeof(length) ? ((char *) &length)[done] : 'x';
	}
	written = MAXALIGN(written);
	is_record_end[written] = true;
}

/* With a copy of just that size, so that the sanitizer sees a read beyond it. */
static XLogRecPtr
cut(XLogRecPtr start, XLogRecPtr end, XLogRecPtr limit)
{
	char	   *piece = malloc(end - start);
	WalLayout	layout = wal_layout_make(SEGMENT_SIZE);
	XLogRecPtr	result;

	assert_non_null(piece);
	memcpy(piece, wal + start, end - start);
	result = whole_records_end(piece, start, end, limit, &layout);
	free(piece);
	return result;
}

static void
test_every_piece_and_limit(void **state)
{
	write_record(101);
	write_record(XLOG_BLCKSZ - written);	/* ends with its page */
	write_record(XLOG_BLCKSZ - SizeOfXLogShortPHD - 8);
	write_record(50);			/* its header is split */
	write_record(2 * SEGMENT_SIZE + 3);
	write_record(30);
	write_record(XLOG_BLCKSZ);

	for (XLogRecPtr limit = 0; limit <= written; limit++)
	{
		XLogRecPtr	whole = limit;

		if (!MAY_CUT(limit))
			continue;
		while (whole > 0 && !is_record_end[whole])
			whole--;
		for (XLogRecPtr start = 0; start < written; start++)
		{
			for (XLogRecPtr end = start + 1; MAY_CUT(start) && end <= written; end++)
			{
				if (MAY_CUT(end))
					assert_int_equal(cut(start, end, limit), Max(start, Min(end, whole)));
			}
		}
	}
}

static void
test_padding_after_a_switch_passes(void **state)
{
	write_record(SizeOfXLogRecord);
	assert_int_equal(cut(0, SEGMENT_SIZE, SEGMENT_SIZE), SEGMENT_SIZE);
	assert_int_equal(cut(XLOG_BLCKSZ, SEGMENT_SIZE, SEGMENT_SIZE), SEGMENT_SIZE);
	assert_int_equal(cut(0, SEGMENT_SIZE, XLOG_BLCKSZ), XLOG_BLCKSZ);
}

/* A client may ask for any position. */
static void
test_start_within_a_record(void **state)
{
	write_record(3 * XLOG_BLCKSZ);
	for (XLogRecPtr start = XLOG_BLCKSZ - 50; start < XLOG_BLCKSZ; start++)
	{
		assert_in_range(cut(start, XLOG_BLCKSZ, 2 * XLOG_BLCKSZ), start, XLOG_BLCKSZ);
		assert_int_equal(cut(start, XLOG_BLCKSZ, written), XLOG_BLCKSZ);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_every_piece_and_limit, set_up),
		cmocka_unit_test_setup(test_padding_after_a_switch_passes, set_up),
		cmocka_unit_test_setup(test_start_within_a_record, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
