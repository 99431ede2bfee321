/*-------------------------------------------------------------------------
 *
 * member_notes.c
 *		In words: where the cluster is not as its membership wants it, and what to do.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "report/diagnosis.h"
#include "report/member_notes.h"

/* Nodes whose roles one note tells of at most. */
#define ROLES_MAX		10

#define NOT_ADMITTED	"has a new state, and is not yet admitted by a leader"

static bool
is_heard(const MemberFacts *facts, int id)
{
	return id == facts->node_id || diagnosis_reachable(facts->view, &facts->peers[id], facts->now_ns);
}

/* As it counts: NONE if the node has another state than the membership names. */
static RaftNodeRole
counted_role(const MemberFacts *facts, int id)
{
	return id == facts->node_id ? facts->view->node_role : facts->peers[id].node_role;
}

static int
count_heard(const MemberFacts *facts, RaftNodeRole least)
{
	int			count = 0;

	for (int id = 0; id < facts->membership->count; id++)
		count += is_heard(facts, id) && counted_role(facts, id) >= least;
	return count;
}

/* ----------
 * Roles
 * ----------
 */

/* Why that node is not ready for a higher role; NULL: nothing is known against it. */
static const char *
obstacle(const MemberFacts *facts, int id)
{
	const RaftPeerView *peer = &facts->peers[id];
	bool		is_self = id == facts->node_id;
	bool		needs_data = facts->has_database && facts->membership->members[id].wanted == RAFT_NODE_VOTER;
	StringInfoData problem;

	initStringInfo(&problem);
	if (!is_self && diagnosis_peer(&problem, facts->view, peer, facts->now_ns))
		return problem.data;
	if (counted_role(facts, id) == RAFT_NODE_NONE)
		return NOT_ADMITTED;
	if (needs_data && !is_self && peer->is_witness)
		return "has no data, as pg_leader.witness is on";
	if (needs_data && (is_self ? facts->view->data.state : peer->data_state) != RAFT_DATA_STANDBY)
		return "its data has not caught up";
	return NULL;
}

/* See raise_roles() in raft/membership_plan.c. */
static bool
waits_for_third(const MemberFacts *facts)
{
	const RaftMembership *membership = facts->membership;
	int			ready = 0;

	for (int id = 0; id < membership->count; id++)
		ready += membership->members[id].role < membership->members[id].wanted && obstacle(facts, id) == NULL;
	return membership_majority(membership).needed == 1 && membership->min_copies == 1 && ready < 2;
}

static const char *
why_not_raised(const MemberFacts *facts, int id)
{
	if (obstacle(facts, id) != NULL)
		return obstacle(facts, id);
	if (facts->view->leader_id == RAFT_NO_NODE)
		return "there is no leader";
	if (waits_for_third(facts))
		return "waiting for a third node, as two nodes would each depend on the other";
	return facts->has_database && facts->membership->members[id].wanted == RAFT_NODE_VOTER ?
		"catching up" : "waiting for the leader";
}

void
member_notes_node(StringInfo note, const MemberFacts *facts, int id)
{
	const RaftMember *member = &facts->membership->members[id];

	if (member->role != member->wanted)
		diagnosis_append(note, why_not_raised(facts, id));
	else if (id != facts->node_id)
		(void) diagnosis_peer(note, facts->view, &facts->peers[id], facts->now_ns);
	else if (facts->view->node_role == RAFT_NODE_NONE)
		diagnosis_append(note, NOT_ADMITTED);
}

static void
describe_roles(StringInfo note, const MemberFacts *facts)
{
	int			count = 0;

	for (int id = 0; id < facts->membership->count; id++)
	{
		const RaftMember *member = &facts->membership->members[id];

		if (member->role != member->wanted && count++ < ROLES_MAX)
			diagnosis_append(note, psprintf("node %d is a %s instead of a %s (%s)", id,
											membership_role_name(member->role), membership_role_name(member->wanted),
											why_not_raised(facts, id)));
	}
	if (count > ROLES_MAX)
		diagnosis_append(note, psprintf("%d more nodes do not have their wanted roles", count - ROLES_MAX));
}

/* ----------
 * The cluster
 * ----------
 */

int
member_notes_wanted_copies(const RaftMembership *membership)
{
	RaftMembership wanted = *membership;

	for (int id = 0; id < membership->count; id++)
		wanted.members[id].role = wanted.members[id].wanted;
	return membership_copies(&wanted).needed;
}

static void
describe_copies(StringInfo note, const RaftMembership *membership)
{
	int			copies = membership_copies(membership).needed;
	int			voters = membership_count_role(membership, RAFT_NODE_VOTER);

	if (voters < membership->min_copies)
		diagnosis_append(note, psprintf("commits wait because min_copies is %d, but only %d %s; pg_leader_alter_cluster() can lower it",
										membership->min_copies, voters,
										voters == 1 ? "node is a voter" : "nodes are voters"));
	else if (copies == 1)
		diagnosis_append(note, "new commits are guaranteed to be on one node only");
	else if (copies < member_notes_wanted_copies(membership))
		diagnosis_append(note, psprintf("new commits are guaranteed to be on %d nodes instead of %d",
										copies, member_notes_wanted_copies(membership)));
}

/* Only a leader can take a node back, so what is lost here needs an operator. */
static void
describe_leaderless(StringInfo note, const MemberFacts *facts)
{
	const RaftMembership *membership = facts->membership;
	const char *force = facts->has_database ?
	"call pg_leader_init() with force on the node that has the newest data, which may lose commits" :
	"call pg_leader_init() with force on one node";
	int			voters[RAFT_MAX_NODES];
	int			count = 0;

	for (int id = 0; id < membership->count; id++)
	{
		if (membership->members[id].role == RAFT_NODE_VOTER)
			voters[count++] = id;
	}

	/*
	 * The others send nothing to a node's former address, so it is never
	 * told.
	 */
	if (count_heard(facts, RAFT_NODE_NONE) == 1 && count_heard(facts, RAFT_NODE_WITNESS) < membership_majority(membership).needed &&
		!membership_is_only(membership, facts->node_id))
		diagnosis_append(note, "this node hears no other: if they have a leader, it is cut off or was replaced, and force would make a second cluster");
	if (count == 1 && count_heard(facts, RAFT_NODE_VOTER) == 0)
		diagnosis_append(note, psprintf("no leader can be elected because the only voter, node %d, %s, %s", voters[0],
										is_heard(facts, voters[0]) ? "has lost its state: to go on" :
										"is down: start it, or if it is gone for good", force));
	else if (count_heard(facts, RAFT_NODE_WITNESS) < membership_majority(membership).needed)
		diagnosis_append(note, psprintf("no majority is available: start the other nodes, or if they or their state are gone for good, %s",
										force));
	else if (count_heard(facts, RAFT_NODE_VOTER) == 0)
		diagnosis_append(note, psprintf("no leader can be elected because all voters are down: start one, or if they are gone for good, %s",
										force));
}

static void
describe_pause(StringInfo note, const MemberFacts *facts, bool has_leader)
{
	int			last = facts->membership->stamp.author;

	if (has_leader)
		diagnosis_append(note, "the cluster is paused, so no other node takes over if the leader fails");
	else
		diagnosis_append(note, psprintf("the cluster is paused, so only node %d can be elected: %s call pg_leader_alter_cluster(paused => false) on a voter",
										last, is_heard(facts, last) ? "it runs, and if it is not elected soon," : "start it, or"));
}

static void
describe_given_up(StringInfo note, const MemberFacts *facts)
{
	if (!membership_is_forced_by(facts->membership, facts->node_id, facts->view->incarnation))
	{
		diagnosis_append(note, psprintf("this cluster was given up when node %d forced a new one: join that one with \"pg_leaderctl join\"",
										facts->membership->stamp.author));
		return;
	}
	diagnosis_append(note, "a new cluster begins when all running nodes have given up the former one");
	for (int id = 0; id < facts->membership->count; id++)
	{
		if (id != facts->node_id && is_heard(facts, id) &&
			membership_compare_stamps(&facts->peers[id].stamp, &facts->membership->stamp) != 0)
			diagnosis_append(note, psprintf("node %d has not done so yet: if it cannot write its state, stop it", id));
	}
}

void
member_notes_cluster(StringInfo note, const MemberFacts *facts)
{
	const RaftView *view = facts->view;
	bool		has_leader = view->leader_id != RAFT_NO_NODE || view->reported_leader_id != RAFT_NO_NODE;

	/* diagnosis_self() says all there is to say of a removed node. */
	if (!membership_is_stored(facts->membership) || membership_role(facts->membership, facts->node_id) == RAFT_NODE_NONE)
		return;
	if (membership_is_given_up(facts->membership))
	{
		describe_given_up(note, facts);
		return;
	}
	if (facts->membership->is_paused)
		describe_pause(note, facts, has_leader);

	/* A primary without a majority leads on, but has no lease. */
	if (!has_leader || (view->role == RAFT_LEADER && view->acting_leader == RAFT_NO_NODE))
		describe_leaderless(note, facts);
	if (facts->has_database && facts->commit_quorum)
		describe_copies(note, facts->membership);
	describe_roles(note, facts);
}
