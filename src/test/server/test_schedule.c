/*-------------------------------------------------------------------------
 *
 * test_schedule.c
 *		Unit tests of when a worker's child is due, is overdue, and has a stale result.
 *
 * If this broke, slow work would never finish, or the result of a check that hangs would stand forever.
 *
 *-------------------------------------------------------------------------
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "process/schedule.h"

#define LIMIT		100
#define START		1000
#define SECOND		UINT64_C(1000000000)

enum
{
	DUE = 1, OVERDUE = 2, STALE = 4
};

static int
judge(const Schedule *schedule, ScheduleChild child, uint64_t now)
{
	ScheduleVerdict verdict = schedule_judge(schedule, child, false, LIMIT, now);

	return verdict.is_due * DUE + verdict.is_overdue * OVERDUE + verdict.is_stale * STALE;
}

static Schedule
begun(void)
{
	Schedule	schedule = {0};

	assert_int_equal(judge(&schedule, SCHEDULE_NO_CHILD, START), DUE);
	schedule_begin(&schedule, START);
	return schedule;
}

static void
test_a_run_is_due_after_its_interval(void **state)
{
	Schedule	schedule = begun();

	schedule_deliver(&schedule, LIMIT, START + 1);
	schedule_repeat(&schedule, 5 * LIMIT, START + 1);
	assert_int_equal(judge(&schedule, SCHEDULE_NO_CHILD, START + 5 * LIMIT), 0);
	assert_int_equal(judge(&schedule, SCHEDULE_NO_CHILD, START + 5 * LIMIT + 1), DUE);

	schedule = begun();
	schedule_deliver(&schedule, LIMIT, START);
	schedule_repeat(&schedule, SCHEDULE_NEVER, START);
	assert_int_equal(judge(&schedule, SCHEDULE_NO_CHILD, UINT64_MAX - 1), 0);
}

static void
test_a_request_during_a_run_is_served_after_it(void **state)
{
	Schedule	schedule = begun();

	schedule_ask(&schedule, 0);
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_RUNS, START + 1), 0);
	schedule_deliver(&schedule, LIMIT, START + 2);
	schedule_repeat(&schedule, LIMIT, START + 2);
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_LINGERS, START + 2), 0);
	assert_int_equal(judge(&schedule, SCHEDULE_NO_CHILD, START + 2), DUE);
}

static void
test_a_run_is_overdue_at_its_limit(void **state)
{
	Schedule	schedule = begun();

	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_RUNS, START - 1), 0);
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_RUNS, START + LIMIT - 1), 0);
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_RUNS, START + LIMIT), OVERDUE | STALE);
	assert_true(schedule_judge(&schedule, SCHEDULE_CHILD_RUNS, true, LIMIT, START).is_stale);
}

static void
test_slow_work_gets_more_time(void **state)
{
	Schedule	schedule = begun();

	schedule_allow_more(&schedule);
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_RUNS, START + 2 * LIMIT - 1), 0);
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_RUNS, START + 2 * LIMIT), OVERDUE | STALE);
	schedule_deliver(&schedule, LIMIT, START + LIMIT);
	assert_int_equal(schedule.doublings, 1);
	schedule_deliver(&schedule, LIMIT, START + LIMIT - 1);
	assert_int_equal(schedule.doublings, 0);
	for (int i = 0; i < 100; i++)
		schedule_allow_more(&schedule);
	assert_int_equal(schedule.doublings, SCHEDULE_MOST_DOUBLINGS);
}

static void
test_failures_add_up_to_a_stale_result(void **state)
{
	static const int pauses[] = {10, 20, 25, 25};
	Schedule	schedule = begun();
	uint64_t	now = START;

	for (int i = 0; i < 4; i++)
	{
		schedule_back_off(&schedule, 10, 25, now);
		now += pauses[i];
		assert_int_equal(judge(&schedule, SCHEDULE_NO_CHILD, now - 1), 0);
		assert_int_equal(judge(&schedule, SCHEDULE_NO_CHILD, now), DUE);
		schedule_begin(&schedule, now);
	}
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_RUNS, START + LIMIT - 1), 0);
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_RUNS, START + LIMIT), STALE);
	schedule_deliver(&schedule, LIMIT, START + LIMIT);
	schedule_repeat(&schedule, LIMIT, START + LIMIT);
	assert_int_equal(judge(&schedule, SCHEDULE_NO_CHILD, START + LIMIT), 0);
	assert_int_equal(schedule.pause_ns, 0);
}

static void
test_a_child_that_lingers_blocks_the_next(void **state)
{
	Schedule	schedule = begun();

	schedule_deliver(&schedule, LIMIT, START + 5);
	schedule_repeat(&schedule, 0, START + 5);
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_LINGERS, START + 5 + LIMIT - 1), 0);
	assert_int_equal(judge(&schedule, SCHEDULE_CHILD_LINGERS, START + 5 + LIMIT), STALE);
}

static void
test_the_limit_follows_the_setting(void **state)
{
	assert_int_equal(schedule_limit_ns(10000), 300 * SECOND);
	assert_int_equal(schedule_limit_ns(0), 300 * SECOND);
	assert_int_equal(schedule_limit_ns(2000), 60 * SECOND);
	assert_int_equal(schedule_limit_ns(1), 5 * SECOND);
	assert_true(schedule_limit_ns(INT32_MAX) < UINT64_MAX >> SCHEDULE_MOST_DOUBLINGS);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_run_is_due_after_its_interval),
		cmocka_unit_test(test_a_request_during_a_run_is_served_after_it),
		cmocka_unit_test(test_a_run_is_overdue_at_its_limit),
		cmocka_unit_test(test_slow_work_gets_more_time),
		cmocka_unit_test(test_failures_add_up_to_a_stale_result),
		cmocka_unit_test(test_a_child_that_lingers_blocks_the_next),
		cmocka_unit_test(test_the_limit_follows_the_setting)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
