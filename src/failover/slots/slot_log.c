/*-------------------------------------------------------------------------
 *
 * slot_log.c
 *		Writes the list of the primary's replication slots to WAL.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/slots/slot_list.h"
#include "failover/slots/slot_log.h"
#include "failover/slots/slot_mark.h"
#include "failover/slots/slot_plugins.h"
#include "failover/slots/slot_store.h"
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

/*
 * Returns the list of this primary's slots that is to be logged, without their snapshot files, and keeps vacuum
 * from removing the catalog rows that the slots need.  A slot that was left on this server when another node
 * became the primary is omitted: it may have lost its catalog rows, and must not be copied to other nodes.
 */
static SlotList
read_slots(void)
{
	SlotList	list = slot_table_read_and_hold();
	int			count = 0;

	for (int i = 0; i < list.count; i++)
	{
		SlotMark	mark = slot_mark_get(NameStr(list.slots[i].entry.name));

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
 * Adds to each valid logical slot in the list the snapshot file for its restart_lsn.  Without that
 * file, decoding silently skips the transactions that were running at that position.  A new slot has
 * no such file, and needs none.
 *
 * Returns false if a file is missing and its slot has moved meanwhile, since a checkpoint may then
 * have removed the file.  The caller has to read the slots again.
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

/*
 * Returns whether the last list of slots that was written to WAL is older than the latest redo point, or of
 * another timeline, so that it has to be logged again.  A complete list follows each redo point, except that of
 * a shutdown checkpoint, so that every recovery meets one.
 */
static bool
precedes_checkpoint(const SlotList *logged)
{
	return logged->timeline != GetWALInsertionTimeLine() || logged->lsn <= GetRedoRecPtr();
}

/* Writes a complete list of the replication slots to WAL, flushes it, and then stores it in the file. */
static void
log_and_store(SlotList *list)
{
	list->timeline = GetWALInsertionTimeLine();
	list->cluster_id = members_current()->membership.cluster_id;
	list->lsn = insert_record(list);
	XLogFlush(list->lsn);
	slot_store_write(list);
}

/*
 * Writes a complete list of the replication slots to WAL and to its file, marks the new slots as ones that the
 * standbys copy, and keeps the catalog rows that the list needs.  Returns the end of the record.  The caller
 * holds slot_store->lock.
 */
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
			slot_mark_set_copy(name);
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
 * Writes an empty list of replication slots to WAL, upon which the standbys drop their copies, and stops keeping
 * catalog rows.  This server's slots are first marked as its own.  Otherwise it would drop them too, if it
 * replayed the record after a crash.
 *
 * The empty list is repeated after each checkpoint, like any other.  A standby that has replayed it without
 * pg_leader would otherwise trust its old file forever.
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
			if (slot_mark_get(NameStr(list.slots[i].entry.name)) == SLOT_COPY)
				slot_mark_set_own(NameStr(list.slots[i].entry.name));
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

/* Returns the position that a slot's consumer has confirmed. */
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

/*
 * Returns whether both lists have the same slots, which differ at most in the fields that
 * copy_positions() copies.
 */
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

/*
 * Writes to WAL a list with only the slots' positions, if any slot has moved.  "logged" is this process's cached
 * copy of the stored list; the new positions are written into it, but not into the file.
 */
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

/*
 * Writes a complete list of the replication slots to WAL if one is due, and otherwise their positions if these
 * have moved.  It does nothing if the lock is taken: the session that holds it is logging a complete list
 * already, and may be waiting for the disk.
 */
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

	/*
	 * If the internal slot that keeps catalog rows for the standbys' copies
	 * of slots does not exist, those copies are no longer valid, so have them
	 * dropped.
	 */
	if (guc_failover_slots && !slot_table_find(SLOT_HOLD_NAME, &hold))
	{
		(void) server_slot_attempt(withdraw, NULL);
		return psprintf("Its replication slots do not fail over, because it cannot create slot \"%s\": %s.",
						SLOT_HOLD_NAME, error->message);
	}
	return psprintf("It cannot update the copies of its replication slots: %s.", error->message);
}
