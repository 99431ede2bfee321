/*-------------------------------------------------------------------------
 *
 * other_nodes.c
 *		What the membership means for this node's data.
 *
 * Runs in the failover worker and in the ticker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "config.h"
#include "failover/data/other_nodes.h"

static bool
is_of_view(const RaftMembership *membership, const RaftView *view)
{
	return membership_same_contents(&membership->stamp, &view->stamp) &&
		(!membership_is_stored(membership) || membership->cluster_id == view->cluster_id);
}

bool
other_nodes_are_known(const RaftView *view)
{
	return is_of_view(&members_current()->membership, view);
}

bool
other_nodes_are_none(const RaftView *view)
{
	const RaftMembership *membership = &members_current()->membership;

	return is_of_view(membership, view) && membership_is_only(membership, config_node_id);
}

/* Only a node itself tells whether it has data.  Until then its wanted role decides. */
bool
other_node_has_data(const PublishedState *published, int32 node_id)
{
	const RaftMembership *membership = &members_current()->membership;
	const RaftPeerView *peer = &published->peers[node_id];

	if (node_id == config_node_id || membership_role(membership, node_id) == RAFT_NODE_NONE ||
		membership_role(membership, config_node_id) == RAFT_NODE_NONE)
		return false;
	return peer->last_heard_ns != 0 ? !peer->is_witness : membership->members[node_id].wanted != RAFT_NODE_WITNESS;
}

int
other_nodes_needed(void)
{
	return Max(membership_copies(&members_current()->membership).needed - 1, 0);
}
