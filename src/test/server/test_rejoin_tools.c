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

static void
test_backup_of_another_system_is_refused(void **state)
{
	ControlFileData control = former_primary();

	files_write_control(1, 0);
	assert_int_equal(mkdir("copy", 0700), 0);
	assert_int_equal(mkdir("copy/global", 0700), 0);
	files_write("copy/" XLOG_CONTROL_FILE, "");
	update_controlfile("copy", &control, false);
	assert_true(is_same_database("copy"));
	control.system_identifier++;
	update_controlfile("copy", &control, false);
	assert_false(is_same_database("copy"));
}

static int	own_buffers;

const char *
GetConfigOption(const char *name, bool missing_ok, bool restrict_privileged)
{
	assert_string_equal(name, "shared_buffers");
	return psprintf("%d", own_buffers);
}

void
program_add(Program *program, const char *argument)
{
	program->context = psprintf("%s %s", (char *) program->context, argument);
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
		TEST(test_backup_of_another_system_is_refused),
		TEST(test_replay_takes_little_shared_memory),
		TEST(test_source_must_have_the_same_format),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
