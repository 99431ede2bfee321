/*-------------------------------------------------------------------------
 *
 * handover.c
 *		Giving up leadership: resignation, TimeoutNow, and a leader's campaign
 *		above a higher term.
 *
 * Source: Raft thesis, 3.10 (leadership transfer).  Two things are stricter
 * here.  A lease that was given up never starts again in its term, whatever
 * becomes of the transfer.  And a voter's promise is lifted not by a flag, but
 * by a token that names exactly the leader and the term that have resigned.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/* Sends TIMEOUT_NOW to the successor, and RESIGN to all other peers. */
static void
tell_resignation(RaftNode *node)
{
	int32_t		i;

	for (i = 0; i < node->config.node_count; i++)
	{
		RaftMessage message;

		if (!exchange_is_peer(node, i))
			continue;
		outbox_prepare(node, &message, i == node->resign_successor ?
					   RAFT_MESSAGE_TIMEOUT_NOW : RAFT_MESSAGE_RESIGN, i);
		message.subject_term = node->resign_term;
		message.successor = node->resign_successor;
		outbox_send(node, &message);
	}
}

void
raft_exit_resignation(const RaftMessage *heartbeat, RaftMessage *resign)
{
	*resign = *heartbeat;
	resign->type = RAFT_MESSAGE_RESIGN;
	resign->role = RAFT_FOLLOWER;
	resign->known_leader = RAFT_NO_NODE;
	resign->known_leader_term = 0;
	resign->flags = 0;
	resign->offers_membership = false;

	/* Clear the fields that only a heartbeat carries. */
	resign->round = 0;
	resign->promise_ns = 0;
	resign->rank = RAFT_NO_RANK;
	resign->rank_epoch = 0;
	resign->rank_delay_ns = 0;
}

/*
 * Resigns for the rest of this term, and notifies the peers.  The lease ends first, and the process
 * that runs this state machine publishes that before any of the messages leaves.
 */
void
handover_resign(RaftNode *node, int32_t successor, RaftReason reason)
{
	uint64_t	delta = timings_delta_ns(node);
	uint64_t	cap = node->config.timings.election_timeout_min_ns;
	uint64_t	fallback;

	node->lease_ended = true;
	node->released_leader = node->config.node_id;
	node->released_term = node->wanted.term;
	node->resign_term = node->wanted.term;
	node->resign_successor = successor;
	node->resigns_left = RAFT_RESIGN_REPEATS;
	node->resign_ns = node->now_ns + RAFT_RESIGN_INTERVAL_NS;
	election_become_follower(node, reason);
	node->awaits_successor = true;

	/*
	 * Let all other nodes campaign first, and campaign again only if none of
	 * them wins.
	 */
	fallback = 10 * delta + raft_random_below(node, 6 * delta);
	node->election_deadline_ns = node->now_ns + (fallback < cap ? fallback : cap);
	tell_resignation(node);
}

/*
 * Makes a leader that has met a higher term resign, which frees its voters from their promises to
 * it, and campaign above that term at once.  This takes one round trip instead of an election
 * timeout.
 */
void
handover_to_self(RaftNode *node, uint64_t higher_term)
{
	handover_resign(node, node->config.node_id, RAFT_REASON_HIGHER_TERM);
	election_adopt_term(node, higher_term, RAFT_REASON_HIGHER_TERM);
	if (election_may_campaign(node))
		election_campaign(node, RAFT_REASON_HIGHER_TERM);
}

/* Repeats the resignation when that is due, since a datagram may be lost. */
void
handover_tick(RaftNode *node)
{
	if (node->resigns_left == 0 || node->now_ns < node->resign_ns)
		return;
	node->resigns_left--;
	node->resign_ns = node->now_ns + RAFT_RESIGN_INTERVAL_NS;
	tell_resignation(node);
}

uint64_t
handover_deadline(const RaftNode *node)
{
	return node->resigns_left > 0 ? node->resign_ns : UINT64_MAX;
}

/*
 * Handles the sender's resignation from subject_term: lifts our promise to it to vote for no other
 * node.  Unless that term is outdated, the resignation is remembered, so that our requests for
 * votes can lift the promises of others.  Returns true if this node was following that leader in
 * that term.
 */
static bool
release(RaftNode *node, const RaftMessage *message)
{
	uint64_t	term = message->subject_term;
	bool		followed;

	/*
	 * Lift the promise before looking at terms, since it stays in force even
	 * if we have entered a higher term.
	 */
	if (node->promise_leader == message->from && node->promise_term == term)
		node->promise_leader = RAFT_NO_NODE;
	if (term < node->wanted.term)
		return false;
	if (term > node->wanted.term && primary_runs(node))
	{
		primary_meets_higher_term(node);
		return false;
	}
	if (term > node->wanted.term)
		election_adopt_term(node, term, RAFT_REASON_HIGHER_TERM);

	node->released_leader = message->from;
	node->released_term = term;

	followed = node->role == RAFT_FOLLOWER &&
		node->leader_id == message->from && node->leader_term == term;
	if (followed)
	{
		/*
		 * Set the timer first: it depends on our rank among the successors,
		 * which raft_set_leader() clears.
		 */
		node->election_deadline_ns = node->now_ns +
			succession_wait_after_resignation_ns(node);
		raft_set_leader(node, RAFT_NO_NODE, 0, RAFT_REASON_RESIGNED);
	}
	return followed;
}

/*
 * Campaigns at once as the named successor.  The pre-vote is skipped, because
 * during it a late heartbeat of the old leader would make this node a follower
 * again.
 */
static void
follow_on(RaftNode *node)
{
	if (election_may_campaign(node))
		election_campaign(node, RAFT_REASON_RESIGNED);
}

void
handover_receive_timeout_now(RaftNode *node, const RaftMessage *message)
{
	if (!primary_demand_data(node, message) || !release(node, message))
		return;
	node->is_named_successor = true;
	follow_on(node);
}

void
handover_receive_resign(RaftNode *node, const RaftMessage *message)
{
	if (!primary_demand_data(node, message) || !release(node, message))
		return;
	if (message->successor == node->config.node_id)
		follow_on(node);
}
