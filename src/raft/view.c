/*-------------------------------------------------------------------------
 *
 * view.c
 *		Makes the snapshots of a node's state, and of what it knows about its
 *		peers.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

#include <string.h>

void
raft_view(const RaftNode *node, RaftView *view)
{
	const RaftMembership *membership = &node->durable.membership;
	const RaftMember *self = &membership->members[node->config.node_id];

	memset(view, 0, sizeof(RaftView));
	view->role = node->role;
	view->role_reason = node->role_reason;
	view->since_ns = node->since_ns;
	view->term = node->durable.term;
	view->vote = node->durable.vote;
	view->generation = node->durable.generation;
	view->max_promise_ns = node->durable.max_promise_ns;
	view->standing = node->durable.standing;
	view->amnesia = node->amnesia;
	view->leader_id = node->leader_id;
	view->leader_term = node->leader_term;
	view->acting_leader = lease_acting_leader(node);
	probe_reported_leader(node, &view->reported_leader_id,
						  &view->reported_leader_term);
	if (lease_is_valid(node) || node->has_lapsed)
	{
		view->lease_term = node->durable.term;
		view->lease_end_ns = node->lease_end_ns;
	}
	view->abstains = node->abstains;
	view->abstains_until_ns = node->abstains_until_ns;
	view->awaits_successor = node->awaits_successor;
	view->storage_failed = node->storage_failed;
	view->forget_at_ns = node->forget_at_ns;
	view->quorum = membership_majority(membership).needed;
	view->granted_count = quorum_set_count(&node->granted_by);
	view->recover_at_ns = standing_recover_at_ns(node);
	view->rank = node->rank;
	view->rank_delay_ns = node->role == RAFT_FOLLOWER && node->rank != RAFT_NO_RANK ?
		node->rank_delay_ns : timings_delta_ns(node);
	view->successor = node->role == RAFT_LEADER ?
		succession_first(node) : RAFT_NO_NODE;
	view->vote_wait_ns = node->vote_wait_ns;
	view->slow_write_ns = node->slow_write_ns;
	view->timings = node->config.timings;
	view->promise_ns = raft_promise_ns(&node->config.timings);
	view->promised_to = RAFT_NO_NODE;
	if (node->promise_leader != RAFT_NO_NODE &&
		node->promise_until_ns > node->now_ns)
	{
		view->promised_to = node->promise_leader;
		view->promised_until_ns = node->promise_until_ns;
	}
	view->cluster_id = membership->cluster_id;
	view->stamp = membership->stamp;
	view->node_count = membership->count;
	view->is_paused = membership->is_paused;
	view->incarnation = node->durable.incarnation;
	view->node_role = self->incarnation == view->incarnation ? self->role : RAFT_NODE_NONE;
	view->change = node->change.phase;
	view->outcome = node->change.outcome;
	view->commit_epoch = node->change.commit_epoch;
	view->data = node->data;
	view->data_mark = node->durable.data_mark;
	view->is_restored = restore_applies_to(node, node->config.node_id);
	view->newest_node = node->config.failover && view->acting_leader == RAFT_NO_NODE ?
		restore_newest_node(node) : RAFT_NO_NODE;
	view->confirms = primary_ack_target(node);
	view->promote_to = primary_promote_to(node);
	view->must_stop = primary_must_stop(node);
	view->hand_over_to = primary_hand_over_to(node);
	view->defers_to = cold_start_awaited(node);
	if (view->defers_to != RAFT_NO_NODE)
		view->defers_until_ns = node->cold_until_ns;
	else if ((view->defers_to = stall_yields_to(node)) != RAFT_NO_NODE)
		view->defers_until_ns = node->config.yields_until_ns;
}

bool
raft_peer_view(const RaftNode *node, int32_t peer_id, RaftPeerView *view)
{
	const RaftPeer *peer;

	if (peer_id < 0 || peer_id >= node->config.node_count)
		return false;
	peer = &node->peers[peer_id];
	memset(view, 0, sizeof(RaftPeerView));
	view->session = peer_id == node->config.node_id ? node->config.session : peer->session;
	view->last_heard_ns = peer->last_heard_ns;
	view->round_trip_ns = peer->round_trip_ns;
	view->last_round_trip_ns = peer->last_round_trip_ns;
	view->measured_ns = peer->measured_ns;
	view->term = peer->term;
	view->role = peer->role;
	view->standing = peer->standing;
	view->priority = peer->priority;
	view->known_leader = peer->known_leader;
	view->known_leader_term = peer->known_leader_term;
	view->abstains = peer->abstains;
	view->ranks_last = peer->ranks_last;
	view->rank = RAFT_NO_RANK;
	if (node->role == RAFT_LEADER)
	{
		view->rank = peer->rank;
		view->is_eligible = succession_is_eligible(node, peer_id);
		view->acknowledged_ns = peer->acknowledged_ns;
		view->expiry_ns = node->expiry_ns[peer_id];
		view->still_since_ns = peer->still_since_ns;
		view->replayed_ns = peer->replayed_ns;
	}
	view->refusal = peer->refusal;
	view->granted = quorum_set_has(&node->granted_by, peer_id);
	view->generation = peer->generation;
	view->advertised_port = peer->advertised_port;
	view->proves_streams = peer->proves_streams;
	view->awaited = standing_awaits(node, peer_id);
	view->data_state = peer->data_state;
	view->position = peer->position;
	view->replay_backlog = peer->replay_backlog;
	view->differs = peer->last_heard_ns != 0 &&
		(peer->data_state != RAFT_DATA_NONE) != node->config.failover;
	view->is_other_database = peer->last_heard_ns != 0 && node->config.failover &&
		!view->differs && !node->config.is_witness && !peer->is_witness &&
		peer->database != node->config.database;
	view->node_role = peer_id != node->config.node_id && peer->last_heard_ns == 0 ?
		membership_role(&node->wanted.membership, peer_id) : exchange_role(node, peer_id);
	view->stamp = peer->stamp;
	view->incarnation = peer->incarnation;
	view->is_witness = peer->is_witness;
	view->is_restored = restore_applies_to(node, peer_id);
	return true;
}

const RaftMembership *
raft_membership(const RaftNode *node)
{
	return &node->durable.membership;
}

const RaftCounters *
raft_counters(const RaftNode *node)
{
	return &node->counters;
}
