/*-------------------------------------------------------------------------
 *
 * stall.c
 *		Detects a primary whose heartbeats arrive, but whose WAL does not.
 *
 * In Raft one message carries both heartbeat and records, so a leader that
 * cannot replicate loses its followers (thesis, 6.2).  Here the WAL has a
 * connection of its own.  If only that one fails, heartbeats keep a primary in
 * place that can commit nothing.
 *
 * Resigning costs a restart, and helps only if the others can do without the
 * primary.  So it takes a majority of all nodes, made of witnesses and of
 * standbys that could follow but receive nothing.  Slow standbys do not count,
 * nor do those that are rejoining or busy with replay.
 *
 * The node that has resigned has the most WAL, so it would win any election
 * that it enters.  It therefore yields to the others for a while after its
 * restart.  If it is promoted again all the same, the stall is detected again.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/* A standby that has returned gets at least the timeout divided by this to connect. */
#define RECONNECT_DIVISOR	5

/*
 * A standby that begins a WAL segment makes no progress for this many writes,
 * if its disk is as slow as this node's.
 */
#define SEGMENT_WRITES		2

/* A standby that changes its timeline makes no progress for this many of its own writes. */
#define TIMELINE_WRITES		10

/*
 * A replay backlog of 4 GB or more cannot be seen to shrink, as messages cap
 * it.  It is assumed to do so for this long.
 */
#define UNSEEN_REPLAY_NS	(600000 * RAFT_NS_PER_MS)

/* Does this leader write the timeline of its term, whether or not it accepts writes yet? */
static bool
is_promoted(const RaftNode *node)
{
	return node->data.state == RAFT_DATA_PRIMARY ||
		(node->data.state == RAFT_DATA_PROMOTING && node->data.position.timeline == node->wanted.term);
}

/*
 * Is the peer a standby that acknowledges this primary's heartbeats?  A whole
 * election timeout is allowed, so that a few lost datagrams change nothing.
 */
static bool
follows(const RaftNode *node, const RaftPeer *peer)
{
	return is_promoted(node) && peer->acknowledged_ns != 0 &&
		node->now_ns - peer->acknowledged_ns < node->config.timings.election_timeout_min_ns &&
		peer->data_state == RAFT_DATA_STANDBY;
}

/*
 * Does the peer lack WAL, without having advanced since the leader's last
 * round of heartbeats?  A position that a restart has set back does not count as progress.
 */
static bool
stands_still(const RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];

	return !succession_has_all(node, peer_id) &&
		raft_compare_positions(&peer->position, &peer->still_at) <= 0;
}

/*
 * Adjusts the time for which a standby counts as stalled, when it follows again after an absence.
 *
 * After a network fault (the standby has not restarted) that time starts again, since TCP may take
 * that long to resume.  A standby that has restarted connects at once, so its time keeps running.
 * Its absence counts too, but for no longer than it had been stalled before, because any standby of
 * a busy primary lacks some records when it stops.
 */
static void
observe_return(const RaftNode *node, RaftPeer *peer)
{
	uint64_t	waited_ns = peer->followed_ns - peer->still_since_ns;
	uint64_t	away_ns = node->now_ns - peer->followed_ns;

	if (peer->session == peer->followed_session)
		peer->still_since_ns = node->now_ns;
	else if (away_ns > waited_ns)
		peer->still_since_ns += away_ns - waited_ns;
	peer->is_away = false;
	peer->back_ns = node->now_ns;
}

/*
 * Records whether a standby that receives nothing has replayed more.  PostgreSQL connects again only
 * when replay has caught up, and until then the standby could neither be promoted nor confirm
 * anything to another primary.  Only a backlog below all earlier ones counts, so this has an end.
 *
 * Only acknowledgements have the backlog, so it can still rise shortly after the position has.
 */
static void
watch_replay(const RaftNode *node, RaftPeer *peer)
{
	uint64_t	still_ns = node->now_ns - peer->still_since_ns;
	bool		shrinks = peer->replay_backlog < peer->least_backlog;

	if (still_ns > 0 && (shrinks || (peer->replay_backlog == UINT32_MAX && still_ns < UNSEEN_REPLAY_NS)))
		peer->replayed_ns = node->now_ns;
	if (shrinks || still_ns < node->config.timings.election_timeout_min_ns)
		peer->least_backlog = peer->replay_backlog;
}

void
stall_watch(RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		RaftPeer   *peer = &node->peers[i];

		if (!follows(node, peer))
		{
			peer->is_away = true;
			continue;
		}
		if (peer->is_away)
			observe_return(node, peer);
		if (!stands_still(node, i))
			peer->still_since_ns = node->now_ns;
		watch_replay(node, peer);
		peer->still_at = peer->position;
		peer->followed_ns = node->now_ns;
		peer->followed_session = peer->session;
	}
}

void
stall_observe_first_commit(RaftNode *node)
{
	for (int32_t i = 0; i < node->config.node_count; i++)
		node->peers[i].still_since_ns = node->peers[i].followed_ns = node->now_ns;
}

/* Do witnesses and stalled standbys make a majority?  The standbys in "excused" do not count. */
static bool
has_stalled_majority(const RaftNode *node, uint64_t timeout_ns, const RaftPosition *needed, const QuorumSet *excused)
{
	QuorumSet	against = {{0}};
	bool		is_stalled = false;
	int32_t		i;

	if (!lease_is_valid(node))
		return false;
	timeout_ns += SEGMENT_WRITES * node->slow_write_ns;
	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (exchange_role(node, i) == RAFT_NODE_WITNESS && succession_is_fresh(node, peer))
			quorum_set_add(&against, i);
		if (exchange_role(node, i) != RAFT_NODE_VOTER || quorum_set_has(excused, i))
			continue;
		if (follows(node, peer) && !peer->is_away && stands_still(node, i) &&
			node->now_ns - peer->still_since_ns >= timeout_ns &&
			node->now_ns - peer->replayed_ns >= timeout_ns &&
			node->now_ns - peer->back_ns >= timeout_ns / RECONNECT_DIVISOR &&
			raft_compare_positions(&peer->position, needed) >= 0)
		{
			is_stalled = true;
			quorum_set_add(&against, i);
		}
	}
	return is_stalled && exchange_is_majority(node, &against) &&
		succession_first(node) != RAFT_NO_NODE;
}

bool
raft_is_stalled(const RaftNode *node, uint64_t timeout_ns, const RaftPosition *needed)
{
	static const QuorumSet nobody = {{0}};

	return node->data.state == RAFT_DATA_PRIMARY && has_stalled_majority(node, timeout_ns, needed, &nobody);
}

bool
raft_is_promotion_stalled(const RaftNode *node, uint64_t timeout_ns, const QuorumSet *excused)
{
	static const RaftPosition nothing = {0, 0};
	uint64_t	write_ns = 0;

	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		if (follows(node, &node->peers[i]) && write_ns < node->peers[i].storage_ns)
			write_ns = node->peers[i].storage_ns;
	}
	timeout_ns += TIMELINE_WRITES * write_ns;
	return node->data.state == RAFT_DATA_PROMOTING && has_stalled_majority(node, timeout_ns, &nothing, excused) &&
		raft_is_worth_another_promotion(node);
}

/* Could the peer take part in an election, as far as this follower knows? */
static bool
is_present(const RaftNode *node, const RaftPeer *peer)
{
	return probe_is_in_touch(node, peer) && peer->standing == RAFT_MEMBER &&
		exchange_has_own_stamp(node, &peer->stamp);
}

/* Would the peers elect a candidate that has this position, without this node's vote? */
static bool
could_win(const RaftNode *node, const RaftPosition *position)
{
	QuorumSet	voters = {{0}};

	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (is_present(node, peer) &&
			(exchange_role(node, i) == RAFT_NODE_WITNESS ||
			 (raft_is_known(&peer->position) && raft_compare_positions(&peer->position, position) <= 0)))
			quorum_set_add(&voters, i);
	}
	return exchange_is_majority(node, &voters);
}

/*
 * A node does not yield to one with more WAL.  That may have resigned for a stall since, and the two
 * would wait for each other.
 */
int32_t
stall_yields_to(const RaftNode *node)
{
	if (node->role != RAFT_FOLLOWER || node->has_heard_successor ||
		node->now_ns >= node->config.yields_until_ns || node->wanted.membership.is_paused)
		return RAFT_NO_NODE;
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (is_present(node, peer) && peer->priority > 0 && peer->data_state == RAFT_DATA_STANDBY &&
			exchange_role(node, i) == RAFT_NODE_VOTER && peer->database == node->config.database &&
			raft_compare_positions(&peer->position, &node->data.position) <= 0 && could_win(node, &peer->position))
			return i;
	}
	return RAFT_NO_NODE;
}
