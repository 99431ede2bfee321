/*-------------------------------------------------------------------------
 *
 * test_program.c
 *		Unit tests of how PostgreSQL's programs are run, with shell scripts in their place.
 *
 * If this broke, a rejoin would wait for ever for a source that hangs, or would spoil the
 * old data for a program that cannot work on it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "error_fixture.h"
#include "process/program.h"
#include "files_fixture.h"
#include "utils/guc.h"

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

char		my_exec_path[MAXPGPATH];
char	   *ConfigFileName;

static char *output;

static int
set_up(void **state)
{
	files_begin();
	snprintf(my_exec_path, sizeof(my_exec_path), "%s/postgres", DataDir);
	output = "";
	return 0;
}

static int
tear_down(void **state)
{
	files_end();
	return 0;
}

static void
write_script(const char *commands)
{
	files_write("tool", psprintf("#!/bin/sh\n%s\n", commands));
	assert_int_equal(chmod("tool", 0700), 0);
}

static void
take_line(Program *program, const char *line)
{
	output = psprintf("%s%s|", output, line);
}

static void
test_output_and_status(void **state)
{
	const char *const environment[] = {"PGPASSWORD=secret", NULL};
	Program		program;

	write_script("echo \"$1\"; echo; printf \"$PGPASSWORD\" >&2; exit $2");
	program_begin(&program, "tool");
	program.take_line = take_line;
	program.environment = environment;
	program_add(&program, "a 'b'");
	assert_true(program_run(&program));
	assert_string_equal(output, "a 'b'|secret|");
	program_add(&program, "3");
	assert_false(program_run(&program));
	assert_false(program.has_timed_out);
}

static int	longest_idle_s;

static bool
extend_once(Program *program, int idle_s)
{
	longest_idle_s = Max(longest_idle_s, idle_s);
	return idle_s == program->timeout_s;
}

/* Its child would keep the pipe open. */
static void
test_program_that_hangs_is_ended(void **state)
{
	Program		program;

	assert_int_equal(mkfifo("pipe", 0600), 0);
	write_script("cat pipe & wait");
	program_begin(&program, "tool");
	program.take_line = take_line;
	program.timeout_s = 1;
	assert_false(program_run(&program));
	assert_true(program.has_timed_out);
	program.extends_timeout = extend_once;
	assert_false(program_run(&program));
	assert_true(longest_idle_s > program.timeout_s);
}

static void
test_major_version_counts(void **state)
{
	assert_non_null(strstr(program_check("tool"), "/tool\" is missing"));
	write_script("echo 'tool (PostgreSQL) 14.9'");
	assert_non_null(strstr(program_check("tool"), "is of PostgreSQL 14"));
	write_script("echo 'tool (PostgreSQL) " PG_MAJORVERSION ".99 (Debian)'");
	assert_null(program_check("tool"));
}

#define TEST(function) \
	cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int
main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_output_and_status),
		TEST(test_program_that_hangs_is_ended),
		TEST(test_major_version_counts),
	};

	cmocka_set_message_output(CM_OUTPUT_TAP);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
