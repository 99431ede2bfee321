/*-------------------------------------------------------------------------
 *
 * slot_table.c
 *		Reads and changes this server's replication slots as the entries of a list, and handles their
 *		snapshot files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/transam.h"
#include "failover/slots/slot_table.h"
#include "internals/server_slot.h"
#include "process/whole_file.h"

/* ----------
 * Between the server's slots and the entries of a list
 * ----------
 */

static SlotEntry
entry_of(const ServerSlot *slot)
{
	SlotEntry	entry = {
		.name = slot->name,
		.plugin = slot->plugin,
		.restart_lsn = slot->restart_lsn,
		.confirmed_flush = slot->confirmed_flush,
		.two_phase_at = slot->two_phase_at,
		.database = slot->database,
		.xmin = slot->xmin,
		.catalog_xmin = slot->catalog_xmin,
		.invalidated = slot->invalidated,
		.flags = (slot->has_two_phase ? SLOT_TWO_PHASE : 0) | (slot->has_failover ? SLOT_FAILOVER : 0)
	};

	return entry;
}

static ServerSlot
slot_of(const SlotEntry *entry)
{
	ServerSlot	slot = {
		.name = entry->name,
		.plugin = entry->plugin,
		.restart_lsn = entry->restart_lsn,
		.confirmed_flush = entry->confirmed_flush,
		.two_phase_at = entry->two_phase_at,
		.database = entry->database,
		.xmin = entry->xmin,
		.catalog_xmin = entry->catalog_xmin,
		.invalidated = entry->invalidated,
		.has_two_phase = (entry->flags & SLOT_TWO_PHASE) != 0,
		.has_failover = (entry->flags & SLOT_FAILOVER) != 0
	};

	return slot;
}

/*
 * Converts "slots" to a list, and frees their array.  The list has only the persistent slots, unless
 * "wants_all" is set.
 */
static SlotList
list_of(ServerSlots slots, bool wants_all)
{
	SlotList	list = {.kind = SLOT_LIST_COMPLETE};

	list.slots = palloc0(sizeof(ListedSlot) * server_slot_capacity());
	for (int i = 0; i < slots.count; i++)
	{
		if (wants_all || slots.items[i].is_persistent)
			list.slots[list.count++].entry = entry_of(&slots.items[i]);
	}
	pfree(slots.items);
	return list;
}

/* ----------
 * Reading
 * ----------
 */

SlotList
slot_table_read(void)
{
	return list_of(server_slot_read_all(), false);
}

SlotList
slot_table_read_all(void)
{
	return list_of(server_slot_read_all(), true);
}

bool
slot_table_find(const char *name, SlotEntry *entry)
{
	ServerSlot	slot;

	if (!server_slot_find(name, &slot))
		return false;
	*entry = entry_of(&slot);
	return true;
}

bool
slot_table_is_active(const char *name)
{
	ServerSlot	slot;

	return server_slot_find(name, &slot) && slot.is_active;
}

bool
slot_table_is_synced(const char *name)
{
	ServerSlot	slot;

	return server_slot_find(name, &slot) && slot.is_synced;
}

/* ----------
 * Changing
 * ----------
 */

/* Creates the slot, and then gives it its restart_lsn, which server_slot_create() leaves out. */
void
slot_table_create(const SlotEntry *entry, void (*prepare) (const char *name))
{
	ServerSlot	slot = slot_of(entry);

	server_slot_create(&slot, prepare);
	server_slot_update(&slot);
}

/*
 * Invalidates a slot, and then drops it.  A drop acquires the slot, and a restartpoint terminates any
 * process that has acquired a slot whose WAL it removes.  That could be the startup process, whose
 * exit stops the server.  An invalid slot reserves no WAL, and so cannot cause this.
 */
void
slot_table_drop(const char *name)
{
	slot_table_invalidate(name);
	server_slot_drop(name);
}

void
slot_table_update(const SlotEntry *entry)
{
	ServerSlot	slot = slot_of(entry);

	server_slot_update(&slot);
}

void
slot_table_invalidate(const char *name)
{
	SlotEntry	entry;

	if (!slot_table_find(name, &entry))
		return;
	entry.invalidated = SLOT_WAL_REMOVED;
	entry.restart_lsn = InvalidXLogRecPtr;
	slot_table_update(&entry);
}

/* ----------
 * Keeping catalog rows
 * ----------
 */

TransactionId
slot_table_oldest_xmin(const SlotList *list)
{
	TransactionId oldest = InvalidTransactionId;

	for (int i = 0; i < list->count; i++)
	{
		if (list->slots[i].entry.invalidated == 0)
			oldest = TransactionIdOlder(oldest, list->slots[i].entry.catalog_xmin);
	}
	return oldest;
}

void
slot_table_hold(TransactionId catalog_xmin)
{
	server_slot_keep_catalog(SLOT_HOLD_NAME, catalog_xmin);
}

SlotList
slot_table_read_and_hold(void)
{
	return list_of(server_slot_read_and_keep_catalog(SLOT_HOLD_NAME), false);
}

/*
 * Drops the temporary slot that keeps catalog rows.  If a user has created a slot of that name, it is
 * persistent or in use, and is left alone.
 */
void
slot_table_drop_hold(void)
{
	ServerSlot	slot;

	if (server_slot_find(SLOT_HOLD_NAME, &slot) && slot.is_temporary && !slot.is_active)
		server_slot_drop(SLOT_HOLD_NAME);
}

/* ----------
 * Snapshots
 * ----------
 */

static char *
snapshot_path(const SlotEntry *entry)
{
	return psprintf("pg_logical/snapshots/%X-%X.snap", LSN_FORMAT_ARGS(entry->restart_lsn));
}

bool
slot_table_read_snapshot(ListedSlot *slot)
{
	size_t		size = 0;

	slot->snapshot = whole_file_read(snapshot_path(&slot->entry), &size);
	slot->entry.snapshot_size = (uint32) size;
	return slot->snapshot != NULL;
}

void
slot_table_write_snapshot(const ListedSlot *slot)
{
	const char *path = snapshot_path(&slot->entry);

	if (slot->entry.snapshot_size > 0 && access(path, F_OK) != 0)
		whole_file_write(path, slot->snapshot, slot->entry.snapshot_size);
}
