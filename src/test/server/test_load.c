/*-------------------------------------------------------------------------
 *
 * test_load.c
 *		When a disk counts as busy with the server's own work.
 *
 * If this broke, a user's temporary files could depose a primary, or ordinary commits would hide a slow disk.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>

#include <cmocka.h>

#include "port/clock.h"
#include "failover/health/load.h"

#define KB		UINT64CONST(1024)
#define MB		(1024 * KB)

static DiskLoad load;
static LoadCounters counters;

/* The sessions move so many bytes in each second.  Returns whether the disk is busy then. */
static bool
work(int seconds, uint64 read, uint64 written, uint64 wal)
{
	for (int i = 0; i < seconds; i++)
	{
		counters.at_ns += CLOCK_NS_PER_S;
		counters.read += read;
		counters.written += written;
		counters.wal += wal;
		load_count_disk(&load, &counters);
	}
	return load_disk_is_busy(&load, counters.at_ns);
}

static int
set_up(void **state)
{
	memset(&load, 0, sizeof(load));
	memset(&counters, 0, sizeof(counters));
	return 0;
}

static void
test_first_counters_are_no_load(void **state)
{
	assert_false(work(1, 1000 * MB, 1000 * MB, 0));
}

static void
test_rates(void **state)
{
	assert_false(work(100, 512 * KB - 1, 4 * MB - 1, 0));
	assert_true(work(1, 512 * KB, 0, 0));
	assert_true(work(4, 0, 0, 0));
	assert_false(work(1, 0, 0, 0));
	assert_true(work(1, 0, 4 * MB, 0));
}

static void
test_replicated_writes_do_not_count(void **state)
{
	assert_false(work(100, 0, 200 * MB, 100 * MB));
	counters.commits += 10000;
	assert_false(work(1, 0, 10000 * 16 * KB, 0));
	assert_true(work(1, 0, 204 * MB, 100 * MB));
}

static void
test_burst_counts_until_it_is_written_back(void **state)
{
	(void) work(1, 0, 0, 0);
	assert_true(work(1, 0, 1000 * MB, 0));
	assert_true(work(48, 0, 0, 0));
	assert_false(work(2, 0, 0, 0));

	(void) work(1000, 0, 1000 * MB, 0);
	assert_false(work(120, 0, 0, 0));
}

static void
test_session_that_ends_counts_once(void **state)
{
	(void) work(1, 1000 * MB, 1000 * MB, 0);
	counters.read = counters.written = 0;
	assert_false(work(1, 0, 0, 0));
	assert_false(work(1, 1000 * MB, 1000 * MB, 0));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_first_counters_are_no_load, set_up),
		cmocka_unit_test_setup(test_rates, set_up),
		cmocka_unit_test_setup(test_replicated_writes_do_not_count, set_up),
		cmocka_unit_test_setup(test_burst_counts_until_it_is_written_back, set_up),
		cmocka_unit_test_setup(test_session_that_ends_counts_once, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
