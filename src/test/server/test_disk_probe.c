/*-------------------------------------------------------------------------
 *
 * test_disk_probe.c
 *		Unit tests of which errors count as the fault of a disk.
 *
 * If this broke, a full disk would cause a failover, or a broken one would not.
 *
 * The probe's child runs inside the test's process, with real directories.  Its syncs fail in the
 * directories that a test chooses.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "failover/health/disk_probe.h"
#include "failover/server/shutdown.h"
#include "files_fixture.h"
#include "guc_values.h"
#include "process/job.h"
#include "storage/ipc.h"

MemoryContext TopMemoryContext;
MemoryContext CurrentMemoryContext;

static const ChildPlan *child;
static bool is_round_requested;
static DiskProbe last_report;

/* Syncs fail with that errno in files whose path contains that text. */
static const char *failing_place;
static int	failing_errno;

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* For the whole program. */
int
fdatasync(int fd)
{
	char		path[MAXPGPATH] = "";

	assert_true(readlink(psprintf("/proc/self/fd/%d", fd), path, sizeof(path) - 1) > 0);
	errno = failing_errno;
	return failing_errno != 0 && strstr(path, failing_place) != NULL ? -1 : 0;
}

List *
list_delete_nth_cell(List *list, int n)
{
	list->length--;
	memmove(list->elements + n, list->elements + n + 1, (list->length - n) * sizeof(ListCell));
	return list;
}

List *
list_delete_cell(List *list, ListCell *cell)
{
	return list_delete_nth_cell(list, cell - list->elements);
}

void
on_proc_exit(pg_on_exit_callback function, Datum arg)
{
}

bool
shutdown_has_begun(void)
{
	return false;
}

LoadCounters
kernel_counters_load(const CountedProcess *processes, int process_count)
{
	LoadCounters counters = {0};

	return counters;
}

bool
job_start(Job *job, const ChildPlan *plan)
{
	child = plan;
	return true;
}

JobStatus
job_receive(Job *job, void *report, size_t size)
{
	return JOB_IS_SILENT;
}

void
job_end(Job *job, uint64 since_ns)
{
}

/* The child gets one request, for a round without processes, and then the end of its input. */
bool
child_process_receive(int fd, void *data, size_t length)
{
	bool		has_input = is_round_requested || length == 0;

	memset(data, 0, length);
	is_round_requested = false;
	return has_input;
}

bool
child_process_send(int fd, const void *data, size_t length)
{
	if (length == sizeof(last_report))
		memcpy(&last_report, data, length);
	return true;
}

static int
set_up(void **state)
{
	files_begin();
	guc_state_directory = "state";
	assert_int_equal(mkdir(guc_state_directory, 0700), 0);
	assert_int_equal(mkdir("pg_tblspc", 0700), 0);
	for (int i = 1; i <= 2; i++)
	{
		assert_int_equal(mkdir(psprintf("space%d", i), 0700), 0);
		assert_int_equal(symlink(psprintf("../space%d", i), psprintf("pg_tblspc/%d", i)), 0);
	}
	(void) disk_probe_poll(true, NULL, 0);
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

/* Runs a round in which syncs fail in that place, and returns the errno that it reports. */
static int
probe_with(const char *place, int error_number)
{
	uint64		rounds = last_report.rounds;

	failing_place = place;
	failing_errno = error_number;
	is_round_requested = true;
	child->run(-1, NULL);
	assert_int_equal(last_report.rounds, rounds + 1);
	return last_report.error;
}

static const char *const places[] = {"/" XLOGDIR "/", "/state/", "/space1/", "/"};

/* A user can cause each of these, on the next primary as well. */
static void
test_lack_of_space_or_memory_is_no_fault(void **state)
{
	for (int i = 0; i < lengthof(places); i++)
	{
		assert_int_equal(probe_with(places[i], ENOSPC), 0);
		assert_int_equal(probe_with(places[i], EDQUOT), 0);
		assert_int_equal(probe_with(places[i], ENOMEM), 0);
	}
}

static void
test_other_errors_are_faults_while_they_last(void **state)
{
	for (int i = 0; i < lengthof(places); i++)
	{
		assert_int_equal(probe_with(places[i], EIO), EIO);
		assert_int_equal(probe_with(places[i], EROFS), EROFS);
		assert_int_equal(probe_with(places[i], 0), 0);
	}
}

static void
test_tablespaces_count_only_if_nothing_else_fails(void **state)
{
	assert_int_equal(probe_with("/space2/", EIO), EIO);
	assert_string_equal(last_report.failed_directory, "pg_tblspc/2");
	assert_int_equal(last_report.failed_tablespaces, 1);
	assert_int_equal(probe_with("/space", EIO), EIO);
	assert_int_equal(last_report.failed_tablespaces, 2);
	assert_int_equal(probe_with("/", EIO), EIO);
	assert_string_equal(last_report.failed_directory, XLOGDIR);
	assert_int_equal(last_report.failed_tablespaces, 0);
}

static void
test_dropped_tablespace_is_no_fault(void **state)
{
	assert_int_equal(rmdir("space1"), 0);
	assert_int_equal(probe_with("/space1/", EIO), 0);
	assert_int_equal(unlink("pg_tblspc/1"), 0);
	assert_int_equal(probe_with("/space1/", EIO), 0);
}

/* The child keeps its files from round to round, so all tests share one data directory. */
int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_lack_of_space_or_memory_is_no_fault),
		cmocka_unit_test(test_other_errors_are_faults_while_they_last),
		cmocka_unit_test(test_tablespaces_count_only_if_nothing_else_fails),
		cmocka_unit_test(test_dropped_tablespace_is_no_fault),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, set_up, tear_down);
}
