/*-------------------------------------------------------------------------
 *
 * replay_lag.c
 *		Estimates how long the next failover would take, and enforces pg_leader.max_replay_lag.
 *
 * A standby replays all WAL that it has before it is promoted, and also before it follows another
 * timeline.  The new primary accepts writes when a quorum has its first record.  So a failover waits
 * until the successor, and as many other voters as a commit needs, have received and replayed all WAL.
 * Of three voters, these are both standbys.  A commit waits only for the faster one to receive it, and
 * for no replay, so nothing in PostgreSQL limits that wait.
 *
 *	1. A standby measures its replay whenever it acknowledges a heartbeat.  The acknowledgement
 *	   reports its backlog, its rate, and whether a query or a pause holds it up.  From the
 *	   positions in the acknowledgements, the primary measures how fast the standby receives.
 *	   The WAL that is left for a stage (receipt or replay), divided by the stage's rate, is
 *	   a *lag*.
 *	2. The primary chooses the standbys that a failover would wait for.  The longest wait for one
 *	   of them, plus the time of an election and a promotion, is the estimate.
 *	3. If a limit is set, the primary keeps these standbys, and no others, at half of it.  If
 *	   queries hold one up, its heartbeats ask it to cancel them.  If one is too slow, commits
 *	   are limited to a *pace*: a number of bytes of WAL per second, which is near the rate of
 *	   that standby's slower stage.  The core's ranks prefer the least backlog, so the election
 *	   need not know of any of this.
 *
 * The safety of commits does not depend on this, and each measure lapses unless it is renewed.  A
 * standby that is paused, stuck or silent sets no pace.
 *
 *	ticker			this file		the messages; also the estimate and findings, in any process
 *					wal_meter.c		the rates; pure
 *					replay_plan.c	all decisions; pure
 *	failover worker	conflicts.c		cancels queries, as it does for a change of leader
 *	backends		commit_pace.c	the wait before a commit
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/replay/commit_pace.h"
#include "failover/replay/conflicts.h"
#include "failover/replay/replay_lag.h"
#include "failover/replay/replay_plan.h"
#include "failover/server/walsenders.h"
#include "failover/wal/position.h"
#include "guc_values.h"
#include "port/clock.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"

/*
 * The estimate allows this time, plus this many round trips, for the election and for the first
 * confirmation by a standby, which has to connect to the new primary for it.
 */
#define ELECTION_NS			(50 * CLOCK_NS_PER_MS)
#define ELECTION_ROUND_TRIPS 10

/*
 * The estimate includes the duration of the last promotion, up to this limit.  A longer promotion has
 * waited for replay or for slow syncs, and the estimate counts both separately, from current
 * measurements.
 */
#define LONGEST_PROMOTION_NS CLOCK_NS_PER_S

/* Pacing is reported as a finding for this long after a commit has last waited. */
#define PACED_RECENT_NS		(2 * CLOCK_NS_PER_S)

static ReplayMeter meter;
static ReplayPlan plan;

/* ----------
 * The ticker
 * ----------
 */

/*
 * Feeds this standby's replay position, backlog and state into the meter that measures its rate of
 * replay, unless the last sample was too recent.
 */
static void
look_at_replay(XLogRecPtr received)
{
	uint64		now_ns = clock_now_ns();
	ReplayReport look = {.state = REPLAY_KEEPING_UP};

	if (now_ns - meter.looked_ns < LEAST_SAMPLE_NS)
		return;
	look.replayed = position_lag_begin(GetXLogReplayRecPtr(NULL), received);
	look.backlog = received - Min(received, look.replayed);
	if (GetRecoveryPauseState() != RECOVERY_NOT_PAUSED)
		look.state = REPLAY_PAUSED;
	else if (look.backlog > 0 && replay_is_blocked())
		look.state = REPLAY_BLOCKED;
	else if (wal_meter_is_behind(&meter, look.replayed))
		look.state = REPLAY_BEHIND;
	wal_meter_add_replay(&meter, &look, wal_segment_size, now_ns);
}

void
replay_lag_tell(RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK && message->data_state == RAFT_DATA_STANDBY)
	{
		look_at_replay(message->position.lsn);
		message->of_follower.replay_rate = (uint64) meter.last.rate;
		message->of_follower.replay_state = (uint8) meter.last.state;
	}

	/*
	 * A standby whose replay is stuck asks to be ranked last in the order in
	 * which standbys may succeed the primary.  Its backlog alone may be too
	 * small to lower its rank.
	 */
	if (message->data_state == RAFT_DATA_STANDBY && meter.is_stuck && GetXLogReplayRecPtr(NULL) == meter.last.replayed)
		message->flags |= RAFT_FLAG_RANKS_LAST;
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		message->of_leader.cancels_queries = plan.cancels[message->to];
}

/*
 * On the primary, passes the replay statistics in a standby's acknowledgement to the code that
 * estimates and limits the replay lag.
 */
static void
learn_report(const RaftMessage *ack)
{
	XLogRecPtr	received = ack->position.lsn;
	XLogRecPtr	applied = ack->replay_backlog == PG_UINT32_MAX ? walsenders_applied_by(ack->from) : InvalidXLogRecPtr;
	uint8		state = ack->of_follower.replay_state;
	ReplayReport report = {
		.state = state <= REPLAY_PAUSED ? (ReplayState) state : REPLAY_UNTOLD,
		.rate = (double) ack->of_follower.replay_rate,
		.replayed = received - Min(received, ack->replay_backlog),
		.sync_ns = ack->storage_ns
	};

	/*
	 * The backlog in a datagram is capped at 4 GB.  If it is at the cap, use
	 * the position that the standby has reported to its walsender.
	 */
	if (applied != InvalidXLogRecPtr)
		report.replayed = Min(report.replayed, applied);
	report.backlog = received - report.replayed;
	if (!RecoveryInProgress())
		replay_plan_hear(&plan, ack->from, report, walsenders_committed(), GetFlushRecPtr(NULL), clock_now_ns());
}

void
replay_lag_learn(const RaftMessage *message)
{
	if (message->database != GetSystemIdentifier())
		return;
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK && message->data_state == RAFT_DATA_STANDBY)
		learn_report(message);
	if (message->type == RAFT_MESSAGE_HEARTBEAT && message->of_leader.cancels_queries)
	{
		LIFECYCLE_SET(cancel_asked_ns, clock_now_ns());
		shared_state_announce_change();
	}
}

void
replay_lag_watch(PublishedState *next)
{
	ReplayFacts facts = {
		.now_ns = clock_now_ns(),
		.heartbeat_ns = next->raft.timings.heartbeat_interval_ns,
		.limit = guc_max_replay_lag_ms / 1000.0,
		.needed = 1,
		.views = next->peers,
		.timeline = next->raft.data.position.timeline,
		.segment_size = wal_segment_size
	};

	/*
	 * Unless this node is a writable primary in an unpaused cluster,
	 * node_count stays 0.  The plan then sees no standbys, and ends all
	 * delaying of commits and canceling of standbys' queries.
	 */
	if (next->raft.role == RAFT_LEADER && lifecycle_has(GATE_WRITE) && !next->raft.is_paused)
	{
		facts.node_count = next->raft.node_count;
		if (guc_commit_quorum)
			facts.needed = membership_copies(&members_current()->membership).needed;
	}
	replay_plan_decide(&plan, &facts);
	commit_pace_set(plan.pace, plan.pace > 0 ? plan.peers[plan.forecast.pacer].report.replayed : InvalidXLogRecPtr);
	next->replay = plan.forecast;
}

/* ----------
 * What users are told
 * ----------
 */

static uint64
wait_ns(const ReplayWait *wait)
{
	return (uint64) (wait->lag * CLOCK_NS_PER_S);
}

/*
 * Computes how long a failover would take after a crash and after the loss of the primary's host.
 * Returns false if that is not known.  A lost host adds the whole election timeout.  Replay that could
 * go on during that time is not deducted, because a query may hold it up.
 */
bool
replay_lag_estimate(const PublishedState *state, FailoverEstimate *estimate)
{
	const ReplayForecast *forecast = &state->replay;
	uint64		timeout_ns = state->raft.timings.election_timeout_min_ns;
	uint64		steps_ns = ELECTION_NS + Min(lifecycle_read().promotion_ns, LONGEST_PROMOTION_NS);

	if (!forecast->has_successor || forecast->slowest.lag < 0)
		return false;
	estimate->after_crash_ns = wait_ns(&forecast->slowest) + Max(steps_ns, forecast->syncs_ns) +
		ELECTION_ROUND_TRIPS * state->peers[forecast->successor].round_trip_ns;
	estimate->after_host_loss_ns = estimate->after_crash_ns + timeout_ns;
	return true;
}

/*
 * Adds a finding, which is a problem that is reported to users, for each standby whose replay or
 * receipt stands still, and so cannot be kept within pg_leader.max_replay_lag.
 */
static void
describe_halts(Findings *findings, const PublishedState *state)
{
	static const char *const reasons[] = {
		[HALT_PAUSED] = "its replay is paused",
		[HALT_STUCK] = "its replay does not advance",
		[HALT_NO_RECEIPT] = "it receives no WAL"
	};

	for (int32 id = 0; id < state->raft.node_count; id++)
	{
		if (state->replay.halts[id] != HALT_NONE)
			findings_add(findings, FINDING_REPLAY_HALTED, id,
						 psprintf("node %d is not kept within pg_leader.max_replay_lag because %s", id,
								  reasons[state->replay.halts[id]]));
	}
}

/* Returns a phrase for what a failover would wait for, such as "about 5 s of replay on node 2". */
static const char *
describe_wait(const ReplayWait *wait, ReplayHalt halt)
{
	const char *amount;

	if (wait->lag < 0 && halt == HALT_NO_RECEIPT)
		return psprintf("node %d, which receives no WAL", wait->node_id);
	if (wait->lag < 0 && halt == HALT_STUCK)
		return psprintf("replay on node %d, which does not advance", wait->node_id);
	amount = wait->lag < 0 ? psprintf(UINT64_FORMAT " MB", wait->backlog >> 20) : diagnosis_duration(0, wait_ns(wait));
	if (wait->is_for_receipt)
		return psprintf("about %s while node %d receives WAL, as its link or its disk is slow", amount, wait->node_id);
	return psprintf("about %s of replay on node %d", amount, wait->node_id);
}

/* Adds a finding if a failover would take too long, or would have a few seconds ago. */
static void
describe_excess(Findings *findings, const ReplayForecast *forecast)
{
	const ReplayWait *wait = &forecast->excessive;

	if (forecast->excess == EXCESS_NONE)
		return;
	findings_add(findings, FINDING_FAILOVER_SLOW, wait->node_id,
				 psprintf("a failover %s for %s%s",
						  forecast->excess == EXCESS_PRESENT ? "would wait" : "a few seconds ago would have waited",
						  describe_wait(wait, (ReplayHalt) forecast->halts[wait->node_id]),
						  guc_max_replay_lag_ms > 0 ? ", so pg_leader.max_replay_lag is not kept" : ""));
}

void
replay_lag_describe(Findings *findings, const PublishedState *state, uint64 now_ns)
{
	const ReplayForecast *forecast = &state->replay;
	uint64		paced_at_ns = pg_atomic_read_u64(&shared_state->failover.pace.waited_at_ns);

	if (!forecast->has_successor)
		return;
	if (guc_max_replay_lag_ms > 0)
		describe_halts(findings, state);
	describe_excess(findings, forecast);
	if (forecast->pacer != RAFT_NO_NODE && paced_at_ns != 0 && clock_elapsed_ns(paced_at_ns, now_ns) < PACED_RECENT_NS)
		findings_add(findings, FINDING_COMMITS_PACED, forecast->pacer,
					 psprintf("commits are paced to keep node %d within pg_leader.max_replay_lag", forecast->pacer));
}
