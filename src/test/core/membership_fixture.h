/*-------------------------------------------------------------------------
 *
 * membership_fixture.h
 *		What the tests share that change the membership of a small cluster of whole cores.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MEMBERSHIP_FIXTURE_H
#define PG_LEADER_MEMBERSHIP_FIXTURE_H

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

static inline int
check_and_free(void **state)
{
	const char *broken = cluster->broken;

	small_free(cluster);
	if (broken != NULL)
		print_error("broken: %s\n", broken);
	return broken != NULL;
}

static inline void
change(RaftRequestKind kind, int32_t subject, RaftNodeRole role)
{
	assert_int_equal(small_change(cluster, kind, subject, role), RAFT_OUTCOME_DONE);
}

static inline void
ask(int32_t id, RaftRequestKind kind, int32_t subject, RaftNodeRole role, RaftResult expected)
{
	assert_int_equal(small_request(cluster, id, kind, subject, role), expected);
}

/* What was written before is committed first, if it can be. */
static inline void
assert_no_commits(uint64_t ms)
{
	small_run(cluster, 1);
	assert_false(small_commits(cluster, ms));
}

/* A message that the sender has made up; returns the last one that it brings about. */
static inline const RaftMessage *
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

static inline void
transfer(int32_t from, int32_t to)
{
	RaftInput	input = {.type = RAFT_INPUT_TRANSFER,.of.successor = to};

	RUN_WHILE(VIEW(from).role == RAFT_LEADER && small_feed(cluster, from, &input) != RAFT_OK);
	RUN_WHILE(small_primary(cluster) != to);
}

static inline void
assert_obstacle(int32_t id, RaftForceObstacle expected, int32_t concerned)
{
	int32_t		node_id;

	assert_int_equal(raft_force_obstacle(cluster->nodes[id].raft, &node_id), expected);
	assert_int_equal(node_id, concerned);
	if (expected != RAFT_FORCE_FREE)
		ask(id, RAFT_REQUEST_FORCE, id, RAFT_NODE_VOTER, RAFT_REFUSED);
}

/* As while its server replays WAL after a start, or if its data is rejected. */
static inline void
lose_position(int32_t id)
{
	RaftInput	input = {.type = RAFT_INPUT_DATA,.of.data.state = RAFT_DATA_UNKNOWN};

	cluster->nodes[id].state = RAFT_DATA_UNKNOWN;
	assert_int_equal(small_feed(cluster, id, &input), RAFT_OK);
}


#define TEST(function)	cmocka_unit_test_teardown(function, check_and_free)

#endif							/* PG_LEADER_MEMBERSHIP_FIXTURE_H */
