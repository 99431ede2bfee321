/*-------------------------------------------------------------------------
 *
 * slot_rules.c
 *		Decides what a primary has to write to WAL about its replication slots.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/transam.h"
#include "failover/slots/slot_rules.h"

/*
 * Long lists of slots that have only advanced take no more than so many bytes a second, or a hundredth of the
 * WAL if that is more.  The latter keeps the copies from falling far behind on a busy server.
 */
#define BYTES_PER_S		100
#define WAL_PER_BYTE	100

void
slot_rules_copy_positions(SlotEntry *to, const SlotEntry *from)
{
	to->confirmed_flush = from->confirmed_flush;
	to->xmin = from->xmin;
	if (!slot_is_logical(from))
		to->restart_lsn = from->restart_lsn;
}

static SlotDifference
compare_slot(const SlotEntry *entry, SlotEntry before)
{
	before.flags &= ~SLOT_NEW;
	before.snapshot_size = 0;
	slot_rules_copy_positions(&before, entry);
	if (memcmp(&before, entry, sizeof(before)) == 0)
		return SLOTS_UNCHANGED;
	if (before.restart_lsn != InvalidXLogRecPtr && before.restart_lsn < entry->restart_lsn)
		before.restart_lsn = entry->restart_lsn;
	if (TransactionIdIsNormal(before.catalog_xmin) && TransactionIdIsNormal(entry->catalog_xmin) &&
		NormalTransactionIdPrecedes(before.catalog_xmin, entry->catalog_xmin))
		before.catalog_xmin = entry->catalog_xmin;
	return memcmp(&before, entry, sizeof(before)) == 0 ? SLOTS_ADVANCED : SLOTS_CHANGED;
}

SlotDifference
slot_rules_compare(const SlotList *present, const SlotList *logged)
{
	SlotDifference most = present->count == logged->count ? SLOTS_UNCHANGED : SLOTS_CHANGED;

	for (int i = 0; i < present->count; i++)
	{
		const SlotEntry *entry = &present->slots[i].entry;
		const ListedSlot *before = slot_list_find(logged, NameStr(entry->name));
		SlotDifference change = before != NULL ? compare_slot(entry, before->entry) : SLOTS_CHANGED;

		most = Max(most, change);
	}
	return most;
}

bool
slot_rules_is_list_due(const SlotList *logged, uint64 waited_ms, uint64 wal_bytes)
{
	uint64		bytes = 0;

	for (int i = 0; i < logged->count; i++)
		bytes += sizeof(SlotEntry) + logged->slots[i].entry.snapshot_size;
	return bytes <= SLOT_SHORT_LIST_BYTES || bytes <= waited_ms / 1000 * BYTES_PER_S ||
		bytes <= wal_bytes / WAL_PER_BYTE;
}

/* Returns the position that a slot's consumer has confirmed. */
static XLogRecPtr
position_of(const SlotEntry *entry)
{
	return slot_is_logical(entry) ? entry->confirmed_flush : entry->restart_lsn;
}

/*
 * Returns whether a slot has moved in a way that is worth writing to WAL for the standbys.  An advance does not
 * count if the logged position was already past the last important record.  Consumers also confirm the records
 * with these positions, and if that counted, an idle cluster would never stop writing them.
 */
static bool
has_moved(const SlotEntry *entry, const SlotEntry *before, XLogRecPtr last_important)
{
	return entry->xmin != before->xmin || position_of(entry) < position_of(before) ||
		(position_of(entry) > position_of(before) && position_of(before) <= last_important);
}

void
slot_rules_keep_moved(SlotList *present, const SlotList *logged, XLogRecPtr last_important)
{
	int			count = 0;

	for (int i = 0; i < present->count; i++)
	{
		const SlotEntry *entry = &present->slots[i].entry;

		if (has_moved(entry, &slot_list_find(logged, NameStr(entry->name))->entry, last_important))
			present->slots[count++] = present->slots[i];
	}
	present->count = count;
}
