/*-------------------------------------------------------------------------
 *
 * test_session_hook.c
 *		Unit tests of the order in which wrappers run a utility command.
 *
 * If this broke, a command could run before it has been checked.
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
#include "internals/session_hook.h"
#include "tcop/utility.h"

/* What the module needs of the server. */
ProcessUtility_hook_type ProcessUtility_hook;

void
standard_ProcessUtility(PlannedStmt *statement, const char *text, bool read_only_tree, ProcessUtilityContext context,
						ParamListInfo parameters, QueryEnvironment *environment, DestReceiver *receiver,
						QueryCompletion *completion)
{
	assert_string_equal(text, "VACUUM");
	note('S');
}

static void
inner_wrapper(Node *statement, const UtilityCall *call)
{
	note('(');
	session_hook_run_utility(call);
	note(')');
}

static void
outer_wrapper(Node *statement, const UtilityCall *call)
{
	note('[');
	session_hook_run_utility(call);
	note(']');
}

static void
test_wrappers_of_a_command(void **state)
{
	PlannedStmt statement = {.commandType = CMD_UTILITY};

	session_hook_around_utility(inner_wrapper);
	session_hook_around_utility(outer_wrapper);
	ProcessUtility_hook(&statement, "VACUUM", false, PROCESS_UTILITY_TOPLEVEL, NULL, NULL, NULL, NULL);
	assert_calls("[(S)]");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_wrappers_of_a_command),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
