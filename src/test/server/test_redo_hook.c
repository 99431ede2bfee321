/*-------------------------------------------------------------------------
 *
 * test_redo_hook.c
 *		Unit tests of the callbacks around the replay of a record, and of the checks of RmgrTable.
 *
 * If this broke, pg_leader would run in a server that does not call it as it expects.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "calls_fixture.h"
#include "catalog/pg_control.h"
#include "error_fixture.h"
#include "internals/redo_hook.h"

/* What the module needs of the server. */
RmgrData	RmgrTable[RM_MAX_ID + 1];
bool		EnableHotStandby = true;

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

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_callbacks_of_replay),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
