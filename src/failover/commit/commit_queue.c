/*-------------------------------------------------------------------------
 *
 * commit_queue.c
 *		Wakes the backends that sleep in PostgreSQL's wait for synchronous replication.
 *
 * Runs in the members' walsenders, and in the ticker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "compat.h"
#include "failover/commit/commit_queue.h"
#include "failover/commit/walsenders.h"
#include "replication/syncrep.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/proc.h"

/*
 * In WalSndCtl->lsn while the primary's own copy is enough.  No report would wake a
 * backend then, and with this it does not sleep.  It has flushed its commit before it
 * looks.  Only the ticker sets this value, and takes it back.
 */
#define NO_WAIT		PG_UINT64_MAX

/* The ticker has yet to release by the present rule; its predecessor may not have. */
static bool is_release_due = true;

bool
commit_queue_is_managed(void)
{
	const RaftMembership *membership = &members_current()->membership;

	return membership_is_stored(membership) || membership->count < 2;
}

static bool
needs_no_standby(const RaftCommitRule *rule)
{
	for (int i = 0; i < rule->quorum_count; i++)
	{
		if (rule->quorums[i].needed > 1 || !quorum_set_has(&rule->quorums[i].members, rule->primary))
			return false;
	}
	return rule->quorum_count > 0;
}

/* Under SyncRepLock.  The queue is ordered by position; syncrep.c has the protocol. */
static void
release_up_to(int mode, XLogRecPtr lsn)
{
	PGPROC	   *waiter;

	if (WalSndCtl->lsn[mode] >= lsn)
		return;
	WalSndCtl->lsn[mode] = lsn;
	while ((waiter = compat_first_sync_rep_waiter(&WalSndCtl->SyncRepQueue[mode])) != NULL &&
		   waiter->waitLSN <= lsn)
	{
		compat_remove_sync_rep_waiter(waiter);
		pg_write_barrier();
		waiter->syncRepState = SYNC_REP_WAIT_COMPLETE;
		SetLatch(&waiter->procLatch);
	}
}

static void
release_and_unlock(XLogRecPtr committed, XLogRecPtr applied)
{
	release_up_to(SYNC_REP_WAIT_WRITE, committed);
	release_up_to(SYNC_REP_WAIT_FLUSH, committed);
	release_up_to(SYNC_REP_WAIT_APPLY, applied);
	LWLockRelease(SyncRepLock);
}

void
commit_queue_release(void)
{
	XLogRecPtr	committed = walsenders_committed();

	if (commit_queue_is_managed())
	{
		XLogRecPtr	applied = walsenders_applied(committed);

		LWLockAcquire(SyncRepLock, LW_EXCLUSIVE);
		release_and_unlock(committed, applied);
	}
	ConditionVariableBroadcast(&shared_state->failover.committed_changed);
}

void
commit_queue_follow_rule(void)
{
	XLogRecPtr	committed = NO_WAIT;
	XLogRecPtr	applied = NO_WAIT;

	if (!is_release_due || !commit_queue_is_managed())
		return;
	if (!needs_no_standby(failover_state_rule(&shared_state->failover)))
	{
		committed = walsenders_committed();
		applied = walsenders_applied(committed);
	}
	if (!LWLockConditionalAcquire(SyncRepLock, LW_EXCLUSIVE))
		return;
	release_and_unlock(committed, applied);
	is_release_due = false;
}

/* This needs no lock, as no other process replaces NO_WAIT. */
static void
resume_waits(void)
{
	for (int mode = 0; mode < NUM_SYNC_REP_WAIT_MODE; mode++)
	{
		if (WalSndCtl->lsn[mode] == NO_WAIT)
			WalSndCtl->lsn[mode] = InvalidXLogRecPtr;
	}
	pg_memory_barrier();
}

/*
 * A commit that has passed without a wait is visible.  So it is counted by the old
 * rule first, or it would be in doubt by the new one.
 */
void
commit_queue_set_rule(const RaftCommitRule *rule)
{
	if (!needs_no_standby(rule))
		resume_waits();
	(void) walsenders_committed();
	failover_state_set_rule(&shared_state->failover, rule);
	is_release_due = true;
	commit_queue_follow_rule();

	/* For those who wait outside of the queue, and for standby_auth.c. */
	ConditionVariableBroadcast(&shared_state->changed);
	ConditionVariableBroadcast(&shared_state->failover.committed_changed);
	compat_wake_walsenders();
}
