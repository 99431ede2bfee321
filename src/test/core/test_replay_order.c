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
	return raft_quicker_successor(core->raft, 100 * MEGABYTE);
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
	assert_int_equal(raft_quicker_successor(core.raft, MEGABYTE), RAFT_NO_NODE);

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

/* So a switchover ends at its target, and leadership does not go round. */
static void
test_handover_is_not_passed_on(void **state)
{
	SmallCluster *cluster = small_create(5, 0);
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER};
	int32_t		leader = 1;

	small_run(cluster, 1050);
	small_crash(cluster, 0);
	while (cluster->nodes[leader].view.promote_to == 0 || cluster->delivered != cluster->sent)
		small_step(cluster);
	input.of.successor = raft_quicker_successor(cluster->nodes[leader].raft, 100 * MEGABYTE);
	assert_int_equal(small_feed(cluster, leader, &input), RAFT_OK);

	leader = input.of.successor;
	while (cluster->delivered != cluster->sent)
		small_step(cluster);
	assert_int_not_equal(cluster->nodes[leader].view.promote_to, 0);
	assert_int_equal(raft_quicker_successor(cluster->nodes[leader].raft, 100 * MEGABYTE), RAFT_NO_NODE);
	assert_true(small_commits(cluster, 100));
	assert_null(cluster->broken);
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
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
