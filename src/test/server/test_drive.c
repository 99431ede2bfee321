/*-------------------------------------------------------------------------
 *
 * test_drive.c
 *		Unit tests of what the ticker does around the core.
 *
 * If this broke, a standby whose ticker has restarted could confirm records to a
 * leader that its cluster has replaced, or a voter could confirm a record that
 * its vote does not take into account.  The simulator tests all else.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "pipeline/drive.h"
#include "port/clock.h"
#include "test/core/core_fixture.h"

static Core core;

static void
set_ack_target(void *context, const RaftAckTarget *ack_target)
{
	*(RaftAckTarget *) context = *ack_target;
}

static void
test_beginning_ends_ack_target(void **state)
{
	const DriveCalls calls = {.set_ack_target = set_ack_target};
	RaftAckTarget ack_target = {.term = 7,.leader = 1};
	LeaseCell	cell;
	Drive		drive;

	lease_cell_init(&cell);
	drive_begin(&drive, NULL, &cell, &calls, &ack_target);
	assert_int_equal(ack_target.leader, RAFT_NO_NODE);
	assert_int_equal(ack_target.term, 0);
}

static void
use_fixture_clock(void *context, RaftInput *input)
{
	input->now_ns = core.now_ns;
	input->draw = core.draw++;
}

static void
expect_success(void *context, const RaftInput *input, RaftResult result)
{
	assert_int_equal(result, RAFT_OK);
}

static void
read_data_without_ack_target(void *context, RaftData *data)
{
	function_called();
	assert_int_equal(((RaftAckTarget *) context)->term, 0);
	*data = core.data;
}

static void
test_confirmations_stop_before_data_is_read(void **state)
{
	const DriveCalls calls = {
		.feed = use_fixture_clock,.answered = expect_success,
		.set_ack_target = set_ack_target,.read_data = read_data_without_ack_target
	};
	RaftInput	input = {RAFT_INPUT_MESSAGE};
	RaftAckTarget ack_target;
	LeaseCell	cell;
	Drive		drive;

	core_start_standby(&core, 3, 5, 5, 100);
	core_heartbeat(&core, 2, 5, 1);
	lease_cell_init(&cell);
	drive_begin(&drive, core.raft, &cell, &calls, &ack_target);
	assert_int_equal(drive_next(&drive), DRIVE_PUBLISH);
	assert_int_equal(ack_target.term, 5);

	core.now_ns += PROMISE_NS;
	input.of.message = core_message(&core, RAFT_MESSAGE_VOTE, 1, 6);
	input.of.message.subject_term = 6;
	drive_feed(&drive, &input);
	expect_function_call(read_data_without_ack_target);
	assert_int_equal(drive_next(&drive), DRIVE_WRITE);
	core_free(&core);
}

static void
test_lease_is_raised_after_the_write(void **state)
{
	const DriveCalls calls = {.feed = use_fixture_clock,.answered = expect_success};
	RaftInput	input = {RAFT_INPUT_RECONFIGURE};
	LeaseCell	cell;
	Drive		drive;

	/* The core has a lease that is not in the cell yet. */
	core_start_member(&core, 0, 3, 5);
	core_lead(&core);
	lease_cell_init(&cell);
	drive_begin(&drive, core.raft, &cell, &calls, NULL);

	/* A longer promise has to be written. */
	input.of.timings = core_timings();
	input.of.timings.election_timeout_min_ns *= 2;
	input.of.timings.election_timeout_max_ns *= 2;
	drive_feed(&drive, &input);
	assert_int_equal(drive_next(&drive), DRIVE_WRITE);
	assert_int_equal(lease_cell_term(&cell), 0);

	drive_written(&drive, 0);
	assert_int_equal(drive_next(&drive), DRIVE_PUBLISH);
	assert_int_equal(lease_cell_term(&cell), 6);
	core_free(&core);
}

typedef struct Inbox
{
	RaftMessage messages[3];
	int			taken;
} Inbox;

static bool
take_from_inbox(void *context, RaftMessage *message)
{
	Inbox	   *inbox = context;

	if (inbox->taken == lengthof(inbox->messages))
		return false;
	*message = inbox->messages[inbox->taken++];
	return true;
}

/* Returns the message that the drive has sent, which has to be the only one. */
static RaftMessage
drain(Drive *drive)
{
	DriveStep	step;
	int			sent = 0;

	while ((step = drive_next(drive)) != DRIVE_IDLE)
	{
		assert_true(step != DRIVE_WRITE && step != DRIVE_BROKEN);
		sent += step == DRIVE_SEND;
	}
	assert_int_equal(sent, 1);
	return drive->message;
}

static void
test_only_heartbeats_pass_a_write(void **state)
{
	const DriveCalls calls = {.take = take_from_inbox,.feed = use_fixture_clock,.answered = expect_success};
	RaftInput	input = {RAFT_INPUT_RECONFIGURE};
	Inbox		inbox = {0};
	LeaseCell	cell;
	Drive		drive;

	core_start_member(&core, 0, 3, 5);
	core_heartbeat(&core, 2, 5, 1);
	lease_cell_init(&cell);
	drive_begin(&drive, core.raft, &cell, &calls, &inbox);
	input.of.timings = core_timings();
	input.of.timings.election_timeout_min_ns += HEARTBEAT_NS;
	drive_feed(&drive, &input);
	assert_int_equal(drive_next(&drive), DRIVE_WRITE);

	for (int i = 0; i < 2; i++)
	{
		inbox.messages[i] = core_message(&core, RAFT_MESSAGE_PRE_VOTE, 1, 5);
		inbox.messages[i].subject_term = 6;
		inbox.messages[i].nonce = 100 + i;
	}
	inbox.messages[2] = core_heartbeat_message(&core, 2, 5, 2);
	assert_true(drive_keep_alive(&drive));
	assert_int_equal(drain(&drive).type, RAFT_MESSAGE_HEARTBEAT_ACK);
	assert_int_equal(drive_next(&drive), DRIVE_WRITE);

	/* Of a request that was repeated meanwhile, the last is answered. */
	drive_written(&drive, 0);
	drive.messages_left = 10;
	assert_true(drive_has_more(&drive));
	assert_int_equal(drain(&drive).nonce, 101);
	assert_false(drive_has_more(&drive));
	core_free(&core);
}

static void
ignore_result(void *context, const RaftInput *input, RaftResult result)
{
}

/* Begins to drive a leader that has a lease in the cell, and has to write a longer promise. */
static void
begin_leaders_write(Drive *drive, LeaseCell *cell)
{
	static const DriveCalls calls = {.feed = use_fixture_clock,.answered = ignore_result};
	RaftInput	input = {RAFT_INPUT_RECONFIGURE};

	core_start_member(&core, 0, 3, 5);

	/* The cell compares the lease's end with the real clock. */
	core.now_ns += clock_now_ns() + SECONDS(86400);
	core_lead(&core);
	lease_cell_init(cell);
	drive_begin(drive, core.raft, cell, &calls, NULL);
	assert_int_equal(drive_next(drive), DRIVE_PUBLISH);
	input.of.timings = core_timings();
	input.of.timings.election_timeout_min_ns += HEARTBEAT_NS;
	drive_feed(drive, &input);
	assert_int_equal(drive_next(drive), DRIVE_WRITE);
	assert_int_equal(lease_cell_valid_term(cell, NULL), 6);
}

static void
test_fault_revokes_the_lease(void **state)
{
	RaftInput	input = {RAFT_INPUT_TICK};
	LeaseCell	cell;
	Drive		drive;

	begin_leaders_write(&drive, &cell);
	assert_int_equal(drive_feed(&drive, &input), RAFT_NOT_DRAINED);
	assert_int_equal(drive_next(&drive), DRIVE_BROKEN);
	assert_int_equal(lease_cell_valid_term(&cell, NULL), 0);
	core_free(&core);
}

static void
test_failed_write_ends_the_lease(void **state)
{
	LeaseCell	cell;
	Drive		drive;

	begin_leaders_write(&drive, &cell);
	drive_write_failed(&drive);
	assert_int_equal(drive_next(&drive), DRIVE_PUBLISH);
	assert_true(drive.view.storage_failed);
	assert_int_equal(lease_cell_valid_term(&cell, NULL), 0);
	core_free(&core);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_beginning_ends_ack_target),
		cmocka_unit_test(test_confirmations_stop_before_data_is_read),
		cmocka_unit_test(test_lease_is_raised_after_the_write),
		cmocka_unit_test(test_only_heartbeats_pass_a_write),
		cmocka_unit_test(test_fault_revokes_the_lease),
		cmocka_unit_test(test_failed_write_ends_the_lease),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
