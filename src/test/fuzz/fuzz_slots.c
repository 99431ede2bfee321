/*-------------------------------------------------------------------------
 *
 * fuzz_slots.c
 *		A list of replication slots, as replay finds it in WAL.
 *
 * The input is the list without its checksum.  What is accepted is encoded as the same
 * bytes, names no file outside of pg_replslot, and is refused if a bit changes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/slots/slot_list.h"
#include "fuzz.h"
#include "port/pg_crc32c.h"

static bool
is_accepted(const char *bytes, size_t size)
{
	SlotList	list;
	bool		is_valid = slot_list_decode(bytes, size, &list) == NULL;

	if (is_valid)
	{
		StringInfoData again;

		initStringInfo(&again);
		slot_list_encode(&list, &again);
		FUZZ_CHECK((size_t) again.len == size && memcmp(again.data, bytes, size) == 0);
		pfree(again.data);
	}
	FUZZ_CHECK(is_valid || list.count == 0);
	for (int i = 0; i < list.count; i++)
		FUZZ_CHECK(strpbrk(NameStr(list.slots[i].entry.name), "./") == NULL);
	free(list.slots);
	return is_valid;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char	   *bytes = palloc(size + sizeof(pg_crc32c));
	pg_crc32c	crc;

	INIT_CRC32C(crc);
	COMP_CRC32C(crc, data, size);
	FIN_CRC32C(crc);
	if (size > 0)
		memcpy(bytes, data, size);
	memcpy(bytes + size, &crc, sizeof(crc));
	if (is_accepted(bytes, size + sizeof(crc)))
	{
		bytes[crc % size] ^= 1;
		FUZZ_CHECK(!is_accepted(bytes, size + sizeof(crc)));
	}
	pfree(bytes);
	return 0;
}
