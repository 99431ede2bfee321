/*-------------------------------------------------------------------------
 *
 * readiness.c
 *		Could the cluster go on if its leader were lost now?
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include "common/readiness.h"

/*
 * The next primary needs a majority for its election, and enough voters for its commits
 * once it has left the silent ones behind.
 */
Readiness
readiness_judge(const RaftMembership *membership, int leader_id, const Fitness *fitness, bool has_database)
{
	Readiness	readiness = {
		.majority = membership_majority(membership).needed,
		.least_voters = has_database ? membership_least_voters(membership) : 1
	};
	int			witnesses = 0;
	bool		is_one_willing = false;

	for (int id = 0; id < membership->count; id++)
	{
		RaftNodeRole role = membership->members[id].role;

		if (id == leader_id || fitness[id] == FITNESS_NONE)
			continue;
		witnesses += role == RAFT_NODE_WITNESS;
		readiness.ready_voters += role == RAFT_NODE_VOTER;
		is_one_willing |= role == RAFT_NODE_VOTER && fitness[id] == FITNESS_WILLING;
	}
	readiness.ready_nodes = readiness.ready_voters + witnesses;
	readiness.needed_voters = Max(readiness.majority - witnesses, readiness.least_voters);

	if (readiness.ready_nodes < readiness.majority)
		readiness.lack = READINESS_LACKS_MAJORITY;
	else if (readiness.ready_voters < readiness.least_voters)
		readiness.lack = READINESS_LACKS_VOTERS;
	else
		readiness.lack = is_one_willing ? READINESS_COMPLETE : READINESS_LACKS_PRIORITY;
	return readiness;
}

int
readiness_wanted_copies(const RaftMembership *membership)
{
	RaftMembership wanted = *membership;

	for (int id = 0; id < membership->count; id++)
		wanted.members[id].role = wanted.members[id].wanted;
	return membership_copies(&wanted).needed;
}
