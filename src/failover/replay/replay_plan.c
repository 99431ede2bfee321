/*-------------------------------------------------------------------------
 *
 * replay_plan.c
 *		Decides which standbys a failover would wait for, for how long, and what the primary does
 *		about it.
 *
 * WAL passes two stages on a standby, receipt and replay.  They work in parallel, so the slower one
 * decides.  Decisions go by a standby's *lag*, which assumes a rate of replay if none is known, and
 * counts only what pacing or canceling can shorten.  The *wait* for a standby is the figure that is
 * reported to users.
 *
 * Runs in the ticker.  This code is pure: no I/O, clock or allocation.
 *
 *-------------------------------------------------------------------------
 */
#include <string.h>
#include <sys/param.h>

#include "failover/replay/replay_plan.h"

/*
 * A standby's lag is kept at this fraction of pg_leader.max_replay_lag, which is called the target.
 * The rest is a margin for changes of the load.
 */
#define TARGET_SHARE		0.5

/*
 * The target lag in seconds if no limit is set.  Smaller lags make no difference in the choice among
 * the standbys.
 */
#define DEFAULT_TARGET		0.1

/*
 * However large the lag is, the pace of commits is at least this fraction of the rate of the standby's
 * slower stage.
 */
#define LEAST_PACE_SHARE	0.5

/* It takes this many heartbeats until a change of the pace shows in the standbys' reports. */
#define RESPONSE_HEARTBEATS	3

/* A pace stays in force for this long after it was last needed, because load tends to come in waves. */
#define PACE_LINGER_NS		(60 * CLOCK_NS_PER_S)

/*
 * If no limit is set, a failover's wait is reported as a finding only if it exceeds NOTABLE_LAG
 * seconds.  A wait for replay also needs a backlog of NOTABLE_BACKLOG.
 */
#define NOTABLE_LAG			10
#define NOTABLE_BACKLOG		(16 * MEGABYTE)

/*
 * A failover takes about this many syncs in series on the successor, and on a standby that follows it,
 * as measured with one slow disk at a time.  Most are PostgreSQL's own: each node installs a history
 * file and a segment, and updates pg_control.
 */
#define SUCCESSOR_SYNCS		17
#define FOLLOWER_SYNCS		17

/*
 * The finding of a slow failover stays for this long after its cause has gone, so that it does not
 * come and go while the wait is near the limit.
 */
#define EXCESS_LINGER_NS	(10 * CLOCK_NS_PER_S)

/* ----------
 * What the primary knows of one standby
 * ----------
 */

/*
 * Records a standby's report, and notes when its receipt and replay have advanced.  The WAL that
 * counts as "missing" on the standby is whatever the next primary would have beyond its own position.
 * That is at least the committed WAL, and most likely all that any voter has.
 */
void
replay_plan_hear(ReplayPlan *plan, int32_t node_id, ReplayReport report,
				 uint64_t committed, uint64_t flushed, uint64_t now_ns)
{
	ReplayPeer *peer = &plan->peers[node_id];
	ReceiptLook look = {
		.received = report.replayed + report.backlog,
		.offered = flushed,
		.round_trip_ns = peer->round_trip_ns
	};
	uint64_t	missing = MAX(MAX(committed, plan->newest), look.received) - look.received;
	bool		is_excused = report.state == REPLAY_PAUSED ||
	(report.state == REPLAY_BLOCKED && !plan->cancels[node_id]);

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

/*
 * Returns whether so much time has passed since since_ns that a condition counts as lasting, and not
 * as chance.
 */
static bool
has_lasted(const ReplayFacts *facts, uint64_t since_ns)
{
	return clock_elapsed_ns(since_ns, facts->now_ns) > MAX(LASTING_NS, RESPONSE_HEARTBEATS * facts->heartbeat_ns);
}

/* Returns the lag, in seconds, at which the standbys are to be kept. */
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

/*
 * Returns the bytes that the standby has yet to replay: its backlog, plus the WAL that it has not
 * received if replay is behind.  While replay keeps up with receipt, the missing WAL causes no wait
 * for replay.
 */
static double
replay_work_of(const ReplayPeer *peer)
{
	return (double) (peer->report.backlog + (peer->report.state == REPLAY_BEHIND ? peer->missing : 0));
}

/*
 * Returns the seconds that the standby needs to replay its pending WAL.  If a query holds up replay,
 * no more than CAUTIOUS_RATE is assumed, because the waiting WAL may replay far more slowly than what
 * was measured.
 */
static double
replay_lag_of(const ReplayPeer *peer)
{
	double		rate = replay_rate_of(peer);

	return replay_work_of(peer) / (peer->report.state == REPLAY_BLOCKED ? MIN(rate, CAUTIOUS_RATE) : rate);
}

/*
 * Returns the seconds in which the standby would receive that many bytes, or 0 if no limit of its rate
 * is known.
 */
static double
time_to_receive(const ReplayPeer *peer, uint64_t bytes)
{
	double		rate = wal_meter_receipt_rate(&peer->receipt);

	return rate > 0 ? bytes / rate : 0;
}

/* Returns the standby's lag in seconds, which is that of its slower stage, receipt or replay. */
static double
lag_of(const ReplayPeer *peer)
{
	return MAX(time_to_receive(peer, peer->missing), replay_lag_of(peer));
}

/*
 * Returns whether the standby has stopped receiving WAL that it lacks.  That is not assumed while its
 * replay is behind, because after a broken stream PostgreSQL reconnects only when it has replayed all
 * that it has.
 */
static bool
receives_nothing(const ReplayFacts *facts, const ReplayPeer *peer)
{
	return has_lasted(facts, peer->received_ns) && peer->report.state != REPLAY_BEHIND &&
		clock_elapsed_ns(peer->received_ns, facts->now_ns) > wal_meter_receipt_patience_ns(&peer->receipt);
}

/* Returns why the standby makes no progress, or HALT_NONE if it does. */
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
 * Returns the seconds that a failover would wait for the standby to receive WAL, or -1 if that is not
 * known.
 *
 * PostgreSQL streams a new timeline from the beginning of the segment in which it forks, so all
 * standbys but the successor receive that part again.  The result is at least the time for which the
 * stream has been stalled, which substitutes for a rate that has not been measured yet.
 */
static double
receipt_wait_of(const ReplayFacts *facts, const ReplayPeer *peer, bool is_successor)
{
	uint64_t	repeated = is_successor ? 0 : (peer->receipt.received + peer->missing) % facts->segment_size;

	if (receives_nothing(facts, peer))
		return -1;
	return MAX(time_to_receive(peer, peer->missing + repeated), wal_meter_seconds(peer->heard_ns - peer->received_ns));
}

/*
 * Returns the seconds that a failover would wait for the standby to replay its WAL, or -1 if that is
 * not known.  While replay is running, its rate is unknown for two of the standby's reports at most.
 */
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

/*
 * Returns whether the wait "one" is longer than "other".  A negative value means unknown, and counts
 * as longer than any known wait.
 */
static bool
is_longer(double one, double other)
{
	return other >= 0 && (one < 0 || one > other);
}

/*
 * Returns what a failover would wait for on that standby: its receipt or its replay, whichever takes
 * longer.
 */
static ReplayWait
wait_for(const ReplayPlan *plan, const ReplayFacts *facts, int32_t id, bool is_successor)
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
 * Returns the cost, in seconds, of having a failover wait for that standby; the cheapest standbys are
 * chosen.  The cost is adjusted so that as few queries as possible are canceled.  It is raised for a
 * standby on which queries hold up replay, and capped for one that has recently been asked to cancel
 * its queries.
 */
static double
cost_of(const ReplayPlan *plan, const ReplayFacts *facts, int32_t id)
{
	const ReplayPeer *peer = &plan->peers[id];
	double		replay = replay_lag_of(peer);

	if (peer->asked_ns != 0 && !has_lasted(facts, peer->asked_ns))
		replay = MIN(replay, target_of(facts));
	else if (peer->report.state == REPLAY_BLOCKED)
		replay += target_of(facts);
	return MAX(replay, receipt_wait_of(facts, peer, false)) + wal_meter_seconds(FOLLOWER_SYNCS * peer->report.sync_ns);
}

/*
 * Returns whether standby "one" would delay a failover less than "other".  They are compared by why
 * they make no progress, if that is so, and then by the expected wait.
 */
static bool
comes_before(const ReplayPlan *plan, const ReplayFacts *facts, int32_t one, int32_t other)
{
	const uint8_t *halts = plan->forecast.halts;

	if (halts[one] != halts[other])
		return halts[one] < halts[other];
	return cost_of(plan, facts, one) < cost_of(plan, facts, other);
}

/*
 * Fills "order" with the IDs of the voting standbys that have reported recently, the best first, and
 * returns their number.  It also updates their timestamps and the reasons why any of them makes no
 * progress, and forgets all other nodes.
 */
static int
list_standbys(ReplayPlan *plan, const ReplayFacts *facts, int32_t *order)
{
	int			count = 0;

	for (int32_t id = 0; id < facts->node_count; id++)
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
		plan->forecast.halts[id] = (uint8_t) halt_of(facts, peer);
		for (; place > 0 && comes_before(plan, facts, id, order[place - 1]); place--)
			order[place] = order[place - 1];
		order[place] = id;
		count++;
	}
	return count;
}

/*
 * Returns the index in "order" of the standby that would probably be elected, or -1 if there is none.
 *
 * That is normally the standby with the first rank, that is, the first in the leader's order of
 * successors.  But ranks follow the backlogs with a delay, and under load they change by chance.  So
 * if that standby lags, and is not among those that a failover waits for anyway, it is chosen only
 * after it has kept the first rank for a while.
 */
static int
find_successor(const ReplayPlan *plan, const ReplayFacts *facts, const int32_t *order, int count)
{
	const ReplayPeer *peer;
	int			first = 0;

	while (first < count && facts->views[order[first]].rank != 0)
		first++;

	/*
	 * No standby is first in the order of successors if all have priority 0,
	 * but one of them would be promoted nevertheless.
	 */
	if (first == count)
		return count > 0 ? 0 : -1;
	peer = &plan->peers[order[first]];
	if (first < facts->needed || peer->within_ns == facts->now_ns ||
		has_lasted(facts, MAX(peer->within_ns, peer->unfavored_ns)))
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
 * Keeping those standbys within the limit
 * ----------
 */

/*
 * Returns the pace, the bytes of WAL per second to which commits are limited, for a stage of a standby
 * (receipt or replay) that has "bytes" to do at "rate".  If the stage's lag equals "target", the pace
 * is the stage's rate.  With a larger lag the pace is lower, and with a smaller one higher, so that
 * the difference fades.  The fading must take longer than the standby's reports do, or the lag would
 * oscillate.
 */
static double
pace_of_stage(const ReplayFacts *facts, double bytes, double rate, double target)
{
	double		fading = MAX(target_of(facts) / 2, wal_meter_seconds(RESPONSE_HEARTBEATS * facts->heartbeat_ns));

	return rate * MAX(1 + (target - bytes / rate) / fading, LEAST_PACE_SHARE);
}

/*
 * Returns the lag, in seconds, at which a standby's receipt of WAL is to be kept.  It is lower than
 * the general target, but at least half of it, to leave time for the part of a segment that a standby
 * receives again in a failover.
 */
static double
receipt_target_of(const ReplayFacts *facts, const ReplayPeer *peer)
{
	return MAX(target_of(facts) - time_to_receive(peer, facts->segment_size) * TARGET_SHARE, target_of(facts) / 2);
}

/*
 * Returns the pace, the bytes of WAL per second to which commits are limited, that suits the standby,
 * which is the lower of those for its replay and its receipt.
 */
static double
pace_for(const ReplayFacts *facts, const ReplayPeer *peer)
{
	double		receipt_rate = wal_meter_receipt_rate(&peer->receipt);
	double		pace = pace_of_stage(facts, replay_work_of(peer), replay_rate_of(peer), target_of(facts));

	if (receipt_rate == 0)
		return pace;
	return MIN(pace, pace_of_stage(facts, (double) peer->missing, receipt_rate, receipt_target_of(facts, peer)));
}

/*
 * Returns whether commits have to be slowed down ("paced") to keep this standby's lag at the target, a
 * fraction of pg_leader.max_replay_lag.  A lag that is caused by queries counts only once it has
 * lasted, so that canceling them is tried first.  While a pace is in force, half of the target
 * suffices to renew it, because a pace that works keeps the lag just below the target.
 */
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

/*
 * Decides whether the standby has to cancel queries, and lowers the plan's pace, the rate of WAL to
 * which commits are limited, if that is needed to keep the standby within pg_leader.max_replay_lag.
 */
static void
keep_within_limit(ReplayPlan *plan, const ReplayFacts *facts, int32_t id)
{
	ReplayPeer *peer = &plan->peers[id];

	if (peer->report.state == REPLAY_BLOCKED && replay_lag_of(peer) > target_of(facts))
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

/*
 * Returns whether a failover would wait so long for its slowest standby that users are to be warned.
 * If its length is not known, the time for which the standby has been lagging or stalled is used
 * instead.
 */
static bool
is_excessive(const ReplayPlan *plan, const ReplayFacts *facts)
{
	const ReplayWait *wait = &plan->forecast.slowest;
	const ReplayPeer *peer = &plan->peers[wait->node_id];
	uint64_t	since_ns = MIN(peer->prompt_ns, MIN(peer->received_ns, peer->replayed_ns));
	uint64_t	lasted_ns = clock_elapsed_ns(since_ns, facts->now_ns);
	double		lag = wait->lag < 0 ? wal_meter_seconds(lasted_ns) : wait->lag;
	bool		is_stuck = plan->forecast.halts[wait->node_id] >= HALT_STUCK;

	if (lasted_ns < LASTING_NS)
		return false;

	/*
	 * If pg_leader.max_replay_lag is set, a standby that stands still gets a
	 * warning of its own, and does not count here.
	 */
	if (facts->limit > 0)
		return lag > facts->limit && !is_stuck;
	return lag > NOTABLE_LAG && (is_stuck || wait->is_for_receipt || wait->backlog >= NOTABLE_BACKLOG);
}

/*
 * Sets the forecast's "excess", which says whether the time that a failover would wait for the
 * standbys is too long now, or was so recently.  "former" is the excessive wait of the previous
 * forecast.
 */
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
	int32_t		order[RAFT_MAX_NODES];
	int			count;
	int			successor;
	int			others = facts->needed - 1;
	uint64_t	follower_sync_ns = 0;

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
	forecast->slowest.node_id = forecast->catch_up.node_id = forecast->pacer = RAFT_NO_NODE;
	for (int place = 0; place < count; place++)
	{
		int32_t		id = order[place];
		ReplayWait	wait = wait_for(plan, facts, id, place == successor);
		ReplayWait	catch_up = wait_for(plan, facts, id, true);

		if (facts->views[id].position.timeline == facts->timeline)
			plan->newest = MAX(plan->newest, plan->peers[id].receipt.received);
		if (place != successor && others-- <= 0)
			continue;

		/*
		 * The standbys work in parallel, so the failover waits for the
		 * slowest.
		 */
		if (forecast->slowest.node_id == RAFT_NO_NODE || is_longer(wait.lag, forecast->slowest.lag))
			forecast->slowest = wait;
		if (forecast->catch_up.node_id == RAFT_NO_NODE || is_longer(catch_up.lag, forecast->catch_up.lag))
			forecast->catch_up = catch_up;
		if (place != successor)
			follower_sync_ns = MAX(follower_sync_ns, plan->peers[id].report.sync_ns);
		if (facts->limit > 0)
			keep_within_limit(plan, facts, id);
	}
	forecast->syncs_ns = SUCCESSOR_SYNCS * plan->peers[forecast->successor].report.sync_ns +
		FOLLOWER_SYNCS * follower_sync_ns;
	judge_excess(plan, facts, former_excess);
}
