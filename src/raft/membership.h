/*-------------------------------------------------------------------------
 *
 * membership.h
 *		The membership of a cluster as a value, and the quorums that follow from it.
 *
 * Every node stores a membership, and only a leader changes it.
 * docs/internals/correctness.md, "Membership changes", has the rules.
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

/*
 * A node's role in the membership, in ascending order of weight.  The values
 * are part of the stored format.
 */
typedef enum RaftNodeRole
{
	RAFT_NODE_NONE = 0,			/* removed, or the ID is unused */
	RAFT_NODE_REPLICA,			/* follows the leader, and counts for nothing */
	RAFT_NODE_WITNESS,			/* counts for elections and leases */
	RAFT_NODE_VOTER				/* also counts for commits, and may lead */
} RaftNodeRole;

/* The stamp identifies a membership.  Memberships are ordered by term, then by version. */
typedef struct RaftStamp
{
	uint64_t	term;			/* term of the last leader that stamped the
								 * membership */

	/*
	 * The term in which this version was made.  Together with the version, it
	 * identifies the contents.
	 */
	uint64_t	changed_term;

	uint32_t	version;		/* grows with each change of the contents */
	int32_t		author;			/* the leader of "term"; 0 with version 0 */
} RaftStamp;

typedef struct RaftMember
{
	/*
	 * Identifies the node's state file.  A node that has this ID but another
	 * incarnation counts for nothing.
	 */
	uint64_t	incarnation;

	/*
	 * The caller's digest of the node's address, or 0.  A removed node keeps
	 * its address, so that it can be notified of its removal.
	 */
	uint64_t	address;

	RaftNodeRole role;
	RaftNodeRole wanted;		/* the role that the operator asked for; never
								 * below "role" */
} RaftMember;

typedef struct RaftMembership
{
	uint64_t	cluster_id;		/* random, or the fingerprint of the setting */
	RaftStamp	stamp;

	/*
	 * IDs from this one on are unused and all zero.  A count of 0 means that
	 * this node knows no cluster.
	 */
	int32_t		count;

	int32_t		min_copies;		/* a commit waits for at least this many
								 * voters */
	bool		is_paused;
	RaftMember	members[RAFT_MAX_NODES];
} RaftMembership;

/*
 * The incarnation that a node which forces a new cluster has in the last
 * membership of the old cluster.  That node is the only voter there, and does
 * not campaign.
 */
#define MEMBERSHIP_FORCING_INCARNATION	UINT64_MAX

/*
 * The incarnation, in that last membership, of each node that the force takes
 * along into the new cluster.  No running node ever has this incarnation.
 */
#define MEMBERSHIP_FOLLOWING_INCARNATION	(UINT64_MAX - 1)

/*
 * Makes this the membership of a pg_leader.cluster setting with node_count
 * nodes.  The cluster ID and the addresses of those nodes are kept.
 */
extern void membership_from_setting(RaftMembership *membership, int32_t node_count);

extern bool membership_is_stored(const RaftMembership *membership);

/*
 * Is this the last membership of its cluster, which its author has given up by
 * forcing a new one?
 */
extern bool membership_is_given_up(const RaftMembership *membership);

/*
 * Is this such a last membership, and is the given node its author, which has
 * yet to create the new cluster?
 */
extern bool membership_is_forced_by(const RaftMembership *membership, int32_t node_id, uint64_t incarnation);

/* Is this a well-formed stored membership, such as a leader could have made? */
extern bool membership_is_valid(const RaftMembership *membership);

/*
 * Returns a negative number, 0 or a positive number as "one" is older than, as
 * old as or newer than "other".
 */
extern int	membership_compare_stamps(const RaftStamp *one, const RaftStamp *other);

/* Do the memberships with these stamps have the same contents, apart from the stamps themselves? */
extern bool membership_same_contents(const RaftStamp *one, const RaftStamp *other);

/* Returns a node's role, or RAFT_NODE_NONE if the ID is out of range. */
extern RaftNodeRole membership_role(const RaftMembership *membership, int32_t node_id);

/* Count the nodes that have the given role, and those whose wanted role it is. */
extern int32_t membership_count_role(const RaftMembership *membership, RaftNodeRole role);
extern int32_t membership_count_wanted(const RaftMembership *membership, RaftNodeRole role);

/*
 * Returns the quorum that elects a leader and grants its lease: a majority of
 * the voters and witnesses.
 */
extern Quorum membership_majority(const RaftMembership *membership);

/*
 * Returns the quorum that must have a record so that no election can lose it:
 * as many voters as make a majority, or all voters if there are fewer.
 */
extern Quorum membership_safe_copies(const RaftMembership *membership);

/*
 * Returns the quorum that must have a record for a commit.  It is that of
 * membership_safe_copies(), raised to membership_least_voters().  It may
 * exceed the number of voters, after a loss of state or an operator's change.
 */
extern Quorum membership_copies(const RaftMembership *membership);

/* Returns how many voters must remain when a leader suspends silent ones. */
extern int32_t membership_least_voters(const RaftMembership *membership);

/* Is the given node the only member? */
extern bool membership_is_only(const RaftMembership *membership, int32_t node_id);

/* Returns the ID of the member with that address, or RAFT_NO_NODE.  Removed nodes are not found. */
extern int32_t membership_find_address(const RaftMembership *membership, uint64_t address);

/* Returns the ID for a new node with that address, or RAFT_NO_NODE if all IDs are taken. */
extern int32_t membership_free_id(const RaftMembership *membership, uint64_t address);

/* Returns "voter", "witness", "replica" or "removed", as a constant string. */
extern const char *membership_role_name(RaftNodeRole role);

/*
 * Return a member's present and wanted role as constant strings for messages,
 * in which a voter that counts as a witness for now is called "suspended".
 */
extern const char *membership_role_in_words(const RaftMember *member);
extern const char *membership_wanted_in_words(const RaftMember *member);

#endif							/* RAFT_MEMBERSHIP_H */
