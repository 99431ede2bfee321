/*-------------------------------------------------------------------------
 *
 * early_count.c
 *		A server module for tests, which makes PostgreSQL believe that its
 *		synchronous standbys have all WAL, including what is yet to be written.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "fmgr.h"
#include "replication/walsender_private.h"
#include "storage/lwlock.h"

PG_MODULE_MAGIC;

PG_FUNCTION_INFO_V1(count_early);

Datum
count_early(PG_FUNCTION_ARGS)
{
	LWLockAcquire(SyncRepLock, LW_EXCLUSIVE);
	WalSndCtl->lsn[SYNC_REP_WAIT_FLUSH] = PG_GETARG_BOOL(0) ? PG_UINT64_MAX : 0;
	LWLockRelease(SyncRepLock);
	PG_RETURN_VOID();
}
