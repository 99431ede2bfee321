/*-------------------------------------------------------------------------
 *
 * test_bulk_writers.c
 *		Which sessions a primary ends so that its standbys can catch up.
 *
 * If this broke, a primary with a trouble would end sessions that are not in the way, or leave those that are.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "failover/health/bulk_writers.h"
#include "failover/health/kernel_counters.h"
#include "failover/server/dismissal.h"
#include "internals/process_table.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

#define PID			4711
#define LONG_S		3

int			MaxConnections = 1;
MemoryContext TopMemoryContext;

static ServerProcess session = {.pid = PID};
static bool has_written;
static uint64 used_ns;
static uint64 work_ns;			/* what it uses in a second */
static uint64 now_ns;
static int	signals;

void *
MemoryContextAllocZero(MemoryContext context, Size size)
{
	static uint64 memory[16];

	assert_true(size <= sizeof(memory));
	return memory;
}

ServerProcess
process_table_read(int index)
{
	return session;
}

bool
dismissal_is_enlisted(int index, pid_t pid)
{
	return has_written;
}

uint64
kernel_counters_used_ns(pid_t pid)
{
	return used_ns;
}

int
kill(pid_t pid, int signal_number)
{
	assert_int_equal(pid, PID);
	assert_int_equal(signal_number, SIGTERM);
	signals++;
	return 0;
}

/* The session has done much, and now begins a transaction in which it works. */
static int
set_up(void **state)
{
	static LocalTransactionId last = 0;

	session.transaction = ++last;
	session.wait_event = WAIT_EVENT_WAL_WRITE;
	has_written = true;
	used_ns = 100 * CLOCK_NS_PER_S;
	work_ns = 10 * CLOCK_NS_PER_MS;
	signals = 0;
	return 0;
}

/* Looks once a second, and returns how many signals the session has got so far. */
static int
pass(int seconds, bool ends)
{
	for (int i = 0; i < seconds; i++)
	{
		now_ns += CLOCK_NS_PER_S;
		used_ns += work_ns;
		bulk_writers_watch(ends, LONG_S * CLOCK_NS_PER_S, now_ns);
	}
	return signals;
}

static void
test_long_transaction_is_ended_once(void **state)
{
	assert_int_equal(pass(LONG_S, true), 0);
	assert_int_equal(pass(1, true), 1);
	assert_non_null(strstr(error.message, "PID 4711"));
	assert_int_equal(pass(100, true), 1);
}

static void
test_time_counts_before_the_decision(void **state)
{
	assert_int_equal(pass(100, false), 0);
	assert_int_equal(pass(1, true), 1);
}

static void
test_short_transactions_go_on(void **state)
{
	for (int i = 0; i < 10; i++)
	{
		(void) set_up(state);
		assert_int_equal(pass(LONG_S, true), 0);
	}
	session.transaction = 0;
	assert_int_equal(pass(100, true), 0);
}

static void
test_session_that_has_never_written_goes_on(void **state)
{
	has_written = false;
	assert_int_equal(pass(100, true), 0);
}

static void
test_transaction_that_only_waits_goes_on(void **state)
{
	work_ns /= 100;
	assert_int_equal(pass(100, true), 0);
	assert_int_equal(pass(1, true), 1);
}

static void
test_unknown_processor_time_is_no_evidence(void **state)
{
	used_ns = work_ns = 0;
	(void) pass(1, true);
	used_ns = 100 * CLOCK_NS_PER_S;
	assert_int_equal(pass(100, true), 0);
}

static void
test_transaction_is_ended_only_while_it_is_busy(void **state)
{
	const uint32 idle[] = {WAIT_EVENT_CLIENT_READ, WAIT_EVENT_SYNC_REP, PG_WAIT_EXTENSION, PG_WAIT_LOCK};
	const uint32 busy[] = {0, WAIT_EVENT_DATA_FILE_EXTEND, PG_WAIT_LWLOCK};

	for (int i = 0; i < lengthof(busy); i++)
	{
		(void) set_up(state);
		for (int j = 0; j < lengthof(idle); j++)
		{
			session.wait_event = idle[j];
			assert_int_equal(pass(100, true), 0);
		}
		session.wait_event = busy[i];
		assert_int_equal(pass(1, true), 1);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_long_transaction_is_ended_once, set_up),
		cmocka_unit_test_setup(test_time_counts_before_the_decision, set_up),
		cmocka_unit_test_setup(test_short_transactions_go_on, set_up),
		cmocka_unit_test_setup(test_session_that_has_never_written_goes_on, set_up),
		cmocka_unit_test_setup(test_transaction_that_only_waits_goes_on, set_up),
		cmocka_unit_test_setup(test_unknown_processor_time_is_no_evidence, set_up),
		cmocka_unit_test_setup(test_transaction_is_ended_only_while_it_is_busy, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
