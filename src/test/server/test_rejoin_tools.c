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

#include "common/controldata_utils.h"

/* Whether the last write of a control file was synced. */
static bool is_control_synced;

#define update_controlfile(directory, control, do_sync) \
	update_controlfile(directory, control, is_control_synced = (do_sync))

#include "failover/rejoin/rejoin_tools.c"
#include "internals/control_file.h"
#include "wal_fixture.h"

/* Defined here, so that standby_limits.c and what it needs are not linked. */
const char *const standby_limit_names[STANDBY_LIMIT_COUNT] = {[0] = "first_limit",[STANDBY_LIMIT_COUNT - 1] = "last"};

static void
test_failure_is_not_the_end(void **state)
{
	ControlFileData control = {.state = DB_IN_ARCHIVE_RECOVERY,.checkPoint = PAGE(4)};

	control.checkPointCopy.ThisTimeLineID = 1;
	assert_int_equal(find_end_without_replay(".", &control, 1, 0), PAGE(10));
	for (int fault = 0; fault < WAL_FAULTS; fault++)
	{
		wal_break(8, fault);
		assert_int_equal(find_end_without_replay(".", &control, 1, 0), InvalidXLogRecPtr);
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
		assert_int_equal(find_end_without_replay(".", &changed, 1, 0), end); \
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

/* The data files may lack changes that precede that checkpoint. */
static void
test_later_checkpoint_needs_replay(void **state)
{
	wal_write(8, RM_XLOG_ID, XLOG_CHECKPOINT_ONLINE, 1);
	ASSERT_END_WITH(checkPoint, PAGE(4), InvalidXLogRecPtr);
	ASSERT_END_WITH(checkPoint, PAGE(8), PAGE(10));
}

static void
test_wal_that_ends_at_the_fork_needs_replay(void **state)
{
	ControlFileData control = former_primary();
	bool		is_sound;

	files_write_control(1, 0);
	assert_false(close_without_replay(".", &control, 1, PAGE(10)));
	assert_int_equal(get_controlfile(".", &is_sound)->minRecoveryPoint, InvalidXLogRecPtr);
	is_control_synced = false;
	assert_true(close_without_replay(".", &control, 1, PAGE(10) - 1));
	assert_true(is_control_synced);
	assert_int_equal(get_controlfile(".", &is_sound)->minRecoveryPointTLI, 1);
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
	lower_min_recovery_point(".");
	assert_int_equal(is_control_synced, get_controlfile(".", &is_sound)->minRecoveryPoint != position);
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
	if (name != NULL && strcmp(name, "fsync") == 0)
		return "on";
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

/* The mode that the file "service" had while the last program ran, or 0. */
static mode_t service_mode;

/* After its lines, the next program is idle for this long, if that exceeds its time limit. */
static int	program_idle_s;

static bool is_primary_alive;
static bool is_copy_synced;
static bool can_adjust_modes = true;
static const char *tidied;		/* the last directory that was rid of
								 * leftovers */

/* This is later at each look, so that the primary is asked each time. */
uint64_t
clock_now_ns(void)
{
	static uint64 now_ns;

	return now_ns += WATCH_INTERVAL_NS;
}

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
	struct stat found;

	service_mode = stat("service", &found) == 0 ? found.st_mode & ACCESSPERMS : 0;
	if (program->goes_on != NULL && !program->goes_on(program))
		return false;
	for (const char *const *line = program_lines; *line != NULL; line++)
		program->take_line(program, last = *line);
	program->has_timed_out = program_idle_s > 0 && !program->extends_timeout(program, program_idle_s);
	return !program->has_timed_out && strstr(last, ": error: ") == NULL;
}

bool
rejoin_source_tell_wait(const RejoinSource *source)
{
	return is_primary_alive;
}

int
rejoin_source_timeout_s(const RejoinSource *source)
{
	return 1;
}

void
leftovers_remove(const char *directory)
{
	tidied = directory;
}

void
wal_files_start_writeback(void)
{
}

void
rejoin_files_sync_copy(void)
{
	is_copy_synced = true;
}

char *
rejoin_files_copy_of_wal(void)
{
	return XLOGDIR;
}

bool
file_modes_adjust(const char *directory)
{
	return can_adjust_modes;
}

Client
rejoin_source_watch(const RejoinSource *primary)
{
	const Client session = {0};

	return session;
}

bool
rejoin_source_is_alive(Client *session)
{
	return is_primary_alive;
}

char *
client_close(Client *client)
{
	return NULL;
}

static void
write_control(const char *directory, ControlFileData *control)
{
	(void) mkdir(directory, 0700);
	(void) mkdir(psprintf("%s/global", directory), 0700);
	files_write(psprintf("%s/" XLOG_CONTROL_FILE, directory), "");
	update_controlfile(directory, control, false);
}

/* Changes a field of a control file that no test reads, so that its checksum is wrong. */
static void
damage_control(const char *directory)
{
	int			fd = open(psprintf("%s/" XLOG_CONTROL_FILE, directory), O_WRONLY);

	assert_int_equal(pwrite(fd, "x", 1, offsetof(ControlFileData, mock_authentication_nonce)), 1);
	close(fd);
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
	assert_non_null(strstr(command_line, psprintf(" -D %s/old ", DataDir)));
	assert_non_null(strstr(command_line, " --fsync=on "));
	assert_null(strstr(command_line, " -F "));
	assert_string_equal(tidied, "old");

	/* With other settings, it would fail, or write WAL that is of no use. */
	assert_non_null(strstr(command_line, " --single "));
	assert_non_null(strstr(command_line, " -c config_file=postgresql.conf "));
	assert_non_null(strstr(command_line, " --max_replication_slots=0 "));
	assert_non_null(strstr(command_line, " --track_commit_timestamp=0 --wal_level=0 --wal_log_hints=0 "));
	assert_true(strstr(command_line, " --first_limit=0 ") != NULL && strstr(command_line, " --last=0 ") != NULL);
}

/* To write it again would give it a valid checksum. */
static void
test_damaged_control_file_is_not_trusted(void **state)
{
	static const char *const failure[] = {"postgres: error: of the replay", NULL};
	ControlFileData control = former_primary();
	bool		is_sound;

	control.minRecoveryPoint = PAGE(9) + SizeOfXLogShortPHD;
	write_control("old", &control);
	damage_control("old");
	files_write("old/postmaster.pid", "");
	files_write("postmaster.pid", "");
	program_lines = failure;
	assert_non_null(rejoin_tools_recover("old", 1, PAGE(6)));
	assert_true(files_exist("postmaster.pid") && !files_exist("old/postmaster.pid"));
	lower_min_recovery_point("old");
	(void) get_controlfile("old", &is_sound);
	assert_false(is_sound);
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
		int			idle_s;
		bool		is_source_lost;
	}			cases[] = {
		{{REWIND_BEGINS},.has_label = true},
		{{REWIND_BEGINS},.has_label = true,.idle_s = 60},
		{{REWIND_BEGINS},.has_label = true,.has_failed = true,.is_busy = true,.idle_s = 3600},
		{{REWIND_BEGINS},.has_label = true,.has_failed = true,.is_busy = true,.idle_s = 60,.is_source_lost = true},
		{{"pg_rewind: reading source file list"},.has_failed = true,.is_untouched = true,.is_busy = true,.idle_s = 60},
		{{"pg_rewind: error: could not fetch file list"},.has_failed = true,.is_untouched = true,.is_busy = true},
		{{"pg_rewind: no rewind required"},.has_failed = true},
		{{REWIND_BEGINS, "pg_rewind: error: of a file"},.has_label = true,.has_failed = true},
		{{"pg_rewind: servers diverged", "pg_rewind: error: of a file"},.has_failed = true,.is_untouched = true},
		{{REWIND_BEGINS, REWIND_LOGIN_FAILS},.has_failed = true,.is_busy = true},
		{{"pg_rewind: need to copy 52 MB", "pg_rewind: error: of a file"},.has_failed = true},
		{{"pg_rewind: error: connection to server at"},.has_failed = true,.is_untouched = true,.is_busy = true},
		{{"pg_rewind: error: of a file"},.has_failed = true,.is_untouched = true},
		{{REWIND_LOGIN_FAILS},.has_failed = true,.is_untouched = true,.is_busy = true}
	};
	ControlFileData control = former_primary();
	bool		is_sound;

	control.minRecoveryPoint = PAGE(9) + SizeOfXLogShortPHD;
	write_control("old", &control);
	for (int i = 0; i < lengthof(cases); i++)
	{
		int			timeouts = 0;
		RejoinSource source = {.conninfo = "",.timeouts = &timeouts};
		bool		is_untouched;

		program_lines = cases[i].lines;
		program_idle_s = cases[i].idle_s;
		is_primary_alive = !cases[i].is_source_lost;
		(void) unlink("old/" BACKUP_LABEL_FILE);
		if (cases[i].has_label)
			files_write("old/" BACKUP_LABEL_FILE, "");
		assert_int_equal(rejoin_tools_rewind("old", &source, &is_untouched) != NULL, cases[i].has_failed);
		assert_int_equal(is_untouched, cases[i].is_untouched);
		assert_int_equal(source.is_busy, cases[i].is_busy);
		assert_true(!source.is_busy || source.may_stay_busy == (cases[i].idle_s == 0));
	}
	assert_int_equal(get_controlfile("old", &is_sound)->minRecoveryPoint, PAGE(9));

	/* Without --progress, pg_rewind would not say that it begins. */
	assert_non_null(strstr(command_line, " --progress -D old "));
	assert_non_null(strstr(command_line, " --no-ensure-shutdown"));
	assert_true(strstr(command_line, "--no-sync") == NULL && strstr(command_line, " -N") == NULL);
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
	is_copy_synced = false;
	assert_null(rejoin_tools_copy(&copy));
	assert_true(is_copy_synced);

	/* The server would refuse to start with these permissions. */
	can_adjust_modes = false;
	assert_non_null(rejoin_tools_copy(&copy));
	can_adjust_modes = true;
	damage_control(REJOIN_COPY);
	assert_non_null(rejoin_tools_copy(&copy));

	/* The history is that of the latest timeline, and has to be sound. */
	files_write_history(2, "damaged\n");
	control.minRecoveryPointTLI = 2;
	write_control(REJOIN_COPY, &control);
	assert_non_null(rejoin_tools_copy(&copy));
	files_write_history(2, "1\t0/8000\n");
	assert_null(rejoin_tools_copy(&copy));
	assert_int_equal(wal_history_timeline(copy.history), 2);

	/* The copy has to have recorded that timeline. */
	files_write(REJOIN_COPY "/" TIMELINE_FILE, "1\n");
	assert_non_null(rejoin_tools_copy(&copy));
	files_write(REJOIN_COPY "/" TIMELINE_FILE, "2\n");
	assert_null(rejoin_tools_copy(&copy));

	damage_control(".");
	assert_non_null(rejoin_tools_copy(&copy));
	files_write_control(1, 0);
	assert_null(rejoin_tools_copy(&copy));

	control.system_identifier++;
	write_control(REJOIN_COPY, &control);
	assert_non_null(rejoin_tools_copy(&copy));
}

char *
rejoin_files_place_of_copy(const TablespacePlace *wanted, List *places)
{
	return psprintf("/here/%u", wanted->oid);
}

List *
rejoin_files_own_places(void)
{
	return lappend(NIL, "/own");
}

/* pg_basebackup would write a tablespace without a mapping straight into its location, among the old data. */
static void
test_copy_goes_beside_the_old_data(void **state)
{
	TablespacePlace places[] = {{.oid = 1,.path = "/a"}, {.oid = 2,.path = "/b"}};
	RejoinSource source = {.conninfo = "",.places = lappend(lappend(NIL, &places[0]), &places[1])};
	RejoinCopy	copy = {.source = &source};
	CloneShortage shortage;
	const char *line = "";

	guc_clone_max_rate_kb = 64;
	assert_true(rejoin_tools_prepare_copy(&copy, &shortage));
	for (const char *const *argument = copy.command.arguments; *argument != NULL; argument++)
		line = psprintf("%s %s", line, *argument);
	assert_non_null(strstr(line, " --waldir=" XLOGDIR " --max-rate=64k --progress"
						   " --tablespace-mapping=/a=/here/1/" REJOIN_COPY
						   " --tablespace-mapping=/b=/here/2/" REJOIN_COPY
						   " --tablespace-mapping=/own=/own/" REJOIN_COPY));
}

static void
test_copy_of_a_standby_needs_the_primary(void **state)
{
	static const char *const none[] = {NULL};
	const RejoinSource primary = {0};
	RejoinCopy	copy = {.watched = &primary,.command = {.arguments = (const char **) none,.login.service_file = "no"}};
	ControlFileData control = former_primary();

	files_write_control(1, 0);
	write_control(REJOIN_COPY, &control);
	program_lines = none;
	is_primary_alive = true;
	assert_null(rejoin_tools_copy(&copy));
	is_primary_alive = false;
	assert_non_null(rejoin_tools_copy(&copy));
}

static void
test_password_of_a_key_is_private_and_does_not_stay(void **state)
{
	static const char *const failure[] = {"pg_basebackup: error: of a file", NULL};
	RejoinCopy	copy = {.command = {.arguments = (const char **) failure,.login = {.service_file = "service"}}};

	copy.command.login.service = "sslpassword=secret";
	files_write("service", "of an interrupted run");
	program_lines = failure;
	assert_string_equal(rejoin_tools_copy(&copy), failure[0]);
	assert_int_equal(service_mode, S_IRUSR | S_IWUSR);
	assert_false(files_exist("service"));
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
		TEST(test_later_checkpoint_needs_replay),
		TEST(test_wal_that_ends_at_the_fork_needs_replay),
		TEST(test_rewound_data_does_not_wait_for_a_page_header),
		TEST(test_replay_is_left_out_only_if_it_is_needless),
		TEST(test_damaged_control_file_is_not_trusted),
		TEST(test_outcome_of_a_rewind),
		TEST(test_outcome_of_a_copy),
		TEST(test_copy_goes_beside_the_old_data),
		TEST(test_copy_of_a_standby_needs_the_primary),
		TEST(test_password_of_a_key_is_private_and_does_not_stay),
		TEST(test_replay_takes_little_shared_memory),
		TEST(test_source_must_have_the_same_format),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
