/*-------------------------------------------------------------------------
 *
 * test_membership_change.c
 *		The steps of a change of the membership, and a pause.
 *
 *-------------------------------------------------------------------------
 */
#include "membership_fixture.h"

/* ----------
 * The steps of a change
 * ----------
 */

static void
test_change_counts_by_both_memberships_until_it_is_settled(void **state)
{
	cluster = small_create_stored("vvw");
	ask(A, RAFT_REQUEST_ALTER, B, RAFT_NODE_WITNESS, RAFT_OK);
	assert_int_equal(VIEW(A).change, RAFT_CHANGE_READS_WAL);
	assert_int_equal(cluster->nodes[A].rule.quorum_count, 2);
	ask(A, RAFT_REQUEST_ADD, D, RAFT_NODE_VOTER, RAFT_BUSY);

	cluster->loses_memberships = SMALL_ALL;
	cluster->cut_from[B] = SMALL_ALL;
	RUN_WHILE(VIEW(A).change != RAFT_CHANGE_SETTLES);
	assert_no_commits(2000);
	ask(A, RAFT_REQUEST_ALTER, C, RAFT_NODE_NONE, RAFT_BUSY);
	assert_int_equal(VIEW(A).outcome, RAFT_OUTCOME_PENDING);

	cluster->loses_memberships = SMALL_BIT(B);
	assert_true(small_commits(cluster, 200));
	assert_int_equal(VIEW(A).outcome, RAFT_OUTCOME_DONE);
}

/* Only C has the last commits beside the primary. */
static void
test_change_waits_for_the_wal(void **state)
{
	cluster = small_create_stored("vvv");
	cluster->cut_from[B] = SMALL_ALL;
	assert_true(small_commits(cluster, 200));
	assert_true(small_commits(cluster, 200));
	assert_int_equal(small_change(cluster, RAFT_REQUEST_ALTER, C, RAFT_NODE_NONE), RAFT_OUTCOME_FAILED);
	assert_true(small_commits(cluster, 110));
	small_heal(cluster);
	small_run(cluster, 3000);
	assert_roles(A, "vvv");
	change(RAFT_REQUEST_ALTER, C, RAFT_NODE_NONE);
}

/* The lease rests on C. */
static void
test_change_waits_for_the_promises(void **state)
{
	cluster = small_create_stored("vvw");
	change(RAFT_REQUEST_ALTER, B, RAFT_NODE_WITNESS);
	small_crash(cluster, B);
	small_run(cluster, 200);
	assert_int_equal(small_change(cluster, RAFT_REQUEST_ALTER, C, RAFT_NODE_NONE), RAFT_OUTCOME_FAILED);
	assert_roles(A, "vww");
	assert_true(small_commits(cluster, 500));
	assert_int_equal(raft_counters(cluster->nodes[A].raft)->lease_lapses, 0);
}

static void
test_change_waits_for_the_promotion(void **state)
{
	cluster = small_create_stored("vvw");
	cluster->is_not_promoted = SMALL_BIT(B);
	small_crash(cluster, A);
	RUN_WHILE(VIEW(B).role != RAFT_LEADER);
	small_run(cluster, 2000);
	assert_roles(B, "vvw");
	ask(B, RAFT_REQUEST_ALTER, A, RAFT_NODE_NONE, RAFT_BUSY);

	/* It does not wait for its predecessor again. */
	cluster->is_not_promoted = 0;
	assert_true(small_commits(cluster, 100));
	assert_roles(B, "wvw");
}

/* And the second waits for a third. */
static void
test_one_node_begins_to_count_at_a_time(void **state)
{
	cluster = small_create_stored("v");
	change(RAFT_REQUEST_ADD, B, RAFT_NODE_VOTER);
	change(RAFT_REQUEST_ADD, C, RAFT_NODE_VOTER);
	small_start(cluster, B);
	small_run(cluster, 3000);
	assert_roles(A, "vll");
	small_start(cluster, C);
	RUN_WHILE(VIEW(A).quorum == 1);
	assert_roles(A, "vvl");
	RUN_WHILE(VIEW(C).node_role != RAFT_NODE_VOTER);
}

static void
test_every_original_node_is_replaced(void **state)
{
	cluster = small_create_stored("vvvvv");
	change(RAFT_REQUEST_ALTER, B, RAFT_NODE_NONE);
	ask(A, RAFT_REQUEST_ALTER, A, RAFT_NODE_NONE, RAFT_REFUSED);
	transfer(A, E);
	change(RAFT_REQUEST_ALTER, A, RAFT_NODE_NONE);
	assert_roles(E, "--vvv");
	small_crash(cluster, E);
	assert_true(small_commits(cluster, 3000));
}

/* ----------
 * Pause
 * ----------
 */

static void
test_only_the_last_leader_returns_during_a_pause(void **state)
{
	cluster = small_create_stored("vvv");
	change(RAFT_REQUEST_PAUSE, A, RAFT_NODE_NONE);
	assert_int_equal(VIEW(A).successor, RAFT_NO_NODE);
	small_run(cluster, 200);
	small_crash(cluster, A);
	assert_no_commits(5000);
	small_start(cluster, A);
	RUN_WHILE(small_primary(cluster) != A);

	small_run(cluster, 200);
	transfer(A, C);
	small_run(cluster, 200);
	small_crash(cluster, C);
	assert_no_commits(5000);
}

static void
test_resume_without_a_leader(void **state)
{
	cluster = small_create_stored("vvv");
	change(RAFT_REQUEST_PAUSE, A, RAFT_NODE_NONE);
	ask(B, RAFT_REQUEST_RESUME, B, RAFT_NODE_NONE, RAFT_NOT_LEADER);
	small_crash(cluster, A);
	small_run(cluster, 2000);

	/* A request that finds no majority does not wait for one for ever. */
	small_partition(cluster, SMALL_BIT(B));
	ask(B, RAFT_REQUEST_RESUME, B, RAFT_NODE_NONE, RAFT_BUSY);
	small_run(cluster, 10000);
	small_heal(cluster);
	assert_no_commits(5000);

	ask(B, RAFT_REQUEST_RESUME, B, RAFT_NODE_NONE, RAFT_BUSY);
	RUN_WHILE(small_primary(cluster) != B || VIEW(C).is_paused);

	/* The next pause stays. */
	change(RAFT_REQUEST_PAUSE, A, RAFT_NODE_NONE);
	small_run(cluster, 1000);
	assert_true(VIEW(B).is_paused);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_change_counts_by_both_memberships_until_it_is_settled),
		TEST(test_change_waits_for_the_wal),
		TEST(test_change_waits_for_the_promises),
		TEST(test_change_waits_for_the_promotion),
		TEST(test_one_node_begins_to_count_at_a_time),
		TEST(test_every_original_node_is_replaced),
		TEST(test_only_the_last_leader_returns_during_a_pause),
		TEST(test_resume_without_a_leader),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
