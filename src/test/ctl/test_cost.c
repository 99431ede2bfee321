/*-------------------------------------------------------------------------
 *
 * test_cost.c
 *		Unit tests of what a change of the membership is foreseen to cost.
 *
 * If this broke, a command would end failover or stop commits without a word, or warn of a harmless change.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/cost.h"
#include "titled_rows.h"

#define REMOVE(id)		{id, RAFT_NODE_NONE}
#define MAKE(id, role)	{id, RAFT_NODE_ ## role}
#define COPIES(count)	{RAFT_NO_NODE, RAFT_NODE_NONE, count}

/*
 * Returns the facts about a database that node 0 leads.  Each letter is a node: a voter (v), a witness (w), a replica
 * (r), a suspended voter (s), or a voter that is heard but does not stream (x).  A capital stands for one that is down.
 */
static CtlCostFacts
facts_of(const char *nodes, int min_copies)
{
	CtlCostFacts facts = {.is_stored = true,.has_database = true,.has_commit_quorum = true};

	facts.membership.count = (int) strlen(nodes);
	facts.membership.min_copies = Max(min_copies, 1);
	for (int id = 0; nodes[id] != '\0'; id++)
	{
		RaftMember *member = &facts.membership.members[id];
		char		kind = pg_ascii_tolower(nodes[id]);

		member->wanted = kind == 'w' ? RAFT_NODE_WITNESS : kind == 'r' ? RAFT_NODE_REPLICA : RAFT_NODE_VOTER;
		member->role = kind == 's' ? RAFT_NODE_WITNESS : member->wanted;
		facts.nodes[id].votes = kind == nodes[id];
		facts.nodes[id].confirms = facts.nodes[id].votes && kind != 'w' && kind != 'x';
	}
	return facts;
}

static void
test_costs(void **state)
{
	static const struct
	{
		const char *title;
		const char *nodes;
		CtlMembershipEdit edit;
		CtlFailoverCost failover;
		bool		stops_commits;
		int			min_copies;
	}			rows[] = {
		ROW("the removal of one of three voters ends failover",
			"vvv", REMOVE(2), CTL_FAILOVER_LACKS_NODES),
		ROW("so does that of one that is down",
			"vvV", REMOVE(2), CTL_FAILOVER_LACKS_NODES),
		ROW("so does taking its vote",
			"vvv", MAKE(2, REPLICA), CTL_FAILOVER_LACKS_NODES),
		ROW("so does the removal of the witness",
			"vvw", REMOVE(2), CTL_FAILOVER_LACKS_NODES),
		ROW("one of four voters can go",
			"vvvv", REMOVE(3)),
		ROW("a replica can go",
			"vvvr", REMOVE(3)),
		ROW("one of three voters can become a witness",
			"vvv", MAKE(2, WITNESS)),
		ROW("two witnesses leave no successor",
			"vvw", MAKE(1, WITNESS), CTL_FAILOVER_LACKS_VOTERS),
		ROW("a cluster without failover cannot lose it",
			"vv", REMOVE(1)),
		ROW("a higher role costs nothing",
			"vvvR", MAKE(3, VOTER)),
		ROW("a removal can leave too few running nodes for a failover",
			"vvvvV", REMOVE(1), CTL_FAILOVER_WAITS),
		ROW("that of the node that is down does not",
			"vvvvV", REMOVE(4)),
		ROW("a failover that was not possible is not lost",
			"vvvV", REMOVE(1)),
		ROW("a majority of copies costs nothing",
			"vvv", COPIES(2)),
		ROW("copies on all voters end failover",
			"vvv", COPIES(3), CTL_FAILOVER_LACKS_VOTERS),
		ROW("they also stop commits if a voter is down",
			"vvV", COPIES(3), CTL_FAILOVER_LACKS_VOTERS, true),
		ROW("or if it does not stream",
			"vvx", COPIES(3), CTL_FAILOVER_LACKS_VOTERS, true),
		ROW("a replica keeps no copy that counts",
			"vvVr", COPIES(3), CTL_FAILOVER_LACKS_VOTERS, true),
		ROW("nor does a suspended voter that is down",
			"vSw", COPIES(2), CTL_FAILOVER_LACKS_VOTERS, true),
		ROW("one that streams again does",
			"vsw", COPIES(2), CTL_FAILOVER_LACKS_VOTERS),
		ROW("a removal stops commits if min_copies needs the node",
			"vvvV", REMOVE(1), CTL_FAILOVER_LACKS_VOTERS, true, 3),
		ROW("commits that wait already are not stopped",
			"vvV", COPIES(3), CTL_FAILOVER_AS_BEFORE, false, 3),
		ROW("a node that is gone already costs nothing",
			"vvv", REMOVE(7))
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		CtlCostFacts facts = facts_of(rows[i].nodes, rows[i].min_copies);
		CtlCost		cost = ctl_cost_judge(&facts, &rows[i].edit);

		assert_null(cost.refusal);
		assert_int_equal(cost.failover, rows[i].failover);
		assert_int_equal(cost.stops_commits, rows[i].stops_commits);
	}
}

static void
test_refused_change_costs_nothing(void **state)
{
	static const struct
	{
		const char *title;
		const char *nodes;
		CtlMembershipEdit edit;
		const char *refusal;
		int			min_copies;
	}			rows[] = {
		ROW("the leader is not removed",
			"vvv", REMOVE(0), "is the leader"),
		ROW("an unknown node gets no role",
			"vvv", MAKE(7, REPLICA), "no such node"),
		ROW("min_copies cannot exceed the voters",
			"vvw", COPIES(3), "fewer voters"),
		ROW("the voters cannot fall below min_copies",
			"vvv", MAKE(2, WITNESS), "fewer voters", 3),
		ROW("a majority of the remaining nodes has to run",
			"vvV", REMOVE(1), "Too few")
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		CtlCostFacts facts = facts_of(rows[i].nodes, rows[i].min_copies);
		CtlCost		cost = ctl_cost_judge(&facts, &rows[i].edit);

		assert_non_null(cost.refusal);
		assert_non_null(strstr(cost.refusal, rows[i].refusal));
		assert_true(cost.failover == CTL_FAILOVER_AS_BEFORE && !cost.stops_commits);
	}
}

static void
test_other_kinds_of_cluster(void **state)
{
	const CtlMembershipEdit copies = COPIES(3);
	const CtlMembershipEdit removal = REMOVE(2);
	CtlCostFacts facts = facts_of("vvV", 1);

	facts.has_commit_quorum = false;
	assert_false(ctl_cost_judge(&facts, &copies).stops_commits);

	facts.has_commit_quorum = true;
	facts.has_database = false;
	assert_false(ctl_cost_judge(&facts, &copies).stops_commits);
	assert_int_equal(ctl_cost_judge(&facts, &copies).failover, CTL_FAILOVER_AS_BEFORE);
	assert_int_equal(ctl_cost_judge(&facts, &removal).failover, CTL_FAILOVER_LACKS_NODES);

	facts.is_stored = false;
	assert_non_null(ctl_cost_judge(&facts, &removal).refusal);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_costs),
		TABLE_TEST(test_refused_change_costs_nothing),
		cmocka_unit_test(test_other_kinds_of_cluster)
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
