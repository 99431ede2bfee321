/*-------------------------------------------------------------------------
 *
 * test_replay_rules.c
 *		Unit tests of the measurement of replay, and of the decisions that limit its lag.
 *
 * If this broke, a failover would take longer than pg_leader.max_replay_lag allows, or queries
 * would be canceled and commits delayed for nothing.
 *
 * A model of a primary and its standbys runs from one heartbeat to the next.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "clock.h"
#include "failover/replay/replay_lag.h"

#define MB			1000003.0	/* not a multiple of a page */
#define SEGMENT		(16 * 1024 * 1024)

/* Node 0 is the primary. */
#define NODES		5

static ReplayPlan plan;
static ReplayFacts facts;
static RaftPeerView views[NODES];
static uint64 written;
static double load;

static struct
{
	ReplayMeter meter;
	uint64		replayed;
	double		speed;
	ReplayState obstacle;		/* REPLAY_HELD, REPLAY_PAUSED or none */
	bool		is_silent;
	int			canceled;
}			standbys[NODES];

static int
setup(void **state)
{
	memset(&plan, 0, sizeof(plan));
	memset(standbys, 0, sizeof(standbys));
	facts.now_ns = CLOCK_NS_PER_S;
	facts.heartbeat_ns = 100 * CLOCK_NS_PER_MS;
	facts.limit = 1;
	facts.needed = 3;
	facts.node_count = NODES;
	facts.views = views;
	written = 0;
	load = 10 * MB;
	for (int id = 1; id < NODES; id++)
	{
		standbys[id].speed = 20 * MB;
		views[id].node_role = RAFT_NODE_VOTER;
		views[id].data_state = RAFT_DATA_STANDBY;
		views[id].priority = 100;
	}
	return 0;
}

static void
set_speed(double speed)
{
	for (int id = 1; id < NODES; id++)
		standbys[id].speed = speed;
}

static void
replay(int id, double seconds)
{
	ReplayReport look = {.state = standbys[id].obstacle};

	if (look.state == REPLAY_UNTOLD)
	{
		standbys[id].replayed = Min(written, standbys[id].replayed + (uint64) (standbys[id].speed * seconds));
		look.state = replay_meter_is_behind(&standbys[id].meter, standbys[id].replayed) ? REPLAY_BEHIND : REPLAY_KEEPING_UP;
	}
	look.replayed = standbys[id].replayed;
	look.backlog = written - look.replayed;
	replay_meter_add(&standbys[id].meter, &look, SEGMENT, facts.now_ns);
	if (plan.cancels[id] && look.state == REPLAY_HELD)
	{
		standbys[id].obstacle = REPLAY_UNTOLD;
		standbys[id].canceled++;
	}
	if (!standbys[id].is_silent)
		replay_plan_hear(&plan, id, look, facts.now_ns);
}

/* As the core does: by priority, then by backlog. */
static void
rank(int id)
{
	views[id].rank = 0;
	for (int other = 1; other < NODES; other++)
	{
		if (views[other].priority != views[id].priority)
			views[id].rank += views[other].priority > views[id].priority;
		else if (standbys[other].replayed != standbys[id].replayed)
			views[id].rank += standbys[other].replayed > standbys[id].replayed;
		else
			views[id].rank += other < id;
	}
}

static double
true_lag(int id)
{
	return (written - standbys[id].replayed) / standbys[id].speed;
}

/* Returns the greatest lag of node 1 in that time. */
static double
run(double seconds)
{
	double		step = (double) facts.heartbeat_ns / CLOCK_NS_PER_S;
	double		greatest = 0;

	for (int turn = 0; turn < (int) (seconds / step + 0.5); turn++)
	{
		facts.now_ns += facts.heartbeat_ns;
		written += (uint64) ((plan.pace > 0 ? Min(load, plan.pace) : load) * step);
		for (int id = 1; id < NODES; id++)
			rank(id);
		for (int id = 1; id < NODES; id++)
			replay(id, step);
		replay_plan_decide(&plan, &facts);
		greatest = Max(greatest, true_lag(1));
	}
	return greatest;
}

static void
test_nothing_happens_while_replay_keeps_up(void **state)
{
	run(10);
	set_speed(1000);
	run(0.2);
	set_speed(100 * MB);
	run(1);
	assert_true(plan.pace == 0);
	assert_true(plan.forecast.has_successor && plan.forecast.lag == 0);
}

static void
test_estimate_without_a_limit(void **state)
{
	facts.limit = 0;
	standbys[2].speed = 5 * MB;
	standbys[3].speed = 1 * MB;
	run(20);
	assert_true(plan.pace == 0);
	assert_int_equal(plan.forecast.successor, 1);
	assert_int_equal(plan.forecast.slowest, 2);
	assert_float_equal(plan.forecast.lag, 20, 0.1);
	assert_true(plan.forecast.lagging_ns > 19 * CLOCK_NS_PER_S);

	/* As with commit_quorum off. */
	facts.needed = 1;
	run(0.1);
	assert_true(plan.forecast.lag == 0);
}

static void
test_estimate_needs_a_rate(void **state)
{
	facts.limit = 0;
	standbys[1].obstacle = standbys[2].obstacle = REPLAY_HELD;
	run(5);
	assert_true(plan.forecast.lag < 0);

	standbys[1].obstacle = REPLAY_UNTOLD;
	run(1);
	standbys[1].obstacle = REPLAY_HELD;
	run(5);
	assert_float_equal(plan.forecast.lag, true_lag(1), 0.1);
	assert_int_equal(standbys[1].canceled + standbys[2].canceled, 0);
}

static void
test_segment_switch_is_no_rate(void **state)
{
	load = 1000;
	set_speed(1000 * MB);
	run(1);
	written = SEGMENT;
	run(1);
	assert_true(plan.forecast.rate == 0);
}

static void
test_pace_settles_at_the_rate_of_replay(void **state)
{
	for (int heartbeat_ms = 50; heartbeat_ms <= 200; heartbeat_ms *= 2)
	{
		for (int excess = 2; excess <= 32; excess *= 4)
		{
			setup(state);
			facts.heartbeat_ns = heartbeat_ms * CLOCK_NS_PER_MS;
			set_speed(load / excess);
			run(60);
			for (int second = 0; second < 100; second++)
			{
				assert_true(run(1) < facts.limit);
				assert_float_equal(plan.pace * excess / load, 1, 0.05);
			}
		}
	}
}

static void
test_pace_follows_changes_and_ends(void **state)
{
	set_speed(5 * MB);
	assert_true(run(10) < facts.limit);
	load = 0;
	run(10);
	load = 100 * MB;
	assert_true(run(10) < facts.limit);

	set_speed(200 * MB);
	run(1);
	assert_true(plan.pace > load);
	run(60);
	assert_true(plan.pace == 0);
}

static void
test_spare_standby_is_left_alone(void **state)
{
	standbys[1].obstacle = REPLAY_HELD;
	run(30);
	assert_int_equal(standbys[1].canceled, 0);
	standbys[1].obstacle = REPLAY_UNTOLD;
	standbys[1].speed = MB;
	run(30);
	assert_true(plan.pace == 0);
}

static void
test_only_the_needed_standbys_cancel(void **state)
{
	for (int needed = 1; needed < NODES; needed++)
	{
		int			canceling = 0;

		setup(state);
		facts.needed = needed;
		for (int second = 0; second < 30; second += 3)
		{
			for (int id = 1; id < NODES; id++)
				standbys[id].obstacle = REPLAY_HELD;
			assert_true(run(3) < facts.limit);
		}
		for (int id = 1; id < NODES; id++)
			canceling += standbys[id].canceled > 0;
		assert_int_equal(canceling, needed);
		assert_true(plan.pace == 0);
	}
}

static void
test_preferred_successor_is_kept(void **state)
{
	views[1].priority = 200;
	standbys[1].speed = 5 * MB;
	assert_true(run(30) < facts.limit);
	assert_int_equal(plan.forecast.successor, 1);
	assert_int_equal(plan.forecast.pacer, 1);

	/* With priority 0, none has a rank. */
	for (int id = 1; id < NODES; id++)
		views[id].rank = RAFT_NO_RANK;
	replay_plan_decide(&plan, &facts);
	assert_int_equal(plan.forecast.successor, 2);
}

/* Node 2 is needed, and sets the pace. */
static void
pace_for_one(void **state)
{
	setup(state);
	facts.needed = NODES - 1;
	standbys[2].speed = 5 * MB;
	run(10);
	assert_int_equal(plan.forecast.pacer, 2);
}

static void
test_halted_standby_is_not_waited_for(void **state)
{
	pace_for_one(state);
	standbys[2].obstacle = REPLAY_PAUSED;
	run(0.1);
	assert_true(plan.pace == 0);
	assert_int_equal(plan.forecast.halts[2], HALT_PAUSED);

	pace_for_one(state);
	standbys[2].speed = 0;
	run(1.5);
	assert_true(plan.pace > 2 * MB);
	run(1);
	assert_true(plan.pace == 0 && plan.forecast.lag < 0);
	assert_int_equal(plan.forecast.halts[2], HALT_STUCK);
	assert_true(standbys[2].meter.is_stuck && !standbys[1].meter.is_stuck);

	pace_for_one(state);
	standbys[2].is_silent = true;
	run(2.5);
	assert_true(plan.pace == 0);

	pace_for_one(state);
	views[2].node_role = RAFT_NODE_REPLICA;
	run(0.1);
	assert_true(plan.pace == 0);
}

static void
test_incomplete_record_is_no_standstill(void **state)
{
	run(1);
	load = 0;
	set_speed(0);
	written = TYPEALIGN64(XLOG_BLCKSZ, written);
	run(10);
	assert_int_equal(plan.forecast.halts[1], HALT_NONE);
	assert_false(standbys[1].meter.is_stuck);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_nothing_happens_while_replay_keeps_up, setup),
		cmocka_unit_test_setup(test_estimate_without_a_limit, setup),
		cmocka_unit_test_setup(test_estimate_needs_a_rate, setup),
		cmocka_unit_test_setup(test_segment_switch_is_no_rate, setup),
		cmocka_unit_test_setup(test_pace_settles_at_the_rate_of_replay, setup),
		cmocka_unit_test_setup(test_pace_follows_changes_and_ends, setup),
		cmocka_unit_test_setup(test_spare_standby_is_left_alone, setup),
		cmocka_unit_test_setup(test_only_the_needed_standbys_cancel, setup),
		cmocka_unit_test_setup(test_preferred_successor_is_kept, setup),
		cmocka_unit_test_setup(test_halted_standby_is_not_waited_for, setup),
		cmocka_unit_test_setup(test_incomplete_record_is_no_standstill, setup),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
