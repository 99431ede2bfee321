/*-------------------------------------------------------------------------
 *
 * member_changes.c
 *		Describes the differences between two memberships, for the server log and the history.
 *
 * A node that was away learns of several changes at once, so the messages describe the result
 * and not the steps.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "report/member_changes.h"

static void
add(List **changes, const char *message, const char *detail)
{
	MemberChange *change = palloc(sizeof(*change));

	change->message = message;
	change->detail = detail;
	*changes = lappend(*changes, change);
}

/*
 * Returns a sentence that lists all members with their addresses and roles, and another if the
 * cluster is paused.
 */
static const char *
describe_members(const MemberList *list)
{
	StringInfoData text;

	initStringInfo(&text);
	for (int32 id = 0; id < list->membership.count; id++)
	{
		RaftNodeRole role = membership_role(&list->membership, id);

		if (role != RAFT_NODE_NONE)
			appendStringInfo(&text, "%s %d at %s is a %s", text.len == 0 ? "Node" : ", node",
							 id, peers_format_name(&list->addresses[id]),
							 membership_role_in_words(&list->membership.members[id]));
	}
	appendStringInfoString(&text, list->membership.is_paused ? ".  Automatic failover is paused." : ".");
	return text.data;
}

/* Returns sentences that explain what a node's new role means for elections and commits. */
static const char *
describe_role(const RaftMembership *membership, int32 id)
{
	const RaftMember *member = &membership->members[id];
	int32		voters = membership_count_role(membership, RAFT_NODE_VOTER);
	const char *meaning = "It counts for elections and commits, and can become the leader.";

	if (member->role == RAFT_NODE_WITNESS)
		meaning = "It counts for elections, but not for commits, and cannot become the leader.";
	else if (member->role == RAFT_NODE_REPLICA)
		meaning = "It counts for neither elections nor commits, and cannot become the leader.";
	return psprintf("%s%s  %s", meaning,
					member->wanted == member->role ? "" :
					psprintf("  It becomes a %s when it is ready.", membership_wanted_in_words(member)),
					voters == 1 ? "The cluster has only one voter, so no other node can take over." :
					psprintf("The cluster has %d voters.", voters));
}

/* Appends a MemberChange for each way in which node "id" differs between the two memberships. */
static void
compare_member(List **changes, const MemberList *before, const MemberList *after, int32 id, int32 self)
{
	const RaftMember *was = &before->membership.members[id];
	const RaftMember *is = &after->membership.members[id];

	if (is->role == RAFT_NODE_NONE)
	{
		if (was->role != RAFT_NODE_NONE)
			add(changes, psprintf("node %d at %s was removed from the cluster", id,
								  peers_format_name(&before->addresses[id])),
				id == self ? "This node takes no part in elections unless it is added again." : NULL);
		return;
	}
	if (was->role == RAFT_NODE_NONE)
	{
		add(changes, psprintf("node %d at %s was added as a %s", id, peers_format_name(&after->addresses[id]),
							  membership_role_name(is->role)),
			describe_role(&after->membership, id));
		return;
	}

	if (was->address != is->address)
		add(changes, psprintf("node %d was moved from %s to %s", id, peers_format_name(&before->addresses[id]),
							  peers_format_name(&after->addresses[id])), NULL);

	/*
	 * An incarnation is the random identity of a node's state file.  A node
	 * is added before that is known, so a replica's first incarnation means
	 * that it has joined, and any other change that its state file was
	 * replaced.
	 */
	if (was->incarnation != is->incarnation && was->incarnation == 0 && was->role == RAFT_NODE_REPLICA)
		add(changes, psprintf("node %d has joined the cluster", id), NULL);
	else if (was->incarnation != is->incarnation)
		add(changes, psprintf("state file of node %d was replaced", id),
			"The node has lost its state file, was restored from a snapshot, or is a new server.");

	if (was->role != is->role)
		add(changes, psprintf("node %d was a %s, and is now a %s", id, membership_role_in_words(was),
							  membership_role_in_words(is)),
			describe_role(&after->membership, id));
	else if (was->wanted != is->wanted)
		add(changes, psprintf("node %d is to %s a %s", id, is->wanted == is->role ? "remain" : "become",
							  membership_role_name(is->wanted)), NULL);
}

List *
member_changes_describe(const MemberList *before, const MemberList *after, int32 self)
{
	const RaftMembership *was = &before->membership;
	const RaftMembership *is = &after->membership;
	List	   *changes = NIL;

	if (was->cluster_id != is->cluster_id && is->stamp.version == 1 && is->stamp.author == self)
	{
		add(&changes, psprintf("node %d at %s created a new cluster", self, peers_format_name(&after->addresses[self])),
			was->count == 0 ? NULL : !membership_is_only(is, self) ? describe_members(after) :
			"It has left its former cluster, whose other nodes must join again.");
		return changes;
	}
	if (was->cluster_id != is->cluster_id || !membership_is_stored(was))
	{
		add(&changes, psprintf("node %d stored the membership of its cluster, version %u", self, is->stamp.version),
			describe_members(after));
		return changes;
	}

	if (membership_is_given_up(is))
	{
		if (!membership_is_given_up(was))
			add(&changes, psprintf("this cluster was given up when node %d at %s forced a new one",
								   is->stamp.author, peers_format_name(&after->addresses[is->stamp.author])),
				is->members[self].incarnation == MEMBERSHIP_FOLLOWING_INCARNATION ? "This node will follow it." :
				"It accepts no more writes, and elects no leader.  "
				"Its nodes keep their data until they join the new cluster.");
		return changes;
	}

	for (int32 id = 0; id < RAFT_MAX_NODES; id++)
		compare_member(&changes, before, after, id, self);
	if (was->min_copies != is->min_copies)
		add(&changes, psprintf("min_copies was changed from %d to %d", was->min_copies, is->min_copies), NULL);
	if (!was->is_paused && is->is_paused)
		add(&changes, "automatic failover was paused", "If the leader fails, no other node takes over.");
	else if (was->is_paused && !is->is_paused)
		add(&changes, "automatic failover was resumed", NULL);
	return changes;
}

void
member_changes_log(const List *changes)
{
	ListCell   *cell;

	foreach(cell, changes)
	{
		const MemberChange *change = lfirst(cell);

		ereport(LOG,
				(errmsg("%s", change->message),
				 change->detail != NULL ? errdetail("%s", change->detail) : 0));
	}
}
