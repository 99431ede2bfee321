/*-------------------------------------------------------------------------
 *
 * test_misfit.c
 *		A node that fits worse is elected last, but is still elected if no other can be.
 *
 * If this broke, a host with another collation version would become the primary beside a
 * good one, or a cluster with only such hosts would stay without a primary.
 *
 *-------------------------------------------------------------------------
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core_fixture.h"
#include "small_cluster.h"

#define END_LSN		(UINT64_C(1) << 30)

static RaftMessage
make_ack(Core *core, int32_t from, RaftMisfit misfit)
{
	RaftMessage ack = core_ack_message(core, from, 1, PROMISE_NS);

	ack.position = core_position(3, END_LSN);
	ack.of_follower.misfit = (uint16_t) misfit;
	return ack;
}

static void
acknowledge(Core *core, int32_t from, RaftMisfit misfit, int32_t priority)
{
	RaftMessage ack = make_ack(core, from, misfit);

	ack.priority = priority;
	core_receive(core, &ack);
}

static void
elect(Core *core)
{
	core_start_standby(core, 3, 5, 3, END_LSN);
	core_elect(core);
}

static void
test_order(void **state)
{
	static const struct
	{
		RaftMisfit	first;
		int32_t		first_priority;
		RaftMisfit	second;
		int32_t		successor;
	}			cases[] = {
		{RAFT_MISFIT_NONE, 100, RAFT_MISFIT_NONE, 1},
		{RAFT_MISFIT_FILE, 1000, RAFT_MISFIT_NONE, 2},
		{RAFT_MISFIT_COLLATION, 1000, RAFT_MISFIT_LIBRARY, 2},
		{RAFT_MISFIT_COLLATION, 1000, RAFT_MISFIT_COLLATION, 1},
		{RAFT_MISFIT_COLLATION + RAFT_MISFIT_FILE, 1000, RAFT_MISFIT_COLLATION, 2},
		{2 * RAFT_MISFIT_LIBRARY, 1000, RAFT_MISFIT_LIBRARY + RAFT_MISFIT_SETTINGS, 2},
		{RAFT_MISFIT_FILE, 1000, RAFT_MISFIT_UNTOLD, 2},
		{RAFT_MISFIT_UNTOLD, 1000, RAFT_MISFIT_NONE, 1},
		{RAFT_MISFIT_UNTOLD, 100, RAFT_MISFIT_NONE, 2},
		{RAFT_MISFIT_UNASSESSED, 1000, RAFT_MISFIT_NONE, 2},
		{RAFT_MISFIT_UNASSESSED, 1000, RAFT_MISFIT_UNASSESSED, 1},
		{RAFT_MISFIT_FILE, 1000, RAFT_MISFIT_UNASSESSED, 2},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
	{
		Core		core;

		elect(&core);
		acknowledge(&core, 1, cases[i].first, cases[i].first_priority);
		acknowledge(&core, 2, cases[i].second, 100);
		assert_int_equal(core_view(&core).successor, cases[i].successor);
		core_free(&core);
	}
}

static void
assert_fitter(const Core *core, RaftMisfit own, int32_t successor, bool is_ready)
{
	bool		was_ready;

	assert_int_equal(raft_fitter_successor(core->raft, own, &was_ready), successor);
	assert_int_equal(was_ready, is_ready);
}

static void
test_elected_node_waits_and_hands_over(void **state)
{
	Core		core;
	RaftMessage ack;

	elect(&core);
	acknowledge(&core, 1, RAFT_MISFIT_COLLATION, 100);
	ack = make_ack(&core, 2, RAFT_MISFIT_FILE);
	ack.position.lsn--;
	core_receive(&core, &ack);
	assert_fitter(&core, RAFT_MISFIT_COLLATION, 2, false);

	ack.position.lsn++;
	core_receive(&core, &ack);
	assert_fitter(&core, RAFT_MISFIT_COLLATION, 2, true);
	assert_fitter(&core, RAFT_MISFIT_FILE, RAFT_NO_NODE, false);
	assert_fitter(&core, RAFT_MISFIT_NONE, RAFT_NO_NODE, false);
	assert_fitter(&core, RAFT_MISFIT_UNTOLD, RAFT_NO_NODE, false);
	assert_fitter(&core, RAFT_MISFIT_UNASSESSED, RAFT_NO_NODE, false);

	/* Such a node may be unable to finish its promotion. */
	ack.flags |= RAFT_FLAG_RANKS_LAST;
	core_receive(&core, &ack);
	assert_fitter(&core, RAFT_MISFIT_COLLATION, RAFT_NO_NODE, false);

	acknowledge(&core, 2, RAFT_MISFIT_NONE, 1);
	assert_fitter(&core, RAFT_MISFIT_COLLATION, 2, true);
	assert_int_equal(core_promote(&core), RAFT_OK);
	assert_fitter(&core, RAFT_MISFIT_COLLATION, RAFT_NO_NODE, false);
	core_free(&core);
}

static void
test_speed_does_not_outweigh_fit(void **state)
{
	Core		core;

	elect(&core);
	acknowledge(&core, 1, RAFT_MISFIT_FILE, 100);
	acknowledge(&core, 2, RAFT_MISFIT_FILE, 100);
	assert_int_equal(raft_quicker_successor(core.raft, RAFT_MISFIT_NONE, UINT32_MAX, true), RAFT_NO_NODE);
	assert_int_equal(raft_quicker_successor(core.raft, RAFT_MISFIT_FILE, UINT32_MAX, true), 1);
	core_free(&core);
}

/* ----------
 * Whole failovers
 * ----------
 */

/* The model has no hosts, so what is wrong with the nodes of these sets is put into their ACKs on the way. */
static void
run_with(SmallCluster *cluster, uint32_t misfits, uint32_t without_stream)
{
	uint64_t	end_ns = cluster->now_ns + 1050 * SMALL_MS;

	while (cluster->now_ns < end_ns || cluster->delivered != cluster->sent)
	{
		RaftMessage *next = &cluster->queue[cluster->delivered % SMALL_QUEUE];

		if (cluster->delivered != cluster->sent && next->type == RAFT_MESSAGE_HEARTBEAT_ACK)
		{
			next->of_follower.misfit = (misfits & SMALL_BIT(next->from)) ? RAFT_MISFIT_COLLATION : RAFT_MISFIT_NONE;
			if (without_stream & SMALL_BIT(next->from))
				cluster->nodes[next->to].reports[next->from].lsn = 0;
		}
		small_step(cluster);
	}
}

static int32_t
primary_after_crash(uint32_t misfits)
{
	SmallCluster *cluster = small_create(3, 0);
	int32_t		primary;

	run_with(cluster, misfits, 0);
	while (cluster->nodes[2].wal.length != cluster->nodes[0].wal.length)
		small_step(cluster);
	small_crash(cluster, 0);
	small_run(cluster, 3000);
	primary = small_primary(cluster);
	assert_true(small_commits(cluster, 1000));
	small_free(cluster);
	return primary;
}

static void
test_last_but_not_never(void **state)
{
	assert_int_equal(primary_after_crash(SMALL_BIT(1)), 2);
	assert_int_equal(primary_after_crash(SMALL_BIT(2)), 1);
	assert_int_equal(primary_after_crash(SMALL_BIT(1) | SMALL_BIT(2)), 1);
}

/* A switchover to such a node would be refused. */
static void
test_standby_without_a_stream_ranks_later(void **state)
{
	SmallCluster *cluster = small_create(3, 0);

	run_with(cluster, SMALL_BIT(2), 0);
	assert_int_equal(cluster->nodes[0].view.successor, 1);
	run_with(cluster, SMALL_BIT(2), SMALL_BIT(1));
	assert_int_equal(cluster->nodes[0].view.successor, 2);
	small_free(cluster);
}

/* Runs until that node holds its first lease.  With a misfit, for whom would it wait? */
static int32_t
await_election(SmallCluster *cluster, int32_t id, bool *is_ready)
{
	uint64_t	end_ns = cluster->now_ns + 10000 * SMALL_MS;

	while (cluster->nodes[id].view.promote_to == 0)
	{
		assert_true(cluster->now_ns < end_ns);
		small_step(cluster);
	}
	return raft_fitter_successor(cluster->nodes[id].raft, RAFT_MISFIT_COLLATION, is_ready);
}

/* So a switchover ends at its target, and leadership does not go round. */
static void
test_named_successor_stays(void **state)
{
	SmallCluster *cluster = small_create(5, 0);
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER};
	bool		is_ready;

	small_run(cluster, 1050);
	small_crash(cluster, 0);
	input.of.successor = await_election(cluster, 1, &is_ready);
	assert_true(is_ready);
	assert_int_equal(small_feed(cluster, 1, &input), RAFT_OK);
	assert_int_equal(await_election(cluster, input.of.successor, &is_ready), RAFT_NO_NODE);
	assert_true(small_commits(cluster, 100));
	assert_null(cluster->broken);
	small_free(cluster);
}

/* The first lease rests on nodes 2 and 3, which would not take over. */
static void
test_last_answer_is_awaited(void **state)
{
	SmallCluster *cluster = small_create(5, 0);
	bool		is_ready;

	for (int32_t id = 2; id <= 3; id++)
	{
		RaftInput	input = {.type = RAFT_INPUT_RECONFIGURE,.of.timings = cluster->nodes[id].config.timings};

		input.of.timings.priority = 0;
		assert_int_equal(small_feed(cluster, id, &input), RAFT_OK);
	}
	small_run(cluster, 2050);
	small_crash(cluster, 0);
	assert_int_equal(await_election(cluster, 1, &is_ready), 4);
	assert_false(is_ready);
	small_free(cluster);
}

/* All standbys may have the same mild misfit, so this is an ordinary loss of a zone. */
static void
test_dead_standby_is_not_awaited_for_little(void **state)
{
	SmallCluster *cluster = small_create(5, 0);
	bool		is_ready;

	for (int32_t id = 2; id <= 3; id++)
	{
		RaftInput	input = {.type = RAFT_INPUT_RECONFIGURE,.of.timings = cluster->nodes[id].config.timings};

		input.of.timings.priority = 0;
		assert_int_equal(small_feed(cluster, id, &input), RAFT_OK);
	}
	small_run(cluster, 2050);
	small_crash(cluster, 0);
	small_crash(cluster, 4);
	assert_int_equal(await_election(cluster, 1, &is_ready), 4);
	assert_int_equal(raft_fitter_successor(cluster->nodes[1].raft, RAFT_MISFIT_SETTINGS, &is_ready), 4);

	small_run(cluster, 2 * cluster->nodes[1].config.timings.heartbeat_interval_ns / SMALL_MS);
	assert_int_equal(raft_fitter_successor(cluster->nodes[1].raft, RAFT_MISFIT_SETTINGS, &is_ready), RAFT_NO_NODE);
	small_free(cluster);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_order),
		cmocka_unit_test(test_elected_node_waits_and_hands_over),
		cmocka_unit_test(test_speed_does_not_outweigh_fit),
		cmocka_unit_test(test_last_but_not_never),
		cmocka_unit_test(test_standby_without_a_stream_ranks_later),
		cmocka_unit_test(test_named_successor_stays),
		cmocka_unit_test(test_last_answer_is_awaited),
		cmocka_unit_test(test_dead_standby_is_not_awaited_for_little),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
