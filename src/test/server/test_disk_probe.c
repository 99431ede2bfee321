/*-------------------------------------------------------------------------
 *
 * test_disk_probe.c
 *		Unit tests of where the probe of the disks writes, and which errors count as faults.
 *
 * If this broke, a full disk would cause a failover, or a broken one would not.
 *
 * The probe's children run inside the test's process, with real directories.  Their syncs fail in the
 * directories that a test chooses, and a child hangs if the test does not run it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/relpath.h"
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
static const DiskProbe *probe;

/* The requests that a child has yet to receive, and its reports that the ticker has yet to receive. */
typedef struct Channel
{
	char		request[8 * MAXPGPATH];
	bool		has_request;
	char		reports[32][4 * MAXPGPATH];
	int			sent;
	int			received;
} Channel;

static Channel channels[HEALTH_TEST_WRITES];
static int	started_children;
static bool is_in_child;
static int	syncs;

/* Syncs fail with that errno in files whose path contains that text. */
static const char *failing_place;
static int	failing_errno;

/* The next sync removes this link. */
static const char *dropped_link;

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
	syncs++;
	if (dropped_link != NULL)
		assert_int_equal(unlink(dropped_link), 0);
	dropped_link = NULL;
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

bool
job_start(Job *job, const ChildPlan *plan)
{
	child = plan;
	job->socket = started_children++;
	return job->is_running = true;
}

JobStatus
job_receive(Job *job, void *report, size_t size)
{
	Channel    *channel = &channels[job->socket];

	if (channel->received == channel->sent)
		return JOB_IS_SILENT;
	memcpy(report, channel->reports[channel->received++], size);
	return JOB_HAS_REPORTED;
}

void
job_end(Job *job, uint64 since_ns)
{
}

/* A child gets the last request, and then the end of its input. */
bool
child_process_receive(int fd, void *data, size_t length)
{
	bool		has_request = channels[fd].has_request;

	memcpy(data, channels[fd].request, length);
	channels[fd].has_request = false;
	return has_request;
}

bool
child_process_send(int fd, const void *data, size_t length)
{
	Channel    *channel = &channels[fd];

	memcpy(is_in_child ? channel->reports[channel->sent++] : channel->request, data, length);
	channel->has_request = !is_in_child;
	return true;
}

static void
run_child(int index)
{
	channels[index].sent = channels[index].received = syncs = 0;
	is_in_child = true;
	child->run(index, NULL);
	is_in_child = false;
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
		assert_int_equal(mkdir(psprintf("space%d/" TABLESPACE_VERSION_DIRECTORY, i), 0700), 0);
		assert_int_equal(symlink(psprintf("../space%d", i), psprintf("pg_tblspc/%d", i)), 0);
	}
	probe = disk_probe_poll(false);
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
	uint64		rounds = probe->rounds;

	failing_place = place;
	failing_errno = error_number;
	(void) disk_probe_poll(true);
	run_child(0);
	assert_int_equal(disk_probe_poll(false)->rounds, rounds + 1);
	return probe->round.error;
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
	assert_string_equal(probe->round.failed_directory, "pg_tblspc/2/" TABLESPACE_VERSION_DIRECTORY);
	assert_int_equal(probe->round.failed_tablespaces, 1);
	assert_int_equal(probe_with("/space", EIO), EIO);
	assert_int_equal(probe->round.failed_tablespaces, 2);
	assert_int_equal(probe_with("/", EIO), EIO);
	assert_string_equal(probe->round.failed_directory, XLOGDIR);
	assert_int_equal(probe->round.failed_tablespaces, 0);
}

/* The top directory of a new volume belongs to root. */
static void
test_only_the_servers_own_directory_is_written(void **state)
{
	disk_probe_rest();
	run_child(0);
	assert_int_equal(chmod("space1", 0500), 0);
	assert_int_equal(probe_with("/", 0), 0);
	assert_int_equal(syncs, 5);
	assert_int_equal(chmod("space1", 0700), 0);
	assert_int_equal(probe_with("/space1/" TABLESPACE_VERSION_DIRECTORY "/", EIO), EIO);
}

static void
test_waiting_child_hides_no_other_volume(void **state)
{
	char		other[] = "/dev/shm/pg_leader-probe.XXXXXX";
	struct stat own;
	struct stat others;
	int			sent;

	/*
	 * A write has failed, and the first child has not come back from the
	 * next.
	 */
	assert_int_equal(probe_with("/", EIO), EIO);
	failing_errno = 0;
	(void) disk_probe_poll(true);
	run_child(0);
	sent = channels[0].sent;
	channels[0].sent = 2;

	assert_non_null(mkdtemp(other));
	assert_int_equal(mkdir(psprintf("%s/" TABLESPACE_VERSION_DIRECTORY, other), 0700), 0);
	assert_int_equal(symlink(other, "pg_tblspc/3"), 0);
	assert_int_equal(stat(".", &own) + stat(other, &others), 0);
	(void) disk_probe_poll(true);
	run_child(1);
	assert_int_equal(rmdir(psprintf("%s/" TABLESPACE_VERSION_DIRECTORY, other)) + rmdir(other), 0);
	assert_int_equal(unlink("pg_tblspc/3"), 0);

	/* The second child writes to all volumes but that one. */
	assert_int_equal(syncs, own.st_dev != others.st_dev);
	assert_false(disk_probe_poll(false)->children[1].is_under_way);
	assert_true(probe->children[0].is_under_way);
	assert_int_equal(probe->round.error, EIO);
	assert_string_equal(probe->children[0].write.directory, XLOGDIR);
	channels[0].sent = sent;
	assert_false(disk_probe_poll(false)->children[0].is_under_way);
	assert_int_equal(probe->round.error, 0);
}

static void
test_vanished_volume_is_a_fault(void **state)
{
	assert_int_equal(rename(XLOGDIR, "away"), 0);
	assert_int_equal(probe_with("/", 0), ENOENT);
	assert_int_equal(rename("away", XLOGDIR), 0);

	/* The mount point may stay, or go too. */
	assert_int_equal(rmdir("space1/" TABLESPACE_VERSION_DIRECTORY), 0);
	assert_int_equal(probe_with("/", 0), ENOENT);
	assert_int_equal(rmdir("space1"), 0);
	assert_int_equal(probe_with("/", 0), ENOENT);
	assert_int_equal(probe->round.failed_tablespaces, 1);
}

static void
test_dropped_tablespace_is_no_fault(void **state)
{
	/* The link goes after the round has listed it. */
	dropped_link = "pg_tblspc/1";
	assert_int_equal(probe_with("/space1/", EIO), 0);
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
		cmocka_unit_test(test_only_the_servers_own_directory_is_written),
		cmocka_unit_test(test_waiting_child_hides_no_other_volume),
		cmocka_unit_test(test_vanished_volume_is_a_fault),
		cmocka_unit_test(test_dropped_tablespace_is_no_fault),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, set_up, tear_down);
}
