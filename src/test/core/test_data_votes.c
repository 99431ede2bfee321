/*-------------------------------------------------------------------------
 *
 * test_data_votes.c
 *		What a standby's data has to do with its votes and reports, also when
 *		the data is not whole.
 *
 *-------------------------------------------------------------------------
 */
#include "core_fixture.h"

/* A request of node 1 whose WAL ends there. */
static void
ask(Core *core, RaftMessageType type, uint64_t term, uint64_t timeline,
	uint64_t lsn)
{
	RaftMessage request = core_message(core, type, 1,
									   type == RAFT_MESSAGE_VOTE ? term : term - 1);

	request.subject_term = term;
	request.nonce = 1;
	request.position = core_position(timeline, lsn);
	core_receive(core, &request);
}

/* It hears node 2 lead, and not for so long since that it may vote. */
static void
follow(Core *core, uint64_t term)
{
	core_heartbeat(core, 2, term, 1);
	assert_int_equal(core->report_term, term);
	core_run_until(core, core->now_ns + PROMISE_NS + MS(1));
	assert_int_equal(core->report_term, term);
}

/* ----------
 * Votes
 * ----------
 */

static void
test_who_is_behind_gets_no_vote(void **state)
{
	const uint64_t behind[][2] = {{3, 99}, {2, 500}, {0, 0}};
	const uint64_t level[][2] = {{3, 100}, {3, 101}, {4, 1}};
	size_t		i;

	(void) state;
	for (i = 0; i < 3; i++)
	{
		Core		core;

		core_start_standby(&core, 3, 5, 3, 100);
		ask(&core, RAFT_MESSAGE_PRE_VOTE, 6, behind[i][0], behind[i][1]);
		assert_true(core_refused(&core, PRE_VOTE_REPLY, 1, RAFT_REFUSAL_POSITION));
		assert_int_equal(core.disk.term, 5);

		/* The term is adopted for all that, and the vote still to be had. */
		ask(&core, RAFT_MESSAGE_VOTE, 6, behind[i][0], behind[i][1]);
		assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_POSITION));
		assert_int_equal(core.disk.term, 6);
		assert_int_equal(core.disk.vote, RAFT_VOTE_NONE);
		ask(&core, RAFT_MESSAGE_VOTE, 6, level[i][0], level[i][1]);
		assert_true(core_granted(&core, VOTE_REPLY, 1));
		core_free(&core);
	}
}

/* It has what the other one lacks, so it does not wait for its timer. */
static void
test_who_refuses_stands_itself(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_heartbeat(&core, 2, 5, 1);
	core_run_until(&core, core.now_ns + PROMISE_NS + MS(1));
	ask(&core, RAFT_MESSAGE_PRE_VOTE, 6, 3, 99);
	core_run_until(&core, core.now_ns + MS(20));
	assert_int_equal(core_view(&core).role, RAFT_PRE_CANDIDATE);
	core_free(&core);
}

static void
test_unknown_data_gives_no_vote(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_tell_data(&core, RAFT_DATA_UNKNOWN, 0, 0);
	ask(&core, RAFT_MESSAGE_PRE_VOTE, 6, 9, 900);
	assert_true(core_refused(&core, PRE_VOTE_REPLY, 1, RAFT_REFUSAL_DATA));
	ask(&core, RAFT_MESSAGE_VOTE, 6, 9, 900);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_DATA));
	core_run_until(&core, core.now_ns + SECONDS(10));
	assert_int_equal(raft_counters(core.raft)->pre_votes_begun, 0);
	core_free(&core);
}

/* The voter would be ahead of the winner a moment later, and would have to be rewound. */
static void
test_vote_waits_for_a_flush(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	follow(&core, 5);
	core.data.flushing_lsn = 120;

	/* The stream goes on during a pre-vote, so there is always a flush. */
	ask(&core, RAFT_MESSAGE_PRE_VOTE, 6, 3, 110);
	assert_true(core_granted(&core, PRE_VOTE_REPLY, 1));
	ask(&core, RAFT_MESSAGE_VOTE, 6, 3, 110);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_DATA));
	ask(&core, RAFT_MESSAGE_PRE_VOTE, 7, 3, 119);
	assert_true(core_refused(&core, PRE_VOTE_REPLY, 1, RAFT_REFUSAL_DATA));

	/* A candidate that has that WAL, or a later timeline, need not wait. */
	ask(&core, RAFT_MESSAGE_PRE_VOTE, 7, 4, 110);
	assert_true(core_granted(&core, PRE_VOTE_REPLY, 1));
	ask(&core, RAFT_MESSAGE_VOTE, 6, 3, 120);
	assert_true(core_granted(&core, VOTE_REPLY, 1));
	core_free(&core);
}

static void
test_vote_does_not_wait_for_a_disk_that_hangs(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_run_until(&core, core.now_ns + SECONDS(60));
	core.data.flushing_lsn = 120;
	ask(&core, RAFT_MESSAGE_VOTE, 6, 3, 110);
	core_run_until(&core, core.now_ns + SECONDS(9));
	ask(&core, RAFT_MESSAGE_VOTE, 6, 3, 110);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_DATA));
	core_run_until(&core, core.now_ns + SECONDS(1));
	ask(&core, RAFT_MESSAGE_VOTE, 6, 3, 110);
	assert_true(core_granted(&core, VOTE_REPLY, 1));
	core_free(&core);
}

/*
 * Records that were confirmed a moment ago count: first nothing is reported any
 * more, then the data is read, and both happens before the vote.
 */
static void
test_vote_rests_on_what_is_read_after_the_reports(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	follow(&core, 5);
	core.data.position.lsn = 107;
	ask(&core, RAFT_MESSAGE_VOTE, 6, 3, 106);
	assert_int_equal(core.question_count, 1);
	assert_int_equal(core.asked_under, 0);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_POSITION));

	/* Who leads in the new term is to be heard first. */
	assert_int_equal(core.report_term, 0);
	follow(&core, 6);

	/* A pre-vote promises nothing, so reports go on. */
	ask(&core, RAFT_MESSAGE_PRE_VOTE, 7, 3, 107);
	assert_int_equal(core.asked_under, 6);
	assert_true(core_granted(&core, PRE_VOTE_REPLY, 1));
	core_free(&core);
}

/* Under a promise it is not even looked at, and reports go on. */
static void
test_ignored_vote_stops_no_reports(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_heartbeat(&core, 2, 5, 1);
	ask(&core, RAFT_MESSAGE_VOTE, 6, 3, 100);
	assert_int_equal(core.question_count, 0);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_PROMISED));
	assert_int_equal(core.report_term, 5);
	core_free(&core);
}

/* Data of a later leader than the node knows: from a copy, or before its birth. */
static void
test_term_of_the_data_is_learned(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 8, 100);
	assert_int_equal(core.disk.term, 8);
	assert_int_equal(core.disk.vote, RAFT_VOTE_SPOILED);
	core_elect(&core);
	assert_int_equal(core.disk.term, 9);
	core_free(&core);
}

static void
test_failed_write_does_not_forget_the_datas_term(void **state)
{
	Core		core;
	RaftTimings timings = core_timings();

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	core.failing_writes = 1;
	core_tell_data(&core, RAFT_DATA_STANDBY, 8, 100);
	assert_int_equal(core.disk.term, 5);
	core_run_until(&core, core.now_ns + 2 * TIMEOUT_MIN_NS);
	assert_int_equal(core.disk.term, 8);
	core_free(&core);

	/* Also if it is another matter that is written next. */
	core_start_standby(&core, 3, 5, 5, 100);
	core.failing_writes = 1;
	core_tell_data(&core, RAFT_DATA_STANDBY, 8, 100);
	timings.election_timeout_min_ns += MS(100);
	timings.election_timeout_max_ns += MS(100);
	core_reconfigure(&core, &timings);
	assert_int_equal(core.disk.term, 5);
	core_run_until(&core, core.now_ns + MS(1));
	assert_int_equal(core.disk.term, 8);
	core_free(&core);
}

/* ----------
 * Data that is not whole
 * ----------
 */

/* What it has told of is remembered, read after the last report. */
static void
test_marked_data_votes_by_what_it_had(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core.data.position.lsn = 110;
	assert_int_equal(core_mark_data(&core), RAFT_OK);
	assert_int_equal(core.asked_under, 0);
	assert_true(core.disk.data_mark.is_set);
	assert_int_equal(core.disk.data_mark.bound.timeline, 3);
	assert_int_equal(core.disk.data_mark.bound.lsn, 110);
	assert_int_equal(core.report_term, 0);

	/* While it changes, nothing that is read of it ends the mark. */
	core_tell_data(&core, RAFT_DATA_STANDBY, 3, 500);
	assert_true(core.disk.data_mark.is_set);
	core_tell_data(&core, RAFT_DATA_UNKNOWN, 0, 0);
	ask(&core, RAFT_MESSAGE_VOTE, 6, 3, 109);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_POSITION));
	ask(&core, RAFT_MESSAGE_VOTE, 6, 3, 110);
	assert_true(core_granted(&core, VOTE_REPLY, 1));

	/* Rewound to less than it had; then it has it again, from a later leader. */
	core_restart(&core, MS(10));
	core_meet_peers(&core);
	core_tell_data(&core, RAFT_DATA_STANDBY, 3, 90);
	assert_true(core.disk.data_mark.is_set);
	core_run_until(&core, core.now_ns + SECONDS(10));
	assert_int_equal(raft_counters(core.raft)->pre_votes_begun, 0);
	core_tell_data(&core, RAFT_DATA_STANDBY, 4, 91);
	assert_false(core.disk.data_mark.is_set);
	core_run_until_role(&core, RAFT_PRE_CANDIDATE);
	core_free(&core);
}

static void
test_mark_that_is_not_written_is_none(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core.failing_writes = 1;
	core_mark_data(&core);
	assert_false(core_view(&core).data_mark.is_set);
	assert_int_equal(core.report_term, 0);
	core_run_until(&core, core.now_ns + 2 * TIMEOUT_MIN_NS);
	core_mark_data(&core);
	assert_true(core_view(&core).data_mark.is_set);
	assert_int_equal(core_view(&core).data_mark.bound.lsn, 100);
	core_free(&core);
}

/* After a crash during that write it would vote by the bound again. */
static void
test_nothing_is_confirmed_while_the_mark_is_cleared(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	core_mark_data(&core);
	core_restart(&core, MS(10));
	core_tell_data(&core, RAFT_DATA_STANDBY, 5, 90);
	core_heartbeat(&core, 1, 5, 1);
	core.data.position.lsn = 100;
	assert_int_equal(raft_tell_data(core.raft, &core.data, core.now_ns, 1), RAFT_OK);
	assert_int_equal(core_view(&core).confirms.term, 0);
	assert_int_equal(raft_persisted(core.raft, core.now_ns, MS(1), 1), RAFT_OK);
	assert_int_equal(core_view(&core).confirms.term, 5);
	core_free(&core);
}

/* A restart would remove that WAL, and the node would vote by what is left. */
static void
test_mark_outlasts_a_timeline_that_is_not_joined(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 5, 100);
	core_mark_data(&core);
	core_restart(&core, MS(10));
	core.data.is_provisional = true;
	core_tell_data(&core, RAFT_DATA_STANDBY, 5, 100);
	assert_true(core.disk.data_mark.is_set);
	core.data.is_provisional = false;
	core_tell_data(&core, RAFT_DATA_STANDBY, 5, 100);
	assert_false(core.disk.data_mark.is_set);
	core_free(&core);
}

/* Its leader has all that was committed of what it had. */
static void
test_lost_data_is_learned_from_the_leader(void **state)
{
	Core		core;
	RaftMessage heartbeat;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	core_tell_data(&core, RAFT_DATA_UNKNOWN, 0, 0);
	core_mark_data(&core);
	assert_false(raft_is_known(&core.disk.data_mark.bound));
	heartbeat = core_heartbeat_message(&core, 1, 5, 1);
	heartbeat.position = core_position(5, 300);

	/* Not in the life in which it may have reported more since. */
	core_receive(&core, &heartbeat);
	assert_false(raft_is_known(&core.disk.data_mark.bound));

	core_restart(&core, MS(10));
	core_meet_peers(&core);
	core_tell_data(&core, RAFT_DATA_STANDBY, 2, 50);
	assert_int_equal(core.report_term, 0);
	ask(&core, RAFT_MESSAGE_PRE_VOTE, 9, 8, 900);
	core_run_until(&core, core.now_ns + PROMISE_NS);
	ask(&core, RAFT_MESSAGE_PRE_VOTE, 9, 8, 900);
	assert_true(core_refused(&core, PRE_VOTE_REPLY, 1, RAFT_REFUSAL_DATA));
	heartbeat.to_session = core.config.session;
	core_receive(&core, &heartbeat);
	assert_int_equal(core.disk.data_mark.bound.timeline, 5);
	assert_int_equal(core.disk.data_mark.bound.lsn, 300);
	core_tell_data(&core, RAFT_DATA_STANDBY, 5, 299);
	assert_true(core.disk.data_mark.is_set);
	assert_int_equal(core.report_term, 0);
	core_tell_data(&core, RAFT_DATA_STANDBY, 5, 300);
	assert_false(core.disk.data_mark.is_set);
	assert_int_equal(core.report_term, 5);
	core_free(&core);
}

/* ----------
 * Lost state
 * ----------
 */

static void
report(Core *core, int32_t from, uint64_t timeline, uint64_t lsn)
{
	RaftMessage message = core_message(core, RAFT_MESSAGE_TERM_REPORT, from, 7);

	message.nonce = core->config.session;
	message.position = core_position(timeline, lsn);
	core_receive(core, &message);
}

static void
start_amnesiac(Core *core)
{
	core_init(core, 0, 3, core_record(RAFT_AMNESIAC, 0, RAFT_MAX_PROMISE_NS));
	core->disk.vote = RAFT_VOTE_SPOILED;
	core->config.failover = true;
	core->config.promotion_timeout_ns = SECONDS(30);
	core_boot(core, true);
	core_tell_data(core, RAFT_DATA_STANDBY, 3, 100);
	core_meet_peers(core);
	assert_int_equal(core->report_term, 0);
}

/* It may have voted in a later term, and cannot know. */
static void
test_node_that_learns_of_its_loss_confirms_nothing(void **state)
{
	Core		core;
	RaftMessage probe;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	follow(&core, 5);
	probe = core_message(&core, RAFT_MESSAGE_PROBE, 1, 5);
	probe.generation_seen = core.disk.generation + 1;
	core_receive(&core, &probe);
	assert_int_equal(core.disk.standing, RAFT_AMNESIAC);
	assert_int_equal(core.report_term, 0);
	core_free(&core);
}

/* Whatever took the state may have taken data: the others know how much. */
static void
test_recovered_node_has_to_catch_up(void **state)
{
	Core		core;

	(void) state;
	start_amnesiac(&core);
	report(&core, 1, 5, 300);
	report(&core, 2, 0, 0);
	core_run_until(&core, core.now_ns + RAFT_MAX_PROMISE_NS + SECONDS(1));
	assert_int_equal(core.disk.standing, RAFT_AMNESIAC);
	report(&core, 2, 5, 290);
	assert_int_equal(core.disk.standing, RAFT_MEMBER);
	assert_true(core.disk.data_mark.is_set);
	assert_int_equal(core.disk.data_mark.bound.timeline, 5);
	assert_int_equal(core.disk.data_mark.bound.lsn, 300);
	ask(&core, RAFT_MESSAGE_VOTE, 9, 5, 299);
	assert_true(core_refused(&core, VOTE_REPLY, 1, RAFT_REFUSAL_POSITION));
	ask(&core, RAFT_MESSAGE_VOTE, 9, 5, 300);
	assert_true(core_granted(&core, VOTE_REPLY, 1));
	core_free(&core);
}

/* An operator's word is for state and data, and costs few timelines. */
static void
test_forgotten_state_takes_the_data_as_it_is(void **state)
{
	Core		core;

	(void) state;
	start_amnesiac(&core);
	assert_int_equal(core_forget_state(&core), RAFT_OK);
	core_run_until(&core, core.now_ns + RAFT_MAX_PROMISE_NS + SECONDS(1));
	assert_int_equal(core.disk.standing, RAFT_MEMBER);
	assert_false(core.disk.data_mark.is_set);
	assert_int_equal(core.disk.term, 3 + RAFT_FORGET_TIMELINE_JUMP);
	core_free(&core);
}

/* ----------
 * Others
 * ----------
 */

/* One elects, the other one leads a database: they are dead to each other. */
static void
test_nodes_that_differ_elect_nobody(void **state)
{
	int			failover;

	(void) state;
	for (failover = 0; failover <= 1; failover++)
	{
		Core		core;
		RaftMessage message;

		if (failover == 1)
			core_start_standby(&core, 3, 5, 3, 100);
		else
			core_start_member(&core, 0, 3, 5);
		assert_false(core_peer(&core, 1).differs);
		message = core_message(&core, RAFT_MESSAGE_VOTE, 1, 6);
		message.data_state = failover == 1 ? RAFT_DATA_NONE : RAFT_DATA_STANDBY;
		message.position = core_position(9, 900);
		assert_int_equal(core_receive(&core, &message), RAFT_DROPPED);
		assert_int_equal(core.disk.term, 5);
		assert_true(core_peer(&core, 1).differs);

		core_become_candidate(&core);
		message = core_answer(&core, 1, true);
		message.data_state = failover == 1 ? RAFT_DATA_NONE : RAFT_DATA_STANDBY;
		assert_int_equal(core_receive(&core, &message), RAFT_DROPPED);
		assert_int_equal(core_view(&core).role, RAFT_CANDIDATE);
		core_free(&core);
	}
}

/* Nor do servers of two databases, whatever their positions look like. */
static void
test_other_database_elects_nobody(void **state)
{
	Core		core;
	RaftMessage message;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	assert_false(core_peer(&core, 1).is_other_database);
	message = core_message(&core, RAFT_MESSAGE_VOTE, 1, 6);
	message.position = core_position(9, 900);
	message.database = 7;
	assert_int_equal(core_receive(&core, &message), RAFT_DROPPED);
	assert_int_equal(core.disk.term, 5);
	assert_true(core_peer(&core, 1).is_other_database);
	assert_false(core_peer(&core, 1).differs);
	core_free(&core);
}

/* A timeline that is left out costs a file; one that was away long is told. */
static void
test_terms_far_ahead_are_vouched_for(void **state)
{
	Core		core;
	RaftMessage heartbeat;
	RaftMessage reply;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	heartbeat = core_heartbeat_message(&core, 1, 5 + RAFT_TIMELINE_JUMP_LIMIT + 1, 1);
	assert_int_equal(core_receive(&core, &heartbeat), RAFT_DROPPED);
	core_run_until(&core, core.now_ns + SECONDS(2));
	reply = core_message(&core, RAFT_MESSAGE_PROBE_REPLY, 1, heartbeat.term);
	reply.nonce = 77;
	assert_int_equal(core_receive(&core, &reply), RAFT_DROPPED);
	assert_int_equal(core_receive(&core, &heartbeat), RAFT_DROPPED);
	core_run_until(&core, core.now_ns + SECONDS(1));
	reply.nonce = core_sent(&core, RAFT_MESSAGE_PROBE, 1)->nonce;
	assert_int_equal(core_receive(&core, &reply), RAFT_OK);
	assert_int_equal(core_receive(&core, &heartbeat), RAFT_OK);
	assert_int_equal(core.disk.term, heartbeat.term);
	core_free(&core);
}

static void
test_what_makes_no_sense_is_refused(void **state)
{
	Core		core;

	(void) state;
	core_start_standby(&core, 3, 5, 3, 100);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_STANDBY, 0, 5), RAFT_INVALID);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_NONE, 0, 0), RAFT_INVALID);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_UNKNOWN, 3, 1), RAFT_INVALID);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_STANDBY, RAFT_TIMELINE_LIMIT, 5),
					 RAFT_INVALID);
	core_tell_data(&core, RAFT_DATA_STANDBY, 3, 100);
	core_become_primary(&core);
	assert_int_equal(core_mark_data(&core), RAFT_INVALID);
	core_free(&core);

	core_start_member(&core, 0, 3, 5);
	assert_int_equal(core_tell_data(&core, RAFT_DATA_STANDBY, 3, 100), RAFT_INVALID);
	assert_int_equal(core_promote(&core), RAFT_INVALID);
	assert_int_equal(core_mark_data(&core), RAFT_INVALID);
	core.config.failover = true;
	assert_int_equal(raft_init(core.raft, &core.config, &core.disk, true, core.now_ns, 1),
					 RAFT_INVALID);
	core_free(&core);
}

static void
test_clone_is_a_bound_only_if_it_is_current(void **state)
{
	const RaftPosition none = {0, 0};
	const RaftPosition clone = {7, 0x2000};
	const RaftPosition later = {7, 0x2001};

	(void) state;
	assert_true(raft_mark_of_replaced(&clone, 7, &clone).is_set);
	assert_int_equal(raft_mark_of_replaced(&clone, 7, &clone).bound.lsn, clone.lsn);
	assert_int_equal(raft_mark_of_replaced(&clone, 6, &none).bound.timeline, 7);

	/* A deposed primary, a clone that was kept, and a restored backup. */
	assert_int_equal(raft_mark_of_replaced(&clone, 8, &none).bound.timeline, 0);
	assert_int_equal(raft_mark_of_replaced(&clone, 7, &later).bound.timeline, 0);
	assert_int_equal(raft_mark_of_replaced(&none, 7, &none).bound.timeline, 0);
	assert_true(raft_mark_of_replaced(&none, 7, &none).is_set);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_who_is_behind_gets_no_vote),
		cmocka_unit_test(test_clone_is_a_bound_only_if_it_is_current),
		cmocka_unit_test(test_who_refuses_stands_itself),
		cmocka_unit_test(test_unknown_data_gives_no_vote),
		cmocka_unit_test(test_vote_waits_for_a_flush),
		cmocka_unit_test(test_vote_does_not_wait_for_a_disk_that_hangs),
		cmocka_unit_test(test_vote_rests_on_what_is_read_after_the_reports),
		cmocka_unit_test(test_ignored_vote_stops_no_reports),
		cmocka_unit_test(test_term_of_the_data_is_learned),
		cmocka_unit_test(test_failed_write_does_not_forget_the_datas_term),
		cmocka_unit_test(test_marked_data_votes_by_what_it_had),
		cmocka_unit_test(test_mark_that_is_not_written_is_none),
		cmocka_unit_test(test_nothing_is_confirmed_while_the_mark_is_cleared),
		cmocka_unit_test(test_mark_outlasts_a_timeline_that_is_not_joined),
		cmocka_unit_test(test_lost_data_is_learned_from_the_leader),
		cmocka_unit_test(test_node_that_learns_of_its_loss_confirms_nothing),
		cmocka_unit_test(test_recovered_node_has_to_catch_up),
		cmocka_unit_test(test_forgotten_state_takes_the_data_as_it_is),
		cmocka_unit_test(test_nodes_that_differ_elect_nobody),
		cmocka_unit_test(test_other_database_elects_nobody),
		cmocka_unit_test(test_terms_far_ahead_are_vouched_for),
		cmocka_unit_test(test_what_makes_no_sense_is_refused),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
