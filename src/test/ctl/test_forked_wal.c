/*-------------------------------------------------------------------------
 *
 * test_forked_wal.c
 *		Unit tests of how "setup" and "recover" read a standby's WAL, with PostgreSQL's own pg_waldump.
 *
 * If this broke, "setup" would overlook commits, or refuse a standby for what an old or a torn record has left, and
 * "recover" would promise after a crash that no commit is lost.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/wait.h>
#include <unistd.h>

#include "access/xact.h"
#include "access/xlog_internal.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/node/forked_wal.h"
#include "catalog/pg_control.h"
#include "common/logging.h"
#include "common/string.h"
#include "port/pg_crc32c.h"
#include "titled_rows.h"

/* The WAL is that of segment 3.  All records but long ones have the same size. */
#define SEGMENT_BYTES	(1024 * 1024)
#define BEGIN			((uint64) 3 * SEGMENT_BYTES)
#define RECORD_BYTES	256
#define LONG_BYTES		(2 * XLOG_BLCKSZ)
#define AT(record)		(BEGIN + SizeOfXLogLongPHD + (record) * RECORD_BYTES)

/* 2000-01-01, from which the times in WAL count, in seconds since 1970. */
#define WAL_EPOCH_S		INT64CONST(946684800)
#define TIME(second)	((WAL_EPOCH_S + (second)) * USECS_PER_SEC)
#define SECOND(n)		"", 0, 0, TIME(n)

#define PREPARED		4711

static CtlLocal local;
static alignas(8)
char		segment[SEGMENT_BYTES];

static int
make_directory(void **state)
{
	FILE	   *output = popen("\"${PG_CONFIG:-pg_config}\" --bindir", "r");

	local.bin_directory = pg_get_line(output, NULL);
	pg_strip_crlf(local.bin_directory);
	local.data_directory = mkdtemp(psprintf("%s/forked_wal.XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp"));
	ctl_directory_make(ctl_local_data_file(&local, XLOGDIR));
	return pclose(output);
}

static int
remove_directory(void **state)
{
	ctl_file_remove(local.data_directory);
	return 0;
}

/* Begins a page, on which so many bytes of a record are left. */
static uint64
begin_page(uint64 offset, uint16 flags, uint32 left)
{
	const XLogLongPageHeaderData header = {
		{XLOG_PAGE_MAGIC, flags, 1, BEGIN + offset, left}, 42, SEGMENT_BYTES, XLOG_BLCKSZ
	};

	memcpy(segment + offset, &header, XLogPageHeaderSize(&header.std));
	return offset + XLogPageHeaderSize(&header.std);
}

/* Makes record N, which is of second 10 * N, and of transaction 100 + N. */
static XLogRecord *
make_record(char kind, int number, uint64 previous)
{
	static const struct
	{
		RmgrId		manager;
		uint8		info;
	}			types[128] = {
		['c'] = {RM_XACT_ID, XLOG_XACT_COMMIT},
		['C'] = {RM_XACT_ID, XLOG_XACT_COMMIT},
		['e'] = {RM_XACT_ID, XLOG_XACT_COMMIT},
		['x'] = {RM_XACT_ID, XLOG_XACT_COMMIT},
		['a'] = {RM_XACT_ID, XLOG_XACT_ABORT},
		['P'] = {RM_XACT_ID, XLOG_XACT_PREPARE},
		['t'] = {RM_XACT_ID, XLOG_XACT_COMMIT_PREPARED | XLOG_XACT_HAS_INFO},
		['T'] = {RM_XACT_ID, XLOG_XACT_ABORT_PREPARED | XLOG_XACT_HAS_INFO},
		['i'] = {RM_XACT_ID, XLOG_XACT_INVALIDATIONS},
		['k'] = {RM_XLOG_ID, XLOG_CHECKPOINT_ONLINE},
		['s'] = {RM_XLOG_ID, XLOG_CHECKPOINT_SHUTDOWN},
		['p'] = {RM_XLOG_ID, XLOG_RESTORE_POINT},
		['n'] = {RM_XLOG_ID, XLOG_RESTORE_POINT},
		['.'] = {RM_HEAP_ID, 0}
	};
	XLogRecord *record = pg_malloc0(LONG_BYTES);
	char	   *body = (char *) record + SizeOfXLogRecord;
	char	   *data = body + SizeOfXLogRecordDataHeaderLong;
	const TimestampTz stamp = kind == 'e' ? 1 : 10 * number * USECS_PER_SEC;
	const uint32 of_prepared[] = {XACT_XINFO_HAS_TWOPHASE, PREPARED};
	const CheckPoint checkpoint = {.oldestActiveXid = 100};
	uint32		length;

	*record = (XLogRecord)
	{
		kind == 'C' ? LONG_BYTES : RECORD_BYTES, 100 + number, previous, types[(int) kind].info,
			types[(int) kind].manager
	};
	length = record->xl_tot_len - (data - (char *) record);
	body[0] = (char) XLR_BLOCK_ID_DATA_LONG;
	memcpy(body + 1, &length, sizeof(length));
	if (strchr("ks", kind))
		memcpy(data, &checkpoint, sizeof(checkpoint));
	else if (!strchr("iP", kind))
		memcpy(data, &stamp, sizeof(stamp));
	if (strchr("tT", kind))
		memcpy(data + sizeof(stamp), of_prepared, sizeof(of_prepared));
	if (strchr("pn.", kind))
		strcpy(data + sizeof(stamp), kind == 'n' ? "two\nlines" : "noon");
	INIT_CRC32C(record->xl_crc);
	COMP_CRC32C(record->xl_crc, body, record->xl_tot_len - SizeOfXLogRecord);
	COMP_CRC32C(record->xl_crc, record, offsetof(XLogRecord, xl_crc));
	FIN_CRC32C(record->xl_crc);
	record->xl_crc += kind == 'x';
	return record;
}

/*
 * Puts a record for each letter into "segment":
 *
 *	c, C, e, x	a commit: a plain, a long, a very early and a damaged one
 *	a			an abort
 *	P, t, T		PREPARE, and the commit and the abort of PREPARED
 *	i			invalidations
 *	k, s		an online and a shutdown checkpoint, at which no transaction before 100 is running
 *	p, n		the restore point "noon", and one whose name has two lines
 *	.			any other
 */
static void
make_segment(const char *kinds)
{
	uint64		previous = AT(-1);
	uint64		offset;

	memset(segment, 0, sizeof(segment));
	offset = begin_page(0, XLP_LONG_HEADER, 0);
	for (int i = 0; kinds[i] != '\0'; i++)
	{
		XLogRecord *record = make_record(kinds[i], i, previous);

		previous = BEGIN + offset;
		for (uint32 done = 0; done < record->xl_tot_len; done++)
		{
			if (offset % XLOG_BLCKSZ == 0)
				offset = begin_page(offset, XLP_FIRST_IS_CONTRECORD, record->xl_tot_len - done);
			segment[offset++] = ((char *) record)[done];
		}
		pg_free(record);
	}
}

static void
write_segment(uint32 timeline, int number)
{
	FILE	   *file = fopen(ctl_local_data_file(&local, psprintf(XLOGDIR "/%08X%016X", timeline, number)), "w");

	assert_int_equal(fwrite(segment, sizeof(segment), 1, file), 1);
	fclose(file);
}

/* Timeline 1 gets the records before any "|", and timeline 2 all.  Returns a control file for the first record. */
static CtlControl
write_kinds(const char *kinds)
{
	const CtlControl control = {.segment_bytes = SEGMENT_BYTES,.checkpoint_timeline = 1,.checkpoint = AT(0)};
	size_t		length = strcspn(kinds, "|");

	make_segment(pnstrdup(kinds, length));
	write_segment(1, 3);
	make_segment(kinds[length] == '|' ? psprintf("%.*s%s", (int) length, kinds, kinds + length + 1) : "");
	write_segment(2, 3);
	return control;
}

/* The fork is after the first record. */
static void
test_only_whole_records_count(void **state)
{
	static const struct
	{
		const char *title;
		ForkedWal	expected;
		const char *kinds;
		uint64		place;		/* if not 0, this gets another value */
		uint64		value;
	}			rows[] = {
		{"zeroes are the end of WAL", {false}, "c"},
		{"commits are counted", {true, 3}, "kcPta"},
		{"another record is no commit", {true}, "k."},
		{"a recycled file's record is old", {false}, "kc", AT(1) + offsetof(XLogRecord, xl_prev), 8},
		{"a record cannot follow itself", {false}, "kc", AT(1) + offsetof(XLogRecord, xl_prev), AT(1)},
		{"a commit can span pages", {true, 1}, "kC"},
		{"a record that a recycled page has torn does not count", {false}, "kC",
		BEGIN + 2 * XLOG_BLCKSZ + offsetof(XLogPageHeaderData, xlp_pageaddr), XLOG_BLCKSZ},
		{"a wrong checksum is no end of WAL", {true, 0}, "kx"},
		{"commits are counted up to it", {true, 1}, "kcxc"},
		{"damage before the fork is no end", {true, 0}, "xc"},
		{"nor is damage before a later page", {true, 0}, "kC", AT(1), 0}
	};

	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		ForkedWal	wal;

		make_segment(rows[i].kinds);
		if (rows[i].place != 0)
			memcpy(segment + (rows[i].place - BEGIN), &rows[i].value, sizeof(uint64));
		write_segment(1, 3);
		wal = ctl_forked_wal_read(&local, SEGMENT_BYTES, 1, AT(1));
		assert_int_equal(wal.exists, rows[i].expected.exists);
		assert_int_equal(wal.commits, rows[i].expected.commits);
	}

	/* The segment of the fork is lost, or has not been received. */
	assert_true(ctl_forked_wal_read(&local, SEGMENT_BYTES, 1, AT(1) - SEGMENT_BYTES).exists);
	assert_false(ctl_forked_wal_read(&local, SEGMENT_BYTES, 1, AT(1) + SEGMENT_BYTES).exists);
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
		{"or with its abort", "kT", 1, TARGET_AHEAD, {"", PREPARED}},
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
		{"without an earlier commit, later ones may be gone", ".kc", 2, TARGET_MAYBE_PASSED, {SECOND(9)}},
		{"also in the second of the checkpoint", ".kc", 2, TARGET_MAYBE_PASSED, {SECOND(10)}},
		{"but not after that", ".kc", 2, TARGET_AHEAD, {SECOND(11)}},
		{"a commit after a damaged record is out of reach", "kxc", 1, TARGET_NOT_FOUND, {SECOND(11)}},
		{"a backup without WAL goes by its control file", "", 0, TARGET_MAYBE_PASSED, {SECOND(0)}},
		{"and may reach a later time", "", 0, TARGET_NOT_FOUND, {SECOND(1)}},
		{"a position may be on the next timeline", "k|.", 1, TARGET_AHEAD, {"", 0, AT(1)}},
		{"so may a commit", "k|c", 1, TARGET_AHEAD, {"", 101}},
		{"a name with a line break hides no later record", "knp", 1, TARGET_AHEAD, {"noon"}}
	};

	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		int			last = strchr(rows[i].kinds, 'k') ? (int) (strrchr(rows[i].kinds, 'k') - rows[i].kinds) : 0;
		CtlControl	control = write_kinds(rows[i].kinds);

		control.checkpoint = AT(last);
		control.checkpoint_s = WAL_EPOCH_S + 10 * last;
		control.min_recovery_point = AT(rows[i].replayed);
		assert_int_equal(ctl_forked_wal_find_target(&local, &control, &rows[i].target), rows[i].place);
	}
}

static void
test_only_the_last_record_is_the_end(void **state)
{
	static const struct
	{
		const char *title;
		const char *kinds;
		int			valid;		/* records */
		bool		is_shutdown;
		int64		last_second;	/* 0: no transaction has ended */
		bool		is_promoted;
	}			rows[] = {
		{"WAL that is missing shows no shutdown", "", 0, false},
		{"a shutdown checkpoint ends the WAL", "kcs", 3, true, 10},
		{"a shutdown before a commit is an earlier one", "sc", 2, false, 10},
		{"so is one before any other record", "s..", 3, false},
		{"or before a damaged one", "sx", 1, false},
		{"a second shutdown counts again", "scs", 3, true, 10},
		{"an online checkpoint is no shutdown", "k", 1, false},
		{"the next timeline is read too", "s|c", 2, false, 10, true},
		{"it counts only if it has further records", "s.|", 2, false},
		{"the latest time counts, in any order", "kcce", 4, false, 20},
		{"an abort ends a transaction", "ka", 2, false, 10},
		{"so does COMMIT PREPARED", "kt", 2, false, 10},
		{"so does ROLLBACK PREPARED", "kT", 2, false, 10},
		{"PREPARE ends no transaction", "kP", 2, false},
		{"a recovery would end at a wrong checksum", "kcxc", 2, false, 10}
	};

	/* A file that was made in advance does not disturb. */
	memset(segment, 0, sizeof(segment));
	write_segment(1, 4);
	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		const CtlControl control = write_kinds(rows[i].kinds);
		const WalEnding ending = ctl_forked_wal_ending(&local, &control);

		assert_int_equal(ending.end, AT(rows[i].valid));
		assert_int_equal(ending.last_record, rows[i].valid == 0 ? 0 : AT(rows[i].valid - 1));
		assert_int_equal(ending.is_shutdown, rows[i].is_shutdown);
		assert_int_equal(ending.last_transaction_us, rows[i].last_second == 0 ? 0 : TIME(rows[i].last_second));
		assert_int_equal(ending.timeline, 1 + rows[i].is_promoted);
	}
}

static void
test_timeline_may_begin_with_the_next_segment(void **state)
{
	const CtlControl control = write_kinds("kc");
	WalEnding	ending;

	ctl_file_remove(ctl_local_data_file(&local, XLOGDIR "/000000020000000000000003"));
	make_segment("c");
	((XLogPageHeader) segment)->xlp_pageaddr += SEGMENT_BYTES;
	write_segment(2, 4);
	ending = ctl_forked_wal_ending(&local, &control);
	ctl_file_remove(ctl_local_data_file(&local, XLOGDIR "/000000020000000000000004"));

	assert_int_equal(ending.timeline, 2);
	assert_int_equal(ending.last_record, AT(0) + SEGMENT_BYTES);
}

static void
test_whether_any_record_is_left_to_replay(void **state)
{
	static const struct
	{
		const char *title;
		bool		is_replayed;
		int			needed;		/* the records up to min_recovery_point */
		const char *kinds;
	}			rows[] = {
		{"a standby may have replayed all", true, 2, "sc"},
		{"or have a record left", false, 1, "sc"},
		{"which may be a later shutdown", false, 1, "ss"},
		{"data may need more than pg_wal has", false, 3, "sc"},
		{"even after a shutdown", false, 2, "s"},
		{"a primary that was shut down has nothing left", true, 0, "s"},
		{"an online checkpoint does not show that", false, 0, "k"},
		{"nor does WAL that is missing", false, 0, ""}
	};

	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		CtlControl	control = write_kinds(rows[i].kinds);

		control.min_recovery_point = AT(rows[i].needed);
		assert_int_equal(ctl_forked_wal_ending(&local, &control).is_replayed, rows[i].is_replayed);
	}
}

/* Each row has the script that stands for pg_waldump.  $REAL is the real one. */
static void
test_error_is_no_end_of_wal(void **state)
{
	static const struct
	{
		const char *title;
		const char *script;
	}			rows[] = {
		{"the program may fail", "exit 1"},
		{"it may print nothing", "exit 0"},
		{"it may fail during a listing", "\"$REAL\" \"$@\"; exit 1"},
		{"its listing may have an unknown form", "\"$REAL\" \"$@\" | sed s/^rmgr/manager/"}
	};
	const CtlControl control = write_kinds("kc");
	CtlLocal	broken = local;

	broken.bin_directory = local.data_directory;
	setenv("REAL", psprintf("%s/pg_waldump", local.bin_directory), 1);
	for (int i = 0; BEGIN_ROW(rows, i); i++)
	{
		const char *script = psprintf("#!/bin/sh\n%s\n", rows[i].script);
		int			status;

		ctl_file_write_bytes(ctl_local_data_file(&local, "pg_waldump"), script, strlen(script), S_IRWXU);
		assert_true(ctl_forked_wal_read(&broken, SEGMENT_BYTES, 1, AT(1)).exists);
		fflush(NULL);
		if (fork() == 0)
		{
			pg_logging_init("test");
			assert_non_null(freopen(DEVNULL, "w", stderr));
			(void) ctl_forked_wal_ending(&broken, &control);
			_exit(0);
		}
		assert_true(wait(&status) > 0 && WIFEXITED(status));
		assert_int_equal(WEXITSTATUS(status), EXIT_FAILURE);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_only_whole_records_count),
		TABLE_TEST(test_target_has_to_lie_ahead),
		TABLE_TEST(test_only_the_last_record_is_the_end),
		TABLE_TEST(test_timeline_may_begin_with_the_next_segment),
		TABLE_TEST(test_whether_any_record_is_left_to_replay),
		TABLE_TEST(test_error_is_no_end_of_wal)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, make_directory, remove_directory);
}
