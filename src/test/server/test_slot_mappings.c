/*-------------------------------------------------------------------------
 *
 * test_slot_mappings.c
 *		Unit tests of what the copies of slots take from WAL: mapping files, and the list of slots.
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

#include "failover/slots/slot_list.h"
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

/* Encodes a list of one slot, and returns why the list cannot be decoded, or "". */
static const char *
fault_of(SlotListKind kind, ListedSlot *slot)
{
	SlotList	list = {.kind = kind,.count = 1,.slots = slot};
	StringInfoData bytes;
	const char *fault;

	initStringInfo(&bytes);
	slot_list_encode(&list, &bytes);
	fault = slot_list_decode(bytes.data, bytes.len, &list);
	assert_int_equal(list.count, fault == NULL ? 1 : 0);
	return fault != NULL ? fault : "";
}

/* The name of a slot becomes part of a path. */
static void
test_list_with_a_bad_name_or_kind_is_refused(void **state)
{
	static const char *const bad_names[] = {"", "..", "a/b", "Slot"};
	ListedSlot	slot = {.entry.name.data = "slot_1"};

	assert_string_equal(fault_of(SLOT_LIST_COMPLETE, &slot), "");
	assert_string_equal(fault_of(SLOT_LIST_POSITIONS + 1, &slot), "its header is invalid");
	for (int i = 0; i < lengthof(bad_names); i++)
	{
		strlcpy(NameStr(slot.entry.name), bad_names[i], NAMEDATALEN);
		assert_string_equal(fault_of(SLOT_LIST_COMPLETE, &slot), "it has an invalid entry");
	}
	memset(&slot.entry.name, 'a', NAMEDATALEN);
	assert_string_equal(fault_of(SLOT_LIST_COMPLETE, &slot), "it has an invalid entry");
	NameStr(slot.entry.name)[NAMEDATALEN - 1] = '\0';
	assert_string_equal(fault_of(SLOT_LIST_COMPLETE, &slot), "");
	memset(&slot.entry.plugin, 'a', NAMEDATALEN);
	assert_string_equal(fault_of(SLOT_LIST_COMPLETE, &slot), "it has an invalid entry");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_all_wal_up_to_the_end_is_needed),
		TEST(test_failure_is_not_the_end),
		TEST(test_list_with_a_bad_name_or_kind_is_refused),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
