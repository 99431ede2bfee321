/*-------------------------------------------------------------------------
 *
 * test_probe_times.c
 *		The mean of the latest durations that a probe has measured.
 *
 * If this broke, a single slow probe, or one of long ago, could depose a primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>

#include <cmocka.h>

#include "failover/health/probe_times.h"
#include "port/clock.h"

static void
test_mean_of_the_latest_times(void **state)
{
	ProbeTimes	times = {0};

	probe_times_add(&times, 1);
	assert_int_equal(probe_times_mean_ms(&times, 2, 4), 0);
	probe_times_add(&times, 1);
	assert_int_equal(probe_times_mean_ms(&times, 2, 4), 1);
	for (int i = 1; i <= 100; i++)
		probe_times_add(&times, 2 * i * CLOCK_NS_PER_MS);
	assert_int_equal(probe_times_mean_ms(&times, 2, 4), 197);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_mean_of_the_latest_times),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
