/*-------------------------------------------------------------------------
 *
 * test_restore.c
 *		How nodes that were restored from copies come back by a force.
 *
 *-------------------------------------------------------------------------
 */
#include "membership_fixture.h"

/* All nodes stop, and those of the first set start again, after "copy" for those of the second. */
static void
restore(unsigned started, unsigned copied, void (*copy) (SmallCluster *, int32_t))
{
	for (int32_t id = 0; id < SMALL_NODES; id++)
		small_crash(cluster, id);
	small_heal(cluster);
	for (int32_t id = 0; id < SMALL_NODES; id++)
	{
		if (copied & SMALL_BIT(id))
			copy(cluster, id);
		if (started & SMALL_BIT(id))
			small_start(cluster, id);
	}
	assert_no_commits(5000);
}

/* B, which is not the last leader, has commits that C lacks. */
static void
leave_c_behind(const char *roles)
{
	cluster = small_create_stored(roles);
	change(RAFT_REQUEST_MIN_COPIES, 2, RAFT_NODE_NONE);
	small_run(cluster, 200);
	cluster->cut_from[C] = cluster->cut_from[E] = SMALL_ALL;
	small_run(cluster, 1);
	assert_true(small_commits(cluster, 3000));
}

static void
assert_b_takes_all_along(const char *roles)
{
	assert_int_equal(VIEW(B).newest_node, B);
	assert_int_equal(VIEW(C).newest_node, B);
	assert_obstacle(C, RAFT_FORCE_NEWER_DATA, B);
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	RUN_WHILE(VIEW(C).cluster_id == VIEW(A).cluster_id);
	RUN_WHILE(strcmp(small_roles(cluster, C), roles) != 0);
	assert_true(small_commits(cluster, 3000));
	assert_int_equal(cluster->nodes[B].disk.membership.min_copies, 2);
}

static void
test_restored_nodes_follow_the_newest(void **state)
{
	leave_c_behind("vvvwl");
	restore(SMALL_ALL & ~SMALL_BIT(A), SMALL_ALL, small_copy_state);
	assert_true(VIEW(D).is_restored);
	assert_int_equal(VIEW(D).newest_node, B);
	assert_b_takes_all_along("-vvwl");
}

static void
test_nodes_with_copied_data_follow_the_newest(void **state)
{
	leave_c_behind("vvv");
	restore(SMALL_BIT(B) | SMALL_BIT(C), SMALL_BIT(B) | SMALL_BIT(C), small_copy_data);
	assert_b_takes_all_along("-vv");
}

static void
test_original_follows_a_restored_node(void **state)
{
	leave_c_behind("vvv");
	restore(SMALL_BIT(B) | SMALL_BIT(C), SMALL_BIT(B), small_copy_state);
	assert_false(VIEW(C).is_restored);
	assert_b_takes_all_along("-vv");
}

static void
test_restored_node_follows_an_original(void **state)
{
	leave_c_behind("vvv");
	restore(SMALL_BIT(B) | SMALL_BIT(C), SMALL_BIT(C), small_copy_state);
	assert_b_takes_all_along("-vv");
}

static void
test_restored_node_without_position_stops_a_force(void **state)
{
	leave_c_behind("vvv");
	restore(SMALL_BIT(B) | SMALL_BIT(C), SMALL_ALL, small_copy_state);
	lose_position(B);
	small_run(cluster, 3000);
	assert_int_equal(VIEW(C).newest_node, RAFT_NO_NODE);
	assert_obstacle(C, RAFT_FORCE_UNKNOWN_DATA, B);
}

/* The force goes on by itself, and a second one does not make a second cluster meanwhile. */
static void
test_followers_outlast_a_restart(void **state)
{
	cluster = small_create_stored("vvv");
	small_run(cluster, 200);
	restore(SMALL_BIT(A) | SMALL_BIT(B) | SMALL_BIT(C), SMALL_ALL, small_copy_state);
	assert_int_equal(VIEW(C).newest_node, A);
	cluster->loses_memberships = SMALL_BIT(C);
	ask(A, RAFT_REQUEST_FORCE, A, RAFT_NODE_VOTER, RAFT_OK);
	assert_no_commits(2000);
	assert_obstacle(B, RAFT_FORCE_OTHER_FORCE, A);
	for (int32_t id = A; id <= C; id++)
	{
		small_crash(cluster, id);
		small_start(cluster, id);
	}
	cluster->loses_memberships = 0;
	RUN_WHILE(small_primary(cluster) != A);
	RUN_WHILE(strcmp(small_roles(cluster, C), "vvv") != 0);
}

/* B may have commits that C lacks, and would lose them by following it. */
static void
test_second_force_leaves_a_silent_follower_out(void **state)
{
	cluster = small_create_stored("vvvl");
	small_run(cluster, 200);
	restore(SMALL_ALL & ~SMALL_BIT(E), SMALL_ALL, small_copy_state);
	cluster->loses_memberships = SMALL_BIT(D);
	ask(A, RAFT_REQUEST_FORCE, A, RAFT_NODE_VOTER, RAFT_OK);
	assert_no_commits(2000);
	small_crash(cluster, A);
	small_crash(cluster, B);
	cluster->loses_memberships = 0;
	assert_no_commits(5000);
	ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_OK);
	RUN_WHILE(small_primary(cluster) != C);
	assert_int_equal(membership_role(&cluster->nodes[C].disk.membership, B), RAFT_NODE_NONE);
	assert_int_equal(membership_role(&cluster->nodes[C].disk.membership, D), RAFT_NODE_REPLICA);
}

static void
test_copies_give_up_no_silent_node(void **state)
{
	cluster = small_create_stored("vvvll");
	small_crash(cluster, D);
	small_crash(cluster, E);
	small_partition(cluster, SMALL_BIT(D) | SMALL_BIT(E));
	for (int32_t id = D; id <= E; id++)
	{
		small_copy_state(cluster, id);
		small_start(cluster, id);
	}
	small_run(cluster, 5000);

	/* The voters get whatever the copies send, and D does not finish. */
	cluster->deaf_to[A] = cluster->deaf_to[B] = cluster->deaf_to[C] = 0;
	cluster->loses_memberships = SMALL_BIT(E);
	ask(D, RAFT_REQUEST_FORCE, D, RAFT_NODE_VOTER, RAFT_OK);
	small_run(cluster, 3000);
	assert_true(membership_is_given_up(&cluster->nodes[D].disk.membership));
	assert_true(small_commits(cluster, 200));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_restored_nodes_follow_the_newest),
		TEST(test_nodes_with_copied_data_follow_the_newest),
		TEST(test_original_follows_a_restored_node),
		TEST(test_restored_node_follows_an_original),
		TEST(test_restored_node_without_position_stops_a_force),
		TEST(test_followers_outlast_a_restart),
		TEST(test_second_force_leaves_a_silent_follower_out),
		TEST(test_copies_give_up_no_silent_node),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
