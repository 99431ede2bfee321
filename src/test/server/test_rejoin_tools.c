/*-------------------------------------------------------------------------
 *
 * test_rejoin_tools.c
 *		Unit tests of the end of WAL that pg_rewind is given without a replay, and of
 *		the checks that a source or a base backup fits this server.
 *
 * If this broke, pg_rewind would overlook the pages that were changed in WAL that could not
 * be read, and leave them in the data.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/rejoin/rejoin_tools.c"
#include "internals/control_file.h"
#include "wal_fixture.h"

/* Defined here, so that standby_limits.c and what it needs are not linked. */
const char *const standby_limit_names[STANDBY_LIMIT_COUNT];

static void
test_failure_is_not_the_end(void **state)
{
	ControlFileData control = {.state = DB_IN_ARCHIVE_RECOVERY,.checkPoint = PAGE(4)};

	control.checkPointCopy.ThisTimeLineID = 1;
	assert_int_equal(find_end_without_replay(".", &control, 1), PAGE(10));
	for (int fault = 0; fault < WAL_FAULTS; fault++)
	{
		wal_break(8, fault);
		assert_int_equal(find_end_without_replay(".", &control, 1), InvalidXLogRecPtr);
		wal_repair(8);
	}
}

/* Returns the control file of a former primary, for which pg_rewind needs no replay. */
static ControlFileData
former_primary(void)
{
	ControlFileData control = {.state = DB_IN_ARCHIVE_RECOVERY,.checkPoint = PAGE(4)};

	control.pg_control_version = PG_CONTROL_VERSION;
	control.checkPointCopy.ThisTimeLineID = 1;
	return control;
}

/* Checks where the WAL is taken to end if one field of a former primary's control file has another value. */
#define ASSERT_END_WITH(field, value, end) \
	do { \
		ControlFileData changed = former_primary(); \
		changed.field = (value); \
		assert_int_equal(find_end_without_replay(".", &changed, 1), end); \
	} while (0)

static void
test_crash_or_another_timeline_needs_replay(void **state)
{
	ASSERT_END_WITH(state, DB_IN_PRODUCTION, InvalidXLogRecPtr);
	ASSERT_END_WITH(checkPointCopy.ThisTimeLineID, 2, InvalidXLogRecPtr);
	ASSERT_END_WITH(minRecoveryPointTLI, 1, PAGE(10));
	ASSERT_END_WITH(minRecoveryPointTLI, 2, InvalidXLogRecPtr);
}

static void
test_inconsistent_data_needs_replay(void **state)
{
	ASSERT_END_WITH(backupStartPoint, PAGE(4), InvalidXLogRecPtr);
	ASSERT_END_WITH(backupEndRequired, true, InvalidXLogRecPtr);
	ASSERT_END_WITH(minRecoveryPoint, PAGE(10) + 1, InvalidXLogRecPtr);
	ASSERT_END_WITH(minRecoveryPoint, PAGE(10), PAGE(10));
	files_write(BACKUP_LABEL_FILE, "");
	ASSERT_END_WITH(minRecoveryPoint, PAGE(10), InvalidXLogRecPtr);
}

static void
test_wal_that_ends_at_the_fork_needs_replay(void **state)
{
	ControlFileData control = former_primary();
	bool		is_sound;

	files_write_control(1, 0);
	assert_false(close_without_replay(".", &control, 1, PAGE(10)));
	assert_int_equal(get_controlfile(".", &is_sound)->minRecoveryPoint, InvalidXLogRecPtr);
	assert_true(close_without_replay(".", &control, 1, PAGE(10) - 1));
	assert_int_equal(get_controlfile(".", &is_sound)->minRecoveryPoint, PAGE(10));
	assert_int_equal(get_controlfile(".", &is_sound)->state, DB_SHUTDOWNED_IN_RECOVERY);
}

/* Returns the position that replay has to reach after pg_rewind has asked for the given one. */
static XLogRecPtr
awaited_after_rewind(XLogRecPtr position)
{
	ControlFileData control = former_primary();
	bool		is_sound;

	control.minRecoveryPoint = position;
	files_write(XLOG_CONTROL_FILE, "");
	update_controlfile(".", &control, false);
	await_last_record_only(".");
	return get_controlfile(".", &is_sound)->minRecoveryPoint;
}

static void
test_rewound_data_does_not_wait_for_a_page_header(void **state)
{
	assert_int_equal(awaited_after_rewind(PAGE(8) + SizeOfXLogLongPHD), PAGE(8));
	assert_int_equal(awaited_after_rewind(PAGE(9) + SizeOfXLogShortPHD), PAGE(9));
	assert_int_equal(awaited_after_rewind(PAGE(9) + SizeOfXLogLongPHD), PAGE(9) + SizeOfXLogLongPHD);
}

static int	own_buffers;
static char *command_line;

char	   *ConfigFileName = "postgresql.conf";

const char *
GetConfigOption(const char *name, bool missing_ok, bool restrict_privileged)
{
	return name != NULL && strcmp(name, "shared_buffers") == 0 ? psprintf("%d", own_buffers) : "0";
}

void
program_add(Program *program, const char *argument)
{
	program->context = command_line = psprintf("%s %s", (char *) program->context, argument);
}

static void
test_replay_takes_little_shared_memory(void **state)
{
	const char *rest = "--wal_buffers=-1 --min_dynamic_shared_memory=0 --shared_memory_type=mmap --huge_pages=off";
	const int	buffers[][2] = {{100, 100}, {1 << 22, 16384}};

	for (int i = 0; i < lengthof(buffers); i++)
	{
		Program		postgres = {.context = ""};

		own_buffers = buffers[i][0];
		limit_shared_memory(&postgres);
		assert_string_equal(postgres.context, psprintf(" --shared_buffers=%d %s", buffers[i][1], rest));
	}
}

/* The next program prints these lines, and fails if the last is an error. */
static const char *const *program_lines;

void
program_begin(Program *program, const char *name)
{
	memset(program, 0, sizeof(*program));
	program->name = name;
	program->context = "";
}

bool
program_run(Program *program)
{
	const char *last = "";

	for (const char *const *line = program_lines; *line != NULL; line++)
		program->take_line(program, last = *line);
	return strstr(last, ": error: ") == NULL;
}

int
rejoin_source_timeout_s(const RejoinSource *source)
{
	return 1;
}

void
leftovers_remove(const char *directory)
{
}

void
wal_files_start_writeback(void)
{
}

void
rejoin_files_sync_copy(void)
{
}

char *
rejoin_files_copy_of_wal(void)
{
	return XLOGDIR;
}

bool
file_modes_adjust(const char *directory)
{
	return true;
}

Client
rejoin_source_watch(const RejoinSource *primary)
{
	abort();
}

bool
rejoin_source_is_alive(Client *session)
{
	abort();
}

char *
client_close(Client *client)
{
	abort();
}

static void
write_control(const char *directory, ControlFileData *control)
{
	(void) mkdir(directory, 0700);
	(void) mkdir(psprintf("%s/global", directory), 0700);
	files_write(psprintf("%s/" XLOG_CONTROL_FILE, directory), "");
	update_controlfile(directory, control, false);
}

static void
test_replay_is_left_out_only_if_it_is_needless(void **state)
{
	static const char *const failure[] = {"postgres: error: of the replay", NULL};
	static const struct
	{
		DBState		state;
		bool		is_replayed;
	}			cases[] = {
		{DB_SHUTDOWNED, false}, {DB_SHUTDOWNED_IN_RECOVERY, false}, {DB_IN_ARCHIVE_RECOVERY, false},
		{DB_IN_PRODUCTION, true}, {DB_IN_CRASH_RECOVERY, true}, {DB_SHUTDOWNING, true}
	};

	program_lines = failure;
	for (int i = 0; i < lengthof(cases); i++)
	{
		ControlFileData control = former_primary();

		control.state = cases[i].state;
		write_control("old", &control);
		assert_int_equal(rejoin_tools_recover("old", 1, PAGE(6)) != NULL, cases[i].is_replayed);
	}

	/*
	 * The replay works on the data that is set aside, and keeps the WAL that
	 * pg_rewind needs.
	 */
	assert_non_null(strstr(command_line, psprintf(" data_directory=%s/old ", DataDir)));
	assert_non_null(strstr(command_line, " wal_keep_size=1TB "));
	assert_non_null(strstr(command_line, " --huge_pages=off "));
}

static void
test_outcome_of_a_rewind(void **state)
{
	static const struct
	{
		const char *lines[3];
		bool		has_label;
		bool		has_failed;
		bool		is_untouched;
		bool		is_busy;
	}			cases[] = {
		{{REWIND_BEGINS},.has_label = true},
		{{"pg_rewind: no rewind required"},.has_failed = true},
		{{REWIND_BEGINS, "pg_rewind: error: of a file"},.has_label = true,.has_failed = true},
		{{"pg_rewind: error: of a file"},.has_failed = true,.is_untouched = true},
		{{REWIND_LOGIN_FAILS},.has_failed = true,.is_untouched = true,.is_busy = true}
	};
	ControlFileData control = former_primary();

	control.minRecoveryPoint = PAGE(9) + 100;
	write_control("old", &control);
	for (int i = 0; i < lengthof(cases); i++)
	{
		RejoinSource source = {.conninfo = ""};
		bool		is_untouched;

		program_lines = cases[i].lines;
		(void) unlink("old/" BACKUP_LABEL_FILE);
		if (cases[i].has_label)
			files_write("old/" BACKUP_LABEL_FILE, "");
		assert_int_equal(rejoin_tools_rewind("old", &source, &is_untouched) != NULL, cases[i].has_failed);
		assert_int_equal(is_untouched, cases[i].is_untouched);
		assert_int_equal(source.is_busy, cases[i].is_busy);
	}
}

static void
test_outcome_of_a_copy(void **state)
{
	static const char *const none[] = {NULL};
	static const char *const failure[] = {"pg_basebackup: error: of a file", NULL};
	ControlFileData control = former_primary();
	RejoinCopy	copy = {.command = {.arguments = (const char **) none,.login.service_file = "service"}};

	files_write_control(1, 0);
	write_control(REJOIN_COPY, &control);
	program_lines = failure;
	assert_non_null(rejoin_tools_copy(&copy));
	program_lines = none;
	assert_null(rejoin_tools_copy(&copy));

	/* The history is that of the latest timeline, and has to be sound. */
	files_write_history(2, "damaged\n");
	control.minRecoveryPointTLI = 2;
	write_control(REJOIN_COPY, &control);
	assert_non_null(rejoin_tools_copy(&copy));
	files_write_history(2, "1\t0/8000\n");
	assert_null(rejoin_tools_copy(&copy));
	assert_int_equal(wal_history_timeline(copy.history), 2);

	control.system_identifier++;
	write_control(REJOIN_COPY, &control);
	assert_non_null(rejoin_tools_copy(&copy));
}

static void
test_source_must_have_the_same_format(void **state)
{
	ControlFileData own = former_primary();
	ControlFileData source = own;

	source.checkPoint++;
	assert_null(control_file_compare_format(&own, &source));
	source.loblksize++;
	assert_string_equal(control_file_compare_format(&own, &source), "the size of chunks of large objects");
	source.data_checksum_version++;
	assert_string_equal(control_file_compare_format(&own, &source), "the use of data checksums");
	source.catalog_version_no++;
	assert_string_equal(control_file_compare_format(&own, &source), "the catalog version");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_failure_is_not_the_end),
		TEST(test_crash_or_another_timeline_needs_replay),
		TEST(test_inconsistent_data_needs_replay),
		TEST(test_wal_that_ends_at_the_fork_needs_replay),
		TEST(test_rewound_data_does_not_wait_for_a_page_header),
		TEST(test_replay_is_left_out_only_if_it_is_needless),
		TEST(test_outcome_of_a_rewind),
		TEST(test_outcome_of_a_copy),
		TEST(test_replay_takes_little_shared_memory),
		TEST(test_source_must_have_the_same_format),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
