/*-------------------------------------------------------------------------
 *
 * replay_plan.c
 *		Which standbys a failover would wait for, for how long, and what the primary does about it.
 *
 * WAL passes two stages on a standby, receipt and replay.  They work side by side, so the slower
 * one decides.  A standby's *lag* is what decisions go by: it assumes a rate of replay if none is
 * known, and counts only what pacing or canceling can shorten.  The *wait* for a standby is what
 * users are told.
 *
 * Runs in the ticker.  Pure: no I/O, clock or allocation.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/replay/replay_plan.h"

/* The part of the limit at which a lag is kept.  The rest is for changes of the load. */
#define TARGET_SHARE		0.5

/* Without a limit, a smaller lag than this makes no difference among the standbys. */
#define DEFAULT_TARGET		0.1

/* Commits get at least this part of the rate of the slower stage, whatever the lag is. */
#define LEAST_PACE_SHARE	0.5

/* A change of pace shows in the reports after so many heartbeats. */
#define RESPONSE_HEARTBEATS	3

/* The pace stays for so long after it was needed, as load tends to come in waves. */
#define PACE_LINGER_NS		(60 * CLOCK_NS_PER_S)

/* Without a limit, a wait is a finding if it is so long, in seconds, and for replay so large. */
#define NOTABLE_LAG			10
#define NOTABLE_BACKLOG		(16 * MEGABYTE)

/*
 * A failover takes about so many syncs in series, as measured with one slow disk at a time.  Most
 * are PostgreSQL's: each node installs a history file and a segment, and updates pg_control.
 */
#define SUCCESSOR_SYNCS		17
#define FOLLOWER_SYNCS		17

/* The finding stays for so long, so that it does not come and go with a wait near the limit. */
#define EXCESS_LINGER_NS	(10 * CLOCK_NS_PER_S)

/* ----------
 * What the primary knows of one standby
 * ----------
 */

/* The next primary has at least what is committed, and most likely all that any voter has. */
void
replay_plan_hear(ReplayPlan *plan, int32 node_id, ReplayReport report,
				 uint64 committed, uint64 flushed, uint64 now_ns)
{
	ReplayPeer *peer = &plan->peers[node_id];
	ReceiptLook look = {
		.received = report.replayed + report.backlog,
		.offered = flushed,
		.round_trip_ns = peer->round_trip_ns
	};
	uint64		missing = Max(Max(committed, plan->newest), look.received) - look.received;
	bool		is_excused = report.state == REPLAY_PAUSED || (report.state == REPLAY_HELD && !plan->cancels[node_id]);

	if (peer->heard_ns == 0)
		peer->within_ns = peer->prompt_ns = peer->unfavored_ns = now_ns;
	if (look.received != peer->receipt.received || missing == 0 || peer->missing == 0)
		peer->received_ns = now_ns;
	if (report.replayed != peer->report.replayed || !wal_meter_has_work(&report) || is_excused)
		peer->replayed_ns = now_ns;
	wal_meter_add_receipt(&peer->receipt, look, now_ns);
	peer->report = report;
	peer->missing = missing;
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
replay_rate_of(const ReplayPeer *peer)
{
	return peer->report.rate > 0 ? peer->report.rate : CAUTIOUS_RATE;
}

/* Missing WAL counts for replay only while replay is slower than receipt. */
static double
replay_work_of(const ReplayPeer *peer)
{
	return (double) (peer->report.backlog + (peer->report.state == REPLAY_BEHIND ? peer->missing : 0));
}

/* What waits behind a query may be far slower than what was measured. */
static double
replay_lag_of(const ReplayPeer *peer)
{
	double		rate = replay_rate_of(peer);

	return replay_work_of(peer) / (peer->report.state == REPLAY_HELD ? Min(rate, CAUTIOUS_RATE) : rate);
}

/* The seconds in which the standby would receive so many bytes; 0 if no limit is known. */
static double
time_to_receive(const ReplayPeer *peer, uint64 bytes)
{
	double		rate = wal_meter_receipt_rate(&peer->receipt);

	return rate > 0 ? bytes / rate : 0;
}

static double
lag_of(const ReplayPeer *peer)
{
	return Max(time_to_receive(peer, peer->missing), replay_lag_of(peer));
}

/* After a broken stream, PostgreSQL connects again only when it has replayed all that it has. */
static bool
receives_nothing(const ReplayFacts *facts, const ReplayPeer *peer)
{
	return has_lasted(facts, peer->received_ns) && peer->report.state != REPLAY_BEHIND &&
		clock_elapsed_ns(peer->received_ns, facts->now_ns) > wal_meter_receipt_patience_ns(&peer->receipt);
}

static ReplayHalt
halt_of(const ReplayFacts *facts, const ReplayPeer *peer)
{
	if (receives_nothing(facts, peer))
		return HALT_NO_RECEIPT;
	if (peer->report.state == REPLAY_PAUSED)
		return HALT_PAUSED;
	return has_lasted(facts, peer->replayed_ns) ? HALT_STUCK : HALT_NONE;
}

/*
 * The seconds that a failover would wait for receipt; negative: not known.
 *
 * PostgreSQL streams a new timeline from the beginning of the segment in which it forks, so all
 * standbys but the successor receive that part again.  A pause in the stream stands in for a rate
 * that has yet to be measured.
 */
static double
receipt_wait_of(const ReplayFacts *facts, const ReplayPeer *peer, bool is_successor)
{
	uint64		repeated = is_successor ? 0 : (peer->receipt.received + peer->missing) % facts->segment_size;

	if (receives_nothing(facts, peer))
		return -1;
	return Max(time_to_receive(peer, peer->missing + repeated), wal_meter_seconds(peer->heard_ns - peer->received_ns));
}

/* The same for replay.  While replay runs, its rate is unknown for two reports at most. */
static double
replay_wait_of(const ReplayFacts *facts, const ReplayPeer *peer)
{
	if (has_lasted(facts, peer->replayed_ns))
		return -1;
	if (peer->report.rate > 0)
		return replay_work_of(peer) / peer->report.rate;
	if (peer->report.state == REPLAY_KEEPING_UP || peer->report.backlog <= SMALL_BACKLOG)
		return 0;
	return peer->report.state == REPLAY_BEHIND ? replay_lag_of(peer) : -1;
}

/* A wait that is not known is longer than any other. */
static bool
is_longer(double one, double other)
{
	return other >= 0 && (one < 0 || one > other);
}

static ReplayWait
wait_for(const ReplayPlan *plan, const ReplayFacts *facts, int32 id, bool is_successor)
{
	const ReplayPeer *peer = &plan->peers[id];
	double		receipt = receipt_wait_of(facts, peer, is_successor);
	ReplayWait	wait = {
		.node_id = id,
		.backlog = peer->missing + peer->report.backlog,
		.rate = peer->report.rate,
		.lag = replay_wait_of(facts, peer)
	};

	if (receipt < 0 || is_longer(receipt, wait.lag))
	{
		wait.is_for_receipt = true;
		wait.rate = wal_meter_receipt_rate(&peer->receipt);
		wait.lag = receipt;
	}
	return wait;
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
cost_of(const ReplayPlan *plan, const ReplayFacts *facts, int32 id)
{
	const ReplayPeer *peer = &plan->peers[id];
	double		replay = replay_lag_of(peer);

	if (peer->asked_ns != 0 && !has_lasted(facts, peer->asked_ns))
		replay = Min(replay, target_of(facts));
	else if (peer->report.state == REPLAY_HELD)
		replay += target_of(facts);
	return Max(replay, receipt_wait_of(facts, peer, false)) + wal_meter_seconds(FOLLOWER_SYNCS * peer->report.sync_ns);
}

static bool
comes_before(const ReplayPlan *plan, const ReplayFacts *facts, int32 one, int32 other)
{
	const uint8 *halts = plan->forecast.halts;

	if (halts[one] != halts[other])
		return halts[one] < halts[other];
	return cost_of(plan, facts, one) < cost_of(plan, facts, other);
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
		peer->round_trip_ns = view->round_trip_ns;
		if (lag_of(peer) <= target_of(facts))
			peer->within_ns = facts->now_ns;
		if (peer->within_ns == facts->now_ns && wait_for(plan, facts, id, false).lag <= target_of(facts))
			peer->prompt_ns = facts->now_ns;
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

/* ----------
 * Keeping them within the limit
 * ----------
 */

/*
 * At the target, commits get the rate of the stage.  Beside it they get more or less, so that the
 * difference fades.  That must take longer than the reports do, or the lag would swing.
 */
static double
pace_of_stage(const ReplayFacts *facts, double bytes, double rate, double target)
{
	double		fading = Max(target_of(facts) / 2, wal_meter_seconds(RESPONSE_HEARTBEATS * facts->heartbeat_ns));

	return rate * Max(1 + (target - bytes / rate) / fading, LEAST_PACE_SHARE);
}

/* The target for receipt leaves room for the segment that a failover repeats, as far as it can. */
static double
receipt_target_of(const ReplayFacts *facts, const ReplayPeer *peer)
{
	return Max(target_of(facts) - time_to_receive(peer, facts->segment_size) * TARGET_SHARE, target_of(facts) / 2);
}

static double
pace_for(const ReplayFacts *facts, const ReplayPeer *peer)
{
	double		receipt_rate = wal_meter_receipt_rate(&peer->receipt);
	double		pace = pace_of_stage(facts, replay_work_of(peer), replay_rate_of(peer), target_of(facts));

	if (receipt_rate == 0)
		return pace;
	return Min(pace, pace_of_stage(facts, (double) peer->missing, receipt_rate, receipt_target_of(facts, peer)));
}

/* Canceling gets its chance first.  A pace that works keeps the lag just below the target. */
static bool
needs_pace(const ReplayFacts *facts, const ReplayPeer *peer)
{
	bool		is_paced = facts->now_ns < peer->pace_until_ns;

	if (has_lasted(facts, peer->within_ns))
		return true;
	if (wal_meter_is_queuing(&peer->receipt) &&
		time_to_receive(peer, peer->missing) > (is_paced ? receipt_target_of(facts, peer) / 2 : target_of(facts)))
		return true;
	return peer->report.state == REPLAY_BEHIND && peer->report.rate > 0 &&
		replay_lag_of(peer) > target_of(facts) / (is_paced ? 2 : 1);
}

static void
keep_within_limit(ReplayPlan *plan, const ReplayFacts *facts, int32 id)
{
	ReplayPeer *peer = &plan->peers[id];

	if (peer->report.state == REPLAY_HELD && replay_lag_of(peer) > target_of(facts))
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

/* ----------
 * The forecast
 * ----------
 */

/* Is the longest wait worth a finding?  One that is not known is judged by how long it has lasted. */
static bool
is_excessive(const ReplayPlan *plan, const ReplayFacts *facts)
{
	const ReplayWait *wait = &plan->forecast.slowest;
	const ReplayPeer *peer = &plan->peers[wait->node_id];
	uint64		since_ns = Min(peer->prompt_ns, Min(peer->received_ns, peer->replayed_ns));
	uint64		lasted_ns = clock_elapsed_ns(since_ns, facts->now_ns);
	double		lag = wait->lag < 0 ? wal_meter_seconds(lasted_ns) : wait->lag;
	bool		is_stuck = plan->forecast.halts[wait->node_id] >= HALT_STUCK;

	if (lasted_ns < LASTING_NS)
		return false;

	/* With a limit, a standstill has a finding of its own. */
	if (facts->limit > 0)
		return lag > facts->limit && !is_stuck;
	return lag > NOTABLE_LAG && (is_stuck || wait->is_for_receipt || wait->backlog >= NOTABLE_BACKLOG);
}

/* "former" is the excess of the last forecast. */
static void
judge_excess(ReplayPlan *plan, const ReplayFacts *facts, ReplayWait former)
{
	ReplayForecast *forecast = &plan->forecast;

	if (is_excessive(plan, facts))
	{
		forecast->excess = EXCESS_PRESENT;
		forecast->excessive = forecast->slowest;
		plan->excess_ns = facts->now_ns;
	}
	else if (former.lag > 0 && facts->now_ns - plan->excess_ns < EXCESS_LINGER_NS)
	{
		forecast->excess = EXCESS_RECENT;
		forecast->excessive = former;
	}
}

void
replay_plan_decide(ReplayPlan *plan, const ReplayFacts *facts)
{
	ReplayForecast *forecast = &plan->forecast;
	ReplayWait	former_excess = forecast->excessive;
	int32		order[RAFT_MAX_NODES];
	int			count;
	int			successor;
	int			others = facts->needed - 1;
	uint64		follower_sync_ns = 0;

	memset(plan->cancels, 0, sizeof(plan->cancels));
	memset(forecast, 0, sizeof(*forecast));
	plan->pace = 0;
	plan->newest = 0;
	count = list_standbys(plan, facts, order);
	successor = find_successor(plan, facts, order, count);
	if (successor < 0)
		return;
	forecast->has_successor = true;
	forecast->successor = order[successor];
	forecast->slowest.node_id = forecast->pacer = RAFT_NO_NODE;
	for (int place = 0; place < count; place++)
	{
		int32		id = order[place];
		ReplayWait	wait = wait_for(plan, facts, id, place == successor);

		if (facts->views[id].position.timeline == facts->timeline)
			plan->newest = Max(plan->newest, plan->peers[id].receipt.received);
		if (place != successor && others-- <= 0)
			continue;

		/* The standbys work side by side, so the slowest decides. */
		if (forecast->slowest.node_id == RAFT_NO_NODE || is_longer(wait.lag, forecast->slowest.lag))
			forecast->slowest = wait;
		if (place != successor)
			follower_sync_ns = Max(follower_sync_ns, plan->peers[id].report.sync_ns);
		if (facts->limit > 0)
			keep_within_limit(plan, facts, id);
	}
	forecast->syncs_ns = SUCCESSOR_SYNCS * plan->peers[forecast->successor].report.sync_ns +
		FOLLOWER_SYNCS * follower_sync_ns;
	judge_excess(plan, facts, former_excess);
}
