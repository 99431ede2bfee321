/*-------------------------------------------------------------------------
 *
 * slot_copies.c
 *		Keeps, on a standby, a copy of each replication slot that the primary has listed in the WAL.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "commands/dbcommands_xlog.h"
#include "failover/slots/slot_copies.h"
#include "failover/slots/slot_list.h"
#include "failover/slots/slot_log.h"
#include "failover/slots/slot_label.h"
#include "failover/slots/slot_plugins.h"
#include "failover/slots/slot_room.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
#include "internals/compat.h"
#include "internals/redo_hook.h"
#include "internals/server_slot.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"

/* Where a list of the primary's slots comes from, which determines what it may do to the copies. */
typedef enum ListSource
{
	FROM_OLD_FILE,				/* a stored list that may be outdated: copies
								 * are only advanced, and missing ones
								 * reported */
	FROM_CURRENT_FILE,			/* a stored list that is known to be current:
								 * copies are also created and dropped */
	FROM_RECORD					/* a WAL record: copies are also replaced, and
								 * made valid again */
} ListSource;

/* The work of bringing one copy into line with a list of the primary's slots. */
typedef struct CopyTask
{
	const char *name;
	const ListedSlot *slot;		/* NULL: the slot is not in the list */
	ListSource	source;
	uint64		writes;			/* slot_store->writes when the list was read */
	bool		is_stale;		/* the copy has to be invalidated if the task
								 * fails */
} CopyTask;

typedef struct FileOutcome
{
	const char *failure;		/* a sentence for the node's note, or NULL */
	bool		is_complete;	/* false: some slots were skipped, because
								 * replay was changing the copies */
} FileOutcome;

typedef struct ReplayTask
{
	const char *bytes;
	size_t		size;
	bool		is_packed;
	XLogRecPtr	end;
} ReplayTask;

/* True if recovery starts from a base backup or after a rewind.  pg_replslot is then empty. */
static bool starts_from_backup = false;

/* ----------
 * One copy
 * ----------
 */

/*
 * Raises the positions in *entry, a slot from the primary's list, to those of this server's copy of that slot,
 * "present", where that is further ahead.  A former primary's slot can be ahead of the list, and the WAL behind
 * it may have been removed.  Its position is valid, because consumers only get WAL that every later primary has.
 */
static void
keep_progress(SlotEntry *entry, const SlotEntry *present)
{
	entry->restart_lsn = Max(entry->restart_lsn, present->restart_lsn);
	entry->confirmed_flush = Max(entry->confirmed_flush, present->confirmed_flush);
	if (TransactionIdIsValid(present->catalog_xmin) &&
		TransactionIdFollows(present->catalog_xmin, entry->catalog_xmin))
		entry->catalog_xmin = present->catalog_xmin;
}

/*
 * Returns whether the slot is further behind than max_slot_wal_keep_size.  Making such a copy valid
 * again is pointless, since the next restartpoint would invalidate it.
 */
static bool
exceeds_wal_limit(const SlotEntry *entry)
{
	return max_slot_wal_keep_size_mb >= 0 && !XLogRecPtrIsInvalid(entry->restart_lsn) &&
		entry->restart_lsn + (uint64) max_slot_wal_keep_size_mb * 1024 * 1024 < GetXLogReplayRecPtr(NULL);
}

/*
 * Creates this standby's copy of a slot that the primary has listed.  Raises an error if wal_level or
 * max_replication_slots is too low for it.
 */
static void
create_copy(const ListedSlot *slot)
{
	bool		needs_logical = COMPAT_SLOTS_NEED_LOGICAL_LEVEL && slot_is_logical(&slot->entry);

	/*
	 * With a slot that wal_level does not allow, the server would refuse its
	 * next start.
	 */
	if (wal_level < (needs_logical ? WAL_LEVEL_LOGICAL : WAL_LEVEL_REPLICA))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("wal_level is lower than on the primary")));
	if (server_slot_count_free() == 0)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("max_replication_slots is too low")));
	slot_table_create(&slot->entry, slot_label_set_copy);
}

/*
 * Updates this standby's copy of a replication slot, "present", to the state in the primary's list of slots.
 * Raises an error if the copy has been invalidated and the list cannot make it valid again.
 */
static void
move_copy(CopyTask *task, const SlotEntry *present)
{
	const ListedSlot *slot = task->slot;
	SlotEntry	entry = slot->entry;

	if (present->invalidated != 0 && entry.invalidated == 0)
	{
		if (!slot_room_can_take_back(&entry))
			ereport(ERROR,
					(errcode(ERRCODE_DISK_FULL),
					 errmsg("the copy was given up because its WAL would fill the disk;"
							" let the consumer catch up, or drop the slot on the primary")));
		if (task->source != FROM_RECORD || exceeds_wal_limit(&entry))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("the copy has been invalidated")));
	}
	else if (entry.invalidated == 0 && (slot_is_logical(&entry) || task->source != FROM_RECORD))
		keep_progress(&entry, present);

	/*
	 * Write the slot's snapshot file for logical decoding even if the copy
	 * does not move.  A restartpoint that ran while the copy was being
	 * created has not seen the copy, and may have removed the file.
	 */
	task->is_stale = true;
	if (entry.restart_lsn == slot->entry.restart_lsn)
		slot_table_write_snapshot(slot);

	/*
	 * From the list of slots that is stored in a file, update the copy only
	 * if one of these fields differs.  That file lacks the later WAL records
	 * that carry only positions, so its other fields may be outdated.
	 */
	if (task->source == FROM_RECORD || entry.invalidated != present->invalidated ||
		entry.restart_lsn != present->restart_lsn || entry.catalog_xmin != present->catalog_xmin ||
		entry.confirmed_flush != present->confirmed_flush)
		slot_table_update(&entry);
}

/*
 * Creates, updates or replaces this standby's copy of a slot that the primary has listed, as far as the list's
 * source, a WAL record or a file that may be outdated, allows.  Raises an error if the standby is left without a
 * usable copy.
 */
static void
make_copy(CopyTask *task)
{
	const SlotEntry *entry = &task->slot->entry;
	const char *name = NameStr(entry->name);
	SlotEntry	present;

	if (slot_table_find(name, &present))
	{
		SlotLabel	label = slot_label_get(name);

		if (label == SLOT_COPY && present.database == entry->database &&
			(task->source != FROM_RECORD || (entry->flags & SLOT_NEW) == 0))
		{
			move_copy(task, &present);
			return;
		}
		if (label == SLOT_OWN)
			ereport(ERROR,
					(errcode(ERRCODE_DUPLICATE_OBJECT),
					 errmsg("a slot of that name was created on this server")));

		/*
		 * This server was the primary, and the slot is the listed one itself,
		 * which it had not yet labeled as logged for the standbys to copy.
		 * Leave it alone.
		 */
		if (task->source == FROM_OLD_FILE && label == SLOT_FORMER)
			return;
		if (task->source != FROM_OLD_FILE)
			slot_table_drop(name);
	}

	/*
	 * Create no copy from a list that may be outdated, because the catalog
	 * rows that it needs may be gone.
	 */
	if (task->source == FROM_OLD_FILE)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("there is no copy until a primary lists its slots again")));
	slot_table_write_snapshot(task->slot);
	create_copy(task->slot);
}

/*
 * Drops a slot that is not in the primary's list of slots, if it is a copy of a slot of the primary and the list
 * is known to be current.
 */
static void
drop_copy(CopyTask *task)
{
	if (task->source == FROM_OLD_FILE || slot_label_get(task->name) != SLOT_COPY)
		return;
	slot_table_drop(task->name);
}

/*
 * Returns whether this standby's copies of the primary's slots may be changed to match the stored list that was
 * read when slot_store->writes was "writes": the file has not changed since, replay is not changing the copies,
 * and no later list has been missed.  The caller holds slot_store->lock.
 */
static bool
is_file_in_force(uint64 writes)
{
	return !slot_store->is_replaying && !slot_store->is_broken && slot_store->writes == writes;
}

/*
 * Carries out one CopyTask, the update of one copy of a primary's slot, under slot_store->lock, unless the list
 * of slots that it comes from has become outdated.  The lock is taken for each slot, and not for the whole list,
 * because an error in one task releases it.
 */
static void
run_task(void *argument)
{
	CopyTask   *task = argument;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	if (task->source == FROM_RECORD || is_file_in_force(task->writes))
	{
		if (task->source == FROM_CURRENT_FILE && !slot_store->is_current)
			task->source = FROM_OLD_FILE;
		if (task->slot != NULL)
			make_copy(task);
		else
			drop_copy(task);
	}
	LWLockRelease(slot_store->lock);
}

/* ----------
 * A list
 * ----------
 */

static const char *
describe_lack(const char *name, const char *reason)
{
	return psprintf("Replication slot \"%s\" would not survive a failover to this node: %s.", name, reason);
}

/*
 * Runs one CopyTask and catches its error.  Returns NULL on success, and otherwise a sentence for the node's
 * status note.
 */
static const char *
attempt_task(CopyTask task)
{
	const ErrorData *error = server_slot_attempt(run_task, &task);

	if (error == NULL)
		return NULL;
	if (task.is_stale)
		slot_table_invalidate(task.name);
	if (task.slot == NULL)
		return psprintf("It cannot drop its copy of replication slot \"%s\": %s.", task.name, error->message);
	return describe_lack(task.name, error->message);
}

/*
 * Makes this standby's copies of replication slots agree with a list of the primary's slots.  It first drops the
 * copies that are not listed, which frees slots, and then creates or updates the listed ones.  Returns a
 * sentence about the last failure, or NULL.
 */
static const char *
apply_list(const SlotList *list, ListSource source, uint64 writes)
{
	SlotList	present = slot_table_read();
	const char *failure = NULL;

	for (int i = 0; i < present.count + list->count; i++)
	{
		const ListedSlot *slot = i < present.count ? NULL : &list->slots[i - present.count];
		CopyTask	task = {NameStr((slot != NULL ? slot : &present.slots[i])->entry.name), slot, source, writes};
		const char *sentence;

		if (slot == NULL && slot_list_find(list, task.name) != NULL)
			continue;
		if ((sentence = attempt_task(task)) != NULL)
			failure = sentence;
	}
	return failure;
}

/*
 * Returns a sentence about the first listed slot whose output plugin cannot be used on this server, or
 * NULL.  The copy of such a slot is maintained all the same, and works as soon as the plugin does.
 */
static const char *
check_plugins(const SlotList *list)
{
	for (int i = 0; i < list->count; i++)
	{
		const char *reason = slot_plugins_compare(&list->slots[i].entry);

		if (reason != NULL)
			return describe_lack(NameStr(list->slots[i].entry.name), reason);
	}
	return NULL;
}

/*
 * Makes this standby's copies of the primary's slots agree with the stored list of those slots, and checks their
 * plugins.  "argument" is the FileOutcome to fill in.
 */
static void
apply_file(void *argument)
{
	FileOutcome *outcome = argument;
	const SlotList *list;
	uint64		writes;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	list = slot_store_read();
	writes = slot_store->writes;
	LWLockRelease(slot_store->lock);
	if (list->lsn != InvalidXLogRecPtr)
		outcome->failure = apply_list(list, FROM_CURRENT_FILE, writes);
	if (outcome->failure == NULL)
		outcome->failure = check_plugins(list);
	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	outcome->is_complete = is_file_in_force(writes);
	LWLockRelease(slot_store->lock);
}

/* Advances the valid copies of the primary's slots to the positions in a list of the kind SLOT_LIST_POSITIONS. */
static void
apply_positions(const SlotList *list)
{
	for (int i = 0; i < list->count; i++)
	{
		const SlotEntry *listed = &list->slots[i].entry;
		SlotEntry	entry;

		if (!slot_table_find(NameStr(listed->name), &entry) || entry.invalidated != 0 ||
			listed->invalidated != 0 || slot_label_get(NameStr(listed->name)) != SLOT_COPY)
			continue;
		entry.xmin = listed->xmin;
		entry.confirmed_flush = Max(entry.confirmed_flush, listed->confirmed_flush);
		if (!slot_is_logical(&entry))
			entry.restart_lsn = listed->restart_lsn;
		slot_table_update(&entry);
	}
}

/* ----------
 * Replay
 * ----------
 */

static void
invalidate_copies(void *argument)
{
	SlotList	present = slot_table_read();

	for (int i = 0; i < present.count; i++)
	{
		const char *name = NameStr(present.slots[i].entry.name);

		if (slot_label_get(name) == SLOT_COPY)
			slot_table_invalidate(name);
	}
}

/*
 * Applies the primary's list of slots in a WAL record, given as a ReplayTask, to this standby's copies of them,
 * and stores it if it is a complete list.  A record that the stored list already reflects is skipped.  If the
 * record cannot be decoded, all copies are invalidated.
 */
static void
replay_list(void *argument)
{
	const ReplayTask *task = argument;
	const SlotList *stored;
	SlotList	list;
	size_t		size = task->size;
	const char *bytes = task->is_packed ? slot_list_unpack(task->bytes, &size) : task->bytes;
	const char *problem = slot_list_decode(bytes, size, &list);

	if (problem != NULL)
	{
		(void) server_slot_attempt(invalidate_copies, NULL);
		ereport(ERROR, (errmsg_internal("%s", problem)));
	}
	list.lsn = task->end;
	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	stored = slot_store_read();
	if (list.lsn <= stored->lsn && list.timeline <= stored->timeline)
		slot_store->is_current = true;
	else if (list.kind == SLOT_LIST_POSITIONS)
		apply_positions(&list);
	else
	{
		slot_store->is_replaying = true;
		LWLockRelease(slot_store->lock);
		(void) apply_list(&list, FROM_RECORD, 0);
		LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
		slot_store_write(&list);
		slot_store->is_current = true;
		slot_store->is_replaying = slot_store->is_broken = false;
	}
	LWLockRelease(slot_store->lock);
}

/*
 * Runs an action during replay, in a memory context of its own.  An error in it is logged as a warning and labels
 * the stored list of the primary's slots as broken, but does not stop replay.  The error context stack is
 * emptied meanwhile, because replay's callback would print the whole record.
 */
static void
attempt_in_replay(void (*action) (void *argument), void *argument)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader replay of slots",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext former = MemoryContextSwitchTo(context);
	ErrorContextCallback *callbacks = error_context_stack;
	const ErrorData *error;

	error_context_stack = NULL;
	error = server_slot_attempt(action, argument);
	if (error != NULL)
	{
		if (!slot_store->is_broken)
			ereport(WARNING,
					(errmsg("could not apply the list of replication slots: %s", error->message),
					 errdetail("Replay continues, but the slots may not survive a failover to this node.")));
		LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
		slot_store->is_broken = true;
		slot_store->is_replaying = false;
		LWLockRelease(slot_store->lock);
	}
	error_context_stack = callbacks;
	MemoryContextSwitchTo(former);
	MemoryContextDelete(context);
}

/* After a logical message is replayed: applies it if it is the primary's list of slots. */
static void
redo_message(XLogReaderState *record)
{
	ReplayTask	task = {.end = record->EndRecPtr};

	task.bytes = slot_log_payload(record, &task.size, &task.is_packed);
	if (task.bytes != NULL)
		attempt_in_replay(replay_list, &task);
}

/*
 * Sets whether replay is changing this standby's copies of the primary's slots.  It also advances the count of
 * writes to the stored list of slots, so that a process that has read the stored list before has to read it
 * again.
 */
static void
set_replaying(bool is_replaying)
{
	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	slot_store->is_replaying = is_replaying;
	slot_store->writes++;
	LWLockRelease(slot_store->lock);
}

/*
 * Removes the slots of a dropped database from the stored list of the primary's slots; "argument" is the record
 * of the drop.  The primary has dropped these slots, but its next list may not come for a long time.
 */
static void
unlist_slots_of_database(void *argument)
{
	XLogReaderState *record = argument;
	Oid			database = ((const xl_dbase_drop_rec *) XLogRecGetData(record))->db_id;
	SlotList   *list;
	int			count = 0;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	list = slot_store_read();
	for (int i = 0; i < list->count; i++)
	{
		if (list->slots[i].entry.database != database || list->lsn > record->EndRecPtr)
			list->slots[count++] = list->slots[i];
	}
	if (count < list->count)
	{
		list->count = count;
		slot_store_write(list);
	}
	LWLockRelease(slot_store->lock);
}

/*
 * Before DROP DATABASE is replayed: keeps the failover worker away from this standby's copies of the primary's
 * slots, and takes the database's slots off the stored list.  Replay drops these slots, and fails if one is
 * active, as it is while the failover worker creates it.  ALTER DATABASE SET TABLESPACE writes the same record,
 * but without a transaction ID, and the primary keeps its slots.
 */
static void
begin_database_drop(XLogReaderState *record)
{
	set_replaying(true);
	if (TransactionIdIsValid(XLogRecGetXid(record)))
		attempt_in_replay(unlist_slots_of_database, record);
}

/*
 * After DROP DATABASE is replayed: brings back the copies of the primary's slots that are still on the stored
 * list, since replay has dropped all slots of that database.
 */
static void
end_database_drop(XLogReaderState *record)
{
	FileOutcome outcome = {0};

	set_replaying(false);
	attempt_in_replay(apply_file, &outcome);
}

/*
 * At the start of replay: creates and updates this standby's copies of the primary's slots from the stored list
 * of them.  That has to happen before a restartpoint can remove files that the slots need, or replay can
 * invalidate the slots.
 */
static void
begin_replay(void)
{
	FileOutcome outcome = {0};

	if (starts_from_backup)
		slot_store->is_current = true;
	attempt_in_replay(apply_file, &outcome);
}

void
slot_copies_install(void)
{
	redo_hook_spare_later_slots();
	redo_hook_at_start(begin_replay);
	redo_hook_after(REDO_LOGICAL_MESSAGE, redo_message);
	redo_hook_before(REDO_DROP_DATABASE, begin_database_drop);
	redo_hook_after(REDO_DROP_DATABASE, end_database_drop);
}

void
slot_copies_prepare(void)
{
	starts_from_backup = access(BACKUP_LABEL_FILE, F_OK) == 0;
}

/* ----------
 * Other processes
 * ----------
 */

/*
 * Keeps the catalog rows that the primary's slots need according to their stored list, by means of the temporary
 * slot SLOT_HOLD_NAME, or drops that slot if the list is empty.
 */
static void
hold_catalog_rows(void *argument)
{
	const SlotList *list;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	list = slot_store_read();
	for (int i = 0; i < list->count; i++)
		server_slot_touch(NameStr(list->slots[i].entry.name));
	if (list->count > 0)
		slot_table_hold(slot_table_oldest_xmin(list));
	else
		slot_table_drop_hold();
	LWLockRelease(slot_store->lock);
}

/*
 * Invalidates this standby's copies of the primary's logical slots if the stored list of slots has another
 * cluster ID than this node, which means that the cluster was forced to go on without its majority, as by
 * "recover".
 *
 * A forced cluster may lack WAL that a consumer has received.  A logical consumer would resume beyond the fork,
 * and skip new commits without an error.  The list stays until the new primary has logged its slots as invalid,
 * so this is repeated after a crash.
 *
 * A forced cluster always has a stored membership.  A node without one, such as a node that is joining, does not
 * know its cluster's ID, and does nothing here.
 */
static void
invalidate_after_force(void *argument)
{
	const RaftMembership *membership = &members_current()->membership;
	uint64		cluster_id = membership_is_stored(membership) ? membership->cluster_id : 0;
	const SlotList *list;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	list = slot_store_read();
	if (cluster_id != 0 && list->cluster_id != 0 && list->cluster_id != cluster_id && !slot_store->is_replaying)
	{
		for (int i = 0; i < list->count; i++)
		{
			const SlotEntry *entry = &list->slots[i].entry;

			if (slot_is_logical(entry) && slot_label_get(NameStr(entry->name)) == SLOT_COPY)
				slot_table_invalidate(NameStr(entry->name));
		}
	}
	LWLockRelease(slot_store->lock);
}

const char *
slot_copies_check(void)
{
	static char failure[SHARED_NOTE_SIZE] = "";
	FileOutcome outcome = {0};
	const ErrorData *error = server_slot_attempt(apply_file, &outcome);

	/*
	 * Keep the previous failure unless there is a new one, or all slots were
	 * examined.  Only a complete pass can show that the failure is over.
	 */
	if (outcome.failure != NULL || outcome.is_complete)
		strlcpy(failure, outcome.failure != NULL ? outcome.failure : "", sizeof(failure));

	(void) server_slot_attempt(invalidate_after_force, NULL);
	if (error == NULL)
		error = server_slot_attempt(hold_catalog_rows, NULL);
	if (slot_store->is_broken)
		return "Replication slots may not survive a failover to this node,"
			" because it could not apply their list: the server log says why.";
	if (failure[0] != '\0')
		return failure;
	if (error != NULL)
		return psprintf("Replication slots would not survive a second failover after one to this node: %s.",
						error->message);
	return "";
}

/*
 * Invalidates each logical slot of this standby's own that has the name of a slot in the stored list of the
 * primary's slots.  The list is used even if it is not known to be current, because no other will come before
 * the promotion.
 */
static void
invalidate_namesakes(void *argument)
{
	const SlotList *list;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	list = slot_store_read();
	for (int i = 0; i < list->count; i++)
	{
		const char *name = NameStr(list->slots[i].entry.name);
		SlotEntry	own;

		if (!slot_table_find(name, &own) || !slot_is_logical(&own) || slot_label_get(name) != SLOT_OWN)
			continue;
		ereport(WARNING,
				(errmsg("invalidating replication slot \"%s\""
						" because the former primary had another slot of that name", name),
				 errdetail("The consumer of that slot could miss changes.")));
		slot_table_invalidate(name);
	}
	LWLockRelease(slot_store->lock);
}

void
slot_copies_invalidate_namesakes(void)
{
	(void) server_slot_attempt(invalidate_namesakes, NULL);
}

TransactionId
slot_copies_own_catalog_xmin(void)
{
	TransactionId oldest = InvalidTransactionId;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader feedback", ALLOCSET_SMALL_SIZES);
	MemoryContext former = MemoryContextSwitchTo(context);
	SlotList	slots = slot_table_read_all();

	for (int i = 0; i < slots.count; i++)
	{
		const SlotEntry *entry = &slots.slots[i].entry;

		if (entry->invalidated == 0 && TransactionIdIsValid(entry->catalog_xmin) &&
			strcmp(NameStr(entry->name), SLOT_HOLD_NAME) != 0 && slot_label_get(NameStr(entry->name)) != SLOT_COPY)
			oldest = TransactionIdOlder(oldest, entry->catalog_xmin);
	}
	MemoryContextSwitchTo(former);
	MemoryContextDelete(context);
	return oldest;
}
