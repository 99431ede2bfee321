/*-------------------------------------------------------------------------
 *
 * switchover.c
 *		A primary hands over to another node on purpose: on request, or as it stops.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <unistd.h>

#include "access/xlog.h"
#include "failover/archive/archive.h"
#include "failover/data/origin.h"
#include "failover/fit/collations.h"
#include "failover/lifecycle/checkpoint.h"
#include "failover/lifecycle/last_commits.h"
#include "failover/lifecycle/primary_end.h"
#include "failover/lifecycle/sessions.h"
#include "failover/lifecycle/switchover.h"
#include "failover/lifecycle/switchover_check.h"
#include "failover/server/availability_facts.h"
#include "failover/server/dismissal.h"
#include "failover/server/shutdown.h"
#include "failover/server/transition.h"
#include "failover/server/walsenders.h"
#include "failover/slots/slots.h"
#include "failover/wal/wal_end.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/server_slot.h"
#include "internals/wal_locks.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "postmaster/bgwriter.h"
#include "storage/latch.h"

#define CHECK_INTERVAL_MS		5

/* How long to wait at least for the successor to receive the last WAL, and then for the ticker to resign. */
#define HAND_OVER_NS			(2 * CLOCK_NS_PER_S)

/* How long to wait for the election of the successor, whose result the requester of the switchover is to report. */
#define ELECTION_NS				(2 * CLOCK_NS_PER_S)

/* How long to wait for that requester's session to end. */
#define REQUESTER_ENDS_NS		(500 * CLOCK_NS_PER_MS)

/* How long a stopping primary waits for the elected node's promotion, before it writes its checkpoint after all. */
#define PROMOTION_NS			(30 * CLOCK_NS_PER_S)

/* In a shutdown, the launcher exits within this time. */
#define LAUNCHER_ENDS_NS		CLOCK_NS_PER_S

/*
 * How long a checkpoint at shutdown may take before the primary hands over instead.  Even with few dirty
 * buffers, a checkpoint may be slow, as it has to sync what the kernel has cached.
 */
#define SHORT_CHECKPOINT_NS		CLOCK_NS_PER_S

/* Sleeps for the given time, or until the latch is set. */
static void
look_later(long wait_ms)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, wait_ms,
					 PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
}

/*
 * Flushes the WAL, and keeps any further WAL off the disk by taking WALWriteLock.  That also keeps off the
 * disk any data page that depends on such WAL.  Returns where the WAL ends, with the lock held.
 *
 * If another record was inserted meanwhile, releases the lock and returns 0.  PostgreSQL writes whole pages,
 * so that record may be on disk in part or in whole.
 */
static XLogRecPtr
freeze_wal(void)
{
	XLogRecPtr	end = wal_end();

	XLogFlush(end);
	wal_locks_block_writes();
	if (wal_end() == end)
		return end;
	wal_locks_unblock_writes();
	return InvalidXLogRecPtr;
}

/*
 * Tells the ticker, the process that runs Raft, that the successor has all WAL, so that this node resigns.
 * "switchover" is NULL in a shutdown.
 */
static void
ask_for_resignation(int32 successor, const Switchover *switchover)
{
	if (switchover == NULL)
		LIFECYCLE_SET(stop_successor, successor + 1);
	else if (transition_make(SET_OF(ON_SUCCESSOR_READY)))
		switchover_check_conclude(switchover, SWITCHOVER_READY);
	shared_state_wake_ticker();
}

/*
 * Returns a time limit extended by the duration of two slow disk writes.  It is for a wait that includes such
 * writes, on this node or on another whose disk may be as slow.
 */
static uint64
with_writes_ns(uint64 wait_ns, const PublishedState *published)
{
	return wait_ns + 2 * published->raft.slow_write_ns;
}

/*
 * Returns how long the successor may take to receive the last WAL.
 *
 * A standby that has kept up may still need seconds, if it has to create a WAL segment on a busy disk.  To give
 * up then would have ended the sessions for nothing.  But no WAL is written meanwhile, which looks like a stall
 * to the ticker, so the additional time ends at half of pg_leader.stall_timeout.  A primary that gives way has
 * a trouble anyway, and its checks have accepted a longer lag.  A shutdown that gives up goes on as usual.
 */
static uint64
last_wal_ns(const Switchover *switchover, const PublishedState *published)
{
	uint64		wait_ns = 2 * HAND_OVER_NS;

	if (switchover == NULL)
		wait_ns = HAND_OVER_NS;
	else if (switchover->gives_way)
		wait_ns = 3 * HAND_OVER_NS;
	else if (guc_stall_timeout_ms != 0)
		wait_ns = Max(HAND_OVER_NS, Min(wait_ns, guc_stall_timeout_ms * CLOCK_NS_PER_MS / 2));
	return with_writes_ns(wait_ns, published);
}

/*
 * Ends the running transactions, stops writing WAL, waits until the successor has all of it, and has the ticker,
 * the process that runs Raft, resign.  "switchover" is NULL if the server is shutting down.
 *
 * Returns true if the node has resigned; WALWriteLock is then still held.  Returns false, with WAL writes
 * possible again, if the time has run out or the request was withdrawn.
 */
static bool
hand_over(int32 successor, const Switchover *switchover, PublishedState *published)
{
	uint64		deadline_ns;
	XLogRecPtr	end = InvalidXLogRecPtr;
	bool		is_ready = false;

	(void) shared_state_read(published);
	deadline_ns = clock_now_ns() + last_wal_ns(switchover, published);
	archive_report();
	slots_settle();
	while (clock_now_ns() < deadline_ns)
	{
		if (end == InvalidXLogRecPtr)
		{
			(void) sessions_signal(SESSIONS_IN_TRANSACTION, SIGTERM);
			end = freeze_wal();
		}
		if (end != InvalidXLogRecPtr && shared_state_read(published) && published->raft.must_stop)
			return transition_make(SET_OF(ON_DEPOSED));
		if (switchover != NULL && lifecycle_read().switchover.number != switchover->number)
			break;
		if (!is_ready && end != InvalidXLogRecPtr && walsenders_flushed_by(successor) >= end)
		{
			is_ready = true;
			deadline_ns = clock_now_ns() + HAND_OVER_NS;
			ask_for_resignation(successor, switchover);
		}
		look_later(TURN_URGENT_MS);
	}

	/*
	 * Withdraw the request to resign before releasing the lock, or the ticker
	 * process might resign after a record that the successor lacks.
	 */
	LIFECYCLE_SET(stop_successor, 0);
	(void) transition_make(SET_OF(ON_SWITCHOVER_FAILED));
	if (end != InvalidXLogRecPtr)
		wal_locks_unblock_writes();
	return false;
}

/*
 * Turns the shutdown into an immediate one, as by "pg_ctl stop -m immediate", after which the postmaster also
 * exits with status 0.  Does not return, as this process is ended too.
 */
static void
stop_at_once(void)
{
	ereport(LOG,
			(errmsg("stopping this server without a checkpoint"),
			 errdetail("Another node takes over.  The next start replays the WAL since the last checkpoint.")));
	LIFECYCLE_SET(has_successor, true);
	if (kill(PostmasterPid, SIGQUIT) != 0)
		_exit(2);
	for (;;)
		look_later(TURN_IDLE_MS);
}

/* Refreshes *published, and returns whether this node knows a leader. */
static bool
knows_leader(PublishedState *published)
{
	return shared_state_read(published) && published->raft.leader_id != RAFT_NO_NODE;
}

/*
 * Restarts the server after a switchover, and does not return.  First it ends the sessions, and gives the
 * session that has requested the switchover time to report the new leader.  Then it exits with status 2, so that
 * PostgreSQL ends the remaining processes and restarts, as after a crash.
 */
static void
restart(const Switchover *switchover, PublishedState *published)
{
	uint64		deadline_ns = clock_now_ns() + with_writes_ns(ELECTION_NS, published);

	/*
	 * Terminate the sessions, so that their clients get the error of a
	 * shutdown rather than that of a crash.  Do not wait for those that are
	 * blocked on an LWLock: a session that drops its temporary tables has
	 * already sent the error, and waits for the WALWriteLock that this
	 * process holds.  Nor can a commit that waits for the lease end.
	 */
	(void) sessions_signal(SESSIONS_ALL, SIGTERM);
	while (clock_now_ns() < deadline_ns && sessions_signal(SESSIONS_UNBLOCKED, SIGTERM) > 0)
		look_later(TURN_URGENT_MS);
	while (clock_now_ns() < deadline_ns &&
		   (!sessions_requester_is_done() ||
			(!switchover->needs_own_vote && !knows_leader(published))))
		look_later(TURN_URGENT_MS);

	/*
	 * A session that has not ended by now may wait for a disk, and then the
	 * restart does not end it either.
	 */
	if (clock_now_ns() >= deadline_ns)
		dismissal_finish();

	/*
	 * The requester may have begun another statement, and so never have been
	 * seen idle.
	 */
	deadline_ns = clock_now_ns() + REQUESTER_ENDS_NS;
	while (sessions_end_requester() && clock_now_ns() < deadline_ns)
		look_later(TURN_URGENT_MS);
	if (shutdown_is_under_way())
		stop_at_once();
	ereport(LOG,
			(errmsg("restarting this server as a standby"),
			 errdetail("Leadership was handed over.")));

	/* proc_exit() must not be used, as it would release WALWriteLock. */
	_exit(2);
}

/* ----------
 * A switchover on request, while the server keeps running
 * ----------
 */

/* The number of the attempt for which the server has entered the state "switchover". */
static uint64 closing_attempt = 0;

long
switchover_prepare(const Turn *turn)
{
	const Switchover *switchover = &turn->life.switchover;

	if (!switchover_check_advance(turn))
		return switchover->goal != SWITCHOVER_NONE && switchover->verdict == SWITCHOVER_PENDING ?
			CHECK_INTERVAL_MS : TURN_WATCH_MS;
	closing_attempt = switchover->number;
	(void) transition_make(SET_OF(ON_SWITCHOVER));

	/*
	 * Wait only for the transactions that began during the last stage of the
	 * checks before the switchover.  The older ones have already had their
	 * time to finish.
	 */
	sessions_watch_transactions(true);
	return 0;
}

long
switchover_close(const Turn *turn)
{
	const Switchover *switchover = &turn->life.switchover;
	PublishedState *published;
	bool		is_named;

	if (switchover->number != closing_attempt)
	{
		(void) transition_make(SET_OF(ON_SWITCHOVER_FAILED));
		return 0;
	}
	if (walsenders_flushed_by(switchover->successor) == InvalidXLogRecPtr)
	{
		(void) transition_make(SET_OF(ON_SWITCHOVER_FAILED));
		switchover_check_refuse(switchover, psprintf("Node %d no longer streams from the primary.",
													 switchover->successor));
		return 0;
	}
	if (sessions_count_watched() > 0 &&
		turn->now_ns - turn->life.since_ns < guc_drain_timeout_ms * CLOCK_NS_PER_MS)
		return TURN_URGENT_MS;

	published = palloc(sizeof(*published));
	is_named = switchover_check_names_successor(turn) &&
		availability_facts_peer_misfit(&turn->published.raft, switchover->successor) >= RAFT_MISFIT_ORDER;
	if (is_named)
		collations_log(turn->published.raft.cluster_id, switchover->successor);
	primary_end_log_request(switchover->call_number);
	if (hand_over(switchover->successor, switchover, published))
		restart(switchover, published);
	primary_end_log_request(0);
	if (is_named)
		collations_log(turn->published.raft.cluster_id, RAFT_NO_NODE);
	if (lifecycle_read().switchover.number == switchover->number)
		switchover_check_refuse(switchover, psprintf("Node %d did not confirm the last WAL within %d s.  "
													 "Sessions may have been terminated.",
													 switchover->successor,
													 (int) (last_wal_ns(switchover, published) / CLOCK_NS_PER_S)));
	return 0;
}

/* ----------
 * When the server stops
 * ----------
 */

/*
 * Waits until another node has been elected and promoted, and returns false if that does not happen in time.
 * If the whole cluster is being stopped, no node takes over.  This server must then shut down cleanly, since
 * pg_upgrade needs such a data directory.
 */
static bool
await_promotion(PublishedState *published)
{
	uint64		start_ns = clock_now_ns();

	for (;;)
	{
		uint64		waited_ns = clock_now_ns() - start_ns;

		if (knows_leader(published) &&
			published->peers[published->raft.leader_id].position.timeline == published->raft.leader_term)
			return true;
		if (waited_ns > (published->raft.leader_id == RAFT_NO_NODE ? ELECTION_NS : PROMOTION_NS))
			return false;
		look_later(CHECK_INTERVAL_MS);
	}
}

/*
 * Hands the leadership over to a successor during a shutdown, if the other nodes can go on by themselves, and
 * then makes the shutdown an immediate one.  Returns only if no other node has taken over.  To be called in the
 * state "stopping", when all sessions have ended.
 */
static void
hand_over_at_shutdown(void)
{
	PublishedState *published = palloc(sizeof(*published));
	int32		successor = shared_state_read(published) ? published->raft.successor : RAFT_NO_NODE;

	if (successor == RAFT_NO_NODE || published->raft.role != RAFT_LEADER ||
		!switchover_check_others_suffice(published, successor))
		return;
	if (!hand_over(successor, NULL, published))
		return;
	if (await_promotion(published))
		stop_at_once();
	wal_locks_unblock_writes();
	(void) transition_make(SET_OF(ON_SHUTDOWN));
}

/*
 * Returns whether the server is shutting down, as opposed to only this process having been told to exit.  In a
 * shutdown pg_leader's launcher process exits at once and is not replaced, so this waits a moment for it to be
 * gone.
 */
static bool
is_stopping(void)
{
	uint64		deadline_ns = clock_now_ns() + LAUNCHER_ENDS_NS;

	while (shared_state_worker_pid(WORKER_LAUNCHER) != 0)
	{
		if (clock_now_ns() > deadline_ns)
			return false;
		look_later(TURN_URGENT_MS);
	}
	return true;
}

void
switchover_observe_successor(const PublishedState *published)
{
	bool		has_successor;

	if (RecoveryInProgress())
		return;
	has_successor = switchover_check_others_remain(published);
	if (lifecycle_read().has_successor != has_successor)
		LIFECYCLE_SET(has_successor, has_successor);
}

/*
 * Makes a checkpoint, and returns true, if that is quick.  Returns false if it is expected to take long, or
 * has not finished within SHORT_CHECKPOINT_NS.
 */
static bool
make_short_checkpoint(void)
{
	uint64		deadline_ns = clock_now_ns() + SHORT_CHECKPOINT_NS;
	XLogRecPtr	request;

	if (checkpoint_would_be_long())
		return false;
	request = checkpoint_request();
	while (!checkpoint_is_done(request))
	{
		if (clock_now_ns() > deadline_ns)
			return false;
		look_later(TURN_URGENT_MS);
	}
	return true;
}

/*
 * Waits until the sessions have ended, and the standbys have their commits.  Returns false if the server turns out not
 * to be shutting down.
 */
static bool
await_sessions_and_commits(void)
{
	bool		is_shutdown = true;

	while (is_shutdown)
	{
		/* A session may commit until it has ended, so count them first. */
		bool		has_sessions = sessions_signal(SESSIONS_ALL, 0) > 0;

		if (!last_commits_are_awaited() && !has_sessions)
			break;
		look_later(TURN_URGENT_MS);
		is_shutdown = shared_state_worker_pid(WORKER_LAUNCHER) == 0;
	}
	last_commits_end_wait();
	return is_shutdown;
}

void
switchover_at_shutdown(void)
{
	static const WorkerKind others[] = {WORKER_RECEIVER, WORKER_TICKER, WORKER_SENDER};

	origin_observe_shutdown();
	if (!lifecycle_has(GATE_OPEN) || !is_stopping() || !await_sessions_and_commits())
		return;
	slots_settle();
	(void) transition_make(SET_OF(ON_SHUTDOWN));
	primary_end_log_shutdown();
	if (!make_short_checkpoint())
	{
		hand_over_at_shutdown();
		RequestCheckpoint(CHECKPOINT_FAST | CHECKPOINT_FORCE | CHECKPOINT_WAIT);
	}
	archive_report();

	/*
	 * Have the shutdown checkpoint save how far each consumer has come, as
	 * PostgreSQL does by itself from version 17 on.  A major upgrade needs
	 * that position to tell that a slot has no changes left to send.
	 */
	server_slot_save_logical();
	(void) transition_make(SET_OF(ON_DATA_WRITTEN));

	/*
	 * Signal the other workers again.  They have put off the postmaster's
	 * request to exit, and now find that they may.
	 */
	for (int i = 0; i < lengthof(others); i++)
	{
		pid_t		pid = (pid_t) shared_state_worker_pid(others[i]);

		if (pid != 0)
			(void) kill(pid, SIGTERM);
	}
}
