/*-------------------------------------------------------------------------
 *
 * test_replay_order.c
 *		After a crash, the standby with the least WAL to replay is promoted.
 *
 * On real servers the ranks are milliseconds apart, so a busy machine can change the
 * winner.  Here the whole failover runs on one clock.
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

#define MEGABYTE	(UINT32_C(1) << 20)

/* The model database has no replay, so its backlog is put into the ACKs on their way. */
static void
run_with_backlogs(SmallCluster *cluster, int32_t quick)
{
	uint64_t	end_ns = cluster->now_ns + 1000 * SMALL_MS;

	while (cluster->now_ns < end_ns || cluster->delivered != cluster->sent)
	{
		RaftMessage *next = &cluster->queue[cluster->delivered % SMALL_QUEUE];

		if (cluster->delivered != cluster->sent && next->type == RAFT_MESSAGE_HEARTBEAT_ACK)
			next->replay_backlog = (next->from == quick ? 2 : 100) * MEGABYTE;
		small_step(cluster);
	}
}

static void
test_least_backlog_is_promoted(void **state)
{
	(void) state;
	for (int32_t count = 3; count <= SMALL_NODES; count += 2)
	{
		for (int32_t quick = 1; quick < count; quick++)
		{
			SmallCluster *cluster = small_create(count, 0);

			run_with_backlogs(cluster, quick);

			/*
			 * Standbys receive WAL in the order of their IDs; all must be
			 * equal.
			 */
			while (cluster->nodes[count - 1].wal.length != cluster->nodes[0].wal.length)
				small_step(cluster);
			small_crash(cluster, 0);
			small_run(cluster, 3000);
			assert_int_equal(small_primary(cluster), quick);
			assert_true(small_commits(cluster, 1000));
			small_free(cluster);
		}
	}
}

#define END_LSN		(UINT64_C(1) << 30)

static RaftMessage
acknowledge(Core *core, int32_t from, uint64_t lsn, uint32_t backlog)
{
	RaftMessage ack = core_ack_message(core, from, 1, PROMISE_NS);

	ack.position = core_position(3, lsn);
	ack.replay_backlog = backlog;
	core_receive(core, &ack);
	return ack;
}

static int32_t
quicker(const Core *core)
{
	return raft_quicker_successor(core->raft, RAFT_MISFIT_NONE, 100 * MEGABYTE, false);
}

static void
test_elected_node_hands_over_instead_of_replaying(void **state)
{
	Core		core;

	core_start_standby(&core, 5, 5, 3, END_LSN);
	core_elect(&core);
	for (int32_t id = 1; id <= 3; id++)
		acknowledge(&core, id, END_LSN - 1, 0);
	assert_int_equal(quicker(&core), RAFT_NO_NODE);
	acknowledge(&core, 2, END_LSN, 0);
	assert_int_equal(quicker(&core), 2);
	assert_int_equal(raft_quicker_successor(core.raft, RAFT_MISFIT_NONE, MEGABYTE, false), RAFT_NO_NODE);
	assert_int_equal(raft_quicker_successor(core.raft, RAFT_MISFIT_NONE, MEGABYTE, true), 2);
	assert_int_equal(raft_quicker_successor(core.raft, RAFT_MISFIT_NONE, 1, true), RAFT_NO_NODE);

	/* The first commit would wait for node 3, to replay or to be rewound. */
	acknowledge(&core, 3, END_LSN, 99 * MEGABYTE);
	assert_int_equal(quicker(&core), RAFT_NO_NODE);
	acknowledge(&core, 3, END_LSN + 1, 2 * MEGABYTE);
	assert_int_equal(quicker(&core), RAFT_NO_NODE);
	acknowledge(&core, 4, END_LSN, 0);
	assert_int_equal(quicker(&core), 2);

	assert_int_equal(core_promote(&core), RAFT_OK);
	assert_int_equal(quicker(&core), RAFT_NO_NODE);
	core_free(&core);
}

static void
test_no_handover_to_a_less_wanted_node(void **state)
{
	for (int is_unfit = 0; is_unfit <= 1; is_unfit++)
	{
		Core		core;

		core_start_standby(&core, 3, 5, 3, END_LSN);
		core_elect(&core);
		for (int32_t id = 1; id <= 2; id++)
		{
			RaftMessage ack = acknowledge(&core, id, END_LSN, 0);

			if (is_unfit)
				ack.flags |= RAFT_FLAG_RANKS_LAST;
			else
				ack.priority--;
			core_receive(&core, &ack);
		}
		assert_int_equal(core_view(&core).successor, 1);
		assert_int_equal(quicker(&core), RAFT_NO_NODE);
		core_free(&core);
	}
}

/* Runs until that node is about to be promoted.  With a backlog, to whom would it hand over? */
static int32_t
await_election(SmallCluster *cluster, int32_t id)
{
	uint64_t	end_ns = cluster->now_ns + 10000 * SMALL_MS;

	while (cluster->nodes[id].view.promote_to == 0 || cluster->delivered != cluster->sent)
	{
		assert_true(cluster->now_ns < end_ns);
		small_step(cluster);
	}
	return raft_quicker_successor(cluster->nodes[id].raft, RAFT_MISFIT_NONE, 100 * MEGABYTE, false);
}

/* Node 1 is elected after a crash, and resigns in favor of node 2. */
static SmallCluster *
begin_handover(void)
{
	SmallCluster *cluster = small_create(5, 0);
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER,.of.successor = 2};

	small_run(cluster, 1050);
	small_crash(cluster, 0);
	assert_int_equal(await_election(cluster, 1), 2);
	assert_int_equal(small_feed(cluster, 1, &input), RAFT_OK);
	return cluster;
}

/* So a switchover ends at its target, and leadership does not go round. */
static void
test_handover_is_not_passed_on(void **state)
{
	SmallCluster *cluster = begin_handover();

	assert_int_equal(await_election(cluster, 2), RAFT_NO_NODE);
	assert_true(small_commits(cluster, 100));
	assert_null(cluster->broken);
	small_free(cluster);
}

/* The others hear only node 1, so nobody else can win. */
static void
test_failed_handover_is_not_repeated(void **state)
{
	SmallCluster *cluster = begin_handover();

	for (int32_t id = 2; id < SMALL_NODES; id++)
		cluster->deaf_to[id] = SMALL_ALL & ~SMALL_BIT(1);
	assert_int_equal(await_election(cluster, 1), RAFT_NO_NODE);
	assert_true(small_commits(cluster, 100));
	small_free(cluster);
}

static void
test_next_failover_may_hand_over_again(void **state)
{
	SmallCluster *cluster = begin_handover();

	cluster->nodes[0].config.timings.priority = 1;
	small_start(cluster, 0);
	small_run(cluster, 3050);
	small_crash(cluster, 2);
	assert_int_equal(await_election(cluster, 1), 3);
	small_free(cluster);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_least_backlog_is_promoted),
		cmocka_unit_test(test_elected_node_hands_over_instead_of_replaying),
		cmocka_unit_test(test_no_handover_to_a_less_wanted_node),
		cmocka_unit_test(test_handover_is_not_passed_on),
		cmocka_unit_test(test_failed_handover_is_not_repeated),
		cmocka_unit_test(test_next_failover_may_hand_over_again),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
