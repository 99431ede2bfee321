/*-------------------------------------------------------------------------
 *
 * commits.c
 *		Keeps clients from being told of a commit that a later primary might not have.
 *
 * A commit is acknowledged when confirm_commit(), in this file, returns: only then does PostgreSQL go on to tell the
 * client.  confirm_commit() returns when walsenders_committed() (walsenders.c) has reached the commit record, that
 * is, when a quorum has the record on disk.
 *
 * PostgreSQL alone reports success to a client that does not want to wait for standbys, or whose wait is
 * interrupted.  The commit then stands, and the next failover may lose it.  Here every commit waits, whatever
 * synchronous_commit says, unless the administrator permits otherwise (unconfirmed.h).
 * handle_transaction_event() sees the end of each transaction:
 *
 *	before the commit	Wait if commits are slowed to the pace of replay (replay/replay_lag.c).
 *						Wait for the lease.  Make PostgreSQL wait for the standbys.
 *	if one of these		Disconnect the client instead of telling it "COMMIT", and go on
 *	two waits is		waiting.  The commit is now "abandoned", and still invisible.
 *	interrupted			After a mere cancel, first give the wait a moment to end.
 *	after both			confirm_commit() counts the copies.  If they are too few, it notes in shared
 *						memory that a commit is "in doubt", that is, visible but not safe, and
 *						goes on waiting while it holds all its locks.
 *	nothing written		Wait until no commit is in doubt (certainty.h).  If a statement has
 *						meant to write, also wait for the unconfirmed commits of others, and
 *						for the records of the sequences that it has used.
 *
 * COMMIT PREPARED has no such events, so the hook for utility statements (write_gate.c) encloses it in
 * commits_begin_second_phase() and commits_end_second_phase().  No other extension may make a transaction's first write
 * in a callback that runs after this one; such a commit would wait only as PostgreSQL lets it.
 *
 * A copy counts only if a member has it.  A standby proves by its name which member it is, and each member
 * has one walsender at most.  That walsender counts the copies after each report, and wakes the backends
 * whose commits have become safe.
 *
 * No clock decides whether a commit is safe: a server leads in at most one term between two restarts, and
 * standbys confirm WAL only to the leader of their term (stream/stream.c).  The lease keeps a former primary
 * from acknowledging what needs no standby: writes that leave no WAL, and all commits while
 * pg_leader.commit_quorum is off.
 *
 * After a commit nothing may raise an error: PostgreSQL cannot take the commit back, and would end the whole
 * server.  Nor does the lack of the lease raise one just before the commit, because another extension, such as
 * postgres_fdw, may have committed its part of the transaction by then.  Only an abandoned commit is rolled back
 * there, once the lapse is no longer brief, so that it does not keep a connection for ever.
 *
 *	all processes with	this file		the end of a transaction
 *	transactions		certainty.c		the waits of those who may have seen what can be lost
 *						abandoned.c		which commits go on waiting without their clients
 *						sequences.c		the WAL that the numbers of nextval() rest on
 *						late_cancel.c	a cancel that comes during a commit, or just after it
 *	backends			write_gate.c	before a statement: whether it may write, and read
 *						witness.c		takes the place of write_gate.c on a witness
 *						node_role.c		the one statement that is committed without a quorum
 *	subscriptions		subscriber_reports.c	what their publishers are told
 *	backends, workers	dismissal.c		ends the connections that a former primary cannot serve
 *	walsenders			standby_auth.c	admits a member, and acts on its reports
 *						member_name.c	the name and its proof, which the walreceiver makes
 *	walsenders, ticker	commit_queue.c	wakes the waiting commits
 *	any process			walsenders.c	counts the copies, by the core's rule
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/socket.h>
#include <unistd.h>

#include "access/parallel.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "failover/commit/abandoned.h"
#include "failover/commit/certainty.h"
#include "failover/commit/commits.h"
#include "failover/commit/late_cancel.h"
#include "failover/commit/sequences.h"
#include "failover/commit/session_wait.h"
#include "failover/commit/subscriber_reports.h"
#include "failover/commit/unconfirmed.h"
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
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/pmsignal.h"
#include "utils/guc.h"
#include "utils/wait_event.h"

/* How often a commit checks for its quorum while its client is still connected, and expects the answer at once. */
#define CONFIRM_INTERVAL_MS		1

/* A canceled commit keeps its client for this time, or for so many heartbeats if the network calls for slow ones. */
#define CANCEL_GRACE_NS			CLOCK_NS_PER_S
#define CANCEL_GRACE_BEATS		10

/* The session's own values of the settings that override_settings() overrides during a commit. */
typedef struct OwnSettings
{
	int			synchronous_commit;
	int			client_min_messages;
} OwnSettings;

static OwnSettings own_settings;

/* True while the current commit has to wait for a quorum, and runs with the settings that enforce this. */
static bool is_overridden = false;

/* True if the client of the current commit was disconnected while the commit waited. */
static bool is_abandoned = false;

/* When a wait of the current commit was first found canceled, or 0. */
static uint64 canceled_ns = 0;

/* True from a wait before the commit until the commit itself; see hold_interrupts(). */
static bool holds_interrupts = false;

/* True if a statement of the current transaction was one that writes; see commits_observe_write(). */
static bool means_to_write = false;

/* True in a background worker that has called commits_exempt_worker(). */
static bool is_exempt = false;

/* True from commits_exempt_transaction() to the end of the transaction. */
static bool is_transaction_exempt = false;

void
commits_exempt_worker(void)
{
	Assert(MyBackendType == B_BG_WORKER);
	is_exempt = true;
}

bool
commits_exempt_transaction(void)
{
	if (certainty_has_read() || means_to_write || TransactionIdIsValid(GetTopTransactionIdIfAny()))
		return false;
	(void) set_config_option("synchronous_commit", "local", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_LOCAL, true, 0,
							 false);
	is_transaction_exempt = true;
	return true;
}

void
commits_observe_write(void)
{
	late_cancel_before_write();
	means_to_write = true;
}

static bool
is_brief_lapse_over(void)
{
	return lifecycle_write_status() != WRITES_REFUSED || !dismissal_lapse_is_brief();
}

/* The server holds interrupts off while it reports an error, so a wait at that point has to look for them itself. */
static bool
has_held_interrupt(void)
{
	return !INTERRUPTS_CAN_BE_PROCESSED() && (ProcDiePending || QueryCancelPending);
}

static bool
is_wait_for_lapse_over(void)
{
	return is_brief_lapse_over() || has_held_interrupt();
}

void
commits_await_brief_lapse(void)
{
	session_wait_until(is_wait_for_lapse_over);
	if (!is_brief_lapse_over() && has_held_interrupt())
		dismissal_end_session();
}

/* ----------
 * Before a commit
 * ----------
 */

/* Returns whether this server accepts writes again, or has ceased to be a primary that could. */
static bool
is_lease_decided(void)
{
	return lifecycle_write_status() != WRITES_REFUSED || !(lifecycle_has(GATE_OPENING) || lifecycle_has(GATE_WRITE));
}

/* Raises an error unless this server holds the lease.  This is only for work of which no part is committed yet. */
static void
demand_lease(void)
{
	if (lifecycle_write_status() == WRITES_REFUSED)
		ereport(ERROR,
				(errcode(ERRCODE_READ_ONLY_SQL_TRANSACTION),
				 errmsg("cannot commit because this server does not hold the lease"),
				 errhint("Connect to the primary and retry the transaction.")));
}

/*
 * Keeps interrupts from aborting a transaction that waits, or has waited, just before its commit.  They take
 * effect in the wait for the standbys instead.  PostgreSQL does not apply transaction_timeout to that wait, and
 * would report its expiry after the commit.
 */
static void
hold_interrupts(void)
{
	if (!holds_interrupts)
		HOLD_INTERRUPTS();
	holds_interrupts = true;
	process_flags_end_transaction_timeout();
}

/* Consumes a pending cancel, as PostgreSQL does in its own wait, and notes when the first one has come. */
static void
consume_cancel(void)
{
	bool		is_canceled = process_flags_take_cancel();

	if (is_canceled && canceled_ns == 0)
		canceled_ns = clock_now_ns();
}

/* A cancel, which may be a driver's timeout, can meet any commit, so it leaves the cluster a moment to answer. */
static bool
is_interrupted_for_good(void)
{
	uint64		grace_ns = Max(CANCEL_GRACE_NS, CANCEL_GRACE_BEATS * guc_heartbeat_interval_ms * CLOCK_NS_PER_MS);

	return ProcDiePending || (canceled_ns != 0 && clock_elapsed_ns(canceled_ns, clock_now_ns()) >= grace_ns);
}

static void abandon_commit(void);

/*
 * Lets a commit wait until this server holds the lease.  The client gets no error here, just as in the wait for the
 * standbys: an interrupt only disconnects it, and it is told that the outcome is unknown.
 *
 * A primary that was replaced ends the wait by its restart.  In a shutdown the commit goes on without its client,
 * and the process exits afterwards.  The wait itself looks for a shutdown, because a background worker may have
 * its own handler of SIGTERM.
 */
static void
await_lease(void)
{
	/* A session that exits only drops its temporary tables. */
	if (proc_exit_inprogress)
		demand_lease();
	if (lifecycle_write_status() != WRITES_REFUSED)
		return;

	hold_interrupts();
	ConditionVariablePrepareToSleep(&shared_state->changed);
	while (lifecycle_write_status() == WRITES_REFUSED)
	{
		bool		is_stopping = shared_state_worker_pid(WORKER_LAUNCHER) == 0 && shutdown_has_begun();

		if (!is_abandoned && !is_stopping)
			consume_cancel();
		if (!is_abandoned && (is_stopping || is_interrupted_for_good() || session_wait_has_client_left()))
			abandon_commit();
		if (is_stopping)
		{
			process_flags_request_exit();
			break;
		}

		/*
		 * Not so a background worker.  In some releases, the abort of a
		 * subscription's transaction would advance its replication origin.
		 */
		if (is_abandoned && client_port_exists() && !dismissal_lapse_is_brief() && !shutdown_has_begun())
			ereport(FATAL,
					(errcode(ERRCODE_ADMIN_SHUTDOWN),
					 errmsg("rolling back an interrupted commit because this server does not hold the lease")));
		(void) ConditionVariableTimedSleep(&shared_state->changed, SESSION_WAIT_INTERVAL_MS, WAIT_EVENT_SYNC_REP);
	}
	ConditionVariableCancelSleep();

	/* The wait for the standbys has to see the cancel too. */
	if (canceled_ns != 0)
		process_flags_request_cancel();
}

/*
 * Lets a transaction that has meant to write, but leaves no commit record, wait for the WAL of others that it rests on.
 * That is the records of the sequences that it has used (sequences.h), and the unconfirmed commits that it may have
 * seen.  These may be the very reason why it had nothing to do, as with INSERT ... ON CONFLICT DO NOTHING.
 *
 * As in await_lease(), the client gets no error.  But once it is disconnected, nothing is left to wait for.
 */
static void
await_wal_of_others(void)
{
	ConditionVariable *event = &shared_state->failover.committed_changed;
	XLogRecPtr	end = means_to_write ? unconfirmed_end() : InvalidXLogRecPtr;

	/* If there are unconfirmed commits, that position covers all WAL. */
	if (XLogRecPtrIsInvalid(end))
		end = sequences_end();
	end = certainty_flush_unsettled(end);
	if (XLogRecPtrIsInvalid(end))
		return;
	hold_interrupts();
	ConditionVariablePrepareToSleep(event);
	while (!is_abandoned && !certainty_is_settled(end))
	{
		consume_cancel();
		if (is_interrupted_for_good() || session_wait_has_client_left())
			abandon_commit();
		else
			(void) ConditionVariableTimedSleep(event, SESSION_WAIT_INTERVAL_MS, WAIT_EVENT_SYNC_REP);
	}
	ConditionVariableCancelSleep();
}

/*
 * Makes the coming commit wait for the standbys, by raising synchronous_commit until restore_settings().  SET and
 * SHOW do not see the change.
 *
 * client_min_messages is raised too.  If the wait is interrupted, PostgreSQL warns the client, and with the
 * warning it would send its buffered output: results that look as if they were committed.
 * conceal_unconfirmed_commit() sees that warning all the same.
 */
static void
override_settings(void)
{
	if (!guc_commit_quorum)
		return;
	own_settings.synchronous_commit = synchronous_commit;
	own_settings.client_min_messages = client_min_messages;
	is_overridden = true;
	if (synchronous_commit < SYNCHRONOUS_COMMIT_REMOTE_FLUSH)
		setting_hook_force_synchronous_commit(SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	setting_hook_force_client_min_messages(Max(client_min_messages, ERROR));
}

static void
restore_settings(void)
{
	if (!is_overridden)
		return;
	is_overridden = false;
	setting_hook_force_client_min_messages(own_settings.client_min_messages);
	if (synchronous_commit != own_settings.synchronous_commit)
		setting_hook_force_synchronous_commit(own_settings.synchronous_commit);
}

/* ----------
 * After a commit
 * ----------
 */

/* Shuts down the connection to the client, which notices that at once, and receives none of the buffered output. */
static void
disconnect_client(void)
{
	client_output_stop();
	if (client_port_exists())
		(void) shutdown(client_port_socket(), SHUT_RDWR);
	dismissal_forget();
}

/* Reports, at the given level, that the outcome of the commit is unknown. */
static void
report_doubt(int level)
{
	ereport(level,
			(errcode(ERRCODE_TRANSACTION_RESOLUTION_UNKNOWN),
			 errmsg("terminating connection because the commit is not confirmed by a quorum"),
			 errdetail("The wait for the standbys was interrupted.  "
					   "The transaction takes effect when enough of them confirm it, but a failover may lose it."),
			 errhint("Repeat the transaction with a unique key, or ask pg_leader_commit_outcome().  "
					 "A missing row does not show that it was rolled back.")));
}

/*
 * Abandons the current commit, whose wait was interrupted: tells the client that the outcome is unknown, and
 * disconnects it.  The process goes on waiting.  The client is told before the server log, because writing
 * the log may hang.
 */
static void
abandon_commit(void)
{
	Assert(!is_abandoned);
	is_abandoned = true;
	abandoned_begin();

	/*
	 * If output is buffered, the client gets no message at all.  Sending one
	 * would flush results that look as if they were committed.
	 */
	if (client_output_is_pending())
		client_output_stop();
	if (is_overridden)
		setting_hook_force_client_min_messages(own_settings.client_min_messages);
	report_doubt(WARNING_CLIENT_ONLY);
	disconnect_client();
	report_doubt(WARNING);
}

/*
 * If the current commit was abandoned, that is, its client was disconnected during the wait for a quorum, stops
 * counting it as such, wakes the sessions that wait for it, and has this process exit.  To be called once the
 * commit is visible.
 */
static void
end_abandoned(void)
{
	if (!is_abandoned)
		return;
	is_abandoned = false;
	abandoned_end();
	process_flags_request_exit();
}

/*
 * Waits until a quorum has the WAL up to "end".  certainty_is_settled() is walsenders_have_committed(), unless the
 * administrator turns pg_leader.commit_quorum off meanwhile.
 *
 * An interrupt at most disconnects the client; see is_interrupted_for_good().  The process keeps its locks and
 * goes on waiting.  It gives up only when the server shuts down, which it recognizes by pg_leader's launcher process
 * being gone; the commit is then recorded as visible but unconfirmed.
 */
static void
await_copies(XLogRecPtr end)
{
	Assert(process_flags_count_holds() > 0 && !LWLockHeldByMe(shared_state->lock));
	while (!certainty_is_settled(end))
	{
		/*
		 * Exit without cleanup.  An orderly exit would release the locks, and
		 * so let other sessions go on past the unconfirmed commit.
		 */
		if (!PostmasterIsAlive())
			_exit(1);
		if (!is_abandoned)
			consume_cancel();
		if (!is_abandoned && is_interrupted_for_good())
			abandon_commit();
		if (is_abandoned && ProcDiePending && shared_state_worker_pid(WORKER_LAUNCHER) == 0)
		{
			certainty_raise_doubt(end);
			return;
		}
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_POSTMASTER_DEATH,
						 is_abandoned ? SESSION_WAIT_INTERVAL_MS : CONFIRM_INTERVAL_MS,
						 WAIT_EVENT_SYNC_REP);
		ResetLatch(MyLatch);
	}
}

/*
 * A filter of log messages that keeps clients from learning of unconfirmed commits.  It handles two cases.
 *
 * SyncRepWaitForLSN() issues a warning before it gives up an interrupted wait, and the wait is continued
 * here.  That warning is the only hook between the commit record and the end of the transaction in the
 * ProcArray.  While the process stays here, the transaction is in progress for snapshots, indexes, catalogs,
 * locks and listeners.  Interrupts are held off, and no LWLock is held.
 *
 * An error can also reveal a commit that is visible but not safe, as "duplicate key" does.  The error cannot
 * wait here, as it may have been raised under any lock.  So it is withheld, and the client is disconnected.
 */
static bool
conceal_unconfirmed_commit(ErrorData *message)
{
	static bool is_waiting = false;

	if (is_overridden && !is_waiting && message->elevel == WARNING && sync_rep_awaited_lsn() != InvalidXLogRecPtr)
	{
		message->output_to_server = false;
		is_waiting = true;

		/* PostgreSQL has consumed a cancel by now. */
		if (canceled_ns == 0)
			canceled_ns = clock_now_ns();
		await_copies(sync_rep_awaited_lsn());
		is_waiting = false;
		return false;
	}
	if (message->elevel == ERROR && message->output_to_client &&
		message->sqlerrcode != ERRCODE_QUERY_CANCELED && certainty_has_read_doubtful())
	{
		message->output_to_client = false;
		disconnect_client();
		process_flags_request_exit();
	}
	return true;
}

/*
 * Finishes a commit whose record ends at "end": waits until a quorum has the record, if PostgreSQL's own wait
 * has not ensured that, and restores the session's settings.  If the commit "is_visible" already, readers are
 * made to wait too.
 *
 * PostgreSQL's wait may have ended too early because the postmaster has died, because PostgreSQL has not
 * caught up with a change of pg_leader.commit_quorum, or because it counts the standbys differently.
 *
 * Returns whether a cancel has come during one of the waits.  It is no longer pending then, as it must not be
 * reported for a transaction that has committed.
 */
static bool
confirm_commit(XLogRecPtr end, bool is_visible)
{
	bool		has_waited = holds_interrupts;
	bool		was_canceled = false;

	if (is_overridden && !certainty_is_settled(end))
	{
		has_waited = true;
		if (is_visible)
			certainty_raise_doubt(end);
		HOLD_INTERRUPTS();
		await_copies(end);
		RESUME_INTERRUPTS();
		if (is_visible)
			shared_state_announce_change();
	}
	if (has_waited || is_overridden)
		was_canceled = process_flags_take_cancel();
	was_canceled |= canceled_ns != 0;
	restore_settings();
	if (has_waited && ProcDiePending)
		client_output_stop();
	end_abandoned();
	canceled_ns = 0;

	/*
	 * PostgreSQL holds interrupts here too.  An error that another extension
	 * has caught meanwhile has ended this file's hold already.
	 */
	if (holds_interrupts && process_flags_count_holds() > 1)
		RESUME_INTERRUPTS();
	holds_interrupts = false;
	return was_canceled;
}

void
commits_begin_second_phase(void)
{
	late_cancel_before_write();
	session_wait_until(is_lease_decided);
	demand_lease();

	/*
	 * Wait for the outcome of earlier commits first.  An earlier, unconfirmed
	 * attempt at this command may be the reason why the prepared transaction
	 * is gone, and the error would reveal that.
	 */
	certainty_await_outcomes();
	session_wait_until(is_lease_decided);
	demand_lease();
	process_flags_end_transaction_timeout();
	override_settings();
}

void
commits_end_second_phase(void)
{
	late_cancel_after_commit(confirm_commit(XactLastRecEnd, true));

	/*
	 * That record follows all that was read.  A further wait could be
	 * canceled, with an error for a command that has taken effect.
	 */
	certainty_forget_reads();
}

/* ----------
 * Transactions
 * ----------
 */

/* True if the transaction that is ending writes a commit record. */
static bool has_written = false;

/* True if it has an effect that must not be reported as rolled back, whether or not that is in the WAL. */
static bool has_effect = false;

/*
 * Runs just before a transaction commits or, if "prepares", is prepared.  A transaction that has written
 * waits for the lease, and if it has written WAL, it is made to wait for a quorum.  Any other waits until what it
 * has seen is safe.
 */
static void
before_commit(bool prepares)
{
	has_written = has_effect = false;

	/*
	 * Autovacuum acknowledges nothing to any client, and has to keep working
	 * while no standby is connected.  The same holds for pg_leader's own
	 * workers that have declared themselves exempt, and for the repair of the
	 * nodes' role.
	 */
	if (MyBackendType == B_AUTOVAC_WORKER || is_exempt || is_transaction_exempt)
		return;
	has_effect = prepares || means_to_write || TransactionIdIsValid(GetTopTransactionIdIfAny());
	if (has_effect)
		late_cancel_before_write();

	/*
	 * This is the condition under which PostgreSQL itself waits for
	 * synchronous standbys.
	 */
	if (prepares ||
		(XactLastRecEnd != InvalidXLogRecPtr && TransactionIdIsValid(GetTopTransactionIdIfAny())))
	{
		bool		may_skip_quorum = false;

		if (commit_pace_wait())
			hold_interrupts();
		if (!prepares && certainty_is_complete())
			may_skip_quorum = unconfirmed_begin_commit();
		if (!may_skip_quorum)
			override_settings();
		await_lease();
		has_written = !prepares;
		return;
	}
	certainty_end_reading();

	/* The statements of a background worker are not observed. */
	if (!means_to_write && (MyBackendType != B_BG_WORKER || IsParallelWorker() || RecoveryInProgress()))
		return;
	if (!unconfirmed_is_wanted())
		await_wal_of_others();
	if (means_to_write)
		await_lease();
}

/* Finishes the commit or PREPARE whose record ends at "end", and keeps a cancel or a timeout from denying it. */
static void
after_commit(XLogRecPtr end, bool is_visible)
{
	bool		was_canceled = confirm_commit(end, is_visible);

	if (has_effect)
	{
		process_flags_end_transaction_timeout();
		late_cancel_after_commit(was_canceled);
	}
	late_cancel_end_transaction();
}

/*
 * Returns a position that covers the PREPARE record, of which PostgreSQL exposes only the beginning.  WAL is confirmed
 * up to the end of a record or of a page, so any later confirmed position within a page will do.  The flush position
 * always does, but others may have advanced it during the wait, which would cost a second round trip.
 */
static XLogRecPtr
end_of_prepare(void)
{
	XLogRecPtr	committed = walsenders_committed();

	return committed > ProcLastRecPtr && committed % XLOG_BLCKSZ != 0 ? committed : GetFlushRecPtr(NULL);
}

/*
 * The transaction callback, which takes each commit through the check of the leader's lease beforehand, and the
 * wait for a quorum afterwards.  The separate events of parallel workers are ignored, since their leader process
 * commits for them.
 */
static void
handle_transaction_event(XactEvent event, void *arg)
{
	switch (event)
	{
		case XACT_EVENT_PRE_COMMIT:
			before_commit(false);
			break;
		case XACT_EVENT_PRE_PREPARE:
			before_commit(true);
			break;
		case XACT_EVENT_COMMIT:
			certainty_forget_reads();
			means_to_write = is_transaction_exempt = false;

			/*
			 * Enlist the session as one that needs the primary, so that it is
			 * disconnected if this primary may have been replaced.  Its
			 * statements may not have done so, as even a query can write, for
			 * example by nextval().
			 */
			if (has_written)
				dismissal_enlist();

			/*
			 * If the primary is ceasing to accept writes, flush even an
			 * asynchronous commit, because a switchover hands over only the
			 * WAL that is flushed.
			 */
			if (has_written && (lifecycle_has(GATE_ENDING) || !lifecycle_has(GATE_WRITE)))
				XLogFlush(XactLastCommitEnd);
			unconfirmed_end_transaction();
			after_commit(XactLastCommitEnd, true);
			break;
		case XACT_EVENT_PREPARE:
			certainty_forget_reads();
			means_to_write = false;
			unconfirmed_end_transaction();
			after_commit(end_of_prepare(), false);
			break;
		case XACT_EVENT_ABORT:

			/* An error has ended any hold on interrupts. */
			certainty_forget_reads();
			means_to_write = is_transaction_exempt = holds_interrupts = false;
			canceled_ns = 0;
			unconfirmed_end_transaction();
			restore_settings();
			end_abandoned();
			late_cancel_end_transaction();
			break;
		default:
			break;
	}
}

void
commits_install(void)
{
	Assert(!IsUnderPostmaster);
	RegisterXactCallback(handle_transaction_event, NULL);
	abandoned_install();
	subscriber_reports_install();
	log_hook_see_all_warnings();
	log_hook_add_filter(conceal_unconfirmed_commit);
}
