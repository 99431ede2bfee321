/*-------------------------------------------------------------------------
 *
 * test_grant_rules.c
 *		When the leader grants a restart, and when that grant ends.
 *
 * If this broke, two nodes would restart together, or one that never returns would keep all
 * others from restarting.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/restart/grant_rules.h"

static RestartGrant grant;
static GrantFacts facts;
static uint8 answers[RAFT_MAX_NODES];
static GrantNode *const first = &facts.nodes[1];
static GrantNode *const second = &facts.nodes[2];

/* Time passes, in which the first node is heard or not. */
static void
decide(uint64 elapsed_ns, bool is_heard)
{
	facts.now_ns += elapsed_ns;
	second->heard_ns = facts.now_ns;
	if (is_heard)
		first->heard_ns = facts.now_ns;
	grant_rules_decide(&grant, &facts, answers);
}

static int
let_both_ask(void **state)
{
	GrantNode	node = {
		.is_member = true,.request = 7,.votes = true,.confirms = true,.objection = RAFT_RESTART_GRANTED
	};

	memset(&grant, 0, sizeof(grant));
	memset(&facts, 0, sizeof(facts));
	*first = *second = node;
	return 0;
}

static void
assert_answers(RaftRestartAnswer to_first, RaftRestartAnswer to_second)
{
	assert_int_equal(answers[1], to_first);
	assert_int_equal(answers[2], to_second);
}

static void
test_grant_lasts_until_the_node_is_back(void **state)
{
	decide(1, true);
	assert_answers(RAFT_RESTART_GRANTED, RAFT_RESTART_AFTER_OTHER);
	first->request = 0;
	first->confirms = false;
	decide(1, true);
	assert_answers(RAFT_RESTART_UNANSWERED, RAFT_RESTART_AFTER_OTHER);
	first->confirms = true;
	first->votes = false;
	decide(1, true);
	assert_int_equal(answers[2], RAFT_RESTART_AFTER_OTHER);
	first->votes = true;
	decide(1, true);
	assert_int_equal(answers[2], RAFT_RESTART_GRANTED);
}

static void
test_node_without_a_stream_needs_none_to_be_back(void **state)
{
	first->confirms = false;
	decide(1, true);
	first->request = 0;
	decide(1, true);
	assert_int_equal(answers[2], RAFT_RESTART_GRANTED);
}

static void
test_objections_and_changes_come_first(void **state)
{
	facts.is_changing = true;
	decide(1, true);
	assert_answers(RAFT_RESTART_AFTER_CHANGE, RAFT_RESTART_AFTER_CHANGE);
	facts.is_changing = false;
	first->objection = RAFT_RESTART_LACKS_STANDBYS;
	decide(1, true);
	assert_answers(RAFT_RESTART_LACKS_STANDBYS, RAFT_RESTART_GRANTED);
}

/* The number of a request may repeat after a restart. */
static void
test_each_request_of_the_holder_is_judged(void **state)
{
	decide(1, true);
	first->objection = RAFT_RESTART_LACKS_MAJORITY;
	decide(1, true);
	assert_int_equal(answers[1], RAFT_RESTART_GRANTED);
	first->request = 0;
	first->confirms = false;
	decide(1, true);
	first->request = 7;
	decide(1, true);
	assert_answers(RAFT_RESTART_LACKS_MAJORITY, RAFT_RESTART_AFTER_OTHER);
}

static void
test_grant_ends_by_itself(void **state)
{
	decide(1, true);
	first->request = 0;
	first->confirms = false;
	decide(GRANT_SILENCE_NS - 1, false);
	assert_int_equal(answers[2], RAFT_RESTART_AFTER_OTHER);
	decide(1, false);
	assert_int_equal(answers[2], RAFT_RESTART_GRANTED);

	second->request = 0;
	second->confirms = false;
	decide(GRANT_LIMIT_NS - 1, true);
	assert_true(grant.is_taken);
	decide(1, true);
	assert_false(grant.is_taken);
}

static void
test_grant_ends_with_the_membership(void **state)
{
	decide(1, true);
	memset(first, 0, sizeof(*first));
	decide(1, false);
	assert_int_equal(answers[2], RAFT_RESTART_GRANTED);
}

static void
test_stops_are_serial_unless_all_nodes_stop(void **state)
{
	GrantNode  *leader = &facts.nodes[facts.leader_id];

	first->serves = second->serves = first->is_for_stop = second->is_for_stop = true;
	decide(1, true);
	assert_answers(RAFT_RESTART_GRANTED, RAFT_RESTART_AFTER_OTHER);

	/* The leader's restart in place is no stop. */
	leader->request = 1;
	decide(1, true);
	assert_int_equal(answers[2], RAFT_RESTART_AFTER_OTHER);

	leader->is_for_stop = true;
	decide(1, true);
	assert_int_equal(answers[0], RAFT_RESTART_GRANTED);
	assert_answers(RAFT_RESTART_GRANTED, RAFT_RESTART_GRANTED);
}

static void
test_node_that_stays_keeps_the_others_waiting(void **state)
{
	facts.nodes[facts.leader_id] = *first;
	facts.nodes[facts.leader_id].is_for_stop = first->is_for_stop = true;
	facts.nodes[facts.leader_id].objection = first->objection = second->objection = RAFT_RESTART_LACKS_MAJORITY;
	first->serves = second->serves = true;
	decide(1, true);
	assert_int_equal(answers[1], RAFT_RESTART_LACKS_MAJORITY);
	second->request = 0;
	decide(1, true);
	assert_int_equal(answers[1], RAFT_RESTART_LACKS_MAJORITY);
	second->serves = false;
	decide(1, true);
	assert_int_equal(answers[1], RAFT_RESTART_GRANTED);
}

static void
test_leader_comes_last(void **state)
{
	facts.leader_id = 1;
	decide(1, true);
	assert_answers(RAFT_RESTART_AFTER_OTHER, RAFT_RESTART_GRANTED);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_grant_lasts_until_the_node_is_back, let_both_ask),
		cmocka_unit_test_setup(test_node_without_a_stream_needs_none_to_be_back, let_both_ask),
		cmocka_unit_test_setup(test_objections_and_changes_come_first, let_both_ask),
		cmocka_unit_test_setup(test_each_request_of_the_holder_is_judged, let_both_ask),
		cmocka_unit_test_setup(test_grant_ends_by_itself, let_both_ask),
		cmocka_unit_test_setup(test_grant_ends_with_the_membership, let_both_ask),
		cmocka_unit_test_setup(test_stops_are_serial_unless_all_nodes_stop, let_both_ask),
		cmocka_unit_test_setup(test_node_that_stays_keeps_the_others_waiting, let_both_ask),
		cmocka_unit_test_setup(test_leader_comes_last, let_both_ask),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
