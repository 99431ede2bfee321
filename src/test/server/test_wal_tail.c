/*-------------------------------------------------------------------------
 *
 * test_wal_tail.c
 *		Unit tests of the WAL that a standby has received but not replayed.
 *
 * If this broke, a standby that cannot read its last commits would be promoted without
 * them, or a lack of memory would pass for damaged WAL.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlogrecovery.h"
#include "failover/wal/position.h"
#include "failover/wal/wal_tail.h"
#include "wal_fixture.h"

/* Replay stands before page 8. */
XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *timeline)
{
	if (timeline != NULL)
		*timeline = 1;
	return PAGE(8);
}

static XLogRecPtr incomplete_end;

void
position_observe_incomplete(XLogRecPtr replayed, XLogRecPtr end)
{
	incomplete_end = end;
}

static char *damage;

static WalTail
examine_to(XLogRecPtr end)
{
	RaftPosition position = {.timeline = 1,.lsn = end};

	return wal_tail_examine_to(&position, &damage);
}

static void
test_only_an_incomplete_record_is_no_tail(void **state)
{
	assert_int_equal(examine_to(PAGE(9)), WAL_TAIL_REPLAYABLE);
	wal_write(8, RM_XACT_ID, XLOG_XACT_COMMIT, 3);
	assert_int_equal(examine_to(PAGE(9)), WAL_TAIL_EMPTY);
	assert_int_equal(examine_to(PAGE(9) + 8), WAL_TAIL_DAMAGED);
	assert_int_equal(examine_to(PAGE(11)), WAL_TAIL_DAMAGED);
}

static void
test_lost_wal_is_damage(void **state)
{
	wal_break(8, WAL_FAULT_SECTOR);
	assert_int_equal(examine_to(PAGE(9)), WAL_TAIL_DAMAGED);
	assert_non_null(strstr(damage, strerror(EIO)));
	assert_int_equal(remove(wal_path(PAGE(8))), 0);
	assert_int_equal(examine_to(PAGE(9)), WAL_TAIL_DAMAGED);
}

static void
test_other_failure_is_an_error(void **state)
{
	static const RaftDataMark mark = {0};

	wal_write(8, RM_XACT_ID, XLOG_XACT_COMMIT, 3);
	wal_break(8, WAL_FAULT_OPEN);
	ASSERT_ERROR(examine_to(PAGE(10)), "could not read file");
	ASSERT_ERROR(wal_tail_recover(&mark, true), "could not read file");
	wal_repair(8);
	wal_break(9, WAL_FAULT_READ);
	ASSERT_ERROR(examine_to(PAGE(10)), "could not read file");
	ASSERT_ERROR(wal_tail_recover(&mark, true), "could not read file");
	assert_int_equal(incomplete_end, InvalidXLogRecPtr);
	wal_repair(9);
	wal_tail_recover(&mark, true);
	assert_int_equal(incomplete_end, PAGE(10));
}

static void
overwrite_lsn(XLogRecPtr position, XLogRecPtr value)
{
	int			fd = open(wal_path(position), O_WRONLY);

	assert_int_equal(pwrite(fd, &value, sizeof(value), position % wal_segment_size), sizeof(value));
	close(fd);
}

/*
 * Leaves only the first page of the record after the replayed WAL, with a link to the record on the page
 * "previous".  Returns the position that the node then claims for that part, or InvalidXLogRecPtr.
 */
static XLogRecPtr
claim_first_page(int previous, const RaftDataMark *mark, bool has_all_commits)
{
	wal_write(8, RM_XACT_ID, XLOG_XACT_COMMIT, 3);
	overwrite_lsn(PAGE(8) + RECORD_OFFSET + offsetof(XLogRecord, xl_prev), PAGE(previous) + RECORD_OFFSET);
	overwrite_lsn(PAGE(9) + offsetof(XLogPageHeaderData, xlp_pageaddr), InvalidXLogRecPtr);
	incomplete_end = InvalidXLogRecPtr;
	wal_tail_recover(mark, has_all_commits);
	return incomplete_end;
}

/* A recycled file can have the header of an old record in that place. */
static void
test_first_page_counts_only_if_it_follows_the_replayed_record(void **state)
{
	static const RaftDataMark mark = {0};

	assert_int_equal(claim_first_page(7, &mark, false), PAGE(9));
	assert_int_equal(claim_first_page(6, &mark, false), InvalidXLogRecPtr);
	assert_int_equal(claim_first_page(8, &mark, false), InvalidXLogRecPtr);
	assert_int_equal(claim_first_page(0, &mark, false), InvalidXLogRecPtr);
	assert_int_equal(claim_first_page(6, &mark, true), PAGE(9));
}

static void
test_first_page_of_marked_data_counts_only_at_the_bound(void **state)
{
	RaftDataMark mark = {.is_set = true,.bound.lsn = PAGE(9)};

	assert_int_equal(claim_first_page(7, &mark, false), PAGE(9));
	mark.bound.lsn--;
	assert_int_equal(claim_first_page(7, &mark, false), InvalidXLogRecPtr);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_only_an_incomplete_record_is_no_tail),
		TEST(test_lost_wal_is_damage),
		TEST(test_other_failure_is_an_error),
		TEST(test_first_page_counts_only_if_it_follows_the_replayed_record),
		TEST(test_first_page_of_marked_data_counts_only_at_the_bound),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
