/*-------------------------------------------------------------------------
 *
 * test_health.c
 *		When a leader's server counts as unable to serve.
 *
 * If this broke, load would cause a failover, or a server that hangs would not.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>

#include <cmocka.h>

#include "clock.h"
#include "pipeline/health.h"

#define LIMIT_S		10
#define LIMIT_NS	(LIMIT_S * CLOCK_NS_PER_S)

static Health health;
static HealthSample sample;

/* Observe once a second; "*moving", if given, grows each time. */
static HealthFault
pass(int seconds, uint64 *moving)
{
	for (int i = 0; i < seconds; i++)
	{
		sample.now_ns += CLOCK_NS_PER_S;
		if (moving != NULL)
			(*moving)++;
		health_observe(&health, &sample);
	}
	return health_fault(&health, LIMIT_NS);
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
assert_comes_in_time(HealthFault fault, uint64 *moving)
{
	assert_int_equal(pass(LIMIT_S - 1, moving), HEALTH_OK);
	assert_int_equal(pass(2, moving), fault);
}

/* Or a broken tablespace that all nodes share would hide a dead postmaster. */
static void
test_the_worst_fault_counts(void **state)
{
	sample.disk_fails = true;
	sample.failed_tablespaces = 2;
	assert_comes_in_time(HEALTH_DISK_FAILS, NULL);
	assert_int_equal(health_severity(&health, HEALTH_DISK_FAILS), 2);

	sample.awaits_disk = sample.is_tablespace = true;
	assert_int_equal(pass(LIMIT_S + 1, NULL), HEALTH_DISK_HANGS);
	assert_int_equal(health_severity(&health, HEALTH_DISK_HANGS), HEALTH_SEVERITY_TABLESPACE_HANGS);

	sample.connection = HEALTH_CONNECTION_IGNORED;
	assert_int_equal(pass(LIMIT_S + 1, NULL), HEALTH_NO_CONNECTIONS);
	assert_int_equal(health_severity(&health, HEALTH_NO_CONNECTIONS), HEALTH_SEVERITY_SERVER);
}

static void
test_idle_server_is_healthy(void **state)
{
	sample.connection = HEALTH_CONNECTION_ACCEPTED;
	sample.checkpointer_is_idle = true;
	assert_int_equal(pass(100, NULL), HEALTH_OK);
}

static void
test_wal_hangs_only_if_nothing_moves(void **state)
{
	sample.awaits_wal = true;
	assert_int_equal(pass(100, &sample.flushed), HEALTH_OK);
	assert_int_equal(pass(100, &sample.wal_io), HEALTH_OK);
	assert_comes_in_time(HEALTH_WAL_HANGS, NULL);
	assert_int_equal(pass(1, &sample.flushed), HEALTH_OK);
}

static void
test_disk_that_takes_wal_does_not_hang(void **state)
{
	sample.awaits_disk = true;
	assert_int_equal(pass(100, &sample.disk_steps), HEALTH_OK);
	sample.is_wal_disk = true;
	assert_int_equal(pass(100, &sample.flushed), HEALTH_OK);
	sample.is_wal_disk = false;
	assert_comes_in_time(HEALTH_DISK_HANGS, &sample.flushed);
}

static void
test_disk_error_has_to_last(void **state)
{
	sample.disk_fails = true;
	assert_int_equal(pass(LIMIT_S - 1, NULL), HEALTH_OK);
	sample.disk_fails = false;
	assert_int_equal(pass(1, NULL), HEALTH_OK);
	sample.disk_fails = true;
	assert_comes_in_time(HEALTH_DISK_FAILS, &sample.flushed);
}

static void
test_pause_of_the_host_does_not_count(void **state)
{
	sample.awaits_disk = sample.awaits_wal = true;
	sample.connection = HEALTH_CONNECTION_IGNORED;
	assert_int_equal(pass(2, NULL), HEALTH_OK);
	sample.now_ns += 100 * LIMIT_NS;
	assert_int_equal(pass(1, NULL), HEALTH_OK);
}

static void
test_port_must_have_been_open(void **state)
{
	sample.connection = HEALTH_CONNECTION_UNREACHED;
	assert_int_equal(pass(100, NULL), HEALTH_OK);
	sample.connection = HEALTH_CONNECTION_REFUSED;
	assert_int_equal(pass(100, NULL), HEALTH_OK);
	sample.connection = HEALTH_CONNECTION_ACCEPTED;
	assert_int_equal(pass(1, NULL), HEALTH_OK);

	/* Sessions may still come through the Unix-domain socket. */
	sample.connection = HEALTH_CONNECTION_REFUSED;
	sample.has_new_session = true;
	assert_comes_in_time(HEALTH_NO_CONNECTIONS, NULL);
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
		assert_int_equal(pass(100, NULL), HEALTH_OK);
		sample.has_new_session = false;
		assert_comes_in_time(HEALTH_NO_CONNECTIONS, &sample.flushed);
	}
}

/* The others are asked about a target only if it is the fault that is reported. */
static void
test_target_hides_no_other_fault(void **state)
{
	sample.target_fails = true;
	assert_comes_in_time(HEALTH_TARGET_FAILS, NULL);
	sample.disk_fails = true;
	sample.failed_tablespaces = 1;
	assert_int_equal(pass(LIMIT_S + 1, NULL), HEALTH_DISK_FAILS);
}

static void
test_shutdowns(void **state)
{
	sample.is_stopping = true;
	assert_int_equal(pass(2, NULL), HEALTH_SMART_SHUTDOWN);

	/* Its checkpoint may take long. */
	sample.ends_sessions = true;
	assert_int_equal(pass(100, NULL), HEALTH_OK);
	sample.checkpointer_is_idle = true;
	assert_comes_in_time(HEALTH_SHUTDOWN_HANGS, NULL);
}

/* The postmaster would not carry out a fast shutdown. */
static void
test_other_faults_come_before_a_smart_shutdown(void **state)
{
	sample.is_stopping = true;
	sample.connection = HEALTH_CONNECTION_IGNORED;
	assert_int_equal(pass(LIMIT_S + 1, NULL), HEALTH_NO_CONNECTIONS);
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
		cmocka_unit_test_setup(test_other_faults_come_before_a_smart_shutdown, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
