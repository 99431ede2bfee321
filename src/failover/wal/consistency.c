/*-------------------------------------------------------------------------
 *
 * consistency.c
 *		Finds out whether recovery has made rewound or copied data consistent.
 *
 * Processes other than the startup process can learn this only from pg_control.  HotStandbyActive() would
 * not do, because hot standby may also wait for the end of a transaction whose commit waits for this standby.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlogrecovery.h"
#include "failover/wal/consistency.h"
#include "internals/control_file.h"
#include "miscadmin.h"
#include "shared/shared_state.h"

static bool
is_consistent(void)
{
	return pg_atomic_read_u32(&shared_state->failover.is_consistent) != 0;
}

/*
 * Publishes that the data is consistent once the base backup has ended and replay has reached
 * minRecoveryPoint.  PostgreSQL's CheckRecoveryConsistency() uses the same conditions.
 */
void
consistency_watch(void)
{
	XLogRecPtr	replayed = GetXLogReplayRecPtr(NULL);
	ControlFileData control;

	if (is_consistent() || XLogRecPtrIsInvalid(replayed))
		return;
	control = control_file_read();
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
	control = control_file_read();
	*timeline = control.minRecoveryPointTLI;
	return GetXLogReplayRecPtr(NULL) < control.minRecoveryPoint ? control.minRecoveryPoint : InvalidXLogRecPtr;
}
