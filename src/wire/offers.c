/*-------------------------------------------------------------------------
 *
 * offers.c
 *		Holds a member list until a node of the cluster confirms it; offers.h has the rules.
 *
 *-------------------------------------------------------------------------
 */
#include "wire/offers.h"

#include <string.h>

/* This bit of a token marks the answer to an offer.  The token of an offer itself never has it. */
#define ANSWER_BIT		0x8000

/* The token of an offer is 1 ... TOKEN_COUNT. */
#define TOKEN_COUNT		(ANSWER_BIT - 1)

/*
 * An answer raises the list's version by this much.  The node that has offered the list may lack the
 * latest changes of the membership, and their versions must not be used again.
 */
#define VERSION_JUMP	1000

void
offers_init(OfferTable *table, int32_t node_id, uint64_t session, uint64_t now_ns)
{
	memset(table, 0, sizeof(*table));
	table->node_id = node_id;
	table->session = session;
	table->start_ns = table->token_ns = now_ns;
	table->token = (uint16_t) (1 + session % TOKEN_COUNT);
}

uint16_t
offers_token(const OfferTable *table)
{
	return table->token;
}

/*
 * Replaces the token, which this node sends with its member list and which an answer has to echo,
 * by a different one.  A copy of this node's memory has the same random numbers, but not the same
 * clock, so both go into the token.
 */
static void
renew_token(OfferTable *table, uint64_t now_ns, uint64_t draw)
{
	table->token = (uint16_t) (1 + (table->token + (draw ^ now_ns) % (TOKEN_COUNT - 1)) % TOKEN_COUNT);
	table->token_ns = now_ns;
}

uint16_t
offers_answer_token(uint16_t offer_token)
{
	return offer_token | ANSWER_BIT;
}

/*
 * Returns true if the list belongs to this node's cluster, and has a later term and version than
 * this node's membership.
 */
static bool
is_newer(const RaftMembership *list, const RaftMembership *own)
{
	return list->cluster_id == own->cluster_id && membership_compare_stamps(&list->stamp, &own->stamp) > 0;
}

bool
offers_needs_echo(const RaftMembership *own, const RaftMembership *list, bool has_left)
{
	return membership_is_stored(own) && !membership_is_given_up(own) && list->cluster_id != own->cluster_id &&
		(has_left || membership_is_given_up(list));
}

bool
offers_is_offer_token(uint16_t token)
{
	return token != 0 && (token & ANSWER_BIT) == 0;
}

/*
 * Judges a list of this node's cluster that is not newer than its own.  An echo can only hold up a
 * force, so one with an old token counts too.  But it counts only once, as it may be a recorded one.
 */
static OfferVerdict
judge_echo(OfferTable *table, uint16_t token, uint64_t now_ns, uint64_t draw)
{
	if (token != offers_answer_token(table->token))
		return OFFER_IGNORED;
	if (now_ns - table->token_ns >= OFFERS_FRESH_NS)
		renew_token(table, now_ns, draw);
	return OFFER_ECHOED;
}

OfferVerdict
offers_judge(OfferTable *table, const RaftMembership *own, const RaftMembership *list, uint16_t token, uint64_t source,
			 uint64_t now_ns, uint64_t draw)
{
	if (own->count == 0 || list->cluster_id != own->cluster_id)
		return membership_is_given_up(list) ? OFFER_IGNORED : OFFER_TAKEN;
	if (!is_newer(list, own))
		return judge_echo(table, token, now_ns, draw);
	if (token == offers_answer_token(table->token))
	{
		if (now_ns - table->token_ns < OFFERS_FRESH_NS)
			return OFFER_TAKEN;
		renew_token(table, now_ns, draw);
	}
	table->pending = *list;
	table->pending_source = source;
	table->pending_ns = now_ns;
	return OFFER_PENDING;
}

void
offers_observe_peer(OfferTable *table, const RaftMembership *own, const RaftMessage *message, uint64_t now_ns)
{
	if (message->incarnation == own->members[message->from].incarnation)
		table->heard_ns[message->from] = now_ns;
}

bool
offers_is_holding(OfferTable *table, const RaftMembership *own)
{
	if (table->pending.count != 0 && !is_newer(&table->pending, own))
		table->pending.count = 0;
	return table->pending.count != 0;
}

/*
 * Returns true if this node has not heard a majority of its members for RAFT_LISTENING_NS.  A node that
 * started less than that time ago does not count as cut off, because it may not have heard the others
 * yet.
 */
static bool
is_cut_off(const OfferTable *table, const RaftMembership *own, uint64_t now_ns)
{
	Quorum		majority = membership_majority(own);
	QuorumSet	heard = {{0}};

	quorum_set_add(&heard, table->node_id);
	for (int32_t i = 0; i < own->count; i++)
	{
		if (table->heard_ns[i] != 0 && now_ns - table->heard_ns[i] < RAFT_LISTENING_NS)
			quorum_set_add(&heard, i);
	}
	return now_ns - table->start_ns >= RAFT_LISTENING_NS && !quorum_is_met(&majority, &heard);
}

/*
 * Returns true if that node is a member in this node's own membership, and has the same address in the
 * offered list.  Two nodes can exchange messages only if this holds for both of them.
 */
static bool
is_known_there(const RaftMembership *own, const RaftMembership *list, int32_t node_id)
{
	return membership_role(own, node_id) != RAFT_NODE_NONE &&
		own->members[node_id].address == list->members[node_id].address;
}

/*
 * Returns true if the message's sender has seen one of the last state records that this node has
 * written, which shows that it is no old copy of a member (rule 3 of offers.h).  A node that has
 * lost its state has another random identity than its membership names, and has no such records;
 * for that node, the result is always true.
 */
static bool
has_seen_last_records(const OfferTable *table, const RaftMembership *own, const RaftView *view,
					  const RaftMessage *message)
{
	if (view->incarnation != own->members[table->node_id].incarnation)
		return true;
	return message->to_incarnation == view->incarnation && message->generation_seen != 0 &&
		message->generation_seen <= view->generation &&
		view->generation <= message->generation_seen + OFFERS_GENERATION_SLACK;
}

/*
 * Returns true if the message has the cluster ID, term and version of the offered member list that
 * awaits confirmation.
 */
static bool
has_pending_stamp(const OfferTable *table, const RaftMessage *message)
{
	return table->pending.count != 0 && message->cluster_id == table->pending.cluster_id &&
		membership_compare_stamps(&message->stamp, &table->pending.stamp) == 0;
}

static bool
has_fresh_challenge(const OfferTable *table, uint64_t now_ns)
{
	return table->challenge != 0 && now_ns - table->challenge_ns < OFFERS_FRESH_NS;
}

bool
offers_confirm(OfferTable *table, const RaftMembership *own, const RaftView *view, const RaftMessage *message,
			   bool is_accepted, uint64_t source, uint64_t now_ns)
{
	const RaftMembership *list = &table->pending;
	bool		is_proven;
	bool		is_confirmed;

	if (!offers_is_holding(table, own) || !has_pending_stamp(table, message))
		return false;
	is_proven = is_accepted ||
		(message->type == RAFT_MESSAGE_PROBE_REPLY && message->nonce == table->challenge &&
		 has_fresh_challenge(table, now_ns));

	/*
	 * A sender that has proved to receive this node's messages confirms the
	 * offered member list only from the socket that has offered the list.
	 * Copies of nodes count terms and versions as the cluster does, so a real
	 * member's message may have the same term and version as a copy's list.
	 */
	if (is_proven)
		is_confirmed = source == table->pending_source;
	else
		is_confirmed = !membership_is_given_up(list) && now_ns - table->pending_ns < OFFERS_FRESH_NS &&
			!(is_known_there(own, list, message->from) && is_known_there(own, list, table->node_id)) &&
			has_seen_last_records(table, own, view, message) && is_cut_off(table, own, now_ns);
	if (is_confirmed)
		table->pending.count = 0;
	return is_confirmed;
}

/*
 * Returns a random number, the challenge, that the sender of the unconfirmed member list has to
 * echo, or 0 if the message is not from that sender.  Draws a new one if the last is no longer
 * fresh.  A sender that does not even echo this node's session, the random number of its start,
 * receives nothing from this node, and is not challenged.  The clock goes into the challenge
 * because a copy of this node's memory has the same random numbers, but not the same clock.
 */
uint64_t
offers_challenge(OfferTable *table, const RaftMessage *message, uint64_t source, uint64_t now_ns, uint64_t draw)
{
	if (!has_pending_stamp(table, message) || source != table->pending_source || message->to_session != table->session)
		return 0;
	if (!has_fresh_challenge(table, now_ns))
	{
		table->challenge = draw ^ now_ns;
		table->challenge_ns = now_ns;
	}
	return table->challenge;
}

/*
 * Makes the answer to a member list that was offered by a cluster which "recover" has
 * replaced.  The list is rewritten so that the node which has forced the new cluster is its only
 * voter, which tells the old cluster that it has ended.  Returns false if the list needs no answer.
 *
 * Two answers are needed.  The first stays in the list's term, because a primary stores no
 * membership of a later term, and would only hand over.  The second has the term in which the new
 * cluster was forced, so that it outranks any election among nodes that have not received the
 * first.
 */
bool
offers_make_answer(RaftMembership *list, const FormerCluster *former)
{
	int32_t		id = former->forced_id;

	if (membership_is_given_up(list))
	{
		if (list->stamp.author != id || list->stamp.term >= former->term)
			return false;
		list->stamp.term = former->term;
	}
	else if (membership_role(list, id) == RAFT_NODE_NONE || list->members[id].incarnation != former->incarnation)
		return false;

	for (int32_t i = 0; i < list->count; i++)
	{
		if (list->members[i].role > RAFT_NODE_REPLICA)
			list->members[i].role = RAFT_NODE_REPLICA;
	}
	list->members[id].role = list->members[id].wanted = RAFT_NODE_VOTER;
	list->members[id].incarnation = MEMBERSHIP_FORCING_INCARNATION;
	list->min_copies = 1;
	list->is_paused = false;
	list->stamp.author = id;
	list->stamp.changed_term = list->stamp.term;
	list->stamp.version += VERSION_JUMP + (uint32_t) id;
	return true;
}
