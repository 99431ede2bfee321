/*-------------------------------------------------------------------------
 *
 * server_slot.c
 *		The server's replication slots in shared memory, in any of its versions.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/transam.h"
#include "internals/server_slot.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "replication/slot.h"
#include "utils/timestamp.h"

#if PG_VERSION_NUM >= 170000
#include "replication/slotsync.h"
#endif

#if PG_VERSION_NUM >= 160000
StaticAssertDecl(RS_INVAL_NONE == 0 && RS_INVAL_WAL_REMOVED == SLOT_WAL_REMOVED,
				 "the causes of an invalidation have other numbers");
#endif

/* The field of a slot that names the process which has acquired it, and its value if there is none. */
#if PG_VERSION_NUM >= 190000
#define OWNER(slot)		((slot)->active_proc)
#define NO_OWNER		INVALID_PROC_NUMBER
#else
#define OWNER(slot)		((slot)->active_pid)
#define NO_OWNER		0
#endif

/*
 * Runs "action", and returns its error, or NULL.  The setting exit_on_error would turn the error into FATAL, so
 * it is off meanwhile.  An error also resets the count of held interrupts, which is restored for the caller.
 */
ErrorData *
server_slot_attempt(void (*action) (void *argument), void *argument)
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
 * Between a slot and its copy
 * ----------
 */

/* Returns a copy of a slot.  The caller holds ReplicationSlotControlLock, or has acquired the slot. */
static ServerSlot
read_slot(ReplicationSlot *slot)
{
	ReplicationSlotPersistentData data;
	ServerSlot	copy = {0};

	SpinLockAcquire(&slot->mutex);
	data = slot->data;
	copy.is_active = OWNER(slot) != NO_OWNER;
	SpinLockRelease(&slot->mutex);

	copy.name = data.name;
	copy.plugin = data.plugin;
	copy.restart_lsn = data.restart_lsn;
	copy.confirmed_flush = data.confirmed_flush;
	copy.two_phase_at = data.two_phase_at;
	copy.database = data.database;
	copy.xmin = data.xmin;
	copy.catalog_xmin = data.catalog_xmin;
	copy.has_two_phase = data.two_phase;
	copy.is_persistent = data.persistency == RS_PERSISTENT;
	copy.is_temporary = data.persistency == RS_TEMPORARY;
#if PG_VERSION_NUM >= 160000
	copy.invalidated = data.invalidated;
#else
	if (XLogRecPtrIsInvalid(data.restart_lsn) && !XLogRecPtrIsInvalid(data.invalidated_at))
		copy.invalidated = SLOT_WAL_REMOVED;
#endif
#if PG_VERSION_NUM >= 170000
	copy.has_failover = data.failover;
	copy.is_synced = data.synced;
#endif
	return copy;
}

/*
 * Overwrites a slot's fields, except for its name, and marks the slot as dirty, so that it will be saved.
 *
 * The flag "synced" is cleared, because a standby refuses to drop a slot that has the flag, even if the slot has
 * been a primary's since it was synchronized.
 */
static void
write_slot(ReplicationSlot *slot, const ServerSlot *wanted)
{
	SpinLockAcquire(&slot->mutex);
	slot->data.plugin = wanted->plugin;
	slot->data.restart_lsn = wanted->restart_lsn;
	slot->data.confirmed_flush = wanted->confirmed_flush;
	slot->data.two_phase_at = wanted->two_phase_at;
	slot->data.database = wanted->database;
	slot->data.xmin = slot->effective_xmin = wanted->xmin;
	slot->data.catalog_xmin = slot->effective_catalog_xmin = wanted->catalog_xmin;
	slot->data.two_phase = wanted->has_two_phase;
#if PG_VERSION_NUM >= 160000
	slot->data.invalidated = wanted->invalidated;
#else
	slot->data.invalidated_at = wanted->invalidated != 0 ? Max(wanted->confirmed_flush, 1) : InvalidXLogRecPtr;
#endif
#if PG_VERSION_NUM >= 170000
	slot->data.failover = wanted->has_failover;
	slot->data.synced = false;
#endif
	slot->dirty = slot->just_dirtied = true;
	SpinLockRelease(&slot->mutex);
}

/* ----------
 * Reading
 * ----------
 */

int
server_slot_capacity(void)
{
	return max_replication_slots;
}

int
server_slot_count_free(void)
{
	int			count = 0;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
		count += !ReplicationSlotCtl->replication_slots[i].in_use;
	LWLockRelease(ReplicationSlotControlLock);
	return count;
}

bool
server_slot_any_is_available(void)
{
	for (int i = 0; i < max_replication_slots; i++)
	{
		const ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (!slot->in_use || (slot->data.persistency == RS_TEMPORARY && OWNER(slot) != NO_OWNER))
			return true;
	}
	return false;
}

/*
 * Returns copies of all slots that exist.  The caller holds ReplicationSlotControlLock.  The temporary slots of REPACK
 * are left out: they follow the others in the array, and have a limit of their own.
 */
static ServerSlots
read_slots(void)
{
	ServerSlots slots = {.items = palloc(sizeof(ServerSlot) * max_replication_slots)};

	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (slot->in_use)
			slots.items[slots.count++] = read_slot(slot);
	}
	return slots;
}

ServerSlots
server_slot_read_all(void)
{
	ServerSlots slots;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	slots = read_slots();
	LWLockRelease(ReplicationSlotControlLock);
	return slots;
}

/*
 * Takes ReplicationSlotControlLock in shared mode, and returns the slot of that name, or NULL.  The caller has to
 * release the lock in both cases.
 */
static ReplicationSlot *
lock_slot(const char *name)
{
	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	return SearchNamedReplicationSlot(name, false);
}

bool
server_slot_find(const char *name, ServerSlot *copy)
{
	ReplicationSlot *slot = lock_slot(name);

	if (slot != NULL)
		*copy = read_slot(slot);
	LWLockRelease(ReplicationSlotControlLock);
	return slot != NULL;
}

bool
server_slot_name_is_valid(const char *name)
{
#if PG_VERSION_NUM >= 190000
	return ReplicationSlotValidateName(name, true, DEBUG5);
#else
	return ReplicationSlotValidateName(name, DEBUG5);
#endif
}

bool
server_slot_is_reserved(const char *name)
{
#if PG_VERSION_NUM >= 190000
	return strcmp(name, CONFLICT_DETECTION_SLOT) == 0;
#else
	return false;
#endif
}

int
server_slot_own_index(void)
{
	return MyReplicationSlot != NULL ? (int) (MyReplicationSlot - ReplicationSlotCtl->replication_slots) : -1;
}

bool
server_slot_read_own(ServerSlot *copy)
{
	if (MyReplicationSlot == NULL)
		return false;
	*copy = read_slot(MyReplicationSlot);
	return true;
}

bool
server_slot_is_creating_logical(void)
{
	return MyReplicationSlot != NULL && SlotIsLogical(MyReplicationSlot) &&
		MyReplicationSlot->data.persistency == RS_EPHEMERAL;
}

bool
server_slot_is_syncing(void)
{
#if PG_VERSION_NUM >= 170000
	return IsSyncingReplicationSlots();
#else
	return false;
#endif
}

/* ----------
 * Changing
 * ----------
 */

/* Creates a physical slot without options, and leaves it acquired as MyReplicationSlot. */
static void
create_slot(const char *name, ReplicationSlotPersistency persistency)
{
#if PG_VERSION_NUM >= 190000
	bool		is_upgrade = IsBinaryUpgrade;

	/* Apart from its launcher, only pg_upgrade may use the name of this slot. */
	IsBinaryUpgrade |= server_slot_is_reserved(name);
	PG_TRY();
	{
		ReplicationSlotCreate(name, false, persistency, false, false, false, false);
	}
	PG_FINALLY();
	{
		IsBinaryUpgrade = is_upgrade;
	}
	PG_END_TRY();
#elif PG_VERSION_NUM >= 170000
	ReplicationSlotCreate(name, false, persistency, false, false, false);
#else
	ReplicationSlotCreate(name, false, persistency, false);
#endif
}

/*
 * Creates a persistent slot like "wanted", but one that reserves no WAL yet.  A restartpoint terminates the process
 * that has acquired a slot whose WAL it removes.  The caller may be the startup process, whose end would stop the
 * server, so the slot must not have a restart_lsn while it is acquired here.
 */
void
server_slot_create(const ServerSlot *wanted, void (*prepare) (const char *name))
{
	ServerSlot	unreserved = *wanted;

	unreserved.restart_lsn = InvalidXLogRecPtr;
	create_slot(NameStr(wanted->name), RS_EPHEMERAL);
	prepare(NameStr(wanted->name));

	/*
	 * Give a logical slot statistics of its own.  A session may still refer
	 * to the dropped statistics of the previous slot at this place, and
	 * replay of DROP DATABASE would fail when it dropped those again.
	 */
	if (OidIsValid(wanted->database))
		pgstat_acquire_replslot(MyReplicationSlot);
	write_slot(MyReplicationSlot, &unreserved);
	ReplicationSlotPersist();
	ReplicationSlotRelease();
}

/*
 * Creates a temporary physical slot without an owner.  Such a slot stays
 * marked as its creator's after it is released, so that mark is cleared here.
 */
void
server_slot_create_unowned(const char *name)
{
	ReplicationSlot *slot;

	create_slot(name, RS_TEMPORARY);
	slot = MyReplicationSlot;
	ReplicationSlotRelease();
	SpinLockAcquire(&slot->mutex);
	OWNER(slot) = NO_OWNER;
	SpinLockRelease(&slot->mutex);
}

void
server_slot_drop(const char *name)
{
#if PG_VERSION_NUM >= 190000
	/* ReplicationSlotAcquire() gives the reserved slot only to the launcher. */
	if (server_slot_is_reserved(name))
	{
		ReplicationSlot *slot = lock_slot(name);

		if (slot != NULL)
		{
			SpinLockAcquire(&slot->mutex);
			if (OWNER(slot) == NO_OWNER)
			{
				OWNER(slot) = MyProcNumber;
				MyReplicationSlot = slot;
			}
			SpinLockRelease(&slot->mutex);
		}
		LWLockRelease(ReplicationSlotControlLock);
		if (MyReplicationSlot != NULL)
		{
			ReplicationSlotDropAcquired(false);
			return;
		}
	}
#endif
	ReplicationSlotDrop(name, true);
}

void
server_slot_update(const ServerSlot *wanted)
{
	ReplicationSlot *slot = lock_slot(NameStr(wanted->name));

	if (slot != NULL)
		write_slot(slot, wanted);
	LWLockRelease(ReplicationSlotControlLock);
	if (slot != NULL)
	{
		ReplicationSlotsComputeRequiredXmin(false);
		ReplicationSlotsComputeRequiredLSN();
	}
}

/* Marks each logical slot as changed, since a checkpoint writes only such slots. */
void
server_slot_save_logical(void)
{
	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		SpinLockAcquire(&slot->mutex);
		if (slot->in_use && OidIsValid(slot->data.database))
			slot->dirty = slot->just_dirtied = true;
		SpinLockRelease(&slot->mutex);
	}
	LWLockRelease(ReplicationSlotControlLock);
}

/* Makes a slot that is not in use count as idle since now.  PostgreSQL records that time from version 17 on. */
void
server_slot_touch(const char *name)
{
#if PG_VERSION_NUM >= 170000
	TimestampTz now = GetCurrentTimestamp();
	ReplicationSlot *slot = lock_slot(name);

	if (slot != NULL)
	{
		SpinLockAcquire(&slot->mutex);
		if (OWNER(slot) == NO_OWNER)
			slot->inactive_since = now;
		SpinLockRelease(&slot->mutex);
	}
	LWLockRelease(ReplicationSlotControlLock);
#endif
}

/* ----------
 * Slots without an owner, which keep WAL or catalog rows
 * ----------
 */

/* Is that a slot of the kind that server_slot_create_unowned() makes?  A user's slot may have the same name. */
static bool
is_temporary_physical(const ReplicationSlot *slot)
{
	return slot != NULL && slot->data.persistency == RS_TEMPORARY && SlotIsPhysical(slot);
}

/*
 * Sets the restart_lsn of the temporary physical slot of that name, and returns false if there is none.
 *
 * The checkpointer invalidates a slot that keeps too much WAL, and remains the owner of a temporary one, which
 * then cannot be dropped.  So an invalidated slot is made valid and ownerless again.
 */
bool
server_slot_keep_wal(const char *name, XLogRecPtr position)
{
	ReplicationSlot *slot = lock_slot(name);
	bool		is_found = is_temporary_physical(slot);

	if (is_found)
	{
		SpinLockAcquire(&slot->mutex);
#if PG_VERSION_NUM >= 160000
		if (slot->data.invalidated != RS_INVAL_NONE)
			OWNER(slot) = NO_OWNER;
		slot->data.invalidated = RS_INVAL_NONE;
#else
		if (!XLogRecPtrIsInvalid(slot->data.invalidated_at))
			OWNER(slot) = NO_OWNER;
		slot->data.invalidated_at = InvalidXLogRecPtr;
#endif
#if PG_VERSION_NUM >= 170000
		slot->inactive_since = 0;	/* exempt from the idle timeout */
#endif
		slot->data.restart_lsn = position;
		SpinLockRelease(&slot->mutex);
	}
	LWLockRelease(ReplicationSlotControlLock);
	if (is_found)
		ReplicationSlotsComputeRequiredLSN();
	return is_found;
}

/*
 * Returns the slot of that name, which belongs to no process and only keeps catalog rows, after creating it if
 * necessary.  The caller then holds ReplicationSlotControlLock exclusively, so that no process computes a
 * horizon from the slots meanwhile.  The slot reserves no WAL, so nothing invalidates it.
 */
static ReplicationSlot *
lock_catalog_keeper(const char *name)
{
	ReplicationSlot *slot;

	if (SearchNamedReplicationSlot(name, true) == NULL)
		server_slot_create_unowned(name);
	LWLockAcquire(ReplicationSlotControlLock, LW_EXCLUSIVE);
	slot = SearchNamedReplicationSlot(name, false);
	if (!is_temporary_physical(slot))
		ereport(ERROR,
				(errcode(ERRCODE_DUPLICATE_OBJECT),
				 errmsg("replication slot name \"%s\" is reserved", name)));
	return slot;
}

/* Sets a slot's catalog_xmin, releases ReplicationSlotControlLock, and recomputes the horizon after a change. */
static void
keep_catalog_and_unlock(ReplicationSlot *slot, TransactionId catalog_xmin)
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
server_slot_keep_catalog(const char *name, TransactionId catalog_xmin)
{
	keep_catalog_and_unlock(lock_catalog_keeper(name), catalog_xmin);
}

ServerSlots
server_slot_read_and_keep_catalog(const char *name)
{
	ReplicationSlot *keeper = lock_catalog_keeper(name);
	ServerSlots slots = read_slots();
	TransactionId oldest = keeper->effective_catalog_xmin;

	for (int i = 0; i < slots.count; i++)
	{
		if (slots.items[i].is_persistent && slots.items[i].invalidated == 0)
			oldest = TransactionIdOlder(oldest, slots.items[i].catalog_xmin);
	}
	keep_catalog_and_unlock(keeper, oldest);
	return slots;
}
