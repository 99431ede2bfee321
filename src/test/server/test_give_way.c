/*-------------------------------------------------------------------------
 *
 * test_give_way.c
 *		When a primary with a trouble gives way, and when it stays.
 *
 * If this broke, a workload would be chased from node to node, or a sick primary would stay beside healthy standbys.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>

#include <cmocka.h>

#include "port/clock.h"
#include "failover/health/give_way.h"

#define LIMIT_S		10

static GiveWayFacts facts;
static GiveWayMemory memory;

/* Node 0 leads three healthy nodes, and node 1 would succeed it. */
static int
set_up(void **state)
{
	memset(&facts, 0, sizeof(facts));
	facts.now_ns = 1000 * CLOCK_NS_PER_S;
	facts.limit_ns = LIMIT_S * CLOCK_NS_PER_S;
	facts.is_replaceable = facts.can_switch_over = true;
	facts.successor = 1;
	facts.node_count = 3;
	for (int id = 0; id < 5; id++)
	{
		NodeHealth	well = {RAFT_ANSWER_GIVEN, 0, RAFT_ROOM_ENOUGH, true};

		facts.nodes[id] = well;
	}
	give_way_begin(&memory, TROUBLE_NONE, facts.now_ns);
	return 0;
}

static void
suffer(HealthTrouble trouble)
{
	facts.trouble = facts.nascent = trouble;
	facts.nodes[0].severity = trouble == TROUBLE_NONE ? 0 : HEALTH_SEVERITY_SERVER;
}

/* Measures and decides once a second, and returns the last verdict. */
static GiveWayVerdict
pass(int seconds)
{
	GiveWayVerdict verdict = STAY_WELL;

	for (int i = 0; i < seconds; i++)
	{
		facts.measured_ns = facts.now_ns += CLOCK_NS_PER_S;
		verdict = give_way_decide(&memory, &facts);
	}
	return verdict;
}

static void
test_obstacles(void **state)
{
	assert_int_equal(pass(100), STAY_WELL);
	suffer(TROUBLE_DISK);
	assert_int_equal(pass(2), GIVE_WAY_AT_ONCE);
	facts.is_replaceable = false;
	assert_int_equal(pass(1), STAY_IRREPLACEABLE);
	facts.is_paused = true;
	assert_int_equal(pass(1), STAY_PAUSED);
	facts.limit_ns = 0;
	assert_int_equal(pass(1), STAY_DISABLED);
}

static void
test_only_a_lesser_trouble_is_better(void **state)
{
	suffer(TROUBLE_DISK);
	facts.nodes[0].severity = facts.nodes[2].severity = 2;
	for (uint32 severity = 0; severity <= 3; severity++)
	{
		facts.nodes[1].severity = severity;
		assert_int_equal(pass(100), severity < 2 ? GIVE_WAY_AT_ONCE : STAY_NO_BETTER);
	}

	/* The better node is not yet the one that would be asked. */
	facts.nodes[2].severity = 0;
	assert_int_equal(pass(100), STAY_UNREADY);
	facts.successor = 2;
	assert_int_equal(pass(1), GIVE_WAY_AT_ONCE);
}

static void
test_unknown_is_not_better(void **state)
{
	facts.nodes[2].confirms = false;
	suffer(TROUBLE_SESSIONS);
	facts.nodes[1].answer = RAFT_ANSWER_PENDING;
	assert_int_equal(pass(100), STAY_UNREADY);

	/* During an upgrade, the primary gives way as it used to, and no more. */
	facts.nodes[1].answer = RAFT_ANSWER_NEVER;
	assert_int_equal(pass(2), GIVE_WAY_AT_ONCE);
	suffer(TROUBLE_TARGET);
	assert_int_equal(pass(100), STAY_NO_BETTER);
}

static void
test_trouble_is_measured_after_the_answer(void **state)
{
	suffer(TROUBLE_TARGET);
	assert_int_equal(pass(1), STAY_UNREADY);
	facts.now_ns += 100 * CLOCK_NS_PER_S;
	assert_int_equal(give_way_decide(&memory, &facts), STAY_UNREADY);
	assert_int_equal(pass(1), GIVE_WAY_AT_ONCE);
}

static void
test_successor_needs_room(void **state)
{
	suffer(TROUBLE_ROOM);
	facts.nodes[2].room = RAFT_ROOM_NONE;
	for (int room = RAFT_ROOM_UNTOLD; room <= RAFT_ROOM_NONE; room++)
	{
		facts.nodes[1].room = (RaftRoom) room;
		assert_int_equal(pass(100),
						 room == RAFT_ROOM_ENOUGH || room == RAFT_ROOM_LOW ? GIVE_WAY_AT_ONCE : STAY_NO_BETTER);
	}
	suffer(TROUBLE_DISK);
	assert_int_equal(pass(100), STAY_NO_BETTER);
}

static void
test_primary_that_commits_makes_a_switchover(void **state)
{
	suffer(TROUBLE_DISK);
	facts.still_commits = facts.is_successor_ready = true;
	assert_int_equal(pass(100), GIVE_WAY_BY_SWITCHOVER);
	facts.still_commits = facts.is_successor_ready = false;
	assert_int_equal(pass(1), GIVE_WAY_AT_ONCE);
}

static void
test_without_a_switchover_the_successor_has_to_be_ready(void **state)
{
	suffer(TROUBLE_DISK);
	facts.still_commits = true;
	facts.can_switch_over = false;
	assert_int_equal(pass(100), STAY_UNREADY);
	facts.is_successor_ready = true;
	assert_int_equal(pass(1), GIVE_WAY_AT_ONCE);
}

static void
test_switchover_lasts_while_its_successor_is_better(void **state)
{
	suffer(TROUBLE_DISK);
	facts.still_commits = true;
	facts.nodes[2].answer = RAFT_ANSWER_PENDING;
	assert_true(give_way_goes_on(&memory, pass(2), 1));
	facts.successor = 2;
	assert_true(give_way_goes_on(&memory, pass(1), 1));
	assert_false(give_way_goes_on(&memory, pass(1), 2));
	facts.is_paused = true;
	assert_false(give_way_goes_on(&memory, pass(1), 1));
	facts.is_paused = false;
	suffer(TROUBLE_NONE);
	assert_false(give_way_goes_on(&memory, pass(1), 1));
}

static void
test_exhausted_server_stays(void **state)
{
	suffer(TROUBLE_EXHAUSTED);
	assert_int_equal(pass(100), STAY_WORKLOAD);
}

static void
test_trouble_that_follows_stays(void **state)
{
	give_way_begin(&memory, TROUBLE_SESSIONS, facts.now_ns);
	assert_int_equal(pass(3 * LIMIT_S - 1), STAY_WELL);
	suffer(TROUBLE_SESSIONS);
	assert_int_equal(pass(30 * LIMIT_S), STAY_WORKLOAD);

	/* Also if it comes and goes. */
	suffer(TROUBLE_NONE);
	(void) pass(30 * LIMIT_S - 1);
	suffer(TROUBLE_SESSIONS);
	assert_int_equal(pass(2), STAY_WORKLOAD);

	suffer(TROUBLE_NONE);
	(void) pass(30 * LIMIT_S);
	suffer(TROUBLE_SESSIONS);
	assert_int_equal(pass(2), GIVE_WAY_AT_ONCE);
}

static void
test_workload_is_not_blamed_for_ever(void **state)
{
	give_way_begin(&memory, TROUBLE_SESSIONS, facts.now_ns);
	suffer(TROUBLE_SESSIONS);
	assert_int_equal(pass(30 * LIMIT_S), STAY_WORKLOAD);
	facts.still_commits = true;
	assert_int_equal(pass(10000), STAY_WORKLOAD);
	facts.still_commits = false;
	assert_int_equal(pass(1), GIVE_WAY_AT_ONCE);

	give_way_begin(&memory, TROUBLE_ROOM, facts.now_ns);
	suffer(TROUBLE_ROOM);
	assert_int_equal(pass(10000), STAY_WORKLOAD);
}

static void
test_switchover_hands_over_what_the_standbys_lack(void **state)
{
	suffer(TROUBLE_DISK);
	facts.still_commits = facts.lacks_commits = facts.lacks_old_commits = true;
	assert_int_equal(pass(2), GIVE_WAY_BY_SWITCHOVER);
}

static void
test_resignation_gives_up_only_the_last_commits(void **state)
{
	for (int i = 0; i < 3; i++)
	{
		(void) set_up(state);
		(void) pass(100);
		suffer(i == 0 ? TROUBLE_STOPPING : TROUBLE_DISK);
		facts.still_commits = i == 1;
		facts.can_switch_over = !facts.still_commits;
		facts.lacks_commits = facts.is_successor_ready = facts.is_paused = true;
		assert_int_equal(pass(100), STAY_PAUSED);
		facts.is_paused = false;
		assert_int_equal(pass(LIMIT_S), STAY_AHEAD);
		assert_int_equal(pass(1), GIVE_WAY_AT_ONCE);
		facts.lacks_old_commits = true;
		assert_int_equal(pass(10000), STAY_AHEAD);
	}
}

/* The WAL grows by one byte in each tenth of a second, and then stands still. */
static void
test_commits_age_only_while_wal_is_written(void **state)
{
	assert_int_equal(give_way_old_commits(&memory, 100, facts.now_ns), 100);
	for (uint64 tenths = 101; tenths < 1000; tenths++)
	{
		uint64		end = Min(tenths, 201);

		facts.now_ns += CLOCK_NS_PER_S / 10;
		assert_in_range(give_way_old_commits(&memory, end, facts.now_ns), Max(end - 30, 100), Max(end - 10, 100));
	}
}

static void
test_dead_volume_is_left_again(void **state)
{
	give_way_begin(&memory, TROUBLE_DISK, facts.now_ns);
	suffer(TROUBLE_DISK);
	facts.still_commits = true;
	assert_int_equal(pass(100), STAY_WORKLOAD);
	facts.write_hangs = true;
	assert_int_equal(pass(1), GIVE_WAY_BY_SWITCHOVER);
	facts.write_hangs = facts.still_commits = false;
	assert_int_equal(pass(1), GIVE_WAY_AT_ONCE);
}

static void
test_later_or_other_trouble_has_not_followed(void **state)
{
	give_way_begin(&memory, TROUBLE_SESSIONS, facts.now_ns);
	suffer(TROUBLE_DISK);
	assert_int_equal(pass(2), GIVE_WAY_AT_ONCE);
	suffer(TROUBLE_NONE);
	(void) pass(3 * LIMIT_S - 2);
	suffer(TROUBLE_SESSIONS);
	assert_int_equal(pass(2), GIVE_WAY_AT_ONCE);
}

static void
test_good_service_ends_the_suspicion(void **state)
{
	facts.serves_well = true;
	for (int served = LIMIT_S - 1; served <= LIMIT_S; served++)
	{
		give_way_begin(&memory, TROUBLE_LOG, facts.now_ns);
		suffer(TROUBLE_NONE);
		(void) pass(served);
		suffer(TROUBLE_LOG);
		assert_int_equal(pass(2), served < LIMIT_S ? STAY_WORKLOAD : GIVE_WAY_AT_ONCE);
	}
	give_way_begin(&memory, TROUBLE_ROOM, facts.now_ns);
	suffer(TROUBLE_NONE);
	(void) pass(2 * LIMIT_S);
	suffer(TROUBLE_ROOM);
	assert_int_equal(pass(2), STAY_WORKLOAD);
}

static void
test_time_of_the_promotion_does_not_count(void **state)
{
	give_way_begin(&memory, TROUBLE_LOG, facts.now_ns);
	facts.is_opening = true;
	(void) pass(1000);
	facts.is_opening = false;
	(void) pass(3 * LIMIT_S - 1);
	suffer(TROUBLE_LOG);
	assert_int_equal(pass(2), STAY_WORKLOAD);
}

static void
test_stopping_server_compares_nothing(void **state)
{
	give_way_begin(&memory, TROUBLE_STOPPING, facts.now_ns);
	facts.nodes[1].severity = facts.nodes[2].severity = HEALTH_SEVERITY_SERVER;
	suffer(TROUBLE_STOPPING);
	assert_int_equal(pass(1), GIVE_WAY_AT_ONCE);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_obstacles, set_up),
		cmocka_unit_test_setup(test_only_a_lesser_trouble_is_better, set_up),
		cmocka_unit_test_setup(test_unknown_is_not_better, set_up),
		cmocka_unit_test_setup(test_trouble_is_measured_after_the_answer, set_up),
		cmocka_unit_test_setup(test_successor_needs_room, set_up),
		cmocka_unit_test_setup(test_primary_that_commits_makes_a_switchover, set_up),
		cmocka_unit_test_setup(test_without_a_switchover_the_successor_has_to_be_ready, set_up),
		cmocka_unit_test_setup(test_switchover_lasts_while_its_successor_is_better, set_up),
		cmocka_unit_test_setup(test_exhausted_server_stays, set_up),
		cmocka_unit_test_setup(test_trouble_that_follows_stays, set_up),
		cmocka_unit_test_setup(test_workload_is_not_blamed_for_ever, set_up),
		cmocka_unit_test_setup(test_switchover_hands_over_what_the_standbys_lack, set_up),
		cmocka_unit_test_setup(test_resignation_gives_up_only_the_last_commits, set_up),
		cmocka_unit_test_setup(test_commits_age_only_while_wal_is_written, set_up),
		cmocka_unit_test_setup(test_dead_volume_is_left_again, set_up),
		cmocka_unit_test_setup(test_later_or_other_trouble_has_not_followed, set_up),
		cmocka_unit_test_setup(test_good_service_ends_the_suspicion, set_up),
		cmocka_unit_test_setup(test_time_of_the_promotion_does_not_count, set_up),
		cmocka_unit_test_setup(test_stopping_server_compares_nothing, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
