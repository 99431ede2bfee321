/*-------------------------------------------------------------------------
 *
 * test_unconfirmed.c
 *		Unit tests of commits without a quorum.
 *
 * If this broke, such commits would have no limit, or a publisher would forget what a failover then loses.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "commit_fixture.h"

/* Lets the transaction's WAL end at that distance from the committed position, with a limit of 1 kB. */
static void
write_at_distance(uint64 distance)
{
	guc_max_unconfirmed_kb = 1;
	synchronous_commit = wait_level = SYNCHRONOUS_COMMIT_OFF;
	confirmed = WRITTEN - distance;
	pg_atomic_write_u64(&shared_state->failover.committed, confirmed);
	write_something();
}

static void
test_permission_has_its_limits(void **state)
{
	write_at_distance(1024);
	commit(expect_no_wait);
	write_at_distance(1025);
	commit(expect_wait);

	/* A prohibition ends with its transaction. */
	write_at_distance(0);
	unconfirmed_forbid();
	commit(expect_wait);
	write_at_distance(0);
	commit(expect_no_wait);

	/* It may have read a commit that should have waited. */
	write_at_distance(0);
	certainty_raise_doubt(COMMITTED);
	commit(expect_wait);

	write_at_distance(0);
	MyBackendType = B_BG_WORKER;
	commit(expect_wait);
}

static void
commit_unconfirmed(void)
{
	write_at_distance(0);
	commit(expect_no_wait);
	received[0] = '\0';
}

static void
test_outcome_waits_for_a_quorum(void **state)
{
	meanwhile = confirm_late;
	certainty_await_unconfirmed();
	assert_int_equal(sleeps, 0);
	commit_unconfirmed();
	certainty_await_unconfirmed();
	assert_int_equal(sleeps, 3);
}

/* Commits a write that has found nothing to do, and returns whether that has waited. */
static bool
empty_write_waits(void)
{
	confirmed = WRITTEN;
	sleeps = 0;
	is_awaiting_lease = true;
	commits_observe_write();
	commit(NULL);
	assert_int_equal(InterruptHoldoffCount, 0);
	return sleeps > 0;
}

static void
test_empty_write_waits_without_the_permission(void **state)
{
	meanwhile = confirm_late;
	assert_false(empty_write_waits());
	commit_unconfirmed();
	assert_false(empty_write_waits());
	unconfirmed_forbid();
	assert_true(empty_write_waits());
	synchronous_commit = SYNCHRONOUS_COMMIT_ON;
	assert_true(empty_write_waits());
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
	guc_max_unconfirmed_kb = 0;
	assert_true(empty_write_waits());
	assert_int_equal(confirmed, COMMITTED);
	assert_answered();

	/* A mere query does not wait. */
	confirmed = sleeps = 0;
	commit(NULL);
	assert_int_equal(sleeps, 0);
}

/* Another session has written the record that has reserved the number, and may never flush it. */
static void
test_drawn_number_waits_for_its_record(void **state)
{
	meanwhile = confirm_late;
	sequence_record = WRITTEN;
	assert_false(empty_write_waits());
	sequence_record = COMMITTED;
	last_flushed = InvalidXLogRecPtr;
	assert_true(empty_write_waits());
	assert_int_equal(last_flushed, COMMITTED);
	assert_int_equal(confirmed, COMMITTED);
	assert_answered();

	guc_commit_quorum = false;
	assert_false(empty_write_waits());
}

/* No statement tells that a worker has drawn a number, but it does not wait for more than that. */
static void
test_worker_waits_only_for_its_numbers(void **state)
{
	commit_unconfirmed();
	MyBackendType = B_BG_WORKER;
	confirmed = WRITTEN;
	commit(NULL);

	sequence_record = COMMITTED;
	is_awaiting_lease = true;
	meanwhile = confirm_late;
	commit(NULL);
	assert_int_equal(confirmed, COMMITTED);
}

static void
cancel_in_vain(void)
{
	QueryCancelPending = true;
	now_ns += CLOCK_NS_PER_S;
	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
}

/* It may have written to a foreign table, so it must get neither an error nor an answer. */
static void
test_canceled_empty_write_is_not_answered(void **state)
{
	commit_unconfirmed();
	guc_max_unconfirmed_kb = 0;
	meanwhile = cancel_in_vain;
	assert_true(empty_write_waits());
	assert_true(is_disconnected && ProcDiePending && !QueryCancelPending);
	assert_int_equal(abandoned(), 0);
}

/* ----------
 * A subscription's reports.  None of these tests may sleep.
 * ----------
 */

static void
test_report_passes_without_such_commits(void **state)
{
	received[0] = '\0';
	flushes = 0;
	subscriber->send("r1", 2);
	assert_string_equal(received, "1");
	assert_int_equal(flushes, 0);
	assert_null(awaited_event);
}

static void
test_report_is_held_back(void **state)
{
	/* For another session's commit, and for its own */
	for (int is_own = 0; is_own <= 1; is_own++)
	{
		MyBackendType = is_own ? B_BG_WORKER : B_BACKEND;
		is_applying = is_own;
		commit_unconfirmed();
		subscriber->send("r1", 2);
		assert_int_equal(last_flushed, COMMITTED);
		confirmed = COMMITTED - 1;
		subscriber->after_receive(true);
		assert_string_equal(received, "");
		assert_ptr_equal(awaited_event, &shared_state->failover.committed_changed);

		confirm_commit();
		subscriber->after_receive(false);
		subscriber->after_receive(false);
		assert_string_equal(received, "1");
		assert_null(awaited_event);
	}
}

/* The quorum is always behind a busy subscription, so the first report must not wait for later commits. */
static void
test_later_reports_replace_each_other(void **state)
{
	commit_unconfirmed();
	subscriber->send("r1", 2);
	inserted = COMMITTED + 8;
	subscriber->send("r2", 2);
	inserted = COMMITTED + 16;
	subscriber->send("r3", 2);
	assert_int_equal(last_flushed, COMMITTED);

	confirmed = COMMITTED + 8;
	subscriber->after_receive(true);
	assert_string_equal(received, "1");
	assert_int_equal(last_flushed, inserted);
	assert_non_null(awaited_event);
	confirmed = inserted;
	subscriber->after_receive(true);
	assert_string_equal(received, "13");
}

static void
test_only_reports_are_held_back(void **state)
{
	commit_unconfirmed();
	subscriber->send("h1", 2);
	assert_string_equal(received, "1");
}

static void
test_reports_end_with_the_stream(void **state)
{
	commit_unconfirmed();
	subscriber->send("r1", 2);
	subscriber->end();
	assert_null(awaited_event);
	confirm_commit();
	subscriber->after_receive(true);
	assert_string_equal(received, "");
}

static void
test_report_passes_once_commit_quorum_is_off(void **state)
{
	commit_unconfirmed();
	subscriber->send("r1", 2);
	guc_commit_quorum = false;
	subscriber->after_receive(true);
	assert_string_equal(received, "1");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_permission_has_its_limits),
		TEST(test_outcome_waits_for_a_quorum),
		TEST(test_empty_write_waits_without_the_permission),
		TEST(test_drawn_number_waits_for_its_record),
		TEST(test_worker_waits_only_for_its_numbers),
		TEST(test_canceled_empty_write_is_not_answered),
		TEST(test_report_passes_without_such_commits),
		TEST(test_report_is_held_back),
		TEST(test_later_reports_replace_each_other),
		TEST(test_only_reports_are_held_back),
		TEST(test_reports_end_with_the_stream),
		TEST(test_report_passes_once_commit_quorum_is_off),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin, NULL);
}
