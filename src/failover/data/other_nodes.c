/*-------------------------------------------------------------------------
 *
 * other_nodes.c
 *		What the membership means for this node's data.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "config.h"
#include "failover/data/other_nodes.h"

static bool
is_of_view(const RaftRoster *roster, const RaftView *view)
{
	return roster_same_contents(&roster->stamp, &view->stamp) &&
		(!roster_is_stored(roster) || roster->cluster_id == view->cluster_id);
}

bool
other_nodes_are_known(const RaftView *view)
{
	return is_of_view(&members_current()->roster, view);
}

bool
other_nodes_are_none(const RaftView *view)
{
	const RaftRoster *roster = &members_current()->roster;

	return is_of_view(roster, view) && roster_is_only(roster, config_node_id);
}

/* Only a node itself tells whether it has data.  Until then its wanted role decides. */
bool
other_node_has_data(const PublishedState *published, int32 node_id)
{
	const RaftRoster *roster = &members_current()->roster;
	const RaftPeerView *peer = &published->peers[node_id];

	if (node_id == config_node_id || roster_role(roster, node_id) == RAFT_NODE_NONE ||
		roster_role(roster, config_node_id) == RAFT_NODE_NONE)
		return false;
	return peer->last_heard_ns != 0 ? !peer->is_witness : roster->members[node_id].wanted != RAFT_NODE_WITNESS;
}

int
other_nodes_needed(void)
{
	return Max(roster_copies(&members_current()->roster).needed - 1, 0);
}
