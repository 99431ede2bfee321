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
#include "failover/lifecycle/checkpoint.h"
#include "failover/lifecycle/primary_changes.h"
#include "failover/lifecycle/sessions.h"
#include "failover/lifecycle/switchover.h"
#include "failover/lifecycle/switchover_check.h"
#include "failover/server/shutdown.h"
#include "failover/server/transition.h"
#include "failover/server/walsenders.h"
#include "failover/slots/slots.h"
#include "failover/wal/wal_end.h"
#include "guc_values.h"
#include "internals/wal_locks.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "postmaster/bgwriter.h"
#include "storage/latch.h"

#define CHECK_INTERVAL_MS		5

/* For the successor to receive the last WAL, and then for the resignation. */
#define HAND_OVER_NS			(2 * CLOCK_NS_PER_S)

/* For the election, of which the requester is to hear. */
#define ELECTION_NS				(2 * CLOCK_NS_PER_S)

/* For the promotion of the elected node, before a server makes its checkpoint after all. */
#define PROMOTION_NS			(30 * CLOCK_NS_PER_S)

#define LAUNCHER_ENDS_NS		CLOCK_NS_PER_S

/* With few dirty buffers, it may still have to sync what the kernel holds. */
#define SHORT_CHECKPOINT_NS		CLOCK_NS_PER_S

static void
look_later(long wait_ms)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, wait_ms,
					 PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
}

/*
 * Keep any further WAL off the disk, and so any page that depends on it, by holding
 * WALWriteLock.  Returns where the WAL ends; 0, and no lock, if a record came between.
 * Such a record may be on disk in part or in whole, as PostgreSQL writes whole pages.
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

static void
ask_for_resignation(int32 successor, const Switchover *switchover)
{
	if (switchover == NULL)
		LIFECYCLE_SET(stop_successor, successor + 1);
	else if (transition_make(SET_OF(ON_SUCCESSOR_READY)))
		switchover_check_conclude(switchover, SWITCHOVER_READY);
	shared_state_wake_ticker();
}

/* A wait that includes two writes, here or on a node whose disk may be as slow as this one's. */
static uint64
with_writes_ns(uint64 wait_ns, const PublishedState *published)
{
	return wait_ns + 2 * published->raft.slow_write_ns;
}

/*
 * True: the node has resigned, and WALWriteLock is held.  "switchover" is NULL if the
 * server is stopping.
 */
static bool
hand_over(int32 successor, const Switchover *switchover, PublishedState *published)
{
	uint64		deadline_ns;
	XLogRecPtr	end = InvalidXLogRecPtr;
	bool		is_ready = false;

	(void) shared_state_read(published);
	deadline_ns = clock_now_ns() + with_writes_ns(HAND_OVER_NS, published);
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

	/* First, so that the ticker does not resign after the next record. */
	LIFECYCLE_SET(stop_successor, 0);
	(void) transition_make(SET_OF(ON_SWITCHOVER_FAILED));
	if (end != InvalidXLogRecPtr)
		wal_locks_unblock_writes();
	return false;
}

/* As "pg_ctl stop -m immediate", whose exit status is 0, too.  It ends this process. */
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

static bool
knows_leader(PublishedState *published)
{
	return shared_state_read(published) && published->raft.leader_id != RAFT_NO_NODE;
}

/* PostgreSQL ends what is left and restarts, as after a crash. */
static void
restart(const Switchover *switchover, PublishedState *published)
{
	uint64		deadline_ns = clock_now_ns() + with_writes_ns(ELECTION_NS, published);

	/*
	 * Their clients get the error of a shutdown, rather than that of a crash.
	 * One that drops its temporary tables sends that, and then waits for us.
	 */
	(void) sessions_signal(SESSIONS_ALL, SIGTERM);
	while (clock_now_ns() < deadline_ns && sessions_signal(SESSIONS_UNBLOCKED, SIGTERM) > 0)
		look_later(TURN_URGENT_MS);
	while (clock_now_ns() < deadline_ns &&
		   (!sessions_requester_is_done() ||
			(!switchover->needs_own_vote && !knows_leader(published))))
		look_later(TURN_URGENT_MS);
	if (shutdown_is_under_way())
		stop_at_once();
	ereport(LOG,
			(errmsg("restarting this server as a standby"),
			 errdetail("Leadership was handed over.")));

	/* Not proc_exit(), which would release the lock. */
	_exit(2);
}

/* ----------
 * While the server runs on
 * ----------
 */

/* The attempt for which the state is "switchover". */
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
	 * The others have had their time, while new transactions could still
	 * begin.
	 */
	sessions_watch_transactions(true);
	return 0;
}

long
switchover_close(const Turn *turn)
{
	const Switchover *switchover = &turn->life.switchover;
	PublishedState *published;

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
	primary_changes_note_request(switchover->call_number);
	if (hand_over(switchover->successor, switchover, published))
		restart(switchover, published);
	primary_changes_note_request(0);
	if (lifecycle_read().switchover.number == switchover->number)
		switchover_check_refuse(switchover, psprintf("Node %d did not confirm the last WAL within %d s.  Sessions may have been terminated.",
													 switchover->successor,
													 (int) (with_writes_ns(HAND_OVER_NS, published) / CLOCK_NS_PER_S)));
	return 0;
}

/* ----------
 * When the server stops
 * ----------
 */

/*
 * If the whole cluster is being stopped, nobody takes over, and this server has to leave
 * the directory that pg_upgrade needs.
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
 * "stopping", without sessions: if the other nodes can go on by themselves, hand over
 * now and make the shutdown an immediate one.  Returns if no other node has taken over.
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
 * Does the server stop?  The launcher ends at once then, and no other one comes;
 * otherwise only this process was told to end.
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
switchover_note_successor(const PublishedState *published)
{
	bool		has_successor;

	if (RecoveryInProgress())
		return;
	has_successor = switchover_check_others_remain(published);
	if (lifecycle_read().has_successor != has_successor)
		LIFECYCLE_SET(has_successor, has_successor);
}

/* False: it would take long, or does. */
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

void
switchover_at_shutdown(void)
{
	static const WorkerKind others[] = {WORKER_RECEIVER, WORKER_TICKER, WORKER_SENDER};

	origin_note_shutdown();
	if (!lifecycle_has(GATE_OPEN) || !is_stopping())
		return;
	while (sessions_signal(SESSIONS_ALL, 0) > 0)
	{
		if (shared_state_worker_pid(WORKER_LAUNCHER) != 0)
			return;
		look_later(TURN_URGENT_MS);
	}
	slots_settle();
	(void) transition_make(SET_OF(ON_SHUTDOWN));
	primary_changes_note_shutdown();
	if (!make_short_checkpoint())
	{
		hand_over_at_shutdown();
		RequestCheckpoint(CHECKPOINT_IMMEDIATE | CHECKPOINT_FORCE | CHECKPOINT_WAIT);
	}
	archive_report();
	(void) transition_make(SET_OF(ON_DATA_WRITTEN));

	/* They know that they are to end, and look again. */
	for (int i = 0; i < lengthof(others); i++)
	{
		pid_t		pid = (pid_t) shared_state_worker_pid(others[i]);

		if (pid != 0)
			(void) kill(pid, SIGTERM);
	}
}
