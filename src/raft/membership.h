/*-------------------------------------------------------------------------
 *
 * membership.h
 *		The membership of a cluster as a value, and the quorums that follow from it.
 *
 * Every node stores a membership, and only a leader changes it.  Users read
 * "membership" for it.  docs/internals/correctness.md, "Membership changes", has the rules.
 *
 * A membership of version 0 is not stored.  It stands for pg_leader.cluster: all nodes
 * are voters of incarnation 0, and it never changes.
 *
 * Pure functions of their arguments.
 *
 *-------------------------------------------------------------------------
 */
#ifndef RAFT_MEMBERSHIP_H
#define RAFT_MEMBERSHIP_H

#include "quorum.h"

/* Ordered by how much a node counts; values are part of the stored format. */
typedef enum RaftNodeRole
{
	RAFT_NODE_NONE = 0,			/* removed, or the ID is unused */
	RAFT_NODE_REPLICA,			/* follows the leader, and counts for nothing */
	RAFT_NODE_WITNESS,			/* counts for elections and leases */
	RAFT_NODE_VOTER				/* also counts for commits, and may lead */
} RaftNodeRole;

/* Memberships are ordered by term, then by version. */
typedef struct RaftStamp
{
	uint64_t	term;			/* of the last leader that has stamped it */
	uint64_t	changed_term;	/* in which this version was made; with the
								 * version, it identifies the contents */
	uint32_t	version;		/* grows with each change of the contents */
	int32_t		author;			/* the leader of "term"; 0 with version 0 */
} RaftStamp;

typedef struct RaftMember
{
	uint64_t	incarnation;	/* identifies the node's state; a node with
								 * another one counts for nothing */
	uint64_t	address;		/* the caller's digest of it; 0: none.  A
								 * removed node keeps it, so that it can be
								 * told of its removal */
	RaftNodeRole role;
	RaftNodeRole wanted;		/* never below "role" */
} RaftMember;

typedef struct RaftMembership
{
	uint64_t	cluster_id;		/* random, or the fingerprint of the setting */
	RaftStamp	stamp;
	int32_t		count;			/* IDs from here on are unused, and all zero;
								 * 0: this node knows no cluster */
	int32_t		min_copies;		/* commits wait for so many voters, at least */
	bool		is_paused;
	RaftMember	members[RAFT_MAX_NODES];
} RaftMembership;

/*
 * The incarnation of a node that forces a new cluster, in the last membership of the former
 * one.  It is the only voter there, and does not campaign.
 */
#define MEMBERSHIP_FORCING_INCARNATION	UINT64_MAX

/* Likewise, of each node that it takes along into the new cluster.  No node ever has it. */
#define MEMBERSHIP_FOLLOWING_INCARNATION	(UINT64_MAX - 1)

/* Give it the roles of a setting with so many nodes; ID and addresses stay. */
extern void membership_from_setting(RaftMembership *membership, int32_t node_count);

extern bool membership_is_stored(const RaftMembership *membership);

/* Is it the last of its cluster, as its author has forced a new one? */
extern bool membership_is_given_up(const RaftMembership *membership);

/* And is the node with that ID and incarnation the author, which has still to create that? */
extern bool membership_is_forced_by(const RaftMembership *membership, int32_t node_id, uint64_t incarnation);

/* Could a leader have made it? */
extern bool membership_is_valid(const RaftMembership *membership);

/* Below, at or above 0 as "one" is older than, as old as or newer than "other". */
extern int	membership_compare_stamps(const RaftStamp *one, const RaftStamp *other);

/* Do memberships with these stamps differ in nothing else? */
extern bool membership_same_contents(const RaftStamp *one, const RaftStamp *other);

/* RAFT_NODE_NONE for any ID that is out of range. */
extern RaftNodeRole membership_role(const RaftMembership *membership, int32_t node_id);

/* How many nodes have that role, or are to have it. */
extern int32_t membership_count_role(const RaftMembership *membership, RaftNodeRole role);
extern int32_t membership_count_wanted(const RaftMembership *membership, RaftNodeRole role);

/* Who elects a leader, and grants its lease: a majority of voters and witnesses. */
extern Quorum membership_majority(const RaftMembership *membership);

/*
 * Who must have a record so that no election can lose it: as many voters as make a
 * majority, or all of them if they are fewer.
 */
extern Quorum membership_safe_copies(const RaftMembership *membership);

/*
 * Who must have a record for a commit: the same, but membership_least_voters() at least.
 * There can be fewer voters than that, after lost state or an operator's change.
 */
extern Quorum membership_copies(const RaftMembership *membership);

/* A leader leaves silent voters behind only if so many remain. */
extern int32_t membership_least_voters(const RaftMembership *membership);

/* Is that node a member, and no other one? */
extern bool membership_is_only(const RaftMembership *membership, int32_t node_id);

/* The member with that address, or RAFT_NO_NODE; removed nodes are not found. */
extern int32_t membership_find_address(const RaftMembership *membership, uint64_t address);

/* The ID for a new node with that address, or RAFT_NO_NODE if all are taken. */
extern int32_t membership_free_id(const RaftMembership *membership, uint64_t address);

/* "voter", "witness", "replica", "removed"; constant. */
extern const char *membership_role_name(RaftNodeRole role);

/* For messages, in which a voter that counts as a witness for now is "suspended"; constant. */
extern const char *membership_role_in_words(const RaftMember *member);
extern const char *membership_wanted_in_words(const RaftMember *member);

#endif							/* RAFT_MEMBERSHIP_H */
