/*-------------------------------------------------------------------------
 *
 * test_session_sockets.c
 *		Unit tests of the rules of sessions against copies of a running machine's memory.
 *
 * Such a copy has the session of its original, and differs only in its socket, and in that it does
 * not receive challenges.  src/test/explore/drills.c has the same rules with whole clusters.
 *
 *-------------------------------------------------------------------------
 */
#include "session_fixture.h"

#define OTHER_SOURCE	(PEER_SOURCE + 1)

static SessionTable table;

/* Returns the verdict on a message of the peer's session that comes from that socket. */
static SessionResult
ask_from(uint64_t source, RaftMessageType type, uint64_t nonce, uint64_t sequence)
{
	RaftMessage message = {.type = type,.from = 1,.from_session = PEER_SESSION,.to_session = OWN_SESSION};

	message.nonce = nonce;
	return session_check(&table, &message, source, sequence, draw_random());
}

static int
open_session(void **state)
{
	assert_true(session_table_init(&table, OWN_SESSION, 3, draw_random()));
	assert_int_equal(ask_sequence(&table, 1), SESSION_ACCEPTED);
	return 0;
}

/* The copy is not believed, and does not push its original's sequence numbers out of the window. */
static void
test_copy_that_overtakes(void **state)
{
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_HEARTBEAT, 0, 1), SESSION_DROP_REPLAY);
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_HEARTBEAT, 0, 2), SESSION_UNPROVEN);
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_PROBE, 0, 3), SESSION_STRANGER);
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_PROBE_REPLY, 4711, 5 * SESSION_WINDOW), SESSION_UNPROVEN);

	/* The original answers the challenge. */
	assert_int_equal(ask_from(PEER_SOURCE, RAFT_MESSAGE_PROBE_REPLY, session_challenge(&table, 1), 2),
					 SESSION_ACCEPTED);
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_VOTE, 0, 3), SESSION_UNPROVEN);
	assert_int_equal(ask_sequence(&table, 3), SESSION_ACCEPTED);
}

static void
test_peer_with_a_new_socket(void **state)
{
	uint64_t	challenge = session_challenge(&table, 1);

	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_PROBE_REPLY, challenge, 2), SESSION_ACCEPTED);
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_HEARTBEAT, 0, 3), SESSION_ACCEPTED);

	/*
	 * The old socket needs a proof now, and the answer that was given is
	 * none.
	 */
	assert_int_equal(ask_from(PEER_SOURCE, RAFT_MESSAGE_PROBE_REPLY, challenge, 4), SESSION_UNPROVEN);
}

static void
test_exit_resignation(void **state)
{
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_RESIGN, 0, 2), SESSION_ACCEPTED);
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_RESIGN, 0, 2), SESSION_DROP_REPLAY);
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_HEARTBEAT, 0, 3), SESSION_UNPROVEN);
}

/* A copy of the leader has sent heartbeats before it shuts down, even if only with used numbers. */
static void
test_exit_resignation_of_a_copy(void **state)
{
	assert_int_equal(ask_from(OTHER_SOURCE, RAFT_MESSAGE_HEARTBEAT, 0, 1), SESSION_DROP_REPLAY);
	assert_int_equal(ask_from(OTHER_SOURCE + 1, RAFT_MESSAGE_RESIGN, 0, 2), SESSION_UNPROVEN);
	assert_int_equal(ask_from(PEER_SOURCE, RAFT_MESSAGE_RESIGN, 0, 2), SESSION_ACCEPTED);
}

static void
test_late_echo_opens_no_session(void **state)
{
	assert_true(session_table_init(&table, OWN_SESSION, 3, draw_random()));
	session_require_proofs(&table);
	assert_int_equal(ask_from(PEER_SOURCE, RAFT_MESSAGE_PROBE, 0, 1), SESSION_STRANGER);
	assert_int_equal(ask_from(PEER_SOURCE, RAFT_MESSAGE_PROBE_REPLY, 4711, 2), SESSION_UNPROVEN);
	assert_int_equal(ask_from(PEER_SOURCE, RAFT_MESSAGE_PROBE_REPLY, session_challenge(&table, 1), 3),
					 SESSION_ACCEPTED);
}

#define TEST(function)	cmocka_unit_test_setup(function, open_session)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_copy_that_overtakes),
		TEST(test_peer_with_a_new_socket),
		TEST(test_exit_resignation),
		TEST(test_exit_resignation_of_a_copy),
		TEST(test_late_echo_opens_no_session),
	};

	begin_tests();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
