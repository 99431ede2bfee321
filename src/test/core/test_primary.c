/*-------------------------------------------------------------------------
 *
 * test_primary.c
 *		Leaders that are the primary of a replicated database, and how they
 *		begin and end.  Votes and marks are in test_data_votes.c.
 *
 *-------------------------------------------------------------------------
 */
#include "core_fixture.h"

static void
start_primary(Core *core, int32_t node_count)
{
	core_start_standby(core, node_count, 5, 3, 100);
	core_become_primary(core);
	assert_int_equal(core->disk.term, 6);
}

/* For so long node 1 acknowledges each round. */
static void
answer_heartbeats(Core *core, uint64_t length_ns)
{
	uint64_t	until_ns = core->now_ns + length_ns;

	while (core->now_ns < until_ns)
	{
		const RaftMessage *heartbeat;

		core_run_until(core, core->now_ns + HEARTBEAT_NS);
		heartbeat = core_sent(core, RAFT_MESSAGE_HEARTBEAT, 1);
		if (heartbeat != NULL)
			core_ack(core, 1, heartbeat->round, PROMISE_NS);
	}
}

/* The lease runs out, as nobody answers. */
static void
let_lease_lapse(Core *core)
{
	core_run_until(core, core->cell_end_ns);
	assert_false(core_lease_is_valid(core));
}

/* ----------
 * Promotion
 * ----------
 */

/* Not to the next free timeline: terms 4 and 5 had no primary. */
static void
test_promoted_to_its_term(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	assert_int_equal(core_view(&core).promote_to, 0);
	core_elect(&core);
	assert_int_equal(core_view(&core).promote_to, 0);
	assert_int_equal(core_promote(&core), RAFT_NOT_LEADER);
	core_ack(&core, 1, 1, PROMISE_NS);
	assert_int_equal(core_view(&core).promote_to, 6);
	assert_int_equal(core_promote(&core), RAFT_OK);
	assert_int_equal(core_view(&core).promote_to, 0);
	assert_int_equal(core_view(&core).data.state, RAFT_DATA_PROMOTING);
	core_free(&core);
}

/* The lease has run out since the server was told that it may. */
static void
test_no_promotion_without_a_lease(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_lead(&core);
	assert_int_equal(core_view(&core).promote_to, 6);
	core.now_ns = core.cell_end_ns;
	assert_int_equal(core_promote(&core), RAFT_NOT_LEADER);
	assert_int_equal(core_view(&core).data.state, RAFT_DATA_STANDBY);
	assert_int_equal(core_view(&core).role, RAFT_FOLLOWER);
	core_free(&core);
}

/*
 * Since its election it has received a record of a later leader, whom it has not
 * heard of yet (found by the explorer, run "data").
 */
static void
test_no_promotion_on_top_of_a_later_timeline(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_lead(&core);
	core.data.position = core_position(7, 101);
	assert_int_equal(core_promote(&core), RAFT_NOT_LEADER);
	assert_int_equal(core.disk.term, 7);
	assert_int_equal(core_view(&core).role, RAFT_FOLLOWER);
	assert_false(core_view(&core).must_stop);
	core_free(&core);
}

static void
test_unwritable_leader_resigns_and_goes_last(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_lead(&core);
	assert_int_equal(core_promote(&core), RAFT_OK);
	answer_heartbeats(&core, core.config.promotion_timeout_ns - MS(200));
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	core_run_until(&core, core.now_ns + MS(300));
	assert_int_equal(core_view(&core).role, RAFT_FOLLOWER);
	assert_int_equal(core_view(&core).role_reason, RAFT_REASON_NOT_WRITABLE);
	assert_true(core_view(&core).must_stop);
	core_free(&core);
}

static void
test_progress_restarts_the_promotion_timeout(void **state)
{
	RaftInput	progress = {.type = RAFT_INPUT_PROGRESS};
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_lead(&core);
	for (int i = 0; i < 3; i++)
	{
		progress.now_ns = core.now_ns;
		assert_int_equal(raft_step(core.raft, &progress), RAFT_OK);
		answer_heartbeats(&core, core.config.promotion_timeout_ns - MS(200));
		assert_int_equal(core_view(&core).role, RAFT_LEADER);
	}
	core_run_until(&core, core.now_ns + MS(300));
	assert_int_equal(core_view(&core).role_reason, RAFT_REASON_NOT_WRITABLE);
	core_free(&core);
}

static void
start_promoted(Core *core, int32_t node_count)
{
	core_start_standby(core, node_count, 5, 3, 100);
	if (node_count == 1)
		core_run_until_role(core, RAFT_LEADER);
	else
		core_lead(core);
	assert_int_equal(core_promote(core), RAFT_OK);
	assert_int_equal(core_tell_data(core, RAFT_DATA_PROMOTING, 6, 101), RAFT_OK);
}

/* One standby is dead.  The other is cloned, catches up, and then gets no further. */
static void
test_leader_without_successor_waits_for_standbys(void **state)
{
	const RaftData marked = {.state = RAFT_DATA_UNKNOWN,.position = {3, 50}};
	const RaftData stuck = {.state = RAFT_DATA_STANDBY,.position = {3, 100}};
	Core		core;

	(void) state;
	start_promoted(&core, 3);
	for (int i = 0; i < 100; i++)
		core_run_until(&core, core.now_ns + SECONDS(1));
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	core_free(&core);

	start_promoted(&core, 3);
	core_hear_standbys(&core, 3 * core.config.promotion_timeout_ns - SECONDS(1), 1, &marked);

	/* That standby alone could not be elected. */
	core_hear_standbys(&core, 50 * core.config.promotion_timeout_ns, 1, &stuck);

	/*
	 * The other one returns just before the time is up, and gets time to
	 * connect.
	 */
	core_hear_standbys(&core, MS(800) + core.config.promotion_timeout_ns, 2, &stuck);
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	core_run_until(&core, core.now_ns + MS(300));
	assert_int_equal(core_view(&core).role_reason, RAFT_REASON_NOT_WRITABLE);
	core_free(&core);
}

/* Starts a promoted leader whose predecessor was promoted for so long, and was then heard in that state. */
static void
succeed(Core *core, uint64_t promoted_ns, RaftDataState last_state)
{
	uint64_t	rounds = promoted_ns / HEARTBEAT_NS;

	core_start_standby(core, 3, 5, 3, 100);
	for (uint64_t round = 1; round <= rounds; round++)
	{
		RaftMessage heartbeat = core_heartbeat_message(core, 2, 5, round);

		heartbeat.data_state = round < rounds ? RAFT_DATA_PROMOTING : last_state;
		heartbeat.position = core_position(5, 101);
		core_receive(core, &heartbeat);
		core_run_until(core, core->now_ns + HEARTBEAT_NS);
	}
	core_lead(core);
	assert_int_equal(core_promote(core), RAFT_OK);
	assert_int_equal(core_tell_data(core, RAFT_DATA_PROMOTING, 6, 101), RAFT_OK);
}

/* No standby can stream from anybody.  Each further promotion would cost a timeline and a segment. */
static void
test_vain_promotion_is_repeated_only_once(void **state)
{
	const RaftData stuck = {.state = RAFT_DATA_STANDBY,.position = {3, 100}};
	Core		core;

	(void) state;
	succeed(&core, 2 * TIMEOUT_MIN_NS, RAFT_DATA_PROMOTING);
	core_hear_standbys(&core, 50 * core.config.promotion_timeout_ns, 2, &stuck);
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	core_free(&core);

	/* The predecessor has accepted writes after all, or has crashed early. */
	for (int i = 0; i < 2; i++)
	{
		succeed(&core, i == 0 ? 2 * TIMEOUT_MIN_NS : TIMEOUT_MIN_NS, i == 0 ? RAFT_DATA_PRIMARY : RAFT_DATA_PROMOTING);
		core_hear_standbys(&core, core.config.promotion_timeout_ns - MS(200), 2, &stuck);
		core_run_until(&core, core.now_ns + MS(300));
		assert_int_equal(core_view(&core).role_reason, RAFT_REASON_NOT_WRITABLE);
		core_free(&core);
	}
}

/* The fault is this server's, and a restart may fix it. */
static void
test_stuck_leader_resigns_without_successor(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_lead(&core);
	assert_int_equal(core_promote(&core), RAFT_OK);
	for (int i = 0; i < 31; i++)
		core_run_until(&core, core.now_ns + SECONDS(1));
	assert_true(core_view(&core).must_stop);
	core_free(&core);

	start_promoted(&core, 1);
	for (int i = 0; i < 31; i++)
		core_run_until(&core, core.now_ns + SECONDS(1));
	assert_true(core_view(&core).must_stop);
	core_free(&core);
}

static void
test_writable_leader_stays(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	answer_heartbeats(&core, 2 * core.config.promotion_timeout_ns);
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	assert_true(core_lease_is_valid(&core));
	core_free(&core);
}

/* ----------
 * A running primary is no voter, and stays in its term
 * ----------
 */

static void
assert_stopped(Core *core)
{
	assert_int_equal(core->disk.term, 6);
	assert_int_equal(core->disk.vote, 0);
	assert_int_equal(core_view(core).role, RAFT_FOLLOWER);
	assert_true(core_view(core).must_stop);
	assert_false(core_lease_is_valid(core));
}

static void
test_lapsed_primary_gives_up_for_a_vote(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_ask_vote(&core, 1, 9);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_LEADER));
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	let_lease_lapse(&core);
	core_ask_pre_vote(&core, 1, 9);
	assert_true(core_refused(&core, PRE_VOTE_REPLY, 1, RAFT_REFUSAL_PRIMARY));
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	core_ask_vote(&core, 1, 9);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_PRIMARY));
	assert_stopped(&core);

	/* And for ever, until it restarts. */
	core_run_until(&core, core.now_ns + SECONDS(10));
	core_ask_vote(&core, 2, 10);
	assert_true(core_refused(&core, VOTE_REPLY, 2, RAFT_REFUSAL_PRIMARY));
	assert_stopped(&core);

	/* It answers no heartbeat, not even to reject it. */
	for (uint64_t term = 5; term <= 7; term += 2)
	{
		core_heartbeat(&core, 2, term, 1);
		assert_null(core_sent(&core, RAFT_MESSAGE_HEARTBEAT_ACK, 2));
		assert_stopped(&core);
	}
	assert_int_equal(core_view(&core).leader_id, 2);
	core_free(&core);
}

static void
test_primary_gives_up_for_whoever_tells_of_a_higher_term(void **state)
{
	const RaftMessageType types[] = {
		RAFT_MESSAGE_HEARTBEAT, RAFT_MESSAGE_HEARTBEAT_REJECT,
		RAFT_MESSAGE_RESIGN, RAFT_MESSAGE_TIMEOUT_NOW
	};
	size_t		i;

	(void) state;
	for (i = 0; i < sizeof(types) / sizeof(types[0]); i++)
	{
		Core		core;
		RaftMessage message;

		start_primary(&core, 3);
		message = core_message(&core, types[i], 1, 9);
		message.successor = 0;
		core_receive(&core, &message);
		assert_stopped(&core);
		assert_non_null(core_sent(&core, RAFT_MESSAGE_TIMEOUT_NOW, 1));

		/* It acknowledges nobody any more, and campaigns no more. */
		core_heartbeat(&core, 1, 10, 1);
		assert_null(core_sent(&core, RAFT_MESSAGE_HEARTBEAT_ACK, 1));
		core_run_until(&core, core.now_ns + SECONDS(10));
		assert_stopped(&core);
		core_free(&core);
	}
}

/* Promotion cannot be taken back either. */
static void
test_no_vote_once_promotion_is_asked_for(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_lead(&core);
	assert_int_equal(core_promote(&core), RAFT_OK);
	let_lease_lapse(&core);
	core_ask_vote(&core, 1, 9);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_PRIMARY));
	assert_stopped(&core);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_STANDBY, 3, 100), RAFT_INVALID);
	core_free(&core);
}

/* Its ticker has died, and a new one finds the server as it is. */
static void
test_primary_without_its_ticker_stops(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_restart(&core, MS(10));
	assert_int_equal(core_tell_data(&core, RAFT_DATA_PRIMARY, 6, 120), RAFT_OK);
	assert_true(core_view(&core).must_stop);
	assert_int_equal(core.report_term, 0);
	core_free(&core);
}

/* Once it is a standby again, it is one like the others. */
static void
test_restarted_primary_votes(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_restart(&core, MS(10));
	core_meet_peers(&core);
	core_tell_data(&core, RAFT_DATA_STANDBY, 6, 120);
	core_run_until(&core, core.now_ns + PROMISE_NS);
	core_ask_vote(&core, 1, 9);
	assert_true(core_granted(&core, VOTE_REPLY, 1));
	core_free(&core);
}

/* ----------
 * A lapse is no demotion
 * ----------
 */

static void
test_lapsed_lease_begins_again_in_its_term(void **state)
{
	Core		core;
	RaftMessage reply;
	uint64_t	round;

	(void) state;
	start_primary(&core, 3);
	let_lease_lapse(&core);
	assert_non_null(core_event(&core, RAFT_EVENT_LEASE_LAPSED));
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	assert_int_equal(core_view(&core).acting_leader, RAFT_NO_NODE);
	assert_int_equal(raft_counters(core.raft)->lease_lapses, 1);

	/* It keeps nobody from being elected while it hears nobody. */
	core_run_until(&core, core.now_ns + TIMEOUT_MIN_NS);
	core_run_until(&core, core.now_ns + TIMEOUT_MIN_NS);
	assert_null(core_sent(&core, RAFT_MESSAGE_HEARTBEAT, ANYBODY));
	assert_non_null(core_sent(&core, RAFT_MESSAGE_PROBE, 1));

	reply = core_message(&core, RAFT_MESSAGE_PROBE_REPLY, 1, 6);
	reply.nonce = core_sent(&core, RAFT_MESSAGE_PROBE, 1)->nonce;
	core_receive(&core, &reply);

	/* At once, before the others find each other. */
	core_tick(&core, core.now_ns);
	assert_non_null(core_sent(&core, RAFT_MESSAGE_HEARTBEAT, 1));
	round = core_sent(&core, RAFT_MESSAGE_HEARTBEAT, 1)->round;
	core_ack(&core, 1, round, PROMISE_NS);
	assert_non_null(core_event(&core, RAFT_EVENT_LEASE_BEGUN));
	assert_true(core_lease_is_valid(&core));
	assert_int_equal(core.disk.term, 6);
	core_free(&core);
}

/* The answers of a network that comes back may overtake each other. */
static void
test_old_primary_may_answer_last(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	core_heartbeat(&core, 1, 5, 1);
	core_run_until_role(&core, RAFT_PRE_CANDIDATE);
	core.now_ns += MS(50);
	core_grant(&core, 2);
	assert_int_equal(core_view(&core).role, RAFT_PRE_CANDIDATE);

	/* It is gone, after all. */
	core_run_until(&core, core.now_ns + MS(50));
	assert_int_equal(core_view(&core).role, RAFT_CANDIDATE);
	core_free(&core);
}

/* Who is not promoted yet has nothing to lose. */
static void
test_elected_standby_steps_down(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_lead(&core);
	let_lease_lapse(&core);
	assert_int_equal(core_view(&core).role, RAFT_FOLLOWER);
	assert_false(core_view(&core).must_stop);
	core_free(&core);
}

/* ----------
 * Handing over
 * ----------
 */

static void
acknowledge_at(Core *core, int32_t from, uint64_t timeline, uint64_t lsn)
{
	RaftMessage ack = core_ack_message(core, from, 1, PROMISE_NS);

	ack.position = core_position(timeline, lsn);
	core_receive(core, &ack);
}

static void
test_successor_must_have_all(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core_tell_data(&core, RAFT_DATA_PRIMARY, 6, 200);
	acknowledge_at(&core, 1, 6, 199);
	assert_int_equal(core_transfer(&core, 1), RAFT_NOT_ELIGIBLE);
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	acknowledge_at(&core, 1, 6, 200);
	assert_int_equal(core_transfer(&core, 1), RAFT_OK);
	assert_true(core_view(&core).must_stop);
	core_free(&core);
}

/* One that lags goes last, whatever its priority; then that decides. */
static void
test_successors_in_step_go_first(void **state)
{
	Core		core;
	RaftMessage ack;

	(void) state;
	start_primary(&core, 3);
	core_tell_data(&core, RAFT_DATA_PRIMARY, 6, UINT64_C(1) << 30);
	ack = core_ack_message(&core, 1, 1, PROMISE_NS);
	ack.priority = 1000;
	ack.position = core_position(6, 5);
	core_receive(&core, &ack);
	acknowledge_at(&core, 2, 6, (UINT64_C(1) << 30) - 9);
	assert_int_equal(core_view(&core).successor, 2);
	ack.position = core_position(6, (UINT64_C(1) << 30) - 99);
	core_receive(&core, &ack);
	assert_int_equal(core_view(&core).successor, 1);

	/* One whose data is not known does not follow at all. */
	ack.data_state = RAFT_DATA_UNKNOWN;
	core_receive(&core, &ack);
	assert_int_equal(core_view(&core).successor, 2);
	core_free(&core);
}

/* Among equals, the node that can be promoted soonest goes first. */
static void
test_least_replay_backlog_goes_first(void **state)
{
	Core		core;
	RaftMessage ack;

	(void) state;
	start_primary(&core, 3);
	core_tell_data(&core, RAFT_DATA_PRIMARY, 6, UINT64_C(1) << 30);
	acknowledge_at(&core, 2, 6, UINT64_C(1) << 30);
	ack = core_ack_message(&core, 1, 1, PROMISE_NS);
	ack.position = core_position(6, UINT64_C(1) << 30);
	ack.replay_backlog = 100000;
	core_receive(&core, &ack);
	assert_int_equal(core_view(&core).successor, 1);

	ack.replay_backlog = 5000000;
	core_receive(&core, &ack);
	assert_int_equal(core_view(&core).successor, 2);

	ack.priority++;
	core_receive(&core, &ack);
	assert_int_equal(core_view(&core).successor, 1);
	core_free(&core);
}

static RaftResult
switch_over(Core *core, int32_t successor, RaftReason reason)
{
	RaftInput	input = {RAFT_INPUT_SWITCHOVER, core->now_ns, 0, {.switchover = {successor, reason}}};

	return raft_step(core->raft, &input);
}

/* The successor was checked, so it is named even if another node ranks first. */
static void
test_switchover_waits_for_the_last_record(void **state)
{
	Core		core;
	RaftView	view;

	(void) state;
	start_primary(&core, 3);
	core_tell_data(&core, RAFT_DATA_PRIMARY, 6, 500);
	acknowledge_at(&core, 1, 6, 500);
	assert_int_equal(switch_over(&core, 2, RAFT_REASON_STEP_DOWN), RAFT_NOT_ELIGIBLE);
	acknowledge_at(&core, 2, 6, 499);
	assert_int_equal(switch_over(&core, 2, RAFT_REASON_STALLED), RAFT_INVALID);
	assert_int_equal(switch_over(&core, 2, RAFT_REASON_UNHEALTHY), RAFT_NOT_ELIGIBLE);
	core_tick(&core, core.now_ns);
	core_tick(&core, core.now_ns);
	assert_int_equal(core_count_sent(&core, RAFT_MESSAGE_HEARTBEAT, 2), 0);
	assert_int_equal(switch_over(&core, 2, RAFT_REASON_STEP_DOWN), RAFT_NOT_ELIGIBLE);
	core_tick(&core, core.now_ns);
	assert_int_equal(core_count_sent(&core, RAFT_MESSAGE_HEARTBEAT, 2), 1);

	acknowledge_at(&core, 2, 6, 500);
	assert_int_equal(core_view(&core).successor, 1);
	assert_int_equal(switch_over(&core, 2, RAFT_REASON_STEP_DOWN), RAFT_OK);
	core_tick(&core, core.now_ns);
	assert_non_null(core_sent(&core, RAFT_MESSAGE_TIMEOUT_NOW, 2));
	view = core_view(&core);
	assert_true(view.must_stop);
	assert_int_equal(view.role_reason, RAFT_REASON_STEP_DOWN);
	core_free(&core);
}

/* Priority 0 stands if it has what all others lack, and does not stay. */
static void
test_caretaker(void **state)
{
	Core		core;
	RaftTimings timings = core_timings();
	RaftMessage message;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	timings.priority = 0;
	core_reconfigure(&core, &timings);
	core_tick(&core, core.now_ns);
	message = core_message(&core, RAFT_MESSAGE_PROBE_REPLY, 1, 5);
	message.nonce = core_sent(&core, RAFT_MESSAGE_PROBE, 1)->nonce;
	core_receive(&core, &message);
	assert_true(core_peer(&core, 1).measured_ns == core.now_ns);
	core_run_until(&core, core.now_ns + 2 * TIMEOUT_MAX_NS);
	assert_int_equal(raft_counters(core.raft)->pre_votes_begun, 0);

	message.position = core_position(3, 99);
	core_receive(&core, &message);
	message = core_message(&core, RAFT_MESSAGE_PROBE, 2, 5);
	message.priority = 0;
	core_receive(&core, &message);
	core_run_until_role(&core, RAFT_PRE_CANDIDATE);
	message = core_answer(&core, 1, true);
	message.position = core_position(3, 99);
	core_receive(&core, &message);
	message = core_answer(&core, 1, true);
	message.position = core_position(3, 99);
	core_receive(&core, &message);
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	acknowledge_at(&core, 1, 3, 99);
	assert_int_equal(core_promote(&core), RAFT_OK);
	assert_int_equal(core_view(&core).hand_over_to, RAFT_NO_NODE);
	core_tell_data(&core, RAFT_DATA_PRIMARY, 6, 101);
	acknowledge_at(&core, 1, 6, 100);
	assert_int_equal(core_view(&core).hand_over_to, 1);

	/* A reload does not end a primary: its server hands over in good order. */
	core_reconfigure(&core, &timings);
	assert_int_equal(core_view(&core).role, RAFT_LEADER);
	core_free(&core);
}

static void
test_primary_is_not_promoted_again(void **state)
{
	Core		core;

	(void) state;
	start_primary(&core, 3);
	core.data.state = RAFT_DATA_STANDBY;
	assert_int_equal(core_promote(&core), RAFT_NOT_LEADER);
	assert_int_equal(core_view(&core).data.state, RAFT_DATA_PRIMARY);
	core_free(&core);
}

static void
test_follower_takes_no_input_of_a_leader(void **state)
{
	RaftInput	progress = {.type = RAFT_INPUT_PROGRESS};
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	assert_int_equal(switch_over(&core, 2, RAFT_REASON_STEP_DOWN), RAFT_NOT_LEADER);
	assert_int_equal(core_feed(&core, &progress), RAFT_NOT_LEADER);
	core_free(&core);
}

/* To have all WAL is not enough: the primary would stop, and its successor would not campaign. */
static void
test_switchover_needs_a_successor_that_can_be_elected(void **state)
{
	Core		core;
	RaftMessage ack;

	(void) state;
	start_primary(&core, 3);
	core_tell_data(&core, RAFT_DATA_PRIMARY, 6, 500);
	ack = core_ack_message(&core, 2, 1, PROMISE_NS);
	ack.position = core_position(6, 500);
	ack.priority = 0;
	core_receive(&core, &ack);
	assert_int_equal(switch_over(&core, 2, RAFT_REASON_STEP_DOWN), RAFT_NOT_ELIGIBLE);
	assert_false(core_view(&core).must_stop);
	acknowledge_at(&core, 2, 6, 500);
	assert_int_equal(switch_over(&core, 2, RAFT_REASON_STEP_DOWN), RAFT_OK);
	core_free(&core);
}

static void
test_cluster_is_not_made_without_a_state_file(void **state)
{
	RaftRequest force = {.kind = RAFT_REQUEST_FORCE,.address = 1};
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core.failing_writes = 1;
	core_heartbeat(&core, 1, 6, 1);
	assert_true(core_view(&core).storage_failed);
	assert_string_equal(raft_objection(core.raft, &force), "This node cannot write its state file.");
	core_free(&core);
}

/* If enough standbys are on its timeline, the leader does not lack standbys, so it gets no more time. */
static void
test_leader_with_enough_standbys_does_not_wait(void **state)
{
	Core		core;

	(void) state;
	for (int timeline = 5; timeline <= 6; timeline++)
	{
		start_promoted(&core, 3);
		for (uint64_t end_ns = core.now_ns + 2 * core.config.promotion_timeout_ns; core.now_ns < end_ns;)
		{
			const RaftMessage *heartbeat;

			core_run_until(&core, core.now_ns + HEARTBEAT_NS);
			heartbeat = core_sent(&core, RAFT_MESSAGE_HEARTBEAT, 1);
			if (heartbeat != NULL)
			{
				RaftMessage ack = core_ack_message(&core, 1, heartbeat->round, PROMISE_NS);

				/* With priority 0, the standby is no successor. */
				ack.priority = 0;
				ack.data_state = RAFT_DATA_STANDBY;
				ack.position = core_position(timeline, 101);
				core_receive(&core, &ack);
			}
		}
		assert_int_equal(core_view(&core).must_stop, timeline == 6);
		core_free(&core);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_promoted_to_its_term),
		cmocka_unit_test(test_no_promotion_without_a_lease),
		cmocka_unit_test(test_no_promotion_on_top_of_a_later_timeline),
		cmocka_unit_test(test_unwritable_leader_resigns_and_goes_last),
		cmocka_unit_test(test_progress_restarts_the_promotion_timeout),
		cmocka_unit_test(test_leader_without_successor_waits_for_standbys),
		cmocka_unit_test(test_vain_promotion_is_repeated_only_once),
		cmocka_unit_test(test_stuck_leader_resigns_without_successor),
		cmocka_unit_test(test_writable_leader_stays),
		cmocka_unit_test(test_lapsed_primary_gives_up_for_a_vote),
		cmocka_unit_test(test_primary_gives_up_for_whoever_tells_of_a_higher_term),
		cmocka_unit_test(test_no_vote_once_promotion_is_asked_for),
		cmocka_unit_test(test_primary_without_its_ticker_stops),
		cmocka_unit_test(test_restarted_primary_votes),
		cmocka_unit_test(test_lapsed_lease_begins_again_in_its_term),
		cmocka_unit_test(test_old_primary_may_answer_last),
		cmocka_unit_test(test_elected_standby_steps_down),
		cmocka_unit_test(test_successor_must_have_all),
		cmocka_unit_test(test_successors_in_step_go_first),
		cmocka_unit_test(test_least_replay_backlog_goes_first),
		cmocka_unit_test(test_switchover_waits_for_the_last_record),
		cmocka_unit_test(test_caretaker),
		cmocka_unit_test(test_primary_is_not_promoted_again),
		cmocka_unit_test(test_follower_takes_no_input_of_a_leader),
		cmocka_unit_test(test_switchover_needs_a_successor_that_can_be_elected),
		cmocka_unit_test(test_cluster_is_not_made_without_a_state_file),
		cmocka_unit_test(test_leader_with_enough_standbys_does_not_wait),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
