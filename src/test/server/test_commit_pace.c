/*-------------------------------------------------------------------------
 *
 * test_commit_pace.c
 *		Unit tests of the wait by which commits keep to the pace of replay.
 *
 * If this broke, commits would outrun their pace, wait without need, or stop.
 *
 * Time passes only while the test's commit sleeps.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlog.h"
#include "error_fixture.h"
#include "executor/instrument.h"
#include "failover/replay/commit_pace.h"
#include "shared_fixture.h"
#include "utils/wait_event.h"

/* So that a kilobyte costs a millisecond. */
#define PACE		1000000

static CommitPace *pace;
static void (*meanwhile) (void);
static uint32 wait_event;

/* What commit_pace.c needs of the server. */
WalUsage	pgWalUsage;
XLogRecPtr	XactLastRecEnd;
uint32	   *my_wait_event_info = &wait_event;
volatile sig_atomic_t QueryCancelPending;
volatile sig_atomic_t ProcDiePending;

#if PG_VERSION_NUM >= 170000
uint32
WaitEventExtensionNew(const char *wait_event_name)
{
	return PG_WAIT_EXTENSION;
}
#endif

void
pg_usleep(long microsec)
{
	assert_int_equal(wait_event, PG_WAIT_EXTENSION);
	now_ns += microsec * CLOCK_NS_PER_US;
	if (meanwhile != NULL)
		meanwhile();
}

/* Returns the milliseconds that it has waited. */
static uint64
commit(uint64 kilobytes)
{
	uint64		begin_ns = now_ns;
	uint32		others = pg_atomic_read_u32(&pace->waiting);

	pgWalUsage.wal_bytes += 1000 * kilobytes;
	XactLastRecEnd += 1000 * kilobytes;
	commit_pace_wait();
	assert_int_equal(pg_atomic_read_u32(&pace->waiting), others);
	return (now_ns - begin_ns + CLOCK_NS_PER_MS / 2) / CLOCK_NS_PER_MS;
}

/* No time is saved up afterward. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	shared_fixture_publish(SELF, 7, 3600 * CLOCK_NS_PER_S);
	shared_fixture_enter(SERVER_PRIMARY);
	pace = &shared_state->failover.pace;
	guc_max_replay_lag_ms = 1000;
	meanwhile = NULL;
	QueryCancelPending = false;
	commit_pace_set(PACE, InvalidXLogRecPtr);
	(void) commit(50);
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static void
test_commits_keep_to_the_pace(void **state)
{
	assert_int_equal(commit(30), 30);
	now_ns += 10 * CLOCK_NS_PER_MS;
	assert_int_equal(commit(30), 20);
	pg_atomic_write_u32(&pace->waiting, 3);
	assert_int_equal(commit(30), 120);
	assert_int_equal(pg_atomic_read_u64(&pace->paced_commits), 3);
	assert_int_equal(pg_atomic_read_u64(&pace->paced_ns) / CLOCK_NS_PER_MS, 170);
}

static void
test_pace_that_is_not_reached_is_free(void **state)
{
	for (int i = 0; i < 100; i++)
	{
		now_ns += 11 * CLOCK_NS_PER_MS;
		assert_int_equal(commit(10), 0);
	}

	/* Nor is anything owed for a time without a pace. */
	commit_pace_set(0, InvalidXLogRecPtr);
	assert_int_equal(commit(100000), 0);
	commit_pace_set(PACE, InvalidXLogRecPtr);
	assert_int_equal(commit(10), 0);

	/* Or for what is replayed. */
	commit_pace_set(PACE, XactLastRecEnd + 1000 * 1000);
	assert_int_equal(commit(1000), 0);
	assert_int_equal(pg_atomic_read_u64(&pace->paced_commits), 0);
}

static void
another_passes(void)
{
	pg_atomic_write_u64(&pace->passed_at_ns, now_ns);
}

static void
test_commits_never_stop(void **state)
{
	pg_atomic_write_u32(&pace->waiting, 1000);
	assert_in_range(commit(100000), 500, 550);
	meanwhile = another_passes;
	assert_in_range(commit(100000), 10000, 10050);
}

static void
cancel(void)
{
	QueryCancelPending = true;
}

static void
lift(void)
{
	commit_pace_set(0, InvalidXLogRecPtr);
}

static void
switch_over(void)
{
	shared_fixture_enter(SERVER_SWITCHOVER);
}

static void
test_wait_ends_early(void **state)
{
	void		(*const events[]) (void) = {cancel, lift, switch_over};

	for (size_t i = 0; i < lengthof(events); i++)
	{
		QueryCancelPending = false;
		commit_pace_set(PACE, InvalidXLogRecPtr);
		meanwhile = events[i];
		assert_in_range(commit(400), 1, 50);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_commits_keep_to_the_pace, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_pace_that_is_not_reached_is_free, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_commits_never_stop, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_wait_ends_early, set_up, tear_down),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
