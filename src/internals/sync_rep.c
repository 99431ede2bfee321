/*-------------------------------------------------------------------------
 *
 * sync_rep.c
 *		The queues in which commits wait for synchronous replication.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "internals/sync_rep.h"
#include "replication/syncrep.h"
#include "replication/walsender_private.h"
#include "storage/latch.h"
#include "storage/lwlock.h"
#include "storage/proc.h"

XLogRecPtr
sync_rep_awaited_lsn(void)
{
	return MyProc->waitLSN;
}

/* Returns the process that waits for the lowest position in that queue, or NULL.  The caller holds SyncRepLock. */
static PGPROC *
first_waiter(int mode)
{
#if PG_VERSION_NUM >= 160000
	dlist_head *queue = &WalSndCtl->SyncRepQueue[mode];

	return dlist_is_empty(queue) ? NULL : dlist_head_element(PGPROC, syncRepLinks, queue);
#else
	SHM_QUEUE  *queue = &WalSndCtl->SyncRepQueue[mode];

	return (PGPROC *) SHMQueueNext(queue, queue, offsetof(PGPROC, syncRepLinks));
#endif
}

static void
remove_waiter(PGPROC *waiter)
{
#if PG_VERSION_NUM >= 160000
	dlist_delete_thoroughly(&waiter->syncRepLinks);
#else
	SHMQueueDelete(&waiter->syncRepLinks);
#endif
}

/*
 * Raises the position of one queue to "lsn", and wakes the processes that wait for no more than that, as
 * SyncRepWakeQueue() does.  The queue is ordered by position.  The caller holds SyncRepLock exclusively.
 *
 * A waiter reads its state without the lock.  The barrier makes sure that it is out of the queue by the time
 * it sees that its wait is complete.
 */
static void
release_up_to(int mode, XLogRecPtr lsn)
{
	PGPROC	   *waiter;

	if (WalSndCtl->lsn[mode] >= lsn)
		return;
	WalSndCtl->lsn[mode] = lsn;
	while ((waiter = first_waiter(mode)) != NULL && waiter->waitLSN <= lsn)
	{
		remove_waiter(waiter);
		pg_write_barrier();
		waiter->syncRepState = SYNC_REP_WAIT_COMPLETE;
		SetLatch(&waiter->procLatch);
	}
}

/* Releases commits from all three queues, and then releases SyncRepLock, which the caller has acquired. */
static void
release_and_unlock(XLogRecPtr flushed, XLogRecPtr applied)
{
	release_up_to(SYNC_REP_WAIT_WRITE, flushed);
	release_up_to(SYNC_REP_WAIT_FLUSH, flushed);
	release_up_to(SYNC_REP_WAIT_APPLY, applied);
	LWLockRelease(SyncRepLock);
}

void
sync_rep_release(XLogRecPtr flushed, XLogRecPtr applied)
{
	LWLockAcquire(SyncRepLock, LW_EXCLUSIVE);
	release_and_unlock(flushed, applied);
}

bool
sync_rep_try_release(XLogRecPtr flushed, XLogRecPtr applied)
{
	if (!LWLockConditionalAcquire(SyncRepLock, LW_EXCLUSIVE))
		return false;
	release_and_unlock(flushed, applied);
	return true;
}

/*
 * Resets each position that is SYNC_REP_RELEASE_ALL, so that commits wait again.  This needs no lock: other
 * processes only raise a position, so none of them replaces the greatest value.
 */
void
sync_rep_resume_waits(void)
{
	for (int mode = 0; mode < NUM_SYNC_REP_WAIT_MODE; mode++)
	{
		if (WalSndCtl->lsn[mode] == SYNC_REP_RELEASE_ALL)
			WalSndCtl->lsn[mode] = InvalidXLogRecPtr;
	}
	pg_memory_barrier();
}

void
sync_rep_renew_priority(void)
{
	SyncRepInitConfig();
}
