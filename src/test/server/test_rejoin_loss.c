/*-------------------------------------------------------------------------
 *
 * test_rejoin_loss.c
 *		Unit tests of what a server would lose with another server's history.
 *
 * If this broke, a rejoin would discard acknowledged commits, or a node would refuse to
 * rejoin after an ordinary failover.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "failover/data/outside_loss.h"
#include "failover/wal/progress.h"
#include "failover/rejoin/rejoin_loss.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_scan.h"
#include "failover/wal/timelines.h"
#include "files_fixture.h"

/* This server's timeline 3 began at 0x100.  Each record has 0x100 bytes. */
#define OWN_TIMELINE	3
#define OWN_HISTORY		"1\t0/100\tno recovery target specified\n"
#define RECORD			0x100

int			wal_segment_size = RECORD;

static RaftPosition committed;
static XLogRecPtr readable_from;
static XLogRecPtr readable_to;
static XLogRecPtr commit_end;	/* of the only commit */
static XLogRecPtr shutdown_end; /* of the only shutdown checkpoint */
static bool is_foreign;
static bool has_failing_file;	/* at readable_to, instead of the end of WAL */

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

RaftPosition
progress_read_committed(void)
{
	return committed;
}

WalScan
wal_scan_records(List *history, XLogRecPtr from, XLogRecPtr to)
{
	WalScan		scan = {.end = from};

	while (from >= readable_from && scan.end < to && scan.end + RECORD <= readable_to)
	{
		scan.end += RECORD;
		scan.commits += scan.end == commit_end && scan.end <= to;
		if (scan.end == shutdown_end)
			scan.shutdown_end = scan.end;
	}
	scan.has_failed = has_failing_file && scan.end < to;
	return scan;
}

static int
set_up(void **state)
{
	files_begin();
	files_write_control(OWN_TIMELINE, 0);
	files_write_history(OWN_TIMELINE, OWN_HISTORY);
	committed.timeline = OWN_TIMELINE;
	committed.lsn = 0x800;
	readable_from = RECORD;
	readable_to = 0x900;
	commit_end = 0x600;
	shutdown_end = InvalidXLogRecPtr;
	is_foreign = false;
	has_failing_file = false;
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

static RejoinLoss
assess(TimeLineID timeline, const char *text)
{
	List	   *other = wal_history_parse(timeline, text);
	RejoinLoss	loss;

	assert_non_null(other);
	rejoin_loss_assess(OWN_TIMELINE, is_foreign, other, &loss);
	return loss;
}

static void
test_acknowledged_commit_beyond_the_fork(void **state)
{
	RejoinLoss	loss = assess(5, "1\t0/100\tx\n\n# comment\n3\t0/500\tx\n");

	assert_int_equal(loss.fork, 0x500);
	assert_int_equal(loss.acknowledged, 1);
	assert_true(loss.is_acknowledged && loss.has_own_wal && !loss.is_fork_unknown);
	assert_false(assess(5, OWN_HISTORY "3\t0/600\n").is_acknowledged);
}

static void
test_unacknowledged_commit_is_only_saved(void **state)
{
	RejoinLoss	loss;

	committed.lsn = 0x500;
	loss = assess(5, OWN_HISTORY "3\t0/500\n");
	assert_true(loss.has_own_wal && !loss.is_acknowledged);
	memset(&committed, 0, sizeof(committed));
	assert_false(assess(5, OWN_HISTORY "3\t0/500\n").is_acknowledged);
}

static void
test_torn_record_is_no_loss(void **state)
{
	RejoinLoss	loss;

	/* A quorum had half of the commit record, and this node all of it. */
	committed.lsn = 0x580;
	assert_false(assess(5, OWN_HISTORY "3\t0/500\n").is_acknowledged);

	/* Or only that half. */
	readable_to = 0x580;
	loss = assess(5, OWN_HISTORY "3\t0/500\n");
	assert_false(loss.is_acknowledged || loss.has_own_wal);
}

static void
test_unreadable_wal_may_hold_commits(void **state)
{
	ControlFileData control = {.checkPoint = 0x800};
	RejoinLoss	loss;

	readable_to = 0x500;
	loss = assess(5, OWN_HISTORY "3\t0/400\n");
	assert_true(loss.is_acknowledged);
	assert_int_equal(loss.acknowledged, 0);

	/* The segment of the fork has been removed. */
	readable_from = 0x700;
	readable_to = 0x900;
	update_controlfile(DataDir, &control, false);
	assert_true(assess(5, OWN_HISTORY "3\t0/400\n").is_acknowledged);
}

/* The WAL at the fork is gone.  A checkpoint is given by its beginning, but minRecoveryPoint is an end. */
static void
test_control_file_shows_wal_beyond_the_fork(void **state)
{
	static const XLogRecPtr cases[][3] = {{0x3FF, 0x400, false}, {0x400, 0, true}, {0x3FF, 0x401, true}};

	readable_from = 0x700;
	for (int i = 0; i < lengthof(cases); i++)
	{
		ControlFileData control = {.checkPoint = cases[i][0],.minRecoveryPoint = cases[i][1]};

		update_controlfile(DataDir, &control, false);
		assert_int_equal(assess(5, OWN_HISTORY "3\t0/400\n").is_acknowledged, cases[i][2]);
	}
}

static void
test_failed_read_at_the_fork_is_not_the_end(void **state)
{
	RejoinLoss	loss;

	readable_to = 0x500;
	assert_false(assess(5, OWN_HISTORY "3\t0/500\n").has_own_wal);
	has_failing_file = true;
	loss = assess(5, OWN_HISTORY "3\t0/500\n");
	assert_true(loss.has_own_wal && loss.is_acknowledged);

	/* What no quorum is known to have had is only saved. */
	committed.lsn = 0x500;
	loss = assess(5, OWN_HISTORY "3\t0/500\n");
	assert_true(loss.has_own_wal && !loss.is_acknowledged);
}

static void
test_same_number_is_not_same_timeline(void **state)
{
	assert_int_equal(assess(3, "1\t0/200\n").fork, 0x100);
	assert_true(assess(3, "1\t0/200\n").is_acknowledged);
	assert_true(assess(5, "1\t0/200\n3\t0/900\n").is_acknowledged);
	assert_true(assess(5, "1\t0/100\n2\t0/100\n3\t0/900\n").is_acknowledged);
	assert_false(assess(3, OWN_HISTORY).has_own_wal);
}

static void
test_foreign_commits_are_not_a_quorums(void **state)
{
	RejoinLoss	loss;

	/* The recorded position is on the leader's timeline 3. */
	is_foreign = true;
	loss = assess(3, "1\t0/200\n");
	assert_true(loss.has_own_wal && !loss.is_acknowledged && !loss.is_fork_unknown);

	/* Or on timeline 1, beyond where the restored data has left it. */
	committed.timeline = 1;
	assert_false(assess(1, "").is_acknowledged);

	/* Or on one that the data never had. */
	committed.timeline = 2;
	assert_false(assess(2, "1\t0/200\n").is_acknowledged);
}

/* The only commit ends at 0x600, the last checkpoint begins at 0x700, and the WAL ends at 0x900. */
static void
test_what_the_cluster_has_not_written(void **state)
{
	static const struct
	{
		const char *title;
		OutsideLoss expected;
		OriginRecord record;
		XLogRecPtr	fork;		/* 0: the histories are equal */
		XLogRecPtr	shutdown_end;
		XLogRecPtr	removed_to;
		bool		lacks_commit;
		bool		has_failing_file;
	}			rows[] = {
		{"no record", {.is_unclaimed = true}},
		{"an ordinary failover", {0}, {3},.fork = 0x500},
		{"a restored backup", {0}, {3,.origin = ORIGIN_COPY},.fork = 0x500,.removed_to = 0x700},
		{"adopted with the commit", {.commits = 1}, {3,.adopted_end = 0x600},.fork = 0x500},
		{"adopted before the commit", {0}, {3,.adopted_end = 0x500},.fork = 0x400},
		{"adopted at the fork", {0}, {3,.adopted_end = 0x500},.fork = 0x500,.removed_to = 0x700},
		{"adopted, not recovered", {.commits = 1}, {3,.adopted_end = ORIGIN_ALL_WAL},.fork = 0x500},
		{"adopted, WAL removed", {.is_uncertain = true}, {3,.adopted_end = 0x600},.fork = 0x500,.removed_to = 0x700},
		{"adopted, then run alone", {.commits = 1}, {3,.origin = ORIGIN_UNMANAGED,.adopted_end = 0x600},.fork = 0x500},
		{"promoted", {.commits = 1}, {3,.origin = ORIGIN_PROMOTED},.fork = 0x100},
		{"promoted where the leader was", {.commits = 1}, {3,.origin = ORIGIN_TIMELINE}},
		{"promoted, and idle", {0}, {3,.origin = ORIGIN_TIMELINE},.lacks_commit = true},
		{"promoted, WAL removed", {.is_uncertain = true}, {3,.origin = ORIGIN_TIMELINE},.removed_to = 0x700},
		{"a failed read", {.has_failed = true}, {3,.origin = ORIGIN_UNMANAGED},.has_failing_file = true},
		{"run alone", {.commits = 1}, {3,.origin = ORIGIN_UNMANAGED},.shutdown_end = 0x500},
		{"run alone, and idle", {0}, {3,.origin = ORIGIN_UNMANAGED},.shutdown_end = 0x700},
		{"only own WAL removed", {0}, {3,.origin = ORIGIN_UNMANAGED,.own_checkpoint = 0x400},.removed_to = 0x400},
		{"any WAL removed", {.is_uncertain = true}, {3,.origin = ORIGIN_UNMANAGED},.removed_to = 0x400},
		{"promoted later", {.is_uncertain = true}, {3,.origin = ORIGIN_UNMANAGED,.own_checkpoint = ORIGIN_UNTRACEABLE}},
		{"damage in the leader's WAL", {0}, {3,.origin = ORIGIN_MISMATCH,.own_checkpoint = 0x900}},
		{"pg_resetwal", {.is_uncertain = true}, {3,.origin = ORIGIN_RESET}},
		{"an unknown writer", {.is_uncertain = true}, {3,.origin = ORIGIN_MISMATCH}}
	};
	ControlFileData control = {.checkPoint = 0x700};

	update_controlfile(DataDir, &control, false);
	for (int i = 0; i < lengthof(rows); i++)
	{
		RejoinLoss	loss = {wal_history_parse(OWN_TIMELINE, OWN_HISTORY), rows[i].fork ? rows[i].fork : HISTORY_NO_END};
		OutsideLoss found;

		shutdown_end = rows[i].shutdown_end;
		readable_from = rows[i].removed_to;
		commit_end = rows[i].lacks_commit ? InvalidXLogRecPtr : 0x600;
		has_failing_file = rows[i].has_failing_file;
		found = outside_loss_assess(&loss, &rows[i].record);
		if (found.is_unclaimed != rows[i].expected.is_unclaimed || found.commits != rows[i].expected.commits ||
			found.is_uncertain != rows[i].expected.is_uncertain || found.has_failed != rows[i].expected.has_failed)
			fail_msg("%s", rows[i].title);
	}
}

static void
test_two_writers_of_one_timeline(void **state)
{
	RejoinLoss	loss;

	is_foreign = true;
	loss = assess(3, OWN_HISTORY);
	assert_true(loss.has_own_wal && loss.is_fork_unknown && !loss.is_acknowledged);

	/* What it had as a member is still protected. */
	assert_true(assess(5, "1\t0/100\n").is_acknowledged);
}

static void
test_missing_history_is_no_fork(void **state)
{
	assert_int_equal(assess(5, "3\t0/800\n").fork, 0x800);
	assert_int_equal(unlink(XLOGDIR "/00000003.history"), 0);
	assert_int_equal(assess(5, OWN_HISTORY "3\t0/800\n").fork, 0x800);
	assert_true(assess(5, "1\t0/100\n").is_fork_unknown);
}

static void
test_invalid_history(void **state)
{
	assert_null(wal_history_parse(3, "1\tnowhere\n"));
	assert_null(wal_history_parse(3, "1\t0/\n"));
	assert_null(wal_history_parse(3, "1\t0/100000000\n"));
	assert_non_null(wal_history_parse(3, "1\t0/FFFFFFFF\n"));
	assert_null(wal_history_parse(3, "2\t0/1\n1\t0/2\n"));
	assert_null(wal_history_parse(3, "3\t0/1\n"));
	assert_null(wal_history_parse(0, ""));
}

static void
test_segment_of_a_switch_is_the_new_timelines(void **state)
{
	List	   *history = wal_history_parse(3, OWN_HISTORY);

	assert_int_equal(wal_files_timeline(history, 0), 1);
	assert_int_equal(wal_files_timeline(history, 1), 3);
	assert_int_equal(wal_files_timeline(wal_history_parse(3, "1\t0/FF\n"), 0), 3);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_acknowledged_commit_beyond_the_fork),
		TEST(test_unacknowledged_commit_is_only_saved),
		TEST(test_torn_record_is_no_loss),
		TEST(test_unreadable_wal_may_hold_commits),
		TEST(test_control_file_shows_wal_beyond_the_fork),
		TEST(test_failed_read_at_the_fork_is_not_the_end),
		TEST(test_same_number_is_not_same_timeline),
		TEST(test_foreign_commits_are_not_a_quorums),
		TEST(test_what_the_cluster_has_not_written),
		TEST(test_two_writers_of_one_timeline),
		TEST(test_missing_history_is_no_fork),
		TEST(test_invalid_history),
		TEST(test_segment_of_a_switch_is_the_new_timelines),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
