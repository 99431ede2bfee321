/*-------------------------------------------------------------------------
 *
 * test_kept_statistics.c
 *		Unit tests of the promotions after which no statistics are renewed.
 *
 * If this broke, a clean restart would change plans, or a primary would never renew what it has lost.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "access/xlogrecovery.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "failover/vacuum/kept_statistics.h"
#include "failover/vacuum/renewal.h"
#include "failover/vacuum/renewal_worker.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "utils/timestamp.h"

#define OWN_TIMELINE	5

static SharedState memory;
char	   *DataDir;
int			MyProcPid;
pid_t		PostmasterPid;

static char directory[] = "/tmp/pg_leader_state_XXXXXX";
static DBState control_state;
static TimeLineID replayed_timeline;
static pg_on_exit_callback at_exit;

ControlFileData *
get_controlfile(const char *data_directory, bool *is_sound)
{
	ControlFileData *control = palloc0(sizeof(ControlFileData));

	control->state = control_state;
	control->checkPointCopy.ThisTimeLineID = OWN_TIMELINE;
	*is_sound = true;
	return control;
}

void
on_shmem_exit(pg_on_exit_callback function, Datum argument)
{
	at_exit = function;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *timeline)
{
	*timeline = replayed_timeline;
	return InvalidXLogRecPtr;
}

FullTransactionId
ReadNextFullTransactionId(void)
{
	return FirstNormalFullTransactionId;
}

TimestampTz
GetCurrentTimestamp(void)
{
	return 1;
}

BackgroundWorkerHandle *
renewal_worker_start(RenewalPlace place)
{
	return NULL;
}

Lifecycle *
lifecycle_lock(void)
{
	return &memory.lifecycle;
}

void
shared_state_unlock(void)
{
}

/* Starts a server in that state, promotes it from that timeline, and returns whether it has to renew. */
static bool
renews(DBState state, TimeLineID timeline)
{
	memset(&memory.renewal, 0, sizeof(memory.renewal));
	control_state = state;
	kept_statistics_prepare();
	replayed_timeline = timeline;
	renewal_observe_promotion();
	return !memory.renewal.is_finished;
}

static void
stop(bool has_renewed)
{
	memory.renewal.is_finished = has_renewed;
	at_exit(0, (Datum) 0);
}

static int
clean_up(void **state)
{
	stop(true);
	return 0;
}

static void
test_only_a_clean_shutdown_of_a_primary_keeps_them(void **state)
{
	assert_false(renews(DB_SHUTDOWNED, OWN_TIMELINE));
	stop(true);
	assert_true(renews(DB_IN_PRODUCTION, OWN_TIMELINE));
	stop(true);
	assert_true(renews(DB_SHUTDOWNED_IN_RECOVERY, OWN_TIMELINE));
}

static void
test_another_primary_makes_them_stale(void **state)
{
	assert_true(renews(DB_SHUTDOWNED, OWN_TIMELINE + 1));
}

static void
test_an_unfinished_renewal_stays_owed(void **state)
{
	assert_true(renews(DB_IN_PRODUCTION, OWN_TIMELINE));
	stop(false);
	assert_true(renews(DB_SHUTDOWNED, OWN_TIMELINE));
	stop(true);
	assert_false(renews(DB_SHUTDOWNED, OWN_TIMELINE));
}

static void
test_it_is_owed_if_the_postmaster_was_killed_as_it_stopped(void **state)
{
	assert_true(renews(DB_IN_PRODUCTION, OWN_TIMELINE));
	assert_true(renews(DB_SHUTDOWNED, OWN_TIMELINE));
}

static void
test_it_is_owed_if_the_state_directory_is_created_late(void **state)
{
	assert_int_equal(rmdir(directory), 0);
	assert_true(renews(DB_IN_PRODUCTION, OWN_TIMELINE));
	assert_int_equal(mkdir(directory, S_IRWXU), 0);
	stop(false);
	assert_true(renews(DB_SHUTDOWNED, OWN_TIMELINE));
}

static void
test_a_major_upgrade_has_lost_them(void **state)
{
	assert_int_equal(chdir(directory), 0);
	assert_int_equal(mkdir("pg_stat", S_IRWXU), 0);
	assert_int_equal(close(creat(UNANALYZED_FILE, S_IRUSR)), 0);
	assert_true(renews(DB_SHUTDOWNED, OWN_TIMELINE));
	assert_true(memory.renewal.is_upgraded);
	stop(true);
	assert_int_equal(unlink(UNANALYZED_FILE), 0);
	assert_int_equal(rmdir("pg_stat"), 0);
	assert_false(renews(DB_SHUTDOWNED, OWN_TIMELINE));
	assert_false(memory.renewal.is_upgraded);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(test_only_a_clean_shutdown_of_a_primary_keeps_them, clean_up),
		cmocka_unit_test_teardown(test_another_primary_makes_them_stale, clean_up),
		cmocka_unit_test_teardown(test_an_unfinished_renewal_stays_owed, clean_up),
		cmocka_unit_test_teardown(test_it_is_owed_if_the_postmaster_was_killed_as_it_stopped, clean_up),
		cmocka_unit_test_teardown(test_it_is_owed_if_the_state_directory_is_created_late, clean_up),
		cmocka_unit_test_teardown(test_a_major_upgrade_has_lost_them, clean_up),
	};
	int			failures;

	shared_state = &memory;
	guc_state_directory = mkdtemp(directory);
	cmocka_set_message_output(CM_OUTPUT_TAP);
	failures = cmocka_run_group_tests(tests, NULL, NULL);
	(void) rmdir(directory);
	return failures;
}
