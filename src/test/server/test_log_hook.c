/*-------------------------------------------------------------------------
 *
 * test_log_hook.c
 *		Unit tests of the order in which filters and observers see a message.
 *
 * If this broke, another filter could hide the warning by which an interrupted commit is caught.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "calls_fixture.h"
#include "error_fixture.h"
#include "internals/log_hook.h"

/* What the module needs of the server. */
emit_log_hook_type emit_log_hook;

NOTING(library_log_hook, 'L', ErrorData *message);
NOTING(observe, 'o', const ErrorData *message);

static bool
first_filter(ErrorData *message)
{
	note('a');
	return true;
}

static bool
second_filter(ErrorData *message)
{
	note('b');
	return message->elevel != WARNING;
}

static void
test_filters_of_the_log(void **state)
{
	ErrorData	message = {.elevel = LOG};

	emit_log_hook = library_log_hook;
	log_hook_add_filter(first_filter);
	log_hook_add_observer(observe);
	log_hook_add_filter(second_filter);
	emit_log_hook(&message);
	assert_calls("baLo");
	message.elevel = WARNING;
	emit_log_hook(&message);
	assert_calls("bo");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_filters_of_the_log),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
