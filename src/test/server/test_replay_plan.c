/*-------------------------------------------------------------------------
 *
 * test_replay_plan.c
 *		Unit tests of the measurement of receipt and replay, and of the decisions that limit their lag.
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

#include "port/clock.h"
#include "failover/replay/replay_plan.h"

#define MB			1000003.0	/* not a multiple of a page */
#define SEGMENT		(16 * 1024 * 1024)
#define AMPLE		(10000 * MB)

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
	uint64		received;
	double		link;			/* its rate */
	double		flush_time;		/* in seconds */
	uint64		flushing;		/* up to where the present flush goes */
	uint64		flush_end_ns;
	uint64		arrived;
	uint64		sync_ns;		/* that it reports */
	uint64		replayed;
	double		speed;			/* of replay */
	ReplayState obstacle;		/* REPLAY_BLOCKED, REPLAY_PAUSED or none */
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
	facts.segment_size = SEGMENT;
	written = 0;
	load = 10 * MB;
	for (int id = 1; id < NODES; id++)
	{
		standbys[id].link = AMPLE;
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

/* A flush covers what had arrived when it began. */
static void
receive(int id, double seconds)
{
	standbys[id].arrived = Min(written, standbys[id].arrived + (uint64) (standbys[id].link * seconds));
	if (facts.now_ns < standbys[id].flush_end_ns)
		return;
	standbys[id].received = standbys[id].flush_time > 0 ? standbys[id].flushing : standbys[id].arrived;
	standbys[id].flushing = standbys[id].arrived;
	standbys[id].flush_end_ns = facts.now_ns + (uint64) (standbys[id].flush_time * CLOCK_NS_PER_S);
}

/* What as many standbys have as a commit needs beside the primary. */
static uint64
committed(void)
{
	uint64		end = 0;

	for (int id = 1; id < facts.node_count; id++)
	{
		int			copies = 1;

		for (int other = 1; other < facts.node_count; other++)
			copies += views[other].node_role == RAFT_NODE_VOTER && standbys[other].received >= standbys[id].received;
		if (views[id].node_role == RAFT_NODE_VOTER && copies >= facts.needed)
			end = Max(end, standbys[id].received);
	}
	return end;
}

static void
replay(int id, double seconds)
{
	ReplayReport look = {.state = standbys[id].obstacle,.sync_ns = standbys[id].sync_ns};

	if (look.state == REPLAY_UNTOLD)
	{
		standbys[id].replayed = Min(standbys[id].received,
									standbys[id].replayed + (uint64) (standbys[id].speed * seconds));
		look.state = wal_meter_is_behind(&standbys[id].meter, standbys[id].replayed) ?
			REPLAY_BEHIND : REPLAY_KEEPING_UP;
	}
	look.replayed = standbys[id].replayed;
	look.backlog = standbys[id].received - look.replayed;
	wal_meter_add_replay(&standbys[id].meter, &look, SEGMENT, facts.now_ns);
	if (plan.cancels[id] && look.state == REPLAY_BLOCKED)
	{
		standbys[id].obstacle = REPLAY_UNTOLD;
		standbys[id].canceled++;
	}
	if (!standbys[id].is_silent)
		replay_plan_hear(&plan, id, look, committed(), written, facts.now_ns);
}

/* As the core does: by priority, then by backlog. */
static void
rank(int id)
{
	views[id].rank = 0;
	for (int other = 1; other < facts.node_count; other++)
	{
		if (views[other].node_role != RAFT_NODE_VOTER)
			continue;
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
	return Max((written - standbys[id].received) / standbys[id].link,
			   (written - standbys[id].replayed) / standbys[id].speed);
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
			receive(id, step);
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
	assert_true(plan.forecast.has_successor && plan.forecast.slowest.lag == 0);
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
	assert_int_equal(plan.forecast.slowest.node_id, 2);
	assert_float_equal(plan.forecast.slowest.lag, 20, 0.1);
	assert_false(plan.forecast.slowest.is_for_receipt);
	assert_int_equal(plan.forecast.excess, EXCESS_PRESENT);

	/* As with commit_quorum off. */
	facts.needed = 1;
	run(0.1);
	assert_true(plan.forecast.slowest.lag == 0);
}

static void
test_estimate_needs_a_rate(void **state)
{
	facts.limit = 0;
	standbys[1].obstacle = standbys[2].obstacle = REPLAY_BLOCKED;
	run(5);
	assert_true(plan.forecast.slowest.lag < 0);

	standbys[1].obstacle = REPLAY_UNTOLD;
	run(1);
	standbys[1].obstacle = REPLAY_BLOCKED;
	run(5);
	assert_float_equal(plan.forecast.slowest.lag, true_lag(1), 0.1);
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
	assert_true(plan.forecast.slowest.rate == 0);
}

/* The followers receive the beginning of the last segment again, however long the primary has waited for them. */
static void
test_standbys_can_catch_up_except_for_the_last_segment(void **state)
{
	facts.limit = 0;
	load = 2 * MB;
	standbys[2].link = standbys[3].link = standbys[4].link = MB;
	standbys[1].link = 1.5 * MB;
	facts.needed = 2;
	run(7);
	assert_true(plan.forecast.catch_up.lag > 2);
	assert_true(plan.forecast.catch_up.backlog > 2 * MB);
	assert_in_range(plan.forecast.catch_up.node_id, 2, 4);
	load = 0;
	run(8);
	assert_true(plan.forecast.catch_up.lag == 0);
	assert_true(plan.forecast.slowest.lag > 2);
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
	standbys[1].obstacle = REPLAY_BLOCKED;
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
				standbys[id].obstacle = REPLAY_BLOCKED;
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
	assert_true(plan.pace == 0 && plan.forecast.slowest.lag < 0);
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

/* ----------
 * Rates age
 * ----------
 */

/* Replay goes at that speed for so long, then catches up, and the cluster is idle for so long. */
static void
measure_and_idle(double speed, double busy_seconds, double idle_seconds)
{
	double		limit = facts.limit;

	facts.limit = 0;
	load = speed * 1.5;
	set_speed(speed);
	run(busy_seconds);
	load = 0;
	run(busy_seconds / 2 + idle_seconds);
	facts.limit = limit;
}

static void
hold_up(double bytes)
{
	for (int id = 1; id < NODES; id++)
		standbys[id].obstacle = REPLAY_BLOCKED;
	written += (uint64) bytes;
	run(1);
}

static void
test_slow_records_are_soon_forgotten(void **state)
{
	facts.limit = 4;
	measure_and_idle(50 * MB, 10, 0);
	measure_and_idle(20000, 30, 0);
	assert_true(plan.forecast.slowest.rate < 50000);
	run(5);
	hold_up(5 * MB);
	assert_int_equal(standbys[1].canceled, 0);
	assert_true(plan.forecast.slowest.lag < 1);
}

static void
test_slow_host_is_remembered_for_a_while(void **state)
{
	facts.limit = 4;
	measure_and_idle(MB, 60, 10);
	hold_up(5 * MB);
	assert_int_equal(standbys[1].canceled, 1);

	measure_and_idle(MB, 60, 300);
	hold_up(5 * MB);
	assert_int_equal(standbys[1].canceled, 1);
}

static void
test_high_rate_ages_and_is_replaced(void **state)
{
	measure_and_idle(100 * MB, 5, 10);
	assert_true(plan.forecast.slowest.rate > 90 * MB);
	run(3600);
	assert_true(plan.forecast.slowest.rate == CAUTIOUS_RATE);

	/* The aged rate paces no burst that replay deals with in time. */
	written += 40 * MB;
	for (int turn = 0; turn < 10; turn++)
	{
		run(0.1);
		assert_true(plan.pace == 0);
	}

	facts.limit = 0;
	set_speed(MB);
	written += 10 * MB;
	run(0.4);
	assert_float_equal(plan.forecast.slowest.lag, true_lag(1), 0.1);
}

/* ----------
 * Receipt
 * ----------
 */

/* Of three voters, node 1 is behind a link of that rate. */
static void
three_voters(void **state, double link, double limit)
{
	setup(state);
	facts.node_count = 3;
	facts.needed = 2;
	facts.limit = limit;
	facts.segment_size = SEGMENT / 16;
	standbys[1].link = link;
	load = 4 * MB;
}

/* At each heartbeat in that time, the estimated wait is that for the receipt on node 1. */
static void
assert_estimate_holds(double seconds, double factor)
{
	for (int turn = 0; turn < (int) (seconds * 10); turn++)
	{
		double		wait;

		run(0.1);
		wait = (written - standbys[1].received + written % facts.segment_size) / standbys[1].link;
		assert_int_equal(plan.forecast.slowest.node_id, 1);
		assert_true(plan.forecast.slowest.is_for_receipt);
		assert_true(plan.forecast.slowest.lag > wait / factor && plan.forecast.slowest.lag < wait * factor);
	}
}

static void
test_estimate_follows_the_link(void **state)
{
	three_voters(state, AMPLE, 0);
	run(10);
	standbys[1].link = MB;
	run(1);
	assert_estimate_holds(15, 1.1);
	assert_int_equal(plan.forecast.excess, EXCESS_PRESENT);
	standbys[1].link = MB / 10;
	run(3);
	load = 0;
	assert_estimate_holds(15, 1.1);

	standbys[1].link = AMPLE;
	run(4);
	assert_true(plan.forecast.slowest.lag < 0.1);
	assert_int_equal(plan.forecast.excess, EXCESS_RECENT);
	run(10);
	assert_int_equal(plan.forecast.excess, EXCESS_NONE);
	assert_true(plan.pace == 0);
}

static void
test_slower_stage_decides(void **state)
{
	three_voters(state, 2 * MB, 0);
	standbys[1].speed = MB;
	run(20);
	assert_false(plan.forecast.slowest.is_for_receipt);
	assert_float_equal(plan.forecast.slowest.lag, true_lag(1), 1);

	/* The rate of replay is not needed while little waits for it. */
	three_voters(state, MB / 10, 0);
	run(5);
	standbys[1].obstacle = REPLAY_BLOCKED;
	assert_estimate_holds(5, 1.1);
}

static void
test_rare_flushes_give_a_steady_estimate(void **state)
{
	three_voters(state, MB, 0);
	standbys[1].flush_time = 4;
	run(17);
	assert_estimate_holds(30, 1.5);
	standbys[1].flush_time = 9;
	assert_estimate_holds(60, 2);
}

static void
test_repeated_segment_counts_until_the_rate_has_aged(void **state)
{
	three_voters(state, MB, 0);
	facts.segment_size = SEGMENT;
	views[2].priority = 200;
	run(7);
	load = 0;
	run(22);
	assert_true(standbys[1].received == written);
	assert_estimate_holds(50, 2);

	/* The successor has the segment already. */
	views[2].priority = 0;
	run(0.1);
	assert_true(plan.forecast.slowest.lag == 0);
	views[2].priority = 200;
	run(660);
	assert_true(plan.forecast.slowest.lag == 0);
}

static void
test_pace_settles_at_the_rate_of_the_link(void **state)
{
	for (int excess = 2; excess <= 8; excess *= 2)
	{
		three_voters(state, MB, 2);
		load = excess * MB;
		run(30);
		for (int turn = 0; turn < 1000; turn++)
		{
			run(0.1);
			assert_true(plan.forecast.slowest.lag < facts.limit);
			assert_int_equal(plan.forecast.excess, EXCESS_NONE);
			assert_float_equal(plan.pace / MB, 1, 0.1);
		}
	}
	assert_int_equal(plan.forecast.pacer, 1);

	standbys[1].link = AMPLE;
	run(1);
	assert_true(plan.pace > load);
	run(60);
	assert_true(plan.pace == 0);
}

/* The repeated segment alone takes longer than the limit, except just after a segment has begun. */
static void
test_limit_that_cannot_be_kept_is_reported_steadily(void **state)
{
	three_voters(state, MB, 2);
	facts.segment_size = SEGMENT;
	run(5);
	for (int turn = 0; turn < 1000; turn++)
	{
		run(0.1);
		assert_int_not_equal(plan.forecast.excess, EXCESS_NONE);
		assert_true(plan.forecast.excessive.is_for_receipt && plan.forecast.excessive.lag > facts.limit);
	}
}

/* A delay that no pace would shorten is no reason for one. */
static void
test_latency_is_no_rate(void **state)
{
	three_voters(state, AMPLE, 0.5);
	standbys[1].speed = standbys[2].speed = AMPLE;
	standbys[1].flush_time = 0.7;
	load = 10 * MB;
	run(5);
	for (int turn = 0; turn < 600; turn++)
	{
		run(0.1);
		assert_true(plan.pace == 0 && plan.forecast.slowest.lag >= 0);
	}

	/* Here the reports are 0.4 s old. */
	for (uint64 round_trip_ms = 0; round_trip_ms <= 400; round_trip_ms += 400)
	{
		ReceiptMeter meter = {0};

		for (uint64 turn = 4; turn < 100; turn++)
		{
			ReceiptLook look = {(turn - 4) * SEGMENT, turn * SEGMENT, round_trip_ms * CLOCK_NS_PER_MS};

			wal_meter_add_receipt(&meter, look, turn * facts.heartbeat_ns);
		}
		assert_int_equal(wal_meter_is_queuing(&meter), round_trip_ms == 0);
	}
}

static void
test_hiccup_is_no_rate(void **state)
{
	three_voters(state, AMPLE, 1);
	run(5);
	standbys[1].link = 0;
	run(1.5);
	standbys[1].link = AMPLE;
	run(1);
	assert_true(plan.pace == 0 && wal_meter_receipt_rate(&plan.peers[1].receipt) == 0);
}

static void
test_standby_that_receives_nothing(void **state)
{
	three_voters(state, MB, 2);
	run(10);
	standbys[1].link = 0;
	run(4.5);
	assert_true(plan.pace > 0.49 * MB && plan.forecast.slowest.lag > 4);
	run(1);
	assert_true(plan.pace == 0 && plan.forecast.slowest.lag < 0);
	assert_int_equal(plan.forecast.halts[1], HALT_NO_RECEIPT);

	facts.limit = 0;
	run(10);
	assert_int_equal(plan.forecast.excess, EXCESS_PRESENT);

	/* A standby that lacks nothing need not receive anything. */
	three_voters(state, 0, 2);
	load = 0;
	run(30);
	assert_int_equal(plan.forecast.halts[1], HALT_NONE);
}

static void
test_standby_replays_its_backlog_before_it_receives(void **state)
{
	three_voters(state, AMPLE, 0);
	standbys[1].speed = MB;
	run(10);
	standbys[1].link = 0;
	facts.limit = 2;
	run(10);
	assert_int_equal(plan.forecast.halts[1], HALT_NONE);
	assert_true(plan.pace > 0);
}

static void
test_five_voters_can_spare_one_thin_link(void **state)
{
	standbys[1].link = MB;
	run(30);
	assert_true(plan.pace == 0 && plan.forecast.slowest.lag < 0.1);

	standbys[2].link = 5 * MB;
	run(30);
	assert_int_equal(plan.forecast.pacer, 2);

	/*
	 * Little is committed, but the successor has much more, which the others
	 * would need.
	 */
	setup(state);
	facts.limit = 0;
	standbys[1].link = 2 * MB;
	standbys[2].link = 3 * MB;
	standbys[3].link = MB;
	run(20);
	assert_int_equal(plan.forecast.successor, 4);
	assert_estimate_holds(5, 1.1);
}

/* What the only standby lacks is not committed, and a failover does without it. */
static void
test_witness_makes_the_link_irrelevant(void **state)
{
	three_voters(state, MB, 1);
	views[2].node_role = RAFT_NODE_WITNESS;
	run(30);
	assert_int_equal(plan.forecast.successor, 1);
	assert_true(plan.pace == 0 && plan.forecast.slowest.lag == 0);
}

static void
test_syncs_of_the_needed_standbys_count(void **state)
{
	uint64		of_one;

	views[4].priority = 200;
	standbys[1].sync_ns = 700 * CLOCK_NS_PER_MS;
	run(1);
	assert_int_equal(plan.forecast.syncs_ns, 0);

	/* Those that follow work side by side, but after the successor. */
	standbys[2].sync_ns = standbys[1].sync_ns;
	run(1);
	of_one = plan.forecast.syncs_ns;
	assert_in_range(of_one, 10 * CLOCK_NS_PER_S, 15 * CLOCK_NS_PER_S);
	standbys[3].sync_ns = standbys[1].sync_ns;
	run(1);
	assert_int_equal(plan.forecast.syncs_ns, of_one);
	standbys[4].sync_ns = standbys[1].sync_ns;
	run(1);
	assert_int_equal(plan.forecast.syncs_ns, 2 * of_one);
	assert_true(plan.pace == 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_nothing_happens_while_replay_keeps_up, setup),
		cmocka_unit_test_setup(test_estimate_without_a_limit, setup),
		cmocka_unit_test_setup(test_estimate_needs_a_rate, setup),
		cmocka_unit_test_setup(test_segment_switch_is_no_rate, setup),
		cmocka_unit_test_setup(test_standbys_can_catch_up_except_for_the_last_segment, setup),
		cmocka_unit_test_setup(test_pace_settles_at_the_rate_of_replay, setup),
		cmocka_unit_test_setup(test_pace_follows_changes_and_ends, setup),
		cmocka_unit_test_setup(test_spare_standby_is_left_alone, setup),
		cmocka_unit_test_setup(test_only_the_needed_standbys_cancel, setup),
		cmocka_unit_test_setup(test_preferred_successor_is_kept, setup),
		cmocka_unit_test_setup(test_halted_standby_is_not_waited_for, setup),
		cmocka_unit_test_setup(test_incomplete_record_is_no_standstill, setup),
		cmocka_unit_test_setup(test_slow_records_are_soon_forgotten, setup),
		cmocka_unit_test_setup(test_slow_host_is_remembered_for_a_while, setup),
		cmocka_unit_test_setup(test_high_rate_ages_and_is_replaced, setup),
		cmocka_unit_test_setup(test_estimate_follows_the_link, setup),
		cmocka_unit_test_setup(test_slower_stage_decides, setup),
		cmocka_unit_test_setup(test_rare_flushes_give_a_steady_estimate, setup),
		cmocka_unit_test_setup(test_repeated_segment_counts_until_the_rate_has_aged, setup),
		cmocka_unit_test_setup(test_pace_settles_at_the_rate_of_the_link, setup),
		cmocka_unit_test_setup(test_limit_that_cannot_be_kept_is_reported_steadily, setup),
		cmocka_unit_test_setup(test_latency_is_no_rate, setup),
		cmocka_unit_test_setup(test_hiccup_is_no_rate, setup),
		cmocka_unit_test_setup(test_standby_that_receives_nothing, setup),
		cmocka_unit_test_setup(test_standby_replays_its_backlog_before_it_receives, setup),
		cmocka_unit_test_setup(test_five_voters_can_spare_one_thin_link, setup),
		cmocka_unit_test_setup(test_witness_makes_the_link_irrelevant, setup),
		cmocka_unit_test_setup(test_syncs_of_the_needed_standbys_count, setup),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
