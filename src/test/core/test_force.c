/*-------------------------------------------------------------------------
 *
 * test_force.c
 *		How a cluster is founded, and how a force gives one up.
 *
 *-------------------------------------------------------------------------
 */
#include "membership_fixture.h"

static void
test_birth_is_an_act(void **state)
{
	cluster = small_create(0, SMALL_BIT(B));
	small_start(cluster, A);
	small_start(cluster, B);
	assert_no_commits(65000);
	ask(B, RAFT_REQUEST_FOUND, B, RAFT_NODE_VOTER, RAFT_REFUSED);
	ask(A, RAFT_REQUEST_FOUND, A, RAFT_NODE_VOTER, RAFT_OK);
	assert_true(small_commits(cluster, 1000));
	ask(A, RAFT_REQUEST_FOUND, A, RAFT_NODE_VOTER, RAFT_REFUSED);
}

static void
test_force_keeps_the_former_cluster_out(void **state)
{
	uint64_t	term;

	cluster = small_create_stored("vvvvv");
	ask(A, RAFT_REQUEST_FORCE, A, RAFT_NODE_VOTER, RAFT_REFUSED);
	ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_REFUSED);
	cluster->cut_from[C] = SMALL_ALL;
	small_run(cluster, 300);
	small_crash(cluster, B);
	small_crash(cluster, D);
	small_crash(cluster, E);
	small_run(cluster, 5000);
	ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_REFUSED);

	term = VIEW(A).term;
	ask(A, RAFT_REQUEST_FORCE, A, RAFT_NODE_VOTER, RAFT_OK);
	RUN_WHILE(small_primary(cluster) != A);
	assert_true(small_commits(cluster, 3000));
	assert_true(VIEW(A).term > term + RAFT_FORGET_TIMELINE_JUMP);
	term = VIEW(C).term;
	small_heal(cluster);
	change(RAFT_REQUEST_ADD, C, RAFT_NODE_REPLICA);
	small_run(cluster, 3000);
	assert_int_equal(VIEW(C).term, term);

	small_lose_state(cluster, C);
	small_start(cluster, C);
	RUN_WHILE(VIEW(C).node_role != RAFT_NODE_REPLICA);
}

static void
test_force_needs_the_newest_data(void **state)
{
	cluster = small_create_stored("vvvvv");
	cluster->cut_from[C] = SMALL_ALL;
	small_run(cluster, 300);
	small_crash(cluster, A);
	small_crash(cluster, D);
	small_crash(cluster, E);
	small_run(cluster, 5000);
	ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_REFUSED);
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	assert_true(small_commits(cluster, 3000));
}

static void
test_force_needs_final_positions(void **state)
{
	cluster = small_create_stored("vvvll");
	small_crash(cluster, A);
	small_crash(cluster, B);
	small_crash(cluster, C);
	lose_position(E);
	small_run(cluster, 5000);
	assert_obstacle(D, RAFT_FORCE_UNKNOWN_DATA, E);

	small_crash(cluster, E);
	cluster->nodes[E].config.database++;
	small_start(cluster, E);
	small_run(cluster, 5000);
	assert_obstacle(D, RAFT_FORCE_OTHER_DATABASE, E);

	small_crash(cluster, E);
	small_run(cluster, 5000);
	assert_obstacle(D, RAFT_FORCE_FREE, RAFT_NO_NODE);
}

static void
test_force_is_refused_while_a_majority_could_elect(void **state)
{
	cluster = small_create_stored("vvwl");
	change(RAFT_REQUEST_PAUSE, A, RAFT_NODE_NONE);
	small_run(cluster, 200);
	small_crash(cluster, A);
	small_run(cluster, 5000);
	assert_obstacle(B, RAFT_FORCE_MAJORITY, RAFT_NO_NODE);
	assert_obstacle(D, RAFT_FORCE_MAJORITY, RAFT_NO_NODE);

	/* The same nodes run, but their only voter has no usable data. */
	small_crash(cluster, D);
	lose_position(B);
	small_run(cluster, 5000);
	assert_obstacle(B, RAFT_FORCE_FREE, RAFT_NO_NODE);
}

/* A is the only voter, and is lost.  With the witness C, it would be a majority. */
static void
lose_only_voter(void)
{
	cluster = small_create_stored("vvw");
	small_crash(cluster, B);
	RUN_WHILE(strcmp(small_roles(cluster, C), "vww") != 0);
	small_crash(cluster, A);
	small_start(cluster, B);
	small_run(cluster, 5000);
}

static void
test_survivors_never_elect_the_lost_server(void **state)
{
	lose_only_voter();
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	RUN_WHILE(small_primary(cluster) != B);
	assert_true(membership_is_given_up(&cluster->nodes[C].disk.membership));

	small_start(cluster, A);
	small_run(cluster, 5000);
	assert_int_equal(VIEW(A).role, RAFT_FOLLOWER);
	assert_int_equal(VIEW(A).node_role, RAFT_NODE_REPLICA);
}

static void
test_force_waits_for_survivors_across_a_restart(void **state)
{
	uint64_t	former;

	lose_only_voter();
	former = VIEW(B).cluster_id;
	cluster->loses_memberships = SMALL_BIT(C);
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	assert_no_commits(5000);
	small_crash(cluster, B);
	small_start(cluster, B);
	assert_no_commits(5000);
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	assert_int_equal(VIEW(B).cluster_id, former);
	assert_int_equal(VIEW(B).role, RAFT_FOLLOWER);

	cluster->loses_memberships = 0;
	RUN_WHILE(small_primary(cluster) != B);
	assert_int_not_equal(VIEW(B).cluster_id, former);
}

/* Only the primary hears of the force, as pipeline/former_cluster.c tells it. */
static void
test_given_up_primary_gets_no_successor(void **state)
{
	RaftMembership last;
	RaftInput	offer = {.type = RAFT_INPUT_MEMBERSHIP,.of.membership = &last};

	cluster = small_create_stored("vvvl");
	small_crash(cluster, D);
	last = cluster->nodes[A].disk.membership;
	last.members[A].role = last.members[B].role = last.members[C].role = RAFT_NODE_REPLICA;
	last.members[D].role = last.members[D].wanted = RAFT_NODE_VOTER;
	last.members[D].incarnation = MEMBERSHIP_FORCING_INCARNATION;
	last.stamp.author = D;
	last.stamp.version++;
	assert_int_equal(small_feed(cluster, A, &offer), RAFT_OK);
	small_crash(cluster, A);
	assert_no_commits(5000);
}

static void
test_only_one_of_two_forces_succeeds(void **state)
{
	cluster = small_create_stored("vll");
	cluster->is_not_promoted = SMALL_BIT(C);
	small_crash(cluster, A);
	small_run(cluster, 5000);
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_OK);
	small_run(cluster, 8000);
	assert_int_equal(VIEW(B).role, RAFT_FOLLOWER);
	assert_int_not_equal(VIEW(B).incarnation, MEMBERSHIP_FORCING_INCARNATION);
	assert_int_equal(VIEW(B).cluster_id, VIEW(A).cluster_id);
	assert_int_not_equal(VIEW(C).cluster_id, VIEW(A).cluster_id);
	assert_obstacle(B, RAFT_FORCE_REPLACED, C);

	/* If that one is lost too, the other can still be forced. */
	small_crash(cluster, C);
	small_run(cluster, 3001);
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	RUN_WHILE(small_primary(cluster) != B);
}

/* Leaves the replicas, which have the same data. */
static void
lose_voter_of(const char *roles)
{
	cluster = small_create_stored(roles);
	cluster->is_not_promoted = SMALL_ALL;
	small_crash(cluster, A);
	small_run(cluster, 5000);
}

/* Lets all forces end, and checks that just these nodes have left the cluster of A. */
static void
assert_forced(unsigned nodes)
{
	small_run(cluster, 8000);
	for (int32_t id = B; id < VIEW(A).node_count; id++)
	{
		assert_int_equal(VIEW(id).cluster_id != VIEW(A).cluster_id, (nodes & SMALL_BIT(id)) != 0);
		assert_int_not_equal(VIEW(id).incarnation, MEMBERSHIP_FORCING_INCARNATION);
	}
}

static void
test_later_force_is_refused_at_any_time(void **state)
{
	lose_voter_of("vll");
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	RUN_WHILE(!membership_is_given_up(&cluster->nodes[C].disk.membership));
	for (int ms = 0; ms < 10000; ms += 50)
	{
		ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_REFUSED);
		small_run(cluster, 50);
	}
	assert_obstacle(C, RAFT_FORCE_REPLACED, B);
}

static void
test_later_force_asks_the_silent_nodes(void **state)
{
	lose_voter_of("vll");
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	assert_forced(SMALL_BIT(B));
	small_partition(cluster, SMALL_BIT(C));
	small_run(cluster, 5000);
	ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_OK);
	small_run(cluster, 1000);
	small_heal(cluster);
	assert_forced(SMALL_BIT(B));
}

static void
test_interrupted_force_yields_to_a_finished_one(void **state)
{
	lose_voter_of("vll");
	cluster->loses_memberships = SMALL_ALL;
	ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_OK);
	small_crash(cluster, C);
	small_run(cluster, 5000);
	cluster->loses_memberships = 0;
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	small_start(cluster, C);
	assert_forced(SMALL_BIT(B));
}

static void
test_only_one_of_two_second_forces_succeeds(void **state)
{
	lose_voter_of("vlll");
	ask(D, RAFT_REQUEST_FORCE, D, RAFT_NODE_VOTER, RAFT_OK);
	assert_forced(SMALL_BIT(D));
	small_crash(cluster, D);
	small_run(cluster, 5000);
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_OK);
	assert_forced(SMALL_BIT(C) | SMALL_BIT(D));
}

/* C has missed the last change of the membership. */
static void
test_only_one_force_from_different_memberships_succeeds(void **state)
{
	cluster = small_create_stored("vll");
	cluster->loses_memberships = SMALL_BIT(C);
	change(RAFT_REQUEST_PAUSE, A, RAFT_NODE_NONE);
	small_run(cluster, 200);
	small_crash(cluster, A);
	small_run(cluster, 5000);
	assert_int_equal(VIEW(B).stamp.version, VIEW(C).stamp.version + 1);
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	ask(C, RAFT_REQUEST_FORCE, C, RAFT_NODE_VOTER, RAFT_OK);
	cluster->loses_memberships = 0;
	assert_forced(SMALL_BIT(C));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_birth_is_an_act),
		TEST(test_force_keeps_the_former_cluster_out),
		TEST(test_force_needs_the_newest_data),
		TEST(test_force_needs_final_positions),
		TEST(test_force_is_refused_while_a_majority_could_elect),
		TEST(test_survivors_never_elect_the_lost_server),
		TEST(test_force_waits_for_survivors_across_a_restart),
		TEST(test_given_up_primary_gets_no_successor),
		TEST(test_only_one_of_two_forces_succeeds),
		TEST(test_later_force_is_refused_at_any_time),
		TEST(test_later_force_asks_the_silent_nodes),
		TEST(test_interrupted_force_yields_to_a_finished_one),
		TEST(test_only_one_of_two_second_forces_succeeds),
		TEST(test_only_one_force_from_different_memberships_succeeds),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
