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

/* 2000-01-01, from which the times in WAL count, in seconds since 1970. */
#define WAL_EPOCH_S		INT64CONST(946684800)

#define RECORD_BYTES	MAXALIGN(SizeOfXLogRecord + SizeOfXLogRecordDataHeaderShort + sizeof(CheckPoint))
#define AT(record)		(BEGIN + SizeOfXLogLongPHD + (record) * RECORD_BYTES)
#define SECOND(n)		"", 0, 0, (WAL_EPOCH_S + (n)) * USECS_PER_SEC

/* The ID of a prepared transaction, which has no zero byte. */
#define PREPARED		0x41424344

/* Turns a commit into that of PREPARED.  With wal_level "logical", its name and its origin follow the ID. */
static void
add_prepared_id(char *data, bool is_logical)
{
	const uint32 flags = XACT_XINFO_HAS_TWOPHASE | (is_logical ? XACT_XINFO_HAS_GID | XACT_XINFO_HAS_ORIGIN : 0);
	const TransactionId xid = PREPARED;
	char	   *end = data + RECORD_BYTES - SizeOfXLogRecord - SizeOfXLogRecordDataHeaderShort;

	memcpy(data + sizeof(TimestampTz), &flags, sizeof(flags));
	if (is_logical)
		end = memcpy(end - sizeof(xl_xact_origin) - sizeof("name"), "name", sizeof("name"));
	memcpy(end - sizeof(xid), &xid, sizeof(xid));
}

/*
 * Writes a record for each letter: a commit, the restore point "noon", a checkpoint, invalidations, the commit of
 * PREPARED in its two forms ("t" and "T"), or another one.  Record N is of second 10 * N, and of transaction 100 + N.
 * No transaction before 100 is still running at a checkpoint.
 */
static void
write_kinds(const char *directory, const char *kinds)
{
	static char bytes[SEGMENT_BYTES];
	const XLogPageHeaderData page = {.xlp_info = XLP_LONG_HEADER,.xlp_pageaddr = BEGIN};

	memset(bytes, 0, sizeof(bytes));
	memcpy(bytes, &page, sizeof(page));
	for (int i = 0; kinds[i] != '\0'; i++)
	{
		static const uint8 infos[128] = {
			['c'] = XLOG_XACT_COMMIT,['p'] = XLOG_RESTORE_POINT,['.'] = XLOG_RESTORE_POINT,
			['k'] = XLOG_CHECKPOINT_ONLINE,['i'] = XLOG_XACT_INVALIDATIONS,
			['t'] = XLOG_XACT_COMMIT_PREPARED | XLOG_XACT_HAS_INFO,
			['T'] = XLOG_XACT_COMMIT_PREPARED | XLOG_XACT_HAS_INFO
		};
		const XLogRecord record = {
			RECORD_BYTES, 100 + i, AT(i - 1), infos[(int) kinds[i]],
			strchr("citT", kinds[i]) ? RM_XACT_ID : kinds[i] == '.' ? RM_HEAP_ID : RM_XLOG_ID
		};
		const xl_restore_point point = {10 * i * USECS_PER_SEC, "noon"};
		const CheckPoint checkpoint = {.time = WAL_EPOCH_S + 10 * i,.oldestActiveXid = 100};
		char	   *place = bytes + (AT(i) - BEGIN);

		memcpy(place, &record, SizeOfXLogRecord);
		place[SizeOfXLogRecord] = (char) XLR_BLOCK_ID_DATA_SHORT;
		place += SizeOfXLogRecord + SizeOfXLogRecordDataHeaderShort;
		if (kinds[i] == 'k')
			memcpy(place, &checkpoint, sizeof(checkpoint));
		else
			memcpy(place, &point, sizeof(point));
		if (strchr("tT", kinds[i]))
			add_prepared_id(place, kinds[i] == 'T');
	}
	ctl_file_write_bytes(psprintf("%s/000000010000000000000003", directory), bytes, sizeof(bytes), 0);
}

/* The control file names the last checkpoint, or one that is missing. */
static void
test_target_has_to_lie_ahead(void **state)
{
	static const struct
	{
		const char *title;
		const char *kinds;
		int			replayed;	/* records */
		TargetPlace place;
		WalTarget	target;
	}			rows[] = {
		{"a restore point is found", "kp", 1, TARGET_AHEAD, {"noon"}},
		{"another name is not", "kp", 1, TARGET_NOT_FOUND, {"night"}},
		{"other records have no name", "kc.", 1, TARGET_NOT_FOUND, {"noon"}},
		{"replay may stand at a restore point", "kp.", 2, TARGET_AHEAD, {"noon"}},
		{"or may have passed it", "kp.", 3, TARGET_PASSED, {"noon"}},
		{"so may the checkpoint", "pck", 3, TARGET_PASSED, {"noon"}},
		{"its name may come again", "pkp", 2, TARGET_AHEAD, {"noon"}},
		{"a commit is found", "kc", 1, TARGET_AHEAD, {"", 101}},
		{"another transaction's is not", "kc", 1, TARGET_NOT_FOUND, {"", 102}},
		{"replay may have passed a commit", "kc.", 3, TARGET_PASSED, {"", 101}},
		{"so may the checkpoint have", "cck", 3, TARGET_PASSED, {"", 100}},
		{"a checkpoint shows that an older transaction has ended", "k", 1, TARGET_PASSED, {"", 99}},
		{"replay may stand at a commit", "kc", 2, TARGET_AHEAD, {"", 101}},
		{"not if that is to be left out", "kc", 2, TARGET_PASSED, {"", 101,.is_exclusive = true}},
		{"then it has to stand before it", "kc", 1, TARGET_AHEAD, {"", 101,.is_exclusive = true}},
		{"a restore point is never left out", "kp", 2, TARGET_AHEAD, {"noon",.is_exclusive = true}},
		{"other records of a transaction do not end it", "ki.", 3, TARGET_NOT_FOUND, {"", 101}},
		{"a prepared transaction ends with its commit", "kt", 1, TARGET_AHEAD, {"", PREPARED}},
		{"that may have its name", "kT", 1, TARGET_AHEAD, {"", PREPARED}},
		{"another prepared transaction is not found", "ktT", 1, TARGET_NOT_FOUND, {"", PREPARED + 1}},
		{"replay may have passed that commit too", "kT.", 3, TARGET_PASSED, {"", PREPARED}},
		{"a position that is left out must not be replayed", "k.", 2, TARGET_PASSED, {"", 0, AT(1), 0, true}},
		{"nor a commit at a time that is left out", "kcc", 2, TARGET_PASSED, {SECOND(10), true}},
		{"a position is found", "k.", 1, TARGET_AHEAD, {"", 0, AT(1)}},
		{"a later one is not", "k.", 1, TARGET_NOT_FOUND, {"", 0, AT(1) + 1}},
		{"replay may stand at a position", ".k", 2, TARGET_AHEAD, {"", 0, AT(0) + 1}},
		{"a position before the last checkpoint has passed", ".k", 2, TARGET_PASSED, {"", 0, AT(0)}},
		{"so has one before a backup without WAL", "", 0, TARGET_PASSED, {"", 0, AT(0) - 1}},
		{"a time before a commit is found", "kcc", 2, TARGET_AHEAD, {SECOND(10)}},
		{"the time of the last commit is not", "kcc", 2, TARGET_NOT_FOUND, {SECOND(20)}},
		{"a time before a replayed commit has passed", "kcc", 2, TARGET_PASSED, {SECOND(9)}},
		{"also if a checkpoint has followed", "cc.kc", 4, TARGET_PASSED, {SECOND(9)}},
		{"a checkpoint alone passes no time", "cc.kc", 4, TARGET_AHEAD, {SECOND(10)}},
		{"an earlier checkpoint shows that too", ".k.kc", 4, TARGET_AHEAD, {SECOND(10)}},
		{"before that, commits may be gone", ".k.kc", 4, TARGET_MAYBE_PASSED, {SECOND(9)}},
		{"a backup without WAL goes by its control file", "", 0, TARGET_MAYBE_PASSED, {SECOND(-1)}},
		{"and may reach a later time", "", 0, TARGET_NOT_FOUND, {SECOND(0)}}
	};
	char	   *directory = mkdtemp(psprintf("%s/forked_wal.XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp"));

	assert_non_null(directory);
	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		int			last = strchr(rows[i].kinds, 'k') ? (int) (strrchr(rows[i].kinds, 'k') - rows[i].kinds) : 0;
		const CtlControl control = {
			.segment_bytes = SEGMENT_BYTES,.checkpoint_timeline = 1,.checkpoint = AT(last),
			.checkpoint_s = WAL_EPOCH_S + 10 * last,.min_recovery_point = AT(rows[i].replayed)
		};

		write_kinds(directory, rows[i].kinds);
		assert_int_equal(ctl_forked_wal_find_target(directory, &control, &rows[i].target), rows[i].place);
	}
	ctl_file_remove(directory);
}

/* The headers that can precede the data of a record without blocks. */
#define SHORT_DATA		{XLR_BLOCK_ID_DATA_SHORT}, 2
#define LONG_DATA		{XLR_BLOCK_ID_DATA_LONG}, 5
#define SUBSCRIBED_DATA	{XLR_BLOCK_ID_ORIGIN, 1, 0, XLR_BLOCK_ID_DATA_SHORT}, 5
#define SUBXACT_DATA	{XLR_BLOCK_ID_TOPLEVEL_XID, 7, 0, 0, 0, XLR_BLOCK_ID_DATA_SHORT}, 7

#define SHUTDOWN		{RM_XLOG_ID, XLOG_CHECKPOINT_SHUTDOWN, 99, SHORT_DATA}
#define COMMIT_AT(second)	{RM_XACT_ID, XLOG_XACT_COMMIT, second, SHORT_DATA}

#define TIMED_BYTES		64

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
	const uint32 length = TIMED_BYTES;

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

	/* A timeline counts only if it has records beyond the earlier one. */
	for (uint32 timeline = 1; timeline <= 2; timeline++)
	{
		const TimedRecord records[3] = {SHUTDOWN, {RM_HEAP_ID, 0, 0, SHORT_DATA, timeline == 2}};

		write_records(directory, 1, records);
		write_records(directory, 2, records);
		assert_int_equal(ctl_forked_wal_ending(directory, &control).timeline, timeline);
		assert_int_equal(ctl_forked_wal_ending(directory, &control).end, FORK + 2 * TIMED_BYTES);
	}
	ctl_file_remove(directory);
}

static void
test_whether_any_record_is_left_to_replay(void **state)
{
	static const struct
	{
		const char *title;
		bool		is_replayed;
		int			needed;		/* the records up to min_recovery_point */
		TimedRecord records[3];
	}			rows[] = {
		{"a standby may have replayed all", true, 2, {SHUTDOWN, COMMIT_AT(5)}},
		{"or have a record left", false, 1, {SHUTDOWN, COMMIT_AT(5)}},
		{"which may be a later shutdown", false, 1, {SHUTDOWN, SHUTDOWN}},
		{"data may need more than pg_wal has", false, 3, {SHUTDOWN, COMMIT_AT(5)}},
		{"even after a shutdown", false, 2, {SHUTDOWN}},
		{"a primary that was shut down has nothing left", true, 0, {SHUTDOWN}},
		{"an online checkpoint does not show that", false, 0, {{RM_XLOG_ID, XLOG_CHECKPOINT_ONLINE, 99, SHORT_DATA}}},
		{"nor does WAL that is missing", false, 0}
	};
	char	   *directory = mkdtemp(psprintf("%s/forked_wal.XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp"));

	assert_non_null(directory);
	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		const CtlControl control = {
			.segment_bytes = SEGMENT_BYTES,.checkpoint_timeline = 1,.checkpoint = FORK,
			.min_recovery_point = FORK + rows[i].needed * TIMED_BYTES
		};

		write_records(directory, 1, rows[i].records);
		assert_int_equal(ctl_forked_wal_ending(directory, &control).is_replayed, rows[i].is_replayed);
	}
	ctl_file_remove(directory);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_only_whole_records_count),
		TABLE_TEST(test_target_has_to_lie_ahead),
		TABLE_TEST(test_only_the_last_record_is_the_end),
		TABLE_TEST(test_whether_any_record_is_left_to_replay)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
