/*-------------------------------------------------------------------------
 *
 * test_slot_rules.c
 *		Unit tests of what a primary writes to WAL about its replication slots.
 *
 * If this broke, many slots would fill the archive, or their copies would be wrong.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/transam.h"
#include "error_fixture.h"
#include "failover/slots/slot_rules.h"

#define SLOTS			100
#define PHYSICAL		(SLOTS - 1)
#define POSITION		UINT64CONST(0x5000000)
#define XMIN			700

static ListedSlot slots[2][SLOTS];
static SlotList present;
static SlotList logged;

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* Makes both lists equal, with logical slots and one physical one. */
static int
set_up(void **state)
{
	for (int i = 0; i < SLOTS; i++)
	{
		SlotEntry	entry = {.restart_lsn = POSITION - 800,.catalog_xmin = XMIN};

		snprintf(NameStr(entry.name), NAMEDATALEN, "consumer_%d", i);
		if (i != PHYSICAL)
		{
			strlcpy(NameStr(entry.plugin), "pgoutput", NAMEDATALEN);
			entry.database = 5;
			entry.confirmed_flush = POSITION;
		}
		slots[0][i].entry = slots[1][i].entry = entry;
	}
	memset(&present, 0, sizeof(present));
	present.kind = SLOT_LIST_POSITIONS;
	present.count = SLOTS;
	logged = present;
	present.slots = slots[0];
	logged.slots = slots[1];
	return 0;
}

/* Checks the result of changing one field of one slot. */
#define ASSERT_CHANGE(list, index, field, value, expected) \
	do \
	{ \
		(void) set_up(NULL); \
		(list).slots[index].entry.field = (value); \
		assert_int_equal(slot_rules_compare(&present, &logged), expected); \
	} while (0)

static void
test_only_an_advance_may_wait(void **state)
{
	ASSERT_CHANGE(present, 1, confirmed_flush, POSITION + 8, SLOTS_UNCHANGED);
	ASSERT_CHANGE(present, PHYSICAL, restart_lsn, POSITION, SLOTS_UNCHANGED);
	ASSERT_CHANGE(logged, 1, flags, SLOT_NEW, SLOTS_UNCHANGED);
	ASSERT_CHANGE(present, 1, restart_lsn, POSITION, SLOTS_ADVANCED);
	ASSERT_CHANGE(present, 1, catalog_xmin, XMIN + 1, SLOTS_ADVANCED);
	ASSERT_CHANGE(logged, 1, catalog_xmin, PG_UINT32_MAX, SLOTS_ADVANCED);
	ASSERT_CHANGE(present, 1, restart_lsn, InvalidXLogRecPtr, SLOTS_CHANGED);
	ASSERT_CHANGE(logged, 1, restart_lsn, InvalidXLogRecPtr, SLOTS_CHANGED);
	ASSERT_CHANGE(present, PHYSICAL, catalog_xmin, XMIN - 1, SLOTS_CHANGED);
	ASSERT_CHANGE(logged, PHYSICAL, catalog_xmin, InvalidTransactionId, SLOTS_CHANGED);
	ASSERT_CHANGE(present, 1, invalidated, 1, SLOTS_CHANGED);
	ASSERT_CHANGE(present, 1, flags, SLOT_NEW, SLOTS_CHANGED);
	ASSERT_CHANGE(present, 1, name.data[0], 'x', SLOTS_CHANGED);

	(void) set_up(NULL);
	present.slots[0].entry.restart_lsn = POSITION;
	present.count--;
	assert_int_equal(slot_rules_compare(&present, &logged), SLOTS_CHANGED);
}

static void
test_long_list_waits(void **state)
{
	uint64		bytes = SLOTS * sizeof(SlotEntry);

	assert_false(slot_rules_is_list_due(&logged, 10 * bytes - 1000, 100 * bytes - 1));
	assert_true(slot_rules_is_list_due(&logged, 10 * bytes, 0));
	assert_true(slot_rules_is_list_due(&logged, 0, 100 * bytes));
	logged.count = 5;
	assert_true(slot_rules_is_list_due(&logged, 0, 0));
	logged.slots[0].entry.snapshot_size = SLOT_SHORT_LIST_BYTES;
	assert_false(slot_rules_is_list_due(&logged, 0, 0));
}

static void
test_only_moved_slots_are_written(void **state)
{
	present.slots[7].entry.confirmed_flush += 8;
	present.slots[PHYSICAL].entry.restart_lsn += 8;
	slot_rules_keep_moved(&present, &logged, POSITION);
	assert_int_equal(present.count, 2);
	assert_string_equal(NameStr(present.slots[0].entry.name), "consumer_7");

	/* The logical consumer has confirmed only such lists. */
	slot_rules_keep_moved(&present, &logged, POSITION - 1);
	assert_int_equal(present.count, 1);
	assert_false(slot_is_logical(&present.slots[0].entry));
}

static void
test_positions_of_all_slots_are_packed(void **state)
{
	StringInfoData bytes;
	const char *unpacked;
	size_t		size;

	for (int i = 0; i < PHYSICAL; i++)
		present.slots[i].entry.confirmed_flush += UINT64CONST(200) * (i % 5);
	initStringInfo(&bytes);
	slot_list_encode(&present, &bytes);
	assert_true(slot_list_pack(&bytes));
	assert_in_range(bytes.len, 1, SLOTS * sizeof(SlotEntry) / 10);
	size = bytes.len;
	unpacked = slot_list_unpack(bytes.data, &size);
	assert_null(slot_list_decode(unpacked, size, &logged));
	assert_int_equal(logged.count, SLOTS);
	assert_memory_equal(&logged.slots[7].entry, &present.slots[7].entry, sizeof(SlotEntry));

	for (int length = 0; length < bytes.len; length++)
	{
		size = length;
		unpacked = slot_list_unpack(bytes.data, &size);
		assert_non_null(slot_list_decode(unpacked, size, &logged));
	}
}

#define TEST(function)	cmocka_unit_test_setup(function, set_up)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_only_an_advance_may_wait),
		TEST(test_long_list_waits),
		TEST(test_only_moved_slots_are_written),
		TEST(test_positions_of_all_slots_are_packed),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
