/*-------------------------------------------------------------------------
 *
 * test_stall.c
 *		A primary that is heard, but whose records reach nobody.
 *
 * If this broke, commits would wait for ever behind a firewall; or a primary
 * would be restarted, though no other one could do better.
 *
 *-------------------------------------------------------------------------
 */
#include "core_fixture.h"

#define TERM		6
#define END			1000		/* of the primary's records */
#define LIMIT_NS	SECONDS(10)

static const RaftData behind = {.state = RAFT_DATA_STANDBY,.position = {TERM, END / 2}};

static void
start_primary(Core *core, int32_t node_count)
{
	core_start_standby(core, node_count, TERM - 1, 3, 100);
	core_become_primary(core);
	core->data.position.lsn = END;
}

static bool
is_stalled(const Core *core)
{
	const RaftPosition nothing = {0, 0};

	return raft_is_stalled(core->raft, LIMIT_NS, &nothing);
}

/* From now on, it takes the whole time. */
static void
assert_stalls_in_time(Core *core, const RaftData *data)
{
	core_hear_standbys(core, LIMIT_NS - 2 * HEARTBEAT_NS, 2, data);
	assert_false(is_stalled(core));
	core_hear_standbys(core, 5 * HEARTBEAT_NS, 2, data);
	assert_true(is_stalled(core));
}

static void
test_stalled_primary_names_a_successor(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	assert_stalls_in_time(&core, &behind);
	assert_int_equal(core_step_down(&core, RAFT_REASON_STALLED), RAFT_OK);
	assert_non_null(core_sent(&core, RAFT_MESSAGE_TIMEOUT_NOW, 1));
	assert_true(core_view(&core).must_stop);
	assert_false(is_stalled(&core));
	core_free(&core);
}

/* A renewal has taken a second, so two more are allowed. */
static void
test_slow_disk_allows_more_time(void **state)
{
	RaftInput	input = {.type = RAFT_INPUT_RENEW};
	Core		core;

	start_primary(&core, 3);
	assert_int_equal(core_feed(&core, &input), RAFT_OK);
	raft_renewal(core.raft, &core.disk);
	core_hear_standbys(&core, SECONDS(1), 2, &behind);
	input.type = RAFT_INPUT_RENEWED;
	assert_int_equal(core_feed(&core, &input), RAFT_OK);
	core_hear_standbys(&core, SECONDS(1), 2, &behind);
	assert_stalls_in_time(&core, &behind);
	core_free(&core);
}

static void
test_idle_time_does_not_count(void **state)
{
	const RaftData level = {.state = RAFT_DATA_STANDBY,.position = {TERM, END}};
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_hear_standbys(&core, 2 * LIMIT_NS, 2, &level);
	core.data.position.lsn++;
	assert_stalls_in_time(&core, &level);
	core_free(&core);
}

static void
test_slow_standbys_do_not_count(void **state)
{
	RaftData	data = behind;
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_hear_standbys(&core, LIMIT_NS / 2, 2, &data);
	data.position.lsn++;
	assert_stalls_in_time(&core, &data);
	core_free(&core);
}

/* They copy from this very primary. */
static void
test_time_of_mending_does_not_count(void **state)
{
	RaftData	data = behind;
	Core		core;

	(void) state;
	start_primary(&core, 3);
	data.state = RAFT_DATA_UNKNOWN;
	core_hear_standbys(&core, 2 * LIMIT_NS, 2, &data);
	assert_stalls_in_time(&core, &behind);
	core_free(&core);
}

static void
test_time_of_absence_does_not_count(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_hear_standbys(&core, SECONDS(1), 2, &behind);
	core_hear_standbys(&core, 2 * LIMIT_NS, 1, &behind);
	assert_stalls_in_time(&core, &behind);
	core_free(&core);
}

/* Node 2 is away for so long, and comes back in a new session, with less WAL. */
static uint64_t
time_to_stall_after_restart(uint64_t waited_ns, uint64_t away_ns)
{
	Core		core;
	uint64_t	back_ns;
	uint64_t	took_ns;

	start_primary(&core, 3);
	core_hear_standbys(&core, waited_ns, 2, &behind);
	core_hear_standbys(&core, away_ns, 1, &behind);
	back_ns = core.now_ns;
	while (!is_stalled(&core) && core.now_ns < back_ns + 2 * LIMIT_NS)
	{
		uint64_t	round;

		core_run_until(&core, core.now_ns + HEARTBEAT_NS);
		round = core_sent(&core, RAFT_MESSAGE_HEARTBEAT, 1)->round;
		for (int32_t from = 1; from <= 2; from++)
		{
			RaftMessage message = core_ack_message(&core, from, round, PROMISE_NS);

			message.position = behind.position;
			if (from == 2)
			{
				message.from_session += 100;
				message.position.lsn--;
			}
			core_receive(&core, &message);
		}
	}
	took_ns = core.now_ns - back_ns;
	core_free(&core);
	return took_ns;
}

static void
test_restart_of_a_standby_resets_nothing(void **state)
{
	(void) state;
	assert_in_range(time_to_stall_after_restart(SECONDS(3), SECONDS(2)), SECONDS(5), MS(5500));
	assert_in_range(time_to_stall_after_restart(SECONDS(3), MS(500)), MS(6500), SECONDS(7));
}

static void
test_restarted_standby_has_time_to_connect(void **state)
{
	(void) state;
	assert_in_range(time_to_stall_after_restart(SECONDS(9), SECONDS(5)), SECONDS(2), MS(2500));
	assert_true(time_to_stall_after_restart(2 * HEARTBEAT_NS, SECONDS(60)) > SECONDS(7));
}

static void
test_lost_datagrams_change_nothing(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_hear_standbys(&core, LIMIT_NS / 2, 2, &behind);
	core_hear_standbys(&core, 6 * HEARTBEAT_NS, 1, &behind);
	core_hear_standbys(&core, LIMIT_NS / 2, 2, &behind);
	assert_true(is_stalled(&core));
	core_free(&core);
}

static void
test_others_must_be_a_majority(void **state)
{
	(void) state;
	for (int32_t node_count = 2; node_count <= 6; node_count++)
	{
		for (int32_t count = node_count / 2; count < node_count; count++)
		{
			Core		core;

			start_primary(&core, node_count);
			core_hear_standbys(&core, 2 * LIMIT_NS, count, &behind);
			assert_int_equal(is_stalled(&core), 2 * count > node_count);
			core_free(&core);
		}
	}
}

static void
test_another_one_must_be_meant_to_lead(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_hear_standbys(&core, 2 * LIMIT_NS, 2, &behind);
	for (int32_t from = 1; from <= 2; from++)
	{
		RaftMessage probe = core_message(&core, RAFT_MESSAGE_PROBE, from, TERM);

		assert_true(is_stalled(&core));
		probe.position = behind.position;
		probe.priority = 0;
		core_receive(&core, &probe);
	}
	assert_false(is_stalled(&core));
	core_free(&core);
}

/* It has a time limit of its own, and a longer one. */
static void
test_promotion_does_not_count(void **state)
{
	const RaftData data = {.state = RAFT_DATA_STANDBY,.position = {3, 50}};
	Core		core;

	(void) state;
	core_start_standby(&core, 3, TERM - 1, 3, 100);
	core_lead(&core);
	core_hear_standbys(&core, 2 * LIMIT_NS, 2, &data);
	assert_false(is_stalled(&core));
	core_free(&core);
}

/* Both standbys receive nothing for so long, and report that backlog. */
static void
hear_backlog(Core *core, uint64_t length_ns, uint32_t backlog)
{
	for (uint64_t until_ns = core->now_ns + length_ns; core->now_ns < until_ns;)
	{
		uint64_t	round;

		core_run_until(core, core->now_ns + HEARTBEAT_NS);
		round = core_sent(core, RAFT_MESSAGE_HEARTBEAT, 1)->round;
		for (int32_t from = 1; from <= 2; from++)
		{
			RaftMessage message = core_ack_message(core, from, round, PROMISE_NS);

			message.position = behind.position;
			message.replay_backlog = backlog;
			core_receive(core, &message);
		}
	}
}

/* Replay either ends, or gets stuck. */
static void
test_time_of_replay_does_not_count(void **state)
{
	for (uint32_t rest = 0; rest <= 1; rest++)
	{
		Core		core;

		start_primary(&core, 3);
		hear_backlog(&core, 2 * HEARTBEAT_NS, 0);
		for (uint32_t left = 5; left-- > 0;)
		{
			hear_backlog(&core, LIMIT_NS - SECONDS(1), left + rest);
			assert_false(is_stalled(&core));
		}
		hear_backlog(&core, SECONDS(2), rest);
		assert_true(is_stalled(&core));
		core_free(&core);
	}
}

static void
test_repeated_replay_is_no_excuse(void **state)
{
	Core		core;

	start_primary(&core, 3);
	for (uint32_t i = 0; i < 7; i++)
		hear_backlog(&core, SECONDS(2), 100 + i % 2);
	assert_true(is_stalled(&core));
	core_free(&core);
}

static void
test_capped_backlog_excuses_for_a_time(void **state)
{
	Core		core;

	start_primary(&core, 3);
	hear_backlog(&core, SECONDS(600), UINT32_MAX);
	assert_false(is_stalled(&core));
	hear_backlog(&core, LIMIT_NS + SECONDS(1), UINT32_MAX);
	assert_true(is_stalled(&core));
	core_free(&core);
}

static void
test_first_record_stalls(void **state)
{
	const RaftData data = {.state = RAFT_DATA_STANDBY,.position = {3, 50}};
	QuorumSet	excused = {{0}};
	RaftMessage probe;
	Core		core;

	core_start_standby(&core, 3, TERM - 1, 3, 100);
	core_lead(&core);
	assert_int_equal(core_promote(&core), RAFT_OK);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_PROMOTING, 3, 100), RAFT_OK);
	core_hear_standbys(&core, LIMIT_NS + SECONDS(1), 2, &data);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_PROMOTING, TERM, 101), RAFT_OK);
	core_hear_standbys(&core, LIMIT_NS - SECONDS(1), 2, &data);
	assert_false(raft_is_promotion_stalled(core.raft, LIMIT_NS, &excused));
	core_hear_standbys(&core, SECONDS(2), 2, &data);
	assert_true(raft_is_promotion_stalled(core.raft, LIMIT_NS, &excused));
	assert_false(is_stalled(&core));

	/* A standby with a slow disk gets more time. */
	probe = core_message(&core, RAFT_MESSAGE_PROBE, 2, TERM);
	probe.position = data.position;
	probe.storage_ns = MS(500);
	core_receive(&core, &probe);
	assert_false(raft_is_promotion_stalled(core.raft, LIMIT_NS, &excused));
	assert_true(raft_is_promotion_stalled(core.raft, LIMIT_NS / 2, &excused));

	quorum_set_add(&excused, 2);
	assert_false(raft_is_promotion_stalled(core.raft, LIMIT_NS / 2, &excused));
	core_free(&core);
}

/* The stream has confirmed the first record, but the standbys' heartbeats do not show that yet. */
static void
test_wait_for_first_commit_does_not_count(void **state)
{
	const RaftData data = {.state = RAFT_DATA_STANDBY,.position = {3, 50}};
	Core		core;

	core_start_standby(&core, 3, TERM - 1, 3, 100);
	core_lead(&core);
	assert_int_equal(core_promote(&core), RAFT_OK);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_PROMOTING, TERM, 101), RAFT_OK);
	core_hear_standbys(&core, LIMIT_NS + SECONDS(1), 2, &data);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_PRIMARY, TERM, 101), RAFT_OK);
	assert_false(is_stalled(&core));
	assert_stalls_in_time(&core, &data);
	core_free(&core);
}

/* What a peer answers to probes.  One without a state is down. */
struct Answer
{
	RaftDataState state;
	uint64_t	lsn;
	int32_t		priority;
};

static const struct Answer both_behind[] = {{RAFT_DATA_STANDBY, 1, 100}, {RAFT_DATA_STANDBY, 2, 100}};

static void
restart_after_stall(Core *core)
{
	core_init(core, 0, 3, core_record(RAFT_MEMBER, TERM, PROMISE_NS));
	core->config.failover = true;
	core->config.promotion_timeout_ns = SECONDS(30);
	core->config.yields_until_ns = core->now_ns + SECONDS(60);
	core_boot(core, true);
	assert_int_equal(core_tell_data(core, RAFT_DATA_STANDBY, TERM, END), RAFT_OK);
}

static bool
campaigns_within(Core *core, uint64_t length_ns, const struct Answer *answers)
{
	uint64_t	until_ns = core->now_ns + length_ns;

	while (core_view(core).role == RAFT_FOLLOWER && core->now_ns < until_ns)
	{
		RaftMessage replies[2];
		int			count = 0;

		core_tick(core, core->now_ns + HEARTBEAT_NS);
		for (int32_t i = 0; i < 2; i++)
		{
			const RaftMessage *probe = core_sent(core, RAFT_MESSAGE_PROBE, i + 1);

			if (probe == NULL || answers[i].state == RAFT_DATA_NONE)
				continue;
			replies[count] = core_message(core, RAFT_MESSAGE_PROBE_REPLY, i + 1, TERM);
			replies[count].nonce = probe->nonce;
			replies[count].data_state = answers[i].state;
			replies[count].position.timeline = answers[i].lsn == 0 ? 0 : TERM;
			replies[count].position.lsn = answers[i].lsn;
			replies[count++].priority = answers[i].priority;
		}
		while (count > 0)
			core_receive(core, &replies[--count]);
	}
	return core_view(core).role != RAFT_FOLLOWER;
}

static void
test_stalled_node_yields_for_a_time(void **state)
{
	Core		core;

	restart_after_stall(&core);
	assert_false(campaigns_within(&core, SECONDS(59), both_behind));
	assert_int_equal(core_view(&core).defers_to, 2);
	assert_int_equal(core_view(&core).defers_until_ns, core.config.yields_until_ns);
	assert_true(campaigns_within(&core, SECONDS(2), both_behind));
	core_free(&core);
}

static void
test_stalled_node_campaigns_if_needed(void **state)
{
	static const struct
	{
		struct Answer second;
		bool		campaigns;
	}			rows[] = {
		{{RAFT_DATA_NONE, 0, 0}, true},
		{{RAFT_DATA_STANDBY, END, 100}, false},
		{{RAFT_DATA_STANDBY, END + 1, 100}, true},
		{{RAFT_DATA_STANDBY, 1, 0}, false},
		{{RAFT_DATA_STANDBY, 2, 0}, true},
		{{RAFT_DATA_UNKNOWN, 0, 100}, true},
		{{RAFT_DATA_UNKNOWN, 1, 100}, false},
		{{RAFT_DATA_UNKNOWN, 2, 100}, true}
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
	{
		const struct Answer answers[] = {both_behind[0], rows[i].second};
		Core		core;

		restart_after_stall(&core);
		assert_false(campaigns_within(&core, SECONDS(5), both_behind));
		assert_int_equal(campaigns_within(&core, SECONDS(4), answers), rows[i].campaigns);
		core_free(&core);
	}
}

static void
test_yielding_ends_with_a_successor(void **state)
{
	Core		core;

	restart_after_stall(&core);
	assert_false(campaigns_within(&core, SECONDS(5), both_behind));
	core_heartbeat(&core, 2, TERM + 1, 1);
	assert_true(campaigns_within(&core, SECONDS(4), both_behind));
	core_free(&core);
}

/* "count" standbys answer, with that data. */
static bool
is_replaceable(int32_t node_count, int32_t count, const RaftData *data, uint64_t needed_lsn)
{
	RaftPosition needed = {needed_lsn == 0 ? 0 : TERM, needed_lsn};
	Core		core;
	bool		result;

	start_primary(&core, node_count);
	core_hear_standbys(&core, SECONDS(1), count, data);
	result = raft_is_replaceable(core.raft, &needed);
	core_free(&core);
	return result;
}

static void
test_who_can_replace_a_primary(void **state)
{
	const RaftData marked = {.state = RAFT_DATA_UNKNOWN,.position = {TERM, END}};

	(void) state;
	for (int32_t node_count = 2; node_count <= 6; node_count++)
	{
		for (int32_t count = node_count / 2; count < node_count; count++)
			assert_int_equal(is_replaceable(node_count, count, &behind, 0), 2 * count > node_count);
	}
	assert_false(is_replaceable(3, 2, &marked, 0));
	assert_true(is_replaceable(3, 2, &behind, behind.position.lsn));
	assert_false(is_replaceable(3, 2, &behind, behind.position.lsn + 1));
}

static void
test_marked_node_must_be_able_to_vote(void **state)
{
	const RaftPosition nothing = {0, 0};
	const RaftPosition bounds[] = {behind.position, {TERM, END}, nothing};
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_hear_standbys(&core, SECONDS(1), 2, &behind);
	for (int i = 0; i < 3; i++)
	{
		RaftMessage probe = core_message(&core, RAFT_MESSAGE_PROBE, 2, TERM);

		probe.data_state = RAFT_DATA_UNKNOWN;
		probe.position = bounds[i];
		core_receive(&core, &probe);
		assert_int_equal(raft_is_replaceable(core.raft, &nothing), i == 0);
	}
	core_free(&core);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_stalled_primary_names_a_successor),
		cmocka_unit_test(test_slow_disk_allows_more_time),
		cmocka_unit_test(test_idle_time_does_not_count),
		cmocka_unit_test(test_slow_standbys_do_not_count),
		cmocka_unit_test(test_time_of_mending_does_not_count),
		cmocka_unit_test(test_time_of_absence_does_not_count),
		cmocka_unit_test(test_restart_of_a_standby_resets_nothing),
		cmocka_unit_test(test_restarted_standby_has_time_to_connect),
		cmocka_unit_test(test_lost_datagrams_change_nothing),
		cmocka_unit_test(test_others_must_be_a_majority),
		cmocka_unit_test(test_another_one_must_be_meant_to_lead),
		cmocka_unit_test(test_promotion_does_not_count),
		cmocka_unit_test(test_time_of_replay_does_not_count),
		cmocka_unit_test(test_repeated_replay_is_no_excuse),
		cmocka_unit_test(test_capped_backlog_excuses_for_a_time),
		cmocka_unit_test(test_first_record_stalls),
		cmocka_unit_test(test_wait_for_first_commit_does_not_count),
		cmocka_unit_test(test_stalled_node_yields_for_a_time),
		cmocka_unit_test(test_stalled_node_campaigns_if_needed),
		cmocka_unit_test(test_yielding_ends_with_a_successor),
		cmocka_unit_test(test_who_can_replace_a_primary),
		cmocka_unit_test(test_marked_node_must_be_able_to_vote),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
