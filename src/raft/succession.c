/*-------------------------------------------------------------------------
 *
 * succession.c
 *		Ranks the followers, to decide which campaigns first when the leader is
 *		gone.
 *
 * Textbook Raft lets followers time out at random, and pays for that with
 * split votes and with a long wait for the first of them.  Here the leader
 * ranks its followers, and sends each its rank with every heartbeat.  A
 * follower of rank r waits r steps longer than the first, so that one node
 * campaigns alone, and the next only if that one fails.  (The idea is that of
 * ESCAPE, ICDCS 2022: successors prepared by the leader, with a clock that
 * lets stale ranks lose.)
 *
 * A rank only says when to campaign.  It is never a reason to grant or to
 * refuse a vote, so a wrong or stale rank costs time and nothing else.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/*
 * The timers of ranked followers are spread over at most this percentage of
 * election_timeout_min.
 */
#define RANKED_PERCENT_OF_MIN	30

/* That spread is also limited to this percentage of the span between the two election timeouts. */
#define RANKED_PERCENT_OF_SPAN	60

/*
 * Replay backlogs are compared in steps of this size, so that milliseconds of
 * replay change no rank.
 */
#define BACKLOG_STEP_BYTES		(UINT32_C(1) << 20)

/* Saving less replay than this is not worth another election. */
#define WORTHWHILE_BYTES		(4 * BACKLOG_STEP_BYTES)

/* Has the peer acknowledged one of this leader's last few heartbeats? */
bool
succession_is_fresh(const RaftNode *node, const RaftPeer *peer)
{
	uint64_t	fresh = RAFT_FRESH_HEARTBEATS * node->config.timings.heartbeat_interval_ns;

	return peer->acknowledged_ns != 0 &&
		peer->acknowledged_ns + fresh >= node->now_ns;
}

/* Could that peer win an election now, as far as the leader knows? */
bool
succession_is_eligible(const RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];

	return peer_id != node->config.node_id && succession_is_fresh(node, peer) &&
		peer->standing == RAFT_MEMBER && !peer->abstains && peer->priority > 0 &&
		(!node->config.failover || peer->data_state == RAFT_DATA_STANDBY) &&
		exchange_role(node, peer_id) == RAFT_NODE_VOTER && exchange_has_own_stamp(node, &peer->stamp);
}

/*
 * Does the peer have all of this leader's WAL?  Then no voter will refuse it
 * for its position, and no node has to be rewound if it takes over.
 */
bool
succession_has_all(const RaftNode *node, int32_t peer_id)
{
	return !node->config.failover ||
		raft_compare_positions(&node->peers[peer_id].position,
							   &node->data.position) >= 0;
}

/* Is the peer at most RAFT_IN_STEP_BYTES behind this leader? */
bool
succession_is_in_step(const RaftNode *node, int32_t peer_id)
{
	RaftPosition reached = node->peers[peer_id].position;

	reached.lsn += RAFT_IN_STEP_BYTES;
	return raft_compare_positions(&reached, &node->data.position) >= 0;
}

/*
 * Is the misfit "one" worse than "other"?  A misfit is the set of reasons why a node is not fit to
 * be the primary, and a greater value is worse.  A node that reports none, such as an older
 * version, is taken to fit.
 */
static bool
fits_worse(uint16_t one, uint16_t other)
{
	return one > other && one > RAFT_MISFIT_NONE;
}

/*
 * Does one eligible peer come before the other in the order of successors?  The first of these
 * criteria that differs decides, in favor of the peer that:
 *
 * 1. has not recently lost a lease or failed to write (ranks_last);
 * 2. streams from this primary;
 * 3. fits better;
 * 4. is in step with the WAL, since one that lags would be refused;
 * 5. has assessed its host;
 * 6. has the higher priority;
 * 7. has less WAL left to replay, which a promotion waits for;
 * 8. is known to fit;
 * 9. has more WAL, or else the lower ID.
 *
 * The exact position comes last, because standbys that are in step overtake
 * each other all the time.
 */
static bool
comes_before(const RaftNode *node, int32_t one_id, int32_t other_id)
{
	const RaftPeer *one = &node->peers[one_id];
	const RaftPeer *other = &node->peers[other_id];

	int			order = raft_compare_positions(&one->position, &other->position);
	bool		in_step = succession_is_in_step(node, one_id);

	if (one->ranks_last != other->ranks_last)
		return other->ranks_last;
	if (node->data.state == RAFT_DATA_PRIMARY && one->streams != other->streams)
		return one->streams;
	if (fits_worse(one->misfit, other->misfit) || fits_worse(other->misfit, one->misfit))
		return one->misfit < other->misfit;
	if (in_step != succession_is_in_step(node, other_id))
		return in_step;
	if ((one->misfit == RAFT_MISFIT_UNASSESSED) != (other->misfit == RAFT_MISFIT_UNASSESSED))
		return other->misfit == RAFT_MISFIT_UNASSESSED;
	if (one->priority != other->priority)
		return one->priority > other->priority;
	if (one->replay_backlog / BACKLOG_STEP_BYTES != other->replay_backlog / BACKLOG_STEP_BYTES)
		return one->replay_backlog < other->replay_backlog;
	if (one->misfit != other->misfit)
		return one->misfit == RAFT_MISFIT_NONE;
	return order != 0 ? order > 0 : one_id < other_id;
}

/*
 * Returns the peer that is first in the order of successors, or RAFT_NO_NODE if none could be
 * elected.  While the cluster is paused there is none, since an operator has to name the successor.
 */
int32_t
succession_first(const RaftNode *node)
{
	int32_t		first = RAFT_NO_NODE;
	int32_t		i;

	if (node->wanted.membership.is_paused)
		return RAFT_NO_NODE;
	for (i = 0; i < node->config.node_count; i++)
	{
		if (succession_is_eligible(node, i) &&
			(first == RAFT_NO_NODE || comes_before(node, i, first)))
			first = i;
	}
	return first;
}

/*
 * Could the other nodes elect a leader that has reached the WAL position "needed", without this
 * leader's vote?  The standby with the newest data can win, even with priority 0.  A witness votes
 * for it, and so does a node whose data may be incomplete, unless that node may have confirmed more
 * WAL.
 */
bool
raft_is_replaceable(const RaftNode *node, const RaftPosition *needed)
{
	RaftPosition newest = {0, 0};
	QuorumSet	voters = {{0}};

	if (!lease_is_valid(node) || succession_first(node) == RAFT_NO_NODE)
		return false;
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (succession_is_fresh(node, peer) && peer->data_state == RAFT_DATA_STANDBY &&
			exchange_role(node, i) == RAFT_NODE_VOTER && raft_compare_positions(&peer->position, &newest) > 0)
			newest = peer->position;
	}
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (succession_is_fresh(node, peer) && peer->standing == RAFT_MEMBER &&
			!peer->abstains &&
			(exchange_role(node, i) == RAFT_NODE_WITNESS ||
			 (raft_is_known(&peer->position) && raft_compare_positions(&peer->position, &newest) <= 0)))
			quorum_set_add(&voters, i);
	}
	return exchange_is_majority(node, &voters) &&
		raft_compare_positions(&newest, needed) >= 0;
}

/*
 * Is that peer an answering voter with fewer than "limit" bytes of this
 * leader's WAL left to replay?
 */
static bool
has_less_to_replay(const RaftNode *node, int32_t peer_id, uint64_t limit)
{
	const RaftPeer *peer = &node->peers[peer_id];
	const RaftPosition *end = &node->data.position;

	return succession_is_fresh(node, peer) && peer->data_state == RAFT_DATA_STANDBY &&
		exchange_role(node, peer_id) == RAFT_NODE_VOTER &&
		peer->position.timeline == end->timeline && peer->position.lsn <= end->lsn &&
		end->lsn - peer->position.lsn + peer->replay_backlog < limit;
}

/*
 * Returns the node to which this elected standby should hand over so that
 * writes resume sooner, or RAFT_NO_NODE.
 *
 * Votes go by received WAL, so a few bytes can elect a node that is far behind
 * in replay.  Its followers stream these bytes from it while it replays, and
 * then one of them can be elected.  That saves time only if they can commit
 * without this node, because a standby confirms nothing of a new timeline
 * before it has replayed the previous one.
 *
 * A node tries this only once, since its successor may be unable to win, and
 * then this node is elected again.
 */
int32_t
raft_quicker_successor(const RaftNode *node, RaftMisfit own_misfit, uint64_t own_backlog, bool is_stuck)
{
	uint64_t	margin = is_stuck ? 0 : WORTHWHILE_BYTES;
	uint64_t	limit = own_backlog > margin ? own_backlog - margin : 0;
	int32_t		first = succession_first(node);
	int32_t		quicker = 0;

	if (primary_promote_to(node) == 0 || node->was_in_transfer || first == RAFT_NO_NODE)
		return RAFT_NO_NODE;
	if (node->peers[first].ranks_last || node->peers[first].priority < node->config.timings.priority ||
		fits_worse(node->peers[first].misfit, (uint16_t) own_misfit) ||
		!succession_has_all(node, first) || !has_less_to_replay(node, first, limit))
		return RAFT_NO_NODE;
	for (int32_t i = 0; i < node->config.node_count; i++)
		quicker += has_less_to_replay(node, i, limit);
	return quicker >= membership_copies(&node->wanted.membership).needed ? first : RAFT_NO_NODE;
}

/*
 * Should this elected node delay its promotion for that peer?  It should if the peer's host might
 * be fitter for a primary, and the peer only has to acknowledge a heartbeat of this term, or to
 * store this leader's membership.  A peer that has not answered may have died with the primary.  So
 * it is awaited for more than one round of heartbeats only if what this node's host lacks
 * (own_misfit) breaks queries.
 */
static bool
may_become_eligible(const RaftNode *node, int32_t peer_id, RaftMisfit own_misfit)
{
	const RaftPeer *peer = &node->peers[peer_id];
	bool		is_awaited;

	if (peer->acknowledged_ns != 0)
		is_awaited = fits_worse((uint16_t) own_misfit, peer->misfit) && !exchange_has_own_stamp(node, &peer->stamp);
	else
		is_awaited = own_misfit >= RAFT_MISFIT_LIBRARY ||
			node->now_ns - node->since_ns < node->config.timings.heartbeat_interval_ns;
	return is_awaited && peer_id != node->config.node_id && probe_is_in_touch(node, peer) &&
		peer->standing == RAFT_MEMBER && !peer->abstains && peer->priority > 0 && !peer->ranks_last &&
		peer->data_state == RAFT_DATA_STANDBY && exchange_role(node, peer_id) == RAFT_NODE_VOTER;
}

/*
 * Returns a node that is fitter to be the primary, as its host lacks less of what the databases
 * need, and for which this elected standby should delay its promotion, or RAFT_NO_NODE.  *is_ready
 * tells whether that node can take over now.
 *
 * A few bytes of WAL can elect a node that fits worse than another.  It has to hand over before its
 * promotion, since its first writes might damage an index.  Meanwhile the other node streams these
 * bytes from it.  A node tries this only once, and never if its predecessor has named it as the
 * successor.
 */
int32_t
raft_fitter_successor(const RaftNode *node, RaftMisfit own_misfit, bool *is_ready)
{
	int32_t		first;

	*is_ready = false;
	if (own_misfit <= RAFT_MISFIT_NONE || primary_promote_to(node) == 0 || node->was_in_transfer ||
		node->wanted.membership.is_paused)
		return RAFT_NO_NODE;
	first = succession_first(node);
	if (first != RAFT_NO_NODE && !node->peers[first].ranks_last &&
		fits_worse((uint16_t) own_misfit, node->peers[first].misfit))
	{
		*is_ready = succession_has_all(node, first);
		return first;
	}

	/*
	 * The lease needs only a majority, and the fitter node may be the last to
	 * answer.
	 */
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		if (may_become_eligible(node, i, own_misfit))
			return i;
	}
	return RAFT_NO_NODE;
}

/*
 * Clears the peers' ranks in the order of successors at the start of a leadership, when no peer has
 * acknowledged anything yet.
 */
void
succession_begin(RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
		node->peers[i].rank = RAFT_NO_RANK;
	node->rank_epoch = 0;
}

/*
 * Ranks the peers that could be elected in the order of successors.  If any rank has changed,
 * increments rank_epoch, by which followers recognize outdated ranks.  A leader calls this before
 * each round of heartbeats.
 */
void
succession_rank_peers(RaftNode *node)
{
	int32_t		order[RAFT_MAX_NODES];
	int32_t		count = 0;
	bool		changed = false;
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		int32_t		place;

		if (!succession_is_eligible(node, i))
		{
			changed |= node->peers[i].rank != RAFT_NO_RANK;
			node->peers[i].rank = RAFT_NO_RANK;
			continue;
		}
		for (place = count++; place > 0; place--)
		{
			if (!comes_before(node, i, order[place - 1]))
				break;
			order[place] = order[place - 1];
		}
		order[place] = i;
	}
	for (i = 0; i < count; i++)
	{
		changed |= node->peers[order[i]].rank != i;
		node->peers[order[i]].rank = i;
	}
	if (changed)
		node->rank_epoch++;
}

/*
 * Takes this follower's rank in the order of successors from a heartbeat, unless the follower
 * already has a newer ranking.
 */
void
succession_observe_rank(RaftNode *node, const RaftMessage *heartbeat)
{
	uint64_t	cap = timings_delta_cap_ns(node);

	if (heartbeat->rank_epoch < node->rank_epoch)
		return;
	node->rank_epoch = heartbeat->rank_epoch;
	node->rank = heartbeat->rank;
	node->rank_delay_ns = heartbeat->rank_delay_ns;
	if (node->rank_delay_ns < RAFT_DELTA_MIN_NS)
		node->rank_delay_ns = RAFT_DELTA_MIN_NS;
	if (node->rank_delay_ns > cap)
		node->rank_delay_ns = cap;
}

/*
 * Returns the span of time over which the election timers of followers with a rank in the order of
 * successors are spread.
 */
static uint64_t
ranked_span_ns(const RaftNode *node)
{
	const RaftTimings *timings = &node->config.timings;
	uint64_t	of_min = timings->election_timeout_min_ns / 100 *
	RANKED_PERCENT_OF_MIN;
	uint64_t	of_span = (timings->election_timeout_max_ns -
						   timings->election_timeout_min_ns) / 100 * RANKED_PERCENT_OF_SPAN;

	return of_min < of_span ? of_min : of_span;
}

/*
 * Returns a follower's election timeout.  The first ranks in the order of successors each have a
 * fixed timeout of their own.  Later ranks draw one from the rest of the allowed span, and a node
 * without a rank from the whole span.
 */
uint64_t
succession_timeout_ns(RaftNode *node)
{
	const RaftTimings *timings = &node->config.timings;
	uint64_t	least = timings->election_timeout_min_ns;
	uint64_t	span = timings->election_timeout_max_ns - least;
	uint64_t	ranked = ranked_span_ns(node);

	if (node->rank == RAFT_NO_RANK)
		return least + raft_random_below(node, span + 1);
	if ((uint64_t) node->rank * node->rank_delay_ns <= ranked)
		return least + (uint64_t) node->rank * node->rank_delay_ns;
	return least + ranked + 1 + raft_random_below(node, span - ranked);
}

/*
 * Returns how long a follower waits before it campaigns when its leader has resigned.  The
 * successor campaigns at once, and the others follow in the order of their ranks, one step
 * (rank_delay_ns) apart, in case it fails.  Even the first in rank waits a step, since an operator
 * may have named another successor.  On slow disks, all give the successor time to write its vote.
 */
uint64_t
succession_wait_after_resignation_ns(RaftNode *node)
{
	uint64_t	delta = timings_delta_ns(node);
	uint64_t	cap = node->config.timings.election_timeout_min_ns;
	uint64_t	wait;

	if (node->rank != RAFT_NO_RANK &&
		(uint64_t) node->rank * node->rank_delay_ns <= ranked_span_ns(node))
		wait = node->rank_delay_ns * ((uint64_t) node->rank + 1);
	else
		wait = 3 * delta + raft_random_below(node, 6 * delta);
	return (wait < cap ? wait : cap) + 2 * node->slow_write_ns;
}
