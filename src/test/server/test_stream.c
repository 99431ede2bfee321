/*-------------------------------------------------------------------------
 *
 * test_stream.c
 *		Unit tests of a standby's stream of WAL: what it confirms, and where it
 *		ends.
 *
 * If this broke, a client would be told of a commit that the next leader does not
 * have; or a standby would go on with a former leader.
 *
 *-------------------------------------------------------------------------
 */
#include "stream_fixture.h"

/* ----------
 * What is confirmed
 * ----------
 */

/* Only what lies on the leader's own timeline, and once that is noted. */
static void
test_first_bytes_of_a_timeline(void **state)
{
	connect_with("");
	timelines_join(5);
	start_stream(TERM);
	assert_int_equal(report(replayed), 0);
	assert_int_equal(report(FORK), 0);
	assert_int_equal(timelines_joined(), 5);
	assert_int_equal(pg_atomic_read_u32(&shared_state->failover.unjoined_timeline), TERM);
	assert_int_equal(report(FORK + 1), FORK + 1);
	assert_int_equal(timelines_joined(), TERM);
	assert_int_equal(pg_atomic_read_u32(&shared_state->failover.unjoined_timeline), 0);
	start_stream(TERM);
	assert_int_equal(report(FORK), FORK);
}

static void
report_past_the_fork(void)
{
	(void) report(FORK + 1);
}

static void
test_crash_before_the_timeline_is_recorded(void **state)
{
	int			steps = 0;

	do
	{
		(void) remove(TIMELINE_FILE);
		timelines_join(5);
		start_stream(TERM);
		sent_size = 0;
		if (!crashes_after(steps++, report_past_the_fork))
			break;
		assert_int_equal(sent_size, 0);
	} while (true);
	assert_int_equal(sent_size, REPORT_SIZE);
	assert_true(steps > 3);
}

static void
test_only_to_the_leader_of_the_term(void **state)
{
	timelines_join(TERM);
	connect_with("");
	start_stream(TERM);
	assert_int_equal(report(FORK + 5), FORK + 5);
	obey(OTHER, TERM);
	assert_int_equal(report(FORK + 5), 0);
	obey(LEADER, TERM + 1);
	assert_int_equal(report(FORK + 5), 0);
	obey(RAFT_NO_NODE, 0);
	assert_int_equal(report(FORK + 5), 0);

	/* Timeline 5, of an earlier leader, from one that is not promoted yet. */
	obey(LEADER, TERM);
	start_stream(5);
	assert_int_equal(report(replayed), 0);
}

/* WAL from there comes, of that size; returns how much of it is handed on. */
static int
take(XLogRecPtr from, int size)
{
	char		message[WAL_HEADER_SIZE + 100] = "w";
	uint64		begin = pg_hton64(from);
	pgsocket	socket;
	char	   *buffer;
	int			length;

	memcpy(message + 1, &begin, sizeof(begin));
	arrived = message;
	arrived_size = WAL_HEADER_SIZE + size;
	length = walrcv_receive(NULL, &buffer, &socket);
	arrived = NULL;
	return length <= 0 ? length : length - WAL_HEADER_SIZE;
}

/* It goes on from whoever leads now, in the same process. */
static bool
ends_with(int length)
{
	TimeLineID	next;

	if (length != -1 || strcmp(error.message, "node 1 is no longer the leader") != 0)
		return false;

	/* Nothing of the old one is confirmed any more. */
	sent_size = 0;
	walrcv_send(NULL, "r", 1);
	assert_int_equal(sent_size, 0);
	shared_fixture_publish(OTHER, TERM + 1, 0);
	walrcv_endstreaming(NULL, &next);
	assert_string_equal(option(parse(connected_with), "hostaddr"), "10.0.0.2");
	assert_int_equal(next, sender_timeline);
	assert_int_equal(shared_state->lifecycle.receiver.pid, RECEIVER_PID);
	assert_int_equal(shared_state->lifecycle.receiver.source, OTHER);
	shared_fixture_publish(LEADER, TERM, 0);
	connect_with("");
	return true;
}

/* The next leader may not have what comes after the vote for it. */
static void
test_stream_ends_with_a_vote(void **state)
{
	pgsocket	socket;
	char	   *buffer;
	int			length;

	/* Who catches up obeys nobody yet. */
	connect_with("");
	start_stream(TERM);
	obey(RAFT_NO_NODE, 0);
	assert_int_equal(take(FORK, 10), 10);
	assert_int_equal(pg_atomic_read_u64(&shared_state->failover.taken), FORK + 10);

	obey(LEADER, TERM);
	assert_int_equal(take(FORK + 10, 10), 10);
	obey(LEADER, TERM + 1);
	assert_int_equal(take(FORK + 20, 10), 10);
	assert_int_equal(pg_atomic_read_u64(&shared_state->failover.taken), FORK + 30);
	obey(RAFT_NO_NODE, 0);
	assert_int_equal(walrcv_receive(NULL, &buffer, &socket), 0);
	length = take(FORK + 30, 10);
	assert_int_equal(pg_atomic_read_u64(&shared_state->failover.taken), FORK + 30);
	assert_true(ends_with(length));

	/* The next walreceiver has taken nothing. */
	assert_int_equal(pg_atomic_read_u64(&shared_state->failover.taken), 0);

	/* Also if nothing came since it obeyed. */
	obey(LEADER, TERM);
	start_stream(TERM);
	assert_int_equal(pg_atomic_read_u64(&shared_state->failover.taken), 0);
	(void) report(FORK);
	obey(OTHER, TERM + 1);
	assert_true(ends_with(take(FORK, 10)));
}

/* Feedback needs no leader.  Its catalog_xmin is that of the standby's own slots. */
static void
test_other_messages_pass(void **state)
{
	static const char feedback[] = "h23456789012345678901234";

	start_stream(TERM);
	obey(RAFT_NO_NODE, 0);
	walrcv_send(NULL, feedback, sizeof(feedback));
	assert_int_equal(sent_size, sizeof(feedback));
	assert_memory_equal(sent, "h2345678901234567\0\0\x02\xbc\0\0\0\x02", sizeof(feedback));
}

/* This node has recovered past the fork: bytes of a timeline that is dead. */
static void
test_diverged_data(void **state)
{
	char		problem[SHARED_NOTE_SIZE];

	connect_with("");
	replayed = FORK + 1;
	meanwhile = elect_other;
	ASSERT_ERROR(start_stream(TERM), "node 1 is no longer the leader");
	assert_int_equal(shared_state->lifecycle.receiver.rejoin_need, REJOIN_DIVERGED);
	assert_int_equal(streams_started, 0);
	failover_note_get(NOTE_STANDBY, problem);
	assert_non_null(strstr(problem, "rewind"));

	/* Exactly to the fork is not past it. */
	shared_fixture_publish(LEADER, TERM, 0);
	replayed = FORK;
	start_stream(TERM);
	assert_int_equal(streams_started, 1);
	failover_note_get(NOTE_STANDBY, problem);
	assert_string_equal(problem, "");
	assert_int_equal(shared_state->lifecycle.receiver.rejoin_need, REJOIN_NOT_NEEDED);
}

/* Its leader was gone before it had written anything that this node received. */
static void
test_timeline_that_nobody_continues(void **state)
{
	char		problem[SHARED_NOTE_SIZE];

	connect_with("");
	meanwhile = elect_other;
	files_write_history(TERM - 1, "5\t0/3000000\t\n");
	ASSERT_ERROR(start_stream(TERM - 1), "node 1 is no longer the leader");
	assert_int_equal(shared_state->lifecycle.receiver.awaits_abandoned, 1);
	failover_note_get(NOTE_STANDBY, problem);
	assert_non_null(strstr(problem, "restarts"));
	assert_int_equal(shared_state->lifecycle.receiver.rejoin_need, REJOIN_NOT_NEEDED);
	assert_int_equal(streams_started, 0);

	/* A leader may be about to be promoted, and know of less. */
	sender_timeline = 5;
	start_stream(TERM - 1);
	assert_int_equal(shared_state->lifecycle.receiver.awaits_abandoned, 0);
	assert_int_equal(streams_started, 1);
}

static void
test_abandoned_timeline_before_its_fork(void **state)
{
	connect_with("");
	meanwhile = elect_other;
	files_write_history(TERM - 1, "5\t0/3000000\t\n");
	pg_atomic_write_u32(&shared_state->failover.target_timeline, TERM - 1);
	timelines_join(5);
	ASSERT_ERROR(start_stream(5), "node 1 is no longer the leader");
	assert_int_equal(shared_state->lifecycle.receiver.awaits_abandoned, 1);

	/* A restart would keep a timeline that is joined. */
	timelines_join(TERM - 1);
	start_stream(5);
	assert_int_equal(streams_started, 1);
}

/* ----------
 * WAL that the leader has no more
 * ----------
 */

static int
hear(const char *words)
{
	char	   *buffer;
	pgsocket	wait_fd;

	complaint = words;
	error.expected = true;
	return walrcv_receive(NULL, &buffer, &wait_fd);
}

static RejoinNeed
need_after(const char *words)
{
	ASSERT_ERROR((void) hear(words), words);
	complaint = NULL;
	return shared_state->lifecycle.receiver.rejoin_need;
}

/* In any language; the archive may have it. */
static void
test_leader_lacks_wal(void **state)
{
	static const char words[] = "ERROR:  requested WAL segment 000000080000000000000003 has already been removed";
	static const char german[] = "FEHLER:  das angeforderte WAL-Segment 000000080000000000000003 wurde schon entfernt";
	char		problem[SHARED_NOTE_SIZE];

	start_stream(TERM);
	assert_int_equal(need_after(words), REJOIN_NOT_NEEDED);
	replayed++;
	assert_int_equal(need_after(words), REJOIN_NOT_NEEDED);
	assert_int_equal(need_after(german), REJOIN_TOO_OLD);
	failover_note_get(NOTE_STANDBY, problem);
	assert_non_null(strstr(problem, "new base backup"));
	assert_int_equal(shared_state->lifecycle.receiver.too_old_term, TERM);
}

static void
test_leader_lacks_wal_during_promotion(void **state)
{
	static const char words[] = "ERROR:  requested WAL segment 000000050000000000000003 has already been removed";

	sender_timeline = replayed_timeline;
	start_stream(replayed_timeline);
	assert_int_equal(need_after(words), REJOIN_NOT_NEEDED);
	assert_int_equal(need_after(words), REJOIN_NOT_NEEDED);
}

static void
test_other_complaints(void **state)
{
	static const char *const others[] = {
		"server closed the connection unexpectedly",
		"ERROR:  could not open file \"pg_wal/000000080000000000000003\": Permission denied",
		"ERROR:  could not read from WAL segment 000000080000000000000003, offset 0: read 0 of 8192",
		"ERROR:  no slot 0000000800000000000000031"
	};

	start_stream(TERM);
	for (int i = 0; i < lengthof(others); i++)
	{
		TimeLineID	next;

		assert_int_equal(hear(others[i]), -1);
		assert_int_equal(hear(others[i]), -1);
		assert_int_equal(shared_state->lifecycle.receiver.rejoin_need,
						 REJOIN_NOT_NEEDED);
		walrcv_endstreaming(NULL, &next);
	}
	complaint = NULL;
}

/* ----------
 * Another leader
 * ----------
 */

/* The failover worker has heard of it, while the old one still sends. */
static void
test_told_to_leave(void **state)
{
	connect_with("");
	start_stream(TERM);
	assert_int_equal(take(FORK, 10), 10);
	pg_atomic_write_u64(&shared_state->failover.leaving, STREAM_ID(RECEIVER_PID, OTHER));
	assert_int_equal(take(FORK + 10, 10), 10);
	pg_atomic_write_u64(&shared_state->failover.leaving, STREAM_ID(RECEIVER_PID, LEADER));
	assert_true(ends_with(take(FORK + 20, 10)));

	/* That was long ago when the same node leads again. */
	start_stream(TERM);
	assert_int_equal(take(FORK, 10), 10);
}

/* It may not have replayed all that it has: so it does not call itself idle. */
static void
test_waits_for_the_next_leader(void **state)
{
	TimeLineID	next;

	connect_with("");
	start_stream(TERM);
	assert_int_equal(hear("server closed the connection unexpectedly"), -1);
	complaint = NULL;
	shared_fixture_publish(RAFT_NO_NODE, TERM, 0);
	idle_receiver = 0;
	meanwhile = elect_other;
	walrcv_endstreaming(NULL, &next);
	idle_receiver = RECEIVER_PID;
	assert_int_equal(waits, 1);
	assert_string_equal(option(parse(connected_with), "hostaddr"), "10.0.0.2");
}

static void
test_new_incarnation_needs_a_new_connection(void **state)
{
	timelines_join(TERM);
	connect_with("");
	start_stream(TERM);
	assert_int_equal(report(FORK + 5), FORK + 5);
	pg_atomic_write_u64(&shared_state->failover.incarnation, 42);
	assert_int_equal(report(FORK + 5), 0);
	assert_int_equal(take(FORK + 5, 10), -1);

	shared_state->published.raft.incarnation = 42;
	connect_with("");
	start_stream(TERM);
	assert_int_equal(report(FORK + 5), FORK + 5);

	/* Later tests use this connection. */
	shared_state->published.raft.incarnation = 0;
	connect_with("");
}

static void
test_temporary_slot_needs_a_new_process(void **state)
{
	walreceiver.is_temp_slot = true;
	start_stream(TERM);
	ASSERT_ERROR((void) hear("server closed the connection unexpectedly"), "server closed");
	complaint = NULL;
	walreceiver.is_temp_slot = false;
}

/* Its history has to be fetched, or the startup process would wait for seconds. */
static void
test_sender_was_promoted_meanwhile(void **state)
{
	TimeLineID	next;

	connect_with("");
	has_no_more = true;
	start_stream(5);
	has_no_more = false;
	assert_int_equal(take(FORK, 10), -1);
	sent_size = 0;
	walrcv_send(NULL, "r", 1);
	assert_int_equal(sent_size, 0);
	walrcv_endstreaming(NULL, &next);
	assert_int_equal(next, TERM);
	assert_non_null(connected_with);
}

/* The file of a new timeline has to have its beginning, too. */
static void
test_what_is_there_is_not_sent_again(void **state)
{
	connect_with("");
	replayed = FORK + 100;
	replayed_timeline = 5;
	sender_timeline = 5;
	received = FORK + 100;
	received_timeline = 5;
	start_stream(5);
	assert_int_equal(started_at, FORK + 100);

	/* It may have been replayed from the file of another timeline. */
	received_timeline = 4;
	start_stream(5);
	assert_int_equal(started_at, FORK);
	received_timeline = 5;
	received--;
	start_stream(5);
	assert_int_equal(started_at, FORK);

	/* After a restart, the files tell. */
	files_write("pg_wal/000000050000000000000003", "");
	start_stream(5);
	assert_int_equal(started_at, FORK + 100);

	replayed = FORK;
	sender_timeline = TERM;
	start_stream(TERM);
	assert_int_equal(started_at, FORK);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_first_bytes_of_a_timeline),
		TEST(test_crash_before_the_timeline_is_recorded),
		TEST(test_only_to_the_leader_of_the_term),
		TEST(test_stream_ends_with_a_vote),
		TEST(test_other_messages_pass),
		TEST(test_diverged_data),
		TEST(test_timeline_that_nobody_continues),
		TEST(test_abandoned_timeline_before_its_fork),
		TEST(test_leader_lacks_wal),
		TEST(test_leader_lacks_wal_during_promotion),
		TEST(test_other_complaints),
		TEST(test_told_to_leave),
		TEST(test_waits_for_the_next_leader),
		TEST(test_new_incarnation_needs_a_new_connection),
		TEST(test_temporary_slot_needs_a_new_process),
		TEST(test_sender_was_promoted_meanwhile),
		TEST(test_what_is_there_is_not_sent_again),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, begin, end);
}
