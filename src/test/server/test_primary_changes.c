/*-------------------------------------------------------------------------
 *
 * test_primary_changes.c
 *		Unit tests of the list of primaries, and of what a new one concludes.
 *
 * If this broke, the history would outgrow its memory, or state what nobody knows.
 *
 *-------------------------------------------------------------------------
 */
#include "failover/lifecycle/change_store.c"
#include "failover/lifecycle/primary_changes.c"
#include "failover/lifecycle/primary_end.c"
#include "failover/lifecycle/write_pauses.c"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "error_fixture.h"

#define TERM		7
#define TOLD(cause, ms)	((RaftLeaderReport) {.end_cause = (cause),.tells_refusal = true,.refused_ms = (ms)})
#define ASKS		((RaftLeaderReport) {.question = RAFT_QUESTION_FAULTS})
#define NOTHING		((RaftLeaderReport) {0})

static SharedChanges memory;
static uint64 now_ms;

uint64_t
clock_now_ns(void)
{
	return now_ms * CLOCK_NS_PER_MS;
}

/* No test calls this, but AddressSanitizer keeps the child's descriptor, which needs it, from being dropped. */
const char *
atomic_file_write(const char *path, const void *bytes, size_t size, int flags)
{
	abort();
}

uint64
GetSystemIdentifier(void)
{
	return 0;
}

const MemberList *
members_current(void)
{
	static MemberList list;

	return &list;
}

static void
hear(uint64 at_ms, RaftMessageType type, RaftLeaderReport report)
{
	RaftMessage message = {.type = type,.subject_term = TERM,.of_leader = report,.data_state = RAFT_DATA_PRIMARY};

	now_ms = at_ms;
	primary_end_learn(&message);
}

static int
set_up(void **state)
{
	shared = memset(&memory, 0, sizeof(memory));
	history_store = &memory.store;
	known = &memory.end;
	hear(0, RAFT_MESSAGE_HEARTBEAT, TOLD(CAUSE_ENDED, 0));
	return 0;
}

/* Elected and promoted at that time.  Nobody has asked for any of these changes. */
static void
assert_line(uint64 at_ms, TimeLineID parent, ChangeCause cause, int64 stopped_ms)
{
	RaftView	view = {.since_ns = at_ms * CLOCK_NS_PER_MS,.timings.election_timeout_max_ns = CLOCK_NS_PER_S};
	PrimaryChange line = {.stopped_ms = -1};

	now_ms = at_ms;
	primary_end_describe(&line, parent, &view);
	assert_int_equal(line.cause, cause);
	assert_int_equal(line.stopped_ms, stopped_ms);
	assert_string_equal(line.requested_by, "");
}

static void
test_only_the_newest_lines_are_kept(void **state)
{
	static PrimaryChanges copy;
	StringInfo	bytes;

	/* Each term twice, out of order, and with the longest text. */
	for (int i = 0; i < 600; i++)
	{
		PrimaryChange line = {.term = i * 7 % 300};

		memset(line.requested_by, 'x', sizeof(line.requested_by) - 1);
		change_list_put(&memory.store.lists[LIST_OF_CHANGES], &line);
	}
	bytes = change_list_encode(&memory.store.lists[LIST_OF_CHANGES]);
	assert_true(bytes->len <= sizeof(PrimaryChanges));
	assert_false(change_list_merge(&copy, bytes->data, bytes->len - 1));
	assert_int_equal(copy.count, 0);
	assert_true(change_list_merge(&copy, bytes->data, bytes->len));
	assert_int_equal(copy.count, PRIMARY_CHANGES_MAX);
	for (int i = 0; i < copy.count; i++)
		assert_int_equal(copy.lines[i].term, 300 - PRIMARY_CHANGES_MAX + i);
	pfree(bytes->data);
	pfree(bytes);
}

static void
test_silence_counts_only_for_a_while(void **state)
{
	memory.end.farewell = (Farewell)
	{
		TERM, CAUSE_REQUEST, "a switchover that was under way"
	};
	assert_line(1500, TERM, CAUSE_UNREACHABLE, 1500);
	assert_line(60000, TERM, CAUSE_UNREACHABLE, -1);
	assert_line(1500, TERM + 1, CAUSE_UNKNOWN, -1);
}

static void
test_first_resignation_counts(void **state)
{
	memory.end.farewell = (Farewell)
	{
		TERM - 1, CAUSE_REQUEST, "an earlier switchover"
	};
	hear(500, RAFT_MESSAGE_TIMEOUT_NOW, TOLD(CAUSE_REQUEST, 30));
	hear(600, RAFT_MESSAGE_HEARTBEAT, TOLD(CAUSE_ENDED, 0));
	hear(700, RAFT_MESSAGE_RESIGN, TOLD(CAUSE_ENDED, 0));
	assert_line(60500, TERM, CAUSE_REQUEST, 60030);
}

static void
test_exit_resignation_has_no_time_of_its_own(void **state)
{
	hear(5000, RAFT_MESSAGE_RESIGN, TOLD(CAUSE_ENDED, 0));
	assert_line(5100, TERM, CAUSE_ENDED, 5100);
}

static void
test_exit_resignation_of_a_primary_that_cannot_serve(void **state)
{
	hear(100, RAFT_MESSAGE_RESIGN, ASKS);
	assert_line(200, TERM, CAUSE_UNHEALTHY, -1);
}

static void
test_primary_that_crashes_before_its_first_heartbeat(void **state)
{
	RaftMessage message = {.type = RAFT_MESSAGE_HEARTBEAT,.subject_term = TERM,.data_state = RAFT_DATA_STANDBY};

	memset(&memory.end.heard, 0, sizeof(memory.end.heard));
	primary_end_learn(&message);
	assert_line(100, TERM, CAUSE_UNKNOWN, -1);

	/*
	 * This leader was never promoted, so there has been no primary since the
	 * start.
	 */
	assert_line(100, TERM - 1, CAUSE_START, -1);

	/* The resignation at its exit repeats that heartbeat. */
	message.type = RAFT_MESSAGE_RESIGN;
	message.of_leader.end_cause = CAUSE_ENDED;
	primary_end_learn(&message);
	assert_line(100, TERM, CAUSE_ENDED, -1);
}

static void
test_primary_that_succeeds_itself_after_a_crash(void **state)
{
	memset(&memory.end.heard, 0, sizeof(memory.end.heard));
	assert_int_equal(setenv(CRASHED_VARIABLE, CppAsString2(TERM), 1), 0);
	assert_line(100, TERM, CAUSE_ENDED, -1);
	assert_line(100, TERM + 1, CAUSE_START, -1);
	assert_int_equal(unsetenv(CRASHED_VARIABLE), 0);
}

static void
test_only_recent_failures_count(void **state)
{
	static const PrimaryChanges list = {
		.count = 8,
		.lines = {
			{.changed_at = 900,.cause = CAUSE_ENDED},
			{.changed_at = 901,.cause = CAUSE_ENDED},
			{.changed_at = 950,.cause = CAUSE_UNKNOWN},
			{.changed_at = 960,.cause = CAUSE_REQUEST},
			{.changed_at = 970,.cause = CAUSE_SHUTDOWN},
			{.changed_at = 980,.cause = CAUSE_START},
			{.changed_at = 1001,.cause = CAUSE_UNHEALTHY},
			{.changed_at = 1100,.cause = CAUSE_ENDED}
		}
	};

	assert_int_equal(change_list_count_failures(&list, 1000, 100), 3);
}

static void
test_a_question_tells_no_time(void **state)
{
	hear(100, RAFT_MESSAGE_HEARTBEAT, ASKS);
	assert_line(1500, TERM, CAUSE_UNREACHABLE, -1);

	/* As from version 0.3. */
	hear(1600, RAFT_MESSAGE_TIMEOUT_NOW, NOTHING);
	assert_line(1700, TERM, CAUSE_RESIGNED, -1);
}

/* The times are in seconds; the last line is of second 100, and it is now second 1000. */
static int64
estimate_s(uint32 last_term, int committed_s, TimeLineID checkpoint_timeline, int checkpoint_s)
{
	PrimaryChange last_line = {.changed_at = time_t_to_timestamptz(100),.term = last_term};

	memory.checkpoint.ThisTimeLineID = checkpoint_timeline;
	memory.checkpoint.time = checkpoint_s;
	return estimate_stop(&last_line, time_t_to_timestamptz(committed_s), time_t_to_timestamptz(1000)) / 1000;
}

TimestampTz
time_t_to_timestamptz(pg_time_t seconds)
{
	return seconds * USECS_PER_SEC;
}

static void
test_the_last_sign_of_work_stands_in(void **state)
{
	now_ms = 60000;
	assert_int_equal(estimate_s(TERM + 1, 0, TERM, 50), 900);
	assert_int_equal(estimate_s(TERM + 1, 300, TERM + 1, 200), 700);
	assert_int_equal(estimate_s(TERM + 1, 300, TERM + 1, 400), 700);
	assert_int_equal(estimate_s(TERM + 1, 0, TERM + 1, 400), 600);
	assert_int_equal(estimate_s(TERM + 1, 0, TERM + 2, 400), 900);
	assert_int_equal(estimate_s(TERM + 1, 2000, TERM, 50), 0);

	/* The primary of this term was heard a minute ago. */
	assert_int_equal(estimate_s(TERM, 300, TERM, 50), 60);
	assert_int_equal(estimate_s(TERM, 990, TERM, 50), 10);
	assert_int_equal(estimate_s(TERM, 0, TERM, 990), 60);
}

volatile sig_atomic_t ShutdownRequestPending = false;
static WriteStatus write_status;
static uint64 room_until_ns;

WriteStatus
lifecycle_write_status(void)
{
	return write_status;
}

uint64
room_watch_accepted_until_ns(void)
{
	return room_until_ns;
}

static XLogRecPtr committed_lsn = 1;
static XLogRecPtr flushed_lsn = 1;

XLogRecPtr
walsenders_committed(void)
{
	return committed_lsn;
}

XLogRecPtr
GetFlushRecPtr(TimeLineID *timeline)
{
	return flushed_lsn;
}

TimestampTz
GetCurrentTimestamp(void)
{
	return now_ms * 1000;
}

/* A turn of the ticker.  Returns the number of pauses that are then listed. */
static int
turn(uint64 at_ms, WriteStatus status, uint64 lease_end_ms)
{
	RaftView	view = {.lease_end_ns = lease_end_ms * CLOCK_NS_PER_MS,.lease_term = lease_end_ms > 0 ? TERM : 0};

	now_ms = at_ms;
	write_status = status;
	primary_changes_observe(&view);
	return memory.store.lists[LIST_OF_PAUSES].count;
}

static void
assert_pause(int place, ChangeCause cause, int64 began_ms, int64 length_ms)
{
	const PrimaryChange *line = &memory.store.lists[LIST_OF_PAUSES].lines[place];

	assert_int_equal(line->term, TERM);
	assert_int_equal(line->cause, cause);
	assert_int_equal(line->changed_at, began_ms * 1000);
	assert_int_equal(line->stopped_ms, length_ms);
}

static void
test_each_pause_is_listed_once(void **state)
{
	/* Neither the time before the first write nor a renewal is a pause. */
	guc_node_id = 0;
	room_until_ns = PG_UINT64_MAX;
	assert_int_equal(turn(1000, WRITES_REFUSED, 0), 0);
	assert_int_equal(turn(9000, WRITES_DEFERRED, 9900), 0);
	assert_int_equal(turn(9100, WRITES_TAKEN, 10000), 0);
	assert_int_equal(turn(9999, WRITES_TAKEN, 11000), 0);

	/* The lease lapses between two turns. */
	assert_int_equal(turn(11200, WRITES_TAKEN, 12000), 1);
	assert_pause(0, CAUSE_NO_LEASE, 11000, 200);

	/* A long pause is listed before it ends. */
	assert_int_equal(turn(12100, WRITES_REFUSED, 0), 1);
	assert_int_equal(turn(15000, WRITES_REFUSED, 0), 2);
	assert_pause(1, CAUSE_NO_LEASE, 12000, -1);
	assert_int_equal(turn(20000, WRITES_TAKEN, 21000), 2);
	assert_pause(1, CAUSE_NO_LEASE, 12000, 8000);

	assert_int_equal(turn(20100, WRITES_ENDING, 21000), 2);
	assert_int_equal(turn(20400, WRITES_TAKEN, 21300), 3);
	assert_pause(2, CAUSE_CANCELED, 20100, 300);

	room_until_ns = 20500 * CLOCK_NS_PER_MS;
	assert_int_equal(turn(21000, WRITES_TAKEN, 21900), 3);
	room_until_ns = PG_UINT64_MAX;
	assert_int_equal(turn(21500, WRITES_TAKEN, 22400), 4);
	assert_pause(3, CAUSE_NO_ROOM, 20500, 1000);
	assert_int_equal(turn(21600, WRITES_TAKEN, 22500), 4);

	/* The last good measurement of the space is older than the last pause. */
	room_until_ns = 20000 * CLOCK_NS_PER_MS;
	assert_int_equal(turn(21700, WRITES_TAKEN, 22600), 4);
	room_until_ns = PG_UINT64_MAX;
	assert_int_equal(turn(21800, WRITES_TAKEN, 22700), 5);
	assert_pause(4, CAUSE_NO_ROOM, 21500, 300);
}

/* A turn of a primary whose lease is long. */
static int
turn_with_wal(uint64 at_ms, XLogRecPtr committed, XLogRecPtr flushed)
{
	committed_lsn = committed;
	flushed_lsn = flushed;
	return turn(at_ms, WRITES_TAKEN, at_ms + 9000);
}

/* This goes on from the state that the previous test has left. */
static void
test_commits_that_wait_are_a_pause(void **state)
{
	/* An idle primary has no pause, nor has one whose standbys lag. */
	guc_commit_quorum = true;
	assert_int_equal(turn_with_wal(22000, 10, 10), 0);
	assert_int_equal(turn_with_wal(26000, 10, 20), 0);
	assert_int_equal(turn_with_wal(27999, 10, 90), 0);
	assert_int_equal(turn_with_wal(28000, 11, 90), 0);
	assert_int_equal(turn_with_wal(29999, 11, 90), 0);

	assert_int_equal(turn_with_wal(30000, 11, 90), 1);
	assert_pause(0, CAUSE_UNCONFIRMED, 28000, -1);
	assert_int_equal(turn_with_wal(35000, 11, 95), 1);
	assert_int_equal(turn_with_wal(36000, 12, 95), 1);
	assert_pause(0, CAUSE_UNCONFIRMED, 28000, 8000);

	/* The wait before the lease ends counts, and so does that after it. */
	assert_int_equal(turn(36500, WRITES_TAKEN, 37000), 1);
	assert_int_equal(turn(37100, WRITES_REFUSED, 0), 1);
	assert_int_equal(turn_with_wal(39000, 12, 95), 2);
	assert_int_equal(turn_with_wal(40000, 95, 95), 2);
	assert_pause(1, CAUSE_NO_LEASE, 36000, 4000);

	/* Without the quorum, no commit waits. */
	guc_commit_quorum = false;
	assert_int_equal(turn_with_wal(41000, 95, 99), 2);
	assert_int_equal(turn_with_wal(45000, 95, 99), 2);
}

static void
test_a_pause_that_has_not_ended_beats_a_checkpoint(void **state)
{
	PrimaryChange line = {.changed_at = time_t_to_timestamptz(200),.stopped_ms = -1,.term = TERM + 1};

	line.cause = CAUSE_NO_LEASE;
	change_store_add(LIST_OF_PAUSES, &line);
	assert_int_equal(estimate_s(TERM + 1, 0, TERM + 1, 400), 800);
	assert_int_equal(estimate_s(TERM + 1, 300, TERM + 1, 400), 700);
	assert_int_equal(estimate_s(TERM + 2, 0, TERM + 2, 400), 600);
	line.stopped_ms = 5;
	change_store_add(LIST_OF_PAUSES, &line);
	assert_int_equal(estimate_s(TERM + 1, 0, TERM + 1, 400), 600);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_only_the_newest_lines_are_kept, set_up),
		cmocka_unit_test_setup(test_silence_counts_only_for_a_while, set_up),
		cmocka_unit_test_setup(test_first_resignation_counts, set_up),
		cmocka_unit_test_setup(test_exit_resignation_has_no_time_of_its_own, set_up),
		cmocka_unit_test_setup(test_exit_resignation_of_a_primary_that_cannot_serve, set_up),
		cmocka_unit_test_setup(test_primary_that_crashes_before_its_first_heartbeat, set_up),
		cmocka_unit_test_setup(test_primary_that_succeeds_itself_after_a_crash, set_up),
		cmocka_unit_test_setup(test_only_recent_failures_count, set_up),
		cmocka_unit_test_setup(test_a_question_tells_no_time, set_up),
		cmocka_unit_test_setup(test_the_last_sign_of_work_stands_in, set_up),
		cmocka_unit_test_setup(test_each_pause_is_listed_once, set_up),
		cmocka_unit_test_setup(test_commits_that_wait_are_a_pause, set_up),
		cmocka_unit_test_setup(test_a_pause_that_has_not_ended_beats_a_checkpoint, set_up),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
