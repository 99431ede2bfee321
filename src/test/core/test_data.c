/*-------------------------------------------------------------------------
 *
 * test_data.c
 *		The rules for a database whose WAL is the log, each by itself.
 *
 *-------------------------------------------------------------------------
 */
#include "core_fixture.h"

static RaftData
data_of(RaftDataState state, uint64_t timeline, uint64_t lsn)
{
	RaftData	data = {.state = state,.position = {timeline, lsn}};

	return data;
}

static void
test_timeline_counts_before_lsn(void **state)
{
	RaftPosition old_and_long = core_position(2, 900);
	RaftPosition new_and_short = core_position(3, 10);
	RaftPosition longer = core_position(3, 11);

	(void) state;
	assert_true(raft_compare_positions(&old_and_long, &new_and_short) < 0);
	assert_true(raft_compare_positions(&new_and_short, &old_and_long) > 0);
	assert_true(raft_compare_positions(&new_and_short, &longer) < 0);
	assert_true(raft_compare_positions(&longer, &new_and_short) > 0);
	assert_int_equal(raft_compare_positions(&longer, &longer), 0);
}

static void
test_who_may_lead(void **state)
{
	RaftDataState which;
	RaftDataMark whole = {false, {0, 0}};
	RaftDataMark marked = {true, {1, 1}};

	(void) state;
	for (which = RAFT_DATA_NONE; which <= RAFT_DATA_LAST; which++)
	{
		RaftData	data = data_of(which, 1, 10);

		assert_int_equal(raft_may_lead(&data, &whole), which == RAFT_DATA_STANDBY);
		assert_false(raft_may_lead(&data, &marked));
		assert_int_equal(raft_is_primary(&data), which >= RAFT_DATA_PROMOTING);
	}
}

/* A mark's bound counts, whatever the data has come to; a primary has no vote. */
static void
test_by_what_a_node_votes(void **state)
{
	RaftDataMark whole = {false, {0, 0}};
	RaftDataMark marked = {true, {2, 7}};
	RaftDataMark lost = {true, {0, 0}};
	RaftData	standby = data_of(RAFT_DATA_STANDBY, 3, 5);
	RaftData	unknown = data_of(RAFT_DATA_UNKNOWN, 0, 0);
	RaftData	promoting = data_of(RAFT_DATA_PROMOTING, 3, 5);
	RaftData	primary = data_of(RAFT_DATA_PRIMARY, 3, 5);
	RaftPosition position = raft_voting_position(&standby, &whole);

	(void) state;
	assert_int_equal(position.timeline, 3);
	assert_int_equal(position.lsn, 5);
	position = raft_voting_position(&standby, &marked);
	assert_int_equal(position.timeline, 2);
	assert_int_equal(position.lsn, 7);
	position = raft_voting_position(&unknown, &marked);
	assert_int_equal(position.lsn, 7);
	position = raft_voting_position(&standby, &lost);
	assert_false(raft_is_known(&position));
	position = raft_voting_position(&unknown, &whole);
	assert_false(raft_is_known(&position));
	position = raft_voting_position(&promoting, &whole);
	assert_false(raft_is_known(&position));
	position = raft_voting_position(&primary, &marked);
	assert_false(raft_is_known(&position));
}

/* Of records of timeline "timeline" that node 2 sends. */
static uint64_t
report(uint64_t term, int32_t leader, uint64_t timeline, bool is_on_history)
{
	RaftAckTarget ack_target = {term, leader};
	RaftStream	stream = {2, timeline, is_on_history};

	return raft_reported_lsn(&ack_target, &stream, 70);
}

static void
test_what_a_standby_reports(void **state)
{
	(void) state;
	assert_int_equal(report(4, 2, 4, true), 70);

	/* A former leader's records, or of one that is not promoted yet. */
	assert_int_equal(report(5, 2, 4, true), 0);
	assert_int_equal(report(4, 2, 5, true), 0);

	/* From another standby, which may be promoted later. */
	assert_int_equal(report(4, 1, 4, true), 0);

	/* It has diverged; or may confirm nothing at all. */
	assert_int_equal(report(4, 2, 4, false), 0);
	assert_int_equal(report(0, 2, 0, true), 0);
}

/* On node 0 of so many voters. */
static uint64_t
committed_lsn(const RaftReport *reports, int32_t count, int32_t node_count, uint64_t own_lsn, uint64_t flushed_lsn)
{
	RaftMembership membership = {0};
	RaftCommitRule rule;

	membership_from_setting(&membership, node_count);
	raft_commit_rule_of(&membership, 0, &rule);
	return raft_committed_lsn(reports, count, &rule, own_lsn, flushed_lsn);
}

static void
test_commits_need_copies_on_different_nodes(void **state)
{
	RaftReport	reports[] = {{1, 1, 50, 0}, {2, 2, 40, 0}, {3, 3, 30, 0}};
	RaftReport	twice[] = {{1, 1, 50, 0}, {1, 4, 45, 0}, {2, 2, 20, 0}};
	RaftReport	broken[] = {{1, 1, 50, 0}, {1, 4, 10, 0}, {2, 2, 20, 0}};

	(void) state;
	assert_int_equal(committed_lsn(reports, 3, 5, 5, 60), 40);
	assert_int_equal(committed_lsn(reports, 3, 3, 5, 60), 50);
	assert_int_equal(committed_lsn(reports, 1, 5, 5, 60), 0);

	/* Two connections are one node, and the newer one tells the truth. */
	assert_int_equal(committed_lsn(twice, 3, 5, 5, 60), 20);
	assert_int_equal(committed_lsn(broken, 3, 3, 5, 60), 20);

	/* Not what the primary itself may lose; alone it needs nobody. */
	assert_int_equal(committed_lsn(reports, 3, 3, 5, 45), 45);
	assert_int_equal(committed_lsn(NULL, 0, 1, 5, 45), 45);
}

/* Raft paper, 5.4.2: what was inherited is committed with something of one's own. */
static void
test_inherited_records_alone_are_not_committed(void **state)
{
	RaftReport	reports[] = {{1, 1, 50, 0}};

	(void) state;
	assert_int_equal(committed_lsn(reports, 1, 3, 51, 60), 0);
	assert_int_equal(committed_lsn(reports, 1, 3, 50, 60), 50);
	assert_int_equal(committed_lsn(reports, 1, 3, 0, 60), 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_timeline_counts_before_lsn),
		cmocka_unit_test(test_who_may_lead),
		cmocka_unit_test(test_by_what_a_node_votes),
		cmocka_unit_test(test_what_a_standby_reports),
		cmocka_unit_test(test_commits_need_copies_on_different_nodes),
		cmocka_unit_test(test_inherited_records_alone_are_not_committed),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
