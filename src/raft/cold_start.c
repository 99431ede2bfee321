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
 * Data that waits for a leader, being marked or foreign, is told as unknown too.  But
 * its node has a bound, or ranks last.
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

/* A node that recovers is named first, as one with newer data waits for it too. */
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
		return false;
	}

	/* Nothing else would tell soon that the peer has finished its recovery. */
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
