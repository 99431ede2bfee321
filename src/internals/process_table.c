/*-------------------------------------------------------------------------
 *
 * process_table.c
 *		The server's processes, as shared memory describes them (PGPROC).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/process_table.h"
#include "storage/proc.h"
#include "storage/procarray.h"

int
process_table_size(void)
{
	return (int) ProcGlobal->allProcCount;
}

ServerProcess
process_table_read(int index)
{
	const volatile PGPROC *entry = &ProcGlobal->allProcs[index];
	ServerProcess process = {.pid = entry->pid};

	if (process.pid == 0)
		return process;
#if PG_VERSION_NUM >= 170000
	process.transaction = entry->vxid.lxid;
#else
	process.transaction = entry->lxid;
#endif
	process.xmin = entry->xmin;
	process.wait_event = entry->wait_event_info;
	process.is_autovacuum = (entry->statusFlags & PROC_IS_AUTOVACUUM) != 0;
	process.database = entry->databaseId;
	return process;
}

int
process_table_find_backend(pid_t pid)
{
	const PGPROC *entry = BackendPidGetProc(pid);

	return entry != NULL ? (int) (entry - ProcGlobal->allProcs) : -1;
}

bool
process_table_has_self(void)
{
	return MyProc != NULL;
}

int
process_table_own_index(void)
{
	return (int) (MyProc - ProcGlobal->allProcs);
}

/*
 * Has the WAL writer started?  It announces itself in ProcGlobal when it has,
 * so that backends can wake it.
 */
bool
process_table_has_wal_writer(void)
{
#if PG_VERSION_NUM >= 180000
	return ProcGlobal->walwriterProc != INVALID_PROC_NUMBER;
#else
	return ProcGlobal->walwriterLatch != NULL;
#endif
}

/* The checkpointer announces itself in the same way. */
pid_t
process_table_checkpointer(void)
{
#if PG_VERSION_NUM >= 180000
	ProcNumber	number = ProcGlobal->checkpointerProc;

	return number != INVALID_PROC_NUMBER ? GetPGProcByNumber(number)->pid : 0;
#else
	const Latch *latch = ProcGlobal->checkpointerLatch;

	return latch != NULL ? latch->owner_pid : 0;
#endif
}
