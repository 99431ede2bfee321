/*-------------------------------------------------------------------------
 *
 * restore.c
 *		What a force does for nodes that were restored or moved.
 *
 * A node is "restored" if it does not know what it has voted or confirmed: its
 * state or its data is a copy, or was set back.  Only a leader can make it
 * count again, so a cluster in which a majority is restored elects no leader.
 * Such a cluster cannot recover by itself, as no copy can tell whether the
 * originals still run elsewhere.  An operator has to decide that, by a force.
 *
 * Restored nodes keep their membership, and so hear each other.  While there
 * is no leader, each reports where its WAL ends, so that a force can compare
 * them as it compares other survivors.
 *
 * A force among restored nodes takes the nodes that it hears along.  The last membership marks
 * these followers by an incarnation that no node has.  So they count for nothing in the former
 * cluster, and take the membership of the new one, which has them with their IDs and wanted roles.
 * A silent node is never taken along: it may have newer data, or be an original that still serves.
 *
 *-------------------------------------------------------------------------
 */
#include "raft_node.h"

/* ----------
 * Which nodes are restored, and which has the newest data ----------
 */

/*
 * Does this node report the real end of its WAL?  It does so while it has no leader, and its data
 * is marked as possibly incomplete with no known position to catch up to, provided that the end is
 * final.  An operator who forces a new cluster needs that report to find the newest data.
 */
bool
restore_tells_position(const RaftNode *node)
{
	const RaftDataMark *mark = &node->wanted.data_mark;

	return mark->is_set && !raft_is_known(&mark->bound) && node->leader_id == RAFT_NO_NODE &&
		membership_is_stored(&node->wanted.membership) && !node->is_data_leaving &&
		node->data.state == RAFT_DATA_STANDBY && !node->data.is_provisional;
}

/*
 * Was that node restored from a copy, so that it does not know what it has voted or confirmed?  It
 * counts as restored if it runs under another random identity than the membership names, or reports
 * its WAL position as that of restored data.  A peer that is not heard never does.
 */
bool
restore_applies_to(const RaftNode *node, int32_t node_id)
{
	const RaftMembership *membership = &node->wanted.membership;
	bool		is_self = node_id == node->config.node_id;

	if (!node->config.failover || !membership_is_stored(membership) ||
		membership_role(membership, node_id) == RAFT_NODE_NONE ||
		(!is_self && !force_hears(node, node_id)))
		return false;
	return exchange_role(node, node_id) == RAFT_NODE_NONE ||
		(is_self ? restore_tells_position(node) : raft_is_known(&node->peers[node_id].restored_position));
}

RaftPosition
restore_end_of_wal(const RaftNode *node, int32_t node_id)
{
	const RaftPeer *peer = &node->peers[node_id];

	if (node_id == node->config.node_id)
		return node->data.position;
	return peer->data_state >= RAFT_DATA_STANDBY ? peer->position : peer->restored_position;
}

/*
 * Returns a score that breaks ties between nodes with the same data.  It prefers a node that is
 * meant to be a voter, and among those the last leader, so that they keep their places.
 */
static int
preference(const RaftMembership *membership, int32_t node_id)
{
	return (int) membership->members[node_id].wanted + (membership->stamp.author == node_id);
}

/*
 * Returns the running node with the most WAL, or RAFT_NO_NODE if the position
 * of some running node with data is not known.
 */
int32_t
restore_newest_node(const RaftNode *node)
{
	const RaftMembership *membership = &node->wanted.membership;
	RaftPosition newest = {0, 0};
	int32_t		newest_id = RAFT_NO_NODE;

	for (int32_t i = 0; i < membership->count; i++)
	{
		RaftPosition end = restore_end_of_wal(node, i);
		int			order = raft_compare_positions(&end, &newest);

		if (i == node->config.node_id ? node->config.is_witness : !force_hears(node, i) || node->peers[i].is_witness)
			continue;
		if (!raft_is_known(&end))
			return RAFT_NO_NODE;
		if (order > 0 || (order == 0 && preference(membership, i) > preference(membership, newest_id)))
		{
			newest = end;
			newest_id = i;
		}
	}
	return newest_id;
}

/* ----------
 * The followers of a force
 * ----------
 */

/* Carries min_copies over into "next", limited to the number of its wanted voters. */
static void
keep_min_copies(RaftMembership *next, const RaftMembership *former)
{
	int32_t		voters = membership_count_wanted(next, RAFT_NODE_VOTER);

	next->min_copies = former->min_copies < voters ? former->min_copies : voters;
}

/*
 * While a new cluster is being forced, marks the running peers in "last", the membership that ends
 * the old cluster, so that they are taken along into the new one.  This is done only if some node
 * was restored from a copy.
 */
void
restore_mark_followers(const RaftNode *node, RaftMembership *last)
{
	static const RaftMember nobody = {0};
	int32_t		self = node->config.node_id;
	bool		has_restored = false;

	for (int32_t i = 0; i < last->count; i++)
		has_restored |= restore_applies_to(node, i);
	if (!has_restored)
		return;
	for (int32_t i = 0; i < last->count; i++)
	{
		if (i == self || last->members[i].role == RAFT_NODE_NONE)
			continue;

		/*
		 * Take along the peers that we hear.  If this node was itself
		 * restored from a copy, drop the silent ones: they may be the
		 * originals, whose cluster a copy must not end.  Those that an
		 * earlier force has kept stay, as they may be in its new cluster.
		 */
		if (force_hears(node, i))
			last->members[i].incarnation = MEMBERSHIP_FOLLOWING_INCARNATION;
		else if (restore_applies_to(node, self) && !membership_is_given_up(&node->wanted.membership))
			last->members[i] = nobody;
	}
	keep_min_copies(last, &node->wanted.membership);
}

/*
 * When a new cluster is forced, adds the nodes that the old cluster's last membership has marked to
 * be taken along to "first", the first membership of the new one, as replicas.
 */
void
restore_add_followers(const RaftNode *node, RaftMembership *first)
{
	const RaftMembership *last = &node->wanted.membership;

	for (int32_t i = 0; i < last->count; i++)
	{
		const RaftMember *follower = &last->members[i];

		if (follower->incarnation != MEMBERSHIP_FOLLOWING_INCARNATION || !exchange_is_peer(node, i) ||
			first->members[i].role != RAFT_NODE_NONE ||
			membership_find_address(first, follower->address) != RAFT_NO_NODE)
			continue;
		first->members[i] = (RaftMember)
		{
			0, follower->address, RAFT_NODE_REPLICA, follower->wanted
		};
		if (first->count <= i)
			first->count = i + 1;
		keep_min_copies(first, last);
	}
}
