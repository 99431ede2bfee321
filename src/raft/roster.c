/*-------------------------------------------------------------------------
 *
 * roster.c
 *		The membership of a cluster as a value, and the quorums that follow from it.
 *
 *-------------------------------------------------------------------------
 */
#include "roster.h"

void
roster_from_setting(RaftRoster *roster, int32_t node_count)
{
	static const RaftStamp none = {0};

	roster->stamp = none;
	roster->count = node_count;
	roster->min_copies = 1;
	roster->is_paused = false;
	for (int32_t i = 0; i < RAFT_MAX_NODES; i++)
	{
		RaftMember *member = &roster->members[i];

		member->incarnation = 0;
		member->role = member->wanted = i < node_count ? RAFT_NODE_VOTER : RAFT_NODE_NONE;
		if (i >= node_count)
			member->address = 0;
	}
}

bool
roster_is_stored(const RaftRoster *roster)
{
	return roster->stamp.version != 0;
}

bool
roster_is_given_up(const RaftRoster *roster)
{
	return roster->members[roster->stamp.author].incarnation == ROSTER_FORCING_INCARNATION;
}

bool
roster_is_forced_by(const RaftRoster *roster, int32_t node_id, uint64_t incarnation)
{
	return roster_is_given_up(roster) && roster->stamp.author == node_id && incarnation == ROSTER_FORCING_INCARNATION;
}

static bool
member_is_valid(const RaftRoster *roster, int32_t node_id)
{
	const RaftMember *member = &roster->members[node_id];

	if (node_id >= roster->count && (member->address != 0 || member->incarnation != 0))
		return false;
	if (member->role == RAFT_NODE_NONE)
		return member->wanted == RAFT_NODE_NONE;
	return member->role <= member->wanted && member->wanted <= RAFT_NODE_VOTER &&
		member->address != 0 && roster_find_address(roster, member->address) == node_id;
}

bool
roster_is_valid(const RaftRoster *roster)
{
	if (!roster_is_stored(roster) || roster->count < 1 || roster->count > RAFT_MAX_NODES ||
		roster->stamp.changed_term > roster->stamp.term)
		return false;
	for (int32_t i = 0; i < RAFT_MAX_NODES; i++)
	{
		if (!member_is_valid(roster, i))
			return false;
	}
	return roster_role(roster, roster->stamp.author) == RAFT_NODE_VOTER && roster->min_copies >= 1 &&
		roster->min_copies <= roster_count_wanted(roster, RAFT_NODE_VOTER);
}

int
roster_compare_stamps(const RaftStamp *one, const RaftStamp *other)
{
	if (one->term != other->term)
		return one->term < other->term ? -1 : 1;
	if (one->version != other->version)
		return one->version < other->version ? -1 : 1;
	return 0;
}

bool
roster_same_contents(const RaftStamp *one, const RaftStamp *other)
{
	return one->version == other->version && one->changed_term == other->changed_term;
}

RaftNodeRole
roster_role(const RaftRoster *roster, int32_t node_id)
{
	return node_id >= 0 && node_id < roster->count ? roster->members[node_id].role : RAFT_NODE_NONE;
}

int32_t
roster_count_role(const RaftRoster *roster, RaftNodeRole role)
{
	int32_t		count = 0;

	for (int32_t i = 0; i < roster->count; i++)
		count += roster->members[i].role == role;
	return count;
}

int32_t
roster_count_wanted(const RaftRoster *roster, RaftNodeRole role)
{
	int32_t		count = 0;

	for (int32_t i = 0; i < roster->count; i++)
		count += roster->members[i].wanted == role;
	return count;
}

static QuorumSet
members_from(const RaftRoster *roster, RaftNodeRole least)
{
	QuorumSet	set = {{0}};

	for (int32_t i = 0; i < roster->count; i++)
	{
		if (roster->members[i].role >= least)
			quorum_set_add(&set, i);
	}
	return set;
}

Quorum
roster_majority(const RaftRoster *roster)
{
	Quorum		quorum;

	quorum.members = members_from(roster, RAFT_NODE_WITNESS);
	quorum.needed = quorum_size(quorum_set_count(&quorum.members));
	return quorum;
}

/* A candidate is a voter, so each majority that elects it has one of these copies. */
Quorum
roster_safe_copies(const RaftRoster *roster)
{
	Quorum		quorum = roster_majority(roster);

	quorum.members = members_from(roster, RAFT_NODE_VOTER);
	if (quorum.needed > quorum_set_count(&quorum.members))
		quorum.needed = quorum_set_count(&quorum.members);
	return quorum;
}

Quorum
roster_copies(const RaftRoster *roster)
{
	Quorum		quorum = roster_safe_copies(roster);
	int32_t		least = roster_least_voters(roster);

	if (quorum.needed < least)
		quorum.needed = least;
	return quorum;
}

/* Only witnesses that the operator has asked for let a cluster keep fewer copies. */
int32_t
roster_least_voters(const RaftRoster *roster)
{
	int32_t		least = roster_majority(roster).needed;

	for (int32_t i = 0; i < roster->count; i++)
		least -= roster->members[i].role == RAFT_NODE_WITNESS && roster->members[i].wanted == RAFT_NODE_WITNESS;
	return least > roster->min_copies ? least : roster->min_copies;
}

bool
roster_is_only(const RaftRoster *roster, int32_t node_id)
{
	QuorumSet	members = members_from(roster, RAFT_NODE_LEARNER);

	return quorum_set_count(&members) == 1 && quorum_set_has(&members, node_id);
}

int32_t
roster_find_address(const RaftRoster *roster, uint64_t address)
{
	for (int32_t i = 0; i < roster->count; i++)
	{
		if (roster->members[i].role != RAFT_NODE_NONE && roster->members[i].address == address)
			return i;
	}
	return RAFT_NO_NODE;
}

/* A removed node's ID goes to another host last, as the node is then told nothing more. */
int32_t
roster_free_id(const RaftRoster *roster, uint64_t address)
{
	int32_t		unused = RAFT_NO_NODE;
	int32_t		removed = RAFT_NO_NODE;

	for (int32_t i = RAFT_MAX_NODES - 1; i >= 0; i--)
	{
		const RaftMember *member = &roster->members[i];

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
roster_role_name(RaftNodeRole role)
{
	switch (role)
	{
		case RAFT_NODE_NONE:
			return "removed";
		case RAFT_NODE_LEARNER:
			return "replica";
		case RAFT_NODE_WITNESS:
			return "witness";
		case RAFT_NODE_VOTER:
			return "voter";
	}
	return "invalid";
}
