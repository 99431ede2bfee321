/*-------------------------------------------------------------------------
 *
 * recovery_conflict.c
 *		What the startup process of a standby waits for, and how to cancel the
 *		query that holds it up.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/process_table.h"
#include "internals/recovery_conflict.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "storage/procsignal.h"
#include "storage/standby.h"
#include "utils/wait_event.h"

/*
 * Returns the ID of the process that waits for a conflicting snapshot or
 * tablespace, or 0.  Only the startup process has these two wait events, so
 * they identify it.
 */
pid_t
recovery_conflict_find_sleeper(ConflictKind *kind)
{
	for (int i = 0; i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);

		if (process.wait_event == WAIT_EVENT_RECOVERY_CONFLICT_SNAPSHOT)
			*kind = CONFLICT_WITH_SNAPSHOT;
		else if (process.wait_event == WAIT_EVENT_RECOVERY_CONFLICT_TABLESPACE)
			*kind = CONFLICT_WITH_TABLESPACE;
		else
			continue;
		return process.pid;
	}
	return 0;
}

/* Does the startup process wait for that event?  It has to be one that no other process without a database has. */
static bool
startup_awaits(uint32 wait_event)
{
	for (int i = 0; i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);

		if (!OidIsValid(process.database) && process.wait_event == wait_event)
			return true;
	}
	return false;
}

bool
recovery_conflict_awaits_lock(void)
{
	return startup_awaits(PG_WAIT_LOCK | LOCKTAG_RELATION);
}

bool
recovery_conflict_awaits_barrier(void)
{
	return startup_awaits(WAIT_EVENT_PROC_SIGNAL_BARRIER);
}

/*
 * A process accepts a barrier while it waits for a command, but not while it sends, nor while it waits for a password.
 * A login is in a transaction, and has no database yet.
 */
bool
recovery_conflict_awaits_client(const ServerProcess *process)
{
	return process->wait_event == WAIT_EVENT_CLIENT_WRITE ||
		(process->wait_event == WAIT_EVENT_CLIENT_READ && !OidIsValid(process->database) && process->transaction != 0);
}

/* Before 19, COPY has no wait events. */
bool
recovery_conflict_awaits_program(const ServerProcess *process)
{
#if PG_VERSION_NUM >= 190000
	if (process->wait_event == WAIT_EVENT_COPY_TO_WRITE || process->wait_event == WAIT_EVENT_COPY_FROM_READ)
		return true;
#endif
	return process->wait_event == WAIT_EVENT_ARCHIVE_COMMAND;
}

bool
recovery_conflict_awaits_pin(void)
{
	return GetStartupBufferPinWaitBufId() >= 0;
}

/*
 * Returns the IDs of the processes that hold a lock on a relation which another process waits to lock
 * exclusively.  On a standby, only the startup process asks for such a lock.
 */
List *
recovery_conflict_list_lock_holders(void)
{
	const LockData *data = GetLockStatusData();
	List	   *holders = NIL;

	for (int i = 0; i < data->nelements; i++)
	{
		const LockInstanceData *wanted = &data->locks[i];

		if (wanted->waitLockMode != AccessExclusiveLock || wanted->locktag.locktag_type != LOCKTAG_RELATION)
			continue;
		for (int j = 0; j < data->nelements; j++)
		{
			const LockInstanceData *granted = &data->locks[j];

			if (granted->pid != wanted->pid && granted->holdMask != 0 &&
				memcmp(&granted->locktag, &wanted->locktag, sizeof(LOCKTAG)) == 0)
				holders = lappend_int(holders, granted->pid);
		}
	}
	return holders;
}

void
recovery_conflict_cancel(pid_t pid, ConflictKind kind)
{
#if PG_VERSION_NUM >= 190000
	static const RecoveryConflictReason reasons[] = {
		[CONFLICT_WITH_LOCK] = RECOVERY_CONFLICT_LOCK,
		[CONFLICT_WITH_SNAPSHOT] = RECOVERY_CONFLICT_SNAPSHOT,
		[CONFLICT_WITH_TABLESPACE] = RECOVERY_CONFLICT_TABLESPACE,
		[CONFLICT_WITH_BUFFER_PIN] = RECOVERY_CONFLICT_BUFFERPIN
	};
	PGPROC	   *backend = BackendPidGetProc(pid);

	if (backend != NULL)
		(void) SignalRecoveryConflict(backend, pid, reasons[kind]);
#else
	static const ProcSignalReason reasons[] = {
		[CONFLICT_WITH_LOCK] = PROCSIG_RECOVERY_CONFLICT_LOCK,
		[CONFLICT_WITH_SNAPSHOT] = PROCSIG_RECOVERY_CONFLICT_SNAPSHOT,
		[CONFLICT_WITH_TABLESPACE] = PROCSIG_RECOVERY_CONFLICT_TABLESPACE,
		[CONFLICT_WITH_BUFFER_PIN] = PROCSIG_RECOVERY_CONFLICT_BUFFERPIN
	};

	/* With -1 for the backend's number, PostgreSQL searches by process ID. */
	(void) SendProcSignal(pid, reasons[kind], -1);
#endif
}
