/*-------------------------------------------------------------------------
 *
 * slot_copies.c
 *		A standby keeps a copy of each slot that the primary has logged.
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
#include "failover/slots/slot_log.h"
#include "failover/slots/slot_marks.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
#include "shared/members.h"
#include "utils/memutils.h"

/* Where a list comes from, which says how far it can be trusted. */
typedef enum ListSource
{
	FROM_OLD_FILE,				/* existing copies may move forward */
	FROM_CURRENT_FILE,			/* copies are also created and dropped */
	FROM_RECORD					/* and replaced, and made valid again */
} ListSource;

typedef struct CopyTask
{
	const char *name;
	const ListedSlot *slot;		/* NULL: the list does not have it */
	ListSource	source;
	uint64		writes;			/* of the file, when the list was read */
	bool		is_stale;		/* if the task fails, the copy is invalid */
} CopyTask;

typedef struct ReplayTask
{
	const char *bytes;
	size_t		size;
	XLogRecPtr	end;
} ReplayTask;

static RmgrData server_messages;
static RmgrData server_databases;

/* Recovery starts from a base backup or a rewind, so pg_replslot is empty. */
static bool starts_from_backup = false;

/* ----------
 * One copy
 * ----------
 */

/*
 * A former primary's slot can be ahead of the list, and the WAL behind it removed.  Its
 * position is valid, as consumers only get WAL that every later primary has.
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

/* The next restartpoint would invalidate it again. */
static bool
exceeds_wal_limit(const SlotEntry *entry)
{
	return max_slot_wal_keep_size_mb >= 0 && !XLogRecPtrIsInvalid(entry->restart_lsn) &&
		entry->restart_lsn + (uint64) max_slot_wal_keep_size_mb * 1024 * 1024 < GetXLogReplayRecPtr(NULL);
}

static void
create_copy(const ListedSlot *slot)
{
	/* The server would not start again. */
	if (wal_level < (slot_is_logical(&slot->entry) ? WAL_LEVEL_LOGICAL : WAL_LEVEL_REPLICA))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("wal_level is lower than on the primary")));
	if (slot_table_count_free() == 0)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("max_replication_slots is too low")));
	slot_table_create(&slot->entry, slot_marks_set_copy);
}

static void
move_copy(CopyTask *task, const SlotEntry *present)
{
	const ListedSlot *slot = task->slot;
	SlotEntry	entry = slot->entry;

	if (present->invalidated != 0 && entry.invalidated == 0)
	{
		if (task->source != FROM_RECORD || exceeds_wal_limit(&entry))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("the copy has been invalidated")));
	}
	else if (entry.invalidated == 0 && (slot_is_logical(&entry) || task->source != FROM_RECORD))
		keep_progress(&entry, present);

	/*
	 * Also if the copy stays where it is: a restartpoint that ran while it
	 * was being created has not seen it, and may have removed the snapshot.
	 */
	task->is_stale = true;
	if (entry.restart_lsn == slot->entry.restart_lsn)
		slot_table_write_snapshot(slot);

	/* The file does not have the changes of positions. */
	if (task->source == FROM_RECORD || entry.invalidated != present->invalidated ||
		entry.restart_lsn != present->restart_lsn || entry.catalog_xmin != present->catalog_xmin ||
		entry.confirmed_flush != present->confirmed_flush)
		slot_table_update(&entry);
}

static void
make_copy(CopyTask *task)
{
	const SlotEntry *entry = &task->slot->entry;
	const char *name = NameStr(entry->name);
	SlotEntry	present;

	if (slot_table_find(name, &present))
	{
		SlotMark	mark = slot_marks_get(name);

		if (mark == SLOT_COPY && present.database == entry->database &&
			(task->source != FROM_RECORD || (entry->flags & SLOT_NEW) == 0))
		{
			move_copy(task, &present);
			return;
		}
		if (task->source == FROM_OLD_FILE)
			return;
		if (mark == SLOT_OWN)
			ereport(ERROR,
					(errcode(ERRCODE_DUPLICATE_OBJECT),
					 errmsg("a slot of that name was created on this server")));
		slot_table_drop(name);
	}
	if (task->source == FROM_OLD_FILE)
		return;
	slot_table_write_snapshot(task->slot);
	create_copy(task->slot);
}

static void
drop_copy(CopyTask *task)
{
	if (task->source == FROM_OLD_FILE || slot_marks_get(task->name) != SLOT_COPY)
		return;
	slot_table_drop(task->name);
}

/* An error releases the lock, so it cannot be held for a whole list. */
static void
run_task(void *argument)
{
	CopyTask   *task = argument;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	if (task->source == FROM_RECORD || (!slot_store->is_replaying && slot_store->writes == task->writes))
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

/* Returns a sentence for "note" if it has failed, or NULL. */
static const char *
attempt_task(CopyTask task)
{
	const ErrorData *error = slot_table_attempt(run_task, &task);

	if (error == NULL)
		return NULL;
	if (task.is_stale)
		slot_table_invalidate(task.name);
	if (task.slot == NULL)
		return psprintf("It cannot drop its copy of replication slot \"%s\": %s.", task.name, error->message);
	return psprintf("Replication slot \"%s\" would not survive a failover to this node: %s.",
					task.name, error->message);
}

/* Dropping comes first, as it makes room.  Returns the last failure, or NULL. */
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

/* "argument" receives the result of apply_list(). */
static void
apply_file(void *argument)
{
	const SlotList *list;
	uint64		writes;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	list = slot_store_read();
	writes = slot_store->writes;
	LWLockRelease(slot_store->lock);
	if (list->lsn != InvalidXLogRecPtr && !slot_store->is_broken)
		*(const char **) argument = apply_list(list, FROM_CURRENT_FILE, writes);
}

static void
apply_positions(const SlotList *list)
{
	for (int i = 0; i < list->count; i++)
	{
		const SlotEntry *listed = &list->slots[i].entry;
		SlotEntry	entry;

		if (!slot_table_find(NameStr(listed->name), &entry) || entry.invalidated != 0 ||
			listed->invalidated != 0 || slot_marks_get(NameStr(listed->name)) != SLOT_COPY)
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

		if (slot_marks_get(name) == SLOT_COPY)
			slot_table_invalidate(name);
	}
}

static void
replay_list(void *argument)
{
	const ReplayTask *task = argument;
	const SlotList *stored;
	SlotList	list;
	const char *problem = slot_list_decode(task->bytes, task->size, &list);

	if (problem != NULL)
	{
		(void) slot_table_attempt(invalidate_copies, NULL);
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

/* PostgreSQL's error context would print the whole record. */
static void
attempt_in_replay(void (*action) (void *argument), void *argument)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader replay of slots", ALLOCSET_SMALL_SIZES);
	MemoryContext former = MemoryContextSwitchTo(context);
	ErrorContextCallback *callbacks = error_context_stack;
	const ErrorData *error;

	error_context_stack = NULL;
	error = slot_table_attempt(action, argument);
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

static void
redo_message(XLogReaderState *record)
{
	ReplayTask	task = {.end = record->EndRecPtr};

	server_messages.rm_redo(record);
	task.bytes = slot_log_payload(record, &task.size);
	if (task.bytes != NULL)
		attempt_in_replay(replay_list, &task);
}

/* Returns the former value. */
static bool
set_current(bool is_current)
{
	bool		was_current;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	was_current = slot_store->is_current;
	slot_store->is_current = is_current;
	LWLockRelease(slot_store->lock);
	return was_current;
}

/*
 * Replay drops the slots of a database, and fails if one is active, as it is while the
 * failover worker creates it.  ALTER DATABASE SET TABLESPACE writes the same record, but
 * without a transaction ID, and the primary keeps its slots.
 */
static void
redo_database(XLogReaderState *record)
{
	bool		is_drop = (XLogRecGetInfo(record) & ~XLR_INFO_MASK) == XLOG_DBASE_DROP;
	bool		was_current = is_drop && set_current(false);
	const char *failure = NULL;

	server_databases.rm_redo(record);
	if (!was_current || TransactionIdIsValid(XLogRecGetXid(record)))
		return;
	(void) set_current(true);
	attempt_in_replay(apply_file, &failure);
}

/* Before a restartpoint can remove what the slots need, or replay invalidate them. */
static void
begin_replay(void)
{
	const char *failure = NULL;

	if (starts_from_backup)
		slot_store->is_current = true;
	attempt_in_replay(apply_file, &failure);
}

void
slot_copies_install(void)
{
	server_messages = RmgrTable[RM_LOGICALMSG_ID];
	server_databases = RmgrTable[RM_DBASE_ID];
	RmgrTable[RM_LOGICALMSG_ID].rm_startup = begin_replay;
	RmgrTable[RM_LOGICALMSG_ID].rm_redo = redo_message;
	RmgrTable[RM_DBASE_ID].rm_redo = redo_database;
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

static void
hold_catalog_rows(void *argument)
{
	const SlotList *list;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	list = slot_store_read();
	for (int i = 0; i < list->count; i++)
		slot_table_touch(NameStr(list->slots[i].entry.name));
	if (list->count > 0)
		slot_table_hold(slot_table_oldest_xmin(list));
	else
		slot_table_drop_hold();
	LWLockRelease(slot_store->lock);
}

/*
 * A forced cluster may lack WAL that a consumer has received.  A logical one would resume
 * beyond the fork, and skip new commits without an error.  The list stays until the new
 * primary has logged its slots as invalid, so this is repeated after a crash.
 */
static void
invalidate_after_force(void *argument)
{
	uint64		cluster_id = members_current()->roster.cluster_id;
	const SlotList *list;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	list = slot_store_read();
	if (cluster_id != 0 && list->cluster_id != 0 && list->cluster_id != cluster_id && !slot_store->is_replaying)
	{
		for (int i = 0; i < list->count; i++)
		{
			const SlotEntry *entry = &list->slots[i].entry;

			if (slot_is_logical(entry) && slot_marks_get(NameStr(entry->name)) == SLOT_COPY)
				slot_table_invalidate(NameStr(entry->name));
		}
	}
	LWLockRelease(slot_store->lock);
}

const char *
slot_copies_check(void)
{
	const char *failure = NULL;
	const ErrorData *error = slot_table_attempt(apply_file, &failure);

	(void) slot_table_attempt(invalidate_after_force, NULL);
	if (error == NULL)
		error = slot_table_attempt(hold_catalog_rows, NULL);
	if (slot_store->is_broken)
		return "Replication slots may not survive a failover to this node, because it could not apply their list: the server log says why.";
	if (failure != NULL)
		return failure;
	if (error != NULL)
		return psprintf("Replication slots would not survive a second failover after one to this node: %s.", error->message);
	return "";
}

static void
invalidate_namesakes(void *argument)
{
	const SlotList *list;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	list = slot_store_read();
	for (int i = 0; slot_store->is_current && i < list->count; i++)
	{
		const char *name = NameStr(list->slots[i].entry.name);
		SlotEntry	own;

		if (!slot_table_find(name, &own) || !slot_is_logical(&own) || slot_marks_get(name) != SLOT_OWN)
			continue;
		ereport(WARNING,
				(errmsg("invalidating replication slot \"%s\" because the former primary had another slot of that name", name),
				 errdetail("The consumer of that slot could miss changes.")));
		slot_table_invalidate(name);
	}
	LWLockRelease(slot_store->lock);
}

void
slot_copies_invalidate_namesakes(void)
{
	(void) slot_table_attempt(invalidate_namesakes, NULL);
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
			strcmp(NameStr(entry->name), SLOT_HOLD_NAME) != 0 && slot_marks_get(NameStr(entry->name)) != SLOT_COPY)
			oldest = TransactionIdOlder(oldest, entry->catalog_xmin);
	}
	MemoryContextSwitchTo(former);
	MemoryContextDelete(context);
	return oldest;
}
