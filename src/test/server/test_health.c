/*-------------------------------------------------------------------------
 *
 * test_health.c
 *		Which trouble a server has, by what its clients get.
 *
 * If this broke, load would cause a failover, or a server that hangs would not.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>

#include <cmocka.h>

#include "port/clock.h"
#include "failover/health/health.h"

#define LIMIT_S		10
#define LIMIT_NS	(LIMIT_S * CLOCK_NS_PER_S)

static Health health;
static HealthSample sample;

/* Observe once a second; "*moving", if given, grows each time. */
static HealthTrouble
pass(int seconds, uint64 *moving)
{
	for (int i = 0; i < seconds; i++)
	{
		sample.now_ns += CLOCK_NS_PER_S;
		if (moving != NULL)
			(*moving)++;
		health_observe(&health, &sample, LIMIT_NS);
	}
	return health_trouble(&health, LIMIT_NS);
}

static int
set_up(void **state)
{
	memset(&health, 0, sizeof(health));
	memset(&sample, 0, sizeof(sample));
	return 0;
}

/* The first sample only shows that it has begun. */
static void
assert_comes_in_time(HealthTrouble trouble, uint64 *moving)
{
	assert_int_equal(pass(LIMIT_S - 1, moving), TROUBLE_NONE);
	assert_int_equal(pass(2, moving), trouble);
}

/* Or a broken tablespace that all nodes share would hide a dead postmaster. */
static void
test_the_worst_fault_counts(void **state)
{
	sample.disk_fails = true;
	sample.failed_tablespaces = 2;
	assert_comes_in_time(TROUBLE_TABLESPACE, NULL);
	assert_int_equal(health_severity(&health, TROUBLE_TABLESPACE), 2);

	sample.disk_fails = false;
	sample.failed_tablespaces = 0;
	sample.awaits_disk = sample.is_tablespace = true;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_TABLESPACE);
	assert_int_equal(health_severity(&health, TROUBLE_TABLESPACE), HEALTH_SEVERITY_TABLESPACE_HANGS);

	sample.connection = HEALTH_CONNECTION_IGNORED;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_CONNECT);
	assert_int_equal(health_severity(&health, TROUBLE_CONNECT), HEALTH_SEVERITY_SERVER);
}

static void
test_idle_server_is_healthy(void **state)
{
	sample.connection = HEALTH_CONNECTION_ACCEPTED;
	sample.checkpointer_is_idle = true;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
}

static void
test_wal_hangs_only_if_nothing_moves(void **state)
{
	sample.awaits_wal = true;
	assert_int_equal(pass(100, &sample.flushed), TROUBLE_NONE);
	assert_int_equal(pass(100, &sample.wal_io), TROUBLE_NONE);
	assert_comes_in_time(TROUBLE_WAL, NULL);
	assert_int_equal(pass(1, &sample.flushed), TROUBLE_NONE);
}

static void
test_disk_that_takes_wal_does_not_hang(void **state)
{
	sample.awaits_disk = true;
	assert_int_equal(pass(100, &sample.disk_steps), TROUBLE_NONE);
	sample.is_wal_disk = true;
	assert_int_equal(pass(100, &sample.flushed), TROUBLE_NONE);
	sample.is_wal_disk = false;
	assert_comes_in_time(TROUBLE_DISK, &sample.flushed);
}

static void
test_write_may_wait_behind_the_sessions(void **state)
{
	sample.awaits_disk = sample.awaits_wal = sample.disk_is_busy = true;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	sample.disk_is_busy = false;
	assert_comes_in_time(TROUBLE_DISK, NULL);
}

static void
test_disk_error_has_to_last(void **state)
{
	sample.disk_fails = true;
	assert_int_equal(pass(LIMIT_S - 1, NULL), TROUBLE_NONE);
	sample.disk_fails = false;
	assert_int_equal(pass(1, NULL), TROUBLE_NONE);
	sample.disk_fails = true;
	assert_comes_in_time(TROUBLE_DISK, &sample.flushed);
}

static void
test_pause_of_the_host_does_not_count(void **state)
{
	sample.awaits_disk = sample.awaits_wal = true;
	sample.connection = HEALTH_CONNECTION_IGNORED;
	assert_int_equal(pass(2, NULL), TROUBLE_NONE);
	sample.now_ns += 100 * LIMIT_NS;
	assert_int_equal(pass(1, NULL), TROUBLE_NONE);
}

static void
test_port_must_have_been_open(void **state)
{
	sample.connection = HEALTH_CONNECTION_UNREACHED;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	sample.connection = HEALTH_CONNECTION_REFUSED;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	sample.connection = HEALTH_CONNECTION_ACCEPTED;
	assert_int_equal(pass(1, NULL), TROUBLE_NONE);

	/* Sessions may still come through the Unix-domain socket. */
	sample.connection = HEALTH_CONNECTION_REFUSED;
	sample.has_new_session = true;
	assert_comes_in_time(TROUBLE_CONNECT, NULL);
}

static void
test_storm_of_connections_does_not_count(void **state)
{
	const HealthConnection outcomes[] = {
		HEALTH_CONNECTION_IGNORED, HEALTH_CONNECTION_UNREACHED, HEALTH_CONNECTION_NO_PROCESS
	};

	for (int i = 0; i < lengthof(outcomes); i++)
	{
		sample.connection = outcomes[i];
		sample.has_new_session = true;
		assert_int_equal(pass(100, NULL), TROUBLE_NONE);
		sample.has_new_session = false;
		assert_comes_in_time(TROUBLE_CONNECT, &sample.flushed);
	}
}

/* The others are asked about a target only if it is the fault that is reported. */
static void
test_target_hides_no_other_fault(void **state)
{
	sample.target_fails = true;
	assert_comes_in_time(TROUBLE_TARGET, NULL);
	sample.disk_fails = true;
	sample.failed_tablespaces = 1;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_TABLESPACE);
}

static void
test_shutdowns(void **state)
{
	sample.is_stopping = true;
	assert_int_equal(pass(2, NULL), TROUBLE_STOPPING);

	/* Its checkpoint may take long. */
	sample.ends_sessions = true;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	sample.checkpointer_is_idle = true;
	assert_comes_in_time(TROUBLE_STOPPING, NULL);
}

/* The postmaster would not carry out a fast shutdown. */
static void
test_other_faults_come_before_a_smart_shutdown(void **state)
{
	sample.is_stopping = true;
	sample.connection = HEALTH_CONNECTION_IGNORED;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_CONNECT);
}

static void
test_trial_that_hangs(void **state)
{
	/* Each of these trials ends. */
	sample.trial = HEALTH_TRIAL_STARTING;
	for (int i = 0; i < 100; i++, sample.trials++)
		assert_int_equal(pass(2, NULL), TROUBLE_NONE);
	assert_comes_in_time(TROUBLE_START, NULL);
	sample.trial = HEALTH_TRIAL_LOGGING;
	assert_comes_in_time(TROUBLE_LOG, NULL);
}

static void
test_slow_log_counts_unless_sessions_flood_it(void **state)
{
	sample.trial = HEALTH_TRIAL_LOGS_SLOWLY;
	sample.disk_is_busy = true;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	sample.disk_is_busy = false;
	assert_comes_in_time(TROUBLE_LOG, NULL);
}

static void
test_slow_start_counts_unless_the_disk_is_busy(void **state)
{
	sample.trial = HEALTH_TRIAL_STARTS_SLOWLY;
	sample.disk_is_busy = true;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	sample.disk_is_busy = false;
	assert_comes_in_time(TROUBLE_START, NULL);
}

static void
test_what_users_do_has_no_severity(void **state)
{
	sample.trial = HEALTH_TRIAL_VOID;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	sample.trial = HEALTH_TRIAL_EXHAUSTED;
	assert_comes_in_time(TROUBLE_EXHAUSTED, NULL);
	assert_int_equal(health_severity(&health, TROUBLE_EXHAUSTED), 0);

	/* It hides no trouble of the host. */
	sample.lacks_room = true;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_ROOM);
}

/* Four sessions wait all the time, and so many commits end in each second. */
static HealthTrouble
commit(int seconds, int rate)
{
	sample.committing = 4;
	for (int i = 0; i < seconds; i++)
	{
		sample.commits += rate;
		(void) pass(1, &sample.flushed);
	}
	return health_trouble(&health, LIMIT_NS);
}

static void
test_slowness_takes_both_clients_and_host(void **state)
{
	sample.sync_ms = HEALTH_SLOW_MS;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	assert_int_equal(commit(100, 200), TROUBLE_NONE);
	assert_in_range(health_commit_ms(&health), 19, 20);
	assert_true(health_commits_are_quick(&health));

	sample.sync_ms = sample.link_ms = HEALTH_SLOW_MS - 1;
	assert_int_equal(commit(100, 4), TROUBLE_NONE);
	assert_in_range(health_commit_ms(&health), 999, 1000);
	assert_false(health_commits_are_quick(&health));

	sample.link_ms = HEALTH_SLOW_MS;
	assert_int_equal(commit(LIMIT_S - 1, 4), TROUBLE_NONE);
	assert_int_equal(commit(1, 4), TROUBLE_SLOW_LINK);
	sample.sync_ms = HEALTH_SLOW_MS;
	assert_int_equal(commit(LIMIT_S, 4), TROUBLE_SLOW_DISK);

	/* It ends with the clients' commits, however long it has lasted. */
	assert_int_equal(commit(1000, 4), TROUBLE_SLOW_DISK);
	sample.committing = 0;
	assert_int_equal(pass(2 * LIMIT_S, NULL), TROUBLE_NONE);
}

static void
test_bursts_of_quick_commits_hide_nothing(void **state)
{
	sample.link_ms = 300;
	for (int i = 0; i < 4; i++)
	{
		(void) commit(5, 0);
		(void) commit(4, 400);
	}
	assert_true(health_commit_ms(&health) < HEALTH_SLOW_MS / 2);
	assert_int_equal(health_trouble(&health, LIMIT_NS), TROUBLE_SLOW_LINK);
	assert_int_equal(commit(LIMIT_S, 400), TROUBLE_NONE);
}

static void
test_good_moments_do_not_end_slowness(void **state)
{
	for (int i = 0; i < LIMIT_S; i++)
	{
		sample.link_ms = 0;
		(void) commit(1, 4);
		sample.link_ms = 300;
		(void) commit(3, 4);
	}
	assert_int_equal(health_trouble(&health, LIMIT_NS), TROUBLE_SLOW_LINK);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_idle_server_is_healthy, set_up),
		cmocka_unit_test_setup(test_the_worst_fault_counts, set_up),
		cmocka_unit_test_setup(test_wal_hangs_only_if_nothing_moves, set_up),
		cmocka_unit_test_setup(test_disk_that_takes_wal_does_not_hang, set_up),
		cmocka_unit_test_setup(test_disk_error_has_to_last, set_up),
		cmocka_unit_test_setup(test_pause_of_the_host_does_not_count, set_up),
		cmocka_unit_test_setup(test_port_must_have_been_open, set_up),
		cmocka_unit_test_setup(test_storm_of_connections_does_not_count, set_up),
		cmocka_unit_test_setup(test_target_hides_no_other_fault, set_up),
		cmocka_unit_test_setup(test_shutdowns, set_up),
		cmocka_unit_test_setup(test_write_may_wait_behind_the_sessions, set_up),
		cmocka_unit_test_setup(test_trial_that_hangs, set_up),
		cmocka_unit_test_setup(test_slow_log_counts_unless_sessions_flood_it, set_up),
		cmocka_unit_test_setup(test_slow_start_counts_unless_the_disk_is_busy, set_up),
		cmocka_unit_test_setup(test_what_users_do_has_no_severity, set_up),
		cmocka_unit_test_setup(test_slowness_takes_both_clients_and_host, set_up),
		cmocka_unit_test_setup(test_bursts_of_quick_commits_hide_nothing, set_up),
		cmocka_unit_test_setup(test_good_moments_do_not_end_slowness, set_up),
		cmocka_unit_test_setup(test_other_faults_come_before_a_smart_shutdown, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
