/*-------------------------------------------------------------------------
 *
 * test_membership_plan.c
 *		Which roles a leader gives to the nodes as they come and go.
 *
 *-------------------------------------------------------------------------
 */
#include "membership_fixture.h"

static void
test_two_sites_and_a_witness_lose_the_site_of_the_primary(void **state)
{
	cluster = small_create_stored("vvvvw");
	small_partition(cluster, SMALL_BIT(A) | SMALL_BIT(B));
	assert_no_commits(900);
	assert_true(small_commits(cluster, 2000));
	assert_roles(E, "wwvvw");

	/* Two copies are the least. */
	cluster->cut_from[C] = cluster->cut_from[D] = SMALL_ALL;
	assert_no_commits(4000);
	small_heal(cluster);
	RUN_WHILE(strcmp(small_roles(cluster, E), "vvvvw") != 0);
}

static void
test_cluster_without_witnesses_never_keeps_fewer_copies(void **state)
{
	cluster = small_create_stored("vvv");
	cluster->cut_from[B] = cluster->cut_from[C] = SMALL_ALL;
	assert_no_commits(5000);
	assert_roles(A, "vvv");
}

static void
test_predecessor_is_not_waited_for_again(void **state)
{
	cluster = small_create_stored("vvw");
	small_crash(cluster, A);
	RUN_WHILE(VIEW(B).role != RAFT_LEADER);
	assert_true(small_commits(cluster, 200));
}

/* It was heard a moment ago, so its silence alone would not suspend it yet. */
static void
test_predecessor_that_has_resigned_is_not_waited_for(void **state)
{
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER,.of.successor = B};

	cluster = small_create_stored("vvw");
	RUN_WHILE(VIEW(A).role == RAFT_LEADER && small_feed(cluster, A, &input) != RAFT_OK);
	RUN_WHILE(VIEW(B).role != RAFT_LEADER);
	small_crash(cluster, A);
	assert_true(small_commits(cluster, 200));
}

/* The loss meets each phase of the probes between followers. */
static void
test_lost_site_is_not_waited_for_again(void **state)
{
	cluster = small_create_stored("vvvvw");
	for (int phase = 0; phase < 20; phase++)
	{
		SmallCluster *copy = small_copy(cluster);

		small_crash(copy, A);
		small_crash(copy, B);
		assert_true(small_commits(copy, 1400));
		assert_null(copy->broken);
		small_free(copy);
		small_run(cluster, 110);
	}
}

static void
test_voter_has_time_to_answer_a_new_leader(void **state)
{
	cluster = small_create_stored("vvvvw");
	cluster->deaf_to[B] = cluster->deaf_to[C] = SMALL_BIT(D);
	small_run(cluster, 2000);
	small_crash(cluster, A);
	RUN_WHILE(VIEW(B).role != RAFT_LEADER && VIEW(C).role != RAFT_LEADER);
	small_run(cluster, 50);
	assert_roles(E, "vvvvw");
}

static void
test_min_copies_makes_commits_wait(void **state)
{
	cluster = small_create_stored("vvw");
	ask(A, RAFT_REQUEST_MIN_COPIES, 3, RAFT_NODE_NONE, RAFT_REFUSED);
	change(RAFT_REQUEST_MIN_COPIES, 2, RAFT_NODE_NONE);
	ask(A, RAFT_REQUEST_ALTER, B, RAFT_NODE_NONE, RAFT_REFUSED);
	small_crash(cluster, B);
	assert_no_commits(3000);
	assert_roles(A, "vvw");

	/* Also while the other voter is a replica again. */
	small_lose_state(cluster, B);
	small_start(cluster, B);
	cluster->cut_from[B] = SMALL_ALL;
	assert_no_commits(3000);
	assert_roles(A, "vlw");
	change(RAFT_REQUEST_MIN_COPIES, 1, RAFT_NODE_NONE);
	assert_true(small_commits(cluster, 200));
}

/* The dead voter cannot be suspended before the other has returned, and cannot confirm that change. */
static void
test_returning_voter_replaces_a_dead_one(void **state)
{
	cluster = small_create_stored("vvvww");
	cluster->cut_from[B] = cluster->cut_from[C] = SMALL_ALL;
	RUN_WHILE(strcmp(small_roles(cluster, A), "vwwww") != 0);
	cluster->cut_from[C] = 0;
	RUN_WHILE(strcmp(small_roles(cluster, A), "vwvww") != 0);
	change(RAFT_REQUEST_MIN_COPIES, 2, RAFT_NODE_NONE);
	small_crash(cluster, C);
	assert_no_commits(3000);
	assert_roles(A, "vwvww");

	small_heal(cluster);
	assert_true(small_commits(cluster, 3000));
	assert_roles(A, "vvwww");
}

static void
test_min_copies_makes_a_pair(void **state)
{
	cluster = small_create_stored("vl");
	change(RAFT_REQUEST_ALTER, B, RAFT_NODE_VOTER);
	change(RAFT_REQUEST_MIN_COPIES, 2, RAFT_NODE_NONE);
	RUN_WHILE(VIEW(B).node_role != RAFT_NODE_VOTER);
	assert_true(small_commits(cluster, 200));
}

/* Asserts that node A refuses the request for that reason, and keeps its membership. */
static void
assert_refused(RaftRequestKind kind, int32_t subject, RaftNodeRole role, uint64_t address, const char *reason)
{
	RaftInput	input = {.type = RAFT_INPUT_REQUEST};
	uint32_t	version = VIEW(A).stamp.version;

	input.of.request.kind = kind;
	input.of.request.node_id = subject;
	input.of.request.role = role;
	input.of.request.address = address;
	assert_int_equal(small_feed(cluster, A, &input), RAFT_REFUSED);
	assert_string_equal(raft_objection(cluster->nodes[A].raft, &input.of.request), reason);
	assert_int_equal(VIEW(A).stamp.version, version);
}

static void
test_request_must_fit_the_members(void **state)
{
	cluster = small_create_stored("vvv");
	assert_refused(RAFT_REQUEST_ADD, B, RAFT_NODE_VOTER, 50, "The node ID is in use.");
	assert_refused(RAFT_REQUEST_ALTER, D, RAFT_NODE_VOTER, 50, "There is no such node.");
	assert_refused(RAFT_REQUEST_ADD, D, RAFT_NODE_REPLICA, B + 1, "Another node has that address.");
	assert_refused(RAFT_REQUEST_ALTER, C, RAFT_NODE_VOTER, B + 1, "Another node has that address.");
	change(RAFT_REQUEST_ADD, D, RAFT_NODE_REPLICA);
	assert_roles(A, "vvvl");
}

static void
test_node_moves_only_if_a_majority_remains(void **state)
{
	RaftRequest move = {.kind = RAFT_REQUEST_ALTER,.node_id = B,.role = RAFT_NODE_VOTER,.address = 50};

	cluster = small_create_stored("vvv");
	assert_null(raft_objection(cluster->nodes[A].raft, &move));
	small_crash(cluster, C);
	small_run(cluster, 3000);
	assert_refused(RAFT_REQUEST_ALTER, B, RAFT_NODE_VOTER, 50, "No majority would be left while the node moves.");
	move.node_id = C;
	assert_null(raft_objection(cluster->nodes[A].raft, &move));
}

static void
test_only_a_node_with_data_becomes_a_voter(void **state)
{
	cluster = small_create_stored("vvwl");
	assert_refused(RAFT_REQUEST_ALTER, C, RAFT_NODE_VOTER, 0, "The node has no data.");
	change(RAFT_REQUEST_ALTER, D, RAFT_NODE_VOTER);
}

static void
test_request_of_an_unknown_kind_is_invalid(void **state)
{
	cluster = small_create_stored("vvv");
	ask(A, (RaftRequestKind) 99, B, RAFT_NODE_VOTER, RAFT_INVALID);
}

static void
test_id_of_a_removed_node_is_the_last_choice(void **state)
{
	RaftMembership membership;

	cluster = small_create_stored("vvvl");
	change(RAFT_REQUEST_ALTER, D, RAFT_NODE_NONE);
	membership = cluster->nodes[A].disk.membership;
	assert_int_equal(membership_free_id(&membership, D + 1), D);
	assert_int_equal(membership_free_id(&membership, 5000), E);

	for (int id = E; id < RAFT_MAX_NODES; id++)
		membership.members[id].role = RAFT_NODE_REPLICA;
	assert_int_equal(membership_free_id(&membership, 5000), D);
	membership.members[D].role = RAFT_NODE_REPLICA;
	assert_int_equal(membership_free_id(&membership, 5000), RAFT_NO_NODE);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_two_sites_and_a_witness_lose_the_site_of_the_primary),
		TEST(test_cluster_without_witnesses_never_keeps_fewer_copies),
		TEST(test_predecessor_is_not_waited_for_again),
		TEST(test_predecessor_that_has_resigned_is_not_waited_for),
		TEST(test_lost_site_is_not_waited_for_again),
		TEST(test_voter_has_time_to_answer_a_new_leader),
		TEST(test_min_copies_makes_commits_wait),
		TEST(test_returning_voter_replaces_a_dead_one),
		TEST(test_min_copies_makes_a_pair),
		TEST(test_request_must_fit_the_members),
		TEST(test_node_moves_only_if_a_majority_remains),
		TEST(test_only_a_node_with_data_becomes_a_voter),
		TEST(test_request_of_an_unknown_kind_is_invalid),
		TEST(test_id_of_a_removed_node_is_the_last_choice),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
