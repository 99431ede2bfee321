/*-------------------------------------------------------------------------
 *
 * force.c
 *		Decides when an operator may force a new cluster, and ends the old
 *		cluster.
 *
 * Surviving nodes that kept the old membership could elect a lost server that
 * returns.  So the forced node first "gives up" the old cluster: it stores a
 * last membership, under which no node can be elected, and which spreads like
 * any other.  It creates the new cluster when every node that it hears has
 * stored that membership too.  The last membership is also the durable record
 * of the decision, so a node that restarts in between continues by itself.
 *
 * Of the nodes that hear each other, only one creates a cluster.  If several
 * store a last membership at once, one of these supersedes the others.  A node
 * that has created its cluster sends nothing more to the old one, but that
 * silence must not be taken for its loss.  So it answers each offer of the old
 * membership (wire/offers.h), which the offering node learns as a "departure".
 * While those answers come, no force begins, and one that has begun ends.
 *
 * restore.c adds what is needed if some of the nodes were restored.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

bool
force_hears(const RaftNode *node, int32_t node_id)
{
	const RaftPeer *peer = &node->peers[node_id];

	return exchange_is_peer(node, node_id) && peer->last_heard_ns != 0 &&
		node->now_ns - peer->last_heard_ns < RAFT_LISTENING_NS;
}

/*
 * Is this node forcing a new cluster?  That is so if it has stored the membership that ends its old
 * cluster, but has not yet created the new one.
 */
static bool
is_under_way(const RaftNode *node)
{
	return membership_is_forced_by(&node->wanted.membership, node->config.node_id, node->wanted.incarnation);
}

/* ----------
 * Obstacles
 * ----------
 */

/*
 * Is a running peer forcing a new cluster?  That is so if it is the author of the membership that
 * ends this cluster, and has not yet created the new one.
 */
static bool
is_forced_by_peer(const RaftNode *node)
{
	int32_t		author = node->wanted.membership.stamp.author;

	/*
	 * The author's last message may predate the membership that it has sent.
	 * So an author that reports another term or version of the membership
	 * than ours also counts as still forcing.
	 */
	return membership_is_given_up(&node->wanted.membership) && force_hears(node, author) &&
		(node->peers[author].incarnation == MEMBERSHIP_FORCING_INCARNATION ||
		 !exchange_has_own_stamp(node, &node->peers[author].stamp));
}

void
force_observe_departure(RaftNode *node, int32_t peer_id)
{
	node->departed_id = peer_id;
	node->departed_ns = node->now_ns;
}

/* Is a peer running in a cluster that has replaced this one? */
static bool
is_replaced(const RaftNode *node)
{
	return node->departed_ns != 0 && node->now_ns - node->departed_ns < RAFT_LISTENING_NS;
}

/*
 * Returns the role in which a node would take part in an election now, or
 * RAFT_NODE_NONE if it would not.
 */
static RaftNodeRole
running_role(const RaftNode *node, int32_t node_id)
{
	bool		takes_part = node_id == node->config.node_id ? node->wanted.standing == RAFT_MEMBER :
	force_hears(node, node_id) && node->peers[node_id].standing == RAFT_MEMBER;

	return takes_part ? exchange_role(node, node_id) : RAFT_NODE_NONE;
}

/*
 * Returns a node's data state and the WAL position by which it votes, as that node reports them to
 * its peers.
 */
static RaftData
told_data(const RaftNode *node, int32_t node_id)
{
	static const RaftPosition unknown = {0, 0};
	RaftMessage own = {0};

	if (node_id != node->config.node_id)
		return (RaftData)
	{
		.state = node->peers[node_id].data_state,.position = node->peers[node_id].position
	};
	primary_tell(node, &own);
	return (RaftData)
	{
		.state = own.data_state,.position = own.is_restored ? unknown : own.position
	};
}

/*
 * Could the running nodes elect a leader, if the cluster were not paused?  Counting them is not
 * enough: if no voter has usable data, forcing a new cluster is the only way out even with a
 * majority.
 */
static bool
could_elect(const RaftNode *node)
{
	QuorumSet	granting = {{0}};
	RaftPosition best = {0, 0};
	bool		has_candidate = false;

	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		RaftData	data = told_data(node, i);

		if (running_role(node, i) != RAFT_NODE_VOTER || (node->config.failover && data.state < RAFT_DATA_STANDBY))
			continue;
		has_candidate = true;
		if (raft_compare_positions(&data.position, &best) > 0)
			best = data.position;
	}
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		RaftNodeRole role = running_role(node, i);
		RaftData	data = told_data(node, i);
		bool		is_content = raft_is_known(&data.position) && raft_compare_positions(&data.position, &best) <= 0;

		if (role == RAFT_NODE_WITNESS || (role == RAFT_NODE_VOTER && (!node->config.failover || is_content)))
			quorum_set_add(&granting, i);
	}
	return has_candidate && exchange_is_majority(node, &granting);
}

/*
 * Returns the obstacle that a running peer's data puts in the way of forcing a new cluster from
 * this node, or RAFT_FORCE_FREE.  Peers of any role are compared, since a replica may be the last
 * node that has a commit.
 */
static RaftForceObstacle
data_obstacle(const RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];
	RaftPosition end = restore_end_of_wal(node, peer_id);

	if (!node->config.failover || !force_hears(node, peer_id) || peer->is_witness)
		return RAFT_FORCE_FREE;
	if (peer->data_state < RAFT_DATA_STANDBY && !raft_is_known(&end))
		return RAFT_FORCE_UNKNOWN_DATA;
	if (peer->database != node->config.database)
		return RAFT_FORCE_OTHER_DATABASE;
	return raft_compare_positions(&end, &node->data.position) > 0 ? RAFT_FORCE_NEWER_DATA : RAFT_FORCE_FREE;
}

RaftForceObstacle
raft_force_obstacle(const RaftNode *node, int32_t *node_id)
{
	int32_t		newest = restore_newest_node(node);
	uint64_t	term;

	*node_id = RAFT_NO_NODE;
	if (is_under_way(node))
		return RAFT_FORCE_FREE;
	probe_reported_leader(node, node_id, &term);
	if (*node_id == RAFT_NO_NODE)
		*node_id = lease_acting_leader(node);
	if (*node_id != RAFT_NO_NODE)
		return RAFT_FORCE_LEADER;
	if (is_replaced(node))
	{
		*node_id = node->departed_id;
		return RAFT_FORCE_REPLACED;
	}
	if (is_forced_by_peer(node))
	{
		*node_id = node->wanted.membership.stamp.author;
		return RAFT_FORCE_OTHER_FORCE;
	}
	if (could_elect(node))
		return RAFT_FORCE_MAJORITY;
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		RaftForceObstacle obstacle = data_obstacle(node, i);

		if (obstacle == RAFT_FORCE_FREE)
			continue;
		*node_id = obstacle == RAFT_FORCE_NEWER_DATA && newest != RAFT_NO_NODE ? newest : i;
		return obstacle;
	}
	return RAFT_FORCE_FREE;
}

const char *
force_objection(const RaftNode *node)
{
	static const char *const sentences[] = {
		[RAFT_FORCE_FREE] = NULL,
		[RAFT_FORCE_LEADER] = "The cluster has a leader.",
		[RAFT_FORCE_MAJORITY] = "A majority of the nodes is running, and can elect a leader.",
		[RAFT_FORCE_UNKNOWN_DATA] = "Another node that is running has no final WAL position, "
		"so it may have newer data.",
		[RAFT_FORCE_OTHER_DATABASE] = "Another node that is running has a different database.",
		[RAFT_FORCE_NEWER_DATA] = "Another node that is running has newer data.",
		[RAFT_FORCE_OTHER_FORCE] = "Another node that is running is being forced.",
		[RAFT_FORCE_REPLACED] = "Another node that is running belongs to a cluster that has replaced this one.",
	};
	int32_t		node_id;

	return sentences[raft_force_obstacle(node, &node_id)];
}

/* ----------
 * Giving up the old cluster ----------
 */

/*
 * Returns until when a node that forces a new cluster has to wait for running peers that have not
 * yet stored the membership which ends the old one.  That is the time at which the last of them
 * will count as silent, or 0 if there is no such peer.  This node hears nothing while it writes
 * that membership, so their silence counts only from the end of the write.
 */
static uint64_t
survivors_awaited_until_ns(const RaftNode *node)
{
	uint64_t	until_ns = 0;

	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];
		uint64_t	since_ns = force_hears(node, i) ? peer->last_heard_ns : 0;

		if (quorum_set_has(&node->force_awaited, i) && since_ns < node->force_stored_ns)
			since_ns = node->force_stored_ns;
		if (since_ns != 0 && until_ns < since_ns + RAFT_LISTENING_NS && !exchange_has_own_stamp(node, &peer->stamp))
			until_ns = since_ns + RAFT_LISTENING_NS;
	}
	return until_ns;
}

/*
 * Ends the present cluster, before a new one is forced, by storing a last membership, in which this
 * node is the only voter.  The other nodes become replicas rather than being removed.  That way
 * they keep offering the membership to nodes that return, and their data can be compared if a new
 * cluster has to be forced again.
 */
static void
give_up_cluster(RaftNode *node, uint64_t address, uint64_t term)
{
	int32_t		self = node->config.node_id;
	RaftMembership *last = &node->change.other;

	exchange_leave_cluster(node);
	*last = node->wanted.membership;
	for (int32_t i = 0; i < last->count; i++)
	{
		RaftMember *member = &last->members[i];

		/* The marks of an earlier force do not hold for this one. */
		if (member->incarnation == MEMBERSHIP_FORCING_INCARNATION ||
			member->incarnation == MEMBERSHIP_FOLLOWING_INCARNATION)
			member->incarnation = 0;
		if (member->address == address)
			member->role = member->wanted = RAFT_NODE_NONE;
		else if (member->role != RAFT_NODE_NONE)
			member->role = RAFT_NODE_REPLICA;
	}
	last->members[self] = (RaftMember)
	{
		MEMBERSHIP_FORCING_INCARNATION, address, RAFT_NODE_VOTER, RAFT_NODE_VOTER
	};
	last->min_copies = 1;
	restore_mark_followers(node, last);
	last->is_paused = false;
	last->stamp.term = last->stamp.changed_term = term;
	last->stamp.author = self;

	/*
	 * Choose a version that no other node can choose, whichever it had, so
	 * that if two nodes force a new cluster at once, one membership
	 * supersedes the other.
	 */
	last->stamp.version = (last->stamp.version / RAFT_MAX_NODES + 1) * RAFT_MAX_NODES + (uint32_t) self;

	node->wanted.incarnation = MEMBERSHIP_FORCING_INCARNATION;
	exchange_set_membership(node, last);
	standing_become_member(node, term);
}

/*
 * Begins to force a new cluster from this node, as for "recover".  The new cluster is created
 * at once if no peer is running.  Otherwise this node first stores a last membership, which ends
 * the old cluster and spreads to the peers.  After an earlier force it always does, and gives all
 * peers time to answer, since a silent one may have left for the cluster of that force.
 */
void
force_begin(RaftNode *node, uint64_t address)
{
	uint64_t	term = standing_term_past_all(node);
	bool		is_alone = true;

	if (is_under_way(node))
		return;
	quorum_set_clear(&node->force_awaited);
	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		if (force_hears(node, i) || (membership_is_given_up(&node->wanted.membership) && exchange_is_peer(node, i)))
		{
			quorum_set_add(&node->force_awaited, i);
			is_alone = false;
		}
	}
	if (is_alone)
		exchange_found(node, address, term, true);
	else
		give_up_cluster(node, address, term);
}

void
force_observe_written(RaftNode *node)
{
	if (is_under_way(node) && !exchange_has_own_stamp(node, &node->durable.membership.stamp))
		node->force_stored_ns = node->now_ns;
}

/*
 * If this node is forcing a new cluster, returns when it may create that cluster; otherwise
 * UINT64_MAX.  That is after this node has listened for peers for a while, and every running peer
 * has stored the membership that ends the old cluster.  A force that comes too late ends at once.
 */
uint64_t
force_deadline(const RaftNode *node)
{
	uint64_t	listened_ns = node->start_ns + RAFT_LISTENING_NS;
	uint64_t	awaited_ns;

	if (!is_under_way(node) || node->storage_failed || node->is_data_leaving)
		return UINT64_MAX;
	if (is_replaced(node))
		return node->departed_ns;
	awaited_ns = survivors_awaited_until_ns(node);
	return awaited_ns > listened_ns ? awaited_ns : listened_ns;
}

void
force_tick(RaftNode *node)
{
	if (node->now_ns < force_deadline(node))
		return;
	if (is_replaced(node))
	{
		exchange_end_force(node);
		persistence_want(node);
	}
	else
		exchange_found(node, node->wanted.membership.members[node->config.node_id].address, node->wanted.term, true);
}
