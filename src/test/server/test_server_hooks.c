/*-------------------------------------------------------------------------
 *
 * test_server_hooks.c
 *		Unit tests of the order in which src/internals calls its callbacks, and
 *		of its checks of the server.
 *
 * If this broke, another filter could hide the warning by which an interrupted
 * commit is caught, a restart could come after other libraries have started, or
 * pg_leader would run in a server that does not call it as it expects.
 *
 * Callbacks cannot be removed, so each module has one test.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "error_fixture.h"
#include "internals/log_hook.h"
#include "internals/redo_hook.h"
#include "internals/session_hook.h"
#include "internals/shmem_hook.h"
#include "internals/signal_hook.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "tcop/utility.h"

#define MISMATCH	"this server does not work as pg_leader expects"

/* What the modules need of the server. */
emit_log_hook_type emit_log_hook;
shmem_request_hook_type shmem_request_hook;
shmem_startup_hook_type shmem_startup_hook;
ProcessUtility_hook_type ProcessUtility_hook;
RmgrData	RmgrTable[RM_MAX_ID + 1];
bool		EnableHotStandby = true;

/* A letter for each call since the last check: a capital for the server or another library. */
static char calls[32];

static void
note(char letter)
{
	calls[strlen(calls)] = letter;
}

static void
assert_calls(const char *expected)
{
	assert_string_equal(calls, expected);
	memset(calls, 0, sizeof(calls));
}

/* Defines a function with those parameters that only notes its letter. */
#define NOTING(name, letter, ...) \
	static void name(__VA_ARGS__) { note(letter); } \
	extern int no_such_variable

/* ----------
 * Messages
 * ----------
 */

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

/* ----------
 * Shared memory
 * ----------
 */

NOTING(library_startup, 'L', void);
NOTING(step_a, 'a', void);
NOTING(step_b, 'b', void);
NOTING(step_c, 'c', void);
NOTING(step_d, 'd', void);

static void
test_steps_of_a_start(void **state)
{
	shmem_startup_hook = library_startup;
	shmem_hook_on_startup(step_a);
	shmem_hook_before_startup(step_b);
	shmem_hook_on_startup(step_c);
	shmem_hook_before_startup(step_d);
	shmem_startup_hook();
	assert_calls("dbLac");
}

/* ----------
 * Utility commands
 * ----------
 */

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

/* ----------
 * Replay
 * ----------
 */

NOTING(before_record, 'a', XLogReaderState *record);
NOTING(after_record, 'b', XLogReaderState *record);
NOTING(later_after_record, 'c', XLogReaderState *record);

const char *
xact_identify(uint8 info)
{
	return "COMMIT";
}

static const char *
identify_xlog(uint8 info)
{
	return info == XLOG_CHECKPOINT_ONLINE ? "CHECKPOINT_ONLINE" :
		info == XLOG_CHECKPOINT_SHUTDOWN ? "CHECKPOINT_SHUTDOWN" : "PARAMETER_CHANGE";
}

/* 'U' stands for a replay that leaves the limits unchecked. */
static void
redo_xlog(XLogReaderState *record)
{
	note(EnableHotStandby ? 'S' : 'U');
}

static void
replay(uint8 info)
{
	DecodedXLogRecord record = {.header = {.xl_rmid = RM_XLOG_ID,.xl_info = info}};
	XLogReaderState reader = {.record = &record};

	RmgrTable[RM_XLOG_ID].rm_redo(&reader);
}

static void
test_callbacks_of_replay(void **state)
{
	RmgrTable[RM_XLOG_ID].rm_redo = redo_xlog;
	RmgrTable[RM_XLOG_ID].rm_identify = identify_xlog;
	ASSERT_ERROR(redo_hook_before(REDO_CHECKPOINT, before_record), MISMATCH);
	assert_non_null(strstr(error.detail, "entries of RmgrTable"));
	RmgrTable[RM_XACT_ID].rm_identify = xact_identify;
	ASSERT_ERROR(redo_hook_before(REDO_PREPARE, before_record), MISMATCH);
	assert_non_null(strstr(error.detail, "types of WAL records"));

	redo_hook_after(REDO_CHECKPOINT, after_record);
	redo_hook_before(REDO_CHECKPOINT, before_record);
	redo_hook_after(REDO_CHECKPOINT, later_after_record);
	redo_hook_accept_higher_limits();
	redo_hook_after(REDO_PARAMETER_CHANGE, after_record);
	replay(XLOG_PARAMETER_CHANGE);
	assert_calls("Ub");
	replay(XLOG_CHECKPOINT_ONLINE);
	replay(XLOG_CHECKPOINT_SHUTDOWN | XLR_CHECK_CONSISTENCY);
	assert_calls("aSbcaSbc");
	replay(XLOG_NOOP);
	assert_calls("S");
}

/* ----------
 * Signals
 * ----------
 */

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
		cmocka_unit_test(test_filters_of_the_log),
		cmocka_unit_test(test_steps_of_a_start),
		cmocka_unit_test(test_wrappers_of_a_command),
		cmocka_unit_test(test_callbacks_of_replay),
		cmocka_unit_test(test_filter_of_a_signal),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
