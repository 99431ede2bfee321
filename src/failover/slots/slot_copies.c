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
#include "failover/slots/slot_list.h"
#include "failover/slots/slot_log.h"
#include "failover/slots/slot_table.h"
#include "internals/redo_hook.h"
#include "internals/server_slot.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"

/* Where a list comes from, which says how far it can be trusted. */
typedef enum ListSource
{
	FROM_OLD_FILE,				/* copies move forward, and a lack shows */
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

typedef struct FileOutcome
{
	const char *failure;		/* a sentence for "note", or NULL */
	bool		is_complete;	/* false: slots were skipped, to let replay
								 * work */
} FileOutcome;

typedef struct ReplayTask
{
	const char *bytes;
	size_t		size;
	XLogRecPtr	end;
} ReplayTask;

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
	if (server_slot_count_free() == 0)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("max_replication_slots is too low")));
	slot_table_create(&slot->entry, slot_table_mark_copy);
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
		SlotMark	mark = slot_table_get_mark(name);

		if (mark == SLOT_COPY && present.database == entry->database &&
			(task->source != FROM_RECORD || (entry->flags & SLOT_NEW) == 0))
		{
			move_copy(task, &present);
			return;
		}
		if (mark == SLOT_OWN)
			ereport(ERROR,
					(errcode(ERRCODE_DUPLICATE_OBJECT),
					 errmsg("a slot of that name was created on this server")));

		/* It is the listed slot itself, which the primary had yet to mark. */
		if (task->source == FROM_OLD_FILE && mark == SLOT_FORMER)
			return;
		if (task->source != FROM_OLD_FILE)
			slot_table_drop(name);
	}

	/* The catalog rows that an old list needs may be gone. */
	if (task->source == FROM_OLD_FILE)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("there is no copy until a primary lists its slots again")));
	slot_table_write_snapshot(task->slot);
	create_copy(task->slot);
}

static void
drop_copy(CopyTask *task)
{
	if (task->source == FROM_OLD_FILE || slot_table_get_mark(task->name) != SLOT_COPY)
		return;
	slot_table_drop(task->name);
}

/* Under the lock.  Is the file as it was at that count, and may the copies follow it? */
static bool
is_file_in_force(uint64 writes)
{
	return !slot_store->is_replaying && !slot_store->is_broken && slot_store->writes == writes;
}

/* An error releases the lock, so it cannot be held for a whole list. */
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

/* Returns a sentence for "note" if it has failed, or NULL. */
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

/* Such a copy is kept up all the same, and works as soon as the plugin does. */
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

static void
apply_positions(const SlotList *list)
{
	for (int i = 0; i < list->count; i++)
	{
		const SlotEntry *listed = &list->slots[i].entry;
		SlotEntry	entry;

		if (!slot_table_find(NameStr(listed->name), &entry) || entry.invalidated != 0 ||
			listed->invalidated != 0 || slot_table_get_mark(NameStr(listed->name)) != SLOT_COPY)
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

		if (slot_table_get_mark(name) == SLOT_COPY)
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

/* PostgreSQL's error context would print the whole record. */
static void
attempt_in_replay(void (*action) (void *argument), void *argument)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader replay of slots", ALLOCSET_SMALL_SIZES);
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

	task.bytes = slot_log_payload(record, &task.size);
	if (task.bytes != NULL)
		attempt_in_replay(replay_list, &task);
}

/* Whoever has read the file before has to start over. */
static void
set_replaying(bool is_replaying)
{
	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	slot_store->is_replaying = is_replaying;
	slot_store->writes++;
	LWLockRelease(slot_store->lock);
}

/* The primary has dropped them, but its next list may be long in coming. */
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
 * Before DROP DATABASE is replayed: keeps the failover worker away from the copies, and takes the database's slots
 * off the list.  Replay drops these slots, and fails if one is active, as it is while the failover worker creates
 * it.  ALTER DATABASE SET TABLESPACE writes the same record, but without a transaction ID, and the primary keeps its
 * slots.
 */
static void
begin_database_drop(XLogReaderState *record)
{
	set_replaying(true);
	if (TransactionIdIsValid(XLogRecGetXid(record)))
		attempt_in_replay(unlist_slots_of_database, record);
}

/* After DROP DATABASE is replayed: brings back the copies that are still on the list. */
static void
end_database_drop(XLogReaderState *record)
{
	FileOutcome outcome = {0};

	set_replaying(false);
	attempt_in_replay(apply_file, &outcome);
}

/* Before a restartpoint can remove what the slots need, or replay invalidate them. */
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
 * A forced cluster may lack WAL that a consumer has received.  A logical one would resume
 * beyond the fork, and skip new commits without an error.  The list stays until the new
 * primary has logged its slots as invalid, so this is repeated after a crash.
 *
 * A forced cluster has a stored membership.  A node without one, such as one that is
 * joining, does not know its cluster's ID.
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

			if (slot_is_logical(entry) && slot_table_get_mark(NameStr(entry->name)) == SLOT_COPY)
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

	/* Only a look at all slots can tell that a lack is over. */
	if (outcome.failure != NULL || outcome.is_complete)
		strlcpy(failure, outcome.failure != NULL ? outcome.failure : "", sizeof(failure));

	(void) server_slot_attempt(invalidate_after_force, NULL);
	if (error == NULL)
		error = server_slot_attempt(hold_catalog_rows, NULL);
	if (slot_store->is_broken)
		return "Replication slots may not survive a failover to this node, because it could not apply their list: the server log says why.";
	if (failure[0] != '\0')
		return failure;
	if (error != NULL)
		return psprintf("Replication slots would not survive a second failover after one to this node: %s.", error->message);
	return "";
}

/* Also by a list that is not known to be current: no other will come before the promotion. */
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

		if (!slot_table_find(name, &own) || !slot_is_logical(&own) || slot_table_get_mark(name) != SLOT_OWN)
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
			strcmp(NameStr(entry->name), SLOT_HOLD_NAME) != 0 && slot_table_get_mark(NameStr(entry->name)) != SLOT_COPY)
			oldest = TransactionIdOlder(oldest, entry->catalog_xmin);
	}
	MemoryContextSwitchTo(former);
	MemoryContextDelete(context);
	return oldest;
}
