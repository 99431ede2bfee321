/*-------------------------------------------------------------------------
 *
 * commits.c
 *		What clients are told of their commits: nothing that a later primary may not know.
 *
 * A commit is acknowledged when confirm(), in this file, returns: only then does PostgreSQL
 * go on to tell the client.  It returns when walsenders_committed() (walsenders.c) has reached
 * the commit record, that is, when a quorum has it on disk.
 *
 * PostgreSQL alone lets a client go if it does not want to wait for standbys, or if its wait
 * is ended: then the commit stands, and the next failover may lose it.  Here every commit
 * waits, whatever synchronous_commit says.  handle_event() sees each transaction's end:
 *
 *	before the commit	keep to the pace of replay, if there is one (replay/replay_lag.c).
 *						No lease: refuse, or in a background worker wait for it.
 *						Have PostgreSQL wait for the standbys
 *	its wait is			disconnect the client instead of telling it "COMMIT", and
 *	interrupted			go on waiting: the commit is "abandoned", and still invisible
 *	after its wait		confirm() counts the copies.  If they are too few, it notes
 *						in shared memory that a visible commit is in doubt, and goes
 *						on waiting, with all locks
 *	nothing written		wait until no commit is in doubt
 *
 * What a server inherits when it becomes the primary is visible before it is safe, and so is
 * a commit that PostgreSQL lets go too early.  Whoever has seen that gets no answer either,
 * until it cannot be lost any more: otherwise a client that tries again would be told that
 * its row is there.
 *
 * A copy counts only if a member has it.  A standby proves by its name which member it is,
 * and each member has one walsender at most.  That walsender counts the copies after each
 * report, and wakes the backends whose commits have become safe.
 *
 * No clock decides whether a commit is safe: one life of a server is one leadership, and
 * standbys confirm only to the leader of their term (stream/stream.c).  The lease only makes
 * a former primary refuse its clients early.
 *
 * After a commit nothing may fail: PostgreSQL cannot take it back, and would end the whole
 * server.  With pg_leader.commit_quorum off, nobody waits.
 *
 *	all processes with	this file		the end of a transaction
 *	transactions
 *	backends			write_gate.c	before a statement: who may write, and read; also
 *										on a witness
 *	those, and workers	dismissal.c		ends the connections that a former primary cannot serve
 *	walsenders			standby_auth.c	admits a member, and acts on its reports
 *						member_name.c	the name and its proof, which the walreceiver makes
 *	those, and ticker	this file		wakes the waiting commits
 *	any process			walsenders.c	counts the copies, by the core's rule
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/socket.h>
#include <unistd.h>

#include "access/xact.h"
#include "access/xlog.h"
#include "failover/commit/commits.h"
#include "failover/replay/commit_pace.h"
#include "failover/server/dismissal.h"
#include "failover/server/shutdown.h"
#include "failover/server/walsenders.h"
#include "guc_values.h"
#include "internals/client_output.h"
#include "internals/client_port.h"
#include "internals/log_hook.h"
#include "internals/process_flags.h"
#include "internals/setting_hook.h"
#include "internals/sync_rep.h"
#include "internals/wal_sender.h"
#include "miscadmin.h"
#include "postmaster/interrupt.h"
#include "replication/logicalworker.h"
#include "replication/walsender.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "storage/latch.h"
#include "storage/pmsignal.h"
#include "utils/guc.h"
#include "utils/wait_event.h"

/* While waiting for certainty, look this often without being woken. */
#define LOOK_INTERVAL_MS		100

/* While a commit is about to be confirmed. */
#define CONFIRM_INTERVAL_MS		1

/* The session's own settings while those of a commit are in force. */
typedef struct OwnSettings
{
	int			synchronous_commit;
	int			client_min_messages;
} OwnSettings;

static OwnSettings own_settings;
static bool is_guarded = false; /* this commit waits, by our settings */
static bool is_abandoned = false;	/* its client was disconnected */
static bool is_exempt = false;	/* see commits_exempt_worker() */
static bool has_read = false;	/* this transaction has seen stored data */

/*
 * Need a commit that ends there wait no longer?  A process cannot reload its settings
 * while it waits, so it learns from the ticker that commit_quorum was turned off.
 */
static bool
is_settled(XLogRecPtr end)
{
	return walsenders_have_committed(end) ||
		(ConfigReloadPending && pg_atomic_read_u64(&shared_state->failover.without_quorum) >= end);
}

/* ----------
 * Doubt
 * ----------
 */

/* A commit is visible that ends there, and it may be lost. */
static void
raise_doubt(XLogRecPtr end)
{
	pg_atomic_uint64 *doubt = &shared_state->failover.doubt;
	uint64		present = pg_atomic_read_u64(doubt);

	while (present < end && !pg_atomic_compare_exchange_u64(doubt, &present, end))
		;
}

/* Can nothing be lost that is visible? */
static bool
is_certain(void)
{
	FailoverState *failover = &shared_state->failover;
	uint64		doubt = pg_atomic_read_u64(&failover->doubt);

	/* What the server has inherited is certain once it has opened. */
	if (!lifecycle_has(GATE_OPEN))
		return false;
	if (doubt == 0 || !guc_commit_quorum)
		return true;
	if (!is_settled(doubt))
		return false;

	/* Unless another commit has come into doubt meanwhile. */
	(void) pg_atomic_compare_exchange_u64(&failover->doubt, &doubt, 0);
	return true;
}

static bool
none_is_abandoned(void)
{
	return pg_atomic_read_u32(&shared_state->failover.abandoned) == 0;
}

static bool
none_is_abandoned_or_dismissing(void)
{
	return none_is_abandoned() || dismissal_is_due();
}

static void
await(bool (*condition) (void))
{
	while (!condition())
	{
		ConditionVariablePrepareToSleep(&shared_state->changed);
		if (!condition())
			(void) ConditionVariableTimedSleep(&shared_state->changed, LOOK_INTERVAL_MS,
											   WAIT_EVENT_SYNC_REP);
		ConditionVariableCancelSleep();
		CHECK_FOR_INTERRUPTS();
	}
}

void
commits_exempt_worker(void)
{
	is_exempt = true;
}

void
commits_await_certainty(void)
{
	await(is_certain);
	has_read = true;
}

void
commits_await_abandoned(bool may_be_stale)
{
	await(may_be_stale ? none_is_abandoned_or_dismissing : none_is_abandoned);
}

/* ----------
 * Before a commit
 * ----------
 */

/* A primary whose gates have closed does not write again in this life of the server. */
static bool
is_primary_ending(void)
{
	return !(lifecycle_has(GATE_OPENING) || lifecycle_has(GATE_WRITE)) || shutdown_has_begun();
}

static bool
is_lease_decided(void)
{
	return lifecycle_write_status() != WRITES_REFUSED || is_primary_ending();
}

/*
 * A client can retry.  A background worker expects at most a wait for the standbys, and
 * after an error many are never started again.  Its handler of SIGTERM may be its own,
 * which is why the wait looks for a shutdown itself.
 */
static void
demand_lease(void)
{
	while (lifecycle_write_status() == WRITES_REFUSED)
	{
		if (MyBackendType != B_BG_WORKER || is_primary_ending())
			ereport(ERROR,
					(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
					 errmsg("cannot commit because this server does not hold the lease"),
					 errhint("Connect to the primary and retry the transaction.")));
		await(is_lease_decided);
	}
}

/*
 * For one commit, and behind the back of SET and SHOW.  If the wait is ended,
 * PostgreSQL warns the client, and with the warning it would send what it has
 * buffered: results that look as if they were committed.  handle_message() gets that
 * warning all the same.
 */
static void
begin_guard(void)
{
	if (!guc_commit_quorum)
		return;
	own_settings.synchronous_commit = synchronous_commit;
	own_settings.client_min_messages = client_min_messages;
	is_guarded = true;
	if (synchronous_commit < SYNCHRONOUS_COMMIT_REMOTE_FLUSH)
		setting_hook_force_synchronous_commit(SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	setting_hook_force_client_min_messages(Max(client_min_messages, ERROR));
}

static void
end_guard(void)
{
	if (!is_guarded)
		return;
	is_guarded = false;
	setting_hook_force_client_min_messages(own_settings.client_min_messages);
	if (synchronous_commit != own_settings.synchronous_commit)
		setting_hook_force_synchronous_commit(own_settings.synchronous_commit);
}

/* Nothing of this transaction has to last, but what it has seen. */
static void
end_reading(void)
{
	if (MyBackendType != B_BG_WORKER)
	{
		if (has_read)
			commits_await_certainty();
		return;
	}
	if (RecoveryInProgress() || is_exempt)
		return;

	/*
	 * A subscription applies COMMIT PREPARED without our hook.  Its publisher
	 * forgets what it is told to be applied.
	 */
	if (IsLogicalWorker() && XactLastRecEnd != InvalidXLogRecPtr)
	{
		XLogFlush(XactLastRecEnd);
		raise_doubt(XactLastRecEnd);
	}
	commits_await_certainty();
}

/* ----------
 * After a commit
 * ----------
 */

/* The client notices at once, and gets nothing of what is buffered. */
static void
disconnect(void)
{
	client_output_stop();
	if (client_port_exists())
		(void) shutdown(client_port_socket(), SHUT_RDWR);
	dismissal_forget();
}

static void
report_doubt(int level)
{
	ereport(level,
			(errcode(ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN),
			 errmsg("terminating connection because the commit is not confirmed by a quorum"),
			 errdetail("The wait for the standbys was interrupted.  "
					   "The transaction takes effect when enough of them confirm it, but a failover may lose it."),
			 errhint("Reconnect and check whether the transaction was committed.")));
}

/* The client is told before the server log, which may hang. */
static void
abandon(void)
{
	is_abandoned = true;
	pg_atomic_fetch_add_u32(&shared_state->failover.abandoned, 1);

	/* Here too, a message would take along what is buffered. */
	if (client_output_is_pending())
		client_output_stop();
	setting_hook_force_client_min_messages(own_settings.client_min_messages);
	report_doubt(WARNING_CLIENT_ONLY);
	disconnect();
	report_doubt(WARNING);
}

/* Once the commit is visible. */
static void
end_abandoned(void)
{
	if (!is_abandoned)
		return;
	is_abandoned = false;
	pg_atomic_fetch_sub_u32(&shared_state->failover.abandoned, 1);
	ConditionVariableBroadcast(&shared_state->changed);
	process_flags_request_exit();
}

/*
 * An interrupt ends the client's wait, but not that of its process, which has the
 * locks.  Only the end of the server does that; in a shutdown the launcher goes first.
 */
static void
await_copies(XLogRecPtr end, bool was_interrupted)
{
	while (!is_settled(end))
	{
		/* An orderly exit would wake those who wait for the locks. */
		if (!PostmasterIsAlive())
			_exit(1);
		if (!is_abandoned && (was_interrupted || QueryCancelPending || ProcDiePending))
			abandon();
		if (is_abandoned && ProcDiePending && shared_state_worker_pid(WORKER_LAUNCHER) == 0)
		{
			raise_doubt(end);
			return;
		}
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_POSTMASTER_DEATH,
						 is_abandoned ? LOOK_INTERVAL_MS : CONFIRM_INTERVAL_MS,
						 WAIT_EVENT_SYNC_REP);
		ResetLatch(MyLatch);
	}
}

/*
 * SyncRepWaitForLSN() warns before it gives up.  That is the only hook between the
 * commit record and the end of the transaction in the ProcArray.  While we stay here,
 * the transaction is in progress for snapshots, indexes, catalogs, locks and listeners.
 * Interrupts are held, and no LWLock is.
 *
 * An error can tell of a visible commit too, as "duplicate key" does.  It cannot wait
 * here, as it may have been raised under any lock.
 */
static bool
handle_message(ErrorData *message)
{
	if (is_guarded && !is_abandoned && message->elevel == WARNING &&
		sync_rep_awaited_lsn() != InvalidXLogRecPtr)
	{
		message->output_to_server = false;
		await_copies(sync_rep_awaited_lsn(), true);
		return false;
	}
	if (has_read && message->elevel == ERROR && message->output_to_client &&
		message->sqlerrcode != ERRCODE_QUERY_CANCELED && !is_certain())
	{
		message->output_to_client = false;
		disconnect();
		process_flags_request_exit();
	}
	return true;
}

/*
 * PostgreSQL's wait may have ended too early: its postmaster has died, it has not
 * caught up with pg_leader.commit_quorum, or it counts otherwise.
 */
static void
confirm(XLogRecPtr end, bool is_visible)
{
	if (is_guarded && !is_settled(end))
	{
		if (is_visible)
			raise_doubt(end);
		HOLD_INTERRUPTS();
		await_copies(end, false);
		RESUME_INTERRUPTS();
		if (is_visible)
			ConditionVariableBroadcast(&shared_state->changed);
	}
	end_guard();
	end_abandoned();
}

void
commits_begin_second_phase(void)
{
	demand_lease();

	/* An earlier attempt may be the reason why the transaction is gone. */
	commits_await_abandoned(false);
	commits_await_certainty();
	demand_lease();
	begin_guard();
}

void
commits_end_second_phase(void)
{
	confirm(XactLastRecEnd, true);
}

/* ----------
 * Transactions
 * ----------
 */

/* The transaction that is ending has a commit record. */
static bool has_written = false;

/* To be called at their end: "prepares" is the first of two phases. */
static void
begin_end(bool prepares)
{
	has_written = false;

	/* It keeps no promise to anybody, and must go on without standbys. */
	if (MyBackendType == B_AUTOVAC_WORKER)
		return;

	/* As PostgreSQL decides whether to wait. */
	if (prepares ||
		(XactLastRecEnd != InvalidXLogRecPtr && TransactionIdIsValid(GetTopTransactionIdIfAny())))
	{
		commit_pace_wait();
		demand_lease();
		begin_guard();
		has_written = !prepares;
	}
	else
		end_reading();
}

/* Parallel workers have events of their own; their leader commits for them. */
static void
handle_event(XactEvent event, void *arg)
{
	switch (event)
	{
		case XACT_EVENT_PRE_COMMIT:
			begin_end(false);
			break;
		case XACT_EVENT_PRE_PREPARE:
			begin_end(true);
			break;
		case XACT_EVENT_COMMIT:
			has_read = false;

			/* A query can write too, as by nextval(). */
			if (has_written)
				dismissal_mark();

			/* A switchover hands over only the WAL that is flushed. */
			if (has_written && (lifecycle_has(GATE_ENDING) || !lifecycle_has(GATE_WRITE)))
				XLogFlush(XactLastCommitEnd);
			confirm(XactLastCommitEnd, true);
			break;
		case XACT_EVENT_PREPARE:
			has_read = false;

			/* Where the record ends is not told; it is on disk. */
			confirm(GetFlushRecPtr(NULL), false);
			break;
		case XACT_EVENT_ABORT:
			has_read = false;
			end_guard();
			end_abandoned();
			break;
		default:
			break;
	}
}

void
commits_install(void)
{
	RegisterXactCallback(handle_event, NULL);
	log_hook_see_all_warnings();
	log_hook_add_filter(handle_message);
}

/* ----------
 * PostgreSQL's queue of synchronous commits
 *
 * Runs in the members' walsenders, and in the ticker.
 * ----------
 */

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

void
commit_queue_release(void)
{
	XLogRecPtr	committed = walsenders_committed();

	if (commit_queue_is_managed())
		sync_rep_release(committed, walsenders_applied(committed));
	ConditionVariableBroadcast(&shared_state->failover.committed_changed);
}

/*
 * Releases the commits that the present rule allows, unless the ticker has done so since the rule was set.  While the
 * primary's own copy is enough, no standby's report would wake a backend, so no commit is made to wait at all.  Only
 * the ticker orders that, and takes it back.  If the lock of the queues is taken, the next call tries again.
 */
void
commit_queue_follow_rule(void)
{
	XLogRecPtr	committed = SYNC_REP_RELEASE_ALL;
	XLogRecPtr	applied = SYNC_REP_RELEASE_ALL;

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
 * A commit that has passed without a wait is visible.  So it is counted by the old
 * rule first, or it would be in doubt by the new one.
 */
void
commit_queue_set_rule(const RaftCommitRule *rule)
{
	if (!needs_no_standby(rule))
		sync_rep_resume_waits();
	(void) walsenders_committed();
	failover_state_set_rule(&shared_state->failover, rule);
	is_release_due = true;
	commit_queue_follow_rule();

	/* For those who wait outside of the queue, and for standby_auth.c. */
	ConditionVariableBroadcast(&shared_state->changed);
	ConditionVariableBroadcast(&shared_state->failover.committed_changed);
	wal_sender_wake_all();
}
