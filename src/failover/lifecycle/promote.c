/*-------------------------------------------------------------------------
 *
 * promote.c
 *		The actions by which an elected standby becomes the primary.
 *
 * Runs in the failover worker; await_summarizer() and choose_parent(), in the startup process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "failover/data/origin.h"
#include "failover/fit/assessment.h"
#include "failover/fit/collations.h"
#include "failover/guard/standby_limits.h"
#include "failover/guard/standby_signal.h"
#include "failover/lifecycle/follow.h"
#include "failover/lifecycle/primary_changes.h"
#include "failover/lifecycle/promote.h"
#include "failover/replay/conflicts.h"
#include "failover/replay/replay.h"
#include "failover/server/transition.h"
#include "failover/server/walsenders.h"
#include "failover/slots/slot_copies.h"
#include "failover/slots/slots.h"
#include "failover/vacuum/renewal.h"
#include "failover/wal/position.h"
#include "failover/wal/progress.h"
#include "failover/wal/spare_segment.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_forks.h"
#include "failover/wal/wal_scan.h"
#include "failover/wal/wal_tail.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/process_table.h"
#include "internals/redo_hook.h"
#include "internals/summarizer.h"
#include "internals/wal_receiver.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "postmaster/bgwriter.h"
#include "postmaster/interrupt.h"
#include "storage/latch.h"
#include "storage/standby.h"
#include "utils/fmgrprotos.h"

/* The request for promotion is repeated at this interval, in case PostgreSQL has not noticed it. */
#define REQUEST_INTERVAL_NS		(200 * CLOCK_NS_PER_MS)

/*
 * If no quorum has confirmed a new primary's first record after this time, the primary assumes that a standby
 * has to be rewound first.
 */
#define ALONE_NS				(1 * CLOCK_NS_PER_S)

/* After this time without a quorum, a new primary no longer lets its clients wait. */
#define STRANDED_NS				(10 * CLOCK_NS_PER_S)

/* How long a restart waits for a promotion that is under way. */
#define PROMOTION_WAIT_NS		(10 * CLOCK_NS_PER_S)

/*
 * How long a promotion waits for a WAL summarizer that makes no progress.  The summarizer tries again 10 s
 * after an error, and this gives it that one chance.
 */
#define SUMMARIZER_STALL_NS		(12 * CLOCK_NS_PER_S)

/* When PostgreSQL was last asked for promotion; 0: never. */
static uint64 requested_ns = 0;

/*
 * Ends the walreceiver and hurries replay.  Returns true once no more WAL can arrive, and replay has gone as far
 * as it can.
 *
 * An idle walreceiver, one that is still waiting for a leader, may stay.  It ceases to be idle only under the
 * lock of the shared state, and only while the flag GATE_RECEIVE is set, which it is not during a promotion.
 */
static bool
stop_receiving(const Turn *turn)
{
	pid_t		pid = position_receiver_pid();

	Assert(!lifecycle_has(GATE_RECEIVE));
	if (pid != 0 && turn->life.receiver.idle_pid == pid)
		return true;
	follow_end_receiver();
	replay_unblock();
	WakeupRecovery();
	return pid == 0 && GetXLogReplayRecPtr(NULL) >= wal_receiver_flushed(NULL, NULL);
}

/*
 * Gives up the promotion because this server's WAL is damaged, and has the data marked as incomplete in the
 * node's state file.  The mark makes the node resign, and go on voting by the position that it had received.
 * After a restart the node streams the damaged part again, which clears the mark.
 */
static void
decline_promotion(const char *damage)
{
	ereport(WARNING,
			(errcode(ERRCODE_DATA_CORRUPTED),
			 errmsg("node %d is not promoted because its WAL is damaged", guc_node_id),
			 errdetail("%s", damage),
			 errhint("The node fetches this WAL again from the next primary.  Check its storage.")));
	(void) transition_make(SET_OF(ON_DATA_INCOMPLETE));
}

long
promote_drain(const Turn *turn)
{
	uint64		timeline = turn->published.raft.promote_to;
	TimeLineID	present;
	char	   *damage;
	bool		has_stopped;
	WalTail		tail;

	Assert(shared_state_worker_pid(WORKER_FAILOVER) == MyProcPid);
	Assert(turn->life.state == SERVER_DRAINING);
	if (turn->life.asked_timeline != 0)
		return TURN_URGENT_MS;

	/*
	 * Examine the remaining WAL even if receiving has not stopped.  At a
	 * damaged record it never would, because recovery keeps starting new
	 * walreceivers.  The tail is empty when no whole record is left to
	 * replay, so the new timeline forks after every commit that this node
	 * has.
	 */
	has_stopped = stop_receiving(turn);
	tail = wal_tail_examine(&damage);
	if (tail == WAL_TAIL_DAMAGED)
		decline_promotion(damage);
	if (!has_stopped || tail != WAL_TAIL_EMPTY)
		return TURN_URGENT_MS;
	if (!assessment_allows_promotion(turn))
		return TURN_WATCH_MS;
	slots_settle();
	(void) GetXLogReplayRecPtr(&present);
	(void) timelines_reserve(present, (TimeLineID) timeline);
	LIFECYCLE_SET(asked_timeline, timeline);
	shared_state_wake_ticker();
	return TURN_URGENT_MS;
}

/*
 * Asks for a promotion by calling pg_promote(), without waiting for its end.  That function raises an error when
 * recovery is over, so it is not called once the startup process has accepted a request.
 */
static void
signal_promotion(void)
{
	if (!PromoteIsTriggered())
		(void) DirectFunctionCall2(pg_promote, BoolGetDatum(false), Int32GetDatum(1));
}

/*
 * Provides the new timeline's next WAL segment from a spare file that was written in advance, if the promotion
 * would otherwise have to create it.  PostgreSQL does that before a promotion ends if three quarters of the last
 * segment are used.  If the promotion does not happen, timelines_clean() removes the file.
 */
static void
provide_next_segment(TimeLineID timeline)
{
	XLogRecPtr	end = GetXLogReplayRecPtr(NULL);

	if ((end - 1) % wal_segment_size >= wal_segment_size / 4 * 3)
		spare_segment_install(timeline, (end - 1) / wal_segment_size + 1);
}

long
promote_request(const Turn *turn)
{
	Assert(turn->life.state == SERVER_PROMOTING && turn->granted_timeline != 0);
	if (requested_ns == 0)
	{
		collations_adopt(turn->published.raft.cluster_id);
		standby_signal_begin_promotion();
		origin_grant((TimeLineID) turn->granted_timeline);
		provide_next_segment((TimeLineID) turn->granted_timeline);
		slot_copies_invalidate_namesakes();
	}
	if (requested_ns == 0 || turn->now_ns - requested_ns > REQUEST_INTERVAL_NS)
	{
		requested_ns = turn->now_ns;
		signal_promotion();
	}
	replay_unblock();
	replay_wake();
	return TURN_URGENT_MS;
}

/*
 * Waits at the end of recovery until the WAL summarizer has caught up, and goes on without it if it is stuck.
 *
 * With an archive, PostgreSQL itself waits for the summarizer right after this, and ends the server if the
 * summarizer is stuck for a minute, for example at a missing file.  Incremental backups are not worth that.
 * So the wait is done here first, where it can be given up.
 */
static void
await_summarizer(void)
{
	XLogRecPtr	reached = InvalidXLogRecPtr;
	uint64		advanced_ns = clock_now_ns();

	while (summarizer_is_on() && XLogArchivingActive() && PromoteIsTriggered())
	{
		XLogRecPtr	summarized = summarizer_position();

		if (summarized >= GetXLogReplayRecPtr(NULL))
			return;
		if (summarized > reached)
		{
			reached = summarized;
			advanced_ns = clock_now_ns();
		}
		if (clock_now_ns() - advanced_ns > SUMMARIZER_STALL_NS)
		{
			ereport(WARNING,
					(errmsg("node %d is promoted although its WAL summarizer is stuck at %X/%X",
							guc_node_id, LSN_FORMAT_ARGS(reached)),
					 errdetail("While the summarizer is stuck, incremental backups fail, and WAL is not removed."),
					 errhint("Turn summarize_wal off until a checkpoint has removed that WAL, "
							 "and then take a full backup.")));
			summarizer_ignore();
			return;
		}
		summarizer_wake();
		(void) WaitLatch(NULL, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, TURN_URGENT_MS, PG_WAIT_EXTENSION);
	}
}

/*
 * Makes the new timeline a child of the one that the data has reached.
 *
 * A standby fetches a new primary's history file before its WAL, and recovery then aims at that timeline.  If the
 * primary is lost just then, PostgreSQL would still name its timeline as the parent.  The history would claim WAL up
 * to a fork that this server has never received, and a node that has such WAL would not be rewound.
 */
static void
choose_parent(void)
{
	TimeLineID	target = redo_hook_target_timeline();
	TimeLineID	parent = timelines_abandon_unjoined(target);

	if (parent == target)
		return;
	redo_hook_set_target_timeline(parent);
	ereport(LOG,
			(errmsg("node %d continues timeline %u, because it has no WAL of timeline %u",
					guc_node_id, parent, target)));
}

void
promote_install(void)
{
	Assert(!IsUnderPostmaster);
	redo_hook_at_end(choose_parent);
	redo_hook_at_end(await_summarizer);
}

/*
 * Requests a checkpoint on the new timeline.  Until there is one, no node can be rewound from this server,
 * because pg_rewind takes its source's timeline from the last checkpoint.
 */
static void
request_checkpoint(void)
{
	RequestCheckpoint(CHECKPOINT_FAST | CHECKPOINT_FORCE);
}

/*
 * Sees to it, once a second, that the WAL which this new primary has inserted gets flushed.
 *
 * A rewound standby confirms nothing until it has this server's WAL up to the insert position at the time of
 * the rewind, and without commits nothing would flush that WAL for many seconds.  So this logs a standby
 * snapshot, a record that the WAL writer flushes promptly.
 */
static void
flush_for_rewound(const Turn *turn)
{
	static uint64 looked_ns = 0;

	if (turn->now_ns - looked_ns < ALONE_NS)
		return;
	looked_ns = turn->now_ns;
	if (GetXLogInsertRecPtr() > GetFlushRecPtr(NULL))
		(void) LogStandbySnapshot();
}

/*
 * Tells the sessions and the log, once, that this new primary is stranded, and whether its data can be read.
 * "own_lsn" is the end of its first record.
 */
static void
declare_stranded(TimeLineID timeline, XLogRecPtr own_lsn)
{
	pg_atomic_uint32 *stranding = &shared_state->failover.stranding;
	RaftPosition committed;
	bool		is_readable;

	if (pg_atomic_read_u32(stranding) != STRANDED_NOT)
		return;
	committed = progress_read_committed();
	is_readable = wal_scan_has_no_commit_after(wal_history_read(XLOGDIR, timeline), &committed, own_lsn);
	pg_atomic_write_u32(stranding, is_readable ? STRANDED_READABLE : STRANDED_IN_DOUBT);
	shared_state_announce_change();
	ereport(LOG,
			(errmsg("node %d accepts no writes until enough standbys follow it", guc_node_id),
			 is_readable ? errdetail("New sessions are read-only.") :
			 errdetail("It refuses queries too, because a failover might still lose its last commits."),
			 errhint("\"pg_leaderctl list\" shows why the standbys do not follow.")));
}

long
promote_open(const Turn *turn)
{
	static XLogRecPtr own_lsn = InvalidXLogRecPtr;
	static bool has_checkpoint = false;
	TimeLineID	timeline = (TimeLineID) turn->granted_timeline;

	Assert(turn->life.state == SERVER_AWAITING_QUORUM);
	Assert(!RecoveryInProgress() && GetWALInsertionTimeLine() == timeline);
	if (own_lsn == InvalidXLogRecPtr)
	{
		own_lsn = GetFlushRecPtr(NULL);
		renewal_observe_promotion();
		standby_signal_end_promotion();
		timelines_join(timeline);
		timelines_complete();
		wal_forks_complete(timeline);
	}
	if (guc_commit_quorum && walsenders_committed() < own_lsn)
	{
		/*
		 * If no quorum comes soon, the standby that could confirm the record
		 * may have to be rewound first.  That needs a checkpoint here.
		 */
		if (!has_checkpoint && turn->now_ns - turn->life.since_ns > ALONE_NS)
		{
			has_checkpoint = true;
			request_checkpoint();
		}
		if (has_checkpoint)
			flush_for_rewound(turn);
		if (turn->now_ns - turn->life.since_ns <= STRANDED_NS)
			return TURN_URGENT_MS;
		declare_stranded(timeline, own_lsn);
		return TURN_WATCH_MS;
	}
	collations_log(turn->published.raft.cluster_id, RAFT_NO_NODE);
	primary_changes_add(&turn->published.raft, timeline);
	(void) transition_make(SET_OF(ON_QUORUM));
	ereport(LOG,
			(errmsg("node %d is the primary of term %u and takes writes",
					guc_node_id, timeline)));
	request_checkpoint();
	return 0;
}

/*
 * Waits until the postmaster has seen the end of a promotion that is under way, which shows by its starting
 * the WAL writer.
 *
 * The restart, which PostgreSQL takes for a crash, must not come earlier.  A postmaster that sees the startup
 * process succeed forgets a crash that it is handling, and goes on with half of its processes gone.
 */
void
promote_await_end(void)
{
	uint64		deadline_ns = clock_now_ns() + PROMOTION_WAIT_NS;

	if (RecoveryInProgress() && requested_ns == 0 && !PromoteIsTriggered())
		return;
	while (!process_table_has_wal_writer() && clock_now_ns() < deadline_ns)
	{
		if (standby_limits_need_restart() || ShutdownRequestPending)
			break;
		if (RecoveryInProgress())
			replay_unblock();
		replay_wake();
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
						 TURN_URGENT_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
}
