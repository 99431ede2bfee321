/*-------------------------------------------------------------------------
 *
 * test_membership.c
 *		Membership changes, witnesses and pause, on small clusters of whole cores.
 *
 *-------------------------------------------------------------------------
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "small_cluster.h"

enum
{
	A, B, C, D, E
};

#define VIEW(id)			(cluster->nodes[id].view)
#define assert_roles(id, letters)	assert_string_equal(small_roles(cluster, id), letters)

/* One step after the other, as long as that holds, but for ten seconds at most. */
#define RUN_WHILE(condition) \
	do \
	{ \
		uint64_t	end_ns = cluster->now_ns + 10000 * SMALL_MS; \
		while ((condition) && cluster->now_ns < end_ns) \
			small_step(cluster); \
		assert_false(condition); \
	} while (0)

static SmallCluster *cluster;

static int
check_and_free(void **state)
{
	const char *broken = cluster->broken;

	small_free(cluster);
	if (broken != NULL)
		print_error("broken: %s\n", broken);
	return broken != NULL;
}

static void
change(RaftRequestKind kind, int32_t subject, RaftNodeRole role)
{
	assert_int_equal(small_change(cluster, kind, subject, role), RAFT_OUTCOME_DONE);
}

static void
ask(int32_t id, RaftRequestKind kind, int32_t subject, RaftNodeRole role, RaftResult expected)
{
	assert_int_equal(small_request(cluster, id, kind, subject, role), expected);
}

/* What was written before is committed first, if it can be. */
static void
assert_no_commits(uint64_t ms)
{
	small_run(cluster, 1);
	assert_false(small_commits(cluster, ms));
}

/* A message that the sender has made up; returns the last one that it brings about. */
static const RaftMessage *
hand_over(RaftMessageType type, int32_t from, int32_t to, uint64_t term, const RaftStamp *stamp)
{
	RaftInput	input = {.type = RAFT_INPUT_MESSAGE};
	RaftMessage *message = &input.of.message;

	message->type = type;
	message->from = from;
	message->to = to;
	message->from_session = cluster->nodes[from].config.session;
	message->to_session = cluster->nodes[to].config.session;
	message->term = message->subject_term = term;
	message->known_leader = RAFT_NO_NODE;
	message->standing = RAFT_MEMBER;
	message->data_state = RAFT_DATA_STANDBY;
	message->position.timeline = term;
	message->database = 1;
	message->cluster_id = VIEW(from).cluster_id;
	message->stamp = *stamp;
	message->incarnation = VIEW(from).incarnation;
	message->round = 1;
	cluster->delivered = cluster->sent;
	assert_int_equal(small_feed(cluster, to, &input), RAFT_OK);
	return &cluster->queue[(cluster->sent - 1) % SMALL_QUEUE];
}

static void
transfer(int32_t from, int32_t to)
{
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER,.of.successor = to};

	RUN_WHILE(VIEW(from).role == RAFT_LEADER && small_feed(cluster, from, &input) != RAFT_OK);
	RUN_WHILE(small_primary(cluster) != to);
}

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
 * Roles
 * ----------
 */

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

static void
test_min_copies_makes_a_pair(void **state)
{
	cluster = small_create_stored("vl");
	change(RAFT_REQUEST_ALTER, B, RAFT_NODE_VOTER);
	change(RAFT_REQUEST_MIN_COPIES, 2, RAFT_NODE_NONE);
	RUN_WHILE(VIEW(B).node_role != RAFT_NODE_VOTER);
	assert_true(small_commits(cluster, 200));
}

/* ----------
 * Birth, force and pause
 * ----------
 */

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
assert_obstacle(int32_t id, RaftForceObstacle expected, int32_t concerned)
{
	int32_t		node_id;

	assert_int_equal(raft_force_obstacle(cluster->nodes[id].raft, &node_id), expected);
	assert_int_equal(node_id, concerned);
	if (expected != RAFT_FORCE_FREE)
		ask(id, RAFT_REQUEST_FORCE, id, RAFT_NODE_VOTER, RAFT_REFUSED);
}

/* As while its server replays WAL after a start, or if its data is rejected. */
static void
lose_position(int32_t id)
{
	RaftInput	input = {.type = RAFT_INPUT_DATA,.of.data.state = RAFT_DATA_UNKNOWN};

	cluster->nodes[id].state = RAFT_DATA_UNKNOWN;
	assert_int_equal(small_feed(cluster, id, &input), RAFT_OK);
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

	/* If that one is lost too, the other can still be forced. */
	small_crash(cluster, C);
	ask(B, RAFT_REQUEST_FORCE, B, RAFT_NODE_VOTER, RAFT_OK);
	RUN_WHILE(small_primary(cluster) != B);
}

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
		cmocka_unit_test_teardown(test_membership_is_taken_from_anybody, check_and_free),
		cmocka_unit_test_teardown(test_membership_brings_its_term_and_ends_a_candidacy, check_and_free),
		cmocka_unit_test_teardown(test_votes_need_the_same_stamp, check_and_free),
		cmocka_unit_test_teardown(test_stale_data_node_is_never_elected, check_and_free),
		cmocka_unit_test_teardown(test_witness_does_not_compare_positions, check_and_free),
		cmocka_unit_test_teardown(test_removed_node_is_told_and_stays_out, check_and_free),
		cmocka_unit_test_teardown(test_setting_is_stored_without_a_gap, check_and_free),
		cmocka_unit_test_teardown(test_only_voters_count_for_commits, check_and_free),
		cmocka_unit_test_teardown(test_replicas_give_neither_lease_nor_vote, check_and_free),
		cmocka_unit_test_teardown(test_new_leader_settles_its_stamp_before_it_commits, check_and_free),
		cmocka_unit_test_teardown(test_new_incarnation_begins_as_a_replica, check_and_free),
		cmocka_unit_test_teardown(test_new_incarnation_does_not_count_for_the_former, check_and_free),
		cmocka_unit_test_teardown(test_only_voter_that_lost_its_state_does_not_lead, check_and_free),
		cmocka_unit_test_teardown(test_restored_snapshot_is_a_new_incarnation, check_and_free),
		cmocka_unit_test_teardown(test_change_counts_by_both_memberships_until_it_is_settled, check_and_free),
		cmocka_unit_test_teardown(test_change_waits_for_the_wal, check_and_free),
		cmocka_unit_test_teardown(test_change_waits_for_the_promises, check_and_free),
		cmocka_unit_test_teardown(test_change_waits_for_the_promotion, check_and_free),
		cmocka_unit_test_teardown(test_one_node_begins_to_count_at_a_time, check_and_free),
		cmocka_unit_test_teardown(test_every_original_node_is_replaced, check_and_free),
		cmocka_unit_test_teardown(test_two_sites_and_a_witness_lose_the_site_of_the_primary, check_and_free),
		cmocka_unit_test_teardown(test_cluster_without_witnesses_never_keeps_fewer_copies, check_and_free),
		cmocka_unit_test_teardown(test_predecessor_is_not_waited_for_again, check_and_free),
		cmocka_unit_test_teardown(test_predecessor_that_has_resigned_is_not_waited_for, check_and_free),
		cmocka_unit_test_teardown(test_lost_site_is_not_waited_for_again, check_and_free),
		cmocka_unit_test_teardown(test_voter_has_time_to_answer_a_new_leader, check_and_free),
		cmocka_unit_test_teardown(test_min_copies_makes_commits_wait, check_and_free),
		cmocka_unit_test_teardown(test_min_copies_makes_a_pair, check_and_free),
		cmocka_unit_test_teardown(test_birth_is_an_act, check_and_free),
		cmocka_unit_test_teardown(test_force_keeps_the_former_cluster_out, check_and_free),
		cmocka_unit_test_teardown(test_force_needs_the_newest_data, check_and_free),
		cmocka_unit_test_teardown(test_force_needs_final_positions, check_and_free),
		cmocka_unit_test_teardown(test_force_is_refused_while_a_majority_could_elect, check_and_free),
		cmocka_unit_test_teardown(test_survivors_never_elect_the_lost_server, check_and_free),
		cmocka_unit_test_teardown(test_force_waits_for_survivors_across_a_restart, check_and_free),
		cmocka_unit_test_teardown(test_given_up_primary_gets_no_successor, check_and_free),
		cmocka_unit_test_teardown(test_only_one_of_two_forces_succeeds, check_and_free),
		cmocka_unit_test_teardown(test_restored_nodes_follow_the_newest, check_and_free),
		cmocka_unit_test_teardown(test_nodes_with_copied_data_follow_the_newest, check_and_free),
		cmocka_unit_test_teardown(test_original_follows_a_restored_node, check_and_free),
		cmocka_unit_test_teardown(test_restored_node_follows_an_original, check_and_free),
		cmocka_unit_test_teardown(test_restored_node_without_position_stops_a_force, check_and_free),
		cmocka_unit_test_teardown(test_followers_outlast_a_restart, check_and_free),
		cmocka_unit_test_teardown(test_second_force_leaves_a_silent_follower_out, check_and_free),
		cmocka_unit_test_teardown(test_copies_give_up_no_silent_node, check_and_free),
		cmocka_unit_test_teardown(test_only_the_last_leader_returns_during_a_pause, check_and_free),
		cmocka_unit_test_teardown(test_resume_without_a_leader, check_and_free),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
