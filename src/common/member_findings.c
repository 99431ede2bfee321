/*-------------------------------------------------------------------------
 *
 * member_findings.c
 *		The findings that follow from the membership.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include "common/member_findings.h"

Finding
member_findings_pause(const RaftMembership *membership, PausedLeader leader)
{
	const char *text;

	if (leader == PAUSED_LEADER_LEADS)
		text = pstrdup("the cluster is paused, so no other node takes over if the leader fails");
	else
		text = psprintf("the cluster is paused, so only node %d can be elected: "
						"%s call pg_leader_alter_cluster(paused => false) on a voter", membership->stamp.author,
						leader == PAUSED_LEADER_RUNS ? "it runs, and if it is not elected soon," : "start it, or");
	return finding_make(FINDING_PAUSED, FINDING_NO_NODE, text);
}

Finding
member_findings_role(const RaftMembership *membership, int id, bool awaits_third, const char *reason)
{
	const RaftMember *member = &membership->members[id];

	return finding_make(awaits_third ? FINDING_THIRD_NODE_NEEDED : FINDING_ROLE_NOT_WANTED, id,
						psprintf("node %d is a %s instead of a %s (%s)", id, membership_role_in_words(member),
								 membership_wanted_in_words(member), reason));
}

bool
member_findings_copies(const RaftMembership *membership, Finding *finding)
{
	int			voters = membership_count_role(membership, RAFT_NODE_VOTER);
	int			copies = membership_copies(membership).needed;
	int			wanted = readiness_wanted_copies(membership);

	if (voters < membership->min_copies)
		*finding = finding_make(FINDING_TOO_FEW_VOTERS, FINDING_NO_NODE,
								psprintf("commits wait because min_copies is %d, but only %d %s; "
										 "pg_leader_alter_cluster() can lower it", membership->min_copies, voters,
										 voters == 1 ? "node is a voter" : "nodes are voters"));
	else if (copies == 1)
		*finding = finding_make(FINDING_ONE_COPY, FINDING_NO_NODE,
								pstrdup("new commits are guaranteed to be on one node only"));
	else if (copies < wanted)
		*finding = finding_make(FINDING_FEWER_COPIES, FINDING_NO_NODE,
								psprintf("new commits are guaranteed to be on %d nodes instead of %d", copies, wanted));
	else
		return false;
	return true;
}

bool
member_findings_quorum(const RaftMembership *membership, const Readiness *readiness, bool has_database,
					   Finding *finding)
{
	const char *leader = has_database ? "primary" : "leader";
	int			voting = membership_count_role(membership, RAFT_NODE_VOTER) +
	membership_count_role(membership, RAFT_NODE_WITNESS);

	if (voting - 1 < readiness->majority)
		*finding = finding_make(FINDING_TOO_FEW_NODES, FINDING_NO_NODE,
								psprintf("a cluster of fewer than three voting nodes does not survive the loss of "
										 "its %s", leader));
	else if (readiness->lack == READINESS_LACKS_MAJORITY || readiness->lack == READINESS_LACKS_VOTERS)
		*finding = finding_make(FINDING_TOO_FEW_STANDBYS, FINDING_NO_NODE,
								psprintf("the cluster might not survive the loss of its %s: "
										 "only %d of %d needed %s are ready", leader, readiness->ready_voters,
										 readiness->needed_voters, has_database ? "standbys" : "followers"));
	else
		return false;
	return true;
}
