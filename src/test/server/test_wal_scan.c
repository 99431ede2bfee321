/*-------------------------------------------------------------------------
 *
 * test_wal_scan.c
 *		Unit tests of the scan of WAL before a rejoin or a start.
 *
 * If this broke, a rejoin would discard the commits in a file that it could not read.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/wal/wal_scan.h"
#include "wal_fixture.h"

static WalScan
scan_all(void)
{
	return wal_scan_records(wal_history_parse(1, ""), PAGE(4), HISTORY_NO_END);
}

static int
count_segments(void)
{
	XLogSegNo  *segments;

	return wal_scan_segments(wal_history_parse(1, ""), PAGE(4), &segments);
}

static void
test_end_of_wal_is_no_failure(void **state)
{
	WalScan		scan = scan_all();

	assert_true(scan.end == PAGE(10) && scan.commits == 5 && scan.checkpoints == 1 && !scan.has_failed);
	assert_int_equal(remove(wal_path(PAGE(8))), 0);
	scan = scan_all();
	assert_true(scan.end == PAGE(8) && scan.commits == 3 && !scan.has_failed);
}

static void
test_failure_is_not_the_end(void **state)
{
	for (int fault = 0; fault < WAL_FAULTS; fault++)
	{
		WalScan		scan;

		error.message[0] = '\0';
		wal_break(8, fault);
		scan = scan_all();
		assert_true(scan.end == PAGE(8) && scan.has_failed);
		assert_non_null(strstr(error.message, "could not read file"));
		assert_int_equal(count_segments(), 2);
		wal_repair(8);
	}
}

static void
test_recycled_segment_is_not_listed(void **state)
{
	assert_int_equal(count_segments(), 2);
	assert_int_equal(rename(pstrdup(wal_path(PAGE(4))), pstrdup(wal_path(PAGE(12)))), 0);
	assert_int_equal(count_segments(), 1);
}

static void
test_short_segment_is_listed_if_it_has_a_header(void **state)
{
	assert_int_equal(truncate(wal_path(PAGE(8)), XLOG_BLCKSZ / 2), 0);
	assert_int_equal(count_segments(), 2);
	assert_int_equal(truncate(wal_path(PAGE(8)), 0), 0);
	assert_int_equal(count_segments(), 1);
}

static bool
has_no_commit(uint64 timeline, XLogRecPtr after, XLogRecPtr to)
{
	RaftPosition position = {timeline, after};

	return wal_scan_has_no_commit_after(wal_history_parse(1, ""), &position, to);
}

/* A new primary that overlooked a commit here would show what a failover can lose. */
static void
test_commits_after_a_position(void **state)
{
	wal_write(10, RM_XLOG_ID, XLOG_END_OF_RECOVERY, 1);
	assert_true(has_no_commit(1, PAGE(10), PAGE(11)));
	assert_false(has_no_commit(1, PAGE(10) - 8, PAGE(11)));
	assert_false(has_no_commit(1, PAGE(9), PAGE(11)));
	assert_false(has_no_commit(1, PAGE(10), PAGE(12)));
	assert_false(has_no_commit(2, PAGE(10), PAGE(11)));
	assert_false(has_no_commit(1, 0, PAGE(11)));

	/*
	 * The position is the beginning of a segment, or within a record from the
	 * previous one.
	 */
	wal_write(8, RM_XLOG_ID, XLOG_NOOP, 1);
	wal_write(9, RM_XLOG_ID, XLOG_NOOP, 1);
	assert_true(has_no_commit(1, PAGE(8), PAGE(11)));
	assert_false(has_no_commit(1, PAGE(8) + 8, PAGE(11)));
	assert_int_equal(remove(wal_path(PAGE(4))), 0);
	assert_false(has_no_commit(1, PAGE(8), PAGE(11)));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_end_of_wal_is_no_failure),
		TEST(test_failure_is_not_the_end),
		TEST(test_commits_after_a_position),
		TEST(test_recycled_segment_is_not_listed),
		TEST(test_short_segment_is_listed_if_it_has_a_header),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
