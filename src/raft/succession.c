/*-------------------------------------------------------------------------
 *
 * succession.c
 *		Who goes first when the leader is gone: ranks.
 *
 * Textbook Raft lets followers time out at random, and pays for it with split
 * votes and with a long wait for the first of them.  Here the leader ranks its
 * followers and tells each its rank with every heartbeat; a follower of rank r
 * waits r steps longer than the first, so that one asks alone, and the next
 * one only if it fails.  (The idea is that of ESCAPE, ICDCS 2022: successors
 * prepared by the leader, with a clock that lets stale ranks lose.)
 *
 * A rank only says when to ask.  It is never a reason to grant or to refuse
 * a vote, so a wrong or stale one costs time and nothing else.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/* Ranked followers wait at most this part of the least timeout longer, ... */
#define RANKED_PERCENT_OF_MIN	30

/* ... or this part of the span between the two timeouts, if that is less. */
#define RANKED_PERCENT_OF_SPAN	60

/* Replay backlogs count in whole steps: milliseconds of replay change no rank. */
#define BACKLOG_STEP_BYTES		(UINT32_C(1) << 20)

/* To save less replay than this is not worth another election. */
#define WORTHWHILE_BYTES		(4 * BACKLOG_STEP_BYTES)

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

/* Then nobody has a reason to refuse it, and nobody has to be rewound. */
bool
succession_has_all(const RaftNode *node, int32_t peer_id)
{
	return !node->config.failover ||
		raft_compare_positions(&node->peers[peer_id].position,
							   &node->data.position) >= 0;
}

bool
succession_is_in_step(const RaftNode *node, int32_t peer_id)
{
	RaftPosition reached = node->peers[peer_id].position;

	reached.lsn += RAFT_IN_STEP_BYTES;
	return raft_compare_positions(&reached, &node->data.position) >= 0;
}

/* A node that has not told a misfit, as an older version does not, is not taken to have one. */
static bool
fits_worse(uint16_t one, uint16_t other)
{
	return one > other && one > RAFT_MISFIT_NONE;
}

/*
 * Does one of two eligible peers come before the other?  One that could not hold a
 * lease, or could not write, not long ago comes last; before it one that does not
 * stream from this primary; before that one that fits worse; before that one that
 * lags with the data, and would be refused; and before that one that has yet to
 * assess its host.  Among the others, which are now a few records ahead and now
 * behind, priority decides, then the least WAL left to replay, which a promotion
 * waits for, then that it is known to fit, then the position, then the id.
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

/* Who is to follow the leader, or RAFT_NO_NODE.  During a pause an operator says that. */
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
 * The standby with the newest data can win, if need be as a caretaker.  A node
 * with marked data votes for it unless its bound is higher, and a witness does.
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

/* Has that voter less than so many bytes of this leader's WAL left to replay? */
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
 * Votes go by received WAL, so a few bytes can elect a node that is far behind in replay.  Its
 * followers stream these bytes from it while it replays, and then one of them can be elected.
 * That saves time only if they can commit without this node, because a standby confirms
 * nothing of a new timeline before it has replayed the former one.
 *
 * A node tries this once.  Its successor may be unable to win, and then it is elected again.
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
 * Might that peer fit better, and does it only have to acknowledge a heartbeat of this term, or to
 * store this leader's stamp?  It may have died with the primary, so only a misfit that breaks queries
 * is worth more than one round of heartbeats.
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
 * A few bytes of WAL can also elect a node that fits worse than another.  It has to give way
 * before its promotion, as its first writes might damage an index.  Meanwhile the other node
 * streams these bytes from it.
 *
 * As above, a node tries this once, and never if its predecessor has named it.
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

/* Leaders, at the start of a term: nobody has acknowledged anything yet. */
void
succession_begin(RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
		node->peers[i].rank = RAFT_NO_RANK;
	node->rank_epoch = 0;
}

/* Leaders, before each round: rank the peers; a change begins an epoch. */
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

/* Followers: the rank that the present leader gave; none of an older epoch. */
void
succession_note_rank(RaftNode *node, const RaftMessage *heartbeat)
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

/* Over how long the timers of ranked followers are spread. */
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
 * How long a follower waits for its leader.  The first ranks have moments of
 * their own; those behind share what is left at random; without a rank it is
 * the whole span.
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
 * How long a follower waits when its leader has resigned.  The successor asks
 * at once, and the others, each in a step of its own, if it fails: who is first
 * in rank need not be the successor that an operator has named.  On slow disks
 * they give the successor time to write its vote.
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
