/*-------------------------------------------------------------------------
 *
 * standing.c
 *		A node's standing in the cluster: the bootstrap, the loss of its state,
 *		and the two ways of readmission.
 *
 * Raft lets no node vote that has forgotten its vote.  So a cluster is
 * bootstrapped once, by all of its nodes, which pass through NEW, MET, READY
 * and MEMBER in lockstep.  A node without trustworthy state is AMNESIAC: it
 * counts as dead for every quorum, until all others have reported their terms,
 * or an operator accepts the risk.  The reasons are in
 * docs/internals/correctness.md, "Lost state" and "Bootstrap".
 *
 * With a stored membership neither is needed: an amnesiac starts afresh, as
 * another incarnation (membership_exchange.c).
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/* How far FORGET_STATE jumps past every generation that this node has used. */
#define FORGET_GENERATION_JUMP	(UINT64_C(1) << 20)

/*
 * Is the node still bootstrapping, that is, in one of the steps NEW, MET and READY by which the
 * nodes form a new cluster?
 */
static bool
is_being_born(const RaftNode *node)
{
	return node->wanted.standing < RAFT_MEMBER;
}

/*
 * Does the node ask its peers for their terms?  It does while a new cluster is forming, or after it
 * has lost its state, provided that it has peers and the membership comes from pg_leader.cluster.
 */
static bool
is_asking(const RaftNode *node)
{
	return node->config.node_count > 1 && node->wanted.standing != RAFT_MEMBER &&
		!membership_is_stored(&node->wanted.membership);
}

bool
standing_takes_part(const RaftNode *node)
{
	return node->durable.standing == RAFT_MEMBER &&
		node->wanted.standing == RAFT_MEMBER &&
		!node->storage_failed && !primary_must_stop(node);
}

/*
 * Makes the state record that is to be written that of an amnesiac node, one that has lost its
 * state.  Such a node must assume that it has voted in its term, and has made the longest possible
 * promise to vote for no other node.
 */
void
standing_mark_lost(RaftNode *node)
{
	node->wanted.standing = RAFT_AMNESIAC;
	node->wanted.vote = RAFT_VOTE_SPOILED;
	node->wanted.max_promise_ns = RAFT_MAX_PROMISE_NS;
}

/*
 * Records durably that the node is amnesiac, that is, has lost its state.  It stops leading or
 * campaigning, and starts to ask its peers for their terms.
 */
void
standing_become_amnesiac(RaftNode *node, RaftAmnesia amnesia)
{
	int32_t		i;

	standing_mark_lost(node);
	if (node->role == RAFT_LEADER)
		handover_resign(node, succession_first(node), RAFT_REASON_AMNESIA);
	election_become_follower(node, RAFT_REASON_AMNESIA);
	node->amnesia = amnesia;
	node->forget_at_ns = 0;

	/*
	 * Discard earlier term reports, which may predate a vote that we have
	 * forgotten.
	 */
	for (i = 0; i < node->config.node_count; i++)
		node->peers[i].reported = false;
	node->query_ns = node->now_ns;
	persistence_want(node);
}

/*
 * Fills in the generations (serial numbers) that we have seen of the addressee's state record, by
 * which it can detect that its state was rolled back.  Every message carries them, since any single
 * one may be lost.
 */
void
standing_tell_generation(const RaftNode *node, RaftMessage *message)
{
	const RaftPeer *peer = &node->peers[message->to];

	message->generation_seen = peer->generation;
	if (message->to_session == peer->session)
		message->former_generation_seen = peer->former_generation;
	else if (peer->session != 0)
		message->former_generation_seen = peer->generation;
}

/*
 * Has the sender seen a later generation (serial number) of this node's state record than this node
 * has?  Then the record was rolled back.
 */
bool
standing_is_rolled_back(const RaftNode *node, const RaftMessage *message)
{
	return message->to_incarnation == node->wanted.incarnation &&
		(message->generation_seen > node->durable.generation ||
		 message->former_generation_seen > node->generation_loaded);
}

/*
 * Declares this node amnesiac if a message shows that it has lost state.  That is so if the peer
 * has seen a greater generation (serial number) of our state record, as after a restored snapshot,
 * or is two or more steps ahead in forming a new cluster, which cannot happen while we keep our
 * state.
 *
 * The generation is compared with our present one, not with the one that we had when we asked the
 * peer, so that reordered datagrams do no harm.  But our writes since the start may have caught up
 * with the lost state's generation.  So what the peer saw from before our start is compared with
 * the generation that we loaded at the start.
 */
void
standing_observe_peer(RaftNode *node, const RaftMessage *message)
{
	RaftPeer   *peer = &node->peers[message->from];

	if (message->to_incarnation != node->wanted.incarnation)
		return;
	if (node->generation_reported < message->generation_seen)
		node->generation_reported = message->generation_seen;
	if (node->generation_reported < message->former_generation_seen)
		node->generation_reported = message->former_generation_seen;

	/*
	 * The peer has lost its state, so the term that it reported earlier is
	 * worthless.  Remember the serial number (generation) of its state
	 * record, to reject such a report if it arrives late; a report made after
	 * its readmission has a greater generation.
	 */
	if (message->standing == RAFT_AMNESIAC)
	{
		peer->reported = false;
		if (peer->lost_generation < message->generation)
			peer->lost_generation = message->generation;
	}
	if (node->wanted.standing == RAFT_AMNESIAC)
		return;

	if (is_being_born(node) && message->standing <= RAFT_MEMBER &&
		(int) message->standing >= (int) node->wanted.standing + 2)
		standing_become_amnesiac(node, RAFT_AMNESIA_LEFT_BEHIND);
	else if (standing_is_rolled_back(node, message))
		standing_become_amnesiac(node, RAFT_AMNESIA_ROLLED_BACK);
}

/*
 * Does this node still need that peer to report its term?  While a new cluster is forming, the peer
 * must be at least as far as we are in the steps of that (its standing).  For the readmission of
 * this node after it has lost its state, the peer must have kept its own, since only then does it
 * certainly know the term in which it asked for our vote.  With failover, the report must also have
 * a known WAL position.
 */
bool
standing_awaits(const RaftNode *node, int32_t peer_id)
{
	const RaftPeer *peer = &node->peers[peer_id];
	RaftStanding least = is_being_born(node) ? node->wanted.standing : RAFT_READY;

	if (!is_asking(node) || peer_id == node->config.node_id)
		return false;
	if (node->config.failover && !raft_is_known(&peer->reported_position))
		return true;
	return !peer->reported || peer->reported_standing > RAFT_MEMBER ||
		peer->reported_standing < least;
}

static bool
awaits_anybody(const RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		if (standing_awaits(node, i))
			return true;
	}
	return false;
}

/*
 * Returns the greatest WAL position that the peers have reported together with their terms.  A peer
 * whose data may be incomplete reports the most WAL that it can have confirmed.
 */
static RaftPosition
greatest_position(const RaftNode *node)
{
	RaftPosition greatest = {0, 0};
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (i != node->config.node_id && peer->reported &&
			raft_compare_positions(&peer->reported_position, &greatest) > 0)
			greatest = peer->reported_position;
	}
	return greatest;
}

/*
 * When a new cluster has formed, marks this node's data as incomplete if a peer has more WAL.  A
 * new cluster consists of one server and older copies of it.  The mark keeps a node with less WAL
 * from leading before it has caught up, and from voting for another such node.  The greatest
 * position that a peer has reported becomes the mark's bound, which this node has to reach, and
 * reports from now on.
 */
static void
compare_copies(RaftNode *node)
{
	RaftDataMark mark = {.is_set = true};
	RaftData	data = node->data;

	mark.bound = greatest_position(node);

	/*
	 * Accept a position that is still provisional, as there is no leader yet
	 * whose timeline the standby could have recorded.
	 */
	data.is_provisional = false;
	if (node->config.failover && node->config.node_count > 1 &&
		!raft_is_whole_again(&data, &mark))
		node->wanted.data_mark = mark;
}

/*
 * Makes the node a member in the given term.  It must not vote in that term,
 * unless that is 0, because it may already have done so.
 */
void
standing_become_member(RaftNode *node, uint64_t term)
{
	node->wanted.standing = RAFT_MEMBER;
	if (term > 0)
		node->wanted.vote = RAFT_VOTE_SPOILED;
	node->wanted.term = term;
	raft_set_leader(node, RAFT_NO_NODE, 0, RAFT_REASON_TAKES_PART);
	persistence_want(node);
}

/*
 * Takes the next step in forming a new cluster, along NEW, MET, READY and MEMBER, if every peer has
 * reported being at least as far as this node.  From READY, a report from one MEMBER is enough.
 */
static void
climb(RaftNode *node)
{
	bool		one_is_member = false;
	uint64_t	term = node->wanted.term;
	int32_t		i;

	/*
	 * Wait until our own WAL position is known, since we have to compare and
	 * report it.
	 */
	if (node->config.failover && !raft_is_known(&node->data.position))
		return;
	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (i == node->config.node_id || !peer->reported)
			continue;
		if (peer->reported_standing == RAFT_MEMBER &&
			(!node->config.failover || raft_is_known(&peer->reported_position)))
			one_is_member = true;
		if (peer->reported_term > term)
			term = peer->reported_term;
	}
	if (awaits_anybody(node) &&
		!(node->wanted.standing == RAFT_READY && one_is_member))
		return;

	node->query_ns = node->now_ns;

	/* A node that is alone skips the intermediate steps. */
	if (node->config.node_count == 1 || node->wanted.standing == RAFT_READY)
	{
		compare_copies(node);
		standing_become_member(node, term);
	}
	else
	{
		node->wanted.standing++;
		persistence_want(node);
	}
}

/*
 * Readmits this node, which has lost its state, without an operator, if that is safe by now.
 *
 * A vote that we have forgotten went to a candidate that had made the term durable before it asked,
 * and perhaps no other node knows that term.  So all peers have to report their terms, and the
 * report of a peer that has lost its own state does not count.  Also, the longest promise to a
 * leader that we may have forgotten must have run out.
 */
static void
recover(RaftNode *node)
{
	uint64_t	term = node->wanted.term;
	RaftDataMark mark = {0};
	int32_t		i;

	if (node->config.node_count <= 1 || awaits_anybody(node) ||
		node->now_ns < standing_recover_at_ns(node))
		return;
	for (i = 0; i < node->config.node_count; i++)
	{
		const RaftPeer *peer = &node->peers[i];

		if (i == node->config.node_id)
			continue;
		if (peer->reported_term > term)
			term = peer->reported_term;
	}

	/*
	 * Mark the data as possibly incomplete, since whatever destroyed the
	 * state file may have destroyed WAL too.
	 */
	mark.is_set = node->config.failover;
	mark.bound = greatest_position(node);
	node->wanted.data_mark = mark;
	standing_become_member(node, term);
}

/*
 * Advances the forming of a new cluster, or this node's readmission after it has lost its state, as
 * far as the peers' reports allow.
 */
void
standing_advance(RaftNode *node)
{
	if (node->persist_pending || node->storage_failed)
		return;
	if (is_being_born(node))
		climb(node);
	else if (node->durable.standing == RAFT_AMNESIAC && membership_is_stored(&node->durable.membership))
		exchange_reincarnate(node);
	else if (node->durable.standing == RAFT_AMNESIAC)
		recover(node);
}

/*
 * Returns the earliest time at which this node, having lost its state, can be readmitted by asking
 * its peers for their terms, or 0 if it cannot.
 */
uint64_t
standing_recover_at_ns(const RaftNode *node)
{
	if (node->wanted.standing != RAFT_AMNESIAC || !is_asking(node))
		return 0;
	return node->start_ns + RAFT_MAX_PROMISE_NS;
}

uint64_t
standing_term_past_all(const RaftNode *node)
{
	uint64_t	term = node->wanted.term > node->max_known_term ?
	node->wanted.term : node->max_known_term;
	uint64_t	jump = node->config.failover ?
	RAFT_FORGET_TIMELINE_JUMP : RAFT_FORGET_TERM_JUMP;

	/* The state record must not name a term that raft_init() would refuse. */
	if (term >= raft_term_limit(node) - jump)
		term = raft_term_limit(node) - jump - 1;
	return term + jump;
}

/*
 * Readmits this node, which has lost its state, at an operator's request, in a term well above all
 * known ones.  This is called only after the longest promise to a leader that the node may have
 * forgotten has run out.
 */
static void
forget_state(RaftNode *node)
{
	static const RaftDataMark whole = {false, {0, 0}};

	/*
	 * Skip many serial numbers of the state record, as an absent peer may
	 * have seen later records of ours.
	 */
	node->generation_used += FORGET_GENERATION_JUMP;
	node->wanted.data_mark = whole;
	standing_become_member(node, standing_term_past_all(node));
}

/*
 * Asks peers for their terms.  While a new cluster is forming, all peers are asked, since their
 * answers also tell how far they have come.  A node that has lost its state asks only those whose
 * report it still needs.
 */
static void
send_queries(RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		RaftMessage query;

		if (i == node->config.node_id ||
			(!is_being_born(node) && !standing_awaits(node, i)))
			continue;
		outbox_prepare(node, &query, RAFT_MESSAGE_TERM_QUERY, i);
		query.nonce = node->config.session;
		outbox_send(node, &query);
	}
}

/*
 * Advances the forming of a new cluster or this node's readmission, carries out an operator's
 * request to accept the lost state once that is due, and asks the peers for their terms again.
 */
void
standing_tick(RaftNode *node)
{
	/*
	 * Try the safe readmission, by the peers' reports, first.  It makes the
	 * one that an operator has requested unnecessary.
	 */
	standing_advance(node);
	if (!node->persist_pending && node->forget_at_ns != 0 &&
		node->now_ns >= node->forget_at_ns && !node->storage_failed)
		forget_state(node);
	if (!is_asking(node) || node->persist_pending ||
		node->now_ns < node->query_ns)
		return;
	node->query_ns = node->now_ns + (is_being_born(node) ?
									 node->config.timings.heartbeat_interval_ns :
									 RAFT_PROBE_INTERVAL_NS);
	send_queries(node);
}

uint64_t
standing_deadline(const RaftNode *node)
{
	uint64_t	deadline = UINT64_MAX;
	uint64_t	recover_at_ns = standing_recover_at_ns(node);

	if (node->forget_at_ns != 0 && !node->storage_failed)
		deadline = node->forget_at_ns;
	if (is_asking(node) && node->query_ns < deadline)
		deadline = node->query_ns;
	if (recover_at_ns != 0 && recover_at_ns < deadline &&
		!node->storage_failed && !awaits_anybody(node))
		deadline = recover_at_ns;
	return deadline;
}

/*
 * Answers a TERM_QUERY with this node's term, its WAL position, and how far it belongs to the
 * cluster.  A node answers even if it is no member yet, or has lost its state.
 */
void
standing_receive_term_query(RaftNode *node, const RaftMessage *message)
{
	RaftMessage report;

	if (!primary_demand_data(node, message))
		return;
	outbox_prepare(node, &report, RAFT_MESSAGE_TERM_REPORT, message->from);
	report.nonce = message->nonce;
	outbox_send(node, &report);
}

/*
 * Records the term that a peer has reported, if the report can be trusted, and advances the forming
 * of the cluster or this node's readmission.
 */
void
standing_receive_term_report(RaftNode *node, const RaftMessage *message)
{
	RaftPeer   *peer = &node->peers[message->from];

	/*
	 * The report must answer a query that was sent since this node's start,
	 * or it may predate what we have forgotten.
	 */
	if (message->nonce != node->config.session)
		return;

	/*
	 * Ignore a peer with a stored membership; it will send us that membership
	 * instead.
	 */
	if (message->stamp.version != 0)
		return;

	/*
	 * Ignore a late report that the peer made before it found that its own
	 * state was lost.
	 */
	if (message->standing != RAFT_AMNESIAC &&
		message->generation <= peer->lost_generation)
		return;
	peer->reported = true;
	peer->reported_standing = message->standing;
	peer->reported_term = message->term;
	peer->reported_position = message->position;
	standing_advance(node);
}
