/*-------------------------------------------------------------------------
 *
 * membership_exchange.c
 *		How a node comes by its membership, and whom that membership lets count.
 *
 * No log brings a membership, and it has to travel while there is no leader.  So every
 * message has its sender's stamp, any node offers its membership to a peer that lacks it,
 * and a newer one is taken from anybody.  A membership is stored before it is used or
 * told of, as the term is.
 *
 * Source: the specification MongoRaftReconfig (Schultz et al., OPODIS 2021).
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

#include <string.h>

/* How far a forced birth jumps past every generation that was told. */
#define FORCE_GENERATION_JUMP	(UINT64_C(1) << 20)

/* ----------
 * Who counts
 * ----------
 */

RaftNodeRole
exchange_role(const RaftNode *node, int32_t node_id)
{
	const RaftMembership *membership = &node->wanted.membership;
	uint64_t	incarnation = node_id == node->config.node_id ?
	node->wanted.incarnation : node->peers[node_id].incarnation;

	return membership->members[node_id].incarnation == incarnation ?
		membership->members[node_id].role : RAFT_NODE_NONE;
}

/* Nothing rests on a node that has no state, or that its membership has never counted. */
static bool
is_unattached(const RaftNode *node)
{
	return node->wanted.standing != RAFT_MEMBER ||
		node->wanted.membership.members[node->config.node_id].incarnation != node->wanted.incarnation;
}

bool
exchange_is_peer(const RaftNode *node, int32_t node_id)
{
	const RaftMembership *membership = &node->wanted.membership;

	return node_id != node->config.node_id && membership_role(membership, node_id) != RAFT_NODE_NONE &&
		membership_role(membership, node->config.node_id) != RAFT_NODE_NONE;
}

bool
exchange_is_majority(const RaftNode *node, const QuorumSet *nodes)
{
	Quorum		majority = membership_majority(&node->wanted.membership);
	int32_t		count = 0;

	for (int32_t i = 0; i < node->config.node_count; i++)
		count += quorum_set_has(nodes, i) && exchange_role(node, i) >= RAFT_NODE_WITNESS;
	return count >= majority.needed;
}

bool
exchange_has_own_stamp(const RaftNode *node, const RaftStamp *stamp)
{
	return membership_compare_stamps(stamp, &node->wanted.membership.stamp) == 0;
}

/* ----------
 * Offers
 * ----------
 */

static bool
lacks_membership(const RaftNode *node, const RaftPeer *peer)
{
	const RaftStamp *own = &node->wanted.membership.stamp;

	return membership_compare_stamps(&peer->stamp, own) < 0 && !membership_same_contents(&peer->stamp, own);
}

/*
 * A peer that is silent may be new, or know none of the present addresses.  It can
 * answer only when it has the membership.
 */
bool
exchange_offer_is_due(const RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];
	uint64_t	pause_ns = RAFT_PROBE_INTERVAL_NS / 2;

	if (!membership_is_stored(&node->wanted.membership))
		return false;

	/*
	 * Unattached nodes would draw each other from cluster to cluster for
	 * ever.
	 */
	if (is_unattached(node))
		return false;
	if (peer->last_heard_ns != 0 && node->now_ns - peer->last_heard_ns < 2 * RAFT_PROBE_INTERVAL_NS)
	{
		if (!lacks_membership(node, peer))
			return false;
		if (peer->last_heard_ns >= peer->offered_ns)
			pause_ns = timings_resend_interval_ns(node);
	}
	else if (node->role != RAFT_LEADER && node->leader_id != RAFT_NO_NODE)
		return false;
	return peer->offered_ns == 0 || node->now_ns - peer->offered_ns >= pause_ns;
}

/* ----------
 * Taking a membership
 * ----------
 */

void
exchange_set_membership(RaftNode *node, const RaftMembership *membership)
{
	RaftMembership *own = &node->wanted.membership;

	for (int32_t i = 0; i < RAFT_MAX_NODES; i++)
	{
		RaftPeer   *peer = &node->peers[i];

		peer->offered_ns = 0;
		if (own->cluster_id == membership->cluster_id &&
			own->members[i].incarnation == membership->members[i].incarnation)
			continue;

		/* All of this was of another node. */
		peer->generation = peer->former_generation = node->wanted.peer_generation[i] = 0;
		peer->acknowledged_ns = node->expiry_ns[i] = 0;
		peer->confirmed_lsn = 0;
		if (own->cluster_id != membership->cluster_id)
			peer->last_heard_ns = peer->measured_ns = 0;
	}
	*own = *membership;
	node->config.node_count = membership->count;
	if (node->wanted.vote >= membership->count)
		node->wanted.vote = RAFT_VOTE_SPOILED;
	node->is_resuming = node->is_resuming && membership->is_paused;
	node->probe_ns = node->now_ns;
	persistence_want(node);
}

/*
 * Prepare for a membership with that newer stamp.  False: not now, as a primary cannot
 * enter its term.
 */
static bool
enter_stamp(RaftNode *node, const RaftStamp *stamp)
{
	bool		was_candidate = node->role == RAFT_PRE_CANDIDATE || node->role == RAFT_CANDIDATE;

	if (stamp->term > node->wanted.term)
	{
		if (primary_runs(node))
		{
			primary_meets_higher_term(node);
			return false;
		}
		election_adopt_term(node, stamp->term, RAFT_REASON_HIGHER_TERM);
	}

	/* A later leader may have paused the cluster, and has named nobody. */
	node->is_named_successor = false;

	/* Its grants were given for other roles. */
	if (was_candidate)
	{
		election_become_follower(node, RAFT_REASON_MEMBERSHIP);
		node->election_deadline_ns = node->now_ns + timings_delta_ns(node) +
			raft_random_below(node, 2 * timings_delta_ns(node));
	}
	return true;
}

bool
exchange_note_stamp(RaftNode *node, const RaftMessage *message)
{
	RaftStamp  *own = &node->wanted.membership.stamp;

	if (!membership_is_stored(&node->wanted.membership) || !standing_takes_part(node) ||
		membership_compare_stamps(&message->stamp, own) <= 0 || !membership_same_contents(&message->stamp, own) ||
		membership_role(&node->wanted.membership, message->stamp.author) != RAFT_NODE_VOTER)
		return true;

	/*
	 * The message may need the data, which cannot be fed while a write is
	 * due.
	 */
	if (!primary_has_data(node, message))
		return false;
	if (enter_stamp(node, &message->stamp))
	{
		election_become_follower(node, RAFT_REASON_MEMBERSHIP);
		*own = message->stamp;
		persistence_want(node);
	}
	return true;
}

static uint64_t
draw_nonzero(RaftNode *node)
{
	uint64_t	number;

	do
		number = raft_random(node);
	while (number == 0);
	return number;
}

static bool
is_acceptable(const RaftNode *node, const RaftMembership *membership)
{
	const RaftMembership *own = &node->wanted.membership;
	bool		is_own_cluster = own->count != 0 && membership->cluster_id == own->cluster_id;

	if (node->storage_failed || membership->stamp.term >= raft_term_limit(node) ||
		(!is_unattached(node) && membership->stamp.term > node->wanted.term + RAFT_TERM_JUMP_LIMIT))
		return false;
	if (is_own_cluster)
		return membership_compare_stamps(&membership->stamp, &own->stamp) > 0;

	/* What is left of a former cluster does not take it from a leader. */
	return is_unattached(node) && membership_role(membership, node->config.node_id) != RAFT_NODE_NONE &&
		node->leader_id == RAFT_NO_NODE;
}

RaftResult
exchange_take_membership(RaftNode *node, const RaftMembership *membership)
{
	bool		is_new_here = node->wanted.standing != RAFT_MEMBER ||
	membership->cluster_id != node->wanted.membership.cluster_id;
	bool		leads_on = !membership_is_stored(&node->wanted.membership) && membership->stamp.version == 1 &&
	membership->count == node->config.node_count && membership->stamp.term < node->wanted.term;

	if (!is_acceptable(node, membership) || !enter_stamp(node, &membership->stamp))
		return RAFT_DROPPED;

	/*
	 * The last membership goes ahead of the resignation, which starts an
	 * election.
	 */
	if (node->role == RAFT_LEADER && membership_is_given_up(membership))
		exchange_set_membership(node, membership);

	/*
	 * A leader has stamped its membership, so only a later one has a newer.
	 * But the setting has no stamp, and a predecessor may have begun to store
	 * it.
	 */
	if (node->role == RAFT_LEADER && !leads_on)
		handover_resign(node, RAFT_NO_NODE, RAFT_REASON_MEMBERSHIP);

	/*
	 * Its force is overtaken, and no later membership must look like its last
	 * one.
	 */
	if (node->wanted.incarnation == MEMBERSHIP_FORCING_INCARNATION)
		node->wanted.incarnation = draw_nonzero(node);
	exchange_set_membership(node, membership);
	if (node->role == RAFT_LEADER)
		change_stamp(node);
	if (is_new_here)
		standing_become_amnesiac(node, node->amnesia != RAFT_AMNESIA_NONE ?
								 node->amnesia : RAFT_AMNESIA_LEFT_BEHIND);
	if (membership_role(membership, node->config.node_id) == RAFT_NODE_NONE)
		raft_set_leader(node, RAFT_NO_NODE, 0, RAFT_REASON_MEMBERSHIP);
	return RAFT_OK;
}

/* ----------
 * Starting over
 * ----------
 */

/* The former incarnation's promises do not bind this one. */
static void
end_abstention(RaftNode *node)
{
	if (node->abstains)
		node->abstains_until_ns = node->now_ns;
	node->promise_lower_ns = node->now_ns;
}

/*
 * No membership names the new incarnation, so what the former one has voted, promised or
 * confirmed does not matter.  Its data is of unknown age until it has caught up.
 */
void
exchange_reincarnate(RaftNode *node)
{
	RaftDataMark mark = {node->config.failover && !node->config.is_witness, {0, 0}};

	node->wanted.incarnation = draw_nonzero(node);
	node->wanted.data_mark = mark;
	end_abstention(node);
	standing_become_member(node, node->wanted.term);
	node->probe_ns = node->now_ns;
}

const char *
exchange_birth_objection(const RaftNode *node, const RaftRequest *request)
{
	if (node->config.is_witness)
		return "A witness has no data to make a cluster from.";
	if (node->storage_failed)
		return "This node cannot write its state file.";
	if (node->is_data_leaving)
		return "The data of this node is being replaced.";
	if (request->kind == RAFT_REQUEST_FORCE)
		return force_objection(node);
	return node->config.node_count == 0 ? NULL : "This node belongs to a cluster already.";
}

void
exchange_leave_cluster(RaftNode *node)
{
	if (node->role == RAFT_LEADER)
		handover_resign(node, RAFT_NO_NODE, RAFT_REASON_MEMBERSHIP);
	election_become_follower(node, RAFT_REASON_MEMBERSHIP);
	node->resigns_left = 0;
	node->term_leader = RAFT_NO_NODE;
	cold_start_end(node);
}

/*
 * The new cluster ID keeps the memberships and the nodes of a former cluster out.  A forced
 * birth still waits for the promises that the node may have made there.
 */
void
exchange_found(RaftNode *node, uint64_t address, uint64_t term, bool is_forced)
{
	static const RaftDataMark whole = {false, {0, 0}};
	int32_t		self = node->config.node_id;
	RaftMembership *membership = &node->change.other;

	exchange_leave_cluster(node);
	if (is_forced)
		node->generation_used += FORCE_GENERATION_JUMP;
	else
		end_abstention(node);

	memset(membership, 0, sizeof(*membership));
	membership->cluster_id = draw_nonzero(node);
	membership->stamp.term = membership->stamp.changed_term = term;
	membership->stamp.version = 1;
	membership->stamp.author = self;
	membership->count = self + 1;
	membership->min_copies = 1;
	membership->members[self].incarnation = node->wanted.incarnation = draw_nonzero(node);
	membership->members[self].address = address;
	membership->members[self].role = membership->members[self].wanted = RAFT_NODE_VOTER;
	restore_add_followers(node, membership);
	exchange_set_membership(node, membership);
	node->wanted.data_mark = whole;
	standing_become_member(node, term);
	node->election_deadline_ns = node->now_ns;
}
