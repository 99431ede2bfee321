/*-------------------------------------------------------------------------
 *
 * replay_lag.c
 *		The duration of the next failover: its estimate, and pg_leader.max_replay_lag.
 *
 * A standby replays all WAL that it has before it is promoted, and also before it follows
 * another timeline.  The new primary accepts writes when a quorum has its first record.  So a
 * failover waits for the replay of the successor, and for that of as many other voters as a commit
 * needs.  Of three voters, these are both standbys.  A primary writes with many processes and a
 * standby replays with one, so nothing in PostgreSQL limits that wait.
 *
 * 1. A standby measures its replay whenever it acknowledges a heartbeat, and tells in the
 *    acknowledgement its backlog, its rate, and whether a query or a pause holds it up.  Backlog
 *    divided by rate is its *lag*.
 * 2. The primary chooses the standbys that a failover would wait for.  Their greatest lag, and what
 *    its own promotion took, make the estimate.
 * 3. With a limit, it keeps these standbys, and no others, at half of it.  If one is held up, its
 *    heartbeats ask it to cancel queries.  If one is too slow, commits get a *pace*: so many
 *    bytes of WAL per second, which is near that standby's rate.  The core's ranks prefer the
 *    least backlog, so the election need not know of any of this.
 *
 * No commit depends on it for its safety, and each part lapses unless it is renewed.  A standby
 * that is paused, stuck or silent sets no pace.
 *
 *	ticker			this file		the messages; also the estimate and findings, in any process
 *					replay_rules.c	the measurement and all decisions; pure
 *	failover worker	conflicts.c		cancels queries, as it does for a change of leader
 *	backends		commit_pace.c	the wait before a commit
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "clock.h"
#include "config.h"
#include "failover/commit/walsenders.h"
#include "failover/data/position.h"
#include "failover/replay/commit_pace.h"
#include "failover/replay/conflicts.h"
#include "failover/replay/replay_lag.h"
#include "failover/replay/replay_rules.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"

/* Part of the wire format: a bit of a heartbeat's nonce, unless CHECK_YOUR_SERVER needs them all. */
#define CANCEL_QUERIES		4

/* Likewise, in place of an acknowledgement's rank epoch: the rate, and below it the state. */
#define STATE_BITS			3
#define RATE_UNIT			1024

/* A sample over less time would mostly show chance. */
#define LEAST_SAMPLE_NS		(40 * CLOCK_NS_PER_MS)

/* The election, and the first confirmation by a standby, which has to connect for it. */
#define ELECTION_NS			(50 * CLOCK_NS_PER_MS)
#define ELECTION_ROUND_TRIPS 10

/* A lag is a finding when it has lasted for so long. */
#define NOTABLE_NS			(2 * CLOCK_NS_PER_S)

/* Without a limit, it also has to be so long, in seconds, and so large. */
#define NOTABLE_LAG			10
#define NOTABLE_BACKLOG		(16 * 1024 * 1024)

/* Pacing is a finding for so long after a commit has waited. */
#define PACED_RECENT_NS		(2 * CLOCK_NS_PER_S)

static ReplayMeter meter;
static ReplayPlan plan;

/* ----------
 * The ticker
 * ----------
 */

static void
look_at_replay(XLogRecPtr received)
{
	static uint64 looked_ns = 0;
	uint64		now_ns = clock_now_ns();
	ReplayReport look = {.state = REPLAY_KEEPING_UP};

	if (now_ns - looked_ns < LEAST_SAMPLE_NS)
		return;
	looked_ns = now_ns;
	look.replayed = position_lag_begin(GetXLogReplayRecPtr(NULL), received);
	look.backlog = received - Min(received, look.replayed);
	if (GetRecoveryPauseState() != RECOVERY_NOT_PAUSED)
		look.state = REPLAY_PAUSED;
	else if (look.backlog > 0 && replay_is_held())
		look.state = REPLAY_HELD;
	else if (replay_meter_is_behind(&meter, look.replayed))
		look.state = REPLAY_BEHIND;
	replay_meter_add(&meter, &look, wal_segment_size, now_ns);
}

void
replay_lag_tell(RaftMessage *message)
{
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK && message->data_state == RAFT_DATA_STANDBY)
	{
		look_at_replay(message->position.lsn);
		message->rank_epoch = (uint32) Min(meter.last.rate / RATE_UNIT, PG_UINT32_MAX >> STATE_BITS) << STATE_BITS |
			meter.last.state;
	}

	/* Its backlog may be too small to affect its rank. */
	if (message->data_state == RAFT_DATA_STANDBY && meter.is_stuck && GetXLogReplayRecPtr(NULL) == meter.last.replayed)
		message->flags |= RAFT_FLAG_RANKS_LAST;
	if (message->type == RAFT_MESSAGE_HEARTBEAT && plan.cancels[message->to] && (message->nonce & CHECK_YOUR_SERVER) == 0)
		message->nonce |= CANCEL_QUERIES;
}

/* What is committed but has not reached that standby yet, it would have to replay as well. */
static void
learn_report(const RaftMessage *ack)
{
	XLogRecPtr	received = ack->position.lsn;
	XLogRecPtr	committed = walsenders_committed();
	XLogRecPtr	applied = ack->replay_backlog == PG_UINT32_MAX ? walsenders_applied_by(ack->from) : InvalidXLogRecPtr;
	uint32		state = ack->rank_epoch & ((1 << STATE_BITS) - 1);
	ReplayReport report = {
		.state = state <= REPLAY_PAUSED ? (ReplayState) state : REPLAY_UNTOLD,
		.rate = (double) (ack->rank_epoch >> STATE_BITS) * RATE_UNIT,
		.replayed = received - Min(received, ack->replay_backlog)
	};

	/* A datagram has no room for 4 GB and more. */
	if (applied != InvalidXLogRecPtr)
		report.replayed = Min(report.replayed, applied);
	report.backlog = Max(received, committed) - report.replayed;
	replay_plan_hear(&plan, ack->from, report, clock_now_ns());
}

void
replay_lag_learn(const RaftMessage *message)
{
	if (message->database != GetSystemIdentifier())
		return;
	if (message->type == RAFT_MESSAGE_HEARTBEAT_ACK && message->data_state == RAFT_DATA_STANDBY)
		learn_report(message);
	if (message->type == RAFT_MESSAGE_HEARTBEAT && (message->nonce & (CANCEL_QUERIES | CHECK_YOUR_SERVER)) == CANCEL_QUERIES)
	{
		LIFECYCLE_SET(cancel_asked_ns, clock_now_ns());
		ConditionVariableBroadcast(&shared_state->changed);
	}
}

void
replay_lag_watch(PublishedState *next)
{
	ReplayFacts facts = {
		.now_ns = clock_now_ns(),
		.heartbeat_ns = next->raft.timings.heartbeat_interval_ns,
		.limit = config_max_replay_lag_ms / 1000.0,
		.needed = 1,
		.views = next->peers
	};

	/* With no standbys to consider, all that was decided ends. */
	if (next->raft.role == RAFT_LEADER && lifecycle_has(GATE_WRITE) && !next->raft.is_paused)
	{
		facts.node_count = next->raft.node_count;
		if (config_commit_quorum)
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
lag_ns(const ReplayForecast *forecast)
{
	return (uint64) (forecast->lag * CLOCK_NS_PER_S);
}

/* Replay that goes on during the election timeout is not deducted, as a query may hold it up. */
bool
replay_lag_estimate(const PublishedState *state, FailoverEstimate *estimate)
{
	const ReplayForecast *forecast = &state->replay;
	uint64		timeout_ns = state->raft.timings.election_timeout_min_ns;

	if (!forecast->has_successor || forecast->lag < 0)
		return false;
	estimate->after_crash_ns = ELECTION_NS + ELECTION_ROUND_TRIPS * state->peers[forecast->successor].round_trip_ns +
		lag_ns(forecast) + lifecycle_read().promotion_ns;
	estimate->after_host_loss_ns = estimate->after_crash_ns + timeout_ns;
	return true;
}

static void
describe_halts(Findings *findings, const PublishedState *state)
{
	for (int32 id = 0; id < state->raft.node_count; id++)
	{
		if (state->replay.halts[id] != HALT_NONE)
			findings_add(findings, FINDING_REPLAY_HALTED, id,
						 psprintf("node %d is not kept within pg_leader.max_replay_lag because its replay %s", id,
								  state->replay.halts[id] == HALT_PAUSED ? "is paused" : "does not advance"));
	}
}

/* A lag that is not known is judged by how long it has lasted. */
static void
describe_delay(Findings *findings, const ReplayForecast *forecast)
{
	bool		has_limit = config_max_replay_lag_ms > 0;
	bool		is_stuck = forecast->halts[forecast->slowest] == HALT_STUCK;
	uint64		limit_ns = has_limit ? config_max_replay_lag_ms * CLOCK_NS_PER_MS : NOTABLE_LAG * CLOCK_NS_PER_S;
	const char *text;

	if (forecast->lagging_ns < NOTABLE_NS || (forecast->lag < 0 ? forecast->lagging_ns : lag_ns(forecast)) <= limit_ns)
		return;

	/* With a limit, describe_halts() reports a standstill. */
	if (has_limit ? is_stuck : !is_stuck && forecast->backlog < NOTABLE_BACKLOG)
		return;
	if (is_stuck)
		text = psprintf("a failover would wait for replay on node %d, which does not advance", forecast->slowest);
	else
		text = psprintf("a failover would wait for about %s of replay on node %d",
						forecast->lag < 0 ? psprintf(UINT64_FORMAT " MB", forecast->backlog >> 20) : diagnosis_duration(0, lag_ns(forecast)),
						forecast->slowest);
	findings_add(findings, FINDING_FAILOVER_SLOW, forecast->slowest, text);
}

void
replay_lag_describe(Findings *findings, const PublishedState *state, uint64 now_ns)
{
	const ReplayForecast *forecast = &state->replay;
	uint64		paced_at_ns = pg_atomic_read_u64(&shared_state->failover.pace.waited_at_ns);

	if (!forecast->has_successor)
		return;
	if (config_max_replay_lag_ms > 0)
		describe_halts(findings, state);
	describe_delay(findings, forecast);
	if (forecast->pacer != RAFT_NO_NODE && paced_at_ns != 0 && clock_elapsed_ns(paced_at_ns, now_ns) < PACED_RECENT_NS)
		findings_add(findings, FINDING_COMMITS_PACED, forecast->pacer,
					 psprintf("commits are paced to keep node %d within pg_leader.max_replay_lag", forecast->pacer));
}
