/*-------------------------------------------------------------------------
 *
 * outbox.c
 *		The ring buffers for the messages and events that leave the core.
 *
 * Messages stay in the outbox while state waits to be made durable.  They are
 * discarded if that write fails, since they would report state that is not on
 * disk.  Only the messages of keep_alive.c overtake them.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

#include <string.h>

void
outbox_prepare(const RaftNode *node, RaftMessage *message,
			   RaftMessageType type, int32_t to)
{
	const RaftDurable *record = keep_alive_told_record(node);

	memset(message, 0, sizeof(RaftMessage));
	message->type = type;
	message->from = node->config.node_id;
	message->to = to;
	message->from_session = node->config.session;
	message->to_session = node->peers[to].session;
	message->term = node->wanted.term;
	message->rank = RAFT_NO_RANK;
	message->token_leader = RAFT_NO_NODE;
	message->successor = RAFT_NO_NODE;
	message->known_leader = node->leader_id;
	message->known_leader_term = node->leader_term;
	message->generation = record->generation;
	standing_tell_generation(node, message);
	message->standing = node->wanted.standing;
	message->role = node->role;
	message->storage_ns = node->storage_ns;
	message->priority = node->config.timings.priority;
	primary_tell(node, message);
	message->advertised_port = node->config.advertised_port;
	message->proves_streams = node->config.proves_streams;
	message->database = node->config.database;
	message->cluster_id = node->wanted.membership.cluster_id;
	message->stamp = record->membership.stamp;
	message->incarnation = node->wanted.incarnation;
	message->to_incarnation = record->membership.members[to].incarnation;
	message->is_witness = node->config.is_witness;
	if (node->abstains)
		message->flags |= RAFT_FLAG_ABSTAINS;
	if (lease_is_valid(node))
		message->flags |= RAFT_FLAG_LEADER;
	if (node->now_ns < node->ranks_last_until_ns)
		message->flags |= RAFT_FLAG_RANKS_LAST;
}

/*
 * Queues a message, and decides whether the membership is to be offered with it.  A message that
 * keeps the lease alive during a write of the state file goes to the front, ahead of those that
 * wait for the write.
 */
void
outbox_send(RaftNode *node, const RaftMessage *message)
{
	RaftMessage *place;

	/*
	 * Until we know the peer's session, the random number that identifies its
	 * present start, only a PROBE is worth sending.  The peer drops any other
	 * message that lacks that number.
	 */
	if (message->to_session == 0 && message->type != RAFT_MESSAGE_PROBE)
		return;

	if (node->outbox_count == RAFT_OUTBOX_SIZE)
	{
		node->counters.outbox_full++;
		return;
	}
	if (node->is_keeping_alive)
	{
		node->outbox_first = (node->outbox_first + RAFT_OUTBOX_SIZE - 1) % RAFT_OUTBOX_SIZE;
		node->outbox[node->outbox_first] = *message;
		node->outbox_count++;
		node->outbox_ahead++;
		return;
	}
	place = &node->outbox[(node->outbox_first + node->outbox_count) % RAFT_OUTBOX_SIZE];
	node->outbox_count++;
	*place = *message;
	place->offers_membership = exchange_offer_is_due(node, message->to);
	if (place->offers_membership)
		node->peers[message->to].offered_ns = node->now_ns;
}

bool
raft_next_message(RaftNode *node, RaftMessage *message)
{
	if (node->outbox_ahead > 0)
		node->outbox_ahead--;
	else if (raft_waits(node) || node->outbox_count == 0)
		return false;
	*message = node->outbox[node->outbox_first];
	node->outbox_first = (node->outbox_first + 1) % RAFT_OUTBOX_SIZE;
	if (--node->outbox_count == 0)
		node->outbox_first = 0; /* reuse the same few cache lines */
	return true;
}

void
outbox_event(RaftNode *node, const RaftEvent *event)
{
	RaftEvent  *place;

	if (node->events_count == RAFT_EVENTS_SIZE)
	{
		node->counters.events_lost++;
		return;
	}
	place = &node->events[(node->events_first + node->events_count) % RAFT_EVENTS_SIZE];
	node->events_count++;
	*place = *event;
	place->at_ns = node->now_ns;
	place->term = node->wanted.term;
	place->standing = node->wanted.standing;
	if (event->type != RAFT_EVENT_ROLE)
		place->old_role = place->role = node->role;
	if (event->type != RAFT_EVENT_LEADER)
		place->old_leader = place->leader = node->leader_id;
	place->acting_leader = lease_acting_leader(node);
	if (event->type != RAFT_EVENT_VOTE && event->type != RAFT_EVENT_INVARIANT)
		place->other = RAFT_NO_NODE;
}

bool
raft_next_event(RaftNode *node, RaftEvent *event)
{
	if (node->events_count == 0)
		return false;
	*event = node->events[node->events_first];
	node->events_first = (node->events_first + 1) % RAFT_EVENTS_SIZE;
	node->events_count--;
	return true;
}
