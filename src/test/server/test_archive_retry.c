/*-------------------------------------------------------------------------
 *
 * test_archive_retry.c
 *		Unit tests of what is done when the archive refuses a file.
 *
 * If this broke, no WAL would be archived any more, or a file that the archive
 * lacks would be taken for archived.
 *
 * The test is the failover worker, on timeline 7.  restore_command is run by a real
 * shell.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "access/xlogrecovery.h"
#include "internals/compat.h"
#include "error_fixture.h"
#include "failover/fetch/archive_restore.h"
#include "failover/archive/archive_retry.h"
#include "files_fixture.h"
#include "pgstat.h"
#include "postmaster/pgarch.h"
#include "shared_fixture.h"
#include "storage/pg_shmem.h"
#include "storage/proc.h"
#include "utils/guc_tables.h"
#include "utils/ps_status.h"
#include "utils/timestamp.h"

#define TIMELINE	7
#define INHERITED	"000000050000000000000003"
#define OWN			"000000070000000000000009"
#define UNUSED		"00000006.history"
#define COMMENT		"# pg_leader: no database followed a leader of term 6\n"
#define HISTORY		"5\t0/3000000\treal\n"

static char restore_command[] = "cp archive/%f %p 2>/dev/null";
static char none[] = "";
static char example[] = "test ! -f archive/%f && cp %p archive/%f";
static PgStat_ArchiverStats archiver;
static struct config_string setting = {.gen.name = "restore_command",.gen.vartype = PGC_STRING};
static struct config_generic *settings[] = {&setting.gen};
static const char *problem;

/* What archive_retry.c and its child need of the server. */
char	   *recoveryRestoreCommand;
char	   *XLogArchiveCommand;
char	   *XLogArchiveLibrary;
PGPROC	   *MyProc;
emit_log_hook_type emit_log_hook;
int			wal_segment_size = 1024 * 1024;
MemoryContext TopMemoryContext;
TimestampTz PgReloadTime;

#if PG_VERSION_NUM >= 160000
struct config_generic **
get_guc_variables(int *count)
{
	*count = lengthof(settings);
	return settings;
}
#else
struct config_generic **
get_guc_variables(void)
{
	return settings;
}

int
GetNumConfigOptions(void)
{
	return lengthof(settings);
}
#endif

void *
MemoryContextAllocZero(MemoryContext context, Size size)
{
	return palloc0(size);
}

static bool
is_done(const char *name)
{
	return files_exist(status_path(name, ".done"));
}

bool
XLogArchiveIsBusy(const char *xlog)
{
	return !is_done(xlog) && files_exist(psprintf(XLOGDIR "/%s", xlog));
}

bool
XLogArchiveIsReadyOrDone(const char *xlog)
{
	return is_done(xlog) || XLogArchiveIsReady(xlog);
}

void
PgArchForceDirScan(void)
{
}

void
pgstat_clear_snapshot(void)
{
}

PgStat_ArchiverStats *
pgstat_fetch_stat_archiver(void)
{
	return &archiver;
}

void
PgArchWakeup(void)
{
}

void
on_exit_reset(void)
{
}

void
pgstat_reset_wait_event_storage(void)
{
}

void
PGSharedMemoryDetach(void)
{
}

void
init_ps_display(const char *fixed_part)
{
}

/* The worker looks until no answer is awaited. */
static void
watch(void)
{
	siginfo_t	ended;

	do
		problem = archive_retry_step(TIMELINE);
	while (waitid(P_ALL, 0, &ended, WEXITED | WNOWAIT) == 0);
}

static int
set_up(void **state)
{
	files_begin();
	shared_fixture_begin();
	assert_int_equal(mkdir("archive", 0700), 0);
	recoveryRestoreCommand = restore_command;
	XLogArchiveCommand = XLogArchiveLibrary = none;
	setting.variable = &recoveryRestoreCommand;
	archive_restore_install();
	memset(&archiver, 0, sizeof(archiver));
	PgReloadTime++;
	watch();
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	files_end();
	return 0;
}

static void
add_file(const char *name, const char *text)
{
	files_write(psprintf(XLOGDIR "/%s", name), text);
	archive_retry_offer(name);
}

/* The archiver tries that file, and fails. */
static void
refuse(const char *name)
{
	assert_true(XLogArchiveIsReady(name));
	archiver.failed_count++;
	strlcpy(archiver.last_failed_wal, name, sizeof(archiver.last_failed_wal));
	watch();
}

static void
accept_file(const char *name)
{
	archiver.archived_count++;
	strlcpy(archiver.last_archived_wal, name, sizeof(archiver.last_archived_wal));
	watch();
}

static void
let_minute_pass(void)
{
	now_ns += 60 * CLOCK_NS_PER_S;
	watch();
}

static void
test_recovery_sees_no_command(void **state)
{
	assert_string_equal(recoveryRestoreCommand, "");
	assert_string_equal(*setting.variable, restore_command);
}

static void
test_equal_file_is_archived(void **state)
{
	files_write("archive/" INHERITED, "records");
	add_file(INHERITED, "records");
	refuse(INHERITED);
	assert_true(is_done(INHERITED));
	assert_false(files_exist(XLOGDIR "/pg_leader.found"));
}

static void
test_comment_waits_until_foreign_file_is_gone(void **state)
{
	files_write("archive/" UNUSED, HISTORY);
	add_file(UNUSED, COMMENT);
	refuse(UNUSED);
	for (int i = 0; i < 10; i++)
	{
		accept_file(OWN);
		let_minute_pass();
		assert_false(XLogArchiveIsReadyOrDone(UNUSED));
		assert_non_null(strstr(problem, "has another server's file \"" UNUSED "\": move"));
	}
	assert_int_equal(unlink("archive/" UNUSED), 0);
	let_minute_pass();
	assert_true(XLogArchiveIsReady(UNUSED));
}

/* A nearly full archive does this, too. */
static void
test_nothing_is_assumed(void **state)
{
	static const char *const names[] = {INHERITED, INHERITED ".partial", UNUSED};

	*setting.variable = none;
	for (int n = 0; n < lengthof(names); n++)
	{
		add_file(names[n], HISTORY);
		for (int i = 0; i < 10; i++)
		{
			refuse(names[n]);
			assert_false(XLogArchiveIsReadyOrDone(names[n]));
			accept_file(OWN);
			let_minute_pass();
			assert_non_null(strstr(problem, names[n]));
			assert_non_null(strstr(problem, "set restore_command"));
			assert_true(strlen(problem) < SHARED_NOTE_SIZE - strlen(".00000028.backup"));
		}
		XLogArchiveForceDone(names[n]);
		watch();
		assert_string_equal(problem, "");
	}
}

static void
test_restore_command_settles_it_later(void **state)
{
	*setting.variable = none;
	files_write("archive/" INHERITED, "records");
	add_file(INHERITED, "records");
	refuse(INHERITED);
	assert_false(is_done(INHERITED));
	*setting.variable = restore_command;
	PgReloadTime++;
	watch();
	assert_true(is_done(INHERITED));
}

/* The archive of PostgreSQL's example can be read without restore_command, and the same evidence is demanded. */
static void
test_example_needs_no_restore_command(void **state)
{
	*setting.variable = none;
	XLogArchiveCommand = example;
	add_file(INHERITED, "records");
	refuse(INHERITED);
	let_minute_pass();
	assert_non_null(strstr(problem, "has no readable file of that name"));

	files_write("archive/" INHERITED, "red");
	refuse(INHERITED);
	assert_non_null(strstr(problem, "different file \"" INHERITED));
	assert_false(is_done(INHERITED));

	files_write("archive/" INHERITED, "records");
	let_minute_pass();
	assert_true(is_done(INHERITED));
	assert_string_equal(problem, "");
}

/* Returns whether a file counts as archived after the archive, which has that text under its name, refuses it. */
static bool
is_settled(const char *name, const char *own, const char *archived)
{
	files_write(psprintf("archive/%s", name), archived);
	add_file(name, own);
	refuse(name);
	return is_done(name);
}

/* A crash has ended the "cp" of the example.  Only an equal file counts as archived, so the copy is then whole. */
static void
test_partial_copy_is_completed(void **state)
{
	XLogArchiveCommand = example;
	assert_true(is_settled("000000050000000000000001", "records", "rec"));
	*setting.variable = none;
	assert_true(is_settled("000000050000000000000002", "records", "rec"));
	assert_true(is_settled("000000050000000000000003", "records", ""));
	assert_true(is_settled("00000005.history", HISTORY, ""));
	assert_false(is_settled("000000050000000000000004", "records", "records of another server"));
	assert_false(is_settled("00000006.history", "4\t0/2000000\treal\n" HISTORY, "4\t0/2000000\treal\n"));
}

/* Timelines 2 to 7 wait for the archiver, and the archive has them all, but with that text for timeline 5. */
static void
refuse_first_of_run(const char *fifth)
{
	for (int timeline = 2; timeline <= TIMELINE; timeline++)
	{
		const char *name = psprintf("%08X.history", timeline);
		const char *archived = timeline == 5 ? fifth : HISTORY;

		if (archived != NULL)
			files_write(psprintf("archive/%s", name), archived);
		add_file(name, HISTORY);
	}
	refuse("00000002.history");
	assert_true(is_done("00000002.history") && is_done("00000003.history") && is_done("00000004.history"));
	assert_false(archive_retry_is_in_run());
	assert_string_equal(problem, "");
}

/* After a crash loop, WAL would wait while the archiver fails on each of them. */
static void
test_run_of_history_files_needs_one_refusal(void **state)
{
	refuse_first_of_run(HISTORY);
	assert_true(is_done("00000005.history") && is_done("00000006.history"));
	assert_true(XLogArchiveIsReady("00000007.history"));
}

static void
test_run_ends_at_missing_file(void **state)
{
	refuse_first_of_run(NULL);
	assert_true(XLogArchiveIsReady("00000005.history") && XLogArchiveIsReady("00000006.history"));
}

static void
test_run_ends_at_different_file(void **state)
{
	refuse_first_of_run("foreign");
	assert_true(XLogArchiveIsReady("00000005.history") && XLogArchiveIsReady("00000006.history"));
}

static void
test_run_includes_comments(void **state)
{
	files_write("archive/00000002.history", HISTORY);
	add_file("00000002.history", HISTORY);
	files_write(XLOGDIR "/00000003.history", COMMENT);
	files_write(XLOGDIR "/" UNUSED, COMMENT);
	files_write("archive/" UNUSED, COMMENT);
	refuse("00000002.history");
	assert_false(XLogArchiveIsReadyOrDone("00000003.history"));
	assert_true(is_done(UNUSED));
}

static void
test_command_says_nothing_of_a_library(void **state)
{
	static char library[] = "basic_archive";

	*setting.variable = none;
	XLogArchiveCommand = example;
	XLogArchiveLibrary = library;
	files_write("archive/" INHERITED, "records");
	add_file(INHERITED, "records");
	refuse(INHERITED);
	assert_false(is_done(INHERITED));
}

#define MANY		20

static const char *
one_of_many(int i)
{
	static char name[MAXFNAMELEN];

	XLogFileName(name, 5, i + 1, wal_segment_size);
	return name;
}

static void
defer_many(void)
{
	*setting.variable = none;
	for (int i = 0; i < MANY; i++)
	{
		add_file(one_of_many(i), "records");
		refuse(one_of_many(i));
	}
}

static int
count_offered(void)
{
	int			count = 0;

	for (int i = 0; i < MANY; i++)
		count += XLogArchiveIsReady(one_of_many(i));
	return count;
}

/* The archiver takes the oldest file first, and would never get to a new one. */
static void
test_deferred_files_alternate(void **state)
{
	defer_many();
	accept_file(OWN);
	for (int i = 0; i < MANY; i++)
		refuse(one_of_many(i));
	for (int i = 0; i < 2 * MANY; i++)
	{
		accept_file(OWN);
		let_minute_pass();
		watch();
		assert_int_equal(count_offered(), 1);
		refuse(one_of_many(i % MANY));
	}

	/* A checkpoint. */
	for (int i = 0; i < MANY; i++)
		XLogArchiveNotify(one_of_many(i));
	refuse(one_of_many(0));
	assert_int_equal(count_offered(), 0);

	/* When there is room again, one follows the other. */
	let_minute_pass();
	assert_true(XLogArchiveIsReady(one_of_many(1)));
	XLogArchiveForceDone(one_of_many(1));
	watch();
	assert_true(XLogArchiveIsReady(one_of_many(2)));
}

/* A primary has died while it copied the file. */
static void
test_shorter_file_is_reported(void **state)
{
	files_write("archive/" INHERITED, "rec");
	add_file(INHERITED, "records");
	refuse(INHERITED);
	assert_false(XLogArchiveIsReadyOrDone(INHERITED));
	assert_non_null(strstr(problem, "different file \"" INHERITED));
}

static void
test_missing_file_is_never_given_up(void **state)
{
	add_file(INHERITED, "records");
	for (int i = 0; i < 10; i++)
	{
		refuse(INHERITED);
		accept_file(OWN);
		let_minute_pass();
	}
	assert_false(is_done(INHERITED));
	assert_non_null(strstr(problem, "restore_command does not find it"));
}

static void
test_end_of_an_outage(void **state)
{
	defer_many();
	assert_int_equal(count_offered(), 0);
	accept_file(OWN);
	assert_int_equal(count_offered(), MANY);
}

static void
test_own_segment_is_not_deferred(void **state)
{
	files_write("archive/" OWN, "records");
	add_file(OWN, "records");
	refuse(OWN);
	assert_true(XLogArchiveIsReady(OWN));
}

static void
test_own_segment_is_reported(void **state)
{
	add_file(OWN, "records");
	refuse(OWN);
	assert_string_equal(problem, "");
	let_minute_pass();
	refuse(OWN);
	assert_non_null(strstr(problem, "refuses file \"" OWN));
	assert_non_null(strstr(problem, "WAL waits behind it: the server log has the error"));
	assert_null(strstr(problem, "out of the archive"));
	assert_true(strlen(problem) < SHARED_NOTE_SIZE - strlen(".00000028.backup"));
	XLogArchiveForceDone(OWN);
	watch();
	assert_string_equal(problem, "");
}

/* Segments that passed it would mix with those of the other server. */
static void
test_foreign_history_is_reported(void **state)
{
	*setting.variable = none;
	files_write("archive/00000007.history", "foreign");
	add_file("00000007.history", HISTORY);
	refuse("00000007.history");
	assert_non_null(strstr(problem, "set restore_command"));
	assert_null(strstr(problem, "out of the archive"));
	*setting.variable = restore_command;
	refuse("00000007.history");
	assert_non_null(strstr(problem, "has another server's file \"00000007.history\": move"));
	assert_true(XLogArchiveIsReady("00000007.history"));
	XLogArchiveForceDone("00000007.history");
	watch();
	assert_string_equal(problem, "");
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_recovery_sees_no_command),
		TEST(test_equal_file_is_archived),
		TEST(test_comment_waits_until_foreign_file_is_gone),
		TEST(test_nothing_is_assumed),
		TEST(test_restore_command_settles_it_later),
		TEST(test_example_needs_no_restore_command),
		TEST(test_partial_copy_is_completed),
		TEST(test_run_of_history_files_needs_one_refusal),
		TEST(test_run_ends_at_missing_file),
		TEST(test_run_ends_at_different_file),
		TEST(test_run_includes_comments),
		TEST(test_command_says_nothing_of_a_library),
		TEST(test_deferred_files_alternate),
		TEST(test_shorter_file_is_reported),
		TEST(test_missing_file_is_never_given_up),
		TEST(test_end_of_an_outage),
		TEST(test_own_segment_is_not_deferred),
		TEST(test_own_segment_is_reported),
		TEST(test_foreign_history_is_reported),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
