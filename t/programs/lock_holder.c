/*-------------------------------------------------------------------------
 *
 * lock_holder.c
 *		A server module for tests, which holds the lock of the Raft state as a
 *		process would that has lost its processor.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "fmgr.h"
#include "storage/lwlock.h"

PG_MODULE_MAGIC;

PG_FUNCTION_INFO_V1(acquire_state_lock);
PG_FUNCTION_INFO_V1(release_state_lock);

static LWLock *
state_lock(void)
{
	return &GetNamedLWLockTranche("pg_leader")[0].lock;
}

/* The lock outlasts the statement: only an abort releases LWLocks. */
Datum
acquire_state_lock(PG_FUNCTION_ARGS)
{
	LWLockAcquire(state_lock(), PG_GETARG_BOOL(0) ? LW_EXCLUSIVE : LW_SHARED);
	PG_RETURN_VOID();
}

Datum
release_state_lock(PG_FUNCTION_ARGS)
{
	LWLockRelease(state_lock());
	PG_RETURN_VOID();
}
