/*-------------------------------------------------------------------------
 *
 * slot_log.c
 *		The primary writes its replication slots to WAL.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/slots/slot_list.h"
#include "failover/slots/slot_log.h"
#include "failover/slots/slot_table.h"
#include "failover/wal/wal_message.h"
#include "guc_values.h"
#include "internals/server_slot.h"
#include "shared/members.h"

#define MESSAGE_PREFIX		"pg_leader slots"

/* ----------
 * The record
 * ----------
 */

static XLogRecPtr
insert_record(const SlotList *list)
{
	StringInfoData bytes;

	initStringInfo(&bytes);
	slot_list_encode(list, &bytes);
	return wal_message_insert(MESSAGE_PREFIX, bytes.data, bytes.len);
}

const char *
slot_log_payload(XLogReaderState *record, size_t *size)
{
	return wal_message_payload(record, MESSAGE_PREFIX, size);
}

/* ----------
 * Complete lists
 * ----------
 */

/* A slot that was left here may have lost its catalog rows, and must not spread. */
static SlotList
read_slots(void)
{
	SlotList	list = slot_table_read_and_hold();
	int			count = 0;

	for (int i = 0; i < list.count; i++)
	{
		SlotMark	mark = slot_table_get_mark(NameStr(list.slots[i].entry.name));

		if (mark != SLOT_COPY)
			list.slots[i].entry.flags |= SLOT_NEW;
		list.slots[i].entry.flags |= slot_plugins_faults(&list.slots[i].entry);
		if (mark != SLOT_LEFT)
			list.slots[count++] = list.slots[i];
	}
	list.count = count;
	return list;
}

/*
 * Without the snapshot at restart_lsn, decoding silently skips the transactions that
 * were running there.  A new slot needs none.  False: a slot has moved meanwhile, so a
 * checkpoint may have removed the file.
 */
static bool
add_snapshots(SlotList *list)
{
	for (int i = 0; i < list->count; i++)
	{
		ListedSlot *slot = &list->slots[i];
		SlotEntry	again;

		if (!slot_is_logical(&slot->entry) || slot->entry.invalidated != 0 || slot_table_read_snapshot(slot))
			continue;
		if (!slot_table_find(NameStr(slot->entry.name), &again) || again.restart_lsn != slot->entry.restart_lsn)
			return false;
	}
	return true;
}

/* A complete list follows each redo point, but that of a shutdown, so recovery meets one. */
static bool
precedes_checkpoint(const SlotList *logged)
{
	return logged->timeline != GetWALInsertionTimeLine() || logged->lsn <= GetRedoRecPtr();
}

static void
log_and_store(SlotList *list)
{
	list->timeline = GetWALInsertionTimeLine();
	list->cluster_id = members_current()->membership.cluster_id;
	list->lsn = insert_record(list);
	XLogFlush(list->lsn);
	slot_store_write(list);
}

/* Under the lock. */
static XLogRecPtr
log_complete(void)
{
	SlotList	list;

	do
		list = read_slots();
	while (!add_snapshots(&list));
	log_and_store(&list);
	for (int i = 0; i < list.count; i++)
	{
		const char *name = NameStr(list.slots[i].entry.name);
		SlotEntry	present;

		if ((list.slots[i].entry.flags & SLOT_NEW) != 0 && slot_table_find(name, &present))
			slot_table_mark_copy(name);
	}
	slot_table_hold(slot_table_oldest_xmin(&list));
	return list.lsn;
}

XLogRecPtr
slot_log_now(void)
{
	XLogRecPtr	end;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	end = log_complete();
	LWLockRelease(slot_store->lock);
	return end;
}

/*
 * The standbys drop their copies.  This server's slots lose their marks first, or it
 * would drop them too, when it replays the record after a crash.
 *
 * The empty list is repeated like any other.  A standby that has replayed it without
 * pg_leader would otherwise believe its old file for ever.
 */
static void
withdraw(void *argument)
{
	const SlotList *logged;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	logged = slot_store_read();
	if (logged->count > 0 || (logged->lsn != InvalidXLogRecPtr && precedes_checkpoint(logged)))
	{
		SlotList	list = slot_table_read();

		for (int i = 0; i < list.count; i++)
		{
			if (slot_table_get_mark(NameStr(list.slots[i].entry.name)) == SLOT_COPY)
				slot_table_mark_own(NameStr(list.slots[i].entry.name));
		}
		list.count = 0;
		log_and_store(&list);
	}
	slot_table_drop_hold();
	LWLockRelease(slot_store->lock);
}

/* ----------
 * What is due
 * ----------
 */

static XLogRecPtr
position_of(const SlotEntry *entry)
{
	return slot_is_logical(entry) ? entry->confirmed_flush : entry->restart_lsn;
}

static void
copy_positions(SlotEntry *to, const SlotEntry *from)
{
	to->confirmed_flush = from->confirmed_flush;
	to->xmin = from->xmin;
	if (!slot_is_logical(from))
		to->restart_lsn = from->restart_lsn;
}

static bool
differs_in_positions_only(const SlotList *present, const SlotList *logged)
{
	for (int i = 0; i < present->count; i++)
	{
		const SlotEntry *entry = &present->slots[i].entry;
		const ListedSlot *before = slot_list_find(logged, NameStr(entry->name));
		SlotEntry	moved;

		if (before == NULL)
			return false;
		moved = before->entry;
		moved.flags &= ~SLOT_NEW;
		moved.snapshot_size = 0;
		copy_positions(&moved, entry);
		if (memcmp(&moved, entry, sizeof(moved)) != 0)
			return false;
	}
	return present->count == logged->count;
}

/*
 * Consumers also confirm these records.  If that counted, an idle cluster would never
 * stop writing them.
 */
static bool
has_moved(const SlotEntry *entry, const SlotEntry *before, XLogRecPtr last_important)
{
	return entry->xmin != before->xmin || position_of(entry) < position_of(before) ||
		(position_of(entry) > position_of(before) && position_of(before) <= last_important);
}

/* "logged" is this process's copy of the stored list, and takes the new positions. */
static void
log_positions(SlotList *present, SlotList *logged)
{
	XLogRecPtr	last_important = GetLastImportantRecPtr();
	bool		is_due = false;

	for (int i = 0; i < present->count; i++)
	{
		const SlotEntry *entry = &present->slots[i].entry;

		is_due |= has_moved(entry, &slot_list_find(logged, NameStr(entry->name))->entry, last_important);
	}
	if (!is_due)
		return;
	present->kind = SLOT_LIST_POSITIONS;
	present->timeline = logged->timeline;
	XLogSetAsyncXactLSN(insert_record(present));
	for (int i = 0; i < present->count; i++)
	{
		const SlotEntry *entry = &present->slots[i].entry;

		copy_positions(&slot_list_find(logged, NameStr(entry->name))->entry, entry);
	}
}

/* A session that holds the lock is logging a complete list, and may wait for the disk. */
static void
log_what_is_due(void *argument)
{
	SlotList	present;
	SlotList   *logged;

	if (!LWLockConditionalAcquire(slot_store->lock, LW_EXCLUSIVE))
		return;
	present = read_slots();
	logged = slot_store_read();
	if (precedes_checkpoint(logged) || logged->cluster_id != members_current()->membership.cluster_id ||
		!differs_in_positions_only(&present, logged))
		(void) log_complete();
	else
		log_positions(&present, logged);
	LWLockRelease(slot_store->lock);
}

const char *
slot_log_changes(void)
{
	const ErrorData *error = server_slot_attempt(guc_failover_slots ? log_what_is_due : withdraw, NULL);
	SlotEntry	hold;

	if (error == NULL)
		return "";

	/* If nothing keeps their catalog rows, the copies are no longer valid. */
	if (guc_failover_slots && !slot_table_find(SLOT_HOLD_NAME, &hold))
	{
		(void) server_slot_attempt(withdraw, NULL);
		return psprintf("Its replication slots do not fail over, because it cannot create slot \"%s\": %s.",
						SLOT_HOLD_NAME, error->message);
	}
	return psprintf("It cannot update the copies of its replication slots: %s.", error->message);
}
