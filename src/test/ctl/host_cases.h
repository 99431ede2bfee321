/*-------------------------------------------------------------------------
 *
 * host_cases.h
 *		Runs the cases that host_fixture.h describes, and checks what they expect.
 *
 *-------------------------------------------------------------------------
 */
#ifndef HOST_CASES_H
#define HOST_CASES_H

#include <fnmatch.h>
#include <glob.h>
#include <sys/file.h>
#include <sys/wait.h>

#include "bin/lib/clock.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "fault_verdict.h"
#include "host_steps.h"
#include "titled_rows.h"

#define TEST(function)	TABLE_TEST(function)

typedef struct Case
{
	const char *title;
	const char *outcome;
	const char *steps[12];
} Case;

#define CASE(title, outcome, ...)	{title, outcome, {__VA_ARGS__}}

/* How often a failed read has let a command do more, in the present table. */
static int	excess_count;

static void
host_begin(const char *const *base)
{
	strcpy(host + strlen(host) - 6, "XXXXXX");
	assert_non_null(mkdtemp(host));
	step_count = mount_count = 0;
	take_step(psprintf("create node/" NODE_OWNER_FILE " with text %s/data", host));
	for (; *base; base++)
		take_step(*base);
}

static void
host_end(void)
{
	assert_true(rmtree(host, true));
}

static void
run_in_child(CtlExit (*command) (Ctl *ctl), int output)
{
	CtlLocalOptions options = {
		.tls = fact("--tls", ""),
		.role = fact("--role", NULL),
		.replaced_id = (int) strtol(fact("--replace", "-1"), NULL, 10),
		.replace_data = holds("--replace-data"),
		.replaced_name = fact("--replace-name", NULL),
		.name = fact("--name", NULL),
		.address = fact("--address", NULL),
		.pg_port = (int) strtol(fact("--pg-port", "0"), NULL, 10),
		.udp_port = (int) strtol(fact("--udp-port", "0"), NULL, 10),
		.http_address = fact("--http-address", NULL),
		.auto_restart = fact("--auto-restart", NULL),
		.stop_in_turn = fact("--stop-in-turn", NULL),
		.ports = fact("--port", NULL),
		.hosts = fact("--host", NULL),
		.unit = fact("--unit", NULL),
		.undo = holds("--undo"),
		.discard_unlogged = holds("--discard-unlogged"),
		.wal_directory = holds("--waldir") ? on_host(fact("--waldir", NULL)) : NULL
	};
	Ctl			ctl = {
		.command = "setup",.local = &options,.is_confirmed = holds("--yes"),.dry_run = holds("--dry-run")
	};

	if (holds("--timeout"))
		ctl_wait_set_timeout(strtol(fact("--timeout", NULL), NULL, 10) * US_PER_S);

	/* A crash must not return to cmocka. */
	signal(SIGSEGV, SIG_DFL);
	signal(SIGILL, SIG_DFL);
	setenv("CMOCKA_TEST_ABORT", "1", 1);
	unsetenv("PG_COLOR");
	dup2(output, STDOUT_FILENO);
	dup2(output, STDERR_FILENO);
	pg_logging_init("pg_leaderctl");
	for (int i = 0; i < step_count; i++)
	{
		if (after(steps[i], "lock "))
			(void) flock(open(on_host(after(steps[i], "lock ")), O_RDONLY), LOCK_EX);
	}
	if (holds("working directory"))
		assert_int_equal(chdir(on_host(fact("working directory", NULL))), 0);
	if (holds("--set"))
		simple_string_list_append(&options.settings, fact("--set", NULL));
	if (holds("--allow"))
		simple_string_list_append(&options.networks, fact("--allow", NULL));
	if (holds("--tablespace-mapping"))
		simple_string_list_append(&options.tablespace_mappings,
								  psprintf("%s/far9=%s", host, on_host(fact("--tablespace-mapping", NULL))));
	is_tracing = holds("trace");
	if (holds("faulty reads"))
		read_faults_begin(host);
	exit(command(&ctl));
}

/* Runs a command on the host, and returns what it has printed.  *status is set as by waitpid(). */
static const char *
host_execute(CtlExit (*command) (Ctl *ctl), int *status)
{
	FILE	   *output = tmpfile();
	static char text[65536];
	pid_t		child;

	first_data_digest = digest_of("data");
	fflush(NULL);
	if ((child = fork()) == 0)
		run_in_child(command, fileno(output));
	assert_int_equal(waitpid(child, status, 0), child);
	rewind(output);
	text[fread(text, 1, sizeof(text) - 1, output)] = '\0';
	fclose(output);

	/* A sanitizer exits as a refusal does, and may end a further child. */
	if (strstr(text, "AddressSanitizer") || strstr(text, ": runtime error: "))
	{
		fputs(text, stderr);
		fail_msg("a sanitizer has reported the above");
	}
	return text;
}

/* Runs a command on the host, and returns its outcome. */
static const char *
host_run(CtlExit (*command) (Ctl *ctl))
{
	uint64		before = digest_of(".");
	int			status;
	const char *text = host_execute(command, &status);

	return psprintf("%s: %s", !WIFEXITED(status) ? "crashed" : WEXITSTATUS(status) == 0 ? "done" :
					digest_of(".") == before ? "refused" : "failed", text);
}

/* Returns whether a file matches the pattern, and has that text unless it is NULL. */
static bool
host_has_file(const char *pattern, const char *text)
{
	glob_t		found;

	return glob(on_host(pattern), 0, NULL, &found) == 0 &&
		(!text || strcmp(ctl_file_read(found.gl_pathv[0], NULL), text) == 0);
}

/* Returns whether an expectation is fulfilled.  A misspelled one never is. */
static bool
is_fulfilled(const char *step, const char *outcome)
{
	const char *rest;

	if ((rest = after(step, "expect file ")) != NULL)
		return host_has_file(up_to(rest, " with text "),
							 strstr(rest, " with text ") ? behind(rest, " with text ") : NULL);
	if ((rest = after(step, "expect empty file ")) != NULL)
		return host_has_file(rest, "");
	if ((rest = after(step, "expect no file ")) != NULL)
		return !host_has_file(rest, NULL);
	if ((rest = after(step, "expect no output ")) != NULL)
		return fnmatch(psprintf("*%s*", rest), outcome, 0) != 0;
	return false;
}

/* Checks the outcome of a command and the files that the steps expect, and removes the host. */
static void
host_check(const char *name, const char *outcome, const char *expected)
{
	const char *wrong = after(outcome, "crashed") || fnmatch(psprintf("%s*", expected), outcome, 0) != 0 ?
	expected : NULL;

	for (int i = 0; i < step_count && !wrong; i++)
	{
		if (after(steps[i], "expect") && !is_fulfilled(steps[i], outcome))
			wrong = steps[i];
	}
	host_end();
	if (!wrong)
		return;

	/* cmocka would cut a long message off, along with its line break. */
	fprintf(stderr, "%s\n", outcome);
	fail_msg("%s: expected \"%s\", and got the above", name, wrong);
}

static void
begin_case(const char *const *base, const char *const *more, const Case *one)
{
	host_begin(base);
	for (const char *const *step = more; step && *step; step++)
		take_step(*step);
	for (int s = 0; s < lengthof(one->steps) && one->steps[s]; s++)
		take_step(one->steps[s]);
}

static bool
has_step(const char *step)
{
	for (int i = 0; i < step_count; i++)
	{
		if (strcmp(steps[i], step) == 0)
			return true;
	}
	return false;
}

/* Runs a command with --dry-run on the host of a case, without its expectations and later changes of files. */
static void
check_dry_run(const char *name, CtlExit (*command) (Ctl *ctl))
{
	static const char *const harmful[] = {"<stop", "<hold", "<start", "<clone", "<sent "};
	uint64		before = digest_of(".");
	const char *outcome;

	for (int i = 0; i < step_count; i++)
	{
		if (after(steps[i], "expect") || fnmatch("at *: create *", steps[i], 0) == 0 ||
			fnmatch("at *: remove *", steps[i], 0) == 0)
			steps[i] = "taken";
	}
	take_step("--dry-run");
	for (int i = 0; i < lengthof(harmful); i++)
		take_step(psprintf("expect no output %s", harmful[i]));
	outcome = host_run(command);
	host_check(name, outcome, digest_of(".") == before ? "[dr]" : "no change");
}

/* Runs a command on the host with the present fault, if any, and removes the host. */
static Deeds
run_with_fault(CtlExit (*command) (Ctl *ctl))
{
	uint64		before;
	Deeds		deeds;

	take_step("faulty reads");
	before = digest_of(".");
	watch_files();
	deeds.outcome = without_varying_names(host_run(command));
	deeds.has_changed_files = digest_of(".") != before;
	deeds.lost = find_lost_files();
	host_end();
	return deeds;
}

/* Repeats a case with the faults of read_faults.h. */
static void
check_failed_reads(CtlExit (*command) (Ctl *ctl), const char *const *base, const char *const *more, const Case *one)
{
	Deeds		usual;

	if (read_faults_stride() <= 0)
		return;
	begin_case(base, more, one);
	usual = run_with_fault(command);

	/* A second fault could take the place of the one that the case is about. */
	if (has_step("no further faults"))
		return;
	for (read_faults_plan(one->title, true); read_faults_next();)
	{
		const char *excess;
		Deeds		faulty;

		begin_case(base, more, one);
		faulty = run_with_fault(command);
		read_faults_observe(faulty.outcome);
		if ((excess = find_excess(&usual, &faulty)) == NULL)
			continue;
		fprintf(stderr, "%s: if %s fails (%s), the command %s\n%s\n", one->title, read_faults()->failed,
				strerror(read_faults()->error), excess, faulty.outcome);
		excess_count++;
	}
}

/* Runs each case of an array.  "base" are the steps that they have in common, and "more" may be further ones. */
#define RUN_CASES(command, base, more, cases) \
	run_cases(command, after(#command, "ctl_commands_") != NULL, base, more, cases, lengthof(cases))

static pg_attribute_unused()
void
run_cases(CtlExit (*command) (Ctl *ctl), bool is_whole, const char *const *base, const char *const *more,
		  const Case *cases, int count)
{
	excess_count = 0;
	for (int i = 0; i < count; i++)
	{
		bool		repeats_confirmed;
		bool		repeats_dry;

		(void) begin_row(cases[i].title);
		begin_case(base, more, &cases[i]);
		repeats_confirmed = !after(cases[i].outcome, "done") && !holds("--yes") && !has_step("no --yes");
		repeats_dry = is_whole && !holds("--dry-run");
		host_check(cases[i].title, host_run(command), cases[i].outcome);
		if (repeats_confirmed)
		{
			begin_case(base, more, &cases[i]);
			take_step("--yes");
			host_check(psprintf("%s (repeated with --yes)", cases[i].title), host_run(command), cases[i].outcome);
		}
		if (repeats_dry)
		{
			begin_case(base, more, &cases[i]);
			check_dry_run(psprintf("%s (repeated with --dry-run)", cases[i].title), command);
		}
		check_failed_reads(command, base, more, &cases[i]);
	}
	assert_int_equal(excess_count, 0);
	(void) end_rows();
}

#endif							/* HOST_CASES_H */
