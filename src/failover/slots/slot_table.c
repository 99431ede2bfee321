/*-------------------------------------------------------------------------
 *
 * slot_table.c
 *		Reads and changes PostgreSQL's replication slots, in any of its versions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "access/transam.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "failover/slots/slot_table.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_history.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "process/marker_file.h"
#include "replication/slot.h"
#include "storage/fd.h"
#include "utils/guc.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

ErrorData *
slot_table_attempt(void (*action) (void *argument), void *argument)
{
	MemoryContext context = CurrentMemoryContext;
	bool		exits_on_error = ExitOnAnyError;
	uint32		holdoffs = InterruptHoldoffCount;
	ErrorData  *volatile error = NULL;

	ExitOnAnyError = false;
	PG_TRY();
	{
		action(argument);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		LWLockReleaseAll();
		if (MyReplicationSlot != NULL)
			ReplicationSlotRelease();
		InterruptHoldoffCount = holdoffs;
	}
	PG_END_TRY();
	ExitOnAnyError = exits_on_error;
	return error;
}

/* ----------
 * Between a slot and an entry
 * ----------
 */

static SlotEntry
entry_of(const ReplicationSlotPersistentData *data)
{
	SlotEntry	entry = {
		.name = data->name,
		.plugin = data->plugin,
		.restart_lsn = data->restart_lsn,
		.confirmed_flush = data->confirmed_flush,
		.two_phase_at = data->two_phase_at,
		.database = data->database,
		.xmin = data->xmin,
		.catalog_xmin = data->catalog_xmin,
		.flags = data->two_phase ? SLOT_TWO_PHASE : 0
	};

#if PG_VERSION_NUM >= 160000
	entry.invalidated = data->invalidated;
#else
	if (XLogRecPtrIsInvalid(data->restart_lsn) && !XLogRecPtrIsInvalid(data->invalidated_at))
		entry.invalidated = SLOT_WAL_REMOVED;
#endif
#if PG_VERSION_NUM >= 170000
	entry.flags |= data->failover ? SLOT_FAILOVER : 0;
#endif
	return entry;
}

static ReplicationSlotPersistentData
read_data(ReplicationSlot *slot)
{
	ReplicationSlotPersistentData data;

	SpinLockAcquire(&slot->mutex);
	data = slot->data;
	SpinLockRelease(&slot->mutex);
	return data;
}

static void
write_data(ReplicationSlot *slot, const SlotEntry *entry)
{
	SpinLockAcquire(&slot->mutex);
	slot->data.plugin = entry->plugin;
	slot->data.restart_lsn = entry->restart_lsn;
	slot->data.confirmed_flush = entry->confirmed_flush;
	slot->data.two_phase_at = entry->two_phase_at;
	slot->data.database = entry->database;
	slot->data.xmin = slot->effective_xmin = entry->xmin;
	slot->data.catalog_xmin = slot->effective_catalog_xmin = entry->catalog_xmin;
	slot->data.two_phase = (entry->flags & SLOT_TWO_PHASE) != 0;
#if PG_VERSION_NUM >= 160000
	slot->data.invalidated = entry->invalidated;
#else
	slot->data.invalidated_at = entry->invalidated != 0 ? Max(entry->confirmed_flush, 1) : InvalidXLogRecPtr;
#endif
#if PG_VERSION_NUM >= 170000
	slot->data.failover = (entry->flags & SLOT_FAILOVER) != 0;

	/*
	 * A standby refuses to drop such a slot, also if it has been a primary's
	 * since.
	 */
	slot->data.synced = false;
#endif
	slot->dirty = slot->just_dirtied = true;
	SpinLockRelease(&slot->mutex);
}

static void
compute_requirements(void)
{
	ReplicationSlotsComputeRequiredXmin(false);
	ReplicationSlotsComputeRequiredLSN();
}

/* ----------
 * Reading
 * ----------
 */

int
slot_table_count_free(void)
{
	int			count = 0;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
		count += !ReplicationSlotCtl->replication_slots[i].in_use;
	LWLockRelease(ReplicationSlotControlLock);
	return count;
}

/* Under ReplicationSlotControlLock. */
static SlotList
read_slots(bool wants_all)
{
	SlotList	list = {.kind = SLOT_LIST_COMPLETE};

	list.slots = palloc0(sizeof(ListedSlot) * max_replication_slots);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];
		ReplicationSlotPersistentData data;

		if (!slot->in_use)
			continue;
		data = read_data(slot);
		if (wants_all || data.persistency == RS_PERSISTENT)
			list.slots[list.count++].entry = entry_of(&data);
	}
	return list;
}

static SlotList
lock_and_read_slots(bool wants_all)
{
	SlotList	list;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	list = read_slots(wants_all);
	LWLockRelease(ReplicationSlotControlLock);
	return list;
}

SlotList
slot_table_read(void)
{
	return lock_and_read_slots(false);
}

SlotList
slot_table_read_all(void)
{
	return lock_and_read_slots(true);
}

/* The caller releases ReplicationSlotControlLock, also after NULL. */
static ReplicationSlot *
lock_slot(const char *name)
{
	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	return SearchNamedReplicationSlot(name, false);
}

bool
slot_table_find(const char *name, SlotEntry *entry)
{
	ReplicationSlot *slot = lock_slot(name);

	if (slot != NULL)
	{
		ReplicationSlotPersistentData data = read_data(slot);

		*entry = entry_of(&data);
	}
	LWLockRelease(ReplicationSlotControlLock);
	return slot != NULL;
}

bool
slot_table_is_active(const char *name)
{
	const ReplicationSlot *slot = lock_slot(name);
	bool		is_active = slot != NULL && slot->active_pid != 0;

	LWLockRelease(ReplicationSlotControlLock);
	return is_active;
}

bool
slot_table_is_synced(const char *name)
{
#if PG_VERSION_NUM >= 170000
	const ReplicationSlot *slot = lock_slot(name);
	bool		is_synced = slot != NULL && slot->data.synced;

	LWLockRelease(ReplicationSlotControlLock);
	return is_synced;
#else
	return false;
#endif
}

/* ----------
 * Changing
 * ----------
 */

static void
create_slot(const char *name, ReplicationSlotPersistency persistency)
{
#if PG_VERSION_NUM >= 170000
	ReplicationSlotCreate(name, false, persistency, false, false, false);
#else
	ReplicationSlotCreate(name, false, persistency, false);
#endif
}

void
slot_table_create_unowned(const char *name)
{
	ReplicationSlot *slot;

	create_slot(name, RS_TEMPORARY);
	slot = MyReplicationSlot;
	ReplicationSlotRelease();
	SpinLockAcquire(&slot->mutex);
	slot->active_pid = 0;
	SpinLockRelease(&slot->mutex);
}

/*
 * A restartpoint terminates the process that has acquired a slot whose WAL it removes, and
 * the end of the startup process stops the server.  So an acquired slot reserves no WAL.
 */
void
slot_table_create(const SlotEntry *entry, void (*prepare) (const char *name))
{
	SlotEntry	unreserved = *entry;

	unreserved.restart_lsn = InvalidXLogRecPtr;
	create_slot(NameStr(entry->name), RS_EPHEMERAL);
	prepare(NameStr(entry->name));

	/*
	 * A session may still refer to the dropped statistics of the last slot in
	 * this place.  Replay of DROP DATABASE would fail to drop them again.
	 */
	if (slot_is_logical(entry))
		pgstat_acquire_replslot(MyReplicationSlot);
	write_data(MyReplicationSlot, &unreserved);
	ReplicationSlotPersist();
	ReplicationSlotRelease();
	slot_table_update(entry);
}

/* Likewise. */
void
slot_table_drop(const char *name)
{
	slot_table_invalidate(name);
	ReplicationSlotDrop(name, true);
}

void
slot_table_update(const SlotEntry *entry)
{
	ReplicationSlot *slot = lock_slot(NameStr(entry->name));

	if (slot != NULL)
		write_data(slot, entry);
	LWLockRelease(ReplicationSlotControlLock);
	if (slot != NULL)
		compute_requirements();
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

void
slot_table_touch(const char *name)
{
#if PG_VERSION_NUM >= 170000
	TimestampTz now = GetCurrentTimestamp();
	ReplicationSlot *slot = lock_slot(name);

	if (slot != NULL)
	{
		SpinLockAcquire(&slot->mutex);
		if (slot->active_pid == 0)
			slot->inactive_since = now;
		SpinLockRelease(&slot->mutex);
	}
	LWLockRelease(ReplicationSlotControlLock);
#endif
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

/*
 * Returns with ReplicationSlotControlLock in exclusive mode, so that nobody computes a
 * horizon meanwhile.  The slot reserves no WAL, so nothing invalidates it.
 */
static ReplicationSlot *
lock_hold(void)
{
	ReplicationSlot *slot;

	if (SearchNamedReplicationSlot(SLOT_HOLD_NAME, true) == NULL)
		slot_table_create_unowned(SLOT_HOLD_NAME);
	LWLockAcquire(ReplicationSlotControlLock, LW_EXCLUSIVE);
	slot = SearchNamedReplicationSlot(SLOT_HOLD_NAME, false);
	if (slot == NULL || slot->data.persistency != RS_TEMPORARY || SlotIsLogical(slot))
		ereport(ERROR,
				(errcode(ERRCODE_DUPLICATE_OBJECT),
				 errmsg("replication slot name \"%s\" is reserved", SLOT_HOLD_NAME)));
	return slot;
}

static void
set_hold_and_unlock(ReplicationSlot *slot, TransactionId catalog_xmin)
{
	bool		is_changed = slot->effective_catalog_xmin != catalog_xmin;

	SpinLockAcquire(&slot->mutex);
	slot->data.catalog_xmin = slot->effective_catalog_xmin = catalog_xmin;
	SpinLockRelease(&slot->mutex);
	LWLockRelease(ReplicationSlotControlLock);
	if (is_changed)
		ReplicationSlotsComputeRequiredXmin(false);
}

void
slot_table_hold(TransactionId catalog_xmin)
{
	set_hold_and_unlock(lock_hold(), catalog_xmin);
}

SlotList
slot_table_read_and_hold(void)
{
	ReplicationSlot *slot = lock_hold();
	SlotList	list = read_slots(false);

	set_hold_and_unlock(slot, TransactionIdOlder(slot->effective_catalog_xmin, slot_table_oldest_xmin(&list)));
	return list;
}

void
slot_table_drop_hold(void)
{
	const ReplicationSlot *slot = lock_slot(SLOT_HOLD_NAME);
	bool		is_ours = slot != NULL && slot->data.persistency == RS_TEMPORARY && slot->active_pid == 0;

	LWLockRelease(ReplicationSlotControlLock);
	if (is_ours)
		ReplicationSlotDrop(SLOT_HOLD_NAME, true);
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

/* ----------
 * Marks
 *
 * The mark is a file in the slot's directory, so it goes when the slot does.  It holds
 * "copy", or the number of the last timeline on which the slot was a primary's.
 * ----------
 */

#define SLOT_DIRECTORY		"pg_replslot"

static char *
mark_path(const char *name)
{
	return psprintf(SLOT_DIRECTORY "/%s/" SLOT_MARK_FILE, name);
}

/* 0: it has none, or that is not known. */
static TimeLineID
parent_of(TimeLineID timeline)
{
	List	   *history = wal_history_read(XLOGDIR, timeline);

	return list_length(history) < 2 ? 0 : ((const TimeLineHistoryEntry *) lsecond(history))->tli;
}

static SlotMark
read_mark(const char *name, TimeLineID present, bool is_primary)
{
	size_t		size;
	const char *bytes = whole_file_read(mark_path(name), &size);
	const char *text;
	TimeLineID	timeline;

	if (bytes == NULL)
		return SLOT_OWN;
	text = pnstrdup(bytes, size);
	if (strcmp(text, SLOT_COPY_MARK) == 0)
		return SLOT_COPY;
	timeline = (TimeLineID) strtoul(text, NULL, 10);
	return timeline >= present || (is_primary && timeline == parent_of(present)) ? SLOT_FORMER : SLOT_LEFT;
}

SlotMark
slot_table_get_mark(const char *name)
{
	TimeLineID	timeline;

	if (!RecoveryInProgress())
		return read_mark(name, GetWALInsertionTimeLine(), true);
	(void) GetXLogReplayRecPtr(&timeline);
	return read_mark(name, timeline, false);
}

static void
write_mark(const char *name, const char *text)
{
	whole_file_write(mark_path(name), text, strlen(text));
}

void
slot_table_mark_copy(const char *name)
{
	write_mark(name, SLOT_COPY_MARK);
}

void
slot_table_mark_own(const char *name)
{
	const char *path = mark_path(name);

	if (access(path, F_OK) == 0)
		(void) durable_unlink(path, ERROR);
}

static List *
list_slots(void)
{
	DIR		   *directory = AllocateDir(SLOT_DIRECTORY);
	const struct dirent *entry;
	List	   *names = NIL;

	while ((entry = ReadDirExtended(directory, SLOT_DIRECTORY, DEBUG1)) != NULL)
	{
		if (strchr(entry->d_name, '.') == NULL &&
			access(psprintf(SLOT_DIRECTORY "/%s/state", entry->d_name), F_OK) == 0)
			names = lappend(names, pstrdup(entry->d_name));
	}
	FreeDir(directory);
	return names;
}

void
slot_table_mark_former(void)
{
	bool		is_sound;
	DBState		state = get_controlfile(DataDir, &is_sound)->state;
	TimeLineID	timeline;
	ListCell   *cell;

	if (state != DB_IN_PRODUCTION && state != DB_SHUTDOWNING && state != DB_SHUTDOWNED &&
		state != DB_IN_CRASH_RECOVERY)
		return;
	timeline = timelines_of_data();
	foreach(cell, list_slots())
	{
		const char *name = lfirst(cell);
		SlotMark	mark = read_mark(name, timeline, true);

		if (mark == SLOT_OWN || mark == SLOT_FORMER)
			write_mark(name, psprintf("%u\n", timeline));
	}
}

/* ----------
 * Can this server use the output plugin of a logical slot?
 * ----------
 */

#define LIBDIR_MACRO		"$libdir"

/* A session may have its own value; the failover worker then corrects the list. */
static char *
read_setting(const char *name)
{
	const char *value = GetConfigOption(name, true, false);

	return value != NULL ? pstrdup(value) : NULL;
}

/* As StartupDecodingContext() does, in the minor releases that have the setting. */
static bool
is_allowed(const char *plugin)
{
	char	   *setting = read_setting("output_plugin_libraries");
	List	   *names;
	ListCell   *cell;

	if (setting == NULL)
		return true;
	if (!SplitGUCList(setting, ',', &names))
		return false;
	foreach(cell, names)
	{
		if (strcmp(lfirst(cell), plugin) == 0)
			return true;
	}
	return false;
}

static bool
is_readable_file(const char *path)
{
	struct stat found;

	return stat(path, &found) == 0 && S_ISREG(found.st_mode) && found.st_size > 0 && access(path, R_OK) == 0;
}

static bool
is_library(const char *path)
{
	if (strncmp(path, LIBDIR_MACRO "/", strlen(LIBDIR_MACRO "/")) == 0)
		path = psprintf("%s%s", pkglib_path, path + strlen(LIBDIR_MACRO));
	return is_readable_file(path) || is_readable_file(psprintf("%s" DLSUFFIX, path));
}

/* As expand_dynamic_library_name() does, which is not exported. */
bool
slot_plugins_is_installed(const char *library)
{
	char	   *rest = read_setting("dynamic_library_path");
	const char *directory;

	if (strchr(library, '/') != NULL)
		return is_library(library);
	while ((directory = strsep(&rest, ":")) != NULL)
	{
		if (is_library(psprintf("%s/%s", directory, library)))
			return true;
	}
	return false;
}

uint32
slot_plugins_faults(const SlotEntry *entry)
{
	const char *plugin = NameStr(entry->plugin);

	if (!slot_is_logical(entry) || entry->invalidated != 0)
		return 0;
	return (is_allowed(plugin) ? 0 : SLOT_PLUGIN_BARRED) | (slot_plugins_is_installed(plugin) ? 0 : SLOT_PLUGIN_MISSING);
}

const char *
slot_plugins_compare(const SlotEntry *listed)
{
	uint32		faults = slot_plugins_faults(listed) & ~listed->flags;

	if ((faults & SLOT_PLUGIN_MISSING) != 0)
		return psprintf("its plugin \"%s\" is not installed", NameStr(listed->plugin));
	if ((faults & SLOT_PLUGIN_BARRED) != 0)
		return psprintf("its plugin \"%s\" is not in output_plugin_libraries", NameStr(listed->plugin));
	return NULL;
}
