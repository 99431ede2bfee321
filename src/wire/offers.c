/*-------------------------------------------------------------------------
 *
 * offers.c
 *		Holds a member list until a node of the cluster confirms it; offers.h has the rules.
 *
 *-------------------------------------------------------------------------
 */
#include "wire/offers.h"

#include <string.h>

/* An offer that one node passes on to another never has this bit in its token. */
#define ANSWER_BIT		0x8000

/* The sender of a list may lack the latest changes, whose versions must not be used again. */
#define VERSION_JUMP	1000

void
offers_init(OfferTable *table, int32_t node_id, uint64_t session, uint64_t now_ns)
{
	memset(table, 0, sizeof(*table));
	table->node_id = node_id;
	table->session = session;
	table->start_ns = now_ns;
}

uint16_t
offers_token(uint64_t session)
{
	return (uint16_t) (1 + session % (ANSWER_BIT - 1));
}

uint16_t
offers_answer_token(uint16_t offer_token)
{
	return offer_token | ANSWER_BIT;
}

static bool
is_newer(const RaftMembership *list, const RaftMembership *own)
{
	return list->cluster_id == own->cluster_id && membership_compare_stamps(&list->stamp, &own->stamp) > 0;
}

OfferVerdict
offers_judge(OfferTable *table, const RaftMembership *own, const RaftMembership *list, uint16_t token, uint64_t source)
{
	if (own->count == 0 || list->cluster_id != own->cluster_id)
		return membership_is_given_up(list) ? OFFER_IGNORED : OFFER_TAKEN;
	if (!is_newer(list, own))
		return OFFER_IGNORED;
	if (token == offers_answer_token(offers_token(table->session)))
		return OFFER_TAKEN;
	table->held = *list;
	table->held_source = source;
	return OFFER_HELD;
}

void
offers_note_peer(OfferTable *table, const RaftMembership *own, const RaftMessage *message, uint64_t now_ns)
{
	if (message->incarnation == own->members[message->from].incarnation)
		table->heard_ns[message->from] = now_ns;
}

bool
offers_is_holding(OfferTable *table, const RaftMembership *own)
{
	if (table->held.count != 0 && !is_newer(&table->held, own))
		table->held.count = 0;
	return table->held.count != 0;
}

/* A node that has just started may not have heard the others yet. */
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

/* Two nodes exchange messages only if each is a member, at the address at which the other knows it. */
static bool
is_known_there(const RaftMembership *own, const RaftMembership *list, int32_t node_id)
{
	return membership_role(own, node_id) != RAFT_NODE_NONE &&
		own->members[node_id].address == list->members[node_id].address;
}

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

bool
offers_confirm(OfferTable *table, const RaftMembership *own, const RaftView *view, const RaftMessage *message,
			   uint64_t source, uint64_t now_ns)
{
	const RaftMembership *list = &table->held;
	bool		is_confirmed;

	if (!offers_is_holding(table, own) || message->cluster_id != own->cluster_id ||
		membership_compare_stamps(&message->stamp, &list->stamp) != 0)
		return false;

	/*
	 * Copies count terms and versions as the cluster does, so their lists may
	 * have the same stamp.
	 */
	if (message->to_session == table->session)
		is_confirmed = source == table->held_source;
	else
		is_confirmed = !membership_is_given_up(list) &&
			!(is_known_there(own, list, message->from) && is_known_there(own, list, table->node_id)) &&
			has_seen_last_records(table, own, view, message) && is_cut_off(table, own, now_ns);
	if (is_confirmed)
		table->held.count = 0;
	return is_confirmed;
}

/*
 * It takes two answers.  The first stays in the list's term, as a primary stores nothing of a
 * later one, and would only hand over.  The second has the term of the force, so that it outranks
 * any election by nodes that have not heard yet.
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
