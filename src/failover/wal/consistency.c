/*-------------------------------------------------------------------------
 *
 * consistency.c
 *		Finds out whether recovery has made rewound or copied data consistent.
 *
 * Only pg_control tells other processes.  HotStandbyActive() would not do: it can also
 * wait for the end of a transaction whose commit waits for this standby.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "common/controldata_utils.h"
#include "failover/wal/consistency.h"
#include "miscadmin.h"
#include "shared/shared_state.h"
#include "storage/lwlock.h"

static bool
is_consistent(void)
{
	return pg_atomic_read_u32(&shared_state->failover.is_consistent) != 0;
}

/* The server writes the file under that lock. */
static ControlFileData
read_control(void)
{
	bool		is_sound;
	ControlFileData *file;
	ControlFileData control;

	LWLockAcquire(ControlFileLock, LW_SHARED);
	file = get_controlfile(DataDir, &is_sound);
	LWLockRelease(ControlFileLock);
	if (!is_sound)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("incorrect checksum in control file")));
	control = *file;
	pfree(file);
	return control;
}

/* As CheckRecoveryConsistency() decides. */
void
consistency_watch(void)
{
	XLogRecPtr	replayed = GetXLogReplayRecPtr(NULL);
	ControlFileData control;

	if (is_consistent() || XLogRecPtrIsInvalid(replayed))
		return;
	control = read_control();
	if (control.backupEndRequired || GetXLogReplayRecPtr(NULL) < control.minRecoveryPoint)
		return;
	pg_atomic_write_u32(&shared_state->failover.is_consistent, 1);
	shared_state_wake_ticker();
}

XLogRecPtr
consistency_awaited(TimeLineID *timeline)
{
	ControlFileData control;

	if (is_consistent())
		return InvalidXLogRecPtr;
	control = read_control();
	*timeline = control.minRecoveryPointTLI;
	return GetXLogReplayRecPtr(NULL) < control.minRecoveryPoint ? control.minRecoveryPoint : InvalidXLogRecPtr;
}
