/*-------------------------------------------------------------------------
 *
 * member_notes.c
 *		Describes how the cluster differs from what its membership asks for, and what to do about that.
 *
 * Runs in any process, on snapshots that the caller owns.  Takes no locks, and keeps no state.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/member_findings.h"
#include "report/diagnosis.h"
#include "report/member_notes.h"

/* The most nodes that are listed one by one as lacking their wanted roles. */
#define ROLES_MAX		10

#define NOT_ADMITTED	"has a new state file, and is not yet admitted by a leader"

static bool
is_heard(const MemberFacts *facts, int id)
{
	return id == facts->node_id || diagnosis_reachable(facts->view, &facts->peers[id], facts->now_ns);
}

/*
 * Returns the role with which a node counts in elections.  That is RAFT_NODE_NONE if the node has
 * got a new state file (the file with its term and vote) that no leader has admitted yet.
 */
static RaftNodeRole
counted_role(const MemberFacts *facts, int id)
{
	return id == facts->node_id ? facts->view->node_role : facts->peers[id].node_role;
}

/* Counts the reachable nodes, including this one, that count with at least the given role. */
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

/*
 * Returns a phrase for why a node is not ready to get a higher role in the membership, such as that
 * of a voter, or NULL if no reason is known.
 */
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

/*
 * Returns whether the leader of a one-node cluster is postponing giving this second node the right to
 * vote until a third node is ready too.  This mirrors raise_roles() in raft/membership_plan.c.
 */
static bool
awaits_third(const MemberFacts *facts, int id)
{
	const RaftMembership *membership = facts->membership;
	int			ready = 0;

	if (obstacle(facts, id) != NULL || facts->view->leader_id == RAFT_NO_NODE)
		return false;
	for (int other = 0; other < membership->count; other++)
		ready += membership->members[other].role < membership->members[other].wanted && obstacle(facts, other) == NULL;
	return membership_majority(membership).needed == 1 && membership->min_copies == 1 && ready < 2;
}

/* Returns a phrase for why a node does not yet have the role that the user has assigned to it, its "wanted" role. */
static const char *
why_not_raised(const MemberFacts *facts, int id)
{
	if (obstacle(facts, id) != NULL)
		return obstacle(facts, id);
	if (facts->view->leader_id == RAFT_NO_NODE)
		return "there is no leader";
	if (awaits_third(facts, id))
		return "waiting for a third node, as two nodes would each depend on the other";
	return facts->has_database && facts->membership->members[id].wanted == RAFT_NODE_VOTER ?
		"catching up" : "waiting for the leader";
}

void
member_notes_node(StringInfo text, const MemberFacts *facts, int id)
{
	const RaftMember *member = &facts->membership->members[id];

	if (member->role != member->wanted)
		appendStringInfoString(text, why_not_raised(facts, id));
	else if (id != facts->node_id)
		(void) diagnosis_peer(text, facts->view, &facts->peers[id], facts->now_ns);
	else if (facts->view->node_role == RAFT_NODE_NONE)
		appendStringInfoString(text, NOT_ADMITTED);
}

/*
 * Adds a finding for each member whose role differs from the one that the user has assigned to it.
 * Beyond ROLES_MAX, such members are only counted.
 */
static void
describe_roles(Findings *findings, const MemberFacts *facts)
{
	int			count = 0;

	for (int id = 0; id < facts->membership->count; id++)
	{
		const RaftMember *member = &facts->membership->members[id];

		if (member->role == member->wanted || count++ >= ROLES_MAX)
			continue;
		findings_append(findings, member_findings_role(facts->membership, id, awaits_third(facts, id),
													   why_not_raised(facts, id)));
	}
	if (count > ROLES_MAX)
		findings_add(findings, FINDING_ROLE_NOT_WANTED, FINDING_NO_NODE,
					 psprintf("%d more nodes do not have their wanted roles", count - ROLES_MAX));
}

/* ----------
 * The cluster
 * ----------
 */

static bool
is_restored(const MemberFacts *facts, int id)
{
	return id == facts->node_id ? facts->view->is_restored : facts->peers[id].is_restored;
}

/*
 * Adds a finding about the nodes that were restored from a backup or moved to other storage, if the
 * running nodes that were not restored cannot elect a leader.  The finding's node ID is that of the
 * node with the newest data.
 */
static void
describe_restored(Findings *findings, const MemberFacts *facts)
{
	int			newest = facts->view->newest_node;
	int			ids[RAFT_MAX_NODES];
	int			count = 0;
	int			votes = 0;
	bool		has_voter = false;
	StringInfoData text;

	for (int id = 0; id < facts->membership->count; id++)
	{
		RaftNodeRole role = is_heard(facts, id) ? counted_role(facts, id) : RAFT_NODE_NONE;

		if (is_restored(facts, id))
			ids[count++] = id;
		else if (role == RAFT_NODE_VOTER)
			has_voter = true;
		votes += role == RAFT_NODE_WITNESS || (role == RAFT_NODE_VOTER && !is_restored(facts, id));
	}
	if (count == 0 || (has_voter && votes >= membership_majority(facts->membership).needed))
		return;
	initStringInfo(&text);
	diagnosis_nodes(&text, ids, count);
	appendStringInfo(&text, " %s restored or moved, and cannot vote before a leader has admitted %s",
					 count == 1 ? "was" : "were", count == 1 ? "it" : "them");
	if (newest != RAFT_NO_NODE && count_heard(facts, RAFT_NODE_NONE) > 1)
		appendStringInfo(&text, "; of the running nodes, none has newer data than node %d", newest);
	findings_add(findings, FINDING_NODES_RESTORED, newest != RAFT_NO_NODE ? newest : FINDING_NO_NODE, text.data);
}

/*
 * Adds findings for why the running nodes cannot elect a leader, with the remedy.  Only a leader
 * can readmit a node, so if too many nodes or state files are lost, an operator has to act.
 */
static void
describe_leaderless(Findings *findings, const MemberFacts *facts)
{
	const RaftMembership *membership = facts->membership;
	const char *force = facts->has_database ?
	"run \"pg_leaderctl recover\" on the node that has the newest data, which may lose commits" :
	"call pg_leader_init() with force on one node";
	int			voters[RAFT_MAX_NODES];
	int			count = 0;

	for (int id = 0; id < membership->count; id++)
	{
		if (membership->members[id].role == RAFT_NODE_VOTER)
			voters[count++] = id;
	}
	describe_restored(findings, facts);

	/*
	 * A node that hears no other may have been replaced.  It cannot learn
	 * that, because the others no longer send to its address.
	 */
	if (count_heard(facts, RAFT_NODE_NONE) == 1 &&
		count_heard(facts, RAFT_NODE_WITNESS) < membership_majority(membership).needed &&
		!membership_is_only(membership, facts->node_id))
		findings_add(findings, FINDING_ISOLATED, facts->node_id,
					 "this node cannot reach any other: if they have a leader, it is cut off or was replaced, "
					 "and force would make a second cluster");
	if (count == 1 && count_heard(facts, RAFT_NODE_VOTER) == 0)
		findings_add(findings, FINDING_NO_MAJORITY, voters[0],
					 psprintf("no leader can be elected because the only voter, node %d, %s, %s", voters[0],
							  is_heard(facts, voters[0]) ? "has lost its state file: to go on" :
							  "is down: start it, or if it is permanently lost", force));
	else if (count_heard(facts, RAFT_NODE_WITNESS) < membership_majority(membership).needed)
		findings_add(findings, FINDING_NO_MAJORITY, FINDING_NO_NODE,
					 psprintf("no majority is available: start the other nodes, or if they or their state files "
							  "are permanently lost, %s",
							  force));
	else if (count_heard(facts, RAFT_NODE_VOTER) == 0)
		findings_add(findings, FINDING_NO_MAJORITY, FINDING_NO_NODE,
					 psprintf("no leader can be elected because all voters are down: start one, "
							  "or if they are permanently lost, %s",
							  force));
}

static PausedLeader
find_paused_leader(const MemberFacts *facts, bool has_leader)
{
	if (has_leader)
		return PAUSED_LEADER_LEADS;
	return is_heard(facts, facts->membership->stamp.author) ? PAUSED_LEADER_RUNS : PAUSED_LEADER_IS_DOWN;
}

/*
 * Adds findings for a cluster that was abandoned because one of its nodes has forced a new cluster,
 * as with "pg_leaderctl recover".  They depend on whether this node forces the new cluster,
 * will follow it, or is left out.
 */
static void
describe_given_up(Findings *findings, const MemberFacts *facts)
{
	if (facts->membership->members[facts->node_id].incarnation == MEMBERSHIP_FOLLOWING_INCARNATION)
	{
		findings_add(findings, FINDING_FORCE_WAITING, FINDING_NO_NODE,
					 psprintf("node %d is creating a new cluster, which this node will follow",
							  facts->membership->stamp.author));
		return;
	}
	if (!membership_is_forced_by(facts->membership, facts->node_id, facts->view->incarnation))
	{
		findings_add(findings, FINDING_CLUSTER_GIVEN_UP, FINDING_NO_NODE,
					 psprintf("this cluster was given up when node %d forced a new one: "
							  "join that one with \"pg_leaderctl setup --secret-file=FILE\"",
							  facts->membership->stamp.author));
		return;
	}
	findings_add(findings, FINDING_FORCE_WAITING, FINDING_NO_NODE,
				 "a new cluster begins when all running nodes have given up the former one");
	for (int id = 0; id < facts->membership->count; id++)
	{
		if (id != facts->node_id && is_heard(facts, id) &&
			membership_compare_stamps(&facts->peers[id].stamp, &facts->membership->stamp) != 0)
			findings_add(findings, FINDING_FORCE_WAITING, id,
						 psprintf("node %d has not done so yet: if it cannot write its state file, stop it", id));
	}
}

void
member_notes_cluster(Findings *findings, const MemberFacts *facts)
{
	const RaftView *view = facts->view;
	bool		has_leader = view->leader_id != RAFT_NO_NODE || view->reported_leader_id != RAFT_NO_NODE;
	Finding		shortage;

	/*
	 * Report nothing if the nodes are a fixed list in the settings, or if
	 * this node was removed.  For a removed node, diagnosis_self() reports
	 * all that matters.
	 */
	if (!membership_is_stored(facts->membership) ||
		membership_role(facts->membership, facts->node_id) == RAFT_NODE_NONE)
		return;
	if (membership_is_given_up(facts->membership))
	{
		describe_given_up(findings, facts);
		return;
	}
	if (facts->membership->is_paused)
		findings_append(findings, member_findings_pause(facts->membership, find_paused_leader(facts, has_leader)));

	/*
	 * A primary that has lost its majority remains the leader, but has no
	 * lease, so treat it like having no leader.
	 */
	if (!has_leader || (view->role == RAFT_LEADER && view->acting_leader == RAFT_NO_NODE))
		describe_leaderless(findings, facts);
	if (facts->has_database && facts->commit_quorum && member_findings_copies(facts->membership, &shortage))
		findings_append(findings, shortage);
	describe_roles(findings, facts);
}
