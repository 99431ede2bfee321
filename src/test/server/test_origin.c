/*-------------------------------------------------------------------------
 *
 * test_origin.c
 *		Unit tests of the WAL by which a start judges who has written the data.
 *
 * If this broke, what another server has written would go unnoticed in a file that cannot
 * be read.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/data/origin.c"
#include "wal_fixture.h"

bool
progress_read_confirmed(RaftPosition *confirmed)
{
	confirmed->timeline = 1;
	confirmed->lsn = PAGE(6);
	return true;
}

static void
test_failure_is_not_the_end(void **state)
{
	ControlFileData control = {.checkPoint = PAGE(4)};

	assert_int_equal(examine_wal(&control, 1).end, PAGE(10));
	for (int fault = 0; fault < WAL_FAULTS; fault++)
	{
		wal_break(8, fault);
		assert_int_equal(examine_wal(&control, 1).end, InvalidXLogRecPtr);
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
