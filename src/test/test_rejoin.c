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

#include <cmocka.h>

#include "error_fixture.h"
#include "failover/conninfo.h"
#include "failover/note_file.h"
#include "failover/postmaster/rejoin.h"
#include "failover/postmaster/rejoin_files.h"
#include "failover/postmaster/rejoin_save.h"
#include "failover/postmaster/rejoin_tools.h"
#include "files_fixture.h"
#include "shared_fixture.h"

#define LEADER			1
#define TERM			8
#define CRASHES_MAX		60

static char conninfo[] = "user=rep";
char	   *PrimaryConnInfo = conninfo;

/* A letter for each thing that was done; capitals change or remove data. */
static char trace[4096];
static bool can_rewind;
static bool has_leader_gone;
static int	pauses_without_primary;
static int	failing_rewinds;
static int	failing_copies;
static int	pauses;

/* After so many checks the source lacks acknowledged commits; below 0: never. */
static int	good_checks;
static bool can_save;
static bool was_foreign;

static void
note(char what)
{
	size_t		length = strlen(trace);

	assert_true(length + 1 < sizeof(trace));
	trace[length] = what;
	trace[length + 1] = '\0';
	take_step();
}

char *
conninfo_change(const char *string, const ConninfoItem *items, char **password)
{
	*password = NULL;
	return pstrdup(items[6].value); /* target_session_attrs */
}

void
rejoin_files_set_aside(void)
{
	note('A');
}

void
rejoin_files_prepare_copy(List *leaders_places)
{
}

List *
rejoin_files_tablespaces(List *leaders_places)
{
	return NIL;
}

char *
rejoin_files_copy_of_wal(void)
{
	return pstrdup("wal");
}

void
rejoin_files_clear(void)
{
	note('X');
}

void
rejoin_files_return(const char *directory)
{
	note(strcmp(directory, REJOIN_COPY) == 0 ? 'C' : 'F');
}

bool
rejoin_tools_can_rewind(const RejoinSource *source)
{
	note('?');

	return can_rewind;
}

bool
rejoin_tools_history(const RejoinSource *source, RejoinHistory *history)
{
	static TimeLineHistoryEntry entry = {TERM, 0, HISTORY_NO_END};

	history->entries = &entry;
	history->count = 1;
	if (pauses < pauses_without_primary)
		return false;
	return !has_leader_gone || strcmp(source->conninfo, "read-write") == 0;
}

TimeLineID
rejoin_loss_own_timeline(void)
{
	return 7;
}

void
rejoin_loss_assess(TimeLineID own_timeline, bool is_foreign, const RejoinHistory *other,
				   RejoinLoss *loss)
{
	assert_int_equal(own_timeline, 7);
	was_foreign = is_foreign;
	loss->fork = 0xA28;
	loss->is_acknowledged = good_checks == 0;
	loss->acknowledged = 90;
	if (good_checks > 0)
		good_checks--;
}

bool
rejoin_save(const RejoinLoss *loss, int64 planned_at_s)
{
	note('w');
	return can_save;
}

bool
rejoin_tools_recover(const char *directory)
{
	note('S');
	return true;
}

bool
rejoin_tools_rewind(const char *directory, const RejoinSource *source)
{
	note('R');
	return failing_rewinds-- <= 0;
}

List *
rejoin_tools_places(const RejoinSource *source)
{
	return NIL;
}

bool
rejoin_tools_copy(const char *directory, const char *wal_directory, List *tablespaces,
				  const RejoinSource *source, RejoinHistory *history)
{
	note('b');
	return failing_copies-- <= 0;
}

void
rejoin_tools_pause(int seconds)
{
	assert_in_range(seconds, 1, 60);
	pauses++;
}

static int
set_up(void **state)
{
	files_begin();
	shared_fixture_begin();
	shared_fixture_publish(LEADER, TERM, 0);
	config_rejoin = can_rewind = can_save = true;
	config_allow_discard = NULL;
	good_checks = -1;
	has_leader_gone = false;
	failing_rewinds = failing_copies = pauses = pauses_without_primary = 0;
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
	rejoin_plan(need, LEADER, TERM);
	assert_true(rejoin_carry_out());
	assert_false(rejoin_carry_out());
	return trace;
}

static void
test_rewinding_comes_first(void **state)
{
	assert_false(rejoin_carry_out());
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wAS?wRF");
	rejoin_report();
	assert_non_null(strstr(error.message, "can follow its leader again"));
	assert_non_null(strstr(error.detail, "Rewinding"));
	assert_false(files_exist("pg_leader.rejoin"));
}

static void
test_copy_where_rewinding_cannot_work(void **state)
{
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bwXC");
	can_rewind = false;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "??bwXC");
}

static void
test_rewind_that_did_not_help_is_not_repeated(void **state)
{
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wAS?wRF");

	/* Nor does the server go back to that data. */
	failing_copies = 3;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "bbbbwXC");
}

static void
test_next_leader_is_asked_before_a_copy(void **state)
{
	has_leader_gone = true;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wASAS?wRF");
}

/* Nothing has changed the old data, so the server can go on with it. */
static void
test_old_data_stays_until_there_is_a_copy(void **state)
{
	can_rewind = false;
	failing_copies = 1000;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "??bb");

	/*
	 * A moment later it would fail again; the next leader may have better
	 * luck.
	 */
	assert_false(rejoin_may_begin(TERM));
	assert_true(rejoin_may_begin(TERM + 1));
	config_rejoin = false;
	assert_false(rejoin_may_begin(TERM + 1));
}

/* There is nothing left to go back to. */
static void
test_spoiled_data_needs_a_copy(void **state)
{
	failing_rewinds = 1000;
	failing_copies = 5;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wAS?wRbbbbbbXC");
	assert_true(pauses >= 5);
}

static void
test_copies_that_fail_end_the_server(void **state)
{
	failing_rewinds = failing_copies = 1000;
	ASSERT_ERROR((void) rejoin(REJOIN_DIVERGED), "could not replace its data");
	assert_string_equal(trace, "?wAS?wRbbbbbb");

	failing_copies = 0;
	assert_true(rejoin_carry_out());
	assert_string_equal(trace, "?wAS?wRbbbbbbbXC");
}

static void
test_primary_is_awaited_without_a_limit(void **state)
{
	(void) rejoin(REJOIN_DIVERGED);
	pauses_without_primary = 100;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "bwXC");
}

static void
test_foreign_data_is_cloned(void **state)
{
	assert_string_equal(rejoin(REJOIN_FOREIGN), "bwXC");
	assert_true(was_foreign);
}

static void
test_acknowledged_commits_are_kept(void **state)
{
	good_checks = 0;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?");
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "");
	assert_non_null(strstr(rejoin_obstacle(TERM), "90 acknowledged commits"));
	assert_non_null(strstr(rejoin_obstacle(TERM), "allow_discard = '7:0/A28'"));
	assert_false(rejoin_may_begin(TERM));

	/* A new term is no reason to restart, unless its history forks elsewhere. */
	assert_false(rejoin_may_begin(TERM + 1));
	files_write_history(TERM + 1, "7\t0/A28\n8\t0/C00\n");
	assert_false(rejoin_may_begin(TERM + 1));
	assert_non_null(rejoin_obstacle(TERM + 1));
	files_write_history(TERM + 2, "7\t0/B00\n");
	assert_true(rejoin_may_begin(TERM + 2));
	assert_null(rejoin_obstacle(TERM + 2));
	good_checks = -1;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wAS?wRF");
}

static void
test_operator_allows_one_fork(void **state)
{
	good_checks = 0;
	config_allow_discard = "6:0/A28";
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?");
	assert_false(rejoin_may_begin(TERM));
	config_allow_discard = "7:0/A2";
	assert_false(rejoin_may_begin(TERM));
	config_allow_discard = "7:0/a28";
	assert_true(rejoin_may_begin(TERM));
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?wAS?wRF");
}

static void
test_source_changes_after_the_first_check(void **state)
{
	good_checks = 1;
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "b");

	good_checks = 1;
	ASSERT_ERROR((void) rejoin(REJOIN_DIVERGED), "could not replace its data");
	assert_null(strpbrk(trace, "RbX"));
	config_allow_discard = "7:0/A28";
	assert_true(rejoin_carry_out());
	assert_non_null(strstr(trace, "bwXC"));
}

static void
test_nothing_changes_before_wal_is_saved(void **state)
{
	can_save = false;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?w");
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bw");
	assert_non_null(strstr(rejoin_obstacle(TERM), "cannot save"));
}

/* Step, is_lost, leader, term, round, time, ports, and nothing more. */
static void
test_plan_of_an_older_version(void **state)
{
	note_file_write("pg_leader.rejoin", 1, " 1 0 1 8 1 1700000000 6000 6001 6002");
	assert_true(rejoin_carry_out());
	assert_string_equal(trace, "?wAS?wRF");

	/* Time alone ends a failure, but no refusal. */
	note_file_write("pg_leader.rejoin", 1, " 8 0 1 8 1 1700000000 6000 6001 6002");
	assert_true(rejoin_may_begin(TERM));
	note_file_write("pg_leader.rejoin", 1, " 1 0 1 8 1 1700000000 6000 6001 6002");
	good_checks = 0;
	assert_true(rejoin_carry_out());
	assert_false(rejoin_may_begin(TERM));
}

/* The postmaster dies; the next one goes on with the plan. */
static void
start_server(void)
{
	(void) rejoin_carry_out();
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
		failing_rewinds = round % 2;
		(void) unlink("pg_leader.rejoin");
		rejoin_plan(REJOIN_DIVERGED, LEADER, TERM);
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
	char	   *plan;

	rejoin_plan(REJOIN_DIVERGED, LEADER, TERM);
	plan = pstrdup(files_read("pg_leader.rejoin"));
	assert_int_equal(rename("pg_leader.rejoin", "kept"), 0);
	files_write("pg_leader.rejoin", plan);
	assert_false(rejoin_carry_out());
}

/* Nobody knows at which step it was, so the data may be half of a database. */
static void
test_damaged_plan(void **state)
{
	char	   *plan;
	char	   *step;

	rejoin_plan(REJOIN_DIVERGED, LEADER, TERM);
	step = plan = pstrdup(files_read("pg_leader.rejoin"));
	for (int field = 0; field < 3; field++)
		step = strchr(step, ' ') + 1;
	*step = '0';
	files_write("pg_leader.rejoin", plan);
	ASSERT_ERROR((void) rejoin_may_begin(TERM), "is damaged");
	ASSERT_ERROR((void) rejoin_carry_out(), "is damaged");
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_rewinding_comes_first),
		TEST(test_copy_where_rewinding_cannot_work),
		TEST(test_rewind_that_did_not_help_is_not_repeated),
		TEST(test_next_leader_is_asked_before_a_copy),
		TEST(test_old_data_stays_until_there_is_a_copy),
		TEST(test_spoiled_data_needs_a_copy),
		TEST(test_copies_that_fail_end_the_server),
		TEST(test_primary_is_awaited_without_a_limit),
		TEST(test_foreign_data_is_cloned),
		TEST(test_acknowledged_commits_are_kept),
		TEST(test_operator_allows_one_fork),
		TEST(test_source_changes_after_the_first_check),
		TEST(test_nothing_changes_before_wal_is_saved),
		TEST(test_plan_of_an_older_version),
		TEST(test_each_start_goes_on),
		TEST(test_copied_plan_does_not_count),
		TEST(test_damaged_plan),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
