/*-------------------------------------------------------------------------
 *
 * test_rejoin_rules.c
 *		Unit tests of the decisions of a rejoin, with a table for each.
 *
 * If this broke, a rejoin could take its data from a server that lacks commits, rewind data that is not whole, or
 * remove a user's files.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/archive/archive_held.h"
#include "failover/rejoin/rejoin_rules.h"

/* Compares an expression, in which "row" points to a row of the array "rows", with what each row expects. */
#define CHECK_ROWS(expression) \
	for (__typeof__(&rows[0]) row = rows; row < rows + lengthof(rows); row++) \
		check_row((int) (row - rows) + 1, (expression), row->expected)

#define TERM					8
#define PRIMARY(timeline, lsn)	{.is_primary = true,.position = {timeline, lsn}}
#define STANDBY(timeline, lsn)	{.position = {timeline, lsn}}

static void
check_row(int number, uint64 result, uint64 expected)
{
	if (result != expected)
		fail_msg("row %d: expected " UINT64_FORMAT ", and got " UINT64_FORMAT, number, expected, result);
}

static void
test_retry(void **state)
{
	static const struct
	{
		RejoinRetry expected;
		RejoinPlan	plan;
		RejoinRetryFacts facts;
	}			rows[] = {
		{RETRY_NOT_YET, {.round = 2,.failed_s = 100}, {109}},
		{RETRY_NOW, {.round = 2,.failed_s = 100}, {110,.checks_room = true}},
		{RETRY_NOT_YET, {.round = 2,.failed_s = 100}, {100,.may_discard = true}},
		{RETRY_NOW, {.round = 2,.failed_s = 100}, {99}},
		{RETRY_NOT_YET, {.round = 1000}, {59}},
		{RETRY_NOW, {.round = 1000}, {60}},
		{RETRY_NOT_YET, {.round = 1,.wasted_s = 1000}, {1999}},
		{RETRY_NOW, {.round = 1,.wasted_s = 1000}, {2000}},
		{RETRY_NOT_YET, {.round = 1,.obstacle = OBSTACLE_ACKNOWLEDGED}, {100000}},
		{RETRY_NOW, {.round = 1,.obstacle = OBSTACLE_ACKNOWLEDGED}, {0,.may_discard = true}},
		{RETRY_NOT_YET, {.round = 1,.obstacle = OBSTACLE_NO_ROOM}, {4,.checks_room = true}},
		{RETRY_IF_ROOM, {.round = 1,.obstacle = OBSTACLE_NO_ROOM}, {3599,.checks_room = true}},
		{RETRY_NOW, {.round = 1,.obstacle = OBSTACLE_NO_ROOM}, {3600,.checks_room = true}},
		{RETRY_NOW, {.round = 1,.obstacle = OBSTACLE_NO_ROOM}, {5}}
	};

	CHECK_ROWS(rejoin_rules_retry(&row->plan, &row->facts));
}

static void
test_lack_of_room_outlasts_a_leader(void **state)
{
	static const struct
	{
		bool		expected;
		RejoinPlan	plan;
		int64		now_s;
	}			rows[] = {
		{true, {.obstacle = OBSTACLE_NO_ROOM}, 599},
		{false, {.obstacle = OBSTACLE_NO_ROOM}, 600},
		{false, {.obstacle = OBSTACLE_BUSY_SOURCE}, 0}
	};

	CHECK_ROWS(rejoin_rules_still_lacks_room(&row->plan, row->now_s));
}

static void
test_steps(void **state)
{
	static const struct
	{
		RejoinStep	step;
		bool		is_under_way;
		bool		holds_wal;
	}			rows[] = {
		{STEP_REWIND, true, true}, {STEP_REWINDING, true, true}, {STEP_COPY, true, true}, {STEP_CLEAR, true},
		{STEP_RETURN_FORMER, true}, {STEP_RETURN_COPY, true}, {STEP_DONE}, {STEP_FAILED}
	};

	for (int i = 0; i < lengthof(rows); i++)
	{
		RejoinPlan	plan = {rows[i].step};
		RejoinPlan	requested = {STEP_COPY};

		assert_int_equal(rejoin_rules_is_under_way(&plan), rows[i].is_under_way);
		assert_int_equal(rejoin_rules_take_request(&plan, &requested), !rows[i].is_under_way);
		assert_int_equal(rejoin_rules_must_hold_wal(&plan), rows[i].holds_wal);
		plan.is_lost = true;
		assert_false(rejoin_rules_must_hold_wal(&plan));
	}
}

static void
test_unfinished_rewind(void **state)
{
	static const struct
	{
		bool		expected;
		RejoinPlan	plan;
		bool		is_consistent;
		TimeLineID	replayed;
	}			rows[] = {
		{false, {STEP_DONE, true,.leader_term = TERM}, true, TERM},
		{true, {STEP_DONE, true,.leader_term = TERM}, false, TERM},
		{true, {STEP_DONE, true,.leader_term = TERM}, true, TERM - 1},
		{false, {STEP_DONE, false,.leader_term = TERM}, false, TERM - 1},
		{false, {STEP_FAILED, true,.leader_term = TERM}, false, TERM - 1}
	};

	CHECK_ROWS(rejoin_rules_is_rewind_unfinished(&row->plan, row->is_consistent, row->replayed));
}

static void
test_first_step(void **state)
{
	static const struct
	{
		RejoinStep	expected;
		RejoinNeed	need;
		bool		is_lost;
	}			rows[] = {
		{STEP_REWIND, REJOIN_DIVERGED}, {STEP_COPY, REJOIN_DIVERGED, true}, {STEP_COPY, REJOIN_TOO_OLD},
		{STEP_COPY, REJOIN_FOREIGN}
	};

	CHECK_ROWS(rejoin_rules_first_step(row->need, row->is_lost));
}

static void
test_request_takes_over_what_is_known(void **state)
{
	for (RejoinStep step = STEP_DONE; step <= STEP_FAILED; step++)
	{
		const RejoinPlan former = {step,.is_lost = true,.is_foreign = true,.bound = {7, 9}};
		RejoinPlan	requested = {STEP_COPY};

		assert_true(rejoin_rules_take_request(&former, &requested));
		assert_int_equal(requested.is_lost, step == STEP_DONE);
		assert_int_equal(requested.is_foreign, step == STEP_FAILED);
		assert_int_equal(requested.bound.lsn, 9);
	}
}

static void
test_better_source(void **state)
{
	static const RejoinPlan plan = {.leader_term = TERM};
	static const RejoinSource best = STANDBY(TERM, 50);
	static const struct
	{
		bool		expected;
		RejoinSource source;
	}			rows[] = {
		{true, PRIMARY(TERM, 1)}, {true, PRIMARY(TERM + 1, 1)}, {false, PRIMARY(TERM - 1, 99)},
		{true, STANDBY(TERM, 51)}, {false, STANDBY(TERM, 50)}, {false, STANDBY(TERM - 1, 99)}
	};

	CHECK_ROWS(rejoin_rules_is_better(&plan, &row->source, &best));
	assert_true(rejoin_rules_is_better(&plan, &best, NULL));
}

static void
test_unchanged_source(void **state)
{
	static const RejoinSource before = PRIMARY(TERM, 1);
	static const struct
	{
		bool		expected;
		RejoinSource now;
	}			rows[] = {{true, PRIMARY(TERM, 2)}, {false, STANDBY(TERM, 1)}, {false, PRIMARY(TERM + 1, 1)}};

	CHECK_ROWS(rejoin_rules_is_unchanged(&before, &row->now));
}

static void
test_without_primary(void **state)
{
	static const RejoinSource standby = STANDBY(TERM, 50);
	static const struct
	{
		RejoinSearch expected;
		RejoinPlan	plan;
		const RejoinSource *best;
		RaftPosition committed;
	}			rows[] = {
		{SEARCH_KEEPS_DATA, {0}, &standby},
		{SEARCH_KEEPS_DATA, {0}, NULL},
		{SEARCH_GOES_ON, {.is_lost = true}, NULL},
		{SEARCH_TAKES_STANDBY, {.is_lost = true,.bound = {TERM, 50}}, &standby, {TERM, 50}},
		{SEARCH_GOES_ON, {.is_lost = true,.bound = {TERM, 51}}, &standby, {TERM, 50}},
		{SEARCH_GOES_ON, {.is_lost = true,.bound = {TERM, 50}}, &standby, {TERM, 51}},
		{SEARCH_GOES_ON, {.is_lost = true,.bound = {TERM + 1, 1}}, &standby}
	};

	CHECK_ROWS(rejoin_rules_without_primary(&row->plan, row->best, &row->committed));
}

static void
test_standby_that_stands_in(void **state)
{
	static const RejoinPlan plan = {.bound = {TERM, 40}};
	static const RejoinSource primary = PRIMARY(TERM, 60);
	static const struct
	{
		bool		expected;
		RejoinSource standby;
		RaftPosition committed;
	}			rows[] = {
		{true, STANDBY(TERM, 40)}, {false, STANDBY(TERM, 39)}, {false, STANDBY(TERM, 40), {TERM, 41}},
		{false, PRIMARY(TERM, 60)}, {false, STANDBY(TERM + 1, 60)}
	};

	CHECK_ROWS(rejoin_rules_may_stand_in(&plan, &row->standby, &primary, &row->committed));
}

static void
test_old_data(void **state)
{
	static const struct
	{
		bool		expected;
		RejoinPlan	plan;
	}			rows[] = {{true}, {true, {.is_lost = true}}, {false, {.is_lost = true,.is_overwritten = true}}};

	CHECK_ROWS(rejoin_rules_protects_data(&row->plan));
	assert_true(rejoin_rules_refuses_loss(true, false));
	assert_false(rejoin_rules_refuses_loss(true, true));
	assert_false(rejoin_rules_refuses_loss(false, false));
}

static void
test_shut_down(void **state)
{
	static const struct
	{
		bool		expected;
		ControlFileData control;
	}			rows[] = {
		{true, {.state = DB_SHUTDOWNED}}, {true, {.state = DB_SHUTDOWNED_IN_RECOVERY}},
		{false, {.state = DB_STARTUP}}, {false, {.state = DB_SHUTDOWNING}}, {false, {.state = DB_IN_CRASH_RECOVERY}},
		{false, {.state = DB_IN_ARCHIVE_RECOVERY}}, {false, {.state = DB_IN_PRODUCTION}}
	};

	CHECK_ROWS(rejoin_rules_is_shut_down(&row->control));
}

#define FORMER_PRIMARY	.state = DB_IN_ARCHIVE_RECOVERY,.checkPointCopy.ThisTimeLineID = TERM

static void
test_control_file_that_needs_no_replay(void **state)
{
	static const struct
	{
		bool		expected;
		ControlFileData control;
		bool		has_backup_label;
	}			rows[] = {
		{true, {FORMER_PRIMARY}},
		{true, {FORMER_PRIMARY,.minRecoveryPointTLI = TERM}},
		{false, {FORMER_PRIMARY,.minRecoveryPointTLI = TERM + 1}},
		{false, {.state = DB_IN_PRODUCTION,.checkPointCopy.ThisTimeLineID = TERM}},
		{false, {.state = DB_IN_ARCHIVE_RECOVERY,.checkPointCopy.ThisTimeLineID = TERM - 1}},
		{false, {FORMER_PRIMARY,.backupStartPoint = 1}},
		{false, {FORMER_PRIMARY,.backupEndRequired = true}},
		{false, {FORMER_PRIMARY}, true}
	};

	CHECK_ROWS(rejoin_rules_may_omit_replay(&row->control, TERM, row->has_backup_label));
}

static void
test_wal_that_needs_no_replay(void **state)
{
	static const ControlFileData control = {.minRecoveryPoint = 50};
	static const struct
	{
		XLogRecPtr	expected;
		WalScan		scan;
		XLogRecPtr	fork;
	}			rows[] = {
		{50, {.checkpoints = 1,.end = 50}, 49},
		{InvalidXLogRecPtr, {.checkpoints = 1,.end = 50}, 50},
		{InvalidXLogRecPtr, {.checkpoints = 1,.end = 49}},
		{InvalidXLogRecPtr, {.checkpoints = 0,.end = 50}},
		{InvalidXLogRecPtr, {.checkpoints = 2,.end = 50}},
		{InvalidXLogRecPtr, {.checkpoints = 1,.end = 50,.has_failed = true}}
	};

	CHECK_ROWS(rejoin_rules_end_without_replay(&control, &row->scan, row->fork));
}

static void
test_same_database(void **state)
{
	static const ControlFileData one = {.system_identifier = 1};
	static const ControlFileData other = {.system_identifier = 1 + (UINT64CONST(1) << 32)};
	static const struct
	{
		bool		expected;
		const ControlFileData *own;
		const ControlFileData *copy;
	}			rows[] = {{true, &one, &one}, {false, &one, &other}, {false, NULL, &one}, {false, &one, NULL}};

	CHECK_ROWS(rejoin_rules_is_same_database(row->own, row->copy));
}

static void
test_obstacle(void **state)
{
	static const struct
	{
		bool		expected;
		RejoinPlan	plan;
	}			rows[] = {
		{false}, {true, {.obstacle = OBSTACLE_ACKNOWLEDGED}}, {true, {.obstacle = OBSTACLE_NOT_SAVED}},
		{true, {.obstacle = OBSTACLE_NO_ROOM}}, {false, {.is_lost = true,.obstacle = OBSTACLE_NO_ROOM}}
	};

	CHECK_ROWS(rejoin_rules_ends_at_obstacle(&row->plan));
}

static void
test_failed_copy(void **state)
{
	static const struct
	{
		RejoinCopyFailure expected;
		RejoinPlan	plan;
		RejoinCopyFacts facts;
	}			rows[] = {
		{COPY_IS_REPEATED, {0}, {true,.wasted_s = CLONE_COSTLY_S - 1}},
		{COPY_IS_GIVEN_UP, {0}, {true,.wasted_s = CLONE_COSTLY_S}},
		{COPY_IS_GIVEN_UP, {0}, {true,.failures = 1}},
		{COPY_LOST_ITS_SOURCE, {0}, {false,.is_stand_in = true,.failures = 1}},
		{COPY_AVOIDS_STANDBYS, {0}, {true,.is_stand_in = true,.failures = 1}},
		{COPY_AVOIDS_STANDBYS, {.is_lost = true}, {true,.is_stand_in = true}},
		{COPY_IS_THE_ONLY_WAY, {.is_lost = true,.obstacle = OBSTACLE_NO_ROOM}, {true,.is_stand_in = true}},
		{COPY_IS_THE_ONLY_WAY, {.is_lost = true}, {true,.failures = 1,.wasted_s = CLONE_COSTLY_S}}
	};

	CHECK_ROWS(rejoin_rules_after_copy(&row->plan, &row->facts));
}

static void
test_clash_of_names(void **state)
{
	static const struct
	{
		RejoinClash expected;
		RejoinClashFacts facts;
	}			rows[] = {
		{CLASH_REPLACES_TARGET},
		{CLASH_LEAVES_BOTH, {.is_source_foreign = true}},
		{CLASH_LEAVES_BOTH, {true, true, true, true}},
		{CLASH_MERGES, {.is_source_directory = true,.is_target_directory = true}},
		{CLASH_RENAMES_TARGET, {.is_target_foreign = true}},
		{CLASH_RENAMES_TARGET, {.is_source_directory = true}},
		{CLASH_RENAMES_TARGET, {.is_target_directory = true}}
	};

	CHECK_ROWS(rejoin_rules_clash(&row->facts));
}

static void
test_part_with_foreign_files(void **state)
{
	static const struct
	{
		RejoinRemoval expected;
		RejoinPartFacts facts;
	}			rows[] = {
		{REMOVAL_OF_OWN_ENTRIES, {PART_DATABASE,.is_directory = true,.is_writable = true}},
		{REMOVAL_BY_RENAME, {PART_DATABASE,.is_directory = true}},
		{REMOVAL_BY_RENAME, {PART_SLOT,.is_directory = true,.is_writable = true}},
		{REMOVAL_OF_NOTHING, {PART_DATABASE,.is_writable = true}},
		{REMOVAL_OF_NOTHING, {PART_SLOT,.is_directory = true,.is_mount_point = true,.is_writable = true}}
	};

	CHECK_ROWS(rejoin_rules_removal(&row->facts));
}

static void
test_entries_that_stay(void **state)
{
	assert_true(rejoin_rules_may_remove("1", PART_DATABASE, "2"));
	assert_false(rejoin_rules_may_remove("1", PART_DATABASE, "1"));
	assert_false(rejoin_rules_may_remove("1", PART_FOREIGN, "2"));
	assert_false(rejoin_rules_may_remove(HELD_DIRECTORY_NAME, PART_SCRATCH, ""));
	assert_true(rejoin_rules_may_move("1", "2"));
	assert_false(rejoin_rules_may_move("1", "1"));
	assert_false(rejoin_rules_may_move(LEFT_PREFIX "1", ""));
}

static void
test_only_new_wal_of_one_standby_shows_a_primary(void **state)
{
	static const RejoinPlan plan = {STEP_REWINDING};
	static const RejoinSource earlier = {.node_id = 1,.position = {3, 100}};
	static const RejoinSource later[] = {
		{.node_id = 1,.position = {3, 101}}, {.node_id = 1,.position = {3, 100}},
		{.node_id = 2,.position = {3, 101}}, {.node_id = 1,.position = {4, 101}}
	};

	for (int i = 0; i < lengthof(later); i++)
		assert_int_equal(rejoin_rules_expects_primary(&plan, false, &earlier, &later[i]), i == 0);
	assert_false(rejoin_rules_expects_primary(&plan, false, &earlier, NULL));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_retry),
		cmocka_unit_test(test_lack_of_room_outlasts_a_leader),
		cmocka_unit_test(test_steps),
		cmocka_unit_test(test_unfinished_rewind),
		cmocka_unit_test(test_first_step),
		cmocka_unit_test(test_request_takes_over_what_is_known),
		cmocka_unit_test(test_better_source),
		cmocka_unit_test(test_unchanged_source),
		cmocka_unit_test(test_without_primary),
		cmocka_unit_test(test_standby_that_stands_in),
		cmocka_unit_test(test_old_data),
		cmocka_unit_test(test_shut_down),
		cmocka_unit_test(test_control_file_that_needs_no_replay),
		cmocka_unit_test(test_wal_that_needs_no_replay),
		cmocka_unit_test(test_same_database),
		cmocka_unit_test(test_obstacle),
		cmocka_unit_test(test_failed_copy),
		cmocka_unit_test(test_clash_of_names),
		cmocka_unit_test(test_part_with_foreign_files),
		cmocka_unit_test(test_entries_that_stay),
		cmocka_unit_test(test_only_new_wal_of_one_standby_shows_a_primary),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
