/*-------------------------------------------------------------------------
 *
 * test_position.c
 *		Unit tests of how far this server says that its data has come.
 *
 * If this broke, votes would go to a node that lacks commits, as if it had them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "error_fixture.h"
#include "failover/wal/position.h"
#include "replication/walreceiver.h"
#include "shared_fixture.h"

/* Where a segment begins, and a place within it. */
#define SEGMENT		UINT64CONST(0x3000000)
#define WITHIN		UINT64CONST(0x3500000)

typedef struct Place
{
	XLogRecPtr	lsn;
	TimeLineID	timeline;
} Place;

WalRcvData *WalRcv;

static WalRcvData walreceiver;
static void (*meanwhile) (void);
static int	sleeps;
static bool is_in_recovery;
static Place received;
static XLogRecPtr last_chunk;
static Place replayed;
static Place written;			/* by a primary */

static Place
place(XLogRecPtr lsn, TimeLineID timeline)
{
	Place		made = {lsn, timeline};

	return made;
}

/* What position.c needs of the server. */
bool
RecoveryInProgress(void)
{
	return is_in_recovery;
}

XLogRecPtr
GetWalRcvFlushRecPtr(XLogRecPtr *latestChunkStart, TimeLineID *receiveTLI)
{
	if (latestChunkStart != NULL)
		*latestChunkStart = last_chunk;
	if (receiveTLI != NULL)
		*receiveTLI = received.timeline;
	return received.lsn;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	*replayTLI = replayed.timeline;
	return replayed.lsn;
}

XLogRecPtr
GetFlushRecPtr(TimeLineID *insertTLI)
{
	*insertTLI = written.timeline;
	return written.lsn;
}

int
s_lock(volatile slock_t *lock, const char *file, int line, const char *func)
{
	fail_msg("%s:%d: the lock is taken", file, line);
	return 0;
}

void
pg_usleep(long microsec)
{
	sleeps++;
	if (meanwhile != NULL)
		meanwhile();
}

static int
set_up(void **state)
{
	shared_fixture_begin();
	WalRcv = &walreceiver;
	SpinLockInit(&WalRcv->mutex);
	WalRcv->pid = 0;
	meanwhile = NULL;
	sleeps = 0;
	last_chunk = InvalidXLogRecPtr;
	is_in_recovery = true;
	shared_fixture_enter(SERVER_AWAITING_LEADER);
	received = replayed = written = place(InvalidXLogRecPtr, 0);
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

static void
assert_position(RaftDataState state, TimeLineID timeline, XLogRecPtr lsn)
{
	RaftData	data;

	memset(&data, 0xff, sizeof(data));
	position_read(&data);
	assert_int_equal(data.state, state);
	assert_int_equal(data.position.timeline, timeline);
	assert_int_equal(data.position.lsn, lsn);
}

/* Recovery asks the next timeline for the rest of a torn record. */
static void
test_stream_that_has_brought_nothing(void **state)
{
	replayed = place(SEGMENT - 100, 5);
	received = place(SEGMENT, 6);
	last_chunk = SEGMENT;
	assert_position(RAFT_DATA_STANDBY, 5, SEGMENT - 100);
}

static void
test_stream_of_an_earlier_timeline(void **state)
{
	replayed = place(SEGMENT - 100, 6);
	received = place(SEGMENT, 5);
	assert_position(RAFT_DATA_STANDBY, 6, SEGMENT - 100);
}

static void
test_timeline_that_is_not_joined(void **state)
{
	RaftData	data;

	replayed = place(SEGMENT, 5);
	received = place(WITHIN, 6);

	/* Nor does WAL count before the data is consistent. */
	position_read(&data);
	assert_true(data.is_provisional);
	pg_atomic_write_u32(&shared_state->failover.is_consistent, 1);
	position_read(&data);
	assert_false(data.is_provisional);
	pg_atomic_write_u32(&shared_state->failover.unjoined_timeline, 6);
	position_read(&data);
	assert_true(data.is_provisional);
	received = place(WITHIN, 5);
	position_read(&data);
	assert_false(data.is_provisional);
}

/* There may be more on disk than what was replayed, or it may be foreign. */
static void
test_standby_that_is_not_checked(void **state)
{
	replayed = place(WITHIN, 5);
	received = place(SEGMENT, 5);
	assert_position(RAFT_DATA_STANDBY, 5, WITHIN);
	shared_fixture_enter(SERVER_RECOVERING);
	assert_position(RAFT_DATA_UNKNOWN, 0, 0);
}

/* The core would take the timeline for a term, and depose the leader. */
static void
test_timeline_that_was_not_granted(void **state)
{
	replayed = received = place(WITHIN, 5);
	is_in_recovery = false;
	written = place(WITHIN + 8, 9);
	assert_position(RAFT_DATA_UNKNOWN, 0, 0);
	pg_atomic_write_u64(&shared_state->failover.granted_timeline, 7);
	assert_position(RAFT_DATA_PROMOTING, 5, WITHIN);
}

/* What was confirmed counts, replayed or not. */
static void
test_standby_that_lags_behind_in_replay(void **state)
{
	replayed = place(SEGMENT, 5);
	received = place(WITHIN, 5);
	assert_position(RAFT_DATA_STANDBY, 5, WITHIN);
}

/* Neither a restart nor a new stream takes part of a record away. */
static void
test_incomplete_record(void **state)
{
	replayed = place(WITHIN - 40, 5);
	position_observe_incomplete(replayed.lsn, WITHIN);
	position_observe_incomplete(replayed.lsn, WITHIN - 8);
	assert_position(RAFT_DATA_STANDBY, 5, WITHIN);
	assert_string_equal(position_show(), "5 3500000");
	received = place(SEGMENT + 8, 7);
	assert_position(RAFT_DATA_STANDBY, 5, WITHIN);
	assert_int_equal(position_caught_up(replayed.lsn), WITHIN);

	/* That part is no lag only as long as nothing follows it. */
	assert_int_equal(position_lag_begin(replayed.lsn, WITHIN), WITHIN);
	assert_int_equal(position_lag_begin(replayed.lsn, WITHIN + 8), replayed.lsn);

	/* A later timeline forks before it, and has other records there. */
	replayed = received = place(WITHIN - 16, 7);
	assert_position(RAFT_DATA_STANDBY, 7, WITHIN - 16);
	assert_int_equal(position_caught_up(replayed.lsn), WITHIN - 16);
}

/* A stream begins with its segment: of timeline 7 nothing new has come yet. */
static void
test_stream_of_a_new_timeline(void **state)
{
	replayed = place(WITHIN, 5);
	received = place(SEGMENT, 7);
	assert_position(RAFT_DATA_STANDBY, 5, WITHIN);
	received.lsn = WITHIN;
	assert_position(RAFT_DATA_STANDBY, 5, WITHIN);
	received.lsn = WITHIN + 1;
	assert_position(RAFT_DATA_STANDBY, 7, WITHIN + 1);
}

/* From the ticker's word on it is no standby any more, and has no vote. */
static void
test_promotion(void **state)
{
	FailoverState *failover = &shared_state->failover;

	replayed = received = place(WITHIN, 5);
	pg_atomic_write_u64(&failover->granted_timeline, 7);
	assert_position(RAFT_DATA_PROMOTING, 5, WITHIN);
	is_in_recovery = false;
	written = place(WITHIN + 8, 7);
	assert_position(RAFT_DATA_PROMOTING, 7, WITHIN + 8);
	shared_fixture_enter(SERVER_PRIMARY);
	assert_position(RAFT_DATA_PRIMARY, 7, WITHIN + 8);
}

static void
flush_all(void)
{
	if (sleeps == 3)
		received.lsn = WITHIN;
}

static void
end_receiver(void)
{
	if (sleeps == 3)
		WalRcv->pid = 0;
}

/* What is on its way to the disk counts for a vote, too. */
static void
test_vote_awaits_what_was_taken(void **state)
{
	received = place(SEGMENT, 5);
	pg_atomic_write_u64(&shared_state->failover.taken, WITHIN);
	position_settle();
	assert_int_equal(sleeps, 0);	/* nobody receives */

	WalRcv->pid = 1;
	meanwhile = flush_all;
	position_settle();
	assert_int_equal(sleeps, 3);
	position_settle();
	assert_int_equal(sleeps, 3);

	/* It flushes all at its end, and what it did not write it does not have. */
	received = place(SEGMENT, 5);
	sleeps = 0;
	meanwhile = end_receiver;
	position_settle();
	assert_int_equal(sleeps, 3);
}

static void
test_vote_does_not_await_a_sick_disk(void **state)
{
	WalRcv->pid = 1;
	received = place(SEGMENT, 5);
	pg_atomic_write_u64(&shared_state->failover.taken, WITHIN);
	position_settle();
	assert_in_range(sleeps, 1, 1000);
}

static void
test_unfinished_flush_is_reported(void **state)
{
	RaftData	data;

	WalRcv->pid = 1;
	replayed = received = place(SEGMENT, 5);
	pg_atomic_write_u64(&shared_state->failover.taken, WITHIN);
	position_read(&data);
	assert_int_equal(data.position.lsn, SEGMENT);
	assert_int_equal(data.flushing_lsn, WITHIN);

	/* What a walreceiver has not written before its exit never arrives. */
	WalRcv->pid = 0;
	position_read(&data);
	assert_int_equal(data.flushing_lsn, 0);

	WalRcv->pid = 1;
	received = place(WITHIN, 5);
	position_read(&data);
	assert_int_equal(data.flushing_lsn, 0);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_stream_that_has_brought_nothing),
		TEST(test_stream_of_an_earlier_timeline),
		TEST(test_standby_that_is_not_checked),
		TEST(test_timeline_that_was_not_granted),
		TEST(test_standby_that_lags_behind_in_replay),
		TEST(test_incomplete_record),
		TEST(test_stream_of_a_new_timeline),
		TEST(test_timeline_that_is_not_joined),
		TEST(test_promotion),
		TEST(test_vote_awaits_what_was_taken),
		TEST(test_vote_does_not_await_a_sick_disk),
		TEST(test_unfinished_flush_is_reported),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
