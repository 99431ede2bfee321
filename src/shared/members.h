/*-------------------------------------------------------------------------
 *
 * members.h
 *		The membership of the cluster, for every process of the server.
 *
 * This is the node's stored membership or, if it has none, the one that pg_leader.cluster defines.
 * Node IDs may have gaps, and there may be no nodes at all; see raft/membership.h.
 *
 * The postmaster writes it when it creates shared memory, and after that only the ticker does.
 * Readers take no lock, so even the postmaster may read it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBERS_H
#define PG_LEADER_MEMBERS_H

#include "members/member_list.h"
#include "shared/change_count.h"
#include "shared/published_state.h"

typedef struct SharedMembers
{
	ChangeCount changes;		/* 0 until a list is published */
	MemberList	list;
} SharedMembers;

/*
 * Sets where this process finds the membership in shared memory, or with NULL that it has no shared
 * memory.  For shared_state.c.
 */
extern void members_attach(SharedMembers *shared);

/*
 * Returns this process's copy of the membership, after bringing it up to date.  Any later call may
 * change that copy.  If the ticker is writing a new membership just now, the old copy is returned.
 */
extern const MemberList *members_current(void);

/*
 * Waits a moment until that copy is up to date, and returns whether it is.  A new process needs this before a lasting
 * decision, because it has inherited the copy that the postmaster took at the start of the server.
 */
extern bool members_await_current(void);

/* Returns a number that changes whenever the result of members_current() does. */
extern uint64 members_changes(void);

/* Publishes a new membership to all processes. */
extern void members_publish(const MemberList *list);

/*
 * Returns whether members_current() is the membership that the view belongs to.  The two are
 * published separately, so they can differ for a moment.
 */
extern bool members_are_of_view(const RaftView *view);

/* Returns whether this node is certain to be the only member of its cluster. */
extern bool members_is_alone(const RaftView *view);

/*
 * Returns whether the given node is another member that has a copy of the database, whatever its
 * role.
 */
extern bool members_other_has_data(const PublishedState *published, int32 node_id);

/* Returns how many voters besides the primary must confirm a commit. */
extern int	members_confirmations_needed(void);

/* Returns the upper bound of the node IDs: every member's ID is below it. */
static inline int
members_count(void)
{
	return members_current()->membership.count;
}

/* Returns a node's role, or RAFT_NODE_NONE if no member has that ID. */
static inline RaftNodeRole
members_role(int32 node_id)
{
	return membership_role(&members_current()->membership, node_id);
}

/*
 * Returns a node's address.  The ID may be any below RAFT_MAX_NODES; the host is empty if there is
 * no such node.
 */
static inline const PeerName *
members_address(int32 node_id)
{
	return &members_current()->addresses[node_id];
}

#endif							/* PG_LEADER_MEMBERS_H */
