/*-------------------------------------------------------------------------
 *
 * stall.c
 *		Finds out that a primary is heard, but that its records reach nobody.
 *
 * In Raft one message carries both heartbeat and records, so a leader that
 * cannot replicate loses its followers (thesis, 6.2).  Here the records have a
 * connection of their own.  If only that one fails, heartbeats keep a primary
 * in place that can commit nothing.
 *
 * Giving up costs a restart, and helps only if the others can do without the
 * primary.  So it takes a majority of all nodes that could follow, and get
 * nothing.  Slow standbys do not count, nor do those that are being mended.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/*
 * Does the peer follow this primary, and lack records?  A few lost datagrams
 * change nothing.  A network that was away does: its streams need time to
 * connect again.
 */
static bool
awaits_records(const RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];

	return node->data.state == RAFT_DATA_PRIMARY && peer->acknowledged_ns != 0 &&
		node->now_ns - peer->acknowledged_ns < node->config.timings.election_timeout_min_ns &&
		peer->data_state == RAFT_DATA_STANDBY && !succession_has_all(node, peer_id);
}

static bool
stands_still(const RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];

	return awaits_records(node, peer_id) &&
		raft_compare_positions(&peer->position, &peer->still_at) == 0;
}

void
stall_watch(RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		RaftPeer   *peer = &node->peers[i];

		if (stands_still(node, i))
			continue;
		peer->still_at = peer->position;
		peer->still_since_ns = node->now_ns;
	}
}

bool
raft_is_stalled(const RaftNode *node, uint64_t timeout_ns, const RaftPosition *needed)
{
	int32_t		stalled = 0;
	int32_t		i;

	if (!lease_is_valid(node))
		return false;
	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (stands_still(node, i) && node->now_ns - peer->still_since_ns >= timeout_ns &&
			raft_compare_positions(&peer->position, needed) >= 0)
			stalled++;
	}
	return stalled >= quorum_size(node->config.node_count) &&
		succession_first(node) != RAFT_NO_NODE;
}
