/*-------------------------------------------------------------------------
 *
 * consumer_gate.c
 *		Consumers get no WAL that a majority lacks.
 *
 * A consumer is whatever reads WAL and is no member: logical decoding, pg_receivewal, a
 * standby outside the cluster.  PostgreSQL serves it all that is flushed, though a failover
 * may lose that.  The consumer would then have changes that the database never had, and could
 * not follow the next primary.
 *
 * So each consumer is held at the commit position, consumer_gate_limit().  A primary counts
 * its standbys' reports; a standby has the position from the last heartbeat.  Once the cluster
 * has left a timeline, its limit is the fork, for ever, and who wants more gets an error.
 *
 * PostgreSQL has no hook for this.  Logical decoding is held before each record, through
 * RmgrTable, so that no plugin or SQL function can get around it.  A physical stream is held
 * in the walsender's output, through PqCommMethods, and passed on in whole records.  Base
 * backups and pg_leader's own tools are exempt, as a primary may need them to get its quorum
 * back.
 *
 * Without a quorum a consumer waits without a limit, and "note" says so.  Only a shutdown
 * ends that wait: the cluster has no primary meanwhile, so no consumer may delay it for long.
 *
 *	all of the following	this file				the limit, the wait, and the shutdown
 *	walsenders and			consumer_decoding.c		holds logical decoding
 *	backends that decode
 *	walsenders that			consumer_stream.c		holds physical streams, and the history
 *	serve no member									of a new timeline
 *							whole_records.c			where a stream can be cut
 *
 * That a consumer's slot survives a failover is the matter of slots/.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* As in standby_auth.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include <signal.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "clock.h"
#include "config.h"
#include "failover/commit/walsenders.h"
#include "failover/consumers/consumer_gate.h"
#include "failover/data/progress.h"
#include "failover/lifecycle/shutdown.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "postmaster/interrupt.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "shared/shared_state.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/timeout.h"
#include "utils/wait_event.h"

/* Nothing wakes a waiter for a smart shutdown, or for a history file that arrives. */
#define LOOK_INTERVAL_MS		1000

/* A wait shows in "note" after so long, and until its process has missed two looks. */
#define LONG_WAIT_NS			(3 * CLOCK_NS_PER_S)
#define NOTE_LASTS_NS			(2 * LOOK_INTERVAL_MS * CLOCK_NS_PER_MS)

/* ----------
 * No consumer delays a shutdown for long
 *
 * PostgreSQL writes its shutdown checkpoint when each logical consumer has confirmed all WAL,
 * and exits when each physical one has.  A consumer may be slow or gone, or held back for want
 * of a quorum; and meanwhile the cluster has no primary.  So its walsender ends after a while.
 * ----------
 */

#define LEAST_LIMIT_MS		1000
#define REPORT_INTERVAL_MS	5

static bool is_installed = false;
static struct sigaction server_action;
static volatile sig_atomic_t is_last_cycle = false;

static TimeoutId timeout;
static bool is_timing = false;
static volatile sig_atomic_t is_overdue = false;

/*
 * For how long a shutdown waits for a consumer.
 *
 * After that time, the other nodes no longer wait for this one.
 */
static int
consumer_shutdown_limit_ms(void)
{
	return Max(config_election_timeout_min_ms, LEAST_LIMIT_MS);
}

/* The postmaster's signal that the checkpoint is written. */
static void
handle_last_cycle(int signal_number)
{
	is_last_cycle = true;
	server_action.sa_handler(signal_number);
}

/* PostgreSQL sets the latch. */
static void
handle_timeout(void)
{
	is_overdue = true;
}

/* When the workers have ended, the checkpointer wakes each walsender, and awaits that state. */
static bool
delays_shutdown(void)
{
	return is_last_cycle ||
		(MyWalSnd->state != WALSNDSTATE_STOPPING && shared_state_worker_pid(WORKER_LAUNCHER) == 0 &&
		 shared_state_worker_pid(WORKER_TICKER) == 0 && shutdown_has_begun());
}

void
consumer_shutdown_check(void)
{
	if (!is_installed || MyWalSnd == NULL || !INTERRUPTS_CAN_BE_PROCESSED())
		return;
	if (!delays_shutdown())
	{
		if (is_timing)
			disable_timeout(timeout, false);
		is_timing = false;
		is_overdue = false;
	}
	else if (!is_timing)
	{
		is_timing = true;
		enable_timeout_after(timeout, consumer_shutdown_limit_ms());
	}
	else if (is_overdue)
	{
		/* To tell a client that does not read would block. */
		whereToSendOutput = DestNone;
		ereport(FATAL,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("terminating replication connection because it delays the shutdown"),
				 errdetail("The client has not confirmed the last WAL, or that WAL is not known to be on a majority of the nodes.")));
	}
}

static bool
serves_member(pid_t pid)
{
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		if ((pid_t) pg_atomic_read_u32(&shared_state->failover.followers[id]) == pid)
			return true;
	}
	return false;
}

static bool
has_consumer(void)
{
	for (int i = 0; i < max_wal_senders; i++)
	{
		pid_t		pid = WalSndCtl->walsnds[i].pid;

		if (pid != 0 && !serves_member(pid))
			return true;
	}
	return false;
}

void
consumer_shutdown_keep_report(void)
{
	if (MyWalSnd == NULL || MyWalSnd->state != WALSNDSTATE_STOPPING || RecoveryInProgress() || !consumer_gate_is_on())
		return;
	for (int waited_ms = 0; waited_ms < consumer_shutdown_limit_ms(); waited_ms += REPORT_INTERVAL_MS)
	{
		if (walsenders_have_committed(MyWalSnd->flush) || !has_consumer())
			return;
		pg_usleep(REPORT_INTERVAL_MS * 1000L);
	}
}

void
consumer_shutdown_install(void)
{
	struct sigaction action;

	timeout = RegisterTimeout(USER_TIMEOUT, handle_timeout);
	(void) sigaction(SIGUSR2, NULL, &server_action);
	action = server_action;
	action.sa_handler = handle_last_cycle;
	(void) sigaction(SIGUSR2, &action, NULL);
	is_installed = true;
}

/* ----------
 * The limit, and the wait for it
 * ----------
 */

bool
consumer_gate_is_on(void)
{
	return config_commit_quorum || config_failover_slots;
}

TimeLineID
consumer_gate_timeline(void)
{
	TimeLineID	timeline;

	if (!RecoveryInProgress())
		return GetWALInsertionTimeLine();
	(void) GetXLogReplayRecPtr(&timeline);
	return timeline;
}

static RaftPosition
read_committed(void)
{
	RaftPosition committed = {.lsn = walsenders_committed()};

	if (committed.lsn != InvalidXLogRecPtr)
	{
		committed.timeline = GetWALInsertionTimeLine();
		return committed;
	}
	shared_state_lock_shared();
	committed = shared_state->published.committed;
	shared_state_unlock();

	/* A standby that has heard of no leader since its start. */
	if (committed.timeline == 0 && RecoveryInProgress())
	{
		RaftPosition recorded = progress_read_committed();

		if (recorded.timeline == consumer_gate_timeline())
			return recorded;
	}
	return committed;
}

/*
 * Where the history of a later timeline leaves that one; 0 if it never was on it.  False if
 * this server lacks that history so far, for which PostgreSQL makes up one without parents.
 */
static bool
find_fork(TimeLineID timeline, TimeLineID later, XLogRecPtr *fork)
{
	List	   *history = readTimeLineHistory(later);
	bool		is_known = list_length(history) > 1;
	ListCell   *cell;

	*fork = InvalidXLogRecPtr;
	foreach(cell, history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);

		if (entry->tli == timeline)
			*fork = entry->end;
	}
	list_free_deep(history);
	return is_known;
}

XLogRecPtr
consumer_gate_limit(TimeLineID timeline, bool *is_final)
{
	RaftPosition committed;
	XLogRecPtr	fork;

	*is_final = false;
	if (!consumer_gate_is_on())
		return PG_UINT64_MAX;
	committed = read_committed();
	if (committed.timeline == timeline)
		return committed.lsn;
	if (committed.timeline < timeline || !find_fork(timeline, (TimeLineID) committed.timeline, &fork))
		return InvalidXLogRecPtr;
	*is_final = true;
	return fork;
}

void
consumer_gate_refuse(TimeLineID timeline)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("the remaining WAL of timeline %u was discarded by a failover", timeline),
			 errhint("Connect again.")));
}

/* A smart shutdown would wait for this session, and the session for standbys that are gone. */
static void
check_shutdown(uint64 waited_ns)
{
	if (waited_ns >= consumer_shutdown_limit_ms() * CLOCK_NS_PER_MS && shutdown_has_begun())
		ereport(ERROR,
				(errcode(ERRCODE_ADMIN_SHUTDOWN),
				 errmsg("canceling the wait for a quorum because the server is shutting down"),
				 errdetail("The next WAL is not known to be on a majority of the nodes.")));
}

/* The caller of a walsender's sleep has to ask for a reply before the timeout. */
static long
sleep_time_ms(void)
{
	if (!am_walsender || wal_sender_timeout <= 0)
		return LOOK_INTERVAL_MS;
	return Min(LOOK_INTERVAL_MS, wal_sender_timeout / 4 + 1);
}

bool
consumer_gate_is_holding(void)
{
	uint64		held_ns = pg_atomic_read_u64(&shared_state->failover.consumer_held_ns);

	return held_ns != 0 && clock_elapsed_ns(held_ns, clock_now_ns()) < NOTE_LASTS_NS;
}

/*
 * If all is committed, what is missing is the rest of a record that is not flushed yet.  Where
 * the primary's copy is enough, no standby's report will tell of that.
 */
static ConditionVariable *
choose_event(XLogRecPtr limit)
{
	ConditionVariable *committed_changed = &shared_state->failover.committed_changed;

	if (!RecoveryInProgress() && GetFlushRecPtr(NULL) == limit)
		return compat_wal_flush_event(committed_changed);
	return committed_changed;
}

bool
consumer_gate_sleep(ConsumerWait *wait, TimeLineID timeline, XLogRecPtr seen_limit, bool watches_client)
{
	uint32		wait_event = compat_wait_event("PgLeaderQuorum");
	uint64		now_ns = clock_now_ns();
	ConditionVariable *event = choose_event(seen_limit);
	int			events = 0;
	bool		is_final;

	if (wait->since_ns == 0)
		wait->since_ns = now_ns;
	if (now_ns - wait->since_ns >= LONG_WAIT_NS)
		pg_atomic_write_u64(&shared_state->failover.consumer_held_ns, now_ns);
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	consumer_shutdown_check();
	check_shutdown(now_ns - wait->since_ns);

	/* As PostgreSQL does where decoding waits, also within a transaction. */
	if (ConfigReloadPending)
	{
		ConfigReloadPending = false;
		ProcessConfigFile(PGC_SIGHUP);
	}

	ConditionVariablePrepareToSleep(event);
	if (consumer_gate_limit(timeline, &is_final) == seen_limit && !is_final && choose_event(seen_limit) == event)
		events = WaitLatchOrSocket(MyLatch,
								   WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH |
								   (watches_client ? WL_SOCKET_READABLE : 0),
								   watches_client ? MyProcPort->sock : PGINVALID_SOCKET,
								   sleep_time_ms(), wait_event);
	ConditionVariableCancelSleep();

	/*
	 * What has set the latch may have been meant for the walsender's own
	 * loop.
	 */
	SetLatch(MyLatch);
	return (events & WL_SOCKET_READABLE) != 0;
}
