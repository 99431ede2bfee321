/*-------------------------------------------------------------------------
 *
 * program.c
 *		Runs all other programs that pg_leaderctl needs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/lib/clock.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/user.h"
#include "bin/lib/word_list.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/process/child.h"
#include "common/command.h"
#include "common/string.h"
#include "lib/stringinfo.h"
#include "pqexpbuffer.h"

/* A private flag beside those of program.h: the program is a user's command, as for ctl_program_run_shell(). */
#define PROGRAM_OF_USER		0x100

/* Another private flag: the program is a postmaster, which terminates its own children on SIGQUIT. */
#define PROGRAM_IS_SERVER	0x200

#define LOOK_INTERVAL_US	2000
#define WATCH_INTERVAL_US	20000

static bool was_root = false;
static SimpleStringList next_variables;

void
ctl_program_become_user(uid_t user)
{
	const struct passwd *entry;

	if (geteuid() != 0)
		return;
	entry = ctl_user_find(user);
	if (entry->pw_gid == 0)
		ctl_fail(psprintf("the group of user \"%s\" is root", entry->pw_name), NULL, ctl_hint(HINT_RUN_AS_USER));
	setenv("HOME", entry->pw_dir, 1);
	setenv("USER", entry->pw_name, 1);
	setenv("LOGNAME", entry->pw_name, 1);
	if (!ctl_user_take_groups(entry) || setgid(entry->pw_gid) != 0 || setuid(user) != 0)
		pg_fatal("could not become user \"%s\": %m", getenv("USER"));
	was_root = true;
}

void
ctl_program_set_variable(const char *name, const char *value)
{
	simple_string_list_append(&next_variables, psprintf("%s=%s", name, value));
}

/*
 * Removes from this process's environment what another program should not inherit.  After root has become
 * another user, that is all but a few harmless variables.
 */
static void
reduce_environment(void)
{
	/*
	 * A server would use these variables for its own replication connections.
	 */
	static const char *const unwanted[] = {"PGPASSWORD=*", "PGUSER=*", "PGDATABASE=*", "PGAPPNAME=*", NULL};
	static const char *const harmless[] = {
		"HOME=*", "USER=*", "LOGNAME=*", "PATH=*", "LD_LIBRARY_PATH=*", "LANG=*", "LC_*", "TZ=*", "PGPORT=*",
		"PG_CLUSTER_CONF_ROOT=*", NULL
	};
	char	  **kept = environ;

	for (char **variable = environ; *variable; variable++)
	{
		if (was_root ? ctl_word_list_contains(*variable, harmless) : !ctl_word_list_contains(*variable, unwanted))
			*kept++ = *variable;
	}
	*kept = NULL;
	ctl_user_preload_name();
}

void
ctl_program_keep_environment(void)
{
	was_root = false;
}

void
ctl_program_execute(const char *const *arguments)
{
	reduce_environment();
	fflush(NULL);
	execv(arguments[0], (char *const *) arguments);
	pg_fatal("could not execute \"%s\": %m", arguments[0]);
}

/*
 * Runs the program under command_supervise(), and exits with its result.  This is called in the forked child,
 * which stays alive as the supervisor, and kills the program's process group when it gets SIGTERM from
 * pg_leaderctl or by pg_leaderctl's exit.
 */
static void
supervise(const char *const *arguments)
{
	const Command command = {.arguments = arguments};
	sigset_t	signals;
	int			ended;

	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	(void) sigprocmask(SIG_BLOCK, &signals, NULL);
	if (setsid() < 0 || (ended = signalfd(-1, &signals, SFD_CLOEXEC)) < 0)
		_exit(127);
	_exit(command_supervise(&command, ended) ? 0 : 1);
}

/* Returns the signal that terminates a program with the given flags, or 0 if it is not to be terminated. */
static int
end_signal_of(int flags)
{
	if ((flags & PROGRAM_OF_USER) != 0)
		return 0;
	if ((flags & PROGRAM_HAS_CHILDREN) != 0)
		return SIGTERM;
	return (flags & PROGRAM_IS_SERVER) != 0 ? SIGQUIT : SIGKILL;
}

/*
 * Starts a program, and returns its process ID, or -1 with errno set if it cannot fork.  The program reads the
 * file "input", and writes to "output_fd" unless that is -1.
 */
static pid_t
try_begin(const char *const *arguments, int flags, const char *input, int output_fd)
{
	pid_t		child = ctl_child_fork(end_signal_of(flags));

	/*
	 * Parent and child both set the process group, since either may run
	 * first.
	 */
	if (child >= 0 && (flags & PROGRAM_OF_USER) != 0)
		(void) setpgid(child, child);
	if (child != 0)
	{
		next_variables.head = next_variables.tail = NULL;
		return child;
	}

	if ((flags & PROGRAM_OF_USER) != 0)
		(void) signal(SIGPIPE, SIG_DFL);
	else
		reduce_environment();
	if (!freopen(input, "r", stdin))
		_exit(127);
	for (SimpleStringListCell *cell = next_variables.head; cell; cell = cell->next)
		putenv(cell->val);
	if ((flags & PROGRAM_C_LOCALE) != 0)
		setenv("LC_ALL", "C", 1);
	if (output_fd >= 0)
	{
		dup2(output_fd, STDOUT_FILENO);
		dup2(output_fd, STDERR_FILENO);
	}
	if ((flags & PROGRAM_HAS_CHILDREN) != 0)
		supervise(arguments);
	execvp(arguments[0], (char *const *) arguments);
	fprintf(stderr, "could not execute \"%s\": %m\n", arguments[0]);
	_exit(127);
}

/* Like try_begin(), but fails if the process cannot be created. */
static pid_t
begin(const char *const *arguments, int flags, const char *input, int output_fd)
{
	pid_t		child = try_begin(arguments, flags, input, output_fd);

	if (child < 0)
		pg_fatal("could not fork: %m");
	return child;
}

/* Does the work of ctl_program_run(), with the file "input" as the program's standard input. */
static bool
run(const char *const *arguments, int flags, const char *input, char **output)
{
	int			ends[2] = {-1, -1};
	int			status;
	pid_t		child;

	if (output && pipe2(ends, O_CLOEXEC) != 0)
		pg_fatal("could not create pipe: %m");
	child = begin(arguments, flags, input, ends[1]);
	if (output)
	{
		PQExpBufferData text;
		char		block[1024];
		ssize_t		count;

		close(ends[1]);
		initPQExpBuffer(&text);
		while ((count = read(ends[0], block, sizeof(block))) > 0)
			appendBinaryPQExpBuffer(&text, block, count);
		close(ends[0]);
		pg_strip_crlf(text.data);
		*output = text.data;
	}
	return waitpid(child, &status, 0) == child && status == 0;
}

bool
ctl_program_run(const char *const *arguments, int flags, char **output)
{
	return run(arguments, flags, DEVNULL, output);
}

bool
ctl_program_run_by_lines(const char *const *arguments, int flags, void (*take) (const char *, void *), void *argument)
{
	StringInfoData line;
	FILE	   *output;
	int			ends[2];
	int			status;
	pid_t		child;

	if (pipe2(ends, O_CLOEXEC) != 0 || (output = fdopen(ends[0], "r")) == NULL)
		pg_fatal("could not create pipe: %m");
	child = begin(arguments, flags, DEVNULL, ends[1]);
	close(ends[1]);
	initStringInfo(&line);
	while (pg_get_line_buf(output, &line))
	{
		pg_strip_crlf(line.data);
		take(line.data, argument);
	}
	if (ferror(output))
		pg_fatal("could not read the output of \"%s\": %m", arguments[0]);
	fclose(output);
	return waitpid(child, &status, 0) == child && status == 0;
}

bool
ctl_program_watch(const char *const *arguments, int64 interval_us, bool (*goes_on) (void *), void *argument)
{
	pid_t		child = begin(arguments, PROGRAM_HAS_CHILDREN, DEVNULL, -1);
	int64		due_us = ctl_clock_now_us() + interval_us;
	int64		pause_us = LOOK_INTERVAL_US / 2;
	int			status = -1;

	while (waitpid(child, &status, WNOHANG) == 0)
	{
		if (ctl_clock_now_us() >= due_us)
		{
			if (!goes_on(argument))
				(void) kill(child, SIGTERM);
			due_us = ctl_clock_now_us() + interval_us;
		}

		/* A short program may be run hundreds of times. */
		pg_usleep(pause_us);
		pause_us = Min(pause_us + pause_us / 4, WATCH_INTERVAL_US);
	}
	return status == 0;
}

bool
ctl_program_feed(const char *const *arguments, const char *input, char **output)
{
	return run(arguments, 0, input, output);
}

pid_t
ctl_program_begin(const char *const *arguments, int output_fd)
{
	return begin(arguments, PROGRAM_IS_SERVER, DEVNULL, output_fd);
}

char *
ctl_program_run_shell(const char *command, int64 limit_us)
{
	const char *const arguments[] = {"/bin/sh", "-c", command, NULL};
	pid_t		child = try_begin(arguments, PROGRAM_OF_USER, DEVNULL, STDERR_FILENO);
	CtlWait		wait = ctl_wait_begin_fixed(limit_us);
	int			status = 0;

	if (child < 0)
		return psprintf("could not start the command: %m");
	while (waitpid(child, &status, WNOHANG) == 0)
	{
		/*
		 * At the deadline, kill the command, but do not wait for it: if it
		 * runs under sudo, it may survive the signal.
		 */
		if (ctl_wait_is_over(&wait))
		{
			ctl_child_kill_group(child);
			return pg_strdup("the command did not end in time");
		}
		pg_usleep(LOOK_INTERVAL_US);
	}
	if (WIFSIGNALED(status))
		return psprintf("the command was terminated by signal %d", WTERMSIG(status));
	return status == 0 ? NULL : psprintf("the command failed with status %d", WEXITSTATUS(status));
}

char *
ctl_program_run_editor(const char *editor, const char *path, int output_fd)
{
	/* The path is an argument of the shell, so it needs no quoting. */
	const char *command = psprintf("exec %s \"$1\"", editor ? editor : "\"$(command -v editor || echo vi)\"");
	const struct sigaction ignoring = {.sa_handler = SIG_IGN};
	struct sigaction on_interrupt;
	struct sigaction on_quit;
	pid_t		child;
	int			status = -1;

	/* The keys that send these signals are meant for the editor alone. */
	(void) sigaction(SIGINT, &ignoring, &on_interrupt);
	(void) sigaction(SIGQUIT, &ignoring, &on_quit);
	child = ctl_child_fork(SIGTERM);
	if (child < 0)
		pg_fatal("could not fork: %m");
	while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
		;
	(void) sigaction(SIGINT, &on_interrupt, NULL);
	(void) sigaction(SIGQUIT, &on_quit, NULL);
	if (child == 0)
	{
		dup2(output_fd, STDOUT_FILENO);
		execl("/bin/sh", "sh", "-c", command, "sh", path, (char *) NULL);
		_exit(127);
	}
	return status == 0 ? NULL : wait_result_to_str(status);
}

const char **
ctl_program_arguments(const SimpleStringList *list)
{
	const char **arguments = pg_malloc(sizeof(char *));
	int			count = 0;

	for (const SimpleStringListCell *cell = list->head; cell; cell = cell->next)
	{
		arguments = pg_realloc(arguments, (count + 2) * sizeof(char *));
		arguments[count++] = cell->val;
	}
	arguments[count] = NULL;
	return arguments;
}
