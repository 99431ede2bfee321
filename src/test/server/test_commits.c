/*-------------------------------------------------------------------------
 *
 * test_commits.c
 *		Unit tests of what clients are told of their commits.
 *
 * If this broke, a client would be told of a commit that the next failover loses,
 * or the whole server would end with a commit that cannot be confirmed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "commit_fixture.h"

/* SyncRepWaitForLSN() gives up, with a warning. */
static void
cancel(void)
{
	ErrorData	warning = {.elevel = WARNING,.output_to_server = true};

	process.waitLSN = COMMITTED;
	emit_log_hook(&warning);
	process.waitLSN = InvalidXLogRecPtr;
}

static void
assert_not_answered(void)
{
	assert_int_equal(whereToSendOutput, DestNone);
	assert_true(ProcDiePending && InterruptPending && is_disconnected);
	assert_int_equal(abandoned(), 0);
	assert_int_equal(error.level, WARNING);
}

/* ... and what the session has set is as it was. */
static void
test_every_commit_waits(void **state)
{
	static const int levels[] = {
		SYNCHRONOUS_COMMIT_OFF, SYNCHRONOUS_COMMIT_LOCAL_FLUSH, SYNCHRONOUS_COMMIT_REMOTE_WRITE
	};

	for (int i = 0; i < lengthof(levels); i++)
	{
		confirmed = InvalidXLogRecPtr;
		synchronous_commit = wait_level = levels[i];
		write_something();
		commit(expect_wait);
		assert_answered();
		assert_int_equal(synchronous_commit, levels[i]);
		assert_int_equal(wait_level, levels[i]);
	}

	/* A commit that fails before it is made. */
	write_something();
	callback(XACT_EVENT_PRE_COMMIT, NULL);
	callback(XACT_EVENT_ABORT, NULL);
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_WRITE);
	assert_int_equal(client_min_messages, NOTICE);
}

static void
expect_longer_wait(void)
{
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_APPLY);
	confirm_commit();
}

static void
test_session_may_wait_for_more(void **state)
{
	synchronous_commit = SYNCHRONOUS_COMMIT_REMOTE_APPLY;
	write_something();
	commit(expect_longer_wait);
	assert_answered();
}

/* What PostgreSQL says of the wait would take buffered results along. */
static void
cancel_in_silence(void)
{
	assert_int_equal(client_min_messages, ERROR);
	cancel();

	/* Only now would PostgreSQL make it visible. */
	assert_int_equal(confirmed, COMMITTED);
}

/* A canceled commit keeps its client for a second. */
static void
confirm_without_client(void)
{
	now_ns += is_disconnected ? 0 : CLOCK_NS_PER_S;
	assert_true(is_disconnected || (sleeps == 1 && !ProcDiePending));
	assert_int_equal(abandoned(), is_disconnected);
	confirm_late();
}

static void
test_no_answer_unless_confirmed(void **state)
{
	write_something();
	confirmed = COMMITTED - 1;
	meanwhile = confirm_without_client;
	commit(cancel_in_silence);
	assert_not_answered();
	assert_int_equal(doubt(), 0);
	assert_int_equal(client_min_messages, NOTICE);
}

static void
confirm_and_cancel(void)
{
	confirm_commit();
	cancel();
}

static void
test_interrupt_after_confirmation(void **state)
{
	write_something();
	commit(confirm_and_cancel);
	assert_answered();
}

static int	confirming_sleep;

static void
confirm_in_time(void)
{
	now_ns += guc_heartbeat_interval_ms * 4 * CLOCK_NS_PER_MS;
	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
	assert_int_equal(is_disconnected, sleeps > 3);
	if (sleeps == confirming_sleep)
		confirm_commit();
}

static void
test_cancel_leaves_the_quorum_some_time(void **state)
{
	meanwhile = confirm_in_time;

	/* The second commit has its own time, and more with slower heartbeats. */
	for (int i = 1; i <= 2; i++)
	{
		guc_heartbeat_interval_ms = 100 * i;
		confirmed = sleeps = 0;
		confirming_sleep = 3;
		write_something();
		commit(cancel);
		assert_answered();
	}
	confirmed = sleeps = 0;
	confirming_sleep = 4;
	write_something();
	commit(cancel);
	assert_not_answered();
}

static void
test_termination_leaves_it_none(void **state)
{
	meanwhile = confirm_without_client;
	ProcDiePending = true;
	write_something();
	commit(cancel);
	assert_not_answered();
}

static void
terminate_and_shut_down(void)
{
	ProcDiePending = true;
	if (sleeps == 3)
		pg_atomic_write_u32(&shared_state->workers[WORKER_LAUNCHER].pid, 0);
}

static void
test_only_shutdown_ends_the_wait(void **state)
{
	meanwhile = terminate_and_shut_down;
	write_something();
	commit(cancel);
	assert_int_equal(sleeps, 3);
	assert_not_answered();
	assert_int_equal(doubt(), COMMITTED);
}

/* PostgreSQL's wait ends, and asks for no check for interrupts. */
static void
lose_postmaster(void)
{
	postmaster_possibly_dead = true;
	ProcDiePending = true;
	whereToSendOutput = DestNone;
}

static void
test_connection_ends_with_postmaster(void **state)
{
	write_something();
	if (sigsetjmp(exit_point, 0) == 0)
	{
		commit(lose_postmaster);
		fail_msg("the locks are released");
	}
	assert_int_equal(doubt(), COMMITTED);
}

static void
reload_and_confirm(void)
{
	assert_int_equal(doubt(), COMMITTED);
	ConfigReloadPending = true;
	confirm_late();
}

/* PostgreSQL may not know yet that it has to wait, or not any more. */
static void
test_wait_that_was_none(void **state)
{
	meanwhile = reload_and_confirm;
	write_something();
	commit(NULL);
	assert_int_equal(sleeps, 3);
	certainty_await_outcomes();
	assert_answered();
}

/* The ticker may lag behind a reload that has turned commit_quorum on. */
static void
turn_quorum_off(void)
{
	pg_atomic_write_u64(&shared_state->failover.without_quorum, COMMITTED);
	ConfigReloadPending = sleeps == 3;
}

static void
test_wait_ends_with_commit_quorum(void **state)
{
	meanwhile = turn_quorum_off;
	write_something();
	commit(NULL);
	assert_int_equal(sleeps, 3);
	assert_false(is_disconnected);
}

/* Its own disk is the quorum. */
static void
test_single_node_flushes(void **state)
{
	guc_peers.count = 1;
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
	write_something();
	commit(expect_wait);
	assert_answered();
}

/* An asynchronous commit would be acknowledged, and then not be handed over. */
static void
test_commit_in_a_switchover_is_flushed(void **state)
{
	guc_commit_quorum = false;
	shared_fixture_enter(SERVER_SWITCHOVER);
	write_something();
	flushes = 0;
	commit(NULL);
	assert_int_equal(flushes, 1);
}

static void
lose_lease(void)
{
	now_ns += CLOCK_NS_PER_S;
	sleeps = 0;
	is_awaiting_lease = true;
}

static void
renew_lease_late(void)
{
	if (sleeps == 3)
		shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
}

static void
test_commit_waits_for_the_lease(void **state)
{
	meanwhile = renew_lease_late;
	confirm_commit();
	for (int has_quorum = 0; has_quorum <= 1; has_quorum++)
	{
		guc_commit_quorum = has_quorum;
		write_something();
		lose_lease();
		commit(NULL);
		assert_int_equal(sleeps, 3);
		assert_answered();
		assert_int_equal(InterruptHoldoffCount, 0);
	}

	/* So does a write that leaves no WAL. */
	commits_observe_write();
	lose_lease();
	commit(NULL);
	assert_int_equal(sleeps, 3);

	/* What wrote nothing must be able to end, as must who has asked for it. */
	lose_lease();
	commit(NULL);
	assert_int_equal(sleeps, 0);
	assert_answered();
}

static void
cancel_and_renew_lease(void)
{
	QueryCancelPending = true;
	renew_lease_late();
}

/* The interrupt is still pending, and ends PostgreSQL's wait for the standbys. */
static void
cancel_again(void)
{
	assert_int_equal(InterruptHoldoffCount, 2);
	sleeps = 0;
	meanwhile = confirm_without_client;
	cancel();
	assert_int_equal(confirmed, COMMITTED);
}

/* Another extension may have committed its part, so the commit has to go on. */
static void
test_interrupt_does_not_fail_a_commit_without_the_lease(void **state)
{
	write_something();
	lose_lease();
	meanwhile = cancel_and_renew_lease;
	commit(cancel_again);
	assert_not_answered();
	assert_int_equal(doubt(), 0);
	assert_int_equal(InterruptHoldoffCount, 0);
}

static void
test_interrupt_does_not_fail_a_paced_commit(void **state)
{
	write_something();
	is_paced = true;
	QueryCancelPending = true;
	commit(cancel_again);
	assert_not_answered();
	assert_int_equal(InterruptHoldoffCount, 0);
}

static void
send_cancel(void)
{
	if (filter_cancel(SIGINT))
		QueryCancelPending = true;
}

/* Without a wait for the standbys, nothing else would consume the cancel. */
static void
test_no_cancel_is_reported_for_a_commit(void **state)
{
	guc_commit_quorum = false;
	write_something();
	lose_lease();
	meanwhile = cancel_and_renew_lease;
	commit(NULL);
	assert_answered();
	assert_false(QueryCancelPending);

	/* Nor is it for a commit that has not waited. */
	shared_fixture_publish(SELF, TERM, CLOCK_NS_PER_S);
	write_something();
	commit(send_cancel);
	assert_false(QueryCancelPending);

	/* That includes the time until the answer, but not the next statement. */
	send_cancel();
	assert_false(QueryCancelPending);
	is_in_transaction = true;
	send_cancel();
	assert_true(QueryCancelPending);

	/* What has only read leaves a cancel to PostgreSQL. */
	commit(NULL);
	assert_true(QueryCancelPending);
}

static void
expire_statement_timeout(void)
{
	has_expired[STATEMENT_TIMEOUT] = true;
	send_cancel();
}

/* Begins a procedure, whose statement timeout expires during its first commit, or just after that. */
static void
commit_in_procedure(bool expires_during)
{
	message_start++;
	QueryCancelPending = false;
	ActivePortal = (Portal) &process;
	confirm_commit();
	write_something();
	commit(expires_during ? expire_statement_timeout : NULL);
	if (!expires_during)
		expire_statement_timeout();
	assert_false(QueryCancelPending);
}

static void
test_procedure_that_ends_is_not_canceled(void **state)
{
	for (int i = 0; i < 4; i++)
	{
		guc_commit_quorum = i / 2;
		commit_in_procedure(i % 2);

		/* Its caller commits too, and then the statement does. */
		commit(NULL);
		ActivePortal = NULL;
		commit(NULL);
		assert_false(QueryCancelPending || has_expired[STATEMENT_TIMEOUT] || is_timing);

		/* In a pipeline, the next statement begins without that commit. */
		commit_in_procedure(i % 2);
		message_start++;
		handle_timeout();
		commits_observe_write();
		assert_false(QueryCancelPending);
	}
}

static void
test_procedure_that_goes_on_is_canceled(void **state)
{
	for (int expires_during = 0; expires_during <= 1; expires_during++)
	{
		commit_in_procedure(expires_during);
		commits_observe_write();
		assert_true(QueryCancelPending && has_expired[STATEMENT_TIMEOUT]);

		/* A function can write without a statement that shows it. */
		commit_in_procedure(expires_during);
		write_something();
		callback(XACT_EVENT_PRE_COMMIT, NULL);
		assert_true(QueryCancelPending);
		callback(XACT_EVENT_ABORT, NULL);

		/* It only reads, or rolls back, but for long. */
		commit_in_procedure(expires_during);
		callback(XACT_EVENT_ABORT, NULL);
		assert_true(is_timing);
		handle_timeout();
		assert_true(QueryCancelPending);
	}

	/* A wait for a lock ends on time. */
	commit_in_procedure(true);
	has_expired[LOCK_TIMEOUT] = true;
	send_cancel();
	assert_true(QueryCancelPending);
}

static void
cancel_once_and_renew_lease(void)
{
	QueryCancelPending |= sleeps == 1;
	renew_lease_late();
}

static void
expect_cancel(void)
{
	assert_true(QueryCancelPending);
	confirm_commit();
}

static void
test_cancel_reaches_the_wait_for_the_standbys(void **state)
{
	write_something();
	lose_lease();
	meanwhile = cancel_once_and_renew_lease;
	commit(expect_cancel);
	assert_false(QueryCancelPending);
}

static void
leave_and_prolong_lapse(void)
{
	has_client_left = true;
	is_lapse_brief = sleeps < 3;
}

static void
test_commit_without_client_ends_with_a_long_lapse(void **state)
{
	write_something();
	lose_lease();
	meanwhile = leave_and_prolong_lapse;
	ASSERT_ERROR(commit(NULL), "rolling back an interrupted commit");
	assert_int_equal(error.level, FATAL);
	assert_int_equal(sleeps, 3);
	assert_true(is_disconnected);
	callback(XACT_EVENT_ABORT, NULL);
	assert_int_equal(abandoned(), 0);
}

/* As in a paused cluster. */
static void
test_commit_with_client_outlasts_a_long_lapse(void **state)
{
	confirm_commit();
	write_something();
	lose_lease();
	is_lapse_brief = false;
	meanwhile = renew_lease_late;
	commit(NULL);
	assert_answered();
}

static void
shut_down_late(void)
{
	is_shutting_down = sleeps >= 2;
	if (sleeps == 3)
		pg_atomic_write_u32(&shared_state->workers[WORKER_LAUNCHER].pid, 0);
}

/* A handover counts like a lapse: the successor is to have all that is acknowledged. */
static void
test_shutdown_ends_the_wait_without_an_answer(void **state)
{
	guc_commit_quorum = false;
	shared_fixture_enter(SERVER_HANDED_OVER);
	write_something();
	is_awaiting_lease = true;
	meanwhile = shut_down_late;
	commit(NULL);
	assert_int_equal(sleeps, 3);
	assert_not_answered();
}

static void
test_exiting_session_does_not_wait_for_the_lease(void **state)
{
	write_something();
	lose_lease();
	proc_exit_inprogress = true;
	ASSERT_ERROR(commit(NULL), "does not hold the lease");
}

static void
test_second_phase_waits_for_the_lease(void **state)
{
	lose_lease();
	is_awaiting_lease = false;
	meanwhile = renew_lease_late;
	commits_begin_second_phase();
	assert_int_equal(sleeps, 3);
	callback(XACT_EVENT_ABORT, NULL);

	shared_fixture_enter(SERVER_HANDED_OVER);
	ASSERT_ERROR(commits_begin_second_phase(), "does not hold the lease");
}

static void
test_what_does_not_wait(void **state)
{
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;

	/* Temporary tables only; hint bits only */
	top_xid = 1000;
	commit(expect_no_wait);
	XactLastRecEnd = WRITTEN;
	commit(expect_no_wait);

	write_something();
	MyBackendType = B_AUTOVAC_WORKER;
	commit(expect_no_wait);
	MyBackendType = B_BACKEND;

	write_something();
	guc_commit_quorum = false;
	commit(expect_no_wait);
	assert_answered();
}

/* ----------
 * Two phases
 * ----------
 */

static void
confirm_all(void)
{
	confirmed = FLUSHED;
}

static void
test_first_phase(void **state)
{
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
	meanwhile = confirm_all;
	top_xid = 1000;
	callback(XACT_EVENT_PRE_PREPARE, NULL);
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	callback(XACT_EVENT_PREPARE, NULL);
	assert_int_equal(sleeps, 1);
	assert_answered();

	confirmed = sleeps = 0;
	meanwhile = confirm_without_client;
	callback(XACT_EVENT_PRE_PREPARE, NULL);
	InterruptHoldoffCount++;
	cancel();
	callback(XACT_EVENT_PREPARE, NULL);
	assert_not_answered();
}

/* Others have written more, but what is confirmed covers the record, unless it ends at a page. */
static void
test_first_phase_waits_once(void **state)
{
	static const struct
	{
		XLogRecPtr	begin;
		XLogRecPtr	confirmed;
		int			sleeps;
	}			rows[] = {
		{WRITTEN, COMMITTED, 0}, {WRITTEN, WRITTEN, 1}, {0x2FFFFF0, 0x3000000, 1}
	};

	meanwhile = confirm_all;
	for (int i = 0; i < lengthof(rows); i++)
	{
		ProcLastRecPtr = rows[i].begin;
		confirmed = rows[i].confirmed;
		sleeps = 0;
		callback(XACT_EVENT_PRE_PREPARE, NULL);
		callback(XACT_EVENT_PREPARE, NULL);
		assert_int_equal(sleeps, rows[i].sleeps);
	}
}

static void
test_second_phase(void **state)
{
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
	commits_begin_second_phase();
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_REMOTE_FLUSH);
	XactLastRecEnd = WRITTEN;
	confirmed = WRITTEN;
	commits_end_second_phase();
	assert_int_equal(synchronous_commit, SYNCHRONOUS_COMMIT_OFF);
	commit(NULL);
	assert_answered();

	commits_begin_second_phase();
	XactLastRecEnd = COMMITTED;
	meanwhile = confirm_without_client;
	InterruptHoldoffCount++;
	cancel();
	commits_end_second_phase();
	assert_not_answered();
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_every_commit_waits),
		TEST(test_session_may_wait_for_more),
		TEST(test_no_answer_unless_confirmed),
		TEST(test_interrupt_after_confirmation),
		TEST(test_cancel_leaves_the_quorum_some_time),
		TEST(test_termination_leaves_it_none),
		TEST(test_only_shutdown_ends_the_wait),
		TEST(test_connection_ends_with_postmaster),
		TEST(test_wait_that_was_none),
		TEST(test_wait_ends_with_commit_quorum),
		TEST(test_single_node_flushes),
		TEST(test_commit_in_a_switchover_is_flushed),
		TEST(test_commit_waits_for_the_lease),
		TEST(test_interrupt_does_not_fail_a_commit_without_the_lease),
		TEST(test_interrupt_does_not_fail_a_paced_commit),
		TEST(test_no_cancel_is_reported_for_a_commit),
		TEST(test_procedure_that_ends_is_not_canceled),
		TEST(test_procedure_that_goes_on_is_canceled),
		TEST(test_cancel_reaches_the_wait_for_the_standbys),
		TEST(test_commit_without_client_ends_with_a_long_lapse),
		TEST(test_commit_with_client_outlasts_a_long_lapse),
		TEST(test_shutdown_ends_the_wait_without_an_answer),
		TEST(test_exiting_session_does_not_wait_for_the_lease),
		TEST(test_second_phase_waits_for_the_lease),
		TEST(test_what_does_not_wait),
		TEST(test_first_phase),
		TEST(test_first_phase_waits_once),
		TEST(test_second_phase),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin, NULL);
}
