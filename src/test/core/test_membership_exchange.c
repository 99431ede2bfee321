/*-------------------------------------------------------------------------
 *
 * test_membership_exchange.c
 *		How memberships travel, and which nodes they let count.
 *
 *-------------------------------------------------------------------------
 */
#include "membership_fixture.h"

/* ----------
 * How memberships travel
 * ----------
 */

/* Otherwise the witness would refuse the only voter that is left for ever. */
static void
test_membership_is_taken_from_anybody(void **state)
{
	cluster = small_create_stored("vvw");
	cluster->loses_memberships = SMALL_BIT(B);
	change(RAFT_REQUEST_ADD, D, RAFT_NODE_REPLICA);
	small_crash(cluster, A);
	cluster->loses_memberships = 0;
	RUN_WHILE(small_primary(cluster) != B);
	assert_roles(B, "wvwl");
}

static void
test_membership_brings_its_term_and_ends_a_candidacy(void **state)
{
	RaftMembership membership;
	RaftInput	input = {.type = RAFT_INPUT_MEMBERSHIP,.of.membership = &membership};

	cluster = small_create_stored("vvv");
	small_partition(cluster, SMALL_BIT(B));
	RUN_WHILE(VIEW(B).role != RAFT_PRE_CANDIDATE);
	membership = cluster->nodes[A].disk.membership;
	membership.stamp.version++;
	assert_int_equal(small_feed(cluster, B, &input), RAFT_OK);
	assert_int_equal(VIEW(B).role, RAFT_FOLLOWER);
	assert_int_equal(small_feed(cluster, B, &input), RAFT_DROPPED);

	membership.stamp.term += 3;
	assert_int_equal(small_feed(cluster, B, &input), RAFT_OK);
	assert_int_equal(cluster->nodes[B].disk.term, membership.stamp.term);

	/* A primary cannot enter it. */
	assert_int_equal(small_feed(cluster, A, &input), RAFT_DROPPED);
	assert_true(VIEW(A).must_stop);

	membership.stamp.term++;
	membership.cluster_id++;
	assert_int_equal(small_feed(cluster, B, &input), RAFT_DROPPED);
	membership.members[A].role = RAFT_NODE_WITNESS;
	assert_int_equal(small_feed(cluster, B, &input), RAFT_INVALID);
}

static void
test_votes_need_the_same_stamp(void **state)
{
	RaftStamp	stamp;

	cluster = small_create_stored("vvvl");
	small_partition(cluster, SMALL_BIT(B));
	small_run(cluster, 1000);
	stamp = VIEW(B).stamp;
	assert_int_equal(hand_over(RAFT_MESSAGE_VOTE, D, B, 9, &stamp)->refusal, RAFT_REFUSAL_MEMBERSHIP);
	stamp.version++;
	assert_int_equal(hand_over(RAFT_MESSAGE_VOTE, C, B, 9, &stamp)->refusal, RAFT_REFUSAL_MEMBERSHIP);
	stamp.version -= 2;
	assert_int_equal(hand_over(RAFT_MESSAGE_VOTE, C, B, 9, &stamp)->refusal, RAFT_REFUSAL_MEMBERSHIP);
	assert_int_not_equal(VIEW(B).term, 9);
	(void) hand_over(RAFT_MESSAGE_VOTE, C, B, 9, &VIEW(B).stamp);
	assert_int_equal(VIEW(B).vote, C);
}

static void
test_stale_data_node_is_never_elected(void **state)
{
	cluster = small_create_stored("vvw");
	small_crash(cluster, B);
	assert_no_commits(800);
	assert_true(small_commits(cluster, 500));
	assert_roles(A, "vww");

	small_crash(cluster, A);
	small_start(cluster, B);
	assert_no_commits(8000);
	assert_roles(B, "vww");
	assert_int_equal(VIEW(B).term, VIEW(A).term);

	small_start(cluster, A);
	RUN_WHILE(strcmp(small_roles(cluster, A), "vvw") != 0);
	assert_true(small_commits(cluster, 500));
}

/* What it has beyond the only voter was never committed. */
static void
test_witness_does_not_compare_positions(void **state)
{
	cluster = small_create_stored("vvw");
	cluster->cut_from[B] = SMALL_ALL;
	RUN_WHILE(VIEW(B).node_role != RAFT_NODE_WITNESS);
	small_crash(cluster, C);
	small_crash(cluster, A);
	cluster->nodes[B].wal.length = 0;
	while (cluster->nodes[B].wal.length <= cluster->nodes[A].wal.length)
		cluster->nodes[B].wal.records[cluster->nodes[B].wal.length++] = (uint8_t) VIEW(A).term;
	small_start(cluster, A);
	RUN_WHILE(small_primary(cluster) != A);
}

/* Restarts a node with another database, as a major upgrade or its undoing does. */
static void
change_database(int32_t id, uint64_t database)
{
	small_crash(cluster, id);
	cluster->nodes[id].config.database = database;
	small_start(cluster, id);
}

/* The one voter of the old version has a majority with both witnesses, and is asked to resume. */
static void
test_witnesses_elect_the_database_of_most_voters(void **state)
{
	cluster = small_create_stored("vvvww");
	change(RAFT_REQUEST_PAUSE, 0, RAFT_NODE_NONE);
	cluster->is_not_promoted = SMALL_BIT(A);
	change_database(A, 7);
	change_database(B, 7);
	RUN_WHILE(VIEW(A).role != RAFT_LEADER);
	small_crash(cluster, A);
	small_run(cluster, 3000);
	ask(C, RAFT_REQUEST_RESUME, 0, RAFT_NODE_NONE, RAFT_BUSY);
	small_run(cluster, 5000);
	assert_int_not_equal(VIEW(C).role, RAFT_LEADER);

	change_database(B, 1);
	ask(C, RAFT_REQUEST_RESUME, 0, RAFT_NODE_NONE, RAFT_BUSY);
	RUN_WHILE(small_primary(cluster) == RAFT_NO_NODE);
}

static void
test_removed_node_is_told_and_stays_out(void **state)
{
	uint64_t	term;

	cluster = small_create_stored("vvvv");
	small_crash(cluster, D);
	change(RAFT_REQUEST_ALTER, D, RAFT_NODE_NONE);
	term = VIEW(A).term;
	small_run(cluster, 3000);
	small_start(cluster, D);
	small_run(cluster, 5000);
	assert_roles(D, "vvv-");
	assert_int_equal(VIEW(D).leader_id, RAFT_NO_NODE);
	assert_int_equal(VIEW(A).term, term);

	change(RAFT_REQUEST_ADD, D, RAFT_NODE_VOTER);
	RUN_WHILE(VIEW(D).node_role != RAFT_NODE_VOTER);
}

static void
test_setting_is_stored_without_a_gap(void **state)
{
	cluster = small_create(3, 0);
	ask(A, RAFT_REQUEST_ADD, D, RAFT_NODE_VOTER, RAFT_REFUSED);
	small_crash(cluster, C);
	change(RAFT_REQUEST_STORE, A, RAFT_NODE_VOTER);
	assert_true(small_commits(cluster, 110));
	small_start(cluster, C);
	RUN_WHILE(VIEW(C).stamp.version != 1);
	assert_int_equal(VIEW(C).node_role, RAFT_NODE_VOTER);
	small_crash(cluster, A);
	assert_true(small_commits(cluster, 3000));
}

/* ----------
 * Who counts
 * ----------
 */

static void
test_only_voters_count_for_commits(void **state)
{
	cluster = small_create_stored("vvvl");
	change(RAFT_REQUEST_ALTER, C, RAFT_NODE_WITNESS);
	cluster->cut_from[B] = SMALL_ALL;
	assert_no_commits(800);
}

static void
test_replicas_give_neither_lease_nor_vote(void **state)
{
	cluster = small_create_stored("vvvll");
	small_partition(cluster, SMALL_BIT(B) | SMALL_BIT(C));
	small_crash(cluster, C);
	small_run(cluster, 1000);
	assert_int_equal(small_primary(cluster), RAFT_NO_NODE);
	small_start(cluster, A);
	assert_no_commits(5000);
	assert_int_not_equal(VIEW(A).role, RAFT_LEADER);
}

static void
test_new_leader_settles_its_stamp_before_it_commits(void **state)
{
	cluster = small_create_stored("vvv");
	small_crash(cluster, A);
	RUN_WHILE(VIEW(B).role != RAFT_LEADER);
	assert_int_equal(cluster->nodes[B].disk.membership.stamp.term, VIEW(B).term);
	assert_int_equal(cluster->nodes[B].rule.quorum_count, 0);

	/* Nor does it count that C has the stamp, unless C says so in this term. */
	(void) hand_over(RAFT_MESSAGE_HEARTBEAT_ACK, C, B, VIEW(B).term, &VIEW(C).stamp);
	(void) hand_over(RAFT_MESSAGE_PROBE, C, B, VIEW(B).term + 1, &VIEW(B).stamp);
	assert_int_equal(VIEW(B).change, RAFT_CHANGE_SETTLES);
	assert_true(small_commits(cluster, 200));
	assert_int_equal(VIEW(C).stamp.term, VIEW(B).term);
}

static void
test_new_incarnation_begins_as_a_replica(void **state)
{
	uint64_t	former;

	cluster = small_create_stored("vvv");
	former = VIEW(C).incarnation;
	small_crash(cluster, C);
	small_lose_state(cluster, C);
	small_start(cluster, C);
	cluster->cut_from[C] = SMALL_ALL;
	RUN_WHILE(VIEW(C).node_role != RAFT_NODE_REPLICA);
	assert_int_not_equal(VIEW(C).incarnation, former);
	small_run(cluster, 3000);
	assert_roles(A, "vvl");
	small_heal(cluster);
	RUN_WHILE(VIEW(C).node_role != RAFT_NODE_VOTER);
}

static void
test_new_incarnation_does_not_count_for_the_former(void **state)
{
	RaftReport	report = {C, 1, 1000, 0};

	cluster = small_create_stored("vvv");
	small_crash(cluster, B);
	small_crash(cluster, C);
	small_lose_state(cluster, C);
	small_start(cluster, C);
	small_run(cluster, 4000);
	assert_int_equal(VIEW(C).standing, RAFT_MEMBER);
	assert_int_equal(small_primary(cluster), RAFT_NO_NODE);
	report.incarnation = VIEW(C).incarnation;
	assert_int_equal(raft_committed_lsn(&report, 1, &cluster->nodes[A].rule, 1, 1000), 0);

	small_start(cluster, A);
	small_run(cluster, 5000);
	assert_int_equal(VIEW(A).term, VIEW(B).term);
}

/* It has a setting, but must not recover by asking the others. */
static void
test_only_voter_that_lost_its_state_does_not_lead(void **state)
{
	cluster = small_create(3, 0);
	change(RAFT_REQUEST_STORE, A, RAFT_NODE_VOTER);
	change(RAFT_REQUEST_ALTER, B, RAFT_NODE_WITNESS);
	change(RAFT_REQUEST_ALTER, C, RAFT_NODE_WITNESS);
	small_crash(cluster, A);
	small_lose_state(cluster, A);
	cluster->nodes[A].wal.length = 1;
	cluster->loses_memberships = SMALL_BIT(A);
	small_start(cluster, A);
	small_run(cluster, 65000);
	assert_int_equal(VIEW(A).standing, RAFT_AMNESIAC);
	small_heal(cluster);
	assert_no_commits(5000);
	assert_int_equal(VIEW(A).standing, RAFT_MEMBER);
	assert_int_equal(VIEW(A).node_role, RAFT_NODE_NONE);
}

static void
test_restored_snapshot_is_a_new_incarnation(void **state)
{
	RaftDurable snapshot;

	cluster = small_create_stored("vvv");
	snapshot = cluster->nodes[C].disk;
	change(RAFT_REQUEST_ADD, D, RAFT_NODE_REPLICA);
	change(RAFT_REQUEST_ALTER, D, RAFT_NODE_NONE);
	small_run(cluster, 500);
	cluster->nodes[C].disk = snapshot;
	small_start(cluster, C);
	RUN_WHILE(VIEW(C).incarnation == snapshot.incarnation || VIEW(C).node_role != RAFT_NODE_VOTER);
}

/* ----------
 * What a node refuses
 * ----------
 */

/* A term is a timeline, so a node that entered such a term could never be promoted. */
static void
test_membership_of_a_term_beyond_the_limit_is_dropped(void **state)
{
	RaftMembership membership;
	RaftInput	input = {.type = RAFT_INPUT_MEMBERSHIP,.of.membership = &membership};

	cluster = small_create_stored("vvv");
	membership = cluster->nodes[A].disk.membership;
	membership.stamp.term = RAFT_TIMELINE_LIMIT;
	assert_int_equal(small_feed(cluster, B, &input), RAFT_DROPPED);
	assert_int_equal(cluster->nodes[B].disk.term, VIEW(A).term);
	membership.stamp.term = VIEW(A).term + 1;
	assert_int_equal(small_feed(cluster, B, &input), RAFT_OK);
}

static void
test_entry_beyond_the_count_is_invalid(void **state)
{
	RaftMembership membership;
	RaftInput	input = {.type = RAFT_INPUT_MEMBERSHIP,.of.membership = &membership};

	cluster = small_create_stored("vvv");
	membership = cluster->nodes[A].disk.membership;
	membership.stamp.version++;
	membership.members[D].address = 50;
	assert_int_equal(small_feed(cluster, B, &input), RAFT_INVALID);
	membership.members[D].address = 0;
	membership.members[D].incarnation = 50;
	assert_int_equal(small_feed(cluster, B, &input), RAFT_INVALID);
	membership.members[D].incarnation = 0;
	assert_int_equal(small_feed(cluster, B, &input), RAFT_OK);
}

/* Starts node B from that record. */
static RaftResult
start_from(const RaftDurable *record)
{
	return raft_init(cluster->nodes[B].raft, &cluster->nodes[B].config, record, true, cluster->now_ns, 1);
}

static void
test_record_must_fit_its_membership(void **state)
{
	RaftDurable record;

	cluster = small_create_stored("vvv");
	record = cluster->nodes[B].disk;
	record.membership.stamp.term = record.term + 1;
	assert_int_equal(start_from(&record), RAFT_INVALID);
	record = cluster->nodes[B].disk;
	record.membership.min_copies = 4;
	assert_int_equal(start_from(&record), RAFT_INVALID);
	record = cluster->nodes[B].disk;
	record.standing = RAFT_NEW;
	assert_int_equal(start_from(&record), RAFT_INVALID);
	assert_int_equal(start_from(&cluster->nodes[B].disk), RAFT_OK);
}

/* Otherwise a removed node could drive the members into its term. */
static void
test_removed_node_brings_no_term(void **state)
{
	uint64_t	term;

	cluster = small_create_stored("vvvv");
	change(RAFT_REQUEST_ALTER, D, RAFT_NODE_NONE);
	small_run(cluster, 500);
	term = VIEW(B).term;
	(void) hand_over(RAFT_MESSAGE_HEARTBEAT, D, B, term + 1, &VIEW(B).stamp);
	assert_int_equal(VIEW(B).term, term);
	assert_int_equal(VIEW(B).leader_id, A);
	(void) hand_over(RAFT_MESSAGE_HEARTBEAT, C, B, term + 1, &VIEW(B).stamp);
	assert_int_equal(VIEW(B).term, term + 1);
}

/* During a rewind or a clone, the data is neither the old copy nor the new one. */
static void
test_no_cluster_from_data_that_is_being_replaced(void **state)
{
	RaftRequest found = {.kind = RAFT_REQUEST_FOUND,.address = A + 1};
	RaftInput	mark = {.type = RAFT_INPUT_MARK_DATA};

	cluster = small_create(0, 0);
	small_start(cluster, A);
	assert_null(raft_objection(cluster->nodes[A].raft, &found));
	assert_int_equal(small_feed(cluster, A, &mark), RAFT_OK);
	ask(A, RAFT_REQUEST_FOUND, A, RAFT_NODE_VOTER, RAFT_REFUSED);
	assert_string_equal(raft_objection(cluster->nodes[A].raft, &found), "The data of this node is being replaced.");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_membership_is_taken_from_anybody),
		TEST(test_membership_brings_its_term_and_ends_a_candidacy),
		TEST(test_votes_need_the_same_stamp),
		TEST(test_stale_data_node_is_never_elected),
		TEST(test_witness_does_not_compare_positions),
		TEST(test_witnesses_elect_the_database_of_most_voters),
		TEST(test_removed_node_is_told_and_stays_out),
		TEST(test_setting_is_stored_without_a_gap),
		TEST(test_only_voters_count_for_commits),
		TEST(test_replicas_give_neither_lease_nor_vote),
		TEST(test_new_leader_settles_its_stamp_before_it_commits),
		TEST(test_new_incarnation_begins_as_a_replica),
		TEST(test_new_incarnation_does_not_count_for_the_former),
		TEST(test_only_voter_that_lost_its_state_does_not_lead),
		TEST(test_restored_snapshot_is_a_new_incarnation),
		TEST(test_membership_of_a_term_beyond_the_limit_is_dropped),
		TEST(test_entry_beyond_the_count_is_invalid),
		TEST(test_record_must_fit_its_membership),
		TEST(test_removed_node_brings_no_term),
		TEST(test_no_cluster_from_data_that_is_being_replaced),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
