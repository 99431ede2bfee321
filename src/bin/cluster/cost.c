/*-------------------------------------------------------------------------
 *
 * cost.c
 *		What a change of the membership costs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/cost.h"
#include "bin/cluster/verdict.h"
#include "bin/cluster/view.h"
#include "bin/lib/clock.h"
#include "bin/output/hint.h"
#include "common/logging.h"

/*
 * The statement "member_roles" with further columns.  A standby's name is described in failover/peer/member_name.h.
 * One that is catching up counts as streaming, as it holds commits up only for a while.
 */
#define FACTS_QUERY \
"SELECT m.*, is_self OR EXISTS (SELECT FROM pg_stat_replication" \
"  WHERE application_name ~ concat('^pg_leader_', node_id, '($|[: ])')) AS streams," \
" (SELECT membership_version > 0 FROM pg_leader_get_membership()) AS is_stored," \
" current_setting('pg_leader.commit_quorum')::boolean AS has_commit_quorum FROM (%s) AS m"

/* ----------
 * Judging
 * ----------
 */

/* Returns the membership after the change.  A node gets a higher role only later, when it has caught up. */
static RaftMembership
apply_edit(RaftMembership membership, const CtlMembershipEdit *edit)
{
	if (edit->node_id == RAFT_NO_NODE)
		membership.min_copies = edit->min_copies;
	else
	{
		RaftMember *member = &membership.members[edit->node_id];

		member->wanted = edit->role;
		member->role = Min(member->role, edit->role);
	}
	return membership;
}

/* Returns a sentence that says why the leader is going to refuse the change, or NULL. */
static const char *
foresee_refusal(const CtlCostFacts *facts, const CtlMembershipEdit *edit, const RaftMembership *after)
{
	int			votes = 0;

	if (!facts->is_stored)
		return "The membership is not stored.";
	if (edit->node_id == facts->leader_id && edit->role != RAFT_NODE_VOTER)
		return "The node is the leader.";
	if (membership_count_wanted(after, RAFT_NODE_VOTER) < after->min_copies)
		return "There would be fewer voters than min_copies.";
	for (int id = 0; id < after->count; id++)
		votes += after->members[id].role >= RAFT_NODE_WITNESS && facts->nodes[id].votes;
	return votes < membership_majority(after).needed ? "Too few of the nodes that would remain are running." : NULL;
}

/* Counts the nodes that can confirm a commit.  One that streams and is meant to be a voter is about to be one. */
static int
count_confirming(const CtlCostFacts *facts, const RaftMembership *membership)
{
	int			count = 0;

	for (int id = 0; id < membership->count; id++)
		count += membership->members[id].wanted == RAFT_NODE_VOTER && facts->nodes[id].confirms;
	return count;
}

static bool
can_commit(const CtlCostFacts *facts, const RaftMembership *membership)
{
	return !facts->has_database || !facts->has_commit_quorum ||
		count_confirming(facts, membership) >= membership_least_voters(membership);
}

/* Returns what a failover would lack now, or with "is_whole" if all nodes were well and had their wanted roles. */
static ReadinessLack
find_lack(const CtlCostFacts *facts, RaftMembership membership, bool is_whole)
{
	ReadinessFacts nodes[RAFT_MAX_NODES] = {{0}};

	for (int id = 0; id < membership.count; id++)
	{
		if (is_whole)
			membership.members[id].role = membership.members[id].wanted;
		nodes[id].votes = is_whole || facts->nodes[id].votes;
		nodes[id].obstacle = is_whole || !facts->has_database || facts->nodes[id].confirms ? NULL : "does not stream";
		nodes[id].has_priority = true;
	}
	return readiness_judge(&membership, facts->leader_id, nodes, facts->has_database).lack;
}

static CtlFailoverCost
judge_failover(const CtlCostFacts *facts, const RaftMembership *after)
{
	ReadinessLack lack = find_lack(facts, *after, true);

	if (find_lack(facts, facts->membership, true) != READINESS_COMPLETE)
		return CTL_FAILOVER_AS_BEFORE;
	if (lack != READINESS_COMPLETE)
		return lack == READINESS_LACKS_MAJORITY ? CTL_FAILOVER_LACKS_NODES : CTL_FAILOVER_LACKS_VOTERS;
	return find_lack(facts, facts->membership, false) == READINESS_COMPLETE &&
		find_lack(facts, *after, false) != READINESS_COMPLETE ? CTL_FAILOVER_WAITS : CTL_FAILOVER_AS_BEFORE;
}

CtlCost
ctl_cost_judge(const CtlCostFacts *facts, const CtlMembershipEdit *edit)
{
	CtlCost		cost = {0};
	RaftMembership after;

	if (edit->node_id != RAFT_NO_NODE && membership_role(&facts->membership, edit->node_id) == RAFT_NODE_NONE)
	{
		/* Whoever removes such a node has what was wanted. */
		cost.refusal = edit->role == RAFT_NODE_NONE ? NULL : "There is no such node.";
		return cost;
	}
	after = apply_edit(facts->membership, edit);
	if ((cost.refusal = foresee_refusal(facts, edit, &after)) != NULL)
		return cost;
	cost.failover = judge_failover(facts, &after);
	cost.stops_commits = can_commit(facts, &facts->membership) && !can_commit(facts, &after);
	cost.needed_voters = membership_least_voters(&after);
	cost.confirming_voters = count_confirming(facts, &after);
	return cost;
}

/* ----------
 * Asking and telling
 * ----------
 */

/* Fills in the facts from the leader's answer to FACTS_QUERY. */
static void
read_facts(const CtlNode *answer, CtlCostFacts *facts)
{
	const PGresult *rows = answer->result;

	facts->leader_id = ctl_verdict_read_members(rows, &facts->membership, facts->nodes);
	facts->is_stored = ctl_view_text(answer, "is_stored")[0] == 't';
	facts->has_commit_quorum = ctl_view_text(answer, "has_commit_quorum")[0] == 't';
	for (int row = 0; row < PQntuples(rows); row++)
		facts->nodes[strtoul(PQgetvalue(rows, row, 0), NULL, 10) % RAFT_MAX_NODES].confirms &=
			PQgetvalue(rows, row, PQfnumber(rows, "streams"))[0] == 't';
}

static void
print_cost(const CtlCost *cost, bool dry_run)
{
	/* In a real run, the leader's own error follows. */
	if (cost->refusal && dry_run)
	{
		pg_log_warning("the leader would refuse the change");
		pg_log_warning_detail("%s", cost->refusal);
	}
	if (cost->stops_commits)
	{
		pg_log_warning("the change %s all commits", dry_run ? "would stop" : "stops");
		pg_log_warning_detail("A commit then waits for %d voters, but only %d can confirm it.", cost->needed_voters,
							  cost->confirming_voters);
		pg_log_warning_hint("%s", ctl_hint(HINT_BRING_VOTERS_BACK));
	}
	if (cost->failover == CTL_FAILOVER_WAITS)
		pg_log_warning("the change %s automatic failover until more nodes are ready",
					   dry_run ? "would suspend" : "suspends");
	else if (cost->failover != CTL_FAILOVER_AS_BEFORE)
	{
		pg_log_warning("the change %s automatic failover", dry_run ? "would end" : "ends");
		if (cost->failover == CTL_FAILOVER_LACKS_NODES)
			pg_log_warning_detail("Only two nodes then vote, and if either fails, there is no leader.");
		else if (cost->needed_voters == 1)
			pg_log_warning_detail("The leader is then the only voter.");
		else
			pg_log_warning_detail("A commit then waits for every voter, so commits stop if one of them fails.");
	}
}

void
ctl_cost_warn(const Ctl *ctl, const CtlNode *leader, const CtlMembershipEdit *edit)
{
	CtlCostFacts facts = {.has_database = ctl_view_has_failover(leader)};
	CtlNode		answer = {0};

	ctl_query_ask_aside(ctl->servers, leader, &answer, 1, NULL, psprintf(FACTS_QUERY, CTL_SQL(member_roles)),
						ctl_clock_now_us() + ctl->limit_us);
	if (ctl_view_field(&answer, 0))
	{
		CtlCost		cost;

		read_facts(&answer, &facts);
		cost = ctl_cost_judge(&facts, edit);
		print_cost(&cost, ctl->dry_run);
	}
	else
		pg_log_warning("could not find out whether the change ends failover or stops commits: %s",
					   answer.message ? answer.message : "the leader lists no nodes");
	ctl_query_end(&answer, 1);
}
