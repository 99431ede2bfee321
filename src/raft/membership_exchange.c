/*-------------------------------------------------------------------------
 *
 * membership_exchange.c
 *		How a node obtains its membership, and which nodes count under it.
 *
 * The membership is not replicated through a log, since it has to spread even
 * while there is no leader.  Instead, every message carries its sender's
 * stamp, any node offers its membership to a peer that lacks it, and a newer
 * one is accepted from any node.  Like the term, a membership is stored before
 * it is used or reported.
 *
 * Source: the specification MongoRaftReconfig (Schultz et al., OPODIS 2021).
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

#include <string.h>

/* How far a forced new cluster jumps past every generation that this node has used. */
#define FORCE_GENERATION_JUMP	(UINT64_C(1) << 20)

/* ----------
 * Which nodes count ----------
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

/*
 * Is this node free to join another cluster?  It is if it is not a MEMBER, or if its membership has
 * another incarnation (random identity) under its ID, since then no vote, lease or commit rests on
 * it.
 */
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

/*
 * Is the peer's membership older than ours, in its contents and not only in the term with which a
 * leader has stamped it?
 */
static bool
lacks_membership(const RaftNode *node, const RaftPeer *peer)
{
	const RaftStamp *own = &node->wanted.membership.stamp;

	return membership_compare_stamps(&peer->stamp, own) < 0 && !membership_same_contents(&peer->stamp, own);
}

/*
 * Should this node send its membership to that peer now?  It does so, at a
 * limited rate, if the peer has an older one.  A silent peer gets it from the
 * leader, or from any node while there is no leader: that peer may be new or
 * know none of the present addresses, and can answer only once it has the
 * membership.
 *
 * A cluster's last membership goes with every probe of a quiet peer, since a
 * peer that has left for the new cluster answers nothing else (force.c).
 */
bool
exchange_offer_is_due(const RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];
	uint64_t	pause_ns = RAFT_PROBE_INTERVAL_NS / 2;
	bool		is_last = membership_is_given_up(&node->wanted.membership);
	uint64_t	silence_ns = is_last && !is_unattached(node) ? RAFT_PROBE_INTERVAL_NS / 2 : 2 * RAFT_PROBE_INTERVAL_NS;
	bool		is_silent = peer->last_heard_ns == 0 || node->now_ns - peer->last_heard_ns >= silence_ns;

	if (!membership_is_stored(&node->wanted.membership))
		return false;

	/*
	 * Nodes that count in no cluster make no offers, or they would pull each
	 * other from cluster to cluster forever.  But they too have to learn
	 * whether a silent peer has left for a new cluster, and a last membership
	 * pulls no node into its own (wire/offers.h).
	 */
	if (is_unattached(node) && !(is_last && is_silent))
		return false;
	if (!is_silent)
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

/*
 * Makes this the node's membership, and asks for it to be written to disk.  What was known about
 * nodes that it replaces is forgotten.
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

		/*
		 * The ID now belongs to a node with another random identity, or to
		 * another cluster, so forget the previous node.
		 */
		peer->generation = peer->former_generation = node->wanted.peer_generation[i] = 0;
		peer->acknowledged_ns = node->expiry_ns[i] = 0;
		peer->confirmed_lsn = 0;
		if (own->cluster_id != membership->cluster_id)
			peer->last_heard_ns = peer->measured_ns = 0;
	}
	if (own->cluster_id != membership->cluster_id)
		node->departed_ns = 0;
	*own = *membership;
	node->config.node_count = membership->count;
	if (node->wanted.vote >= membership->count)
		node->wanted.vote = RAFT_VOTE_SPOILED;
	node->is_resuming = node->is_resuming && membership->is_paused;
	node->probe_ns = node->now_ns;
	persistence_want(node);
}

/*
 * Prepares for a membership with this newer stamp (term and version), by entering its term if that
 * is higher, and ending any candidacy.  Returns false if the term is higher and this node is a
 * primary, which cannot enter it.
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

	/*
	 * Forget that a resigning leader has named this node as its successor.  A
	 * later leader may have paused the cluster without naming one.
	 */
	node->is_named_successor = false;

	/*
	 * End a candidacy, because its votes were granted under the old
	 * membership's roles.
	 */
	if (was_candidate)
	{
		election_become_follower(node, RAFT_REASON_MEMBERSHIP);
		node->election_deadline_ns = node->now_ns + timings_delta_ns(node) +
			raft_random_below(node, 2 * timings_delta_ns(node));
	}
	return true;
}

bool
exchange_observe_stamp(RaftNode *node, const RaftMessage *message)
{
	RaftStamp  *own = &node->wanted.membership.stamp;

	if (!membership_is_stored(&node->wanted.membership) || !standing_takes_part(node) ||
		membership_compare_stamps(&message->stamp, own) <= 0 || !membership_same_contents(&message->stamp, own) ||
		membership_role(&node->wanted.membership, message->stamp.author) != RAFT_NODE_VOTER)
		return true;

	/*
	 * Get the WAL position first: handling the message may need it, and this
	 * node accepts no such input once a write of the state file is pending.
	 */
	if (!primary_demand_data(node, message))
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

/*
 * Ends this node's force, if there is one, because another has prevailed.  The node draws a new
 * random identity, so that it takes no last membership for its own.  The caller asks for the write.
 */
void
exchange_end_force(RaftNode *node)
{
	if (node->wanted.incarnation == MEMBERSHIP_FORCING_INCARNATION)
		node->wanted.incarnation = draw_nonzero(node);
}

/*
 * May this node take the offered membership?  It takes a newer one of its own cluster.  It takes
 * one of another cluster only if that names it, and if this node counts in no cluster so far and
 * has no leader.
 */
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

	/*
	 * While this node hears a leader, the remains of an old cluster must not
	 * pull it away.
	 */
	return is_unattached(node) && membership_role(membership, node->config.node_id) != RAFT_NODE_NONE &&
		node->leader_id == RAFT_NO_NODE;
}

/*
 * Stores a membership that a peer has offered, or returns RAFT_DROPPED.  A node that is new to that
 * cluster is treated as having lost its state, and so starts afresh under a new random identity.
 */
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
	 * If this membership ends the cluster, because a node is forcing a new
	 * one, take it before resigning.  The peers then get it ahead of the
	 * resignation, which would otherwise start an election.
	 */
	if (node->role == RAFT_LEADER && membership_is_given_up(membership))
		exchange_set_membership(node, membership);

	/*
	 * A leader has stamped its membership with its own term, so a newer one
	 * implies a later leader, and this one resigns.  The exception (leads_on)
	 * is a leader that still uses pg_leader.cluster, which has no stamp: a
	 * predecessor may have begun to store that same membership.
	 */
	if (node->role == RAFT_LEADER && !leads_on)
		handover_resign(node, RAFT_NO_NODE, RAFT_REASON_MEMBERSHIP);

	exchange_end_force(node);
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

/*
 * Lets the node vote at once.  After a restart it abstains, in order to keep
 * the promises that it may have made before.  But it has now taken a new random
 * identity, an incarnation, which has promised nothing.
 */
static void
end_abstention(RaftNode *node)
{
	if (node->abstains)
		node->abstains_until_ns = node->now_ns;
	node->promise_lower_ns = node->now_ns;
}

/*
 * Makes a node that has lost its state a member again, under a new random identity, an incarnation.
 * No membership names that incarnation, so what the previous one has voted, promised or confirmed
 * does not matter.  The data is marked as possibly incomplete, because its age is unknown until it
 * has caught up.
 */
void
exchange_reincarnate(RaftNode *node)
{
	RaftDataMark mark = {.is_set = node->config.failover && !node->config.is_witness};

	node->wanted.incarnation = draw_nonzero(node);
	node->wanted.data_mark = mark;
	end_abstention(node);
	standing_become_member(node, node->wanted.term);
	node->probe_ns = node->now_ns;
}

/*
 * Returns a sentence that says why this node cannot create or force a cluster
 * now, or NULL if it can.
 */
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
 * Creates a cluster with this node as its only voter.  The new cluster ID keeps out the memberships
 * and the nodes of the old cluster.  If the operator has forced the new cluster, the node still
 * abstains from elections for as long as it may have promised that to a leader of the old one.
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
