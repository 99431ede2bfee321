/*-------------------------------------------------------------------------
 *
 * failover_worker.c
 *		Makes this server what the election wants it to be: the primary, or a
 *		standby that follows it.
 *
 * Runs in the failover worker.  The core decides, in the ticker; this process
 * carries it out, as that takes time, and some of it a restart.  It keeps nothing
 * that its successor would need: what has been done is seen from shared memory.
 *
 *	to be promoted	receive nothing more -> replay all -> reserve the numbers
 *					between -> ask the ticker -> ask the server -> note the
 *					timeline -> await the first commit -> open
 *	to follow		have the walreceiver connect to the leader
 *	to stop			end with status 2: PostgreSQL then ends all sessions and
 *					starts anew, which startup.c makes a standby's start
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "clock.h"
#include "compat.h"
#include "config.h"
#include "failover/origin.h"
#include "failover/position.h"
#include "failover/postmaster/rejoin.h"
#include "failover/timelines.h"
#include "failover/walsenders.h"
#include "failover/worker/archive.h"
#include "failover/worker/data_check.h"
#include "failover/worker/switchover.h"
#include "failover/worker/wal_digest.h"
#include "failover/worker/wal_tail.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/bgwriter.h"
#include "postmaster/interrupt.h"
#include "process/worker.h"
#include "replication/walreceiver.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "storage/procsignal.h"
#include "utils/guc.h"
#include "utils/memutils.h"

/* While something is under way that nobody tells of, look this often. */
#define LOOK_INTERVAL_MS		1

/* Ask the server for promotion again, if it has not taken notice. */
#define ASK_INTERVAL_NS			(200 * CLOCK_NS_PER_MS)

/*
 * PostgreSQL waits for wal_retrieve_retry_interval before it looks for another
 * source of WAL.  So long after a change of leader it is woken instead; later,
 * whatever keeps it from following will not pass that fast.
 */
#define HURRY_NS				(2 * CLOCK_NS_PER_S)
#define HURRY_INTERVAL_MS		5

/* A walreceiver that has a stream hears within that time that it is to leave. */
#define DEAF_NS					(100 * CLOCK_NS_PER_MS)

/* So long a standby may go on receiving what it does not confirm. */
#define NOBODYS_NS				(3 * CLOCK_NS_PER_S)

/* So long a standby may be without a walreceiver before that is a problem. */
#define NO_RECEIVER_NS			(3 * CLOCK_NS_PER_S)

/* If replay has not gone on for so long, a query holds it up. */
#define CONFLICT_NS				(50 * CLOCK_NS_PER_MS)

/* A new primary whose first record nobody has confirmed for so long is alone. */
#define ALONE_NS				(1 * CLOCK_NS_PER_S)

/*
 * A standby does not restart more often than that to find the way to its leader.  It
 * may lose it again, if the archive has the history of a dead end and not yet that
 * of the leader's timeline.
 */
#define LEAST_LIFE_NS			(10 * CLOCK_NS_PER_S)

/* A restart waits so long for a promotion that is under way. */
#define PROMOTION_WAIT_NS		(10 * CLOCK_NS_PER_S)

/* A primary records its progress, and an unchecked standby looks, this often. */
#define PROGRESS_INTERVAL_MS	100

/* Otherwise. */
#define IDLE_INTERVAL_MS		1000

static uint64 started_at_ns;
static uint64 asked_at_ns;		/* the server for promotion; 0: never */
static XLogRecPtr own_lsn;		/* end of the first record of the own timeline */
static uint64 own_since_ns;
static bool is_noted_on_disk;	/* or is about to be, by a checkpoint */
static int32 followed_leader = RAFT_NO_NODE;
static uint64 followed_since_ns;

/* ----------
 * The walreceiver
 * ----------
 */

static pid_t
receiver_pid(void)
{
	pid_t		pid;

	SpinLockAcquire(&WalRcv->mutex);
	pid = WalRcv->pid;
	SpinLockRelease(&WalRcv->mutex);
	return pid;
}

/* Is it there, but without a stream, until the startup process wants one? */
static bool
has_no_stream(void)
{
	WalRcvState state;

	SpinLockAcquire(&WalRcv->mutex);
	state = WalRcv->walRcvState;
	SpinLockRelease(&WalRcv->mutex);
	return state == WALRCV_WAITING;
}

/* It ends by itself, or does not run: both are over soon. */
static void
end_receiver(void)
{
	pid_t		pid = receiver_pid();

	if (pid != 0)
		(void) kill(pid, SIGTERM);
}

/*
 * A query that needs what replay is about to remove may hold it up for
 * max_standby_streaming_delay.  Nobody waits for that now: if replay stands still,
 * queries are told that they conflict, as PostgreSQL would tell them later.
 */
static void
end_conflicts(void)
{
	static XLogRecPtr replayed = InvalidXLogRecPtr;
	static uint64 still_since_ns = 0;
	uint64		now_ns = clock_now_ns();

	if (GetXLogReplayRecPtr(NULL) != replayed || still_since_ns == 0)
	{
		replayed = GetXLogReplayRecPtr(NULL);
		still_since_ns = now_ns;
	}
	if (now_ns - still_since_ns < CONFLICT_NS ||
		replayed >= GetWalRcvFlushRecPtr(NULL, NULL))
		return;
	still_since_ns = now_ns;
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const PGPROC *process = &ProcGlobal->allProcs[i];

		if (process->pid != 0 && TransactionIdIsValid(process->xmin))
			(void) SendProcSignal(process->pid, PROCSIG_RECOVERY_CONFLICT_SNAPSHOT, -1);
	}
}

/*
 * The startup process asks for another stream when it has replayed all that came,
 * which it does not while an operator has paused it.
 */
static void
hurry_replay(void)
{
	end_conflicts();
	if (GetRecoveryPauseState() != RECOVERY_NOT_PAUSED)
	{
		SetRecoveryPause(false);
		ereport(LOG,
				(errmsg("resuming replay, which was paused"),
				 errdetail("This server has to follow another leader, or to lead.")));
	}
	WakeupRecovery();
}

/*
 * No WAL comes any more, and replay has gone as far as it can.  False: not yet.
 */
static bool
has_stopped_receiving(void)
{
	FailoverState *failover = &shared_state->failover;
	pid_t		pid;

	/* A full barrier: see await_source(). */
	(void) pg_atomic_exchange_u32(&failover->is_held, 1);
	pid = receiver_pid();
	if (pid != 0 && (pid_t) pg_atomic_read_u32(&failover->idle_receiver) == pid)
		return true;
	end_receiver();
	hurry_replay();
	return pid == 0 && GetXLogReplayRecPtr(NULL) >= GetWalRcvFlushRecPtr(NULL, NULL);
}

/* ----------
 * Promotion
 * ----------
 */

/*
 * The mark makes the node resign, and go on voting by what it had received.  After
 * a restart it streams the damaged part again, which clears the mark.
 */
static void
decline_promotion(const char *damage)
{
	FailoverState *failover = &shared_state->failover;

	ereport(WARNING,
			(errcode(ERRCODE_DATA_CORRUPTED),
			 errmsg("node %d is not promoted because its WAL is damaged", config_node_id),
			 errdetail("%s", damage),
			 errhint("The node fetches this WAL again from the next primary.  Check its storage.")));
	pg_atomic_write_u32(&failover->is_wal_damaged, 1);
}

/* Returns when to look again. */
static long
prepare_promotion(uint64 timeline)
{
	FailoverState *failover = &shared_state->failover;
	TimeLineID	present;
	char	   *damage;
	bool		has_stopped;
	WalTail		tail;

	if (pg_atomic_read_u64(&failover->asked_timeline) != 0)
		return LOOK_INTERVAL_MS;

	/*
	 * In any case: at a damaged record recovery keeps replacing the
	 * walreceiver.
	 */
	has_stopped = has_stopped_receiving();
	tail = wal_tail_examine(&damage);
	if (tail == WAL_TAIL_DAMAGED)
		decline_promotion(damage);
	if (!has_stopped || tail != WAL_TAIL_EMPTY)
		return LOOK_INTERVAL_MS;
	(void) GetXLogReplayRecPtr(&present);
	(void) timelines_reserve(present, (TimeLineID) timeline);
	pg_atomic_write_u64(&failover->asked_timeline, timeline);
	shared_state_wake_ticker();
	return LOOK_INTERVAL_MS;
}

/* As pg_promote() does. */
static void
ask_server(void)
{
	FILE	   *file = AllocateFile(PROMOTE_SIGNAL_FILE, "w");

	if (file == NULL || FreeFile(file) != 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", PROMOTE_SIGNAL_FILE)));
	(void) kill(PostmasterPid, SIGUSR1);
}

static long
promote(uint64 granted_timeline)
{
	uint64		now_ns = clock_now_ns();

	if (asked_at_ns == 0)
		origin_grant((TimeLineID) granted_timeline);
	if (asked_at_ns == 0 || now_ns - asked_at_ns > ASK_INTERVAL_NS)
	{
		asked_at_ns = now_ns;
		ask_server();
	}
	WakeupRecovery();
	return LOOK_INTERVAL_MS;
}

/* ----------
 * Primaries
 * ----------
 */

/*
 * A postmaster that sees the startup process succeed forgets a crash that it is
 * handling, and goes on with half of its processes gone.  It starts the WAL writer
 * when it has seen that.
 */
static void
await_end_of_promotion(void)
{
	uint64		deadline_ns = clock_now_ns() + PROMOTION_WAIT_NS;

	if (RecoveryInProgress() && asked_at_ns == 0 && !PromoteIsTriggered())
		return;
	while (!compat_has_wal_writer() && !ShutdownRequestPending && clock_now_ns() < deadline_ns)
	{
		WakeupRecovery();
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
						 LOOK_INTERVAL_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
}

/*
 * PostgreSQL ends all sessions, and starts recovery: as a standby's, and with no
 * memory of what was acknowledged.
 *
 * A shutdown does as much, and may be the very reason why the node has resigned.
 * Status 2 would make a crash of it, which service managers report as a failure.
 */
static void
stop_server(const char *reason)
{
	await_end_of_promotion();
	if (shutdown_is_under_way())
	{
		pg_atomic_write_u32(&shared_state->failover.has_successor, 1);
		origin_note_shutdown();
		shutdown_close_primary();
		proc_exit(0);
	}
	ereport(LOG,
			(errmsg("restarting this server as a standby"),
			 errdetail("%s", reason)));
	proc_exit(2);
}

static bool
is_committed(XLogRecPtr lsn)
{
	return walsenders_committed() >= lsn || !config_commit_quorum;
}

/* pg_rewind takes this server's timeline from its last checkpoint. */
static void
note_timeline_on_disk(void)
{
	if (!is_noted_on_disk)
		RequestCheckpoint(CHECKPOINT_IMMEDIATE | CHECKPOINT_FORCE);
	is_noted_on_disk = true;
}

/* Let clients in once the first record of this leadership is committed. */
static long
open_database(uint64 granted_timeline)
{
	FailoverState *failover = &shared_state->failover;
	TimeLineID	timeline = GetWALInsertionTimeLine();

	if (pg_atomic_read_u32(&failover->is_open) != 0)
		return switchover_carry_out() ? LOOK_INTERVAL_MS : PROGRESS_INTERVAL_MS;
	if (timeline != granted_timeline)
		stop_server(psprintf("It was promoted to timeline %u, and not by pg_leader.",
							 timeline));
	if (own_lsn == InvalidXLogRecPtr)
	{
		own_lsn = GetFlushRecPtr(NULL);
		own_since_ns = clock_now_ns();
		timelines_join(timeline);
		timelines_complete();
	}
	if (!is_committed(own_lsn))
	{
		/* Perhaps the one that could confirm it has to be rewound first. */
		if (clock_now_ns() - own_since_ns > ALONE_NS)
			note_timeline_on_disk();
		return LOOK_INTERVAL_MS;
	}
	pg_atomic_write_u32(&failover->is_open, 1);
	shared_state_wake_ticker();
	ConditionVariableBroadcast(&shared_state->changed);
	ereport(LOG,
			(errmsg("node %d is the primary of term %u and takes writes",
					config_node_id, timeline)));
	is_noted_on_disk = false;
	note_timeline_on_disk();
	return PROGRESS_INTERVAL_MS;
}

/* See stay_standby() in startup.c. */
static void
note_successor(void)
{
	bool		has_successor = false;

	if (RecoveryInProgress())
		return;
	for (int i = 0; i < config_peers.count && !has_successor; i++)
		has_successor = walsenders_flushed_by(i) != InvalidXLogRecPtr;
	pg_atomic_write_u32(&shared_state->failover.has_successor, has_successor);
}

/* ----------
 * Standbys
 * ----------
 */

/*
 * While a standby confirms nothing, the server at the other end cannot stop: it
 * waits for that.  So a stream of nobody's goes.
 */
static void
leave_former_leader(pid_t receiver, uint64 following, uint64 now_ns)
{
	static uint64 since_ns = 0;

	if (receiver == 0 || FOLLOWING_PID(following) != receiver ||
		failover_state_allegiance(&shared_state->failover).term != 0)
		since_ns = now_ns;
	else if (now_ns - since_ns > NOBODYS_NS)
		end_receiver();
}

/*
 * There is somebody to follow.  PostgreSQL starts one receiver after the other if
 * they fail, as on a full disk, and only its log says why.
 */
static void
watch_receiver(pid_t receiver, int32 leader, uint64 now_ns)
{
	static uint64 seen_ns = 0;
	FailoverState *failover = &shared_state->failover;

	if (receiver != 0 || seen_ns == 0)
		seen_ns = now_ns;
	if (receiver != 0)
		return;
	if (PrimaryConnInfo[0] == '\0')
	{
		failover_state_tell_problem(failover, "It follows nobody while primary_conninfo is empty: remove the setting.");
		return;
	}

	/* Before the first one it recovers by itself. */
	if (GetWalRcvFlushRecPtr(NULL, NULL) != InvalidXLogRecPtr && now_ns - seen_ns > NO_RECEIVER_NS)
		failover_state_tell_problem(failover,
									psprintf("It receives no WAL from node %d: the server log says why.", leader));
}

/* Ask the ticker to mark the data; true once the mark is durable. */
static bool
mark_data(void)
{
	uint32		state = MARK_NOT_WANTED;

	(void) pg_atomic_compare_exchange_u32(&shared_state->failover.mark, &state, MARK_WANTED);
	shared_state_wake_ticker();
	return state == MARK_DONE;
}

/*
 * The data cannot follow: the next life of the server replaces it.  Returns whether
 * that is under way.
 */
static bool
begin_rejoin(const RaftView *view, RejoinNeed need)
{
	if (need == REJOIN_NOT_NEEDED || view->leader_id == RAFT_NO_NODE ||
		view->leader_id == config_node_id || !rejoin_may_begin(view->leader_term))
		return false;
	if (mark_data())
	{
		rejoin_plan(need, view->leader_id, view->leader_term);
		stop_server("Its data has to become that of its leader.");
	}
	return true;
}

/* A base backup would fail if its source were promoted meanwhile. */
static long
replace_foreign_data(const PublishedState *published)
{
	const RaftView *view = &published->raft;

	if (view->leader_id != RAFT_NO_NODE &&
		published->peers[view->leader_id].position.timeline == view->leader_term &&
		begin_rejoin(view, REJOIN_FOREIGN))
		return LOOK_INTERVAL_MS;
	return PROGRESS_INTERVAL_MS;
}

/*
 * A connection does not show that a rejoin has worked.  Replay has to be on the
 * leader's timeline, and consistent.
 */
static void
finish_rejoin(const RaftView *view)
{
	TimeLineID	timeline;

	(void) GetXLogReplayRecPtr(&timeline);
	if (!RecoveryInProgress() || (HotStandbyActive() && timeline == view->leader_term))
		rejoin_report();
}

/*
 * See start_at_fork() in stream.c.  The files of the new timeline survive a restart
 * once it is joined.  After a rewind it is joined before any of it has arrived.  A
 * node that has been elected cannot wait for either.
 */
static void
leave_torn_record(const RaftView *view)
{
	TimeLineID	missed = pg_atomic_read_u32(&shared_state->failover.missed_timeline);
	TimeLineID	replayed;
	TimeLineID	received;
	XLogRecPtr	position;

	(void) position_received(&position, &received);
	(void) GetXLogReplayRecPtr(&replayed);
	if (replayed < missed &&
		((received >= missed && timelines_joined() >= missed) || view->promote_to != 0))
		stop_server("Its recovery waits for the rest of a record that the former primary did not finish.");
}

/* See report_dead_end() in stream.c. */
static void
leave_dead_end(void)
{
	if (pg_atomic_read_u32(&shared_state->failover.is_astray) != 0 &&
		clock_now_ns() - started_at_ns >= LEAST_LIFE_NS)
		stop_server("Its recovery waits for a timeline that no leader continues.");
}

/*
 * The receiver has chosen a former leader, and is told to choose again.  If it does
 * not hear that, as it may be connecting to a dead host, it is replaced.
 */
static void
have_receiver_leave(uint64 following, uint64 waited_ns)
{
	if (waited_ns > DEAF_NS)
		end_receiver();
	else
	{
		pg_atomic_write_u64(&shared_state->failover.leaving, following);
		WalRcvForceReply();
	}
}

/* A receiver that has not chosen yet chooses the present leader. */
static long
follow(int32 leader)
{
	FailoverState *failover = &shared_state->failover;
	uint64		following = pg_atomic_read_u64(&failover->following);
	uint64		now_ns = clock_now_ns();
	pid_t		pid = receiver_pid();

	if (pg_atomic_exchange_u32(&failover->is_held, 0) != 0)
		ConditionVariableBroadcast(&shared_state->changed);
	if (leader == RAFT_NO_NODE || leader == config_node_id)
	{
		leave_former_leader(pid, following, now_ns);
		return IDLE_INTERVAL_MS;
	}
	if (leader != followed_leader)
	{
		followed_leader = leader;
		followed_since_ns = now_ns;
	}
	leave_dead_end();
	watch_receiver(pid, leader, now_ns);
	if (now_ns - followed_since_ns > HURRY_NS)
		return IDLE_INTERVAL_MS;
	if (pid == 0 || has_no_stream())
		hurry_replay();
	else if (FOLLOWING_PID(following) == pid && FOLLOWING_NODE(following) != leader)
		have_receiver_leave(following, now_ns - followed_since_ns);
	return HURRY_INTERVAL_MS;
}

/* ----------
 * The loop
 * ----------
 */

/* Do the next thing that is to be done; returns when to look again, in ms. */
static long
act(const PublishedState *published)
{
	FailoverState *failover = &shared_state->failover;
	const RaftView *view = &published->raft;
	uint64		granted = pg_atomic_read_u64(&failover->granted_timeline);
	DataVerdict verdict;
	long		wait_ms;

	data_check_record_progress(published);
	finish_rejoin(view);
	if (view->must_stop)
		stop_server("It does not lead the cluster any more.");
	if (!RecoveryInProgress())
		return open_database(granted);
	if (granted != 0)
		return promote(granted);
	verdict = data_check(published);
	if (verdict == DATA_FOREIGN)
		return replace_foreign_data(published);
	if (verdict == DATA_INCOMPLETE || pg_atomic_read_u32(&failover->is_wal_damaged) != 0)
	{
		if (mark_data())
			stop_server("It has to fetch damaged or missing WAL again.");
		return LOOK_INTERVAL_MS;
	}
	leave_torn_record(view);
	if (view->promote_to != 0)
		return prepare_promotion(view->promote_to);
	if (begin_rejoin(view, (RejoinNeed) pg_atomic_read_u32(&failover->rejoin_need)))
		return LOOK_INTERVAL_MS;

	/* Once it has asked for a mark, the node confirms nothing in this life. */
	if (pg_atomic_read_u32(&failover->mark) == MARK_DONE)
		stop_server("The rejoin that it had prepared for cannot begin.");
	wait_ms = follow(view->leader_id);
	return verdict == DATA_UNCHECKED ? Min(wait_ms, PROGRESS_INTERVAL_MS) : wait_ms;
}

void
pg_leader_failover_main(Datum main_arg)
{
	PublishedState *published;

	worker_begin(WORKER_FAILOVER);
	MemoryContextSwitchTo(AllocSetContextCreate(TopMemoryContext,
												"pg_leader failover worker's turn",
												ALLOCSET_DEFAULT_SIZES));
	published = MemoryContextAllocZero(TopMemoryContext, sizeof(*published));
	started_at_ns = clock_now_ns();
	while (!ShutdownRequestPending)
	{
		long		wait_ms = IDLE_INTERVAL_MS;
		long		archive_wait_ms;

		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}

		/*
		 * Before the look, or a change between look and sleep would be
		 * missed.
		 */
		ConditionVariablePrepareToSleep(&shared_state->changed);
		wal_digest_serve();
		if (shared_state_read(published))
			wait_ms = act(published);
		note_successor();
		archive_wait_ms = archive_watch();
		MemoryContextReset(CurrentMemoryContext);
		if (WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_POSTMASTER_DEATH,
					  Min(wait_ms, archive_wait_ms), PG_WAIT_EXTENSION) & WL_POSTMASTER_DEATH)
			proc_exit(1);
		ResetLatch(MyLatch);
	}
	note_successor();
	origin_note_shutdown();
	shutdown_close_primary();
	data_check_record_progress(published);
	proc_exit(0);
}
