/*-------------------------------------------------------------------------
 *
 * readiness.c
 *		The verdict on each node: could it take over, and could the cluster do without it?
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include "common/readiness.h"

const char *const takeover_names[] = {
	[TAKEOVER_YES] = "yes",
	[TAKEOVER_UNKNOWN] = "unknown",
	[TAKEOVER_LAST_RESORT] = "last resort",
	[TAKEOVER_NO] = "no"
};

RaftMisfit
readiness_misfit_beyond(RaftMisfit misfit, RaftMisfit other)
{
	static const RaftMisfit kinds[] = {
		RAFT_MISFIT_ORDER, RAFT_MISFIT_COLLATION, RAFT_MISFIT_LIBRARY, RAFT_MISFIT_SESSIONS, RAFT_MISFIT_ENDPOINT,
		RAFT_MISFIT_CERTIFICATE, RAFT_MISFIT_SETTINGS, RAFT_MISFIT_FILE
	};

	for (size_t i = 0; i < lengthof(kinds); i++)
	{
		if (misfit / kinds[i] > other / kinds[i])
			return kinds[i];
		misfit %= kinds[i];
		other %= kinds[i];
	}
	return RAFT_MISFIT_NONE;
}

const char *
readiness_misfit_phrase(RaftMisfit kind)
{
	switch (kind)
	{
		case RAFT_MISFIT_UNTOLD:
		case RAFT_MISFIT_UNASSESSED:
		case RAFT_MISFIT_NONE:
			return NULL;
		case RAFT_MISFIT_FILE:
			return "lacks a program or file that its settings name";
		case RAFT_MISFIT_SETTINGS:
			return "has other settings than the primary";
		case RAFT_MISFIT_CERTIFICATE:
			return "serves an expired certificate";
		case RAFT_MISFIT_ENDPOINT:
			return "does not listen for HTTP, unlike the primary";
		case RAFT_MISFIT_SESSIONS:
			return "starts sessions slowly, or not at all";
		case RAFT_MISFIT_LIBRARY:
			return "lacks a library, locale or tablespace that a database needs";
		case RAFT_MISFIT_COLLATION:
			return "has another collation version than the indexes were built with";
		case RAFT_MISFIT_ORDER:
			break;
	}
	return "has other collations than the last primary";
}

/*
 * Counts the nodes that could take part in a failover if the leader were lost, and finds what they would lack
 * for it.  The next primary needs a majority for its election.  It also needs enough voters for its commits,
 * after it has taken the vote from the nodes that do not answer.
 */
Readiness
readiness_judge(const RaftMembership *membership, int leader_id, const ReadinessFacts *facts, bool has_database)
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

		if (id == leader_id || !facts[id].votes || (role == RAFT_NODE_VOTER && facts[id].obstacle != NULL))
			continue;
		witnesses += role == RAFT_NODE_WITNESS;
		readiness.ready_voters += role == RAFT_NODE_VOTER;
		is_one_willing |= role == RAFT_NODE_VOTER && facts[id].has_priority;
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

/* Returns a phrase that says why the node cannot be elected at all, or NULL if it can be. */
static const char *
find_bar(const RaftMember *member, const ReadinessFacts *node)
{
	if (member->wanted != RAFT_NODE_VOTER)
		return member->wanted == RAFT_NODE_WITNESS ? "is a witness" : "is a replica";
	if (node->obstacle != NULL)
		return node->obstacle;
	if (member->role != RAFT_NODE_VOTER)
		return "is not a voter at present";
	return node->votes ? NULL : "has no vote";
}

/*
 * Returns the worst kind of fault of the node's host or configuration, such as a missing library, that counts
 * against it as the next leader, or RAFT_MISFIT_NONE.  A fault that the leader has too does not count, unless
 * another electable node is free of it.
 */
static RaftMisfit
find_fault(const RaftMembership *membership, int leader_id, const ReadinessFacts *facts, int node_id)
{
	RaftMisfit	misfit = facts[node_id].misfit;
	bool		has_leader = membership_role(membership, leader_id) != RAFT_NODE_NONE;
	RaftMisfit	fault = readiness_misfit_beyond(misfit, has_leader ? facts[leader_id].misfit : RAFT_MISFIT_NONE);

	for (int id = 0; id < membership->count; id++)
	{
		if (facts[id].misfit < misfit && facts[id].has_priority &&
			find_bar(&membership->members[id], &facts[id]) == NULL)
			fault = Max(fault, readiness_misfit_beyond(misfit, facts[id].misfit));
	}
	return fault;
}

/*
 * Returns whether the node could take over as the leader, and sets *reason unless the answer is TAKEOVER_YES.
 * In a cluster with a database, a node of priority 0 takes over if no other can; without a database, it never
 * does.
 */
static Takeover
judge_takeover(const RaftMembership *membership, int leader_id, const ReadinessFacts *facts, bool has_database,
			   int node_id, const char **reason)
{
	const ReadinessFacts *node = &facts[node_id];

	*reason = find_bar(&membership->members[node_id], node);
	if (*reason != NULL)
		return TAKEOVER_NO;
	if (node->misfit >= RAFT_MISFIT_ORDER)
	{
		*reason = readiness_misfit_phrase(RAFT_MISFIT_ORDER);
		return TAKEOVER_NO;
	}
	if (!node->has_priority)
	{
		*reason = "has priority 0";
		return has_database ? TAKEOVER_LAST_RESORT : TAKEOVER_NO;
	}
	*reason = readiness_misfit_phrase(find_fault(membership, leader_id, facts, node_id));
	if (*reason == NULL)
		*reason = node->handicap;
	if (*reason != NULL)
		return TAKEOVER_LAST_RESORT;
	if (!node->has_stale_result)
		return TAKEOVER_YES;
	*reason = "has a periodic check that does not finish";
	return TAKEOVER_UNKNOWN;
}

/* Returns whether the node helps to renew the present leader's lease. */
static bool
supports(const ReadinessFacts *node)
{
	return node->votes && !node->is_deaf;
}

/*
 * Returns whether the node can be counted on to confirm commits.  Besides streaming WAL, it must be in contact
 * by the election's messages, because the stream to a host that has died can appear to be alive for a minute.
 */
static bool
keeps_copies(const ReadinessFacts *node)
{
	return node->confirms && node->votes;
}

/*
 * Returns what the present leader would lack without the given follower: a majority of the votes, enough
 * voters to confirm commits, or nothing.  Votes and copies of commits are counted separately: a node may vote
 * although it does not stream, and min_copies, the least number of voters for which a commit waits, may ask
 * for more than a majority.
 */
static ReadinessLack
find_lack_without(const RaftMembership *membership, const ReadinessFacts *facts, bool has_database, int node_id)
{
	RaftNodeRole own_role = membership->members[node_id].role;
	int			votes = 0;
	int			copies = 0;

	for (int id = 0; id < membership->count; id++)
	{
		RaftNodeRole role = membership->members[id].role;

		votes += id != node_id && role >= RAFT_NODE_WITNESS && supports(&facts[id]);
		copies += id != node_id && role == RAFT_NODE_VOTER && keeps_copies(&facts[id]);
	}

	/*
	 * The node is needed only for what it provides now; stopping a node that
	 * neither votes nor confirms takes nothing away.
	 */
	if (own_role >= RAFT_NODE_WITNESS && supports(&facts[node_id]) && votes < membership_majority(membership).needed)
		return READINESS_LACKS_MAJORITY;
	if (has_database && own_role == RAFT_NODE_VOTER && facts[node_id].confirms &&
		copies < membership_least_voters(membership))
		return READINESS_LACKS_VOTERS;
	return READINESS_COMPLETE;
}

/*
 * Returns whether the cluster has fewer than three voting nodes, of which all but the given node are healthy.
 * If so, no repair of another node could make the given node dispensable.
 */
static bool
is_too_small(const RaftMembership *membership, const ReadinessFacts *facts, bool has_database, int node_id)
{
	int			voting = 0;

	for (int id = 0; id < membership->count; id++)
	{
		RaftNodeRole role = membership->members[id].role;

		if (role < RAFT_NODE_WITNESS)
			continue;
		if (id != node_id &&
			(!supports(&facts[id]) || (has_database && role == RAFT_NODE_VOTER && !keeps_copies(&facts[id]))))
			return false;
		voting++;
	}
	return voting < 3;
}

/* Returns whether nothing but its collations keeps the node from taking over. */
static bool
must_be_named(const RaftMembership *membership, const ReadinessFacts *facts, int node_id)
{
	return facts[node_id].misfit >= RAFT_MISFIT_ORDER &&
		find_bar(&membership->members[node_id], &facts[node_id]) == NULL;
}

/* Returns whether other nodes could be elected, but none of them would be promoted by itself. */
static bool
has_only_successors_to_name(const RaftMembership *membership, int leader_id, const ReadinessFacts *facts)
{
	bool		has_any = false;

	for (int id = 0; id < membership->count; id++)
	{
		if (id == leader_id || find_bar(&membership->members[id], &facts[id]) != NULL)
			continue;
		if (!must_be_named(membership, facts, id))
			return false;
		has_any = true;
	}
	return has_any;
}

Verdict
readiness_verdict(const RaftMembership *membership, int leader_id, const ReadinessFacts *facts, bool has_database,
				  int node_id)
{
	Verdict		verdict = {0};
	bool		leads = node_id == leader_id;
	ReadinessLack lack = leads ? readiness_judge(membership, leader_id, facts, has_database).lack :
	find_lack_without(membership, facts, has_database, node_id);

	verdict.takeover = judge_takeover(membership, leader_id, facts, has_database, node_id, &verdict.takeover_reason);
	verdict.must_be_named = must_be_named(membership, facts, node_id);
	if (leads && (membership->is_paused || membership_count_wanted(membership, RAFT_NODE_VOTER) == 1))
	{
		verdict.needed_reason = membership->is_paused ? "leads, and the cluster is paused" : "is the only voter";
		verdict.is_needed_anyway = true;
		return verdict;
	}
	if (lack == READINESS_LACKS_MAJORITY)
		verdict.needed_reason = leads ? "leads, and too few other nodes are ready to elect a successor" :
			"is needed for a majority of the votes";
	else if (lack == READINESS_LACKS_VOTERS)
		verdict.needed_reason = leads ? "leads, and too few standbys are ready for a successor's commits" :
			"is needed to confirm commits";
	else if (lack == READINESS_LACKS_PRIORITY && !has_database)
		verdict.needed_reason = "leads, and all nodes that could take over have priority 0";
	else if (leads && has_only_successors_to_name(membership, leader_id, facts))
		verdict.needed_reason = "leads, and all standbys that could be elected have other collations";
	verdict.lack = lack;
	verdict.is_dispensable = verdict.needed_reason == NULL;
	verdict.is_needed_anyway = !verdict.is_dispensable && is_too_small(membership, facts, has_database, node_id);
	return verdict;
}

int
readiness_wanted_copies(const RaftMembership *membership)
{
	RaftMembership wanted = *membership;

	for (int id = 0; id < membership->count; id++)
		wanted.members[id].role = wanted.members[id].wanted;
	return membership_copies(&wanted).needed;
}
