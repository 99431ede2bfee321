/*-------------------------------------------------------------------------
 *
 * wal_slot.c
 *		The replication slot by which this server keeps WAL.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/slots/slot_table.h"
#include "failover/wal/wal_slot.h"
#include "replication/slot.h"

static void
create_slot(void *argument)
{
	/* pg_basebackup needs one, also for a clone. */
	if (slot_table_count_free() < 2)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("fewer than two replication slots are free"),
				 errhint("Increase max_replication_slots.")));
	slot_table_create_unowned(WAL_SLOT_NAME);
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
	slot = SearchNamedReplicationSlot(WAL_SLOT_NAME, false);

	/* A user's slot of that name is left alone. */
	if (slot != NULL && (slot->data.persistency != RS_TEMPORARY || SlotIsLogical(slot)))
		slot = NULL;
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
drop_slot(void *argument)
{
	if (move_slot(InvalidXLogRecPtr))
		ReplicationSlotDrop(WAL_SLOT_NAME, true);
}

/* Neither a full disk nor a lack of slots may end the worker, which failovers need. */
static bool
attempt(void (*action) (void *argument), const char *verb)
{
	static bool has_failed_before = false;
	const ErrorData *error = slot_table_attempt(action, NULL);

	if (error != NULL && !has_failed_before)
		ereport(WARNING,
				(errmsg("could not %s replication slot \"%s\": %s", verb, WAL_SLOT_NAME, error->message),
				 errdetail("The slot keeps WAL for the other nodes and for the archive."),
				 error->hint != NULL ? errhint("%s", error->hint) : 0));
	has_failed_before = error != NULL;
	return error == NULL;
}

bool
wal_slot_set(XLogRecPtr position)
{
	/* Without slots, nobody else sets what checkpoints keep for them. */
	if (max_replication_slots == 0)
	{
		XLogSetReplicationSlotMinimumLSN(position);
		return true;
	}
	if (XLogRecPtrIsInvalid(position))
		return attempt(drop_slot, "drop");
	return move_slot(position) || (attempt(create_slot, "create") && move_slot(position));
}
