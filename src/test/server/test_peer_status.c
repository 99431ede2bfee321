/*-------------------------------------------------------------------------
 *
 * test_peer_status.c
 *		Unit tests of login checks and conditions, between a leader and a follower.
 *
 * If this broke, a switchover could rely on a login that was tried before it was asked
 * for, or wait for a node that cannot answer.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "shared/peer_status.h"

#define LEADER		0
#define FOLLOWER	1
#define TARGET		2
#define TERM		7

static PeerStatusTable tables[2];
static PeerStatusTable *const leader = &tables[LEADER];
static PeerStatusTable *const follower = &tables[FOLLOWER];

static int
set_up(void **state)
{
	peer_status_init(leader);
	peer_status_init(follower);
	return 0;
}

/* A heartbeat, or its acknowledgement. */
static RaftMessage
message_from(int32 from, uint64 term)
{
	RaftMessage message = {
		.type = from == LEADER ? RAFT_MESSAGE_HEARTBEAT : RAFT_MESSAGE_HEARTBEAT_ACK,
		.from = from,
		.to = 1 - from,
		.subject_term = term,
		.known_leader_term = term
	};

	peer_status_tell(&tables[from], &message);
	return message;
}

static bool
deliver(RaftMessage message)
{
	return peer_status_learn(&tables[message.to], &message);
}

static LoginAnswer
exchange(uint64 term)
{
	(void) deliver(message_from(LEADER, term));
	(void) deliver(message_from(FOLLOWER, term));
	return peer_status_answer_of(leader, FOLLOWER);
}

static void
ask_and_answer(LoginAnswer answer)
{
	peer_status_ask(leader, TERM, TARGET);
	assert_int_equal(exchange(TERM), ANSWER_NONE);
	assert_int_equal(peer_status_target(peer_status_check(follower)), TARGET);
	peer_status_answer(follower, FOLLOWER, peer_status_check(follower), answer);
	assert_int_equal(exchange(TERM), answer);
}

static void
test_each_round_is_answered_again(void **state)
{
	for (int i = 0; i < 600; i++)
		ask_and_answer(i % 2 == 0 ? ANSWER_WORKS : ANSWER_FAILS);
	assert_int_equal(peer_status_answer_of(leader, TARGET), ANSWER_WORKS);
	peer_status_ask(leader, TERM, RAFT_NO_NODE);
	assert_int_equal(exchange(TERM), ANSWER_NONE);
	assert_int_equal(peer_status_check(follower), 0);
}

static void
test_late_answers_do_not_count(void **state)
{
	RaftMessage late;

	ask_and_answer(ANSWER_WORKS);
	late = message_from(FOLLOWER, TERM);
	peer_status_ask(leader, TERM, TARGET);
	assert_false(deliver(late));
	assert_int_equal(peer_status_answer_of(leader, FOLLOWER), ANSWER_NONE);

	/* After a restart the leader numbers its rounds from the beginning. */
	peer_status_init(leader);
	peer_status_ask(leader, TERM + 1, TARGET);
	(void) deliver(late);
	assert_int_equal(exchange(TERM + 1), ANSWER_NONE);
}

static void
test_answer_of_a_node_that_is_down_expires(void **state)
{
	ask_and_answer(ANSWER_WORKS);
	for (int i = 0; i < 600; i++)
	{
		peer_status_ask(leader, TERM, TARGET);
		assert_int_equal(peer_status_answer_of(leader, FOLLOWER), ANSWER_NONE);
	}
}

static void
test_older_version(void **state)
{
	RaftMessage old = {.type = RAFT_MESSAGE_HEARTBEAT_ACK,.from = FOLLOWER,.subject_term = TERM};

	peer_status_ask(leader, TERM, TARGET);
	assert_int_equal(peer_status_answer_of(leader, FOLLOWER), ANSWER_NONE);
	(void) deliver(old);
	assert_int_equal(peer_status_answer_of(leader, FOLLOWER), ANSWER_NEVER);
	assert_int_equal(exchange(TERM), ANSWER_NONE);
}

static void
test_only_news_wakes(void **state)
{
	PeerStatus	stopping = {.conditions = CONDITION_STOPPING,.refused_by = 1 + TARGET};
	RaftMessage message;

	(void) exchange(TERM);
	assert_false(deliver(message_from(FOLLOWER, TERM)));
	peer_status_write(follower, FOLLOWER, stopping);
	message = message_from(FOLLOWER, TERM);
	message.stranger = true;
	assert_false(deliver(message));
	assert_true(deliver(message_from(FOLLOWER, TERM)));
	assert_int_equal(peer_status_read(leader, FOLLOWER).conditions, CONDITION_REPORTED | CONDITION_STOPPING);
	assert_int_equal(peer_status_read(leader, FOLLOWER).refused_by, 1 + TARGET);
}

static void
test_refusal_belongs_to_one_leader(void **state)
{
	pg_atomic_write_u64(&follower->refused_term, TERM);
	assert_true(message_from(FOLLOWER, TERM).conditions & CONDITION_NO_STREAM);
	assert_false(message_from(FOLLOWER, TERM + 1).conditions & CONDITION_NO_STREAM);
}

static void
test_lacks_travel_with_and_without_a_check(void **state)
{
	peer_status_set_lack(follower, FOLLOWER, LACKS_SLOT_COPY, true);
	peer_status_set_lack(follower, FOLLOWER, LACKS_SLOT_WAL, true);
	(void) exchange(TERM);
	assert_int_equal(peer_status_lacks(leader, FOLLOWER), LACKS_SLOT_COPY | LACKS_SLOT_WAL);

	peer_status_set_lack(follower, FOLLOWER, LACKS_SLOT_COPY, false);
	ask_and_answer(ANSWER_WORKS);
	assert_int_equal(peer_status_lacks(leader, FOLLOWER), LACKS_SLOT_WAL);
}

static void
test_room_travels(void **state)
{
	(void) exchange(TERM);
	assert_int_equal(peer_status_room(leader, FOLLOWER), RAFT_ROOM_UNTOLD);
	peer_status_set_room(follower, FOLLOWER, RAFT_ROOM_NONE);
	(void) exchange(TERM);
	assert_int_equal(peer_status_room(leader, FOLLOWER), RAFT_ROOM_NONE);
}

static void
test_misfits_travel_both_ways(void **state)
{
	RaftMessage question = message_from(LEADER, TERM);

	(void) exchange(TERM);
	assert_int_equal(peer_status_misfit(leader, FOLLOWER), RAFT_MISFIT_UNASSESSED);
	assert_int_equal(peer_status_leader_misfit(follower), RAFT_MISFIT_UNTOLD);

	peer_status_set_misfit(follower, FOLLOWER, RAFT_MISFIT_COLLATION);
	peer_status_set_misfit(leader, LEADER, RAFT_MISFIT_FILE);
	(void) exchange(TERM);
	assert_int_equal(peer_status_misfit(leader, FOLLOWER), RAFT_MISFIT_COLLATION);
	assert_int_equal(peer_status_leader_misfit(follower), RAFT_MISFIT_FILE);

	question.of_leader.question = RAFT_QUESTION_FAULTS;
	(void) deliver(question);
	assert_int_equal(peer_status_leader_misfit(follower), RAFT_MISFIT_FILE);
}

/* Or the winner of an election would fit by definition, and the others would not. */
static void
test_settings_count_from_the_promotion(void **state)
{
	RaftMessage heartbeat = {.type = RAFT_MESSAGE_HEARTBEAT,.from = LEADER,.to = FOLLOWER};

	pg_atomic_write_u64(&leader->own_settings, 2);
	pg_atomic_write_u64(&leader->leader_settings, 1);
	pg_atomic_write_u64(&follower->leader_settings, 1);

	heartbeat.data_state = RAFT_DATA_STANDBY;
	peer_status_tell(leader, &heartbeat);
	(void) deliver(heartbeat);
	assert_int_equal(pg_atomic_read_u64(&leader->leader_settings), 1);
	assert_int_equal(pg_atomic_read_u64(&follower->leader_settings), 1);

	heartbeat.data_state = RAFT_DATA_PRIMARY;
	peer_status_tell(leader, &heartbeat);
	(void) deliver(heartbeat);
	assert_int_equal(pg_atomic_read_u64(&leader->leader_settings), 0);
	assert_int_equal(pg_atomic_read_u64(&follower->leader_settings), 2);
}

static void
test_endpoint_is_compared_with_the_last_primary(void **state)
{
	RaftMessage heartbeat = message_from(LEADER, TERM);
	ValueReport report = {.from = LEADER};

	heartbeat.data_state = RAFT_DATA_PRIMARY;
	assert_false(peer_status_lacks_endpoint(follower, FOLLOWER));

	/* Another standby counts only until there is a primary. */
	peer_status_set_endpoint(follower, TARGET, true);
	assert_true(peer_status_lacks_endpoint(follower, FOLLOWER));
	(void) deliver(heartbeat);
	assert_false(peer_status_lacks_endpoint(follower, FOLLOWER));

	peer_status_set_endpoint(leader, LEADER, true);
	peer_status_tell_values(leader, &report, false, false);
	peer_status_learn_values(follower, &report);
	(void) deliver(heartbeat);
	peer_status_set_endpoint(follower, LEADER, false);
	assert_true(peer_status_lacks_endpoint(follower, FOLLOWER));
	peer_status_set_endpoint(follower, FOLLOWER, true);
	assert_false(peer_status_lacks_endpoint(follower, FOLLOWER));

	/* A node that is promoted has none to compare itself with. */
	peer_status_set_endpoint(follower, FOLLOWER, false);
	heartbeat.from = FOLLOWER;
	peer_status_tell(follower, &heartbeat);
	assert_false(peer_status_lacks_endpoint(follower, FOLLOWER));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_lacks_travel_with_and_without_a_check, set_up),
		cmocka_unit_test_setup(test_each_round_is_answered_again, set_up),
		cmocka_unit_test_setup(test_late_answers_do_not_count, set_up),
		cmocka_unit_test_setup(test_answer_of_a_node_that_is_down_expires, set_up),
		cmocka_unit_test_setup(test_older_version, set_up),
		cmocka_unit_test_setup(test_room_travels, set_up),
		cmocka_unit_test_setup(test_misfits_travel_both_ways, set_up),
		cmocka_unit_test_setup(test_settings_count_from_the_promotion, set_up),
		cmocka_unit_test_setup(test_only_news_wakes, set_up),
		cmocka_unit_test_setup(test_refusal_belongs_to_one_leader, set_up),
		cmocka_unit_test_setup(test_endpoint_is_compared_with_the_last_primary, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
