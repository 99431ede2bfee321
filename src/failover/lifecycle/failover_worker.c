/*-------------------------------------------------------------------------
 *
 * failover_worker.c
 *		The life cycle of a server: from standby to primary, and to its next start.
 *
 * The core decides which node leads.  It runs in the ticker, which must never wait.  The failover worker
 * carries the decision out, since that takes time, and sometimes a restart.  In each turn of its loop the
 * worker observes events.  If the table in shared/lifecycle_rules.c has a transition for one of them, the
 * worker makes that transition, and otherwise it runs the action of the present state; see take_turn().  The
 * only other process that changes the state is the postmaster, during a rejoin.  The others report facts in
 * Lifecycle, and test the state's "gates", which are flags such as "may write" or "may receive".
 * docs/internals/lifecycle.md shows all states.
 *
 * PostgreSQL can promote a standby, but cannot turn a primary back into one.  So a server's "life", the time
 * from one start to the next, runs one way, and includes one leadership at most:
 *
 * 1. The server always starts as a standby, since the postmaster creates standby.signal before
 *    recovery.  It rewinds or clones first, if that is due.
 * 2. Once its data is checked (data/data_check.c), the node has a WAL position, and follows the
 *    leader.  Queries and pauses on the standby are not allowed to hold that up.
 * 3. An elected node stops receiving, replays all that it has, and asks the ticker whether it
 *    still leads.  It is promoted to the timeline whose number is its term, and accepts writes
 *    when a quorum has the first record of that timeline.
 * 4. A primary that hands over on purpose checks its successor first.  Then it writes no more
 *    WAL, and resigns when the successor has all of it, so nothing has to be rewound.  A
 *    primary that is shut down goes on leading until its data is written, or hands over.
 * 5. A primary that has handed over or was deposed, and a standby that needs other data,
 *    restart.  This worker exits with status 2, which PostgreSQL takes for a crash.  The
 *    postmaster ends all processes, and re-executes itself with the same process ID, so that
 *    no service manager notices.
 *
 * Any process may be killed between two steps.  So the state is in shared memory, and the next worker goes on
 * from there.
 *
 *	postmaster		startup.c			installs all hooks of failover, and prepares each start
 *					restart.c			re-executes the postmaster
 *					leftovers.c			removes files that would mislead recovery; also in
 *										the startup process
 *	failover worker	this file			the loop, and the events; turn.h: what an action gets
 *					transition.c		the one place where the state changes
 *					follow.c			step 2
 *					promote.c			step 3
 *					switchover_check.c	step 4: what has to hold first
 *					switchover.c		step 4, with sessions.c and checkpoint.c
 *					this file			step 5
 *	any process		shutdown.c			how far a shutdown has come; the resignation that
 *										the postmaster sends last
 *
 * The ticker's side is in pipeline/database.c and pipeline/switchover_request.c.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/archive/archive.h"
#include "failover/compare/compare.h"
#include "failover/data/data_check.h"
#include "failover/data/server_list.h"
#include "failover/data/wal_digest.h"
#include "failover/files/tablespace_place.h"
#include "failover/fit/assessment.h"
#include "failover/guard/standby_limits.h"
#include "failover/health/listen_watch.h"
#include "failover/lifecycle/change_store.h"
#include "failover/lifecycle/follow.h"
#include "failover/lifecycle/promote.h"
#include "failover/lifecycle/sessions.h"
#include "failover/lifecycle/switchover.h"
#include "failover/peer/peer_login.h"
#include "failover/rejoin/rejoin_plan.h"
#include "failover/rejoin/rejoin_room.h"
#include "failover/rejoin/rejoin_watch.h"
#include "failover/replay/conflicts.h"
#include "failover/replay/replay.h"
#include "failover/retention/wal_retention.h"
#include "failover/server/dismissal.h"
#include "failover/server/shutdown.h"
#include "failover/server/transition.h"
#include "failover/server/turn.h"
#include "failover/shared_config/config_sync.h"
#include "failover/slots/slot_wal.h"
#include "failover/slots/slots.h"
#include "failover/vacuum/renewal.h"
#include "failover/wal/consistency.h"
#include "failover/wal/wal_end.h"
#include "failover/wal/wal_forks.h"
#include "guc_values.h"
#include "internals/wal_receiver.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "process/worker.h"
#include "shared/members.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "utils/guc.h"
#include "utils/memutils.h"

/* ----------
 * Becoming a standby again
 *
 * PostgreSQL cannot turn a primary into a standby, or replace its data, while it runs.  So this process exits
 * with status 2.  The postmaster then ends all other processes, and restarts the server.
 * ----------
 */

/*
 * Returns why this standby needs a rewind or a clone, if it does.  The walreceiver reports that.  But if the
 * check of the data at the start has not given the node a WAL position to vote by, the data is foreign, that is,
 * written outside the cluster.
 */
static RejoinNeed
find_rejoin_need(const Turn *turn)
{
	return lifecycle_has(GATE_POSITION) ? turn->life.receiver.rejoin_need : REJOIN_FOREIGN;
}

/*
 * Returns whether this standby needs a rewind or a clone (a "rejoin"), and may begin it now, with the present
 * leader as its source.
 */
static bool
may_rejoin_now(const Turn *turn)
{
	uint64		term = turn->published.raft.leader_term;
	RejoinNeed	need = find_rejoin_need(turn);

	if (need == REJOIN_NOT_NEEDED || turn->leader_id == RAFT_NO_NODE)
		return false;

	/*
	 * Wait until the leader has been promoted.  Before that it cannot be a
	 * source, and it may need this node's acknowledgements for its lease.
	 */
	if (turn->published.peers[turn->leader_id].position.timeline != term)
		return false;

	/*
	 * Wait until this node has the leader's membership.  That records a pause
	 * of automatic failover, which may have begun while this node was away,
	 * and which forbids a rewind or a clone.
	 */
	if (!membership_same_contents(&turn->published.peers[turn->leader_id].stamp, &members_current()->membership.stamp))
		return false;
	return rejoin_plan_may_begin(term);
}

/*
 * The action of the state "marking".  Waits until the ticker process has recorded in the state file that the
 * data is incomplete or about to be replaced, then plans the rewind or clone if one is wanted and may still
 * begin, and goes on to the restart.
 *
 * The node confirms no more WAL until it has restarted, so it restarts even if neither is planned.
 */
static long
await_data_mark(const Turn *turn)
{
	Assert(lifecycle_has(GATE_MARK));
	if (!turn->life.is_marked)
		return TURN_WATCH_MS;
	if (turn->life.cause == ON_MAY_REJOIN && may_rejoin_now(turn))
		rejoin_plan_make(find_rejoin_need(turn), turn->leader_id, turn->published.raft.leader_term);
	(void) transition_make(SET_OF(ON_MARKED));
	return 0;
}

/*
 * Waits until the ticker process of a node that has just lost its leadership has finished the current iteration
 * of its loop.  The ticker publishes the end of the leadership before it logs the reason, and a restart could
 * kill it in between.  The wait lasts at most a second, as the ticker may hang on a disk.
 */
static void
await_ticker(const Turn *turn)
{
	uint64		end_ns = clock_now_ns() + CLOCK_NS_PER_S;

	while (turn->published.raft.role != RAFT_LEADER &&
		   pg_atomic_read_u32(&shared_state->failover.ticker_has_led) != 0 && clock_now_ns() < end_ns)
		pg_usleep(TURN_URGENT_MS * 1000L);
}

/*
 * Ends the sessions as a shutdown does, since the restart would tell their clients of a crash.  The wait lasts at
 * most a second, as a session may hang on a disk.
 */
static void
end_sessions(void)
{
	uint64		end_ns = clock_now_ns() + CLOCK_NS_PER_S;

	for (;;)
	{
		int			remaining = sessions_signal(SESSIONS_ALL, SIGTERM);

		if (remaining <= 0 || clock_now_ns() >= end_ns)
			break;
		pg_usleep(TURN_URGENT_MS * 1000L);
	}
}

/*
 * The action of the states "restarting" and "demoting": exits with status 2, so that the postmaster restarts
 * the server as a standby.  Does not return.
 *
 * If the server is shutting down, this exits with status 1 instead.  A shutdown serves as well as a restart,
 * and may be the very reason why the node has resigned.  Status 2 would turn it into a crash, which service
 * managers report as a failure.
 */
static long
restart_as_standby(const Turn *turn)
{
	Assert(turn->life.state == SERVER_RESTARTING || turn->life.state == SERVER_DEMOTING);
	promote_await_end();
	await_ticker(turn);
	if (shutdown_is_under_way())
	{
		LIFECYCLE_SET(has_successor, true);
		switchover_at_shutdown();
		proc_exit(1);
	}
	if (turn->life.cause == ON_DEPOSED)
		dismissal_finish();
	else if (turn->life.state == SERVER_RESTARTING || turn->life.cause == ON_PRIMARY_RESTART)
		end_sessions();

	/*
	 * The restart is like a crash, in which commits with synchronous_commit
	 * off could be lost.
	 */
	if (turn->life.cause == ON_PRIMARY_RESTART)
		XLogFlush(wal_end());
	ereport(LOG,
			(errmsg("restarting this server as a standby"),
			 errdetail("%s", lifecycle_events[turn->life.cause])));
	proc_exit(2);
}

/* ----------
 * The worker's own state
 * ----------
 */

/*
 * A standby restarts to get away from an abandoned timeline only when this worker has run for this long.
 * That limits the rate of such restarts.
 */
#define LEAST_LIFE_NS			(10 * CLOCK_NS_PER_S)

/* For how long the leader's request to hurry replay stays in force, and how often replay is checked meanwhile. */
#define REPLAY_NOW_NS			CLOCK_NS_PER_S
#define REPLAY_NOW_MS			10

/* For how many heartbeat intervals the leader's request to cancel queries that hold up replay stays in force. */
#define CANCEL_HEARTBEATS		2

#define EVENT_IF(condition, event)		((condition) ? SET_OF(event) : 0)
#define EITHER(condition, event, other)	SET_OF((condition) ? (event) : (other))

static uint64 started_ns;

/* ----------
 * Progress
 * ----------
 */

/*
 * Updates the time of the last progress, in states that have a limit on the time without progress.  Progress
 * means that WAL was replayed or, in some states, received.  A streaming standby that has all of the leader's
 * WAL also counts as making progress.
 */
static void
watch_progress(Turn *turn)
{
	static uint64 former = 0;
	ServerMeasure measure = lifecycle_states[turn->life.state].measure;
	uint64		present;
	bool		lacks_nothing = false;

	if (measure == MEASURE_NONE)
		return;
	present = replay_progress();
	if (measure == MEASURE_STREAM)
	{
		XLogRecPtr	received = wal_receiver_flushed(NULL, NULL);

		present += received;
		lacks_nothing = turn->life.state == SERVER_STREAMING && turn->leader_id != RAFT_NO_NODE &&
			Max(received, GetXLogReplayRecPtr(NULL)) >= turn->published.peers[turn->leader_id].position.lsn;
	}
	if (present == former && !lacks_nothing)
		return;
	former = present;
	turn->life.progress_ns = turn->now_ns;
	LIFECYCLE_SET(progress_ns, turn->now_ns);
}

/*
 * Declares a rewind or a clone finished, if there was one, and returns true, once this server has been promoted,
 * or is consistent and confirms WAL of the leader's timeline.  Returns false until then.
 */
static bool
finish_rejoin(const Turn *turn)
{
	TimeLineID	timeline;
	bool		follows;

	(void) GetXLogReplayRecPtr(&timeline);
	follows = turn->life.state == SERVER_STREAMING && timeline == turn->published.raft.leader_term;
	if (RecoveryInProgress() && !(follows && HotStandbyActive()))
		return false;
	rejoin_plan_finish();
	return true;
}

/* ----------
 * Events
 * ----------
 */

/*
 * Advances the check of whether this standby's data is complete and the cluster's own, and returns its result as
 * an event, or no event if there is none yet.
 */
static ServerSet
observe_data(const Turn *turn)
{
	switch (data_check(&turn->published))
	{
		case DATA_UNCHECKED:
			break;
		case DATA_SOUND:
			consistency_watch();
			return SET_OF(ON_DATA_SOUND);
		case DATA_INCOMPLETE:
			return SET_OF(ON_DATA_INCOMPLETE);
		case DATA_FOREIGN:
			return SET_OF(ON_DATA_FOREIGN);
	}
	return 0;
}

/* Returns the events that hold for a standby in this iteration of the worker's loop. */
static ServerSet
observe_standby(const Turn *turn)
{
	const Lifecycle *life = &turn->life;
	bool		has_leader = turn->leader_id != RAFT_NO_NODE;
	bool		needs_rejoin = life->state == SERVER_DIVERGED || life->state == SERVER_FOREIGN;
	ServerSet	of_data = observe_data(turn);
	bool		meets_torn_record = follow_meets_torn_record(turn);

	return of_data |
		EITHER(turn->published.raft.promote_to != 0, ON_ELECTED, ON_NOT_ELECTED) |
		EITHER(has_leader, ON_LEADER, ON_NO_LEADER) |
		EITHER(follow_is_confirming(turn), ON_CONFIRMING, ON_NOT_CONFIRMING) |
		EITHER(life->receiver.rejoin_need != REJOIN_NOT_NEEDED, ON_DIVERGED, ON_NOT_DIVERGED) |
		EVENT_IF(needs_rejoin && may_rejoin_now(turn), ON_MAY_REJOIN) |
		EVENT_IF(life->restart_request == ON_STANDBY_RESTART, ON_STANDBY_RESTART) |
		EVENT_IF(meets_torn_record, ON_TORN_RECORD) |
		EVENT_IF(has_leader && life->receiver.awaits_abandoned &&
				 turn->now_ns - started_ns >= LEAST_LIFE_NS, ON_ABANDONED_TIMELINE) |
		EVENT_IF(lifecycle_is_overdue(life->state, turn->now_ns - life->progress_ns), ON_NO_PROGRESS);
}

/*
 * Returns the event ON_DEPOSED if this primary no longer leads.
 *
 * The event is delayed by one second if another node has forced a new cluster (as with "recover"), and so has given
 * this one up.  The primary has no lease any more then, but its ticker process has yet to inform the other nodes, and
 * a restart would make them elect a successor instead.
 */
static ServerSet
observe_deposition(const Turn *turn)
{
	static uint64 until_ns = 0;
	const RaftMembership *membership;

	if (!turn->published.raft.must_stop)
		return 0;
	membership = &members_current()->membership;
	if (until_ns == 0 && membership_is_given_up(membership) && membership->stamp.author != guc_node_id)
		until_ns = turn->now_ns + CLOCK_NS_PER_S;
	return EVENT_IF(turn->now_ns >= until_ns, ON_DEPOSED);
}

/*
 * Returns the set of events that hold in this iteration of the worker's loop, from which the table of
 * transitions chooses the server's next state.
 */
static ServerSet
observe_events(const Turn *turn)
{
	ServerSet	events = EVENT_IF(turn->granted_timeline != 0, ON_GRANTED) | observe_deposition(turn) |
	EVENT_IF(standby_limits_need_restart(), ON_LOW_SETTING) |
	EVENT_IF(turn->life.has_start_failed, ON_FAILED_START);

	/*
	 * While a request for promotion is pending, report no further events,
	 * since the ticker, the process that runs Raft, may be granting it at
	 * this moment.
	 */
	if (turn->life.asked_timeline != 0)
		return events;
	if (!RecoveryInProgress())
		return events | EVENT_IF(turn->life.restart_request == ON_PRIMARY_RESTART, ON_PRIMARY_RESTART) |
			EITHER(GetWALInsertionTimeLine() == turn->granted_timeline, ON_PROMOTED, ON_FOREIGN_PROMOTION) |
			EITHER(lease_cell_valid_term(&shared_state->lease, NULL) != 0, ON_LEASE, ON_NO_LEASE);
	if (events != 0 || turn->life.state == SERVER_MARKING || lifecycle_states[turn->life.state].is_final)
		return events;
	return observe_standby(turn);
}

/* ----------
 * Actions
 * ----------
 */

/* Returns whether a request that was made at "asked_ns", or never if that is 0, is at most "duration_ns" old. */
static bool
is_request_in_force(const Turn *turn, uint64 asked_ns, uint64 duration_ns)
{
	return asked_ns != 0 && clock_elapsed_ns(asked_ns, turn->now_ns) <= duration_ns;
}

/*
 * The action of a standby that follows a leader, or waits for one.  Besides keeping the walreceiver on the
 * leader, it removes what holds up replay if the leader has asked for that, for a switchover or for
 * pg_leader.max_replay_lag.
 */
static long
follow_and_hurry_replay(const Turn *turn)
{
	long		wait_ms = follow_leader(turn);

	if (is_request_in_force(turn, turn->life.replay_now_ns, REPLAY_NOW_NS))
		replay_unblock();
	else if (is_request_in_force(turn, turn->life.cancel_asked_ns,
								 CANCEL_HEARTBEATS * turn->published.raft.timings.heartbeat_interval_ns))
		replay_cancel_holders();
	else
		return wait_ms;
	return Min(wait_ms, REPLAY_NOW_MS);
}

/*
 * Runs the action of the present state, and returns the milliseconds until the next iteration of the worker's
 * loop.
 */
static long
run_state_action(const Turn *turn)
{
	switch (turn->life.state)
	{
		case SERVER_RECOVERING:
			return follow_recovery(turn);
		case SERVER_AWAITING_LEADER:
		case SERVER_CATCHING_UP:
		case SERVER_STREAMING:
		case SERVER_DIVERGED:
			return follow_and_hurry_replay(turn);
		case SERVER_MARKING:
			return await_data_mark(turn);
		case SERVER_RESTARTING:
		case SERVER_DEMOTING:
			return restart_as_standby(turn);
		case SERVER_DRAINING:
			return promote_drain(turn);
		case SERVER_PROMOTING:
			return promote_request(turn);
		case SERVER_AWAITING_QUORUM:
			return promote_open(turn);
		case SERVER_PRIMARY:
		case SERVER_READ_ONLY:
			return switchover_prepare(turn);
		case SERVER_SWITCHOVER:
			return switchover_close(turn);
		case SERVER_FOREIGN:
			break;

			/*
			 * These states have no action.  They belong to the postmaster, or
			 * are entered and left within another action.
			 */
		case SERVER_STARTING:
		case SERVER_REWINDING:
		case SERVER_CLONING:
		case SERVER_HANDED_OVER:
		case SERVER_STOPPING:
		case SERVER_STOPPED:
			elog(ERROR, "unexpected server state \"%s\"", lifecycle_states[turn->life.state].name);
	}
	return TURN_WATCH_MS;
}

/* ----------
 * The loop
 * ----------
 */

/*
 * Copies into *turn the shared state that one iteration of the worker's loop works with.  Returns false if the
 * state that the ticker, the process that runs Raft, publishes is not available.
 *
 * The request for promotion has to be read before the granted timeline.  The ticker grants a promotion before it
 * clears the request, so in this order a request that is seen as cleared cannot hide a grant.
 */
static bool
begin_turn(Turn *turn)
{
	turn->life = lifecycle_read();
	turn->granted_timeline = pg_atomic_read_u64(&shared_state->failover.granted_timeline);
	turn->now_ns = clock_now_ns();
	pg_atomic_write_u64(&shared_state->failover.turned_ns, turn->now_ns);
	if (!shared_state_read(&turn->published))
		return false;
	turn->leader_id = turn->published.raft.leader_id;
	if (turn->leader_id == guc_node_id)
		turn->leader_id = RAFT_NO_NODE;
	return true;
}

/*
 * Observes the events, and either makes a transition or runs the action of the present state.  Returns the
 * milliseconds until the next call, which is 0 after a transition.
 */
static long
take_turn(Turn *turn)
{
	ServerSet	events;
	long		wait_ms;

	/*
	 * Without the Raft state that the ticker process publishes, only a
	 * restart is possible.  That must still work, because the very reason why
	 * a start has failed may be that no ticker could run.
	 */
	if (!begin_turn(turn))
	{
		if (turn->life.state == SERVER_RESTARTING)
			return run_state_action(turn);
		return transition_make(EVENT_IF(turn->life.has_start_failed, ON_FAILED_START)) ? 0 : TURN_IDLE_MS;
	}
	watch_progress(turn);
	events = observe_events(turn);
	if (transition_make(events))
	{
		if (lifecycle_read().cause == ON_NO_PROGRESS)
			follow_end_receiver();
		if (turn->life.state == SERVER_PROMOTING)
			LIFECYCLE_SET(promotion_ns, clock_elapsed_ns(turn->life.since_ns, turn->now_ns));
		return 0;
	}
	data_check_record_progress(&turn->published);
	server_list_record(&turn->published);
	follow_forget_failure(turn);
	wait_ms = run_state_action(turn);
	if (finish_rejoin(turn))
		return wait_ms;
	return turn->life.state == SERVER_STREAMING ? Min(wait_ms, TURN_WATCH_MS) : wait_ms;
}

static long
sooner(long one_ms, long other_ms)
{
	return Min(one_ms, other_ms);
}

/* The main function of the failover worker. */
void
pg_leader_failover_main(Datum main_arg)
{
	Turn	   *turn;
	PublishedState *latest;

	worker_begin(WORKER_FAILOVER);
	MemoryContextSwitchTo(AllocSetContextCreate(TopMemoryContext,
												"pg_leader failover worker's turn",
												ALLOCSET_DEFAULT_SIZES));
	turn = MemoryContextAllocZero(TopMemoryContext, sizeof(*turn));
	started_ns = clock_now_ns();
	(void) transition_make(SET_OF(ON_WORKER_START));
	while (!ShutdownRequestPending)
	{
		long		wait_ms;

		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}

		wal_digest_serve();
		wait_ms = take_turn(turn);
		switchover_observe_successor(&turn->published);

		/*
		 * Do the periodic work of the other features only if the server's
		 * state machine has nothing to do at once, so that it never delays a
		 * transition.
		 */
		if (wait_ms > 0)
		{
			wait_ms = sooner(wait_ms, archive_watch());
			wait_ms = sooner(wait_ms, change_store_watch());
			wait_ms = sooner(wait_ms, slots_watch());
			wait_ms = sooner(wait_ms, slot_wal_watch(turn));
			wait_ms = sooner(wait_ms, wal_retention_watch());
			wait_ms = sooner(wait_ms, peer_login_watch());
			wait_ms = sooner(wait_ms, compare_watch());
			wait_ms = sooner(wait_ms, config_sync_watch(turn));
			wait_ms = sooner(wait_ms, listen_watch(turn));
			wait_ms = sooner(wait_ms, assessment_watch(turn));
			wait_ms = sooner(wait_ms, renewal_watch(turn));
			tablespace_place_watch();
			rejoin_watch(turn);
			rejoin_room_watch(turn);
			if (turn->life.state == SERVER_PRIMARY || turn->life.state == SERVER_STREAMING)
				wal_forks_trim();
		}
		MemoryContextReset(CurrentMemoryContext);
		if (WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_POSTMASTER_DEATH,
					  wait_ms, PG_WAIT_EXTENSION) & WL_POSTMASTER_DEATH)
			proc_exit(1);
		ResetLatch(MyLatch);
	}

	/*
	 * A command may have changed roles, or paused failover, since the last
	 * turn.
	 */
	latest = palloc(sizeof(*latest));
	switchover_observe_successor(shared_state_read(latest) ? latest : &turn->published);
	switchover_at_shutdown();
	data_check_record_progress(&turn->published);

	/*
	 * Exit with status 1, because after status 0 the postmaster would not
	 * start another failover worker.
	 */
	proc_exit(1);
}
