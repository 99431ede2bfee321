/*-------------------------------------------------------------------------
 *
 * test_slot_mappings.c
 *		Unit tests of where the rebuilding of mapping files ends.
 *
 * If this broke, a copy of a logical slot would count as complete without some of its
 * mapping files, and would decode with the wrong catalog rows.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/slots/slot_mappings.h"
#include "wal_fixture.h"

static XLogSegNo last_segment;

static void
segment_path(char *path, XLogSegNo segment)
{
	last_segment = segment;
	strlcpy(path, wal_path(segment * wal_segment_size), MAXPGPATH);
}

static void
test_all_wal_up_to_the_end_is_needed(void **state)
{
	slot_mappings_rebuild(PAGE(4), PAGE(10), segment_path);
	assert_int_equal(last_segment, 2);
	ASSERT_ERROR(slot_mappings_rebuild(PAGE(4), PAGE(11), segment_path), "could not read WAL at 0/14000");
}

static void
test_failure_is_not_the_end(void **state)
{
	for (volatile int fault = 0; fault < WAL_FAULTS; fault++)
	{
		wal_break(8, fault);
		ASSERT_ERROR(slot_mappings_rebuild(PAGE(4), PAGE(10), segment_path), "0/10000: could not read file");
		wal_repair(8);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_all_wal_up_to_the_end_is_needed),
		TEST(test_failure_is_not_the_end),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
