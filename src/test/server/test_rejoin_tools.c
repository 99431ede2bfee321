/*-------------------------------------------------------------------------
 *
 * test_rejoin_tools.c
 *		Unit tests of the end of WAL that pg_rewind is given without a replay.
 *
 * If this broke, pg_rewind would overlook the pages that were changed in WAL that could not
 * be read, and leave them in the data.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/rejoin/rejoin_tools.c"
#include "wal_fixture.h"

/* Defined here, so that standby_limits.c and what it needs are not linked. */
const char *const standby_limit_names[STANDBY_LIMIT_COUNT];

static void
test_failure_is_not_the_end(void **state)
{
	ControlFileData control = {.state = DB_IN_ARCHIVE_RECOVERY,.checkPoint = PAGE(4)};

	control.checkPointCopy.ThisTimeLineID = 1;
	assert_int_equal(find_end_without_replay(".", &control, 1), PAGE(10));
	for (int fault = 0; fault < WAL_FAULTS; fault++)
	{
		wal_break(8, fault);
		assert_int_equal(find_end_without_replay(".", &control, 1), InvalidXLogRecPtr);
		wal_repair(8);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_failure_is_not_the_end),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
