/*-------------------------------------------------------------------------
 *
 * test_readiness.c
 *		Unit tests of the verdict on a node.
 *
 * If this broke, a restart would stop commits, or a command would trust a node that cannot take over.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/readiness.h"

/*
 * A letter for each node.  Node 0 leads.
 *
 *	v	a voter that is well		s	a voter that votes, but does not stream
 *	w	a witness					d	a voter that is down, though its stream has not ended
 *	r	a replica					u	a suspended voter, which is down
 *	0	a voter of priority 0		h	a witness that does not hear the leader
 *	c	another collation version	f	a missing file
 *	l	a voter that ranks last		b	both c and f
 *	F	two missing files			?	a voter with a stale result
 *	L	both l and ?
 */
typedef struct Case
{
	const char *nodes;
	int			min_copies;
	const char *takeover;		/* for each node: its first letter */
	const char *need;			/* dispensable, needed, or needed anyway */
} Case;

static const Case cases[] = {
	{"vvv", 1, "yyy", "ddd"},
	{"vvs", 1, "yyn", "nnd"},
	{"vvd", 1, "yyn", "nnd"},
	{"vvu", 1, "yyn", "nnd"},
	{"vvv", 2, "yyy", "ddd"},
	{"vvv", 3, "yyy", "nnn"},
	{"vvw", 1, "yyn", "ddd"},
	{"vvw", 2, "yyn", "nnd"},
	{"vsw", 1, "ynn", "ndd"},
	{"vdw", 1, "ynn", "ndn"},
	{"vvh", 1, "yyn", "dnd"},
	{"vvvr", 1, "yyyn", "dddd"},
	{"vvdr", 1, "yynn", "nndd"},
	{"vvvv", 1, "yyyy", "dddd"},
	{"vvvd", 1, "yyyn", "nnnd"},	/* half of the nodes are no majority */
	{"vvwh", 1, "yynn", "dnnd"},
	{"vvvvvd", 1, "yyyyyn", "dddddd"},
	{"vvvvdd", 1, "yyyynn", "nnnndd"},
	{"vvvv", 3, "yyyy", "dddd"},
	{"vvvv", 4, "yyyy", "nnnn"},
	{"vvvvs", 1, "yyyyn", "ddddd"},
	{"vvvss", 1, "yyynn", "nnndd"},
	{"v", 1, "y", "a"},
	{"vv", 1, "yy", "aa"},
	{"vs", 1, "yn", "na"},
	{"vww", 1, "ynn", "add"},
	{"v00", 1, "yll", "ddd"},
	{"vlv", 1, "yly", "ddd"},
	{"v?v", 1, "yuy", "ddd"},
	{"?Lv", 1, "uly", "ddd"},
	{"vcv", 1, "yly", "ddd"},
	{"vcf", 1, "yll", "ddd"},
	{"ccc", 1, "yyy", "ddd"},
	{"ccv", 1, "lly", "ddd"},
	{"ccw", 1, "yyn", "ddd"},
	{"cfc", 1, "lll", "ddd"},
	{"cbc", 1, "yly", "ddd"},
	{"bbb", 1, "yyy", "ddd"},
	{"fFf", 1, "yly", "ddd"},
	{"Fff", 1, "lyy", "ddd"},
};

static RaftMembership membership;
static ReadinessFacts facts[RAFT_MAX_NODES];

static void
make_cluster(const char *nodes, int min_copies)
{
	membership_from_setting(&membership, (int) strlen(nodes));
	membership.min_copies = min_copies;
	membership.is_paused = false;
	for (int id = 0; id < membership.count; id++)
	{
		RaftMember *member = &membership.members[id];
		char		kind = nodes[id];

		member->wanted = strchr("wh", kind) ? RAFT_NODE_WITNESS : kind == 'r' ? RAFT_NODE_REPLICA : RAFT_NODE_VOTER;
		member->role = kind == 'u' ? RAFT_NODE_WITNESS : member->wanted;
		facts[id].votes = !strchr("du", kind);
		facts[id].is_deaf = kind == 'h';
		facts[id].confirms = !strchr("suwh", kind);
		facts[id].obstacle = strchr("sdu", kind) ? "is unwell" : NULL;
		facts[id].handicap = strchr("lL", kind) ? "ranks last" : NULL;
		facts[id].has_stale_result = strchr("?L", kind) != NULL;
		facts[id].has_priority = kind != '0';
		facts[id].misfit = kind == 'c' ? RAFT_MISFIT_COLLATION : kind == 'f' ? RAFT_MISFIT_FILE : RAFT_MISFIT_NONE;
		if (kind == 'b' || kind == 'F')
			facts[id].misfit = RAFT_MISFIT_FILE + (kind == 'b' ? RAFT_MISFIT_COLLATION : RAFT_MISFIT_FILE);
	}
}

static void
assert_verdicts(const char *nodes, bool has_database, const char *takeover, const char *need)
{
	char		takeovers[RAFT_MAX_NODES] = "";
	char		needs[RAFT_MAX_NODES] = "";

	for (int id = 0; id < membership.count; id++)
	{
		Verdict		verdict = readiness_verdict(&membership, 0, facts, has_database, id);

		takeovers[id] = takeover_names[verdict.takeover][0];
		needs[id] = verdict.is_dispensable ? 'd' : verdict.is_needed_anyway ? 'a' : 'n';
		assert_true((verdict.takeover == TAKEOVER_YES) == (verdict.takeover_reason == NULL));
		assert_true(verdict.is_dispensable == (verdict.needed_reason == NULL));
	}
	if (strcmp(takeovers, takeover) != 0 || strcmp(needs, need) != 0)
		fail_msg("%s: got %s %s, expected %s %s", nodes, takeovers, needs, takeover, need);
}

static void
test_cases(void **state)
{
	for (int i = 0; i < lengthof(cases); i++)
	{
		make_cluster(cases[i].nodes, cases[i].min_copies);
		assert_verdicts(cases[i].nodes, true, cases[i].takeover, cases[i].need);
	}
}

static void
test_pause_needs_the_leader(void **state)
{
	make_cluster("vvv", 1);
	membership.is_paused = true;
	assert_verdicts("paused", true, "yyy", "add");
}

/* There are no commits then, and priority 0 means never. */
static void
test_without_a_database(void **state)
{
	make_cluster("v00", 3);
	assert_verdicts("v00", false, "ynn", "ndd");
}

static void
test_other_collations_need_a_name(void **state)
{
	make_cluster("vvv", 1);
	facts[1].misfit = RAFT_MISFIT_ORDER;
	facts[2].misfit = RAFT_MISFIT_UNTOLD;
	assert_verdicts("one differs", true, "yny", "ddd");
	assert_true(readiness_verdict(&membership, 0, facts, true, 1).must_be_named);

	facts[2].misfit = RAFT_MISFIT_ORDER + RAFT_MISFIT_FILE;
	assert_verdicts("both differ", true, "ynn", "ndd");

	facts[1].obstacle = "is unwell";
	assert_false(readiness_verdict(&membership, 0, facts, true, 1).must_be_named);
}

static void
test_reason_is_what_the_others_do_not_share(void **state)
{
	make_cluster("cbc", 1);
	assert_string_equal(readiness_verdict(&membership, 0, facts, true, 1).takeover_reason,
						readiness_misfit_phrase(RAFT_MISFIT_FILE));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_cases),
		cmocka_unit_test(test_pause_needs_the_leader),
		cmocka_unit_test(test_without_a_database),
		cmocka_unit_test(test_other_collations_need_a_name),
		cmocka_unit_test(test_reason_is_what_the_others_do_not_share),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
