/*-------------------------------------------------------------------------
 *
 * test_certainty.c
 *		Unit tests of the waits for what is visible, but may be lost.
 *
 * If this broke, a client would be shown a row that the next failover loses.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "commit_fixture.h"

static void
open_database(void)
{
	if (sleeps == 3)
		shared_fixture_enter(SERVER_PRIMARY);
}

/* What it has inherited may be lost with it, until its own first record is not. */
static void
test_new_primary_lets_nobody_see_its_data(void **state)
{
	meanwhile = open_database;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	certainty_await_outcomes();
	assert_int_equal(sleeps, 3);
}

static void
confirm_one_abandoned(void)
{
	own_index = abandoned() - 1;
	abandoned_end();
}

static void
test_who_waits_for_abandoned_commits(void **state)
{
	meanwhile = confirm_one_abandoned;
	for (own_index = 0; own_index < MaxConnections; own_index++)
		abandoned_begin();
	assert_true(certainty_await_reading());
	assert_int_equal(abandoned(), MaxConnections);
	assert_true(certainty_await_writing());
	assert_int_equal(abandoned(), MaxConnections / 4 - 1);
	certainty_await_outcomes();
	assert_int_equal(abandoned(), 0);
}

/* Each commit is abandoned before the former one ends, but the first of all lasts longer. */
static void
abandon_in_turn(void)
{
	own_index = 1 + sleeps % 2;
	abandoned_begin();
	own_index = 2 - sleeps % 2;
	abandoned_end();
	own_index = 0;
	if (sleeps == 5)
		abandoned_end();
}

static void
test_nobody_waits_for_later_abandoned_commits(void **state)
{
	meanwhile = abandon_in_turn;
	for (own_index = 0; own_index < 2; own_index++)
		abandoned_begin();
	certainty_await_outcomes();
	assert_int_equal(sleeps, 5);
	assert_int_equal(abandoned(), 1);
	own_index = 2;
	abandoned_end();
}

static void
strand_late(void)
{
	if (sleeps == 3)
		pg_atomic_write_u32(&shared_state->failover.stranding, STRANDED_READABLE);
}

static void
test_write_waits_until_the_leader_is_stranded(void **state)
{
	meanwhile = strand_late;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	assert_false(certainty_await_writing());
	assert_int_equal(sleeps, 3);
}

static void
leave_late(void)
{
	has_client_left = sleeps == 3;
}

static void
test_wait_ends_when_the_client_leaves(void **state)
{
	meanwhile = leave_late;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	ASSERT_ERROR(certainty_await_outcomes(), "connection to client lost");
	assert_int_equal(error.level, FATAL);
	assert_int_equal(sleeps, 3);
}

static void
raise_doubt(XLogRecPtr end)
{
	pg_atomic_write_u64(&shared_state->failover.doubt, end);
}

/* The client that tries again, and finds its row there. */
static void
test_no_answer_from_what_may_be_lost(void **state)
{
	certainty_await_outcomes();
	raise_doubt(COMMITTED);
	meanwhile = confirm_late;
	commit(NULL);
	assert_int_equal(sleeps, 3);
	assert_answered();

	/* Who has read nothing can always ask how the server is. */
	confirmed = InvalidXLogRecPtr;
	raise_doubt(COMMITTED);
	commit(NULL);
	assert_int_equal(sleeps, 3);

	/* A later doubt includes the former ones, not the other way round. */
	raise_doubt(COMMITTED + 1);
	write_something();
	sleeps = 0;
	commit(NULL);
	assert_int_equal(doubt(), COMMITTED + 1);
}

static bool
is_error_sent(int code)
{
	ErrorData	message = {.elevel = ERROR,.sqlerrcode = code,.output_to_client = true};

	emit_log_hook(&message);
	assert_int_equal(is_disconnected, !message.output_to_client);
	return message.output_to_client;
}

static void
test_no_error_from_what_may_be_lost(void **state)
{
	raise_doubt(COMMITTED);
	assert_true(is_error_sent(ERRCODE_SYNTAX_ERROR));
	raise_doubt(InvalidXLogRecPtr);
	certainty_await_outcomes();
	assert_true(is_error_sent(ERRCODE_UNIQUE_VIOLATION));
	raise_doubt(COMMITTED);
	assert_true(is_error_sent(ERRCODE_QUERY_CANCELED));
	assert_false(is_error_sent(ERRCODE_UNIQUE_VIOLATION));
}

/* What it has confirmed to its publisher would be permanently lost. */
static void
test_subscriptions(void **state)
{
	MyBackendType = B_BG_WORKER;
	is_logical_worker = true;
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
	write_something();
	commit(expect_wait);

	/* It reads how far it has come; and it has applied COMMIT PREPARED. */
	raise_doubt(COMMITTED);
	confirmed = InvalidXLogRecPtr;
	meanwhile = confirm_late;
	commit(NULL);
	assert_int_equal(sleeps, 3);
	confirmed = InvalidXLogRecPtr;
	sleeps = 0;
	XactLastRecEnd = WRITTEN;
	commit(NULL);
	assert_int_equal(sleeps, 3);
	assert_answered();
}

/* A leader without standbys answers parallel queries too. */
static void
test_parallel_worker_leaves_the_wait_to_its_leader(void **state)
{
	MyBackendType = B_BG_WORKER;
	ParallelWorkerNumber = 0;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	commit(NULL);
	assert_int_equal(sleeps, 0);
}

/* Nothing is ever open there. */
static void
test_workers_of_a_standby(void **state)
{
	MyBackendType = B_BG_WORKER;
	is_in_recovery = true;
	shared_fixture_enter(SERVER_AWAITING_QUORUM);
	commit(NULL);
	assert_int_equal(sleeps, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_new_primary_lets_nobody_see_its_data),
		TEST(test_who_waits_for_abandoned_commits),
		TEST(test_nobody_waits_for_later_abandoned_commits),
		TEST(test_write_waits_until_the_leader_is_stranded),
		TEST(test_wait_ends_when_the_client_leaves),
		TEST(test_no_answer_from_what_may_be_lost),
		TEST(test_no_error_from_what_may_be_lost),
		TEST(test_subscriptions),
		TEST(test_parallel_worker_leaves_the_wait_to_its_leader),
		TEST(test_workers_of_a_standby),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin, NULL);
}
