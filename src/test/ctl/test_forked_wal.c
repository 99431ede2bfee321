/*-------------------------------------------------------------------------
 *
 * test_forked_wal.c
 *		Unit tests of how "join" and "recover" read a standby's WAL.
 *
 * If this broke, "join" would overlook commits, or refuse a standby for what an old or a torn record has left, and
 * "recover" would promise after a crash that no commit is lost.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "access/xact.h"
#include "access/xlog_internal.h"
#include "bin/lib/files.h"
#include "bin/node/forked_wal.h"
#include "catalog/pg_control.h"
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

/* The WAL has one record, of transaction 7, whose body is that of the restore point "noon". */
static void
test_target_has_to_lie_ahead(void **state)
{
	static const struct
	{
		const char *title;
		bool		is_ahead;
		RmgrId		manager;
		uint8		info;
		const char *name;
		uint32		xid;
		uint64		lsn;
		uint64		replayed;
	}			rows[] = {
		{"a restore point is found", true, RM_XLOG_ID, XLOG_RESTORE_POINT, "noon"},
		{"another name is not", false, RM_XLOG_ID, XLOG_RESTORE_POINT, "night"},
		{"another kind of record has no name", false, RM_XLOG_ID, XLOG_NOOP, "noon"},
		{"nor has that of another manager", false, RM_HEAP_ID, XLOG_RESTORE_POINT, "noon"},
		{"a commit is found", true, RM_XACT_ID, 0, "", 7},
		{"another transaction's is not", false, RM_XACT_ID, 0, "", 8},
		{"a position is found", true, RM_HEAP_ID, 0, "", 0, FORK},
		{"a later one is not", false, RM_HEAP_ID, 0, "", 0, FORK + 1},
		{"replay may have passed the target", false, RM_XACT_ID, 0, "", 7, 0, FORK + 0x100}
	};
	static char bytes[SEGMENT_BYTES];
	const XLogPageHeaderData page = {.xlp_info = XLP_LONG_HEADER,.xlp_pageaddr = BEGIN};
	const xl_restore_point point = {.rp_name = "noon"};
	const size_t headers = SizeOfXLogRecord + SizeOfXLogRecordDataHeaderShort;
	char	   *directory = mkdtemp(psprintf("%s/forked_wal.XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp"));
	CtlControl	control = {.segment_bytes = SEGMENT_BYTES,.checkpoint_timeline = 1,.checkpoint = FORK};

	assert_non_null(directory);
	memcpy(bytes, &page, sizeof(page));
	memcpy(bytes + (FORK - BEGIN) + headers, &point, sizeof(point));
	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		const XLogRecord record = {headers + sizeof(point), 7, FORK - 40, rows[i].info, rows[i].manager};

		memcpy(bytes + (FORK - BEGIN), &record, sizeof(record));
		ctl_file_write_bytes(psprintf("%s/000000010000000000000003", directory), bytes, sizeof(bytes), 0);
		control.min_recovery_point = rows[i].replayed;
		assert_int_equal(ctl_forked_wal_has_target(directory, &control, rows[i].name, rows[i].xid, rows[i].lsn),
						 rows[i].is_ahead);
	}
	ctl_file_remove(directory);
}

/* 2000-01-01, from which the times in WAL count, in seconds since 1970. */
#define WAL_EPOCH_S		INT64CONST(946684800)

/* The headers that can precede the data of a record without blocks. */
#define SHORT_DATA		{XLR_BLOCK_ID_DATA_SHORT}, 2
#define LONG_DATA		{XLR_BLOCK_ID_DATA_LONG}, 5
#define SUBSCRIBED_DATA	{XLR_BLOCK_ID_ORIGIN, 1, 0, XLR_BLOCK_ID_DATA_SHORT}, 5
#define SUBXACT_DATA	{XLR_BLOCK_ID_TOPLEVEL_XID, 7, 0, 0, 0, XLR_BLOCK_ID_DATA_SHORT}, 7

#define SHUTDOWN		{RM_XLOG_ID, XLOG_CHECKPOINT_SHUTDOWN, 99, SHORT_DATA}
#define COMMIT_AT(second)	{RM_XACT_ID, XLOG_XACT_COMMIT, second, SHORT_DATA}

typedef struct TimedRecord
{
	RmgrId		manager;
	uint8		info;
	int64		second;			/* its data begins with this time */
	uint8		headers[8];
	size_t		headers_length; /* 0: there is no such record */
	bool		is_promoted;	/* only the next timeline has it */
} TimedRecord;

/* Writes the segment of a timeline, with those of three records that it has, from FORK on. */
static void
write_records(const char *directory, uint32 timeline, const TimedRecord *records)
{
	char		bytes[SEGMENT_BYTES] = {0};
	const XLogPageHeaderData page = {.xlp_info = XLP_LONG_HEADER,.xlp_pageaddr = BEGIN};
	const uint32 length = 64;

	memcpy(bytes, &page, sizeof(page));
	for (int i = 0; i < 3 && records[i].headers_length > 0 && (timeline > 1 || !records[i].is_promoted); i++)
	{
		const XLogRecord record = {length, 7, FORK + i * length - length, records[i].info, records[i].manager};
		const TimestampTz stamp = records[i].second * USECS_PER_SEC;
		char	   *at = bytes + (FORK - BEGIN) + i * length;

		memcpy(at, &record, SizeOfXLogRecord);
		memcpy(at + SizeOfXLogRecord, records[i].headers, records[i].headers_length);
		memcpy(at + SizeOfXLogRecord + records[i].headers_length, &stamp, sizeof(stamp));
	}
	ctl_file_write_bytes(psprintf("%s/%08X0000000000000003", directory, timeline), bytes, sizeof(bytes), 0);
}

static void
test_only_the_last_record_is_the_end(void **state)
{
	static const struct
	{
		const char *title;
		bool		is_shutdown;
		int64		last_second;	/* 0: no transaction has ended */
		TimedRecord records[3];
	}			rows[] = {
		{"WAL that is missing shows no shutdown", false, 0},
		{"a shutdown checkpoint ends the WAL", true, 5, {COMMIT_AT(5), SHUTDOWN}},
		{"a shutdown before a commit is an earlier one", false, 5, {SHUTDOWN, COMMIT_AT(5)}},
		{"so is one before any other record", false, 0, {SHUTDOWN, {RM_HEAP_ID, 0, 99, SHORT_DATA}}},
		{"a second shutdown counts again", true, 5, {SHUTDOWN, COMMIT_AT(5), SHUTDOWN}},
		{"an online checkpoint is no shutdown", false, 0, {{RM_XLOG_ID, XLOG_CHECKPOINT_ONLINE, 99, SHORT_DATA}}},
		{"the next timeline is read too", false, 5, {SHUTDOWN, {RM_XACT_ID, XLOG_XACT_COMMIT, 5, SHORT_DATA, true}}},
		{"the latest time counts, in any order", false, 7, {COMMIT_AT(5), COMMIT_AT(7), COMMIT_AT(6)}},
		{"an abort ends a transaction", false, 5, {{RM_XACT_ID, XLOG_XACT_ABORT | XLOG_XACT_HAS_INFO, 5, SHORT_DATA}}},
		{"so does COMMIT PREPARED", false, 5, {{RM_XACT_ID, XLOG_XACT_COMMIT_PREPARED, 5, SHORT_DATA}}},
		{"so does ROLLBACK PREPARED", false, 5, {{RM_XACT_ID, XLOG_XACT_ABORT_PREPARED, 5, SHORT_DATA}}},
		{"PREPARE ends no transaction", false, 0, {{RM_XACT_ID, XLOG_XACT_PREPARE, 5, SHORT_DATA}}},
		{"a long commit has its time", false, 5, {{RM_XACT_ID, XLOG_XACT_COMMIT, 5, LONG_DATA}}},
		{"so has that of a subscription", false, 5, {{RM_XACT_ID, XLOG_XACT_COMMIT, 5, SUBSCRIBED_DATA}}},
		{"so has the abort of a subtransaction", false, 5, {{RM_XACT_ID, XLOG_XACT_ABORT, 5, SUBXACT_DATA}}}
	};
	const CtlControl control = {.segment_bytes = SEGMENT_BYTES,.checkpoint_timeline = 1,.checkpoint = FORK};
	char	   *directory = mkdtemp(psprintf("%s/forked_wal.XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp"));

	assert_non_null(directory);
	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		WalEnding	ending;

		write_records(directory, 1, rows[i].records);
		write_records(directory, 2, rows[i].records);
		ending = ctl_forked_wal_ending(directory, &control);
		assert_int_equal(ending.is_shutdown, rows[i].is_shutdown);
		assert_int_equal(ending.last_transaction_us,
						 rows[i].last_second == 0 ? 0 : (WAL_EPOCH_S + rows[i].last_second) * USECS_PER_SEC);
	}
	ctl_file_remove(directory);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_only_whole_records_count),
		TABLE_TEST(test_target_has_to_lie_ahead),
		TABLE_TEST(test_only_the_last_record_is_the_end)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
