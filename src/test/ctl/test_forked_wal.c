/*-------------------------------------------------------------------------
 *
 * test_forked_wal.c
 *		Unit tests of how "join" finds a standby's WAL beyond a fork.
 *
 * If this broke, "join" would overlook commits, or refuse a standby for what an old or a torn record has left.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "access/xlog_internal.h"
#include "bin/lib/files.h"
#include "bin/setup/forked_wal.h"
#include "titled_rows.h"

/* The WAL is that of segment 3.  The fork is in its first page. */
#define SEGMENT_BYTES	(4 * XLOG_BLCKSZ)
#define BEGIN			(3 * SEGMENT_BYTES)
#define FORK			(BEGIN + 0x100)

static void
test_only_whole_records_count(void **state)
{
	static const struct
	{
		const char *title;
		ForkedWal	expected;
		XLogRecord	at_fork;
		XLogPageHeaderData next_page;
		XLogRecord	on_next_page;
	}			rows[] = {
		{"zeroes are the end of WAL", {false}},
		{"a commit is counted", {true, 1}, {40,.xl_prev = FORK - 40,.xl_rmid = RM_XACT_ID}},
		{"another record is no commit", {true}, {40,.xl_prev = FORK - 40,.xl_rmid = RM_HEAP_ID}},
		{"a recycled file's record is old", {false}, {40,.xl_prev = FORK - 40 - SEGMENT_BYTES}},
		{"a record cannot follow itself", {false}, {40,.xl_prev = FORK}},
		{"a commit can span pages", {true, 1}, {XLOG_BLCKSZ,.xl_prev = FORK - 40,.xl_rmid = RM_XACT_ID},
		{.xlp_pageaddr = BEGIN + XLOG_BLCKSZ,.xlp_rem_len = 0x100}},
		{"a recycled page continues nothing", {false}, {XLOG_BLCKSZ,.xl_prev = FORK - 40},
		{.xlp_pageaddr = XLOG_BLCKSZ,.xlp_rem_len = 0x100}},
		{"a torn record does not count", {false}, {2 * XLOG_BLCKSZ,.xl_prev = FORK - 40},
		{.xlp_pageaddr = BEGIN + XLOG_BLCKSZ,.xlp_rem_len = XLOG_BLCKSZ + 0x100}},
		{"WAL goes on after an overwritten record", {true, 1}, {2 * XLOG_BLCKSZ,.xl_prev = FORK - 40},
		{.xlp_info = XLP_FIRST_IS_OVERWRITE_CONTRECORD,.xlp_pageaddr = BEGIN + XLOG_BLCKSZ},
		{40,.xl_prev = FORK - 40,.xl_rmid = RM_XACT_ID}},
		{"damage before a later page is no end", {true}, {0}, {.xlp_pageaddr = BEGIN + XLOG_BLCKSZ}}
	};
	static char bytes[SEGMENT_BYTES];
	const XLogPageHeaderData first_page = {.xlp_info = XLP_LONG_HEADER,.xlp_pageaddr = BEGIN};
	char	   *directory = mkdtemp(psprintf("%s/forked_wal.XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp"));

	assert_non_null(directory);
	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		ForkedWal	wal;

		memcpy(bytes, &first_page, sizeof(first_page));
		memcpy(bytes + (FORK - BEGIN), &rows[i].at_fork, sizeof(XLogRecord));
		memcpy(bytes + XLOG_BLCKSZ, &rows[i].next_page, sizeof(XLogPageHeaderData));
		memcpy(bytes + XLOG_BLCKSZ + SizeOfXLogShortPHD, &rows[i].on_next_page, sizeof(XLogRecord));
		ctl_file_write_bytes(psprintf("%s/000000010000000000000003", directory), bytes, sizeof(bytes), 0);
		wal = ctl_forked_wal_read(directory, SEGMENT_BYTES, 1, FORK);
		assert_int_equal(wal.exists, rows[i].expected.exists);
		assert_int_equal(wal.commits, rows[i].expected.commits);
	}

	/* The segment of the fork is lost, or has not been received. */
	assert_true(ctl_forked_wal_read(directory, SEGMENT_BYTES, 1, FORK - SEGMENT_BYTES).exists);
	assert_false(ctl_forked_wal_read(directory, SEGMENT_BYTES, 1, FORK + SEGMENT_BYTES).exists);
	ctl_file_remove(directory);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {TABLE_TEST(test_only_whole_records_count)};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
