/*-------------------------------------------------------------------------
 *
 * commit_queue.c
 *		Wakes the backends that sleep in PostgreSQL's wait for synchronous replication.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/commit/commit_queue.h"
#include "failover/server/walsenders.h"
#include "internals/sync_rep.h"
#include "internals/wal_sender.h"
#include "miscadmin.h"
#include "shared/members.h"
#include "shared/shared_state.h"

/*
 * True until the ticker has released the commits that the present rule allows.  It starts as true, because a
 * previous ticker may have exited before doing so.
 */
static bool is_release_due = true;

bool
commit_queue_is_managed(void)
{
	const RaftMembership *membership = &members_current()->membership;

	return membership_is_stored(membership) || membership->count < 2;
}

/* Returns whether, by this rule, the primary's own copy is enough for a commit. */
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

void
commit_queue_release(void)
{
	XLogRecPtr	committed = walsenders_committed();

	Assert(MyBackendType == B_WAL_SENDER);
	if (commit_queue_is_managed())
		sync_rep_release(committed, walsenders_applied(committed));
	ConditionVariableBroadcast(&shared_state->failover.committed_changed);
}

/*
 * Releases the waiting commits that have enough copies by the present quorum rule, unless the ticker, the
 * process that calls this, has done so since the rule was set.  If SyncRepLock is taken, the next call tries
 * again.
 *
 * While the primary's own copy is enough, no standby's report would wake a backend.  So all commits, including
 * future ones, are released in that case.  Only the ticker does that, and only the ticker takes it back.
 */
void
commit_queue_follow_rule(void)
{
	XLogRecPtr	committed = SYNC_REP_RELEASE_ALL;
	XLogRecPtr	applied = SYNC_REP_RELEASE_ALL;

	Assert(shared_state_worker_pid(WORKER_TICKER) == MyProcPid);
	if (!is_release_due || !commit_queue_is_managed())
		return;
	if (!needs_no_standby(failover_state_rule(&shared_state->failover)))
	{
		committed = walsenders_committed();
		applied = walsenders_applied(committed);
	}
	if (sync_rep_try_release(committed, applied))
		is_release_due = false;
}

/*
 * Switches to a new rule for which nodes must have a commit.  The commit position is first brought up to date by
 * the old rule: a commit that has passed without waiting is already visible, and by the new rule it might count
 * as unconfirmed.
 */
void
commit_queue_set_rule(const RaftCommitRule *rule)
{
	Assert(shared_state_worker_pid(WORKER_TICKER) == MyProcPid);
	if (!needs_no_standby(rule))
		sync_rep_resume_waits();
	(void) walsenders_committed();
	failover_state_set_rule(&shared_state->failover, rule);
	is_release_due = true;
	commit_queue_follow_rule();

	/*
	 * Wake the processes that wait outside of PostgreSQL's queue, and the
	 * walsenders, which check whether their standbys are still members
	 * (standby_auth.c).
	 */
	shared_state_announce_change();
	ConditionVariableBroadcast(&shared_state->failover.committed_changed);
	wal_sender_wake_all();
}
