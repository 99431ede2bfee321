/*-------------------------------------------------------------------------
 *
 * test_control_slot.c
 *		Unit tests of the races between a session's request and the ticker.
 *
 * If this broke, the ticker would carry out what nobody waits for any more, or
 * an operator would get the answer to another one's request.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "shared_fixture.h"

static int
set_up(void **state)
{
	shared_fixture_begin();
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

/* Nobody waits any more, and another session writes down that it asks. */
static void
test_request_of_another_requester(void **state)
{
	ControlSlot *control = &shared_state->control;
	ControlCall taken = {0};
	uint64		word;

	word = control_slot_prepare(control, CONTROL_TRANSFER, 1, NULL, "first", 11);
	control_slot_ask(control, word);
	word = control_slot_prepare(control, CONTROL_TRANSFER, 2, NULL, "second", 12);
	assert_true(control_slot_take(control, &taken));
	assert_int_equal(taken.request, CONTROL_NONE);

	control_slot_ask(control, word);
	assert_true(control_slot_take(control, &taken));
	assert_int_equal(taken.request, CONTROL_TRANSFER);
	assert_int_equal(taken.argument, 2);
	assert_string_equal(taken.requested_by, "second");
	control_slot_answer(control, &taken);
	assert_true(control_slot_is_answered(control, word));
	assert_false(control_slot_take(control, &taken));
}

/* The ticker has taken a request just before its session gave up. */
static void
test_late_answer_is_none_to_the_next_request(void **state)
{
	ControlSlot *control = &shared_state->control;
	ControlCall taken = {0};
	uint64		word;

	word = control_slot_prepare(control, CONTROL_STEP_DOWN, 0, NULL, "first", 11);
	control_slot_ask(control, word);
	assert_true(control_slot_take(control, &taken));
	control_slot_withdraw(control, word);

	word = control_slot_prepare(control, CONTROL_STEP_DOWN, 0, NULL, "second", 12);
	control_slot_ask(control, word);
	control_slot_answer(control, &taken);
	assert_false(control_slot_is_answered(control, word));

	assert_true(control_slot_take(control, &taken));
	assert_string_equal(taken.requested_by, "second");
	control_slot_answer(control, &taken);
	assert_true(control_slot_is_answered(control, word));
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_request_of_another_requester),
		TEST(test_late_answer_is_none_to_the_next_request),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
