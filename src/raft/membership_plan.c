/*-------------------------------------------------------------------------
 *
 * membership_plan.c
 *		Chooses the next membership: what an operator asks for, and what the
 *		leader does by itself to give each node its wanted role.
 *
 * In one change, at most one node begins or ceases to count for majorities, so
 * that old and new majorities overlap.  Any number of nodes may change between
 * voter and witness.  The leader stays a voter.  Safety rests on nothing else
 * in this file.
 *
 * An operator's request to lower a role succeeds at once or fails, so that it
 * cannot take effect unexpectedly later.  A request to raise a role raises
 * only the wanted role.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/*
 * A request to resume expires after this many election timeouts, so that it
 * cannot take effect unexpectedly later.
 */
#define RESUME_TIMEOUTS		5

/* ----------
 * Which voters confirm WAL ----------
 */

/*
 * Sets, for a new leader, the time from which each peer counts as not confirming WAL.
 *
 * The previous leader counts so at once, since it has been silent for long enough or has resigned.
 * The silence of other peers is measured from before the election, because they may have been lost
 * along with that leader.  But followers seldom hear each other, so each peer at least gets time to
 * answer the first heartbeat.
 */
void
plan_begin_leadership(RaftNode *node)
{
	const RaftTimings *timings = &node->config.timings;
	uint64_t	answered_ns = node->now_ns + timings->heartbeat_interval_ns + timings_delta_ns(node);

	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		RaftPeer   *peer = &node->peers[i];
		uint64_t	heard_ns = peer->last_heard_ns != 0 ? peer->last_heard_ns : node->now_ns;
		uint64_t	until_ns = heard_ns + timings->election_timeout_min_ns;

		if (until_ns < answered_ns)
			until_ns = answered_ns;
		peer->confirmed_lsn = 0;
		peer->confirming_until_ns = i == node->wanted.membership.stamp.author ? 0 : until_ns;
	}
}

/*
 * Records whether the sender of an acknowledgement is confirming WAL, which means that it has
 * advanced or has all WAL.  Before this leader's promotion there is nothing to confirm, so any
 * standby counts.
 */
void
plan_observe_ack(RaftNode *node, const RaftMessage *ack)
{
	RaftPeer   *peer = &node->peers[ack->from];
	bool		confirms = ack->data_state == RAFT_DATA_STANDBY;

	if (change_is_promoted(node))
		confirms = ack->confirmed_lsn > peer->confirmed_lsn || ack->confirmed_lsn >= node->data.position.lsn;
	if (confirms)
		peer->confirming_until_ns = node->now_ns + node->config.timings.election_timeout_min_ns;
	if (peer->confirmed_lsn < ack->confirmed_lsn)
		peer->confirmed_lsn = ack->confirmed_lsn;
}

/* Has that node confirmed WAL recently enough?  The leader itself always has. */
static bool
is_confirming(const RaftNode *node, int32_t node_id)
{
	const RaftPeer *peer = &node->peers[node_id];

	/*
	 * A standby that still answers may take as long for a write as this node
	 * does.
	 */
	uint64_t	write_ns = succession_is_fresh(node, peer) ? node->slow_write_ns : 0;

	return node_id == node->config.node_id || node->now_ns < peer->confirming_until_ns + write_ns;
}

/* ----------
 * The leader's own changes
 * ----------
 */

/*
 * Suspends the voters that do not confirm WAL, by making them witnesses in
 * *next, and returns true.  This is done only if too few voters confirm for a
 * commit, but at least "least" do.
 */
static bool
leave_silent_behind(const RaftNode *node, const RaftMembership *membership, int32_t least, RaftMembership *next)
{
	int32_t		confirming = 0;

	if (!node->config.failover)
		return false;
	for (int32_t i = 0; i < membership->count; i++)
		confirming += membership->members[i].role == RAFT_NODE_VOTER && is_confirming(node, i);
	if (confirming >= membership_safe_copies(membership).needed || confirming < least)
		return false;
	*next = *membership;
	for (int32_t i = 0; i < membership->count; i++)
	{
		if (membership->members[i].role == RAFT_NODE_VOTER && !is_confirming(node, i))
			next->members[i].role = RAFT_NODE_WITNESS;
	}
	return true;
}

/*
 * Is that peer running as a member, with the present version of the membership, but under another
 * incarnation (random identity) than the membership names?  A node draws a new one after it has
 * lost its state.
 */
static bool
has_new_incarnation(const RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];

	return exchange_is_peer(node, peer_id) && exchange_role(node, peer_id) == RAFT_NODE_NONE &&
		peer->standing == RAFT_MEMBER && exchange_has_own_stamp(node, &peer->stamp) &&
		node->now_ns - peer->last_heard_ns < node->config.timings.election_timeout_min_ns;
}

/*
 * Fills in a membership in which one peer's new incarnation, the random identity that it has drawn
 * after losing its state, replaces its previous one, as a replica.  Returns false if no peer has a
 * new incarnation.  Other voters that have lost their state are made witnesses in the same change:
 * their old incarnations will never confirm again, so the change must not wait for them.
 */
static bool
enter_incarnation(const RaftNode *node, RaftMembership *next)
{
	bool		is_entered = false;

	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		if (!has_new_incarnation(node, i))
			continue;
		if (!is_entered)
		{
			*next = node->wanted.membership;
			next->members[i].incarnation = node->peers[i].incarnation;
			next->members[i].role = RAFT_NODE_REPLICA;
			is_entered = true;
		}
		else if (node->config.failover && next->members[i].role == RAFT_NODE_VOTER)
			next->members[i].role = RAFT_NODE_WITNESS;
	}
	return is_entered;
}

/*
 * Is that peer ready to be raised to its wanted role?  It must answer with the present version of
 * the membership, and to become a voter its stream must also be nearly caught up.
 */
static bool
is_ready(const RaftNode *node, int32_t peer_id)
{
	const RaftMember *member = &node->wanted.membership.members[peer_id];
	const RaftPeer *peer = &node->peers[peer_id];

	if (member->role == member->wanted || exchange_role(node, peer_id) == RAFT_NODE_NONE ||
		!succession_is_fresh(node, peer) || !exchange_has_own_stamp(node, &peer->stamp))
		return false;
	return !node->config.failover || member->wanted != RAFT_NODE_VOTER ||
		(peer->data_state == RAFT_DATA_STANDBY && is_confirming(node, peer_id) && peer->confirmed_lsn != 0 &&
		 peer->confirmed_lsn + RAFT_IN_STEP_BYTES >= node->data.position.lsn);
}

/*
 * Fills in a membership in which all suspended voters (which are witnesses for the time being) that
 * are ready, or else one replica that is ready, get their wanted roles.  Returns false if there is
 * no role to raise.
 *
 * Two nodes with a vote need each other, and so are less available than one.  Therefore the second
 * one waits until a third is ready, unless min_copies asks for it.
 */
static bool
raise_roles(const RaftNode *node, RaftMembership *next)
{
	const RaftMembership *membership = &node->wanted.membership;
	int32_t		replica = RAFT_NO_NODE;
	int32_t		replicas = 0;
	bool		has_witness = false;

	for (int32_t i = 0; i < membership->count; i++)
	{
		if (!is_ready(node, i))
			continue;
		if (membership->members[i].role == RAFT_NODE_WITNESS)
			has_witness = true;
		else if (replicas++ == 0 || membership->members[i].wanted > membership->members[replica].wanted)
			replica = i;
	}
	if (!has_witness &&
		replicas < (membership_majority(membership).needed == 1 && membership->min_copies == 1 ? 2 : 1))
		return false;

	*next = *membership;
	for (int32_t i = 0; i < membership->count; i++)
	{
		if (has_witness ? membership->members[i].role == RAFT_NODE_WITNESS && is_ready(node, i) : i == replica)
			next->members[i].role = membership->members[i].wanted;
	}
	return true;
}

/*
 * If "next" adds a voter, returns how many more nodes are ready to become
 * voters after it; otherwise 0.  Commits go on waiting until those have become
 * voters too.
 */
static int32_t
count_following(const RaftNode *node, const RaftMembership *next)
{
	int32_t		following = 0;

	if (membership_count_role(next, RAFT_NODE_VOTER) <=
		membership_count_role(&node->wanted.membership, RAFT_NODE_VOTER))
		return 0;
	for (int32_t i = 0; i < next->count; i++)
		following += next->members[i].role != RAFT_NODE_VOTER && next->members[i].wanted == RAFT_NODE_VOTER &&
			is_ready(node, i);
	return following;
}

/*
 * Fills in the membership that the leader wants next, or returns false.  Ending a pause comes
 * first, then making silent voters witnesses, then raising roles and readmitting nodes that have
 * lost their state and drawn a new identity.
 */
bool
plan_next(const RaftNode *node, RaftMembership *next)
{
	if (node->is_resuming && node->wanted.membership.is_paused)
	{
		*next = node->wanted.membership;
		next->is_paused = false;
		return true;
	}
	if (leave_silent_behind(node, &node->wanted.membership, membership_least_voters(&node->wanted.membership), next))
		return true;

	if (node->now_ns < node->change.retry_ns)
		return false;

	/*
	 * Raising a role and admitting a node's new identity may each be unable
	 * to succeed before the other, so their order alternates after each
	 * failure.
	 */
	if (!(node->change.enters_first && enter_incarnation(node, next)) &&
		!raise_roles(node, next) && !enter_incarnation(node, next))
		return false;

	/*
	 * Make silent voters witnesses in the same change, or the new membership
	 * would wait for a voter that could not be made a witness until now.
	 */
	(void) leave_silent_behind(node, next, membership_least_voters(next) - count_following(node, next), next);
	return true;
}

/* ----------
 * Requests
 * ----------
 */

bool
plan_is_valid(const RaftRequest *request)
{
	bool		has_node = request->node_id >= 0 && request->node_id < RAFT_MAX_NODES &&
	(int) request->role >= RAFT_NODE_NONE && request->role <= RAFT_NODE_VOTER;

	switch (request->kind)
	{
		case RAFT_REQUEST_FOUND:
		case RAFT_REQUEST_FORCE:
			return request->address != 0;
		case RAFT_REQUEST_ADD:
			return has_node && request->role != RAFT_NODE_NONE && request->address != 0;
		case RAFT_REQUEST_ALTER:
			return has_node;
		case RAFT_REQUEST_MIN_COPIES:
			return request->min_copies >= 1 && request->min_copies <= RAFT_MAX_NODES;
		case RAFT_REQUEST_STORE:
		case RAFT_REQUEST_PAUSE:
		case RAFT_REQUEST_RESUME:
			return true;
	}
	return false;
}

/*
 * Do the answering nodes make a majority without that peer?  A node whose
 * address is changed is unreachable until it runs at the new address.
 */
static bool
can_do_without(const RaftNode *node, int32_t peer_id)
{
	QuorumSet	others = {{0}};

	for (int32_t i = 0; i < node->config.node_count; i++)
	{
		if (i == node->config.node_id || (i != peer_id && succession_is_fresh(node, &node->peers[i])))
			quorum_set_add(&others, i);
	}
	return exchange_is_majority(node, &others);
}

/*
 * Returns a sentence that says why a request to add or alter a node is
 * refused, or NULL if it is not.
 */
static const char *
node_objection(const RaftNode *node, const RaftRequest *request)
{
	const RaftMembership *membership = &node->wanted.membership;
	const RaftMember *member = &membership->members[request->node_id];
	bool		moves = request->address != 0 && request->address != member->address;
	bool		is_self = request->node_id == node->config.node_id;

	if (request->kind == RAFT_REQUEST_ADD && member->role != RAFT_NODE_NONE)
		return "The node ID is in use.";
	if (request->kind == RAFT_REQUEST_ALTER && member->role == RAFT_NODE_NONE)
		return "There is no such node.";
	if ((moves || request->kind == RAFT_REQUEST_ADD) &&
		membership_find_address(membership, request->address) != RAFT_NO_NODE)
		return "Another node has that address.";
	if (is_self && (request->role != RAFT_NODE_VOTER || (moves && membership_majority(membership).needed > 1)))
		return "The node is the leader.";
	if (moves && member->role >= RAFT_NODE_WITNESS && !can_do_without(node, request->node_id))
		return "No majority would be left while the node moves.";
	if (member->wanted == RAFT_NODE_VOTER && request->role != RAFT_NODE_VOTER &&
		membership_count_wanted(membership, RAFT_NODE_VOTER) <= membership->min_copies)
		return "There would be fewer voters than min_copies.";
	if (request->kind == RAFT_REQUEST_ALTER && request->role == RAFT_NODE_VOTER && !moves &&
		member->wanted != RAFT_NODE_VOTER && node->peers[request->node_id].is_witness)
		return "The node has no data.";
	return NULL;
}

const char *
raft_objection(const RaftNode *node, const RaftRequest *request)
{
	const RaftMembership *membership = &node->wanted.membership;

	if (request->kind == RAFT_REQUEST_FOUND || request->kind == RAFT_REQUEST_FORCE)
		return exchange_birth_objection(node, request);
	if (!membership_is_stored(membership))
		return request->kind == RAFT_REQUEST_STORE ? NULL : "The membership is not stored yet.";
	if (request->kind == RAFT_REQUEST_MIN_COPIES &&
		request->min_copies > membership_count_wanted(membership, RAFT_NODE_VOTER))
		return "There would be fewer voters than min_copies.";
	if (request->kind == RAFT_REQUEST_ADD || request->kind == RAFT_REQUEST_ALTER)
		return node_objection(node, request);
	return NULL;
}

/* Applies a request to the membership, and returns true if that changes anything. */
static bool
apply_request(const RaftRequest *request, RaftMembership *next)
{
	RaftMember *member;
	RaftMember	before;
	bool		was_paused = next->is_paused;
	int32_t		min_copies = next->min_copies;

	switch (request->kind)
	{
		case RAFT_REQUEST_PAUSE:
		case RAFT_REQUEST_RESUME:
			next->is_paused = request->kind == RAFT_REQUEST_PAUSE;
			return next->is_paused != was_paused;
		case RAFT_REQUEST_MIN_COPIES:
			next->min_copies = request->min_copies;
			return next->min_copies != min_copies;
		case RAFT_REQUEST_ADD:
		case RAFT_REQUEST_ALTER:
			break;
		default:
			return !membership_is_stored(next);
	}

	member = &next->members[request->node_id];
	before = *member;
	if (next->count <= request->node_id)
		next->count = request->node_id + 1;
	if (request->address != 0)
		member->address = request->address;
	member->wanted = request->role;
	if (request->kind == RAFT_REQUEST_ADD)
		member->role = RAFT_NODE_REPLICA;
	else if (member->role > member->wanted)
		member->role = member->wanted;
	return member->address != before.address || member->wanted != before.wanted;
}

/*
 * Handles a request to resume a paused cluster on a node that does not lead.  Only a leader can
 * store the end of the pause, so if there is none, this voter campaigns and returns RAFT_BUSY.
 */
static RaftResult
resume_without_leader(RaftNode *node)
{
	if (!node->wanted.membership.is_paused || node->leader_id != RAFT_NO_NODE ||
		exchange_role(node, node->config.node_id) != RAFT_NODE_VOTER)
		return RAFT_NOT_LEADER;
	node->is_resuming = true;
	node->resume_by_ns = node->now_ns + RESUME_TIMEOUTS * node->config.timings.election_timeout_max_ns;
	if (node->role == RAFT_FOLLOWER)
		node->election_deadline_ns = node->now_ns;
	return RAFT_BUSY;
}

/*
 * Handles an operator's request: creates or forces a cluster, or begins a
 * change of the membership.
 */
RaftResult
plan_request(RaftNode *node, const RaftRequest *request)
{
	bool		is_birth = request->kind == RAFT_REQUEST_FOUND || request->kind == RAFT_REQUEST_FORCE;

	if (!is_birth && node->role != RAFT_LEADER)
		return request->kind == RAFT_REQUEST_RESUME ? resume_without_leader(node) : RAFT_NOT_LEADER;
	if (raft_objection(node, request) != NULL)
		return RAFT_REFUSED;
	if (is_birth)
	{
		if (request->kind == RAFT_REQUEST_FORCE)
			force_begin(node, request->address);
		else
			exchange_found(node, request->address, node->wanted.term, false);
		return RAFT_OK;
	}
	if (!change_may_begin(node))
		return RAFT_BUSY;

	node->change.other = node->wanted.membership;
	if (!apply_request(request, &node->change.other))
		node->change.outcome = RAFT_OUTCOME_DONE;
	else if (change_begin(node))
		node->change.outcome = RAFT_OUTCOME_PENDING;
	else
		return RAFT_BUSY;
	change_advance(node);
	return RAFT_OK;
}
