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
#include "failover/slots/slot_label.h"
#include "failover/slots/slot_plugins.h"
#include "failover/slots/slot_rules.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
#include "failover/wal/wal_message.h"
#include "guc_values.h"
#include "internals/server_slot.h"
#include "port/clock.h"
#include "shared/members.h"

#define MESSAGE_PREFIX		"pg_leader slots"

/* A compressed list has a prefix of its own, so that standbys before version 0.6 ignore it. */
#define PACKED_PREFIX		"pg_leader packed slots"

/* True if this process has written a compressed list since its last complete one. */
static bool has_packed = false;

/* ----------
 * The record
 * ----------
 */

/*
 * Writes a list to WAL, and returns the end of its record.  A long list of positions consists mostly of zeros and
 * repetitions, so it is compressed.
 */
static XLogRecPtr
insert_record(const SlotList *list)
{
	StringInfoData bytes;

	initStringInfo(&bytes);
	slot_list_encode(list, &bytes);
	if (list->kind == SLOT_LIST_POSITIONS && bytes.len > SLOT_SHORT_LIST_BYTES && slot_list_pack(&bytes))
	{
		has_packed = true;
		return wal_message_insert(PACKED_PREFIX, bytes.data, bytes.len);
	}
	return wal_message_insert(MESSAGE_PREFIX, bytes.data, bytes.len);
}

const char *
slot_log_payload(XLogReaderState *record, size_t *size, bool *is_packed)
{
	const char *packed = wal_message_payload(record, PACKED_PREFIX, size);

	*is_packed = packed != NULL;
	return *is_packed ? packed : wal_message_payload(record, MESSAGE_PREFIX, size);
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
		SlotLabel	label = slot_label_get(NameStr(list.slots[i].entry.name));

		if (label != SLOT_COPY)
			list.slots[i].entry.flags |= SLOT_NEW;
		list.slots[i].entry.flags |= slot_plugins_faults(&list.slots[i].entry);
		if (label != SLOT_LEFT)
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
	has_packed = false;
}

/*
 * Writes a complete list of the replication slots to WAL and to its file, labels the new slots as ones that the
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
			slot_label_set_copy(name);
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
 * catalog rows.  This server's slots are first labeled as its own.  Otherwise it would drop them too, if it
 * replayed the record after a crash.
 *
 * The empty list is repeated after each checkpoint, like any other.  A standby that has replayed it without
 * pg_leader would otherwise trust its old file forever.  The caller holds slot_store->lock.
 */
static void
log_none(void)
{
	const SlotList *logged = slot_store_read();

	if (logged->count > 0 || (logged->lsn != InvalidXLogRecPtr && precedes_checkpoint(logged)))
	{
		SlotList	list = slot_table_read();

		for (int i = 0; i < list.count; i++)
		{
			if (slot_label_get(NameStr(list.slots[i].entry.name)) == SLOT_COPY)
				slot_label_set_own(NameStr(list.slots[i].entry.name));
		}
		list.count = 0;
		log_and_store(&list);
	}
	slot_table_drop_hold();
}

static void
withdraw(void *argument)
{
	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	log_none();
	LWLockRelease(slot_store->lock);
}

/* ----------
 * What is due
 * ----------
 */

/*
 * Writes to WAL the positions of the slots that have moved.  "logged" is this process's cached copy of the stored
 * list; the new positions are written into it, but not into the file.
 */
static void
log_positions(SlotList *present, SlotList *logged)
{
	slot_rules_keep_moved(present, logged, GetLastImportantRecPtr());
	if (present->count == 0)
		return;
	present->kind = SLOT_LIST_POSITIONS;
	present->timeline = logged->timeline;
	XLogSetAsyncXactLSN(insert_record(present));
	for (int i = 0; i < present->count; i++)
	{
		const SlotEntry *entry = &present->slots[i].entry;

		slot_rules_copy_positions(&slot_list_find(logged, NameStr(entry->name))->entry, entry);
	}
}

/* Returns whether the present slots need a complete list now. */
static bool
needs_complete_list(const SlotList *present, const SlotList *logged)
{
	static uint64 advanced_ns = 0;
	static XLogRecPtr advanced_from = InvalidXLogRecPtr;
	SlotDifference change = slot_rules_compare(present, logged);

	if (change == SLOTS_CHANGED || precedes_checkpoint(logged) ||
		logged->cluster_id != members_current()->membership.cluster_id)
		return true;
	if (change == SLOTS_UNCHANGED)
		return false;
	if (advanced_from != logged->lsn)
	{
		advanced_from = logged->lsn;
		advanced_ns = clock_now_ns();
	}
	return slot_rules_is_list_due(logged, (clock_now_ns() - advanced_ns) / CLOCK_NS_PER_MS,
								  GetXLogInsertRecPtr() - logged->lsn);
}

/*
 * Writes a complete list of the replication slots to WAL if one is due, and otherwise their positions if these
 * have moved.  It does nothing if the lock is taken: the session that holds it is logging a complete list
 * already, and may be waiting for the disk.  "argument" points to the "is_last" of slot_log_changes().
 */
static void
log_what_is_due(void *argument)
{
	bool		is_last = *(const bool *) argument;
	SlotList	present;
	SlotList   *logged;

	if (!LWLockConditionalAcquire(slot_store->lock, LW_EXCLUSIVE))
		return;

	/*
	 * A cluster that has never had a slot gets no records, and the slot that
	 * keeps catalog rows exists only while there are others.
	 */
	if (slot_table_read().count == 0)
	{
		log_none();
		LWLockRelease(slot_store->lock);
		return;
	}
	present = read_slots();
	logged = slot_store_read();
	if (needs_complete_list(&present, logged))
		(void) log_complete();
	else
		log_positions(&present, logged);

	/*
	 * The successor may be of a version that has ignored the compressed
	 * lists.
	 */
	if (is_last && has_packed)
		(void) log_complete();
	LWLockRelease(slot_store->lock);
}

const char *
slot_log_changes(bool is_last)
{
	const ErrorData *error = server_slot_attempt(guc_failover_slots ? log_what_is_due : withdraw, &is_last);
	SlotEntry	hold;

	if (error == NULL)
		return "";

	/*
	 * If the internal slot that keeps catalog rows for the standbys' copies
	 * of slots does not exist, those copies are no longer valid, so have them
	 * dropped.
	 */
	if (guc_failover_slots && slot_table_read().count > 0 && !slot_table_find(SLOT_HOLD_NAME, &hold))
	{
		(void) server_slot_attempt(withdraw, NULL);
		return psprintf("Its replication slots do not fail over, because it cannot create slot \"%s\": %s.",
						SLOT_HOLD_NAME, error->message);
	}
	return psprintf("It cannot update the copies of its replication slots: %s.", error->message);
}
