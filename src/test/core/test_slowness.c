/*-------------------------------------------------------------------------
 *
 * test_slowness.c
 *		Slow disks and lossy links: the lease during a write, the wait for slow
 *		voters, and the rounds of a lease that runs out.
 *
 *-------------------------------------------------------------------------
 */
#include "core_fixture.h"

#define LONGER_PROMISE_NS	(PROMISE_NS + MS(200))

/* The fixture ends a write at once, so tests of what happens during one feed the node themselves. */
static RaftResult
step(Core *core, RaftInput *input)
{
	RaftResult	result;

	input->now_ns = core->now_ns;
	input->draw = core->draw++;
	result = raft_step(core->raft, input);
	assert_null(raft_check(core->raft));
	core->sent_count = 0;
	while (raft_next_message(core->raft, &core->sent[core->sent_count]))
		core->sent_count++;
	return result;
}

static RaftResult
receive(Core *core, RaftMessage message)
{
	RaftInput	input = {.type = RAFT_INPUT_MESSAGE,.of.message = message};

	return step(core, &input);
}

static RaftResult
keep_alive(Core *core, uint64_t later_ns)
{
	RaftInput	input = {.type = RAFT_INPUT_KEEP_ALIVE,.of.data = core->data};

	core->now_ns += later_ns;
	return step(core, &input);
}

/* A longer promise has to be written. */
static void
begin_write(Core *core)
{
	RaftInput	input = {.type = RAFT_INPUT_RECONFIGURE,.of.timings = core_timings()};
	RaftDurable record;

	input.of.timings.election_timeout_min_ns += LONGER_PROMISE_NS - PROMISE_NS;
	assert_int_equal(step(core, &input), RAFT_OK);
	assert_true(raft_ready(core->raft, &record));
}

/* Node 1 acknowledges each round; returns how many there were. */
static int
lead_while_writing(Core *core, int beats)
{
	int			rounds = 0;

	for (int i = 0; i < beats && keep_alive(core, HEARTBEAT_NS) == RAFT_OK && core->sent_count > 0; i++)
	{
		RaftMessage heartbeat = *core_sent(core, RAFT_MESSAGE_HEARTBEAT, 1);

		assert_int_equal(heartbeat.generation, core->disk.generation);
		assert_int_equal(heartbeat.promise_ns, PROMISE_NS);
		assert_int_equal(receive(core, core_ack_message(core, 1, heartbeat.round, PROMISE_NS)), RAFT_OK);
		rounds++;
	}
	return rounds;
}

static void
test_leader_keeps_its_lease_during_a_write(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	core_lead(&core);
	assert_int_equal(keep_alive(&core, 0), RAFT_INVALID);
	begin_write(&core);
	assert_int_equal(lead_while_writing(&core, 30), 30);
	assert_true(core_view(&core).lease_end_ns > core.now_ns);
	core_free(&core);
}

/* Five election timeouts, of the new settings. */
static void
test_write_that_hangs_costs_the_lease(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	core_lead(&core);
	begin_write(&core);
	assert_int_equal(lead_while_writing(&core, 100), 59);
	assert_false(raft_keeps_alive(core.raft));
	core_free(&core);
}

static void
test_lease_that_has_run_out_stays_so(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	core_lead(&core);
	begin_write(&core);
	assert_int_equal(keep_alive(&core, PROMISE_NS), RAFT_OK);
	assert_int_equal(core.sent_count, 0);
	assert_int_equal(core_view(&core).role, RAFT_FOLLOWER);
	core_free(&core);
}

static void
test_round_during_a_write_has_the_present_position(void **state)
{
	Core		core;

	core_start_standby(&core, 3, 5, 5, 1000);
	core_become_primary(&core);
	begin_write(&core);
	core.data.position.lsn += 500;
	assert_int_equal(keep_alive(&core, HEARTBEAT_NS), RAFT_OK);
	assert_int_equal(core_sent(&core, RAFT_MESSAGE_HEARTBEAT, 1)->position.lsn, core.data.position.lsn);

	core.data.position = core_position(0, 0);
	assert_int_equal(keep_alive(&core, HEARTBEAT_NS), RAFT_OK);
	assert_int_equal(core.sent_count, 0);
	core_free(&core);
}

static void
test_follower_acknowledges_during_a_write(void **state)
{
	Core		core;
	const RaftMessage *ack;

	core_start_member(&core, 0, 3, 5);
	core_heartbeat(&core, 1, 5, 1);
	begin_write(&core);
	core.now_ns += SECONDS(2);
	assert_int_equal(receive(&core, core_heartbeat_message(&core, 1, 5, 2)), RAFT_OK);
	ack = core_sent(&core, RAFT_MESSAGE_HEARTBEAT_ACK, 1);
	assert_non_null(ack);
	assert_int_equal(ack->generation, core.disk.generation);
	assert_int_equal(ack->promise_ns, PROMISE_NS);
	assert_int_equal(core_view(&core).promised_until_ns, core.now_ns + PROMISE_NS);

	assert_int_equal(receive(&core, core_message(&core, RAFT_MESSAGE_PROBE, 2, 5)), RAFT_OK);
	assert_non_null(core_sent(&core, RAFT_MESSAGE_PROBE_REPLY, 2));
	core_free(&core);
}

static void
test_news_waits_for_the_write(void **state)
{
	Core		core;
	RaftMessage rolled_back;

	core_start_member(&core, 0, 3, 5);
	core_heartbeat(&core, 1, 5, 1);
	begin_write(&core);
	rolled_back = core_heartbeat_message(&core, 1, 5, 2);
	rolled_back.generation_seen = core.disk.generation + 1;
	assert_int_equal(receive(&core, rolled_back), RAFT_NOT_DRAINED);
	assert_int_equal(receive(&core, core_heartbeat_message(&core, 1, 6, 1)), RAFT_NOT_DRAINED);
	assert_int_equal(receive(&core, core_heartbeat_message(&core, 2, 5, 2)), RAFT_NOT_DRAINED);
	assert_int_equal(receive(&core, core_message(&core, RAFT_MESSAGE_VOTE, 2, 6)), RAFT_NOT_DRAINED);
	core_free(&core);
}

static void
test_nothing_passes_the_write_of_a_term(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	core_heartbeat(&core, 1, 5, 1);
	assert_int_equal(receive(&core, core_heartbeat_message(&core, 1, 6, 1)), RAFT_OK);
	assert_false(raft_keeps_alive(core.raft));
	assert_int_equal(receive(&core, core_heartbeat_message(&core, 1, 5, 2)), RAFT_NOT_DRAINED);
	assert_int_equal(receive(&core, core_heartbeat_message(&core, 1, 6, 2)), RAFT_NOT_DRAINED);
	core_free(&core);
}

/* Node 1 grants the pre-vote, and node 2 has long been silent. */
static void
campaign(Core *core)
{
	core_run_until_role(core, RAFT_PRE_CANDIDATE);
	core_grant(core, 1);
	assert_int_equal(core_view(core).role, RAFT_CANDIDATE);
}

static void
assert_candidacy_lasts(Core *core, uint64_t length_ns)
{
	uint64_t	end_ns = core->now_ns + length_ns;

	while (core->now_ns + MS(102) < end_ns)
		core_run_until(core, core->now_ns + MS(100));
	core_run_until(core, end_ns - MS(2));
	assert_int_equal(core_view(core).role, RAFT_CANDIDATE);
	core_run_until(core, end_ns);
	assert_int_equal(core_view(core).role, RAFT_FOLLOWER);
}

static void
test_failed_candidacy_allows_the_next_more_time(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	for (int i = 1; i <= 8; i++)
	{
		campaign(&core);
		assert_candidacy_lasts(&core, TIMEOUT_MIN_NS << (i < 6 ? i : 6));
	}

	/* A leader ends that. */
	core_heartbeat(&core, 1, core_view(&core).term, 1);
	campaign(&core);
	assert_candidacy_lasts(&core, 2 * TIMEOUT_MIN_NS);
	core_free(&core);
}

static void
test_candidate_waits_by_its_own_disk(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	core.write_ns = SECONDS(3);
	campaign(&core);
	assert_candidacy_lasts(&core, 4 * core.write_ns);
	core_free(&core);
}

/* The node that is silent is not waited for. */
static void
test_split_vote_ends_soon(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	core_heartbeat(&core, 2, 5, 1);
	campaign(&core);
	core_refuse(&core, 1, 6, RAFT_REFUSAL_VOTED);
	assert_candidacy_lasts(&core, MS(120));
	core_free(&core);
}

static void
test_leader_that_has_resigned_is_not_waited_for(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	core_heartbeat(&core, 2, 5, 1);
	core_resignation(&core, RAFT_MESSAGE_RESIGN, 2, 5, 0);
	core_refuse(&core, 1, 6, RAFT_REFUSAL_VOTED);
	assert_candidacy_lasts(&core, MS(120));
	core_free(&core);
}

static void
test_waiting_candidate_holds_its_voters(void **state)
{
	Core		core;

	core_start_member(&core, 0, 5, 5);
	core_become_candidate(&core);
	core_grant(&core, 1);
	core_run_until(&core, core.now_ns + MS(200));
	assert_int_equal(core_count_sent(&core, RAFT_MESSAGE_VOTE, 1), 0);
	core_run_until(&core, core.now_ns + MS(500));
	assert_int_equal(core_count_sent(&core, RAFT_MESSAGE_VOTE, 1), 5);
	core_free(&core);
}

static void
test_voter_waits_from_the_end_of_its_write(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	core.write_ns = SECONDS(3);
	core_ask_vote(&core, 1, 6);
	core_run_until(&core, core.now_ns + TIMEOUT_MIN_NS - 1);
	assert_int_equal(core_view(&core).role, RAFT_FOLLOWER);
	assert_int_equal(core_count_sent(&core, RAFT_MESSAGE_PRE_VOTE, 1), 0);
	core_free(&core);
}

/* Its own last write took 3 s. */
static void
test_candidate_gets_time_to_write(void **state)
{
	for (int is_successor = 0; is_successor <= 1; is_successor++)
	{
		Core		core;

		core_start_member(&core, 0, 3, 5);
		core.write_ns = SECONDS(3);
		core_heartbeat(&core, 2, 6, 1);
		if (is_successor)
			core_resignation(&core, RAFT_MESSAGE_RESIGN, 2, 6, 1);
		else
			core_ask_pre_vote(&core, 1, 7);
		core_run_until(&core, core.now_ns + 2 * core.write_ns);
		assert_int_equal(raft_counters(core.raft)->pre_votes_begun, 0);
		core_run_until(&core, core.now_ns + TIMEOUT_MAX_NS);
		assert_int_not_equal(raft_counters(core.raft)->pre_votes_begun, 0);
		core_free(&core);
	}
}

static void
test_rounds_hurry_while_the_lease_runs_out(void **state)
{
	Core		core;

	core_start_member(&core, 0, 3, 5);
	core_lead(&core);
	core_run_until(&core, core.now_ns);
	core_run_until(&core, core.now_ns + MS(400));
	assert_int_equal(core_count_sent(&core, RAFT_MESSAGE_HEARTBEAT, 1), 4);
	core_run_until(&core, core.now_ns + MS(300));
	assert_int_equal(core_count_sent(&core, RAFT_MESSAGE_HEARTBEAT, 1), 9);

	core_ack(&core, 1, core_sent(&core, RAFT_MESSAGE_HEARTBEAT, 1)->round, PROMISE_NS);
	core_run_until(&core, core.now_ns + MS(300));
	assert_int_equal(core_count_sent(&core, RAFT_MESSAGE_HEARTBEAT, 1), 3);
	core_free(&core);
}

static void
renew(Core *core, uint64_t took_ns)
{
	RaftInput	input = {.type = RAFT_INPUT_RENEW};
	RaftData	standby = core->data;

	assert_int_equal(core_feed(core, &input), RAFT_OK);
	raft_renewal(core->raft, &core->disk);
	core_hear_standbys(core, took_ns, 2, &standby);
	input.type = RAFT_INPUT_RENEWED;
	assert_int_equal(core_feed(core, &input), RAFT_OK);
}

/* The fixture's limit is 30 s, and 30 writes are added. */
static void
test_promotion_on_a_slow_disk_has_more_time(void **state)
{
	for (int is_slow = 0; is_slow <= 1; is_slow++)
	{
		Core		core;
		RaftData	standby;

		core_start_standby(&core, 3, 5, 5, 1000);
		standby = core.data;
		core_lead(&core);
		renew(&core, is_slow ? MS(600) : MS(300));
		core_hear_standbys(&core, SECONDS(29), 2, &standby);
		assert_int_equal(core_view(&core).role, RAFT_LEADER);
		core_run_until(&core, core.now_ns + MS(700));
		assert_int_equal(core_view(&core).role, is_slow ? RAFT_LEADER : RAFT_FOLLOWER);
		core_free(&core);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_leader_keeps_its_lease_during_a_write),
		cmocka_unit_test(test_write_that_hangs_costs_the_lease),
		cmocka_unit_test(test_lease_that_has_run_out_stays_so),
		cmocka_unit_test(test_round_during_a_write_has_the_present_position),
		cmocka_unit_test(test_follower_acknowledges_during_a_write),
		cmocka_unit_test(test_news_waits_for_the_write),
		cmocka_unit_test(test_nothing_passes_the_write_of_a_term),
		cmocka_unit_test(test_failed_candidacy_allows_the_next_more_time),
		cmocka_unit_test(test_candidate_waits_by_its_own_disk),
		cmocka_unit_test(test_split_vote_ends_soon),
		cmocka_unit_test(test_leader_that_has_resigned_is_not_waited_for),
		cmocka_unit_test(test_waiting_candidate_holds_its_voters),
		cmocka_unit_test(test_voter_waits_from_the_end_of_its_write),
		cmocka_unit_test(test_candidate_gets_time_to_write),
		cmocka_unit_test(test_rounds_hurry_while_the_lease_runs_out),
		cmocka_unit_test(test_promotion_on_a_slow_disk_has_more_time),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
