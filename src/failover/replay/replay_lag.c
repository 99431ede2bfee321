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
 *									from "The measurement of replay" on, all decisions; pure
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
#include "report/diagnosis.h"
#include "shared/shared_state.h"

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
		message->of_follower.replay_rate = (uint64) meter.last.rate;
		message->of_follower.replay_state = (uint8) meter.last.state;
	}

	/* Its backlog may be too small to affect its rank. */
	if (message->data_state == RAFT_DATA_STANDBY && meter.is_stuck && GetXLogReplayRecPtr(NULL) == meter.last.replayed)
		message->flags |= RAFT_FLAG_RANKS_LAST;
	if (message->type == RAFT_MESSAGE_HEARTBEAT)
		message->of_leader.cancels_queries = plan.cancels[message->to];
}

/* What is committed but has not reached that standby yet, it would have to replay as well. */
static void
learn_report(const RaftMessage *ack)
{
	XLogRecPtr	received = ack->position.lsn;
	XLogRecPtr	committed = walsenders_committed();
	XLogRecPtr	applied = ack->replay_backlog == PG_UINT32_MAX ? walsenders_applied_by(ack->from) : InvalidXLogRecPtr;
	uint8		state = ack->of_follower.replay_state;
	ReplayReport report = {
		.state = state <= REPLAY_PAUSED ? (ReplayState) state : REPLAY_UNTOLD,
		.rate = (double) ack->of_follower.replay_rate,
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
	if (message->type == RAFT_MESSAGE_HEARTBEAT && message->of_leader.cancels_queries)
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

/* ----------
 * The measurement of replay, and the decisions that keep it within a limit
 * ----------
 */

#define MEGABYTE			(1024.0 * 1024.0)

/* Decisions assume this rate for WAL on which replay cannot be measured. */
#define CAUTIOUS_RATE		(8 * MEGABYTE)

/* Below this, replay is taken to be at one slow record, such as DROP DATABASE. */
#define LEAST_RATE			(MEGABYTE / 64)

/* So little counts as nothing if the rate is not known. */
#define SMALL_BACKLOG		MEGABYTE

/* A sample counts for at most so many times the rate: a segment switch skips megabytes. */
#define SAMPLE_GROWTH		4

/* The part of the limit at which a lag is kept.  The rest is for changes of the load. */
#define TARGET_SHARE		0.5

/* Without a limit, a smaller lag than this makes no difference among the standbys. */
#define DEFAULT_TARGET		0.1

/* Commits get at least this part of the rate of replay, whatever the lag is. */
#define LEAST_PACE_SHARE	0.5

/* A change of pace shows in the reports after so many heartbeats. */
#define RESPONSE_HEARTBEATS	3

/* What has lasted for so long is no chance: a silence, a standstill, a rank, or a lag. */
#define LASTING_NS			(2 * CLOCK_NS_PER_S)

/* The pace stays for so long after it was needed, as load tends to come in waves. */
#define PACE_LINGER_NS		(60 * CLOCK_NS_PER_S)

static double
seconds_of(uint64 ns)
{
	return (double) ns / CLOCK_NS_PER_S;
}

/* WAL that ends with a page may end within a record, whose rest need not come soon. */
static bool
has_work(const ReplayReport *report)
{
	return report->backlog > ((report->replayed + report->backlog) % XLOG_BLCKSZ == 0 ? SMALL_BACKLOG : 0);
}

/* ----------
 * On a standby
 * ----------
 */

bool
replay_meter_is_behind(const ReplayMeter *meter, uint64 replayed)
{
	return replayed < meter->last.replayed + meter->last.backlog;
}

static void
add_sample(ReplayMeter *meter, double bytes, double seconds)
{
	int			place = (int) (meter->count++ % METER_SAMPLES);

	meter->bytes[place] = meter->count > METER_SAMPLES ? Min(bytes, SAMPLE_GROWTH * meter->rate * seconds) : bytes;
	meter->seconds[place] = seconds;

	/* A single one may be a process that was not scheduled. */
	if (meter->count < 2)
		return;
	bytes = seconds = 0;
	for (uint64 i = 0; i < Min(meter->count, METER_SAMPLES); i++)
	{
		bytes += meter->bytes[i];
		seconds += meter->seconds[i];
	}
	meter->rate = Max(bytes / seconds, LEAST_RATE);
	meter->is_measured = true;
}

static bool
is_running(ReplayState state)
{
	return state == REPLAY_KEEPING_UP || state == REPLAY_BEHIND;
}

/*
 * Only a time in which replay had work throughout, and was free to do it, shows its rate.
 * Any other shows that the rate is not lower.
 */
void
replay_meter_add(ReplayMeter *meter, ReplayReport *look, uint64 segment_size, uint64 now_ns)
{
	const ReplayReport *last = &meter->last;
	double		bytes = (double) (look->replayed - Min(look->replayed, last->replayed));
	double		seconds = seconds_of(clock_elapsed_ns(meter->begin_ns, now_ns));
	bool		was_busy = look->state == REPLAY_BEHIND && is_running(last->state);

	if (last->state != REPLAY_UNTOLD && bytes > 0 && seconds > 0)
	{
		if (was_busy)
			add_sample(meter, bytes, seconds);
		else
		{
			/* The rest of a segment may have been skipped. */
			uint64		rest = segment_size - last->replayed % segment_size;

			meter->rate = Max(meter->rate, (bytes >= rest ? bytes - rest : bytes) / seconds);
		}
	}
	if (look->state == REPLAY_KEEPING_UP)
		meter->count = 0;
	if (bytes > 0 || !was_busy)
		meter->begin_ns = now_ns;
	look->rate = meter->is_measured || meter->rate >= CAUTIOUS_RATE ? meter->rate : 0;
	meter->is_stuck = has_work(look) && now_ns - meter->begin_ns > LASTING_NS;
	meter->last = *look;
}

/* ----------
 * What the primary knows of one standby
 * ----------
 */

void
replay_plan_hear(ReplayPlan *plan, int32 node_id, ReplayReport report, uint64 now_ns)
{
	ReplayPeer *peer = &plan->peers[node_id];
	bool		is_excused = report.state == REPLAY_PAUSED || (report.state == REPLAY_HELD && !plan->cancels[node_id]);

	if (peer->heard_ns == 0)
		peer->within_ns = peer->unfavored_ns = now_ns;
	if (report.replayed != peer->report.replayed || !has_work(&report) || is_excused)
		peer->moved_ns = now_ns;
	peer->report = report;
	peer->heard_ns = now_ns;
}

static bool
has_lasted(const ReplayFacts *facts, uint64 since_ns)
{
	return clock_elapsed_ns(since_ns, facts->now_ns) > Max(LASTING_NS, RESPONSE_HEARTBEATS * facts->heartbeat_ns);
}

static double
target_of(const ReplayFacts *facts)
{
	return facts->limit > 0 ? facts->limit * TARGET_SHARE : DEFAULT_TARGET;
}

static double
rate_of(const ReplayPeer *peer)
{
	return peer->report.rate > 0 ? peer->report.rate : CAUTIOUS_RATE;
}

/* For decisions.  What waits behind a query may be far slower than what was measured. */
static double
lag_of(const ReplayPeer *peer)
{
	return peer->report.backlog / (peer->report.state == REPLAY_HELD ? Min(rate_of(peer), CAUTIOUS_RATE) : rate_of(peer));
}

/* For the estimate, which assumes nothing.  Negative: not known. */
static double
measured_lag_of(const ReplayFacts *facts, const ReplayPeer *peer)
{
	if (has_lasted(facts, peer->moved_ns))
		return -1;
	if (peer->report.rate > 0)
		return peer->report.backlog / peer->report.rate;
	return peer->report.state == REPLAY_KEEPING_UP || peer->report.backlog <= SMALL_BACKLOG ? 0 : -1;
}

static ReplayHalt
halt_of(const ReplayFacts *facts, const ReplayPeer *peer)
{
	if (peer->report.state == REPLAY_PAUSED)
		return HALT_PAUSED;
	return has_lasted(facts, peer->moved_ns) ? HALT_STUCK : HALT_NONE;
}

/* ----------
 * The standbys that a failover would wait for
 * ----------
 */

/*
 * The lower, the sooner a standby is chosen.  Reports are spared as far as possible: a standby
 * without them comes first, and so does one that has already canceled some.
 */
static double
cost_of(const ReplayFacts *facts, const ReplayPeer *peer)
{
	if (peer->asked_ns != 0 && !has_lasted(facts, peer->asked_ns))
		return Min(lag_of(peer), target_of(facts));
	return lag_of(peer) + (peer->report.state == REPLAY_HELD ? target_of(facts) : 0);
}

static bool
comes_before(const ReplayPlan *plan, const ReplayFacts *facts, int32 one, int32 other)
{
	const uint8 *halts = plan->forecast.halts;

	if (halts[one] != halts[other])
		return halts[one] < halts[other];
	return cost_of(facts, &plan->peers[one]) < cost_of(facts, &plan->peers[other]);
}

/* Lists the voters that are heard, the best first, and returns their number. */
static int
list_standbys(ReplayPlan *plan, const ReplayFacts *facts, int32 *order)
{
	int			count = 0;

	for (int32 id = 0; id < facts->node_count; id++)
	{
		ReplayPeer *peer = &plan->peers[id];
		const RaftPeerView *view = &facts->views[id];
		int			place = count;

		if (peer->heard_ns == 0 || has_lasted(facts, peer->heard_ns) ||
			view->node_role != RAFT_NODE_VOTER || view->data_state != RAFT_DATA_STANDBY)
		{
			memset(peer, 0, sizeof(*peer));
			continue;
		}
		if (lag_of(peer) <= target_of(facts))
			peer->within_ns = facts->now_ns;
		if (view->rank != 0)
			peer->unfavored_ns = facts->now_ns;
		plan->forecast.halts[id] = (uint8) halt_of(facts, peer);
		for (; place > 0 && comes_before(plan, facts, id, order[place - 1]); place--)
			order[place] = order[place - 1];
		order[place] = id;
		count++;
	}
	return count;
}

/*
 * The place of the likely successor, or -1.  Ranks follow the backlogs, but late, and under load
 * they change by chance.  So a standby that lags is taken for its rank only if it keeps that.
 */
static int
find_successor(const ReplayPlan *plan, const ReplayFacts *facts, const int32 *order, int count)
{
	const ReplayPeer *peer;
	int			first = 0;

	while (first < count && facts->views[order[first]].rank != 0)
		first++;

	/* If all have priority 0, one of them is promoted nevertheless. */
	if (first == count)
		return count > 0 ? 0 : -1;
	peer = &plan->peers[order[first]];
	if (first < facts->needed || peer->within_ns == facts->now_ns ||
		has_lasted(facts, Max(peer->within_ns, peer->unfavored_ns)))
		return first;
	for (int place = 0; place < first; place++)
	{
		const RaftPeerView *view = &facts->views[order[place]];

		if (view->rank != RAFT_NO_RANK && view->priority >= facts->views[order[first]].priority)
			return place;
	}
	return first;
}

/* They replay side by side, so the slowest decides. */
static void
add_to_forecast(ReplayPlan *plan, const ReplayFacts *facts, int32 id)
{
	ReplayForecast *forecast = &plan->forecast;
	const ReplayPeer *peer = &plan->peers[id];
	double		lag = measured_lag_of(facts, peer);

	if (forecast->slowest != RAFT_NO_NODE && (forecast->lag < 0 || (lag >= 0 && lag <= forecast->lag)))
		return;
	forecast->slowest = id;
	forecast->backlog = peer->report.backlog;
	forecast->rate = peer->report.rate;
	forecast->lag = lag;
	forecast->lagging_ns = clock_elapsed_ns(Min(peer->within_ns, peer->moved_ns), facts->now_ns);
}

/* ----------
 * Keeping them within the limit
 * ----------
 */

/*
 * At the target, commits get the rate of replay.  Beside it they get more or less, so that the
 * difference fades.  That must take longer than the reports do, or the lag would swing.
 */
static double
pace_for(const ReplayFacts *facts, const ReplayPeer *peer)
{
	double		fading = Max(target_of(facts) / 2, seconds_of(RESPONSE_HEARTBEATS * facts->heartbeat_ns));
	double		share = 1 + (target_of(facts) - peer->report.backlog / rate_of(peer)) / fading;

	return rate_of(peer) * Max(share, LEAST_PACE_SHARE);
}

/* Canceling gets its chance first.  A pace that works keeps the lag just below the target. */
static bool
needs_pace(const ReplayFacts *facts, const ReplayPeer *peer)
{
	double		threshold = facts->now_ns < peer->pace_until_ns ? target_of(facts) / 2 : target_of(facts);

	return has_lasted(facts, peer->within_ns) ||
		(peer->report.state == REPLAY_BEHIND && peer->report.rate > 0 && lag_of(peer) > threshold);
}

static void
keep_within_limit(ReplayPlan *plan, const ReplayFacts *facts, int32 id)
{
	ReplayPeer *peer = &plan->peers[id];

	if (peer->report.state == REPLAY_HELD && lag_of(peer) > target_of(facts))
	{
		plan->cancels[id] = true;
		peer->asked_ns = facts->now_ns;
	}
	if (plan->forecast.halts[id] != HALT_NONE)
		return;

	if (needs_pace(facts, peer))
		peer->pace_until_ns = facts->now_ns + PACE_LINGER_NS;
	if (facts->now_ns < peer->pace_until_ns && (plan->pace == 0 || pace_for(facts, peer) < plan->pace))
	{
		plan->pace = pace_for(facts, peer);
		plan->forecast.pacer = id;
	}
}

void
replay_plan_decide(ReplayPlan *plan, const ReplayFacts *facts)
{
	ReplayForecast *forecast = &plan->forecast;
	int32		order[RAFT_MAX_NODES];
	int			count;
	int			successor;
	int			others = facts->needed - 1;

	memset(plan->cancels, 0, sizeof(plan->cancels));
	memset(forecast, 0, sizeof(*forecast));
	plan->pace = 0;
	count = list_standbys(plan, facts, order);
	successor = find_successor(plan, facts, order, count);
	if (successor < 0)
		return;
	forecast->has_successor = true;
	forecast->successor = order[successor];
	forecast->slowest = forecast->pacer = RAFT_NO_NODE;
	for (int place = 0; place < count; place++)
	{
		if (place != successor && others-- <= 0)
			continue;
		add_to_forecast(plan, facts, order[place]);
		if (facts->limit > 0)
			keep_within_limit(plan, facts, order[place]);
	}
}
