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
static HealthWrite *const wal = &sample.writes[HEALTH_WAL_WRITE];
static HealthWrite *const test_write = &sample.writes[0];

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
	return health_fault(&health, LIMIT_NS).trouble;
}

static int
severity(void)
{
	return health_fault(&health, LIMIT_NS).severity;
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
	assert_comes_in_time(TROUBLE_DISK, NULL);
	assert_int_equal(severity(), 2);

	test_write->is_waiting = test_write->is_in_tablespace = true;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_DISK);
	assert_int_equal(severity(), HEALTH_SEVERITY_TABLESPACE_HANGS);

	sample.connection = HEALTH_CONNECTION_IGNORED;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_SESSIONS);
	assert_int_equal(severity(), HEALTH_SEVERITY_SERVER);

	/* Of equals, the one that may be the cause. */
	wal->is_waiting = true;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_DISK);
	assert_int_equal(health_fault(&health, LIMIT_NS).hung_write, HEALTH_WAL_WRITE);
}

static void
test_idle_server_is_healthy(void **state)
{
	sample.connection = HEALTH_CONNECTION_ACCEPTED;
	sample.checkpointer_is_idle = true;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
}

static void
test_write_hangs_only_if_nothing_ends(void **state)
{
	for (HealthWrite *write = sample.writes; write < sample.writes + HEALTH_WRITES; write++)
	{
		write->is_waiting = true;
		assert_int_equal(pass(100, &write->steps), TROUBLE_NONE);
		assert_comes_in_time(TROUBLE_DISK, NULL);
		assert_int_equal(pass(1, &write->steps), TROUBLE_NONE);
		write->is_waiting = false;
	}
}

/* Lets the device of a waiting write complete so many kilobytes in each second. */
static HealthTrouble
pass_with_device(int seconds, HealthWrite *write, int kilobytes)
{
	HealthTrouble trouble = TROUBLE_NONE;

	write->is_waiting = true;
	for (int i = 0; i < seconds && trouble == TROUBLE_NONE; i++)
	{
		write->device_bytes += 1024 * kilobytes;
		trouble = pass(1, NULL);
	}
	return trouble;
}

static void
test_write_may_wait_in_a_queue(void **state)
{
	static const struct
	{
		int			kilobytes;
		int			seconds;
	}			queues[] = {{100, 20}, {250, 30}, {8192, 80}, {131072, 120}, {1000000, 120}};

	for (int i = 0; i < 2 * lengthof(queues); i++)
	{
		HealthWrite *write = i % 2 ? wal : test_write;

		assert_int_equal(pass_with_device(queues[i / 2].seconds, write, queues[i / 2].kilobytes), TROUBLE_NONE);
		assert_int_equal(pass_with_device(LIMIT_S, write, queues[i / 2].kilobytes), TROUBLE_DISK);
		write->is_waiting = false;
	}

	/* Earlier load buys no time. */
	assert_int_equal(pass_with_device(10, test_write, 1000000), TROUBLE_NONE);
	assert_comes_in_time(TROUBLE_DISK, NULL);
}

static void
test_overtaken_write_is_in_no_queue(void **state)
{
	wal->is_overtaken = true;
	assert_int_equal(pass_with_device(LIMIT_S, wal, 100000), TROUBLE_NONE);
	wal->is_overtaken = false;
	assert_int_equal(pass_with_device(1, wal, 100000), TROUBLE_NONE);
	wal->is_overtaken = true;
	assert_int_equal(pass_with_device(LIMIT_S, wal, 100000), TROUBLE_DISK);
}

static void
test_flushed_wal_excuses_a_write_for_a_time(void **state)
{
	test_write->is_waiting = true;
	assert_int_equal(pass(11 * LIMIT_S, &test_write->flushed), TROUBLE_NONE);
	assert_comes_in_time(TROUBLE_DISK, &test_write->flushed);
}

static void
test_excused_wal_is_reported(void **state)
{
	(void) pass_with_device(3, wal, 100000);
	assert_int_equal(health_standstill(&health), STANDSTILL_NONE);
	for (int i = 0; i < 5 * LIMIT_S; i++, sample.commits++)
	{
		assert_int_equal(pass_with_device(1, wal, 100000), TROUBLE_NONE);
		assert_int_equal(health_standstill(&health), STANDSTILL_WAL);
	}
	(void) pass(1, &wal->steps);
	assert_int_equal(health_standstill(&health), STANDSTILL_NONE);
}

static void
test_other_standstills_are_only_reported(void **state)
{
	(void) pass(100, NULL);
	assert_int_equal(health_standstill(&health), STANDSTILL_NONE);
	sample.awaits_lwlock = true;
	(void) pass(100, &wal->steps);
	assert_int_equal(health_standstill(&health), STANDSTILL_NONE);
	assert_int_equal(pass(1000, NULL), TROUBLE_NONE);
	assert_int_equal(health_standstill(&health), STANDSTILL_LWLOCK);

	sample.awaits_standbys = true;
	sample.commits++;
	(void) pass(3, NULL);
	assert_int_equal(health_standstill(&health), STANDSTILL_NONE);
	assert_int_equal(pass(1000, &wal->steps), TROUBLE_NONE);
	assert_int_equal(health_standstill(&health), STANDSTILL_STANDBYS);
}

static void
test_checkpoint_excuses_a_shutdown_for_a_time(void **state)
{
	sample.is_stopping = sample.ends_sessions = true;
	assert_int_equal(pass(11 * LIMIT_S, NULL), TROUBLE_NONE);
	assert_comes_in_time(TROUBLE_STOPPING, NULL);
}

static void
test_trickle_hides_no_stuck_write(void **state)
{
	wal->device_bytes = UINT64CONST(1) << 40;
	assert_int_equal(pass_with_device(LIMIT_S + 1, wal, 90), TROUBLE_DISK);
}

static void
test_each_volume_is_judged_by_itself(void **state)
{
	sample.writes[1].is_waiting = true;
	assert_int_equal(pass_with_device(LIMIT_S + 1, test_write, 100000), TROUBLE_DISK);
	assert_int_equal(health_fault(&health, LIMIT_NS).hung_write, 1);
}

static void
test_disk_error_has_to_last(void **state)
{
	sample.disk_fails = true;
	assert_int_equal(pass(LIMIT_S - 1, NULL), TROUBLE_NONE);
	sample.disk_fails = false;
	assert_int_equal(pass(1, NULL), TROUBLE_NONE);
	sample.disk_fails = true;
	assert_comes_in_time(TROUBLE_DISK, &wal->steps);
}

static void
test_pause_of_the_host_does_not_count(void **state)
{
	test_write->is_waiting = wal->is_waiting = true;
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
	assert_comes_in_time(TROUBLE_SESSIONS, NULL);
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
		assert_comes_in_time(TROUBLE_SESSIONS, &wal->steps);
	}
}

/* Otherwise the log would blame the postmaster whenever a test connection has just been made. */
static void
test_new_connection_is_not_yet_ignored(void **state)
{
	sample.canary = HEALTH_CANARY_FAILS;
	assert_comes_in_time(TROUBLE_SESSIONS, NULL);
	sample.connection = HEALTH_CONNECTION_IGNORED;
	(void) pass(1, NULL);
	assert_false(health.takes_no_connections);
	(void) pass(1, NULL);
	assert_true(health.takes_no_connections);
}

/* The others are asked about a target only if it is the fault that is reported. */
static void
test_target_hides_no_other_fault(void **state)
{
	sample.target_fails = true;
	assert_comes_in_time(TROUBLE_TARGET, NULL);
	sample.disk_fails = true;
	sample.failed_tablespaces = 1;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_DISK);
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

	/* So may the transfer of the last commits, and the checkpoint after it. */
	sample.awaits_last_commits = true;
	assert_int_equal(pass(1000, NULL), TROUBLE_NONE);
	sample.awaits_last_commits = sample.checkpointer_is_idle = false;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
}

/* The postmaster would not carry out a fast shutdown. */
static void
test_other_faults_come_before_a_smart_shutdown(void **state)
{
	sample.is_stopping = true;
	sample.connection = HEALTH_CONNECTION_IGNORED;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_SESSIONS);
}

static void
test_canary_that_hangs(void **state)
{
	/* Each of these canaries ends. */
	sample.canary = HEALTH_CANARY_STARTING;
	for (int i = 0; i < 100; i++, sample.canaries++)
		assert_int_equal(pass(2, NULL), TROUBLE_NONE);
	assert_comes_in_time(TROUBLE_SESSIONS, NULL);
	sample.canary = HEALTH_CANARY_LOGGING;
	assert_comes_in_time(TROUBLE_LOG, NULL);
}

static void
test_any_session_that_starts_is_progress(void **state)
{
	sample.canary = HEALTH_CANARY_STARTING;
	for (int i = 0; i < 20; i++, sample.starts++)
		assert_int_equal(pass(LIMIT_S - 1, NULL), TROUBLE_NONE);
	assert_comes_in_time(TROUBLE_SESSIONS, NULL);
}

static void
test_only_a_later_line_shows_that_the_log_works(void **state)
{
	sample.canary = HEALTH_CANARY_LOGGING;
	for (int i = 0; i < 20; i++, sample.logged_ns = sample.now_ns)
		assert_int_equal(pass(LIMIT_S - 1, NULL), TROUBLE_NONE);

	/*
	 * Sessions that begin a line now reveal only that their former ones have
	 * ended.
	 */
	sample.canaries++;
	sample.logged_ns = 0;
	assert_comes_in_time(TROUBLE_LOG, &sample.logged_ns);
}

static void
test_what_users_do_has_no_severity(void **state)
{
	sample.canary = HEALTH_CANARY_VOID;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	sample.canary = HEALTH_CANARY_EXHAUSTED;
	assert_comes_in_time(TROUBLE_EXHAUSTED, NULL);
	assert_int_equal(severity(), 0);

	/* No canary starts during a shutdown either. */
	sample.is_stopping = sample.ends_sessions = sample.awaits_last_commits = true;
	assert_int_equal(pass(100, NULL), TROUBLE_NONE);
	sample.is_stopping = sample.ends_sessions = sample.awaits_last_commits = false;
	assert_comes_in_time(TROUBLE_EXHAUSTED, NULL);

	/* It hides no trouble of the host. */
	sample.lacks_room = true;
	assert_int_equal(pass(LIMIT_S + 1, NULL), TROUBLE_ROOM);
}

static void
test_last_commit(void **state)
{
	sample.commits = 7;
	(void) pass(2, NULL);
	assert_false(health_has_committed(&health, LIMIT_NS));
	sample.commits++;
	(void) pass(LIMIT_S, NULL);
	assert_true(health_has_committed(&health, LIMIT_NS));
	(void) pass(1, NULL);
	assert_false(health_has_committed(&health, LIMIT_NS));

	/* These commits cannot be ones that store anything. */
	wal->is_waiting = true;
	for (int i = 0; i <= LIMIT_S; i++)
	{
		sample.commits++;
		(void) pass(1, NULL);
		assert_int_equal(health_still_commits(&health, LIMIT_NS), i < LIMIT_S);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_the_worst_fault_counts, set_up),
		cmocka_unit_test_setup(test_idle_server_is_healthy, set_up),
		cmocka_unit_test_setup(test_write_hangs_only_if_nothing_ends, set_up),
		cmocka_unit_test_setup(test_write_may_wait_in_a_queue, set_up),
		cmocka_unit_test_setup(test_overtaken_write_is_in_no_queue, set_up),
		cmocka_unit_test_setup(test_flushed_wal_excuses_a_write_for_a_time, set_up),
		cmocka_unit_test_setup(test_excused_wal_is_reported, set_up),
		cmocka_unit_test_setup(test_other_standstills_are_only_reported, set_up),
		cmocka_unit_test_setup(test_checkpoint_excuses_a_shutdown_for_a_time, set_up),
		cmocka_unit_test_setup(test_trickle_hides_no_stuck_write, set_up),
		cmocka_unit_test_setup(test_each_volume_is_judged_by_itself, set_up),
		cmocka_unit_test_setup(test_disk_error_has_to_last, set_up),
		cmocka_unit_test_setup(test_pause_of_the_host_does_not_count, set_up),
		cmocka_unit_test_setup(test_port_must_have_been_open, set_up),
		cmocka_unit_test_setup(test_storm_of_connections_does_not_count, set_up),
		cmocka_unit_test_setup(test_new_connection_is_not_yet_ignored, set_up),
		cmocka_unit_test_setup(test_target_hides_no_other_fault, set_up),
		cmocka_unit_test_setup(test_shutdowns, set_up),
		cmocka_unit_test_setup(test_other_faults_come_before_a_smart_shutdown, set_up),
		cmocka_unit_test_setup(test_canary_that_hangs, set_up),
		cmocka_unit_test_setup(test_any_session_that_starts_is_progress, set_up),
		cmocka_unit_test_setup(test_only_a_later_line_shows_that_the_log_works, set_up),
		cmocka_unit_test_setup(test_what_users_do_has_no_severity, set_up),
		cmocka_unit_test_setup(test_last_commit, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
