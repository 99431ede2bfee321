/*-------------------------------------------------------------------------
 *
 * members.c
 *		The membership of the cluster, for every process of the server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "miscadmin.h"
#include "shared/members.h"

static SharedMembers *attached = NULL;
static MemberList copy;
static uint64 copy_changes = 0;

void
members_attach(SharedMembers *shared)
{
	attached = shared;
}

/*
 * Returns the membership in shared memory, or NULL if this process cannot read it.  The logging
 * collector has detached from shared memory, but gets here when it reloads the settings.
 */
static SharedMembers *
find_shared(void)
{
	return MyBackendType != B_LOGGER ? attached : NULL;
}

const MemberList *
members_current(void)
{
	static MemberList fresh;
	SharedMembers *shared = find_shared();
	uint64		changes = shared != NULL ? pg_atomic_read_u64(&shared->changes.value) : 0;

	if (changes != copy_changes && changes != 0 &&
		change_try_copy(&shared->changes, &fresh, &shared->list, sizeof(fresh)))
	{
		copy = fresh;
		copy_changes = changes;
	}
	if (copy_changes == 0 && copy.membership.count != guc_peers.count)
		member_list_from_setting(&copy, &guc_peers, guc_fingerprint);
	return &copy;
}

bool
members_await_current(void)
{
	Assert(find_shared() != NULL);
	for (int i = 0; i < CHANGE_READ_ATTEMPTS; i++)
	{
		uint64		changes = pg_atomic_read_u64(&attached->changes.value);

		if (changes == 0 || members_changes() >= changes)
			return true;
		pg_usleep(CHANGE_READ_PAUSE_US);
	}
	return false;
}

uint64
members_changes(void)
{
	(void) members_current();
	return copy_changes;
}

void
members_publish(const MemberList *list)
{
	SharedMembers *shared = attached;

	/*
	 * In shared memory that was created anew after a crash, continue counting
	 * from the postmaster's copy, so that a new list of members never has the
	 * change count of an old one.
	 */
	if (pg_atomic_read_u64(&shared->changes.value) == 0)
		pg_atomic_write_u64(&shared->changes.value, copy_changes);
	change_begin(&shared->changes);
	shared->list = *list;
	change_end(&shared->changes);

	/*
	 * Update this process's copy too.  The postmaster's children inherit it,
	 * and so never start with an empty one.
	 */
	(void) members_current();
}

/*
 * Returns whether a snapshot of the Raft node's state was taken while the given membership was in
 * force.
 */
static bool
is_of_view(const RaftMembership *membership, const RaftView *view)
{
	return membership_same_contents(&membership->stamp, &view->stamp) &&
		(!membership_is_stored(membership) || membership->cluster_id == view->cluster_id);
}

bool
members_are_of_view(const RaftView *view)
{
	return is_of_view(&members_current()->membership, view);
}

bool
members_is_alone(const RaftView *view)
{
	const RaftMembership *membership = &members_current()->membership;

	return is_of_view(membership, view) && membership_is_only(membership, guc_node_id) &&
		view->node_role != RAFT_NODE_NONE;
}

/*
 * Returns whether another member has the database, unlike a witness, which only votes.  Only that
 * node's own messages say whether it is a witness, so until it has been heard, the role that the
 * user has assigned to it decides.  Returns false if either node is not a member.
 */
bool
members_other_has_data(const PublishedState *published, int32 node_id)
{
	const RaftMembership *membership = &members_current()->membership;
	const RaftPeerView *peer = &published->peers[node_id];

	if (node_id == guc_node_id || membership_role(membership, node_id) == RAFT_NODE_NONE ||
		membership_role(membership, guc_node_id) == RAFT_NODE_NONE)
		return false;
	return peer->last_heard_ns != 0 ? !peer->is_witness : membership->members[node_id].wanted != RAFT_NODE_WITNESS;
}

int
members_confirmations_needed(void)
{
	return Max(membership_copies(&members_current()->membership).needed - 1, 0);
}
