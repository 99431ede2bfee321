/*-------------------------------------------------------------------------
 *
 * slot_room.c
 *		Gives up a standby's copy of a replication slot before its WAL fills the disk.
 *
 * This file measures, and room_rules.c decides.  It does not use the ticker's sample of the volumes, which may be
 * seconds old, and does not exist yet when replay begins.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/statvfs.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/room/room_rules.h"
#include "failover/slots/slot_label.h"
#include "failover/slots/slot_room.h"
#include "failover/slots/slot_store.h"
#include "failover/slots/slot_table.h"
#include "internals/server_slot.h"
#include "storage/fd.h"

#define BYTES_PER_MB	((uint64) 1024 * 1024)

/* Returns the oldest segment that this standby would keep without any slot. */
static XLogSegNo
first_kept_anyway(void)
{
	XLogRecPtr	replayed = GetXLogReplayRecPtr(NULL);

	return Min(GetRedoRecPtr(), replayed - Min(replayed, wal_keep_size_mb * BYTES_PER_MB)) / wal_segment_size;
}

/* Counts the files of pg_wal for a copy that keeps the segments from "first" on, up to but excluding "end". */
static SlotWal
measure_wal(XLogSegNo first, XLogSegNo end)
{
	DIR		   *directory = AllocateDir(XLOGDIR);
	const struct dirent *entry;
	uint64		needed = (end - first) * wal_segment_size;
	SlotWal		wal = {0};

	while ((entry = ReadDir(directory, XLOGDIR)) != NULL)
	{
		TimeLineID	timeline;
		XLogSegNo	segment;

		if (!IsXLogFileName(entry->d_name))
			continue;
		XLogFromFileName(entry->d_name, &timeline, &segment, wal_segment_size);
		if (segment < first)
			wal.older += wal_segment_size;
		else if (segment < end)
			wal.present += wal_segment_size;
	}
	FreeDir(directory);
	wal.missing = needed - Min(needed, wal.present);
	return wal;
}

/* Returns whether there is room for the WAL of a slot.  If the disk cannot be measured, nothing is changed. */
static bool
has_room(const SlotEntry *entry, bool is_given_up)
{
	XLogSegNo	first = entry->restart_lsn / wal_segment_size;
	XLogSegNo	end = first_kept_anyway();
	uint64		max_wal_bytes = max_wal_size_mb * BYTES_PER_MB;
	Volume		volume = {.uses = VOLUME_WAL};
	SlotWal		wal = {0};
	struct statvfs space;

	if (XLogRecPtrIsInvalid(entry->restart_lsn) || first >= end)
		return true;
	if (statvfs(XLOGDIR, &space) != 0)
		return !is_given_up;
	volume.bytes.total = (uint64) space.f_blocks * space.f_frsize;
	volume.bytes.free = (uint64) space.f_bavail * space.f_frsize;

	/* The directory may be large, so try the worst case first. */
	*(is_given_up ? &wal.missing : &wal.present) = (end - first) * wal_segment_size;
	if (room_rules_can_keep_copy(&volume, &wal, wal_segment_size, max_wal_bytes, is_given_up))
		return true;
	wal = measure_wal(first, end);
	return room_rules_can_keep_copy(&volume, &wal, wal_segment_size, max_wal_bytes, is_given_up);
}

/*
 * Returns whether the slot for the members and the archive keeps all the WAL of a copy, so that nothing would be freed.
 *
 * That slot may begin where it does only because a copy has kept the files, but its limits do not depend on the copies.
 * So a forgotten copy falls behind it in the end.  From then on all of the copy's WAL counts, since on a small disk the
 * part beyond that slot would become large enough only when it is too late.
 */
static bool
is_kept_for_others(const SlotEntry *entry)
{
	ServerSlot	slot;

	return server_slot_find(WAL_SLOT_NAME, &slot) && slot.is_temporary && !XLogRecPtrIsInvalid(slot.restart_lsn) &&
		slot.restart_lsn / wal_segment_size <= entry->restart_lsn / wal_segment_size;
}

bool
slot_room_can_take_back(const SlotEntry *listed)
{
	return has_room(listed, true);
}

/* Invalidates a copy, unless replay has moved or replaced it since "measured" was read.  Returns whether it did. */
static bool
invalidate_copy(const SlotEntry *measured)
{
	const char *name = NameStr(measured->name);
	SlotEntry	present;
	bool		is_same;

	LWLockAcquire(slot_store->lock, LW_EXCLUSIVE);
	is_same = slot_table_find(name, &present) && present.restart_lsn == measured->restart_lsn &&
		slot_label_get(name) == SLOT_COPY;
	if (is_same)
		slot_table_invalidate(name);
	LWLockRelease(slot_store->lock);
	return is_same;
}

/* "argument" points to a flag, which is set if a copy is given up. */
static void
give_up_copies(void *argument)
{
	SlotList	list = slot_table_read();

	for (int i = 0; i < list.count; i++)
	{
		const SlotEntry *entry = &list.slots[i].entry;

		if (entry->invalidated != 0 || is_kept_for_others(entry) || has_room(entry, false) || !invalidate_copy(entry))
			continue;
		*(bool *) argument = true;
		ereport(WARNING,
				(errcode(ERRCODE_DISK_FULL),
				 errmsg("giving up the copy of replication slot \"%s\" because its WAL would fill the disk",
						NameStr(entry->name)),
				 errdetail("The slot would not survive a failover to this node."),
				 errhint("Let its consumer catch up, or drop the slot on the primary.")));
	}
}

bool
slot_room_give_up(void)
{
	bool		has_given_up = false;

	/*
	 * Before replay has begun, the slots may not be loaded.  After an error,
	 * the next call tries again.
	 */
	if (RecoveryInProgress() && !XLogRecPtrIsInvalid(GetXLogReplayRecPtr(NULL)))
		(void) server_slot_attempt(give_up_copies, &has_given_up);
	return has_given_up;
}
