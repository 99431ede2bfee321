/*-------------------------------------------------------------------------
 *
 * test_database.c
 *		Unit tests of what the ticker does for a replicated database.
 *
 * If this broke, a primary whose WAL reaches nobody would lead on, or nodes would
 * learn a commit position that is too high.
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
#include "failover/commit/commit_queue.h"
#include "failover/wal/position.h"
#include "failover/server/walsenders.h"
#include "pipeline/bootstrap.h"
#include "pipeline/database.h"
#include "test/core/core_fixture.h"
#include "shared_fixture.h"

#define END				UINT64CONST(0x3000100)	/* of what was written */
#define DATABASE		4711

static Core core;
static Drive drive;
static int	carried_out;
static XLogRecPtr committed_lsn;

/* What database.c needs of its neighbours. */
XLogRecPtr
walsenders_committed(void)
{
	return committed_lsn;
}

XLogRecPtr
walsenders_confirmed_by(int32 node_id, uint64 incarnation)
{
	return InvalidXLogRecPtr;
}

void
commit_queue_set_rule(const RaftCommitRule *rule)
{
}

void
commit_queue_follow_rule(void)
{
}

uint64
GetSystemIdentifier(void)
{
	return DATABASE;
}

XLogRecPtr
GetXLogReplayRecPtr(TimeLineID *replayTLI)
{
	return END;
}

bool
bootstrap_complete(const RaftView *view, RaftMessage *report)
{
	return true;
}

XLogRecPtr
position_caught_up(XLogRecPtr replayed)
{
	return replayed;
}

void
position_read(RaftData *data)
{
	*data = core.data;
}

RaftResult
drive_feed(Drive *with, RaftInput *input)
{
	RaftData   *data = &input->of.data;

	if (input->type == RAFT_INPUT_STEP_DOWN)
		return core_step_down(&core, input->of.reason);
	if (input->type == RAFT_INPUT_MARK_DATA)
		return core_mark_data(&core);
	assert_int_equal(input->type, RAFT_INPUT_DATA);
	return core_tell_data(&core, data->state, data->position.timeline, data->position.lsn);
}

static void
carry_out(void)
{
	carried_out++;
	drive.view = core_view(&core);
}

/* The primary of three nodes, of which node 2 has yet to acknowledge. */
static int
set_up(void **state)
{
	shared_fixture_begin();
	guc_failover = guc_commit_quorum = true;
	guc_stall_timeout_ms = 10000;
	core_start_standby(&core, NODE_COUNT, 5, 5, END);
	core_elect(&core);
	core_ack(&core, 1, 1, PROMISE_NS);
	assert_int_equal(core_promote(&core), RAFT_OK);
	core_tell_data(&core, RAFT_DATA_PRIMARY, core.disk.term, END);
	drive.node = core.raft;
	drive.view = core_view(&core);
	carried_out = 0;
	return 0;
}

static int
tear_down(void **state)
{
	core_free(&core);
	shared_fixture_end();
	return 0;
}

/* Does it lead on, when both standbys have stayed at that place for so long? */
static bool
outlasts(uint64 length_ns, uint64 lsn)
{
	RaftData	data = {RAFT_DATA_STANDBY, {core.disk.term, lsn}};

	core_hear_standbys(&core, length_ns, 2, &data);
	drive.view = core_view(&core);
	database_end_stall(&drive, carry_out);
	return drive.view.role == RAFT_LEADER;
}

static void
test_stalled_primary_resigns(void **state)
{
	assert_true(outlasts(SECONDS(9), END - 8));
	assert_false(outlasts(SECONDS(2), END - 8));
	assert_int_equal(drive.view.role_reason, RAFT_REASON_STALLED);
	assert_non_null(strstr(error.message, "its standbys receive no WAL"));
}

static void
test_stall_timeout_is_off(void **state)
{
	guc_stall_timeout_ms = 0;
	assert_true(outlasts(SECONDS(60), END - 8));
}

static void
test_stall_timeout_is_an_election_timeout_at_least(void **state)
{
	guc_stall_timeout_ms = 1;
	assert_true(outlasts(MS(800), END - 8));
	assert_false(outlasts(MS(800), END - 8));
}

/* Clients were told of them, and no other node has them. */
static void
test_commits_without_quorum_keep_the_primary(void **state)
{
	guc_commit_quorum = false;
	assert_true(outlasts(SECONDS(60), END - 8));
	guc_commit_quorum = true;
	assert_true(outlasts(SECONDS(60), END - 8));

	core.data.position.lsn = END + 8;
	assert_false(outlasts(SECONDS(11), END));
}

/* The heartbeat of a primary of that term, with its commit position. */
static RaftMessage
heartbeat_of(uint64 term, uint64 lsn, XLogRecPtr committed)
{
	RaftMessage message = {
		.type = RAFT_MESSAGE_HEARTBEAT,.subject_term = term,.database = DATABASE,
		.data_state = RAFT_DATA_PRIMARY,.position = {term, lsn}
	};

	committed_lsn = committed;
	assert_true(database_complete_message(&drive.view, &message));
	return message;
}

static uint64
learnt_from(RaftMessage message)
{
	RaftPosition committed = {0, 0};

	database_read_message(&message, &committed);
	return committed.lsn;
}

static void
test_commit_position_is_never_too_high(void **state)
{
	const uint64 farthest = END + (uint64) PG_UINT32_MAX - 1;
	RaftMessage message;

	assert_int_equal(learnt_from(heartbeat_of(6, END, END)), END);
	assert_int_equal(learnt_from(heartbeat_of(6, END, END - 8)), END - 8);
	assert_int_equal(learnt_from(heartbeat_of(6, END, END + 8)), END);
	assert_int_equal(heartbeat_of(6, END, 0).commit_distance, 0);
	assert_int_equal(learnt_from(heartbeat_of(6, farthest, END)), END);
	assert_int_equal(learnt_from(heartbeat_of(6, farthest + 8, END)), 0);

	message = heartbeat_of(6, END, END);
	message.database++;
	assert_int_equal(learnt_from(message), 0);

	message = heartbeat_of(6, END, END);
	message.data_state = RAFT_DATA_PROMOTING;
	assert_true(database_complete_message(&drive.view, &message));
	assert_int_equal(learnt_from(message), 0);
}

static void
test_standby_that_lacks_slots_ranks_last(void **state)
{
	RaftMessage ack = {.type = RAFT_MESSAGE_HEARTBEAT_ACK,.data_state = RAFT_DATA_STANDBY};

	assert_true(database_complete_message(&drive.view, &ack));
	assert_false(ack.flags & RAFT_FLAG_RANKS_LAST);
	peer_status_set_lack(&shared_state->failover.status_table, guc_node_id, LACKS_SLOT_WAL, true);
	assert_true(database_complete_message(&drive.view, &ack));
	assert_true(ack.flags & RAFT_FLAG_RANKS_LAST);
}

static void
test_commit_position_only_grows(void **state)
{
	const RaftMessage heartbeats[] = {
		heartbeat_of(6, END, END - 16), heartbeat_of(7, END, END),
		heartbeat_of(7, END, END - 8), heartbeat_of(6, END + 8, END - 16)
	};
	RaftPosition committed = {0, 0};

	for (int i = 0; i < lengthof(heartbeats); i++)
		database_read_message(&heartbeats[i], &committed);
	assert_int_equal(committed.timeline, 7);
	assert_int_equal(committed.lsn, END);
}

/* The ticker restarts after the failover worker was told that it may rewind. */
static void
test_next_ticker_keeps_the_mark(void **state)
{
	core_free(&core);
	core_start_standby(&core, NODE_COUNT, 5, 5, END);
	database_resume_mark(&drive, carry_out);
	assert_false(core.disk.data_mark.is_set);

	core_mark_data(&core);
	shared_fixture_enter(SERVER_MARKING);
	shared_state->lifecycle.is_marked = true;
	core_restart(&core, MS(10));
	database_resume_mark(&drive, carry_out);
	core_tell_data(&core, RAFT_DATA_STANDBY, 5, END);
	assert_true(core.disk.data_mark.is_set);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_stalled_primary_resigns,
										set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_stall_timeout_is_off,
										set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_stall_timeout_is_an_election_timeout_at_least,
										set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_commits_without_quorum_keep_the_primary,
										set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_commit_position_is_never_too_high,
										set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_standby_that_lacks_slots_ranks_last,
										set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_commit_position_only_grows,
										set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_next_ticker_keeps_the_mark,
										set_up, tear_down),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
