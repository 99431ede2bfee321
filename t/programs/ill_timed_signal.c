/*-------------------------------------------------------------------------
 *
 * ill_timed_signal.c
 *		A server module for tests, which sends SIGTERM to a background worker that holds a lock.
 *
 * Name it in session_preload_libraries.  Clients' sessions are left alone.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "fmgr.h"
#include "postmaster/bgworker.h"
#include "storage/lwlock.h"

PG_MODULE_MAGIC;

PGDLLEXPORT void _PG_init(void);

void
_PG_init(void)
{
	if (MyBgworkerEntry == NULL)
		return;
	LWLockAcquire(ProcArrayLock, LW_SHARED);
	raise(SIGTERM);
	LWLockRelease(ProcArrayLock);
	ereport(LOG_SERVER_ONLY, (errmsg("the worker has released its lock")));
}
