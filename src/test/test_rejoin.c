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
#include "failover/rejoin.h"
#include "failover/rejoin_files.h"
#include "failover/rejoin_tools.h"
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
static bool has_primary;
static int	failing_rewinds;
static int	failing_copies;
static int	pauses;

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
	return pstrdup(items[0].value);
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

	/* Only a list of all hosts leads to its successor. */
	return can_rewind && (!has_leader_gone || strchr(source->conninfo, ',') != NULL);
}

bool
rejoin_tools_finds_primary(const RejoinSource *source)
{
	return has_primary;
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
				  const RejoinSource *source)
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
	config_rejoin = can_rewind = has_primary = true;
	has_leader_gone = false;
	failing_rewinds = failing_copies = pauses = 0;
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
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?AS?RF");
	rejoin_report();
	assert_non_null(strstr(error.message, "can follow its leader again"));
	assert_non_null(strstr(error.detail, "Rewinding"));
	assert_false(files_exist("pg_leader.rejoin"));
}

static void
test_copy_where_rewinding_cannot_work(void **state)
{
	assert_string_equal(rejoin(REJOIN_TOO_OLD), "bXC");
	can_rewind = false;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "??bXC");
}

static void
test_rewind_that_did_not_help_is_not_repeated(void **state)
{
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?AS?RF");

	/* Nor does the server go back to that data. */
	failing_copies = 3;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "bbbbXC");
}

static void
test_next_leader_is_asked_before_a_copy(void **state)
{
	has_leader_gone = true;
	assert_string_equal(rejoin(REJOIN_DIVERGED), "??AS?AS?RF");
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
	assert_string_equal(rejoin(REJOIN_DIVERGED), "?AS?RbbbbbbXC");
	assert_true(pauses >= 5);
}

static void
test_copies_that_fail_end_the_server(void **state)
{
	failing_rewinds = failing_copies = 1000;
	ASSERT_ERROR((void) rejoin(REJOIN_DIVERGED), "could not replace its data");
	assert_string_equal(trace, "?AS?Rbbbbbb");

	failing_copies = 0;
	assert_true(rejoin_carry_out());
	assert_string_equal(trace, "?AS?RbbbbbbbXC");
}

static void
test_primary_is_awaited_without_a_limit(void **state)
{
	failing_rewinds = failing_copies = 100;
	has_primary = false;
	assert_non_null(strstr(rejoin(REJOIN_DIVERGED), "bXC"));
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
			assert_int_equal(removed[-1], 'b');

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
		TEST(test_each_start_goes_on),
		TEST(test_copied_plan_does_not_count),
		TEST(test_damaged_plan),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
