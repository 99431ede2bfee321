/*-------------------------------------------------------------------------
 *
 * test_slow_syncs.c
 *		Unit tests of the verdict that a disk is slow.
 *
 * If this broke, a slow disk would go unnamed, or a warning would come and go.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "state/slow_syncs.h"

#define SLOW_NS		SLOW_SYNCS_BEGIN_NS
#define QUICK_NS	(SLOW_SYNCS_END_NS - 1)

static SlowSyncs syncs;
static uint64 now_ns;

static int
set_up(void **state)
{
	memset(&syncs, 0, sizeof(syncs));
	now_ns = CLOCK_NS_PER_S;
	return 0;
}

/* The verdict after so many more syncs of that duration. */
static uint64
after(int count, uint64 took_ns)
{
	for (int i = 0; i < count; i++)
	{
		now_ns += CLOCK_NS_PER_S + took_ns;
		slow_syncs_observe(&syncs, took_ns, now_ns);
	}
	return slow_syncs_duration_ns(&syncs, now_ns);
}

static void
test_begins_with_three_in_a_row(void **state)
{
	assert_int_equal(after(2, 20 * SLOW_NS), 0);
	assert_int_equal(after(10, SLOW_NS - 1), 0);
	assert_int_equal(after(2, SLOW_NS), 0);
	assert_int_equal(after(1, 20 * SLOW_NS), SLOW_NS);
}

static void
test_ends_with_three_quick_ones(void **state)
{
	assert_int_equal(after(3, SLOW_NS), SLOW_NS);
	assert_int_equal(after(2, QUICK_NS), SLOW_NS);
	assert_int_equal(after(10, QUICK_NS + 1), QUICK_NS + 1);
	assert_int_equal(after(3, QUICK_NS), 0);
}

static void
test_ages(void **state)
{
	assert_int_equal(after(3, SLOW_NS), SLOW_NS);
	now_ns += SLOW_SYNCS_AGE_NS;
	assert_int_equal(after(0, 0), SLOW_NS);
	now_ns++;
	assert_int_equal(after(0, 0), 0);
	assert_int_equal(after(2, SLOW_NS), 0);
}

static void
test_least_ignores_single_delays(void **state)
{
	(void) after(2, QUICK_NS);
	assert_int_equal(slow_syncs_least_ns(&syncs, now_ns), 0);
	(void) after(2, SLOW_NS);
	assert_int_equal(slow_syncs_least_ns(&syncs, now_ns), QUICK_NS);
	(void) after(1, SLOW_NS);
	assert_int_equal(slow_syncs_least_ns(&syncs, now_ns), SLOW_NS);
	assert_int_equal(slow_syncs_least_ns(&syncs, now_ns + SLOW_SYNCS_AGE_NS + 1), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_begins_with_three_in_a_row, set_up),
		cmocka_unit_test_setup(test_ends_with_three_quick_ones, set_up),
		cmocka_unit_test_setup(test_ages, set_up),
		cmocka_unit_test_setup(test_least_ignores_single_delays, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
