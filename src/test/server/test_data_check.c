/*-------------------------------------------------------------------------
 *
 * test_data_check.c
 *		Unit tests of what the failover worker records of a node's progress.
 *
 * If this broke, a former primary that has lost WAL would not notice, and would help to elect a
 * node that lacks acknowledged commits; or a rejoin would discard such commits.
 * t/428_lost_wal.pl and t/404_discard_commits.pl show what becomes of the recorded positions.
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
#include "failover/data/data_check.h"
#include "failover/data/data_owner.h"
#include "failover/server/walsenders.h"
#include "failover/wal/progress.h"
#include "shared/members.h"
#include "shared_fixture.h"

#define TIMELINE	5
#define WAL_END		0x3000

/* What the worker has asked to be recorded; all zero: nothing. */
static RaftPosition confirmed;
static RaftPosition committed;

static XLogRecPtr on_a_quorum;
static MemberList members;

XLogRecPtr
GetFlushRecPtr(TimeLineID *insertTLI)
{
	*insertTLI = TIMELINE;
	return WAL_END;
}

/* A primary's replay has ended on the previous timeline. */
XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	bool		is_primary = lifecycle_has(GATE_OPEN);

	*replayTLI = is_primary ? TIMELINE - 1 : TIMELINE;
	return is_primary ? WAL_END / 3 : WAL_END;
}

XLogRecPtr
walsenders_committed(void)
{
	return on_a_quorum;
}

const MemberList *
members_current(void)
{
	return &members;
}

void
data_owner_record(const RaftView *view)
{
}

void
progress_limit_committed(uint64 timeline)
{
}

void
progress_raise_confirmed(const RaftPosition *position)
{
	confirmed = *position;
}

void
progress_raise_committed(const RaftPosition *position)
{
	committed = *position;
}

/* With five nodes, a standby cannot tell from its own copy that a record is committed. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	membership_from_setting(&members.membership, 5);
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	return 0;
}

/* Lets the worker of a server in that state record once, while the commit position is as given. */
static void
record(ServerState state, TimeLineID timeline, XLogRecPtr lsn)
{
	memset(&confirmed, 0, sizeof(confirmed));
	memset(&committed, 0, sizeof(committed));
	shared_fixture_enter(state);
	on_a_quorum = lsn;
	shared_state->published.committed.timeline = timeline;
	shared_state->published.committed.lsn = lsn;
	data_check_record_progress(&shared_state->published);
}

/* InvalidXLogRecPtr means that nothing was recorded. */
static void
assert_recorded(RaftPosition position, XLogRecPtr lsn)
{
	assert_int_equal(position.lsn, lsn);
	assert_int_equal(position.timeline, lsn == InvalidXLogRecPtr ? 0 : TIMELINE);
}

static void
test_primary_records_all_that_it_has_flushed(void **state)
{
	record(SERVER_PRIMARY, TIMELINE, WAL_END - 1);
	assert_recorded(confirmed, WAL_END);
	record(SERVER_PRIMARY, TIMELINE, InvalidXLogRecPtr);
	assert_recorded(confirmed, WAL_END);
}

static void
test_primary_records_as_committed_what_a_quorum_has(void **state)
{
	record(SERVER_PRIMARY, TIMELINE, WAL_END - 1);
	assert_recorded(committed, WAL_END - 1);
	record(SERVER_PRIMARY, TIMELINE, WAL_END + 1);
	assert_recorded(committed, WAL_END);
	record(SERVER_PRIMARY, TIMELINE, InvalidXLogRecPtr);
	assert_recorded(committed, InvalidXLogRecPtr);
}

static void
test_standby_records_as_committed_only_what_it_has(void **state)
{
	record(SERVER_STREAMING, TIMELINE, WAL_END - 1);
	assert_recorded(committed, WAL_END - 1);
	record(SERVER_STREAMING, TIMELINE, WAL_END + 1);
	assert_recorded(committed, WAL_END);

	/* What a standby confirms is recorded by its walreceiver. */
	assert_recorded(confirmed, InvalidXLogRecPtr);
}

/* The standby's WAL may have diverged from that timeline. */
static void
test_standby_ignores_the_commits_of_another_timeline(void **state)
{
	record(SERVER_STREAMING, TIMELINE + 1, WAL_END);
	assert_recorded(committed, InvalidXLogRecPtr);
	record(SERVER_STREAMING, TIMELINE - 1, WAL_END);
	assert_recorded(committed, InvalidXLogRecPtr);
}

static void
test_unchecked_data_is_not_recorded(void **state)
{
	record(SERVER_STARTING, TIMELINE, WAL_END);
	assert_recorded(confirmed, InvalidXLogRecPtr);
	assert_recorded(committed, InvalidXLogRecPtr);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_primary_records_all_that_it_has_flushed),
		TEST(test_primary_records_as_committed_what_a_quorum_has),
		TEST(test_standby_records_as_committed_only_what_it_has),
		TEST(test_standby_ignores_the_commits_of_another_timeline),
		TEST(test_unchecked_data_is_not_recorded),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
