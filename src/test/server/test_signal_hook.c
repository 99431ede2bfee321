/*-------------------------------------------------------------------------
 *
 * test_signal_hook.c
 *		Unit tests of the filter before a signal's handler, and of the check of that handler.
 *
 * If this broke, pg_leader would run in a server that does not call it as it expects.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "calls_fixture.h"
#include "error_fixture.h"
#include "internals/signal_hook.h"

NOTING(server_handler, 'S', int signal_number);

static volatile bool is_passed_on = true;

static bool
filter_signal(int signal_number)
{
	note('a');
	return is_passed_on;
}

static void
test_filter_of_a_signal(void **state)
{
	(void) signal(SIGUSR2, SIG_IGN);
	ASSERT_ERROR(signal_hook_filter(SIGUSR2, filter_signal), MISMATCH);

	(void) signal(SIGUSR2, server_handler);
	signal_hook_filter(SIGUSR2, filter_signal);
	(void) raise(SIGUSR2);
	assert_calls("aS");
	is_passed_on = false;
	(void) raise(SIGUSR2);
	assert_calls("a");
	ASSERT_ERROR(signal_hook_filter(SIGUSR2, filter_signal), "already has a filter");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_filter_of_a_signal),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
