/*-------------------------------------------------------------------------
 *
 * test_cold_start.c
 *		After a start of all nodes, the one with the newest data goes first.
 *
 * If this broke, a power cut would be followed by a rewind; or a node that never
 * recovers would keep the others from electing; or a failover would be slow.
 *
 *-------------------------------------------------------------------------
 */
#include "core_fixture.h"

#define TERM		5
#define END			100			/* of the WAL of the node under test */

static const RaftData recovering = {.state = RAFT_DATA_UNKNOWN,.position = {0, 0}};
static const RaftData newer = {.state = RAFT_DATA_STANDBY,.position = {TERM, END + 1}};
static const RaftData level = {.state = RAFT_DATA_STANDBY,.position = {TERM, END}};

/* Told with RAFT_FLAG_RANKS_LAST. */
static const RaftData foreign = {.state = RAFT_DATA_UNKNOWN,.position = {0, 0}};

static void
start(Core *core)
{
	core_init(core, 0, 3, core_record(RAFT_MEMBER, TERM, PROMISE_NS));
	core->config.failover = true;
	core->config.promotion_timeout_ns = SECONDS(30);
	core->config.cold_start_wait_ns = SECONDS(15);
	core_boot(core, true);
	assert_int_equal(core_tell_data(core, RAFT_DATA_STANDBY, TERM, END), RAFT_OK);
}

/*
 * Node 2 answers probes, with that data; NULL: it is down.  Returns how long it
 * takes until the node campaigns, or the limit.
 */
static uint64_t
time_to_campaign(Core *core, const RaftData *data, uint64_t limit_ns)
{
	uint64_t	began_ns = core->now_ns;

	while (core_view(core).role == RAFT_FOLLOWER)
	{
		uint64_t	next_ns = raft_next_deadline(core->raft);
		const RaftMessage *probe;

		if (next_ns > began_ns + limit_ns)
			return limit_ns;
		core_tick(core, next_ns > core->now_ns ? next_ns : core->now_ns);
		probe = core_sent(core, RAFT_MESSAGE_PROBE, 2);
		if (probe != NULL && data != NULL)
		{
			RaftMessage reply = core_message(core, RAFT_MESSAGE_PROBE_REPLY, 2, TERM);

			reply.nonce = probe->nonce;
			reply.data_state = data->state;
			reply.position = data->position;
			reply.flags = data == &foreign ? RAFT_FLAG_RANKS_LAST : 0;
			core_receive(core, &reply);
		}
	}
	return core->now_ns - began_ns;
}

static void
test_wait_is_shown_and_ends(void **state)
{
	const RaftData *awaited[] = {&recovering, &newer};

	(void) state;
	for (int i = 0; i < 2; i++)
	{
		Core		core;
		RaftView	view;

		start(&core);
		assert_int_equal(time_to_campaign(&core, awaited[i], SECONDS(14)), SECONDS(14));
		view = core_view(&core);
		assert_int_equal(view.defers_to, 2);
		assert_true(time_to_campaign(&core, awaited[i], SECONDS(4)) < SECONDS(4));
		assert_in_range(core.now_ns, view.defers_until_ns, view.defers_until_ns + 2 * HEARTBEAT_NS);
		assert_int_equal(core_view(&core).defers_to, RAFT_NO_NODE);
		core_free(&core);
	}
}

static void
test_nobody_else_is_awaited(void **state)
{
	const RaftData older = {.state = RAFT_DATA_STANDBY,.position = {TERM - 1, END + 1}};
	const RaftData marked = {.state = RAFT_DATA_UNKNOWN,.position = {TERM, END + 1}};
	const RaftData *others[] = {NULL, &level, &older, &marked, &foreign};

	(void) state;
	for (int i = 0; i < 5; i++)
	{
		Core		core;

		start(&core);
		assert_true(time_to_campaign(&core, others[i], SECONDS(20)) <= TIMEOUT_MAX_NS);
		core_free(&core);
	}
}

static void
test_wait_ends_with_its_reason(void **state)
{
	Core		core;

	(void) state;
	start(&core);
	assert_int_equal(time_to_campaign(&core, &recovering, SECONDS(5)), SECONDS(5));
	assert_true(time_to_campaign(&core, &level, SECONDS(5)) < 4 * HEARTBEAT_NS);
	core_free(&core);

	start(&core);
	assert_int_equal(time_to_campaign(&core, &recovering, SECONDS(5)), SECONDS(5));
	assert_true(time_to_campaign(&core, NULL, SECONDS(5)) < SECONDS(4));
	core_free(&core);
}

static void
test_waiting_node_votes(void **state)
{
	Core		core;

	(void) state;
	start(&core);
	assert_int_equal(time_to_campaign(&core, &recovering, SECONDS(5)), SECONDS(5));
	core_ask_vote(&core, 1, TERM + 1);
	assert_true(core_granted(&core, VOTE_REPLY, 1));
	core_free(&core);
}

/* The leader has crashed, and is recovering. */
static void
test_failover_does_not_wait(void **state)
{
	Core		core;

	(void) state;
	start(&core);
	core_heartbeat(&core, 2, TERM, 1);
	assert_true(time_to_campaign(&core, &recovering, SECONDS(20)) <= TIMEOUT_MAX_NS);
	core_free(&core);
}

/* This node has restarted at that moment too, and only it can be elected. */
static void
test_failover_does_not_wait_for_a_restarted_standby(void **state)
{
	Core		core;
	RaftMessage request;

	(void) state;
	start(&core);
	assert_int_equal(time_to_campaign(&core, &recovering, SECONDS(2)), SECONDS(2));
	request = core_message(&core, RAFT_MESSAGE_PRE_VOTE, 1, TERM);
	request.subject_term = TERM + 1;
	request.position.lsn = END - 1;
	core_receive(&core, &request);
	assert_true(core_refused(&core, PRE_VOTE_REPLY, 1, RAFT_REFUSAL_POSITION));
	assert_true(time_to_campaign(&core, &recovering, SECONDS(20)) < HEARTBEAT_NS);
	core_free(&core);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_wait_is_shown_and_ends),
		cmocka_unit_test(test_nobody_else_is_awaited),
		cmocka_unit_test(test_wait_ends_with_its_reason),
		cmocka_unit_test(test_waiting_node_votes),
		cmocka_unit_test(test_failover_does_not_wait),
		cmocka_unit_test(test_failover_does_not_wait_for_a_restarted_standby),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
