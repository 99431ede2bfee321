/*-------------------------------------------------------------------------
 *
 * membership.c
 *		The membership of a cluster as a value, and the quorums that follow from it.
 *
 *-------------------------------------------------------------------------
 */
#include "membership.h"

void
membership_from_setting(RaftMembership *membership, int32_t node_count)
{
	static const RaftStamp none = {0};

	membership->stamp = none;
	membership->count = node_count;
	membership->min_copies = 1;
	membership->is_paused = false;
	for (int32_t i = 0; i < RAFT_MAX_NODES; i++)
	{
		RaftMember *member = &membership->members[i];

		member->incarnation = 0;
		member->role = member->wanted = i < node_count ? RAFT_NODE_VOTER : RAFT_NODE_NONE;
		if (i >= node_count)
			member->address = 0;
	}
}

bool
membership_is_stored(const RaftMembership *membership)
{
	return membership->stamp.version != 0;
}

bool
membership_is_given_up(const RaftMembership *membership)
{
	return membership->members[membership->stamp.author].incarnation == MEMBERSHIP_FORCING_INCARNATION;
}

bool
membership_is_forced_by(const RaftMembership *membership, int32_t node_id, uint64_t incarnation)
{
	return membership_is_given_up(membership) && membership->stamp.author == node_id &&
		incarnation == MEMBERSHIP_FORCING_INCARNATION;
}

/*
 * Is one entry of the membership well-formed?  A member needs an address of
 * its own, and a role not above the wanted one.
 */
static bool
member_is_valid(const RaftMembership *membership, int32_t node_id)
{
	const RaftMember *member = &membership->members[node_id];

	if (node_id >= membership->count && (member->address != 0 || member->incarnation != 0))
		return false;
	if (member->role == RAFT_NODE_NONE)
		return member->wanted == RAFT_NODE_NONE;
	return member->role <= member->wanted && member->wanted <= RAFT_NODE_VOTER &&
		member->address != 0 && membership_find_address(membership, member->address) == node_id;
}

bool
membership_is_valid(const RaftMembership *membership)
{
	if (!membership_is_stored(membership) || membership->count < 1 || membership->count > RAFT_MAX_NODES ||
		membership->stamp.changed_term > membership->stamp.term)
		return false;
	for (int32_t i = 0; i < RAFT_MAX_NODES; i++)
	{
		if (!member_is_valid(membership, i))
			return false;
	}
	return membership_role(membership, membership->stamp.author) == RAFT_NODE_VOTER && membership->min_copies >= 1 &&
		membership->min_copies <= membership_count_wanted(membership, RAFT_NODE_VOTER);
}

int
membership_compare_stamps(const RaftStamp *one, const RaftStamp *other)
{
	if (one->term != other->term)
		return one->term < other->term ? -1 : 1;
	if (one->version != other->version)
		return one->version < other->version ? -1 : 1;
	return 0;
}

bool
membership_same_contents(const RaftStamp *one, const RaftStamp *other)
{
	return one->version == other->version && one->changed_term == other->changed_term;
}

RaftNodeRole
membership_role(const RaftMembership *membership, int32_t node_id)
{
	return node_id >= 0 && node_id < membership->count ? membership->members[node_id].role : RAFT_NODE_NONE;
}

int32_t
membership_count_role(const RaftMembership *membership, RaftNodeRole role)
{
	int32_t		count = 0;

	for (int32_t i = 0; i < membership->count; i++)
		count += membership->members[i].role == role;
	return count;
}

int32_t
membership_count_wanted(const RaftMembership *membership, RaftNodeRole role)
{
	int32_t		count = 0;

	for (int32_t i = 0; i < membership->count; i++)
		count += membership->members[i].wanted == role;
	return count;
}

/* Returns the nodes whose role is at least "least". */
static QuorumSet
members_from(const RaftMembership *membership, RaftNodeRole least)
{
	QuorumSet	set = {{0}};

	for (int32_t i = 0; i < membership->count; i++)
	{
		if (membership->members[i].role >= least)
			quorum_set_add(&set, i);
	}
	return set;
}

Quorum
membership_majority(const RaftMembership *membership)
{
	Quorum		quorum;

	quorum.members = members_from(membership, RAFT_NODE_WITNESS);
	quorum.needed = quorum_size(quorum_set_count(&quorum.members));
	return quorum;
}

/*
 * Returns the quorum of voters that must have a WAL record so that no election can lose it.  A
 * candidate is itself a voter, so each majority that elects it includes a voter with that record.
 */
Quorum
membership_safe_copies(const RaftMembership *membership)
{
	Quorum		quorum = membership_majority(membership);

	quorum.members = members_from(membership, RAFT_NODE_VOTER);
	if (quorum.needed > quorum_set_count(&quorum.members))
		quorum.needed = quorum_set_count(&quorum.members);
	return quorum;
}

Quorum
membership_copies(const RaftMembership *membership)
{
	Quorum		quorum = membership_safe_copies(membership);
	int32_t		least = membership_least_voters(membership);

	if (quorum.needed < least)
		quorum.needed = least;
	return quorum;
}

/*
 * Returns how many voters must remain when the leader suspends silent ones by making them
 * witnesses: a majority less the witnesses, but at least min_copies.  Only witnesses that the
 * operator has asked for lower this number; suspended voters do not.
 */
int32_t
membership_least_voters(const RaftMembership *membership)
{
	int32_t		least = membership_majority(membership).needed;

	for (int32_t i = 0; i < membership->count; i++)
		least -= membership->members[i].role == RAFT_NODE_WITNESS && membership->members[i].wanted == RAFT_NODE_WITNESS;
	return least > membership->min_copies ? least : membership->min_copies;
}

bool
membership_is_only(const RaftMembership *membership, int32_t node_id)
{
	QuorumSet	members = members_from(membership, RAFT_NODE_REPLICA);

	return quorum_set_count(&members) == 1 && quorum_set_has(&members, node_id);
}

int32_t
membership_find_address(const RaftMembership *membership, uint64_t address)
{
	for (int32_t i = 0; i < membership->count; i++)
	{
		if (membership->members[i].role != RAFT_NODE_NONE && membership->members[i].address == address)
			return i;
	}
	return RAFT_NO_NODE;
}

/*
 * Returns the ID for a new node: the one that this address had before, or else
 * the lowest unused one.  The ID of another removed node is the last choice,
 * since that node can then no longer be notified of its removal.
 */
int32_t
membership_free_id(const RaftMembership *membership, uint64_t address)
{
	int32_t		unused = RAFT_NO_NODE;
	int32_t		removed = RAFT_NO_NODE;

	for (int32_t i = RAFT_MAX_NODES - 1; i >= 0; i--)
	{
		const RaftMember *member = &membership->members[i];

		if (member->role != RAFT_NODE_NONE)
			continue;
		if (member->address == 0)
			unused = i;
		else if (member->address == address)
			return i;
		else
			removed = i;
	}
	return unused != RAFT_NO_NODE ? unused : removed;
}

const char *
membership_role_name(RaftNodeRole role)
{
	switch (role)
	{
		case RAFT_NODE_NONE:
			return "removed";
		case RAFT_NODE_REPLICA:
			return "replica";
		case RAFT_NODE_WITNESS:
			return "witness";
		case RAFT_NODE_VOTER:
			return "voter";
	}
	return "invalid";
}

static bool
is_suspended(const RaftMember *member)
{
	return member->role == RAFT_NODE_WITNESS && member->wanted == RAFT_NODE_VOTER;
}

const char *
membership_role_in_words(const RaftMember *member)
{
	return is_suspended(member) ? "suspended voter" : membership_role_name(member->role);
}

const char *
membership_wanted_in_words(const RaftMember *member)
{
	return is_suspended(member) ? "full voter" : membership_role_name(member->wanted);
}
