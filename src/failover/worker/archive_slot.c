/*-------------------------------------------------------------------------
 *
 * archive_slot.c
 *		A standby keeps the WAL that is not known to be archived.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "clock.h"
#include "failover/worker/archive_slot.h"
#include "replication/slot.h"

#define SLOT_NAME			"archive_of_pg_leader"

/* The default limit, in multiples of max_wal_size. */
#define WAL_SIZES_KEPT		4

#define RETRY_INTERVAL_NS	(60 * CLOCK_NS_PER_S)

/*
 * The slot has no owner.  It would be dropped when its owner exits, which is before
 * the restartpoint of a shutdown.
 */
static void
create_slot(void)
{
	ReplicationSlot *slot;

#if PG_VERSION_NUM >= 170000
	ReplicationSlotCreate(SLOT_NAME, false, RS_TEMPORARY, false, false, false);
#else
	ReplicationSlotCreate(SLOT_NAME, false, RS_TEMPORARY, false);
#endif
	slot = MyReplicationSlot;
	ReplicationSlotRelease();
	SpinLockAcquire(&slot->mutex);
	slot->active_pid = 0;
	SpinLockRelease(&slot->mutex);
}

/*
 * False if the slot is missing.  The checkpointer invalidates one that holds too much,
 * and remains its owner, so it could not be dropped.  It is made valid again instead.
 */
static bool
move_slot(XLogRecPtr position)
{
	ReplicationSlot *slot;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	slot = SearchNamedReplicationSlot(SLOT_NAME, false);
	if (slot != NULL)
	{
		SpinLockAcquire(&slot->mutex);
#if PG_VERSION_NUM >= 160000
		if (slot->data.invalidated != RS_INVAL_NONE)
			slot->active_pid = 0;
		slot->data.invalidated = RS_INVAL_NONE;
#else
		if (!XLogRecPtrIsInvalid(slot->data.invalidated_at))
			slot->active_pid = 0;
		slot->data.invalidated_at = InvalidXLogRecPtr;
#endif
#if PG_VERSION_NUM >= 170000
		slot->inactive_since = 0;	/* for idle_replication_slot_timeout */
#endif
		slot->data.restart_lsn = position;
		SpinLockRelease(&slot->mutex);
	}
	LWLockRelease(ReplicationSlotControlLock);
	if (slot != NULL)
		ReplicationSlotsComputeRequiredLSN();
	return slot != NULL;
}

static void
drop_slot(void)
{
	if (move_slot(InvalidXLogRecPtr))
		ReplicationSlotDrop(SLOT_NAME, true);
}

/* Neither a full disk nor a lack of slots may end the worker, which failovers need. */
static bool
attempt(void (*action) (void), const char *verb)
{
	MemoryContext context = CurrentMemoryContext;
	volatile bool has_worked = true;

	PG_TRY();
	{
		action();
	}
	PG_CATCH();
	{
		ErrorData  *error;

		LWLockReleaseAll();
		if (MyReplicationSlot != NULL)
			ReplicationSlotRelease();
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		ereport(WARNING,
				(errmsg("could not %s replication slot \"%s\": %s", verb, SLOT_NAME, error->message),
				 errdetail("The slot keeps WAL on a standby until the primary has archived it.")));
		has_worked = false;
	}
	PG_END_TRY();
	return has_worked;
}

XLogSegNo
archive_slot_keep(XLogSegNo segment, XLogRecPtr replayed)
{
	static uint64 retry_at_ns = 0;
	uint64		limit_mb = max_slot_wal_keep_size_mb >= 0 ? (uint64) max_slot_wal_keep_size_mb :
	(uint64) max_wal_size_mb * WAL_SIZES_KEPT;
	XLogSegNo	limit = limit_mb * 1024 * 1024 / wal_segment_size;
	XLogSegNo	last = replayed / wal_segment_size;
	XLogRecPtr	position;

	segment = Max(segment, last > limit ? last - limit : 1);
	position = Min(segment, last) * wal_segment_size;
	if (move_slot(position) || clock_now_ns() < retry_at_ns)
		return segment;
	if (attempt(create_slot, "create"))
		(void) move_slot(position);
	else
		retry_at_ns = clock_now_ns() + RETRY_INTERVAL_NS;
	return segment;
}

void
archive_slot_drop(void)
{
	(void) attempt(drop_slot, "drop");
}
