/*-------------------------------------------------------------------------
 *
 * test_wait.c
 *		Unit tests of how the commands of pg_leaderctl wait.
 *
 * If this broke, a command would give up before --timeout, hang beyond it, or not say what it is waiting for.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <setjmp.h>

#include <cmocka.h>

#include "bin/lib/clock.h"
#include "bin/lib/wait.h"
#include "bin/output/say.h"
#include "titled_rows.h"

#define NO_TIMEOUT	(-1)

static int64 now_us;
static int64 longest_pause_us;
static char lines[4096];

int64
ctl_clock_now_us(void)
{
	return now_us;
}

void
ctl_clock_pause(int64 pause_us)
{
	assert_true(pause_us > 0);
	longest_pause_us = Max(longest_pause_us, pause_us);
	now_us += pause_us;
}

/* Records a line after the whole seconds of the clock. */
void
ctl_say(const char *format,...)
{
	va_list		arguments;
	char		line[200];

	va_start(arguments, format);
	vsnprintf(line, sizeof(line), format, arguments);
	va_end(arguments);
	strlcat(lines, psprintf("%d: %s\n", (int) (now_us / US_PER_S), line), sizeof(lines));
}

static void
begin(int64 timeout_us)
{
	now_us = longest_pause_us = 0;
	lines[0] = '\0';
	ctl_wait_set_timeout(timeout_us);
	ctl_wait_set_voice(CTL_WAIT_AS_PROGRESS);
}

/* Waits in vain, and returns the time of the clock at the end. */
static int64
wait_out(CtlWait wait, const char *awaited)
{
	while (ctl_wait_for(&wait, awaited))
		;
	assert_false(ctl_wait_for(&wait, awaited));
	return now_us;
}

static void
test_each_kind_ends_exactly_at_its_limit(void **state)
{
	static const struct
	{
		const char *title;
		CtlWait		(*begin_wait) (int64 limit_us);
		int64		timeout_us;
		int64		end_us;
	}			rows[] = {
		ROW("without a timeout, a needed wait has its own limit",
			ctl_wait_begin, NO_TIMEOUT, 15000000),
		ROW("a timeout of 0 ends a needed wait at once",
			ctl_wait_begin, 0, 0),
		ROW("a timeout shortens a needed wait",
			ctl_wait_begin, 1234567, 1234567),
		ROW("a timeout prolongs a needed wait",
			ctl_wait_begin, 120000001, 120000001),
		ROW("without a timeout, an optional wait has its own limit",
			ctl_wait_begin_optional, NO_TIMEOUT, 15000000),
		ROW("a timeout shortens an optional wait",
			ctl_wait_begin_optional, 1234567, 1234567),
		ROW("a timeout does not prolong an optional wait",
			ctl_wait_begin_optional, 120000001, 15000000),
		ROW("a timeout does not shorten a fixed wait",
			ctl_wait_begin_fixed, 0, 15000000),
		ROW("a timeout does not prolong a fixed wait",
			ctl_wait_begin_fixed, 120000001, 15000000)
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		begin(rows[i].timeout_us);
		assert_int_equal(wait_out(rows[i].begin_wait(15 * US_PER_S), NULL), rows[i].end_us);
		assert_string_equal(lines, "");
	}
}

static void
test_only_progress_renews_the_limit(void **state)
{
	CtlWait		wait;

	begin(2 * US_PER_S);
	wait = ctl_wait_begin(CTL_WAIT_FOREVER);
	now_us = US_PER_S;
	assert_false(ctl_wait_observe_progress(&wait, ""));
	assert_int_equal(ctl_wait_left_us(&wait), US_PER_S);
	assert_true(ctl_wait_observe_progress(&wait, "0/10"));
	now_us = 2 * US_PER_S;
	assert_false(ctl_wait_observe_progress(&wait, "0/10"));
	assert_int_equal(wait_out(wait, NULL), 3 * US_PER_S);
}

static void
test_a_backdated_wait_counts_from_the_last_progress(void **state)
{
	static const struct
	{
		const char *title;
		CtlWait		(*begin_wait) (int64 limit_us);
		int64		timeout_us;
		int64		end_us;
	}			rows[] = {
		ROW("without a timeout, nothing is backdated",
			ctl_wait_begin, NO_TIMEOUT, 25 * US_PER_S),
		ROW("a timeout that has passed since the last progress ends the wait at once",
			ctl_wait_begin, 4 * US_PER_S, 10 * US_PER_S),
		ROW("a needed wait ends one timeout after the last progress",
			ctl_wait_begin, 20 * US_PER_S, 22 * US_PER_S),
		ROW("an optional wait ends one timeout after the last progress",
			ctl_wait_begin_optional, 20 * US_PER_S, 22 * US_PER_S),
		ROW("an optional wait ends at its own limit if that comes first",
			ctl_wait_begin_optional, 60 * US_PER_S, 25 * US_PER_S)
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		begin(rows[i].timeout_us);
		now_us = 2 * US_PER_S;
		ctl_wait_note_progress();
		now_us = 10 * US_PER_S;
		assert_int_equal(wait_out(ctl_wait_backdate(rows[i].begin_wait(15 * US_PER_S)), NULL), rows[i].end_us);
	}
}

static void
test_an_event_is_progress_only_if_it_was_waited_for(void **state)
{
	for (int pauses = 0; pauses <= 1; pauses++)
	{
		CtlWait		wait;

		begin(5 * US_PER_S);
		wait = ctl_wait_begin(US_PER_S);
		assert_true(!pauses || ctl_wait_for(&wait, NULL));
		now_us = 2 * US_PER_S;
		ctl_wait_conclude(&wait);
		assert_int_equal(wait_out(ctl_wait_remainder(), NULL), (pauses ? 7 : 5) * US_PER_S);
	}
}

static void
test_an_answer_is_limited_by_what_is_left(void **state)
{
	static const struct
	{
		const char *title;
		CtlWait		(*begin_wait) (int64 limit_us);
		int64		timeout_us;
		int64		spent_us;
		int64		answer_us;
		bool		is_first_look;
	}			rows[] = {
		ROW("the first look has its whole time, although the timeout has passed",
			ctl_wait_begin, 10 * US_PER_S, 10 * US_PER_S, 3 * US_PER_S, true),
		ROW("the first look takes no longer than the timeout",
			ctl_wait_begin, 2 * US_PER_S, 10 * US_PER_S, 2 * US_PER_S, true),
		ROW("the first look has at least a second",
			ctl_wait_begin, 1, 0, US_PER_S, true),
		ROW("a later look has its whole time while enough is left",
			ctl_wait_begin, 10 * US_PER_S, 0, 3 * US_PER_S),
		ROW("a later look has only what is left",
			ctl_wait_begin, 10 * US_PER_S, 8 * US_PER_S, 2 * US_PER_S),
		ROW("a later look has at least a second",
			ctl_wait_begin, 10 * US_PER_S, 10 * US_PER_S, US_PER_S),
		ROW("a timeout of 0 does not shorten an answer",
			ctl_wait_begin, 0, 0, 3 * US_PER_S, true),
		ROW("without a timeout, no answer is shortened",
			ctl_wait_begin, NO_TIMEOUT, 15 * US_PER_S, 3 * US_PER_S),
		ROW("an optional wait does not shorten an answer",
			ctl_wait_begin_optional, 10 * US_PER_S, 10 * US_PER_S, 3 * US_PER_S),
		ROW("a fixed wait does not shorten an answer",
			ctl_wait_begin_fixed, 10 * US_PER_S, 15 * US_PER_S, 3 * US_PER_S)
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		CtlWait		wait;

		begin(rows[i].timeout_us);
		wait = rows[i].begin_wait(15 * US_PER_S);
		assert_true(rows[i].is_first_look || ctl_wait_for(&wait, NULL));
		now_us = rows[i].spent_us;
		assert_int_equal(ctl_wait_answer_limit_us(&wait, 3 * US_PER_S), rows[i].answer_us);
	}
}

static void
test_a_limit_is_shortened_by_the_time_since_the_last_progress(void **state)
{
	static const struct
	{
		const char *title;
		int64		timeout_s;
		int64		spent_s;
		int64		limit_s;
	}			rows[] = {
		ROW("a limit stays while enough time is left",
			10, 0, 3),
		ROW("a limit shrinks to what is left",
			10, 8, 2),
		ROW("at least a second remains",
			10, 20, 1),
		ROW("a limit is no longer than the timeout",
			2, 0, 2),
		ROW("a timeout of 0 shortens nothing",
			0, 20, 3),
		ROW("without a timeout, nothing is shortened",
			NO_TIMEOUT, 20, 3)
	};

	for (size_t i = 0; BEGIN_ROW(rows, i); i++)
	{
		begin(rows[i].timeout_s * US_PER_S);
		now_us = rows[i].spent_s * US_PER_S;
		assert_int_equal(ctl_wait_shortened_us(3 * US_PER_S), rows[i].limit_s * US_PER_S);
	}
}

static void
test_one_timeout_is_reported_once(void **state)
{
	begin(2 * US_PER_S);
	(void) wait_out(ctl_wait_begin_optional(8 * US_PER_S), "news");
	(void) wait_out(ctl_wait_remainder(), "node 1");
	(void) wait_out(ctl_wait_remainder(), "node 2");
	(void) wait_out(ctl_wait_begin(US_PER_S), "a request");
	ctl_wait_note_progress();
	now_us += US_PER_S;
	(void) wait_out(ctl_wait_remainder(), "node 3");
	assert_string_equal(lines, "2: waited 2.0 s for node 1\n4: waited 2.0 s for a request\n"
						"6: waited 2.0 s for node 3\n");
}

static void
test_a_new_default_yields_to_the_option(void **state)
{
	for (int64 timeout_us = NO_TIMEOUT; timeout_us <= 0; timeout_us++)
	{
		CtlWait		wait;

		begin(timeout_us);
		wait = ctl_wait_begin(US_PER_S);
		ctl_wait_set_default(&wait, 9 * US_PER_S);
		assert_int_equal(ctl_wait_end_us(&wait), timeout_us == NO_TIMEOUT ? 9 * US_PER_S : 0);
	}
}

static void
test_a_long_wait_says_what_it_is_for(void **state)
{
	begin(NO_TIMEOUT);
	(void) wait_out(ctl_wait_begin(130 * US_PER_S), "a primary");
	assert_string_equal(lines, "3: waiting for a primary\n63: waiting for a primary\n123: waiting for a primary\n"
						"130: waited 130.0 s for a primary\n");
	assert_int_equal(longest_pause_us, US_PER_S / 2);
}

static void
test_a_short_wait_says_only_that_it_has_failed(void **state)
{
	begin(US_PER_S);
	(void) wait_out(ctl_wait_begin(CTL_WAIT_FOREVER), "a primary");
	assert_string_equal(lines, "1: waited 1.0 s for a primary\n");

	begin(0);
	(void) wait_out(ctl_wait_begin(CTL_WAIT_FOREVER), "a primary");
	assert_string_equal(lines, "");
}

static void
test_a_line_is_printed_when_it_changes(void **state)
{
	CtlWait		wait;

	begin(NO_TIMEOUT);
	wait = ctl_wait_begin(CTL_WAIT_FOREVER);
	wait.quiet_us = 0;
	ctl_wait_announce(&wait, "node 1");
	ctl_wait_announce(&wait, "node 1");
	wait.detail = "It is down.";
	ctl_wait_announce(&wait, "node 1");
	ctl_wait_announce(&wait, "node 2");
	wait.detail = "refused\n\tIs it up?\n";
	ctl_wait_announce(&wait, "node 2");
	assert_string_equal(lines, "0: waiting for node 1\n0: waiting for node 1.  It is down.\n"
						"0: waiting for node 2.  It is down.\n0: waiting for node 2.  refused  Is it up?\n");
}

static void
test_a_quiet_command_says_nothing(void **state)
{
	begin(NO_TIMEOUT);
	ctl_wait_set_voice(CTL_WAIT_SILENT);
	(void) wait_out(ctl_wait_begin(60 * US_PER_S), "a primary");
	assert_string_equal(lines, "");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TABLE_TEST(test_each_kind_ends_exactly_at_its_limit),
		cmocka_unit_test(test_only_progress_renews_the_limit),
		TABLE_TEST(test_a_backdated_wait_counts_from_the_last_progress),
		cmocka_unit_test(test_an_event_is_progress_only_if_it_was_waited_for),
		TABLE_TEST(test_an_answer_is_limited_by_what_is_left),
		TABLE_TEST(test_a_limit_is_shortened_by_the_time_since_the_last_progress),
		cmocka_unit_test(test_one_timeout_is_reported_once),
		cmocka_unit_test(test_a_new_default_yields_to_the_option),
		cmocka_unit_test(test_a_long_wait_says_what_it_is_for),
		cmocka_unit_test(test_a_short_wait_says_only_that_it_has_failed),
		cmocka_unit_test(test_a_line_is_printed_when_it_changes),
		cmocka_unit_test(test_a_quiet_command_says_nothing),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
