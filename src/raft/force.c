/*-------------------------------------------------------------------------
 *
 * force.c
 *		When an operator may force a new cluster, and how the former one ends.
 *
 * Survivors that kept the former membership could elect a lost server that returns.  So the
 * node first stores a last membership of that cluster, by which nobody can be elected, and
 * which travels like any other.  It creates the new cluster when every node that it hears
 * has stored that, too.  The last membership is the durable record of the decision: a node
 * that restarts in between goes on by itself.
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

static bool
is_under_way(const RaftNode *node)
{
	return membership_is_forced_by(&node->wanted.membership, node->config.node_id, node->wanted.incarnation);
}

/* ----------
 * Obstacles
 * ----------
 */

static bool
is_forced_by_peer(const RaftNode *node)
{
	int32_t		author = node->wanted.membership.stamp.author;

	/* Its last message may be older than its membership. */
	return membership_is_given_up(&node->wanted.membership) && force_hears(node, author) &&
		(node->peers[author].incarnation == MEMBERSHIP_FORCING_INCARNATION ||
		 !exchange_has_own_stamp(node, &node->peers[author].stamp));
}

/* In which role that node would take part in an election now. */
static RaftNodeRole
running_role(const RaftNode *node, int32_t node_id)
{
	bool		takes_part = node_id == node->config.node_id ? node->wanted.standing == RAFT_MEMBER :
	force_hears(node, node_id) && node->peers[node_id].standing == RAFT_MEMBER;

	return takes_part ? exchange_role(node, node_id) : RAFT_NODE_NONE;
}

/* As that node tells the others. */
static RaftData
told_data(const RaftNode *node, int32_t node_id)
{
	static const RaftPosition unknown = {0, 0};
	RaftMessage own = {0};

	if (node_id != node->config.node_id)
		return (RaftData)
	{
		node->peers[node_id].data_state, node->peers[node_id].position, false
	};
	primary_tell(node, &own);
	return (RaftData)
	{
		own.data_state, own.is_restored ? unknown : own.position, false
	};
}

/*
 * Could the nodes that run elect one of themselves, were there no pause?  Their number
 * alone does not show that: if no voter has usable data, force is the only way out.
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

/* Any role counts: a replica may be the last one that has a commit. */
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
	};
	int32_t		node_id;

	return sentences[raft_force_obstacle(node, &node_id)];
}

/* ----------
 * Giving up the former cluster
 * ----------
 */

/* When the last of the running nodes that lack the last membership counts as silent; 0: there is none. */
static uint64_t
survivors_awaited_until_ns(const RaftNode *node)
{
	uint64_t	until_ns = 0;

	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (force_hears(node, i) && until_ns < peer->last_heard_ns + RAFT_LISTENING_NS &&
			!(membership_is_given_up(&node->wanted.membership) && exchange_has_own_stamp(node, &peer->stamp)))
			until_ns = peer->last_heard_ns + RAFT_LISTENING_NS;
	}
	return until_ns;
}

/*
 * The others become replicas, and are not removed: so they go on offering the membership to
 * nodes that return, and their data can be compared if another force is needed.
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

	/* If two nodes are forced at once, one of them gives way. */
	last->stamp.version += 1 + (uint32_t) self;

	node->wanted.incarnation = MEMBERSHIP_FORCING_INCARNATION;
	exchange_set_membership(node, last);
	standing_become_member(node, term);
}

void
force_begin(RaftNode *node, uint64_t address)
{
	uint64_t	term = standing_term_past_all(node);

	if (is_under_way(node))
		return;
	if (membership_is_given_up(&node->wanted.membership) || survivors_awaited_until_ns(node) == 0)
		exchange_found(node, address, term, true);
	else
		give_up_cluster(node, address, term);
}

uint64_t
force_deadline(const RaftNode *node)
{
	uint64_t	listened_ns = node->start_ns + RAFT_LISTENING_NS;
	uint64_t	awaited_ns;

	if (!is_under_way(node) || node->storage_failed || node->is_data_leaving)
		return UINT64_MAX;
	awaited_ns = survivors_awaited_until_ns(node);
	return awaited_ns > listened_ns ? awaited_ns : listened_ns;
}

void
force_tick(RaftNode *node)
{
	if (node->now_ns >= force_deadline(node))
		exchange_found(node, node->wanted.membership.members[node->config.node_id].address, node->wanted.term, true);
}
