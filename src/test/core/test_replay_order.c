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

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_least_backlog_is_promoted),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
