/*-------------------------------------------------------------------------
 *
 * cold_start.c
 *		After a start of all nodes, the one with the newest data campaigns first.
 *
 * Any majority can elect a leader that has every acknowledged commit.  But a
 * node with more WAL than that leader has diverged, and needs a rewind.  After a
 * power cut that is usually the former primary, which also recovers longest.
 *
 * So a node that has not known a leader since its start does not campaign while
 * it hears a peer that is still recovering, or has newer data.  It votes all the
 * same, and its wait has an end, so no guarantee depends on this rule.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/*
 * Might this peer have newer data than this node?  That is so if it is further ahead, or is still
 * recovering.
 *
 * A peer whose data is marked as possibly incomplete, or was written outside the cluster, also
 * reports RAFT_DATA_UNKNOWN, but waits for a leader, so it must not be waited for.  It can be
 * recognized because it still reports a position, or asks to rank last among the successors.
 */
static bool
may_be_newer(const RaftNode *node, const RaftPeer *peer)
{
	if (!probe_is_in_touch(node, peer) || peer->standing != RAFT_MEMBER ||
		peer->database != node->config.database)
		return false;
	if (peer->data_state == RAFT_DATA_UNKNOWN)
		return !raft_is_known(&peer->position) && !peer->ranks_last;
	return peer->data_state == RAFT_DATA_STANDBY &&
		raft_compare_positions(&peer->position, &node->data.position) > 0;
}

/*
 * Returns the peer for which this node delays its campaign after a start, because that peer may
 * have newer data, or RAFT_NO_NODE.  A peer that is still recovering is preferred, since a peer
 * with newer data waits for that one too.
 */
int32_t
cold_start_awaited(const RaftNode *node)
{
	int32_t		awaited = RAFT_NO_NODE;

	if (node->role != RAFT_FOLLOWER || node->now_ns >= node->cold_until_ns ||
		node->wanted.membership.is_paused)
		return RAFT_NO_NODE;
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		if (exchange_role(node, i) == RAFT_NODE_VOTER && may_be_newer(node, &node->peers[i]) &&
			(awaited == RAFT_NO_NODE || node->peers[i].data_state == RAFT_DATA_UNKNOWN))
			awaited = i;
	}
	return awaited;
}

/*
 * Returns true, and postpones the election timer, if this node should wait for
 * a peer that may have newer data.  The first such call starts the limited
 * wait.  The wait after a resignation for a stall is made here too.
 */
bool
cold_start_defers(RaftNode *node)
{
	bool		begins = node->is_cold && node->cold_until_ns == 0;

	if (begins)
		node->cold_until_ns = node->now_ns + node->config.cold_start_wait_ns;
	if (cold_start_awaited(node) == RAFT_NO_NODE)
	{
		if (begins)
			node->cold_until_ns = 0;
		if (stall_yields_to(node) == RAFT_NO_NODE)
			return false;
	}

	/*
	 * Probe now, or we would learn late that the peer has finished its
	 * recovery.
	 */
	probe_again(node);
	node->election_deadline_ns = node->now_ns + node->config.timings.heartbeat_interval_ns +
		raft_random_below(node, timings_delta_ns(node));
	return true;
}

void
cold_start_end(RaftNode *node)
{
	node->is_cold = false;
	node->cold_until_ns = 0;
}
