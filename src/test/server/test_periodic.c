/*-------------------------------------------------------------------------
 *
 * test_periodic.c
 *		Unit tests of when the scheduler reports a result as unknown.
 *
 * If this broke, a healthy node would blame a process that does not exist.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "job_fixture.h"

static bool is_wanted;

static bool
prepare(const void *context)
{
	return is_wanted;
}

static Periodic task = {.check = PERIODIC_NAMES,.prepare = prepare};

static bool
is_stale_after(uint64 duration_ns)
{
	now_ns += duration_ns;
	(void) periodic_advance(&task, NULL);
	return periodic_is_stale(task.check);
}

static int
set_up(void **state)
{
	job_fixture_begin(&task);
	job_cannot_start = is_wanted = true;
	return is_stale_after(0);
}

static void
test_failed_starts_make_a_result_unknown(void **state)
{
	assert_false(is_stale_after(LIMIT_NS - 1));
	assert_true(is_stale_after(1));
	is_wanted = false;
	assert_false(is_stale_after(1));
}

static void
test_a_run_that_is_put_off_is_not_awaited(void **state)
{
	is_wanted = false;
	assert_false(is_stale_after(1));
	assert_false(is_stale_after(LIMIT_NS));
	is_wanted = true;
	assert_false(is_stale_after(1));
	assert_true(is_stale_after(LIMIT_NS));
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_failed_starts_make_a_result_unknown),
		TEST(test_a_run_that_is_put_off_is_not_awaited)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
