/*-------------------------------------------------------------------------
 *
 * members.h
 *		The membership of the cluster, for every process of the server.
 *
 * It is the node's stored membership, or else what pg_leader.cluster stands for.  Node IDs
 * may have gaps, and there may be no nodes at all: see raft/membership.h.
 *
 * The postmaster writes it when it creates shared memory, then only the ticker does.
 * Readers take no lock, so the postmaster may be one.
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
	ChangeCount changes;		/* 0: nothing was published */
	MemberList	list;
} SharedMembers;

/* For shared_state.c: where it is in shared memory; NULL: this process has none. */
extern void members_attach(SharedMembers *shared);

/*
 * This process's copy, brought up to date; each call may change it.  If the writer is
 * at work, the copy stays as it is for now.
 */
extern const MemberList *members_current(void);

/* Changes whenever members_current() gives something else. */
extern uint64 members_changes(void);

extern void members_publish(const MemberList *list);

/* Is members_current() the membership of that view?  They are published one by one. */
extern bool members_are_of_view(const RaftView *view);

/* Is this node sure to be its cluster's only member? */
extern bool members_is_alone(const RaftView *view);

/* Is that another member with a copy of the database, whatever its role? */
extern bool members_other_has_data(const PublishedState *published, int32 node_id);

/* How many voters besides the primary must confirm a commit. */
extern int	members_confirmations_needed(void);

/* IDs from here on are unused. */
static inline int
members_count(void)
{
	return members_current()->membership.count;
}

/* RAFT_NODE_NONE for an ID that is no member's. */
static inline RaftNodeRole
members_role(int32 node_id)
{
	return membership_role(&members_current()->membership, node_id);
}

/* For any ID below RAFT_MAX_NODES; the host is empty if there is none. */
static inline const PeerName *
members_address(int32 node_id)
{
	return &members_current()->addresses[node_id];
}

#endif							/* PG_LEADER_MEMBERS_H */
