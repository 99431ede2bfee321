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

/* ----------
 * The server's way to set a handler, as in version 17
 * ----------
 */

typedef void (*SignalHandler) (int signal_number);

static SignalHandler table[NSIG];

static void
wrapper(int signal_number)
{
	table[signal_number] (signal_number);
}

/* Its name in the library, and what it returns, depend on the version. */
extern SignalHandler set_handler(int signal_number, SignalHandler handler) asm(CppAsString2(pqsignal));

SignalHandler
set_handler(int signal_number, SignalHandler handler)
{
	SignalHandler listed = table[signal_number];
	SignalHandler former = signal(signal_number, handler == SIG_DFL ? SIG_DFL : wrapper);

	if (handler != SIG_DFL)
		table[signal_number] = handler;
	return former == wrapper ? listed : former;
}

/* ----------
 * Another library, which passes the signal on
 * ----------
 */

static SignalHandler saved_by_library;
static volatile int library_depth = 0;

/* A circle shows as a second "L", instead of overflowing the stack. */
static void
library_handler(int signal_number)
{
	note('L');
	if (library_depth++ == 0)
		saved_by_library(signal_number);
	library_depth--;
}

static void
test_handler_of_a_library(void **state)
{
	const struct
	{
		SignalHandler (*set) (int signal_number, SignalHandler handler);
		bool		is_before_filter;
		const char *calls;
	}			rows[] =

	{
		{signal, true, "aLS"},
		{signal, false, "LaS"},
#if PG_VERSION_NUM < 180000
		{set_handler, true, "aLS"},
		{set_handler, false, "LaS"},
#endif
	};

	for (size_t i = 0; i < lengthof(rows); i++)
	{
		(void) set_handler(SIGUSR1, server_handler);
		if (rows[i].is_before_filter)
			saved_by_library = rows[i].set(SIGUSR1, library_handler);
		signal_hook_filter(SIGUSR1, filter_signal);
		if (!rows[i].is_before_filter)
			saved_by_library = rows[i].set(SIGUSR1, library_handler);
		(void) raise(SIGUSR1);
		assert_calls(rows[i].calls);
	}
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
		cmocka_unit_test(test_handler_of_a_library),
		cmocka_unit_test(test_filter_of_a_signal),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
