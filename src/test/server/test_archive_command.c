/*-------------------------------------------------------------------------
 *
 * test_archive_command.c
 *		Unit tests of what is concluded from the text of archive_command.
 *
 * If this broke, a file could count as archived although the command has not finished with it,
 * or the operator would not be asked for a restore_command that is needed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "failover/archive/archive_command.h"

/* The server frees memory by contexts. */
const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

static void
test_spellings_of_the_example_are_reversed(void **state)
{
	static const char *const commands[] = {
		"test ! -f /a/%f && cp %p /a/%f",
		"test ! -f \"/a/%f\" && cp \"%p\" '/a/%f'",
		" [ ! -e /a/%f ]&&/bin/cp -p %p /a/%f; # as in the manual",
		"! /usr/bin/test -f /a/%f && cp %p /a",
		"test ! -f /a/%f && cp pg_wal/%f /a/",
		"test ! -f $PLACE/%f && cp %p ${PLACE}/%f"
	};

	assert_int_equal(setenv("PLACE", "/a", 1), 0);
	for (int i = 0; i < lengthof(commands); i++)
	{
		assert_non_null(archive_command_reverse(commands[i]));
		assert_string_equal(archive_command_reverse(commands[i]), "test -f '/a/%f' && cp -- '/a/%f' %p");
		assert_int_equal(archive_command_judge(commands[i]), DUPLICATE_SETTLED);
	}
}

static void
test_path_stays_text(void **state)
{
	assert_string_equal(archive_command_reverse("test ! -f \"/o'x; y/%f\" && cp %p \"/o'x; y/%f\""),
						"test -f '/o'\\''x; y/%f' && cp -- '/o'\\''x; y/%f' %p");
}

static void
test_nothing_else_is_reversed(void **state)
{
	static const char *const commands[] = {
		"",
		"cp %p /a/%f",
		"test ! -f /a/%f && cp %p /a/%f && scp %p host:/a/%f",
		"test ! -f /a/%f && cp %p /a/%f; sync /a/%f",
		"test ! -f /a/%f && cp %p /b/%f",
		"test ! -f /a/%f || cp %p /a/%f",
		"test -f /a/%f && cp %p /a/%f",
		"! test ! -f /a/%f && cp %p /a/%f",
		"[ ! -f /a/%f && cp %p /a/%f",
		"test ! -f /a/%f && cp -s %p /a/%f",
		"test ! -f /a/%f && /opt/cp %p /a/%f",
		"test ! -f /a/%f && cp /etc/hosts /a/%f",
		"test ! -f /a/%p/%f && cp %p /a/%p/%f",
		"test ! -f /$(one)/%f && cp %p /$(other)/%f",
		"test ! -f /a/%f && cp %p '/a/%f",
		"test ! -f /a/%f && cp %p"
	};

	for (int i = 0; i < lengthof(commands); i++)
	{
		if (archive_command_reverse(commands[i]) != NULL)
			fail_msg("reversed: %s", commands[i]);
	}
}

static void
test_what_comes_of_a_duplicate(void **state)
{
	static const struct
	{
		const char *command;
		DuplicateOutcome outcome;
	}			cases[] = {
		{"test ! -f /a/%f.gz && gzip < %p > /a/%f.gz", DUPLICATE_REFUSED},
		{"ssh host 'test ! -f /a/%f' && scp %p host:/a/%f", DUPLICATE_REFUSED},
		{"f=/a/%f; [ ! -e $f ] && cp %p $f && sync $f", DUPLICATE_REFUSED},
		{"[ ! -e /a/away ] && cp %p /a/%f", DUPLICATE_UNKNOWN},
		{"if [ ! -f /a/%f ]; then cp %p /a/%f; else exit 1; fi", DUPLICATE_REFUSED},
		{"if [ ! -f /a/%f ]; then cp %p /a/%f; fi", DUPLICATE_UNKNOWN},
		{"test ! -f /a/%f || exit 1; cp %p /a/%f", DUPLICATE_REFUSED},
		{"test ! -f /a/%f || exit 0; cp %p /a/%f", DUPLICATE_UNKNOWN},
		{"test ! -f /a/%f && cp %p /a/%f || true", DUPLICATE_UNKNOWN},
		{"/usr/local/bin/archive %p", DUPLICATE_UNKNOWN},
		{"test ! -f /a/%f && cp %p /a/%f || /usr/bin/cmp -s %p /a/%f", DUPLICATE_SETTLED},
		{"true", DUPLICATE_SETTLED},
		{"", DUPLICATE_SETTLED}
	};

	for (int i = 0; i < lengthof(cases); i++)
	{
		if (archive_command_judge(cases[i].command) != cases[i].outcome)
			fail_msg("misjudged: %s", cases[i].command);
	}
}

static void
test_which_commands_take_only_the_name(void **state)
{
	assert_true(archive_command_takes_only_name("push --wal-file-name=%f"));
	assert_true(archive_command_takes_only_name("push %f $(date +%%p) %"));
	assert_false(archive_command_takes_only_name("push %f %%%p"));
	assert_false(archive_command_takes_only_name("push %p"));
	assert_false(archive_command_takes_only_name("true"));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_spellings_of_the_example_are_reversed),
		cmocka_unit_test(test_path_stays_text),
		cmocka_unit_test(test_nothing_else_is_reversed),
		cmocka_unit_test(test_what_comes_of_a_duplicate),
		cmocka_unit_test(test_which_commands_take_only_the_name),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
