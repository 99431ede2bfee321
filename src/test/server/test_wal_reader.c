/*-------------------------------------------------------------------------
 *
 * test_wal_reader.c
 *		Unit tests of the reasons for which a read of WAL stops.
 *
 * If this broke, a file that cannot be read would pass for the end of WAL.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/wal/wal_reader.h"
#include "wal_fixture.h"

/* Reads from page 4 on as far as it can, and checks where and why it has stopped. */
static WalReader
assert_stops(XLogRecPtr limit, XLogRecPtr end, WalReadResult result)
{
	WalReader	reader = {.timeline = 1,.limit = limit};

	assert_true(wal_reader_find(&reader, PAGE(4)));
	while (wal_reader_next(&reader))
		assert_int_equal(reader.result, WAL_READ_OK);
	assert_int_equal(reader.record->EndRecPtr, end);
	wal_reader_close(&reader);
	assert_int_equal(reader.result, result);
	return reader;
}

static void
test_end_of_wal(void **state)
{
	assert_string_equal(assert_stops(0, PAGE(10), WAL_READ_INVALID).problem, "unexpected pageaddr");
}

static void
test_limit(void **state)
{
	(void) assert_stops(PAGE(7), PAGE(7), WAL_READ_AT_LIMIT);
	(void) assert_stops(PAGE(7) - 1, PAGE(6), WAL_READ_AT_LIMIT);
}

static void
test_missing_or_short_file(void **state)
{
	assert_int_equal(truncate(wal_path(PAGE(8)), PAGE(2) - 1), 0);
	(void) assert_stops(0, PAGE(9), WAL_READ_MISSING);
	assert_int_equal(remove(wal_path(PAGE(8))), 0);
	(void) assert_stops(0, PAGE(8), WAL_READ_MISSING);
}

static void
test_failure_is_not_the_end(void **state)
{
	static const int numbers[WAL_FAULTS] = {ELOOP, ENOMEM, EIO};

	for (int fault = 0; fault < WAL_FAULTS; fault++)
	{
		WalReader	reader;

		wal_break(8, fault);
		reader = assert_stops(0, PAGE(8), WAL_READ_FAILED);
		assert_int_equal(reader.error_number, numbers[fault]);
		assert_non_null(strstr(reader.problem, wal_path(PAGE(8))));
		assert_false(wal_reader_find(&reader, PAGE(8)));
		assert_int_equal(reader.result, WAL_READ_FAILED);
		wal_reader_close(&reader);
		wal_repair(8);
		assert_true(wal_reader_find(&reader, PAGE(8)));
		wal_reader_close(&reader);
	}
}

static void
test_history_chooses_the_file(void **state)
{
	WalReader	reader = {.history = wal_history_parse(2, "1\t0/13000\n")};
	PGAlignedXLogBlock page;

	/* Timeline 2 begins within page 9, so it has all of that segment. */
	assert_true(wal_reader_page(&reader, PAGE(7), page.data));
	assert_false(wal_reader_page(&reader, PAGE(8), page.data));
	assert_non_null(strstr(reader.problem, "000000020000000000000002"));
	wal_reader_close(&reader);
}

/* PostgreSQL's messages about an invalid page name the file by the timeline in the reader's state. */
static void
test_messages_can_name_the_file(void **state)
{
	WalReader	reader = {.history = wal_history_parse(2, "1\t0/13000\n")};

	assert_true(wal_reader_find(&reader, PAGE(7)));
	assert_int_equal(reader.record->seg.ws_tli, 1);
	assert_false(wal_reader_find(&reader, PAGE(8)));
	assert_int_equal(reader.record->seg.ws_tli, 2);
	wal_reader_close(&reader);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_end_of_wal),
		TEST(test_limit),
		TEST(test_missing_or_short_file),
		TEST(test_failure_is_not_the_end),
		TEST(test_history_chooses_the_file),
		TEST(test_messages_can_name_the_file),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
