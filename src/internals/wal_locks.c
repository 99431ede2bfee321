/*-------------------------------------------------------------------------
 *
 * wal_locks.c
 *		Two of the server's own LWLocks, by which a process keeps the others away from WAL.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/wal_locks.h"
#include "storage/lwlock.h"
#include "utils/wait_event.h"

void
wal_locks_block_writes(void)
{
	LWLockAcquire(WALWriteLock, LW_EXCLUSIVE);
}

void
wal_locks_unblock_writes(void)
{
	LWLockRelease(WALWriteLock);
}

bool
wal_locks_is_write_wait(uint32 wait_event)
{
	return wait_event == (PG_WAIT_LWLOCK | WALWriteLock->tranche);
}

/*
 * Keeps other processes from installing WAL segments.
 * InstallXLogFileSegment() takes ControlFileLock to find a free name in pg_wal
 * and to rename a file to it.
 */
void
wal_locks_block_new_segments(void)
{
	LWLockAcquire(ControlFileLock, LW_EXCLUSIVE);
}

void
wal_locks_unblock_new_segments(void)
{
	LWLockRelease(ControlFileLock);
}
