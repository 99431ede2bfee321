/*-------------------------------------------------------------------------
 *
 * receive.c
 *		Validates incoming messages, and dispatches them to the rules.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/* Is this a type of message whose subject_term is a term that some node has entered or proposes? */
static bool
is_about_a_term(RaftMessageType type)
{
	switch (type)
	{
		case RAFT_MESSAGE_PRE_VOTE:
		case RAFT_MESSAGE_PRE_VOTE_REPLY:
		case RAFT_MESSAGE_VOTE:
		case RAFT_MESSAGE_VOTE_REPLY:
		case RAFT_MESSAGE_HEARTBEAT:
		case RAFT_MESSAGE_HEARTBEAT_ACK:
		case RAFT_MESSAGE_HEARTBEAT_REJECT:
		case RAFT_MESSAGE_TIMEOUT_NOW:
		case RAFT_MESSAGE_RESIGN:
			return true;
		case RAFT_MESSAGE_PROBE:
		case RAFT_MESSAGE_PROBE_REPLY:
		case RAFT_MESSAGE_TERM_QUERY:
		case RAFT_MESSAGE_TERM_REPORT:
			break;
	}
	return false;
}

/*
 * Returns the greatest term that this message may name.  A term far ahead of
 * ours is forged or damaged, and must not use up the space of terms.  A node
 * that is not a MEMBER has no term to compare with.
 *
 * With failover the allowed jump is small, since timelines are scarce and
 * costly.  A node that was away for long may be behind by more, so it believes
 * the term that the peer has reported in answer to this node's own probe.
 */
static uint64_t
greatest_plausible_term(const RaftNode *node, const RaftMessage *message)
{
	const RaftPeer *peer = &node->peers[message->from];
	uint64_t	greatest = raft_term_limit(node) - 1;
	uint64_t	known = node->wanted.term;
	uint64_t	jump = RAFT_TERM_JUMP_LIMIT;

	if (node->wanted.standing != RAFT_MEMBER)
		return greatest;
	if (node->config.failover && !probe_is_answer(node, message))
	{
		jump = RAFT_TIMELINE_JUMP_LIMIT;
		if (known < peer->probed_term)
			known = peer->probed_term;
	}
	return known + jump < greatest ? known + jump : greatest;
}

/*
 * Is the message addressed to this node, its present start (session) and its cluster, and are its
 * node IDs, its terms and the serial numbers of state records in range?
 */
static bool
message_is_plausible(const RaftNode *node, const RaftMessage *message)
{
	uint64_t	limit;

	if (message->from < 0 || message->from >= node->config.node_count ||
		message->from == node->config.node_id ||
		message->to != node->config.node_id ||
		message->from_session == 0 ||
		message->known_leader < RAFT_NO_NODE ||
		message->known_leader >= (message->stamp.version == 0 ? node->config.node_count : RAFT_MAX_NODES))
		return false;
	if (message->cluster_id != node->wanted.membership.cluster_id || message->stamp.term > message->term)
		return false;

	limit = greatest_plausible_term(node, message);
	if (message->term > limit || message->subject_term > limit ||
		message->known_leader_term > limit ||
		message->generation_seen > node->generation_used + RAFT_TERM_JUMP_LIMIT ||
		message->former_generation_seen > node->generation_used + RAFT_TERM_JUMP_LIMIT)
		return false;

	/* Nodes start in term 0, but no node campaigns or leads in it. */
	if (message->subject_term == 0 && is_about_a_term(message->type))
		return false;

	/*
	 * Only a PROBE may come from a sender that does not know our session, the
	 * random number that identifies this start of our node.
	 */
	if (message->type == RAFT_MESSAGE_PROBE)
		return true;
	return !message->stranger && message->to_session == node->config.session;
}

/*
 * Dispatches a message of the election rules.  The node either takes part in
 * elections, or has to refuse a vote.
 */
static void
dispatch_to_member(RaftNode *node, const RaftMessage *message)
{
	switch (message->type)
	{
		case RAFT_MESSAGE_PRE_VOTE:
			election_receive_pre_vote(node, message);
			break;
		case RAFT_MESSAGE_PRE_VOTE_REPLY:
			election_receive_pre_vote_reply(node, message);
			break;
		case RAFT_MESSAGE_VOTE:
			election_receive_vote(node, message);
			break;
		case RAFT_MESSAGE_VOTE_REPLY:
			election_receive_vote_reply(node, message);
			break;
		case RAFT_MESSAGE_HEARTBEAT_ACK:
			lease_receive_heartbeat_ack(node, message);
			break;
		case RAFT_MESSAGE_HEARTBEAT_REJECT:
			election_receive_heartbeat_reject(node, message);
			break;
		case RAFT_MESSAGE_TIMEOUT_NOW:
			handover_receive_timeout_now(node, message);
			break;
		case RAFT_MESSAGE_RESIGN:
			handover_receive_resign(node, message);
			break;
		default:
			break;
	}
}

/*
 * Is this a request for a vote or pre-vote that the node has to refuse, rather
 * than ignore?  A member that cannot write its state, or a primary that has
 * lost its leadership, takes no part in elections, but still tells candidates
 * why.
 */
static bool
must_refuse(const RaftNode *node, const RaftMessage *message)
{
	return (node->storage_failed || primary_must_stop(node)) &&
		node->durable.standing == RAFT_MEMBER &&
		node->wanted.standing == RAFT_MEMBER &&
		(message->type == RAFT_MESSAGE_PRE_VOTE ||
		 message->type == RAFT_MESSAGE_VOTE);
}

/*
 * Does the sender differ from this node in whether failover is on, or in its
 * database?  Such nodes ignore each other's elections, as their WAL positions
 * cannot be compared.  A witness has no database, and so matches any.
 */
static bool
differs(const RaftNode *node, const RaftMessage *message)
{
	return (message->data_state != RAFT_DATA_NONE) != node->config.failover ||
		(node->config.failover && !node->config.is_witness && !message->is_witness &&
		 message->database != node->config.database);
}

bool
receive_is_from_known_peer(const RaftNode *node, const RaftMessage *message)
{
	return message_is_plausible(node, message) && !differs(node, message) &&
		message->from_session == node->peers[message->from].session &&
		exchange_is_peer(node, message->from);
}

/* Hands a valid message to the handler for its type, and offers our membership to a sender that lacks it. */
static void
dispatch(RaftNode *node, const RaftMessage *message)
{
	if (!differs(node, message) && !exchange_observe_stamp(node, message))
		return;
	switch (message->type)
	{
		case RAFT_MESSAGE_PROBE:
			probe_receive(node, message);
			break;
		case RAFT_MESSAGE_PROBE_REPLY:
			probe_receive_reply(node, message);
			break;
		case RAFT_MESSAGE_TERM_QUERY:
			standing_receive_term_query(node, message);
			break;
		case RAFT_MESSAGE_TERM_REPORT:
			standing_receive_term_report(node, message);
			break;
		case RAFT_MESSAGE_HEARTBEAT:
			lease_receive_heartbeat(node, message);
			break;
		default:
			if (standing_takes_part(node) || must_refuse(node, message))
				dispatch_to_member(node, message);
			break;
	}
	if (exchange_offer_is_due(node, message->from))
		probe_peer(node, message->from);
}

void
receive_waiting(RaftNode *node)
{
	RaftMessage message = node->waiting;

	node->has_waiting = false;
	dispatch(node, &message);
}

/*
 * Validates a message, records what it reports about its sender, and acts on
 * it.  Returns RAFT_DROPPED if it is refused.
 */
RaftResult
receive_message(RaftNode *node, const RaftMessage *message)
{
	if (!message_is_plausible(node, message))
	{
		node->counters.dropped++;
		return RAFT_DROPPED;
	}

	if (message->type == RAFT_MESSAGE_PROBE && message->stranger)
	{
		probe_receive(node, message);
		return RAFT_OK;
	}

	probe_observe_peer(node, message);
	standing_observe_peer(node, message);
	if (node->persist_pending)
		return RAFT_OK;			/* the node found its state lost, so ignore
								 * the rest */
	if (is_about_a_term(message->type) && differs(node, message))
	{
		node->counters.dropped++;
		return RAFT_DROPPED;
	}

	/*
	 * Ignore a removed node's election messages, and send it the membership
	 * that removes it.
	 */
	if (is_about_a_term(message->type) && membership_role(&node->wanted.membership, message->from) == RAFT_NODE_NONE)
	{
		if (exchange_offer_is_due(node, message->from))
			probe_peer(node, message->from);
		return RAFT_OK;
	}
	dispatch(node, message);
	return RAFT_OK;
}
