/*-------------------------------------------------------------------------
 *
 * test_renewal.c
 *		Renewals of the record, by which peers notice a snapshot of the same term.
 *
 *-------------------------------------------------------------------------
 */
#include "core_fixture.h"

static RaftResult
feed(Core *core, RaftInputType type)
{
	RaftInput	input = {.type = type,.now_ns = core->now_ns};

	return raft_step(core->raft, &input);
}

static RaftDurable
begin_renewal(Core *core)
{
	RaftDurable record;

	assert_true(raft_wants_renewal(core->raft));
	assert_int_equal(feed(core, RAFT_INPUT_RENEW), RAFT_OK);
	raft_renewal(core->raft, &record);
	return record;
}

static void
renew(Core *core)
{
	core->disk = begin_renewal(core);
	assert_int_equal(feed(core, RAFT_INPUT_RENEWED), RAFT_OK);
}

/* The peer probes with that generation; returns the answer. */
static const RaftMessage *
probe(Core *core, int32_t from, uint64_t generation)
{
	RaftMessage message = core_message(core, RAFT_MESSAGE_PROBE, from, 0);

	message.generation = generation;
	assert_int_equal(core_receive(core, &message), RAFT_OK);
	return core_sent(core, RAFT_MESSAGE_PROBE_REPLY, from);
}

static void
test_generation_is_told_once_durable(void **state)
{
	Core		core;
	RaftDurable record;
	uint64_t	before;

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	before = core.disk.generation;
	record = begin_renewal(&core);
	assert_int_equal(record.generation, before + 1);
	assert_int_equal(record.term, 5);

	/* The node goes on meanwhile. */
	core_heartbeat(&core, 1, 5, 1);
	assert_int_equal(core_sent(&core, RAFT_MESSAGE_HEARTBEAT_ACK, 1)->generation, before);

	core.disk = record;
	assert_int_equal(feed(&core, RAFT_INPUT_RENEWED), RAFT_OK);
	assert_int_equal(probe(&core, 2, 1)->generation, before + 1);
	core_free(&core);
}

static void
test_once_a_second_even_if_idle(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	for (int i = 0; i < 5; i++)
	{
		renew(&core);
		core.now_ns += MS(999);
		probe(&core, 1, 1);
		assert_false(raft_wants_renewal(core.raft));
		assert_int_equal(feed(&core, RAFT_INPUT_RENEW), RAFT_INVALID);
		core.now_ns += MS(1);
		probe(&core, 1, 1);
	}
	core_free(&core);
}

static void
test_peer_is_told_after_a_restart(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	probe(&core, 1, 17);
	renew(&core);
	core_restart(&core, SECONDS(1));
	assert_int_equal(probe(&core, 1, 12)->generation_seen, 17);
	core_free(&core);
}

/* Or a restored node would reach the generation that the others remember. */
static void
test_none_without_a_majority(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 5, 5, 5, 100);
	core_restart(&core, SECONDS(1));
	assert_false(raft_wants_renewal(core.raft));
	probe(&core, 1, 1);
	assert_false(raft_wants_renewal(core.raft));
	probe(&core, 2, 1);
	assert_true(raft_wants_renewal(core.raft));
	core_run_until(&core, core.now_ns + SECONDS(3));
	assert_false(raft_wants_renewal(core.raft));
	core_free(&core);
}

static void
test_none_without_failover_or_peers(void **state)
{
	Core		core;

	(void) state;
	core_start_member(&core, 0, 3, 5);
	assert_false(raft_wants_renewal(core.raft));
	core_free(&core);
	core_start_standby(&core, 1, 5, 5, 100);
	assert_false(raft_wants_renewal(core.raft));
	core_free(&core);
}

/* It would write again the record that is known to be out of date. */
static void
test_none_while_a_loss_is_unwritten(void **state)
{
	Core		core;
	RaftMessage message;

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	message = core_message(&core, RAFT_MESSAGE_PROBE, 1, 0);
	message.generation_seen = core.disk.generation + 1;
	core.failing_writes = 1;
	core_receive(&core, &message);
	assert_int_equal(core.disk.standing, RAFT_MEMBER);
	assert_false(raft_wants_renewal(core.raft));
	core_free(&core);
}

/* The disk may have the record all the same, so its generation is spent. */
static void
test_failed_renewal(void **state)
{
	Core		core;
	RaftDurable failed;

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	failed = begin_renewal(&core);
	core.now_ns += SECONDS(1);
	core_heartbeat(&core, 1, 5, 1);
	assert_int_equal(core_sent(&core, RAFT_MESSAGE_HEARTBEAT_ACK, 1)->generation,
					 failed.generation - 1);
	assert_int_equal(begin_renewal(&core).generation, failed.generation + 1);
	core_free(&core);
}

static void
test_vote_overtakes_a_renewal(void **state)
{
	Core		core;
	RaftDurable renewal;

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	renewal = begin_renewal(&core);
	core_ask_vote(&core, 1, 6);
	assert_int_equal(core.disk.generation, renewal.generation + 1);
	assert_int_equal(feed(&core, RAFT_INPUT_RENEWED), RAFT_OK);
	assert_int_equal(probe(&core, 2, 1)->generation, renewal.generation + 1);
	assert_int_equal(core_view(&core).vote, 1);
	core_free(&core);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_generation_is_told_once_durable),
		cmocka_unit_test(test_once_a_second_even_if_idle),
		cmocka_unit_test(test_peer_is_told_after_a_restart),
		cmocka_unit_test(test_none_without_a_majority),
		cmocka_unit_test(test_none_without_failover_or_peers),
		cmocka_unit_test(test_none_while_a_loss_is_unwritten),
		cmocka_unit_test(test_failed_renewal),
		cmocka_unit_test(test_vote_overtakes_a_renewal),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
