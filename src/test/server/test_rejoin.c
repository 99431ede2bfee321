/*-------------------------------------------------------------------------
 *
 * test_rejoin.c
 *		Unit tests of the plan by which a server that cannot follow gets other data.
 *
 * If this broke, a server could start with half of a database, throw the old one away
 * before there is another, or try the same in vain for ever.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>
#include <time.h>

#include <cmocka.h>

#include "common/server_files.h"
#include "error_fixture.h"
#include "failover/rejoin/reinit_request.h"
#include "process/marker_file.h"
#include "failover/wal/timelines.h"
#include "files_fixture.h"
#include "shared/members.h"
#include "shared_fixture.h"

/* After the others. */
#include "rejoin_fixture.h"

#define LEADER			1
#define TERM			8
#define CRASHES_MAX		60

/* The letters of the deeds that matter here. */
static char trace[4096];

/* By deed: after so many successes, it fails so often. */
static int	successes[128];
static int	failures[128];

/* The primary is lost when that is done first, for so many seconds. */
static Deed fatal_deed;
static int	absence_s;
static int	absent_for_s;

static int	primary_id;
static TimeLineID primary_timeline;

/* The primary enters the next timeline when its fitness for a rewind has been checked so often; 0: never. */
static int	checks_to_new_timeline;

static RaftPosition standby_position;
static int	advanced_id;		/* this standby has one more byte */
static bool is_standby_down;
static bool is_standby_streaming;
static bool is_absent_primary_full;
static bool was_foreign;
static int	pauses;

FILE *
AllocateFile(const char *name, const char *mode)
{
	return fopen(name, mode);
}

int
FreeFile(FILE *file)
{
	return fclose(file);
}

static bool
succeeds(Deed deed)
{
	size_t		length = strlen(trace);

	assert_true(length + 1 < sizeof(trace));
	if (strchr("fvgeckrp", deed) == NULL)
	{
		trace[length] = deed;
		trace[length + 1] = '\0';
	}
	take_step();
	if (deed == CHECK_SOURCE && --checks_to_new_timeline == 0)
		primary_timeline++;
	pauses += deed == PAUSE;
	absent_for_s -= deed == PAUSE;
	if (deed == fatal_deed)
	{
		fatal_deed = 0;
		absent_for_s = absence_s;
	}
	return successes[deed]-- > 0 || failures[deed]-- <= 0;
}

static bool
answers(RejoinSource *source)
{
	RaftPosition primary_position = {primary_timeline, 0x2000};

	source->is_primary = source->node_id == primary_id;
	source->position = source->is_primary ? primary_position : standby_position;
	source->position.lsn += source->node_id == advanced_id;
	source->is_busy = source->is_primary && is_absent_primary_full;
	standby_position.lsn += is_standby_streaming;
	return source->is_primary ? absent_for_s <= 0 : !is_standby_down;
}

static void
check_loss(TimeLineID own_timeline, bool is_foreign)
{
	assert_int_equal(own_timeline, 7);
	was_foreign = is_foreign;
}

static void
lose_primary(Deed at, int seconds)
{
	fatal_deed = at;
	absence_s = seconds;
}

static int
set_up(void **state)
{
	files_begin();
	files_write_control(7, 0);
	shared_fixture_begin();
	shared_fixture_publish(LEADER, TERM, 0);
	for (int i = 0; i < guc_peers.count; i++)
		shared_state->published.peers[i].advertised_port = 5432;
	shared_state->published.raft.data_mark.bound = (RaftPosition)
	{
		7, 0x1000
	};
	known_committed = (RaftPosition)
	{
		7, 0x900
	};
	standby_position = (RaftPosition)
	{
		TERM, 0xB00
	};
	guc_rejoin = true;
	is_source_busy = former_takes_room = is_copy_losing = false;
	has_archive = is_inconsistent = has_copy_files = false;
	is_standby_down = is_standby_streaming = is_absent_primary_full = false;
	guc_clone_check_room = true;
	near_id = advanced_id = -1;
	copy_s = 0;
	memset(&lack, 0, sizeof(lack));
	memset(&outside_loss, 0, sizeof(outside_loss));
	guc_allow_discard = holding_error = source_obstacle = NULL;
	memset(successes, 0, sizeof(successes));
	memset(failures, 0, sizeof(failures));
	memset(outcomes, 0, sizeof(outcomes));
	primary_id = LEADER;
	primary_timeline = TERM;
	checks_to_new_timeline = 0;
	fatal_deed = absent_for_s = pauses = replayed_timeline = 0;
	trace[0] = '\0';
	return 0;
}

static int
tear_down(void **state)
{
	shared_fixture_end();
	files_end();
	return 0;
}

/* Plan it, and start the server; returns what was done. */
static const char *
rejoin(RejoinNeed need)
{
	trace[0] = '\0';
	shared_fixture_refresh();
	rejoin_plan_make(need, LEADER, TERM);
	assert_true(rejoin_carry_out(members_current(), assess_outside));
	assert_false(rejoin_carry_out(members_current(), assess_outside));
	return trace;
}

/* Replaces the plan's file by a copy, as if the whole directory had been copied. */
static void
copy_plan(void)
{
	char	   *text = pstrdup(files_read("pg_leader.rejoin"));

	assert_int_equal(rename("pg_leader.rejoin", "kept"), 0);
	files_write("pg_leader.rejoin", text);
}

/* Finishes the plan in a child, which then writes "next" unless that is NULL, and tries again. */
static void
finish_in_child(const RejoinPlan *next)
{
	pid_t		child = fork();

	if (child == 0)
	{
		rejoin_plan_finish();
		if (next != NULL)
			rejoin_plan_write(next);
		rejoin_plan_finish();
		_exit(0);
	}
	assert_int_equal(waitpid(child, NULL, 0), child);
}

/* A process finishes a plan only once, so this test comes first, and tries each step in a child. */
static void
test_only_a_finished_plan_is_removed(void **state)
{
	static const RejoinPlan done = {STEP_DONE};

	for (RejoinStep step = STEP_REWIND; step <= STEP_FAILED; step++)
	{
		const RejoinPlan plan = {step};

		rejoin_plan_write(&plan);
		finish_in_child(NULL);
		assert_int_equal(files_exist("pg_leader.rejoin"), step != STEP_DONE);
	}

	/* Neither a later plan nor another server's is this process's to finish. */
	finish_in_child(&done);
	assert_true(files_exist("pg_leader.rejoin"));
	copy_plan();
	finish_in_child(NULL);
	assert_true(files_exist("pg_leader.rejoin"));
}

static void
test_rewinding_comes_first(void **state)
{
	assert_false(rejoin_carry_out(members_current(), assess_outside));
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");
	assert_true(checked_fork == FORK && recovered_to.timeline == 7 && recovered_to.lsn == FORK);
	rejoin_plan_finish();
	assert_non_null(strstr(error.message, "can follow its leader again"));
	assert_non_null(strstr(error.detail, "Rewinding"));
	assert_false(files_exist("pg_leader.rejoin"));
}

static void
test_copy_where_rewinding_cannot_work(void **state)
{
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bwXC");
	assert_true(has_copy_files);
	failures[CHECK_SOURCE] = 2;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "??bwXC");
	failures[CHECK_FILES] = 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "bwXC");
	failures[CHECK_FORK] = 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RbXC");

	/* Recovery can fetch the WAL that follows the fork. */
	has_archive = true;
	failures[CHECK_FORK] = 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");
}

static void
test_busy_source_that_needs_this_node_is_cloned_in_the_end(void **state)
{
	int			rounds = 0;

	/* The data is set aside already. */
	is_source_busy = is_standby_down = true;
	successes[CHECK_SOURCE] = 1;
	failures[CHECK_SOURCE] = 4;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?w?w?w?w?RF");
	replayed_timeline = TERM;
	successes[CHECK_SOURCE] = 1;
	failures[CHECK_SOURCE] = 700;
	assert_non_null(strstr(rejoin(REJOIN_DIVERGED), "w?bwXC"));
	assert_in_range(pauses, 600, 610);

	/* The server can start in between. */
	replayed_timeline = TERM;
	failures[CHECK_SOURCE] = 1000;
	while (strcmp(rejoin(REJOIN_DIVERGED), "??") == 0)
		rounds++;
	assert_in_range(rounds, 10, 20);
	assert_string_equal(trace, "??bwXC");
}

static void
test_rewind_that_did_not_help_is_not_repeated(void **state)
{
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");

	/* This one has helped, and the next leader lacks some of what it brought. */
	replayed_timeline = TERM;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");

	/* Nor does the server go back to that data. */
	replayed_timeline = 7;
	failures[COPY_PRIMARY] = 3;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "bbbbwXC");

	/* Although it cannot start in between, monitoring learns of each failure. */
	assert_int_equal(outcomes[OUTCOME_REWOUND], 2);
	assert_int_equal(outcomes[OUTCOME_FAILED], 3);
	assert_int_equal(outcomes[OUTCOME_CLONED], 1);
}

static void
test_data_stays_if_unarchived_wal_cannot_be_held(void **state)
{
	holding_error = "no room";
	assert_string_equal(rejoin(REJOIN_DIVERGED), "");
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
	assert_int_equal(outcomes[OUTCOME_FAILED], 2);
}

static void
test_next_leader_is_asked_before_a_copy(void **state)
{
	primary_id = 2;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");
}

static void
test_short_absence_causes_no_copy(void **state)
{
	replayed_timeline = TERM;
	lose_primary(RECOVER, 9);
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");

	/* pg_rewind has found nobody there, and has changed nothing. */
	lose_primary(START_REWIND, 9);
	failures[START_REWIND] = 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?w?RF");
}

/* The other node needs its vote. */
static void
test_server_starts_if_there_is_no_primary(void **state)
{
	absent_for_s = 1000;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "");
	assert_true(rejoin_plan_may_begin(TERM + 1));

	absent_for_s = 0;
	lose_primary(COPY_PRIMARY, 1000);
	failures[COPY_PRIMARY] = 1;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "b");
	assert_in_range(pauses, 1, 5);
}

static void
test_standby_is_copied_if_the_data_is_lost(void **state)
{
	lose_primary(REWIND, 1000);
	failures[REWIND] = 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RsXC");
}

/* The primary is then used within a second of its return. */
static void
test_standby_that_lags_is_not_copied(void **state)
{
	standby_position = (RaftPosition)
	{
		7, 0xFFF
	};
	lose_primary(REWIND, 100);
	failures[REWIND] = 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RbXC");
	assert_int_equal(pauses, 100);

	/* Also if the mark has no bound. */
	shared_state->published.raft.data_mark.bound = (RaftPosition)
	{
		0, 0
	};
	standby_position.lsn = known_committed.lsn - 1;
	lose_primary(REWIND, 100);
	failures[REWIND] = 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RbXC");
}

/* Nothing has changed the old data, so the server can go on with it. */
static void
test_old_data_stays_until_there_is_a_copy(void **state)
{
	RejoinPlan	plan;

	failures[COPY_PRIMARY] = 1000;
	for (int round = 0; round < 4; round++)
		assert_string_equal(rejoin(REJOIN_TOO_OLD), "bb");
	assert_int_equal(rejoin_plan_obstacle(TERM).code, FINDING_REJOIN_FAILED);
	assert_non_null(strstr(rejoin_plan_obstacle(TERM).detail, "error of b"));

	/* A moment later it would fail again; the next leader may be luckier. */
	assert_false(rejoin_plan_may_begin(TERM));
	assert_true(rejoin_plan_may_begin(TERM + 1));

	assert_true(rejoin_plan_read(&plan));
	plan.failed_s -= 60;
	rejoin_plan_write(&plan);
	assert_true(rejoin_plan_may_begin(TERM));
	guc_rejoin = false;
	assert_false(rejoin_plan_may_begin(TERM));
}

/* There is nothing left to go back to. */
static void
test_spoiled_data_needs_a_copy(void **state)
{
	failures[REWIND] = 1;
	failures[COPY_PRIMARY] = 10;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RbbbbbbbbbbbXC");
	assert_in_range(pauses, 100, 300);
}

/* Lets so many seconds have passed since the last failure. */
static void
pass_time(int seconds)
{
	RejoinPlan	plan;

	assert_true(rejoin_plan_read(&plan));
	plan.failed_s = time(NULL) - seconds;
	rejoin_plan_write(&plan);
}

static void
test_nothing_is_copied_without_room(void **state)
{
	lack = (CloneShortage)
	{
		UINT64CONST(1) << 60, 20 << 20, "./a 1:b"
	};
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
	assert_int_equal(rejoin_plan_obstacle(TERM).code, FINDING_NO_ROOM_FOR_CLONE);
	assert_string_equal(rejoin_plan_obstacle(TERM).detail,
						"1048576 TB are needed, but only 20 MB are free, on the volume of \"./a 1:b\".");
	pass_time(590);
	assert_false(rejoin_plan_may_begin(TERM));
	assert_false(rejoin_plan_may_begin(TERM + 1));

	/* A rewind may have become possible. */
	pass_time(600);
	assert_false(rejoin_plan_may_begin(TERM));
	assert_true(rejoin_plan_may_begin(TERM + 1));
	pass_time(3600);
	assert_true(rejoin_plan_may_begin(TERM));

	/* The database has shrunk, or the operator knows better. */
	pass_time(10);
	rejoin_plan_observe_room(true);
	assert_true(rejoin_plan_may_begin(TERM));
	rejoin_plan_observe_room(false);
	assert_false(rejoin_plan_may_begin(TERM));
	guc_clone_check_room = false;
	assert_true(rejoin_plan_may_begin(TERM));
	guc_clone_check_room = true;

	/* The volume has what was needed. */
	lack.needed_bytes = 1;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
	assert_false(rejoin_plan_may_begin(TERM));
	pass_time(10);
	assert_true(rejoin_plan_may_begin(TERM));
}

static void
test_only_spoiled_data_gives_way_to_a_copy(void **state)
{
	former_takes_room = true;
	lack.needed_bytes = 1;
	failures[CHECK_FILES] = 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "");
	failures[REWIND] = 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RDbXC");
	assert_int_equal(outcomes[OUTCOME_FAILED], 1);
}

static void
test_pause_grows_with_the_cost(void **state)
{
	copy_s = 1000;
	failures[COPY_PRIMARY] = 1000;
	for (int round = 1; round <= 3; round++)
	{
		assert_string_equal(rejoin(REJOIN_TOO_OLD), "b");
		assert_non_null(strstr(rejoin_plan_obstacle(TERM).text, "will be retried at "));
		assert_string_equal(rejoin_plan_obstacle(TERM).detail, "error of b");
		pass_time(round * 2000 - 100);
		assert_false(rejoin_plan_may_begin(TERM));
		pass_time(round * 2000);
		assert_true(rejoin_plan_may_begin(TERM));
	}

	/* A server without usable data pauses too. */
	copy_s = 100;
	pauses = 0;
	failures[REWIND] = 1;
	failures[COPY_PRIMARY] = 2;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RbbbXC");
	assert_int_equal(pauses, 200 + 400);
}

/* Each of them costs the primary a WAL segment. */
static void
test_copies_that_fail_at_once_become_rare(void **state)
{
	failures[COPY_PRIMARY] = 1000;
	for (int round = 0; round < 50; round++)
		(void) rejoin(REJOIN_TOO_OLD);
	pass_time(6 * 3600 - 100);
	assert_false(rejoin_plan_may_begin(TERM));
	pass_time(6 * 3600);
	assert_true(rejoin_plan_may_begin(TERM));
}

static void
test_lost_primary_costs_no_pause(void **state)
{
	copy_s = 1000;
	lose_primary(COPY_PRIMARY, 1000);
	failures[COPY_PRIMARY] = 1;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "b");
	pass_time(5);
	assert_true(rejoin_plan_may_begin(TERM));
}

static void
test_standby_of_the_zone_is_preferred(void **state)
{
	RaftPosition vouched;

	near_id = 2;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "swXC");
	assert_true(is_primary_watched);
	assert_true(rejoin_plan_read_vouched(&vouched));
	assert_true(vouched.timeline == TERM && vouched.lsn == 0x2000);

	/* That clone has not helped. */
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bwXC");
	assert_false(is_primary_watched);
	assert_false(rejoin_plan_read_vouched(&vouched));

	assert_int_equal(unlink("pg_leader.rejoin"), 0);
	failures[COPY_STANDBY] = 1000;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "sbwXC");
	assert_false(rejoin_plan_read_vouched(&vouched));

	assert_int_equal(unlink("pg_leader.rejoin"), 0);
	standby_position.timeline = TERM + 1;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bwXC");

	/* The standby lacks WAL that this node knows to be committed. */
	assert_int_equal(unlink("pg_leader.rejoin"), 0);
	known_committed.timeline = standby_position.timeline = TERM;
	known_committed.lsn = standby_position.lsn + 1;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bwXC");
}

/* The other node needs its vote, also if the copy could go on. */
static void
test_copy_of_standby_ends_with_the_primary(void **state)
{
	near_id = 2;
	lose_primary(COPY_STANDBY, 1000);
	failures[COPY_STANDBY] = 1;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "s");
	absent_for_s = 0;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "swXC");
}

static void
test_foreign_data_is_cloned(void **state)
{
	assert_string_equal(rejoin(REJOIN_FOREIGN), "bwXC");
	assert_true(was_foreign);
	assert_int_equal(held_occasion, HELD_OF_FOREIGN_DATA);
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bwXC");
	assert_int_equal(held_occasion, HELD_AT_REJOIN);
}

static void
test_acknowledged_commits_are_kept(void **state)
{
	failures[CHECK_COMMITS] = 1000;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "");
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
	assert_int_equal(rejoin_plan_obstacle(TERM).code, FINDING_REJOIN_REFUSED);
	assert_non_null(strstr(rejoin_plan_obstacle(TERM).text, "90 acknowledged commits"));
	assert_non_null(strstr(rejoin_plan_obstacle(TERM).detail, "allow_discard = '7:0/A28'"));
	assert_false(rejoin_plan_may_begin(TERM));

	/* A new term is no reason to restart, unless its history forks elsewhere. */
	assert_false(rejoin_plan_may_begin(TERM + 1));
	files_write_history(TERM + 1, "7\t0/A28\n8\t0/C00\n");
	assert_false(rejoin_plan_may_begin(TERM + 1));
	assert_non_null(rejoin_plan_obstacle(TERM + 1).text);
	files_write_history(TERM + 2, "7\t0/B00\n");
	assert_true(rejoin_plan_may_begin(TERM + 2));
	assert_null(rejoin_plan_obstacle(TERM + 2).text);
	failures[CHECK_COMMITS] = 0;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");
}

static void
test_outside_data_is_kept_until_reinit(void **state)
{
	static const struct
	{
		RejoinNeed	need;
		OutsideLoss loss;
		const char *words;
	}			rows[] = {
		{REJOIN_FOREIGN, {.is_unclaimed = true}, "the whole database"},
		{REJOIN_FOREIGN, {.is_uncertain = true}, "does not show how many"},
		{REJOIN_FOREIGN, {.commits = 1}, "1 commit from outside"},
		{REJOIN_DIVERGED, {.commits = 20}, "20 commits from outside"}
	};

	/* A permission that is left over from another loss does not count. */
	guc_allow_discard = "7:0/A28";
	for (int i = 0; i < lengthof(rows); i++)
	{
		outside_loss = rows[i].loss;
		assert_string_equal(rejoin(rows[i].need), "");
		assert_int_equal(rejoin_plan_obstacle(TERM).code, FINDING_REJOIN_REFUSED);
		assert_non_null(strstr(rejoin_plan_obstacle(TERM).text, rows[i].words));
		pass_time(3600);
		assert_false(rejoin_plan_may_begin(TERM));
		assert_int_equal(rejoin_plan_may_begin(TERM + 1), rows[i].need == REJOIN_FOREIGN);

		files_write(REINIT_REQUEST_FILE, "1 8 5432\n");
		reinit_request_take();
		assert_true(rejoin_carry_out(members_current(), assess_outside));
		reinit_request_answer();
		assert_string_equal(trace, "bwXC");
	}

	/* Commits can also be made between a rewind and the end of its replay. */
	outside_loss.commits = 0;
	assert_string_not_equal(rejoin(REJOIN_DIVERGED), "");
	replayed_timeline = 0;
	outside_loss.commits = 1;
	assert_string_equal(rejoin(REJOIN_FOREIGN), "");
}

static void
test_failed_read_of_outside_wal_is_retried(void **state)
{
	outside_loss.has_failed = true;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "");
	assert_string_equal(rejoin(REJOIN_FOREIGN), "");
	pass_time(60);
	assert_true(rejoin_plan_may_begin(TERM));
}

static void
test_outside_data_is_not_asked_for_twice(void **state)
{
	outside_loss.commits = 1;
	failures[CHECK_COMMITS] = 1000;
	guc_allow_discard = "7:0/A28";
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");

	/* That rewind has not helped, and has left nothing to keep. */
	failures[CHECK_COMMITS] = 0;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "bwXC");
}

static void
test_operator_allows_one_fork(void **state)
{
	failures[CHECK_COMMITS] = 1000;
	guc_allow_discard = "6:0/A28";
	assert_string_equal(rejoin(REJOIN_DIVERGED), "");
	assert_false(rejoin_plan_may_begin(TERM));
	guc_allow_discard = "7:0/A2";
	assert_false(rejoin_plan_may_begin(TERM));
	guc_allow_discard = "7:0/a28";
	assert_true(rejoin_plan_may_begin(TERM));
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");
}

static void
test_source_changes_after_the_first_check(void **state)
{
	successes[CHECK_COMMITS] = 1;
	failures[CHECK_COMMITS] = 1;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "b");

	/* Data that is set aside stays until a leader has the commits. */
	successes[CHECK_COMMITS] = 2;
	failures[CHECK_COMMITS] = 5;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASbwXC");
	assert_true(pauses >= 4);
}

static void
test_nothing_changes_before_wal_is_saved(void **state)
{
	failures[SAVE_WAL] = 1000;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?w");
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bw");
	assert_non_null(strstr(rejoin_plan_obstacle(TERM).text, "cannot save"));
}

static void
test_obstacles_are_found_before_any_change(void **state)
{
	static const struct
	{
		Deed		deed;
		int			successes;
		int			failures;
		const char *trace;
	}			cases[] = {
		{CHECK_VOLUMES, 0, 1000, ""},
		{CHECK_PROGRAM, 0, 1000, ""},
		{CHECK_PROGRAM, 0, 1, "bwXC"},
		{EVACUATE, 0, 1, "bwXC"},
		{CHECK_FILES, 1, 1, "?bwXC"},
		{CHECK_FILES, 2, 1, "?wASw?bwXC"},
		{RECOVER, 0, 1, "?wASbwXC"},
		{SAVE_WAL, 1, 1, "?wASwbwXC"}
	};

	replayed_timeline = TERM;
	for (int i = 0; i < lengthof(cases); i++)
	{
		successes[cases[i].deed] = cases[i].successes;
		failures[cases[i].deed] = cases[i].failures;
		assert_string_equal(rejoin(REJOIN_DIVERGED), cases[i].trace);
		failures[cases[i].deed] = 0;
	}
}

/* It is about to become a standby, and may lack commits. */
static void
test_deposed_primary_is_no_source(void **state)
{
	primary_timeline = TERM - 1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "");
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
}

static void
test_only_other_nodes_with_data_are_sources(void **state)
{
	MemberList	members = *members_current();
	RejoinPlan	plan;

	primary_id = guc_node_id;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
	primary_id = 2;
	rejoin_plan_make(REJOIN_TOO_OLD, LEADER, TERM);
	assert_true(rejoin_plan_read(&plan));
	plan.ports[2] = REJOIN_NO_SOURCE;
	rejoin_plan_write(&plan);
	assert_true(rejoin_carry_out(members_current(), assess_outside));
	assert_string_equal(trace, "");

	shared_state->published.peers[2].last_heard_ns = now_ns;
	shared_state->published.peers[2].is_witness = true;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
	shared_state->published.peers[2].is_witness = false;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bwXC");

	/* The node is removed after the plan was made. */
	trace[0] = '\0';
	rejoin_plan_make(REJOIN_TOO_OLD, LEADER, TERM);
	members.membership.members[2].role = RAFT_NODE_NONE;
	assert_true(rejoin_carry_out(&members, assess_outside));
	assert_string_equal(trace, "");
}

static void
test_new_history_is_checked_before_a_rewind(void **state)
{
	checks_to_new_timeline = 2;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?w?RF");
}

static void
test_standby_is_never_the_source_of_a_rewind(void **state)
{
	lose_primary(RECOVER, 1000);
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASswXC");
}

static void
test_history_of_the_copy_decides(void **state)
{
	is_copy_losing = true;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "b");

	/* The refused copy does not fill the disk. */
	assert_false(has_copy_files);
}

/* pg_rewind has changed nothing, so the commits are still there to be protected. */
static void
test_untouched_data_is_still_protected(void **state)
{
	failures[START_REWIND] = 2;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?w?bwXC");
}

/* The data is set aside, and so cannot be started, but it may be the last copy of some commits. */
static void
test_data_that_is_set_aside_makes_no_room(void **state)
{
	former_takes_room = true;
	lack.needed_bytes = 1;
	failures[RECOVER] = 1;
	ASSERT_ERROR((void) rejoin(REJOIN_DIVERGED), "restart");
	assert_string_equal(trace, "?wAS");
}

/* Plans a clone of data that cannot be used any more, and starts the server.  Returns what was done. */
static const char *
clone_lost_data(void)
{
	RejoinPlan	plan;

	trace[0] = '\0';
	shared_fixture_refresh();
	(void) unlink("pg_leader.rejoin");
	rejoin_plan_make(REJOIN_TOO_OLD, LEADER, TERM);
	assert_true(rejoin_plan_read(&plan));
	plan.is_lost = true;
	rejoin_plan_write(&plan);
	assert_true(rejoin_carry_out(members_current(), assess_outside));
	return trace;
}

/* Only the standby with one more byte has exactly what this node has confirmed. */
static void
test_standby_with_the_most_wal_is_copied(void **state)
{
	primary_id = RAFT_NO_NODE;
	standby_position = known_committed = shared_state->published.raft.data_mark.bound;
	standby_position.lsn--;
	for (advanced_id = 1; advanced_id <= 2; advanced_id++)
	{
		assert_string_equal(clone_lost_data(), "swXC");
		assert_int_equal(copied_id, advanced_id);
	}
}

/* Such a node has no WAL to hold, and could not vote sooner if it gave the copy up. */
static void
test_copy_for_lost_data_goes_on(void **state)
{
	near_id = 2;
	holding_error = "no room";
	assert_string_equal(clone_lost_data(), "swXC");
	assert_false(is_primary_watched);
}

static void
test_lost_data_without_members_does_not_start(void **state)
{
	static const RejoinPlan plan = {STEP_COPY,.is_lost = true};
	static const MemberList nobody;

	rejoin_plan_write(&plan);
	ASSERT_ERROR((void) rejoin_carry_out(&nobody, assess_outside), "knows no node to take it from");
}

/* Replay has reached the leader's timeline, but the pages are still of any age. */
static void
test_inconsistent_data_is_not_rewound_again(void **state)
{
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");
	replayed_timeline = TERM;
	is_inconsistent = true;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "bwXC");
}

static void
test_primary_vouches_only_for_a_finished_clone(void **state)
{
	RaftPosition vouched;

	for (RejoinStep step = STEP_REWIND; step <= STEP_FAILED; step++)
	{
		const RejoinPlan plan = {step,.primary_at = {TERM, 1}};

		rejoin_plan_write(&plan);
		assert_int_equal(rejoin_plan_read_vouched(&vouched), step == STEP_DONE);
	}
}

/* What guards the old data has to outlast a restart.  Each row has one flag, so that none can stand for another. */
static void
test_plan_is_read_as_it_was_written(void **state)
{
	for (int flag = 0; flag < 4; flag++)
	{
		static RejoinPlan written = {
			STEP_COPY,.leader_id = 1,.leader_term = 2,.round = 3,.since_s = 4,.ports = {5, 6},.timeline = 7,
			.obstacle = OBSTACLE_NOT_SAVED,.fork = UINT64CONST(8) << 32,.acknowledged = 9,.failed_s = 12,
			.bound = {10, UINT64CONST(11) << 32},.timeouts = 13,.failure = "why",.wasted_s = 14,.primary_at = {15, 16}
		};
		RejoinPlan	plan;

		written.is_lost = flag == 0;
		written.is_foreign = flag == 1;
		written.is_overwritten = flag == 2;
		written.avoids_standbys = flag == 3;
		rejoin_plan_write(&written);
		assert_true(rejoin_plan_read(&plan));
		assert_memory_equal(&plan, &written, sizeof(plan));
	}
	marker_file_write("pg_leader.rejoin", 2, " 4 0 1 8 1 1700000000 6000 6001 6002");
	ASSERT_ERROR((void) rejoin_carry_out(members_current(), assess_outside), "another version");
}

static void
test_no_rejoin_begins_in_a_pause(void **state)
{
	MemberList *members = unconstify(MemberList *, members_current());

	members->membership.is_paused = true;
	assert_false(rejoin_plan_may_begin(TERM));
	members->membership.is_paused = false;
	assert_true(rejoin_plan_may_begin(TERM));
}

static void
test_request_of_reinit(void **state)
{
	static const struct
	{
		RejoinPlan	former;
		RejoinPlan	next;
	}			cases[] = {
		{{STEP_DONE}, {STEP_COPY}},
		{{STEP_DONE,.is_lost = true,.bound = {7, 9}}, {STEP_COPY,.is_lost = true,.bound = {7, 9}}},
		{{STEP_DONE,.is_foreign = true}, {STEP_COPY}},
		{{STEP_FAILED,.is_foreign = true}, {STEP_COPY,.is_foreign = true}},
		{{STEP_FAILED}, {STEP_COPY}},
		{{STEP_REWINDING,.is_lost = true}, {STEP_REWINDING,.is_lost = true}},
		{{STEP_CLEAR}, {STEP_CLEAR}}
	};
	RejoinPlan	plan;

	reinit_request_take();
	assert_false(rejoin_plan_read(&plan));
	files_write(REINIT_REQUEST_FILE, "");
	reinit_request_take();
	assert_true(rejoin_plan_read(&plan) && plan.step == STEP_COPY && plan.leader_term == 0);
	for (int i = 0; i < lengthof(cases); i++)
	{
		files_write(REINIT_REQUEST_FILE, "1 8 5432\n");
		rejoin_plan_write(&cases[i].former);
		reinit_request_take();
		assert_true(rejoin_plan_read(&plan));
		assert_int_equal(plan.step, cases[i].next.step);
		assert_int_equal(plan.leader_term, plan.step == STEP_COPY ? TERM : 0);
		assert_int_equal(plan.is_lost, cases[i].next.is_lost);
		assert_int_equal(plan.is_foreign, cases[i].next.is_foreign);
		assert_int_equal(plan.bound.lsn, cases[i].next.bound.lsn);
	}
}

static void
test_answer_to_reinit(void **state)
{
	static const RejoinPlan rewound = {STEP_DONE,.is_lost = true};
	static const RejoinPlan cloned = {STEP_DONE};
	static const RejoinPlan failed = {STEP_FAILED};

	files_write(REINIT_REQUEST_FILE, "");
	reinit_request_answer();
	assert_true(files_exist(REINIT_REQUEST_FILE));
	rejoin_plan_write(&rewound);
	reinit_request_answer();
	assert_true(files_exist(REINIT_REQUEST_FILE));
	rejoin_plan_write(&cloned);
	reinit_request_answer();
	assert_false(files_exist(REINIT_REQUEST_FILE) || files_exist(REINIT_FAILURE_FILE));

	rejoin_plan_write(&failed);
	reinit_request_answer();
	assert_false(files_exist(REINIT_FAILURE_FILE));

	files_write(REINIT_REQUEST_FILE, "");
	reinit_request_answer();
	assert_true(!files_exist(REINIT_REQUEST_FILE) && files_exist(REINIT_FAILURE_FILE));
}

/* Step, is_lost, leader, term, round, time, ports, and nothing more. */
static void
test_plan_of_an_older_version(void **state)
{
	marker_file_write("pg_leader.rejoin", 1, " 1 0 1 8 1 1700000000 6000 6001 6002");
	assert_true(rejoin_carry_out(members_current(), assess_outside));
	assert_string_equal(trace, "?wASw?RF");

	/* Time alone ends a failure, but no refusal. */
	marker_file_write("pg_leader.rejoin", 1, " 8 0 1 8 1 1700000000 6000 6001 6002");
	assert_true(rejoin_plan_may_begin(TERM));
	marker_file_write("pg_leader.rejoin", 1, " 1 0 1 8 1 1700000000 6000 6001 6002");
	failures[CHECK_COMMITS] = 1000;
	assert_true(rejoin_carry_out(members_current(), assess_outside));
	assert_false(rejoin_plan_may_begin(TERM));
}

/* The postmaster dies; the next one goes on with the plan. */
static void
start_server(void)
{
	(void) rejoin_carry_out(members_current(), assess_outside);
}

static void
test_each_start_goes_on(void **state)
{
	for (int round = 0; round < 2 * CRASHES_MAX; round++)
	{
		const char *removed;
		int			steps = round / 2;
		int			lives = 0;

		trace[0] = '\0';
		successes[REWIND] = 0;
		failures[REWIND] = round % 2;
		(void) unlink("pg_leader.rejoin");
		shared_fixture_refresh();
		rejoin_plan_make(REJOIN_DIVERGED, LEADER, TERM);
		while (crashes_after(steps + lives, start_server))
			assert_true(lives++ < CRASHES_MAX);
		removed = strchr(trace, 'X');

		/* Rewound or copied; nothing is removed before the copy is there. */
		assert_true(strchr(trace, 'F') != NULL || strchr(trace, 'C') != NULL);
		if (removed != NULL)
			assert_non_null(strchr("bw", removed[-1]));
		assert_true(strchr(trace, 'w') != NULL && strchr(trace, 'w') < strpbrk(trace, "ASRX"));

		/* What pg_rewind has touched is neither recovered nor rewound again. */
		if (strchr(trace, 'R') != NULL)
			assert_null(strpbrk(strchr(trace, 'R') + 1, "SR"));
	}
}

/* A directory that was copied meanwhile is another server's. */
static void
test_copied_plan_does_not_count(void **state)
{
	static const RejoinPlan refused = {STEP_FAILED,.leader_term = TERM,.obstacle = OBSTACLE_ACKNOWLEDGED};

	rejoin_plan_make(REJOIN_DIVERGED, LEADER, TERM);
	copy_plan();
	assert_false(rejoin_carry_out(members_current(), assess_outside));

	rejoin_plan_write(&refused);
	assert_false(rejoin_plan_may_begin(TERM));
	copy_plan();
	assert_true(rejoin_plan_may_begin(TERM));
}

/* Nobody knows at which step it was, so the data may be half of a database. */
static void
test_damaged_plan(void **state)
{
	char	   *plan;
	char	   *step;

	rejoin_plan_make(REJOIN_DIVERGED, LEADER, TERM);
	step = plan = pstrdup(files_read("pg_leader.rejoin"));
	for (int field = 0; field < 3; field++)
		step = strchr(step, ' ') + 1;
	*step = '0';
	files_write("pg_leader.rejoin", plan);
	ASSERT_ERROR((void) rejoin_plan_may_begin(TERM), "is damaged");
	ASSERT_ERROR((void) rejoin_carry_out(members_current(), assess_outside), "is damaged");
	*step = '0' + STEP_FAILED + 1;
	files_write("pg_leader.rejoin", plan);
	ASSERT_ERROR((void) rejoin_carry_out(members_current(), assess_outside), "is damaged");
}

/* The history of term 9 forks where that of the refused leader did. */
static void
test_refusal_outlasts_a_term_only_for_the_same_fork(void **state)
{
	static const struct
	{
		bool		may_begin;
		uint64		term;
		RejoinPlan	plan;
	}			rows[] = {
		{false, 9, {STEP_FAILED,.timeline = 7,.obstacle = OBSTACLE_ACKNOWLEDGED}},
		{true, 9, {STEP_FAILED,.timeline = 7,.obstacle = OBSTACLE_ACKNOWLEDGED,.is_foreign = true}},
		{true, 9, {STEP_FAILED,.timeline = 6,.obstacle = OBSTACLE_ACKNOWLEDGED}},
		{true, 9, {STEP_FAILED,.timeline = 7,.obstacle = OBSTACLE_NOT_SAVED}},
		{true, TERM, {STEP_DONE,.timeline = 7,.obstacle = OBSTACLE_ACKNOWLEDGED}},
		{true, 9, {STEP_DONE,.timeline = 7,.obstacle = OBSTACLE_ACKNOWLEDGED}}
	};

	files_write_history(9, "7\t0/A28\n");
	for (int i = 0; i < lengthof(rows); i++)
	{
		RejoinPlan	plan = rows[i].plan;

		plan.leader_term = TERM;
		plan.fork = FORK;
		plan.round = 10;
		plan.failed_s = time(NULL);
		rejoin_plan_write(&plan);
		assert_int_equal(rejoin_plan_may_begin(rows[i].term), rows[i].may_begin);
	}
}

static void
test_refusal_ends_if_the_fork_cannot_be_compared(void **state)
{
	static const RejoinPlan refused = {
		STEP_FAILED,.leader_term = TERM,.timeline = 7,.obstacle = OBSTACLE_ACKNOWLEDGED,.fork = FORK
	};

	rejoin_plan_write(&refused);
	files_write_history(9, "7\t0/A28\n");
	assert_false(rejoin_plan_may_begin(9));

	/* The data has gone on to another timeline. */
	files_write_control(8, 0);
	assert_true(rejoin_plan_may_begin(9));
	files_write_control(7, 0);

	files_write_history(10, "damaged\n");
	assert_true(rejoin_plan_may_begin(10));
	files_write_history(7, "damaged\n");
	assert_true(rejoin_plan_may_begin(9));
}

static void
test_usable_data_without_members_starts(void **state)
{
	static const MemberList nobody;
	RejoinPlan	plan = {STEP_COPY};

	rejoin_plan_write(&plan);
	assert_true(rejoin_carry_out(&nobody, assess_outside));
	assert_true(rejoin_plan_read(&plan));
	assert_int_equal(plan.step, STEP_FAILED);
}

static void
test_obstacle_at_the_source_prevents_a_copy(void **state)
{
	source_obstacle = "an obstacle";
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
	assert_string_equal(rejoin_plan_obstacle(TERM).detail, source_obstacle);
}

static void
test_room_is_measured_again_without_the_spoiled_data(void **state)
{
	lack.needed_bytes = 1;
	failures[REWIND] = 1;
	ASSERT_ERROR((void) rejoin(REJOIN_DIVERGED), "restart");
	assert_non_null(strchr(trace, DROP_FORMER));
	assert_null(strchr(trace, COPY_PRIMARY));
}

/* The server restarts after an hour of pauses, which must not make the next pause short again. */
static void
test_cost_of_copies_for_lost_data_outlasts_a_restart(void **state)
{
	RejoinPlan	plan;

	copy_s = 1000;
	failures[COPY_PRIMARY] = 1000;
	ASSERT_ERROR((void) clone_lost_data(), "restart");
	assert_string_equal(trace, "bb");
	assert_true(rejoin_plan_read(&plan));
	assert_int_equal(plan.wasted_s, 2 * copy_s);
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

static void
test_busy_source_is_awaited(void **state)
{
	is_source_busy = true;
	standby_position.lsn = 0x2000;
	failures[CHECK_SOURCE] = 1000;
	for (int round = 0; round < 20; round++)
		assert_string_equal(rejoin(REJOIN_DIVERGED), "??");
	assert_non_null(strstr(rejoin_plan_obstacle(TERM).text, "Its rewind waits"));
	assert_non_null(strstr(rejoin_plan_obstacle(TERM).detail, "error of ?"));

	/* The data is set aside already. */
	successes[CHECK_SOURCE] = 1;
	failures[CHECK_SOURCE] = 700;
	assert_non_null(strstr(rejoin(REJOIN_DIVERGED), "w?RF"));
	assert_true(was_source_awaited);
	replayed_timeline = TERM;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");
	assert_false(was_source_awaited);

	/* A standby that answers, but gets no WAL, is of no help to commits. */
	standby_position.lsn--;
	failures[CHECK_SOURCE] = 1000;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "???bwXC");
}

static void
test_primary_that_admits_nobody_is_awaited(void **state)
{
	replayed_timeline = TERM;
	lose_primary(RECOVER, 100);
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASswXC");
	absent_for_s = 0;
	is_standby_streaming = true;
	lose_primary(RECOVER, 100);
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");
	is_standby_streaming = false;
	is_absent_primary_full = true;
	lose_primary(RECOVER, 100);
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?RF");

	/* What is full may be no primary any more. */
	lose_primary(RECOVER, 1000);
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASswXC");

	/* A server that still has its data waits with that. */
	absent_for_s = 100;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "");
	assert_non_null(strstr(rejoin_plan_obstacle(TERM).text, "Its rewind waits"));
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
	assert_null(strstr(rejoin_plan_obstacle(TERM).text, "Its rewind waits"));
	is_absent_primary_full = false;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "");
	assert_null(strstr(rejoin_plan_obstacle(TERM).text, "Its rewind waits"));
}

static void
test_failed_query_of_pg_rewind_is_repeated_for_a_while(void **state)
{
	is_source_busy = true;
	standby_position.lsn = 0x2000;
	replayed_timeline = TERM;
	failures[START_REWIND] = 3;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?w?w?w?RF");
	for (int round = 0; round < 15; round++)
		rejoin_plan_make(REJOIN_DIVERGED, LEADER, TERM);
	failures[START_REWIND] = 3;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASw?w?bwXC");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_only_a_finished_plan_is_removed),
		TEST(test_rewinding_comes_first),
		TEST(test_copy_where_rewinding_cannot_work),
		TEST(test_busy_source_that_needs_this_node_is_cloned_in_the_end),
		TEST(test_rewind_that_did_not_help_is_not_repeated),
		TEST(test_data_stays_if_unarchived_wal_cannot_be_held),
		TEST(test_next_leader_is_asked_before_a_copy),
		TEST(test_short_absence_causes_no_copy),
		TEST(test_server_starts_if_there_is_no_primary),
		TEST(test_standby_is_copied_if_the_data_is_lost),
		TEST(test_standby_that_lags_is_not_copied),
		TEST(test_old_data_stays_until_there_is_a_copy),
		TEST(test_spoiled_data_needs_a_copy),
		TEST(test_nothing_is_copied_without_room),
		TEST(test_only_spoiled_data_gives_way_to_a_copy),
		TEST(test_pause_grows_with_the_cost),
		TEST(test_copies_that_fail_at_once_become_rare),
		TEST(test_lost_primary_costs_no_pause),
		TEST(test_standby_of_the_zone_is_preferred),
		TEST(test_copy_of_standby_ends_with_the_primary),
		TEST(test_foreign_data_is_cloned),
		TEST(test_acknowledged_commits_are_kept),
		TEST(test_outside_data_is_kept_until_reinit),
		TEST(test_failed_read_of_outside_wal_is_retried),
		TEST(test_outside_data_is_not_asked_for_twice),
		TEST(test_operator_allows_one_fork),
		TEST(test_source_changes_after_the_first_check),
		TEST(test_nothing_changes_before_wal_is_saved),
		TEST(test_obstacles_are_found_before_any_change),
		TEST(test_deposed_primary_is_no_source),
		TEST(test_only_other_nodes_with_data_are_sources),
		TEST(test_new_history_is_checked_before_a_rewind),
		TEST(test_standby_is_never_the_source_of_a_rewind),
		TEST(test_history_of_the_copy_decides),
		TEST(test_untouched_data_is_still_protected),
		TEST(test_data_that_is_set_aside_makes_no_room),
		TEST(test_standby_with_the_most_wal_is_copied),
		TEST(test_copy_for_lost_data_goes_on),
		TEST(test_lost_data_without_members_does_not_start),
		TEST(test_inconsistent_data_is_not_rewound_again),
		TEST(test_primary_vouches_only_for_a_finished_clone),
		TEST(test_plan_is_read_as_it_was_written),
		TEST(test_no_rejoin_begins_in_a_pause),
		TEST(test_request_of_reinit),
		TEST(test_answer_to_reinit),
		TEST(test_plan_of_an_older_version),
		TEST(test_each_start_goes_on),
		TEST(test_copied_plan_does_not_count),
		TEST(test_damaged_plan),
		TEST(test_refusal_outlasts_a_term_only_for_the_same_fork),
		TEST(test_refusal_ends_if_the_fork_cannot_be_compared),
		TEST(test_usable_data_without_members_starts),
		TEST(test_obstacle_at_the_source_prevents_a_copy),
		TEST(test_room_is_measured_again_without_the_spoiled_data),
		TEST(test_cost_of_copies_for_lost_data_outlasts_a_restart),
		TEST(test_busy_source_is_awaited),
		TEST(test_primary_that_admits_nobody_is_awaited),
		TEST(test_failed_query_of_pg_rewind_is_repeated_for_a_while),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
