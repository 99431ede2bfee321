/*-------------------------------------------------------------------------
 *
 * renewal.c
 *		Renews the durable record, so that peers notice a restored snapshot.
 *
 * Term and vote can stay the same for months, while a standby confirms commits
 * all the time.  A snapshot from the same term would bring back a valid record
 * beside data that lacks these commits.  So with failover a node writes its
 * record again every second, with the next generation and with the generations
 * that it has seen of its peers.  standing_observe_peer() does the rest.
 *
 * An idle cluster goes on writing: a peer that stops before the next commit has
 * to know already that a snapshot taken during the idle time is out of date.
 *
 * Nothing waits for a renewal.  It changes neither term nor vote, and the new
 * generation is not reported before it is durable, so it does not matter
 * whether a restart finds a renewal that has failed or was cut short.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

#define RENEWAL_INTERVAL_NS		(1000 * RAFT_NS_PER_MS)

/*
 * Has a majority been heard recently?  Only then may the state record be renewed, that is, written
 * again with the next generation (serial number).  Every message says which generation its sender
 * has seen, so none of these peers knows a later record.  A node that was restored from a snapshot,
 * and renewed its record alone, would reach the generation that its peers remember, and then pass
 * for up to date.
 */
static bool
hears_majority(const RaftNode *node)
{
	QuorumSet	heard = {{0}};
	int32_t		i;

	quorum_set_add(&heard, node->config.node_id);
	for (i = 0; i < node->config.node_count; i++)
	{
		uint64_t	heard_ns = node->peers[i].last_heard_ns;

		if (heard_ns != 0 && node->now_ns - heard_ns < 3 * RAFT_PROBE_INTERVAL_NS)
			quorum_set_add(&heard, i);
	}
	return exchange_is_majority(node, &heard);
}

bool
raft_wants_renewal(const RaftNode *node)
{
	return node->config.failover && node->config.node_count > 1 &&
		node->now_ns >= node->renew_at_ns && !raft_waits(node) &&
		standing_takes_part(node) && hears_majority(node);
}

RaftResult
renewal_begin(RaftNode *node)
{
	if (!raft_wants_renewal(node))
		return RAFT_INVALID;
	node->renewal_generation = ++node->generation_used;
	node->renewal_began_ns = node->now_ns;
	node->renew_at_ns = node->now_ns + RENEWAL_INTERVAL_NS;
	return RAFT_OK;
}

void
raft_renewal(const RaftNode *node, RaftDurable *durable)
{
	int32_t		i;

	*durable = node->durable;
	durable->generation = node->renewal_generation;
	for (i = 0; i < node->config.node_count; i++)
		durable->peer_generation[i] = node->peers[i].generation;
}

/*
 * Finishes a renewal, the periodic rewrite of the state record under a new serial number
 * (generation).  Starts to report that generation, now that it is durable, and schedules the next
 * renewal.
 */
void
renewal_done(RaftNode *node)
{
	/* A later record may have been written since the renewal began. */
	if (node->durable.generation < node->renewal_generation)
		node->durable.generation = node->wanted.generation = node->renewal_generation;

	persistence_observe_duration(node, node->now_ns - node->renewal_began_ns);

	/*
	 * Count the interval from the end of the renewal, so that a slow disk is
	 * not kept busy all the time.
	 */
	node->renew_at_ns = node->now_ns + RENEWAL_INTERVAL_NS;
}
