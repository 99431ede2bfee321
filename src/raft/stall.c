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
 * nor do those that are rejoining.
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

/*
 * Is the peer a standby that acknowledges this primary's heartbeats?  A whole
 * election timeout is allowed, so that a few lost datagrams change nothing.
 */
static bool
follows(const RaftNode *node, const RaftPeer *peer)
{
	return node->data.state == RAFT_DATA_PRIMARY && peer->acknowledged_ns != 0 &&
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
		peer->still_at = peer->position;
		peer->followed_ns = node->now_ns;
		peer->followed_session = peer->session;
	}
}

bool
raft_is_stalled(const RaftNode *node, uint64_t timeout_ns, const RaftPosition *needed)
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
		if (exchange_role(node, i) != RAFT_NODE_VOTER)
			continue;
		if (follows(node, peer) && !peer->is_away && stands_still(node, i) &&
			node->now_ns - peer->still_since_ns >= timeout_ns &&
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
