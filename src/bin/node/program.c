/*-------------------------------------------------------------------------
 *
 * program.c
 *		Runs programs, without a shell, as the owner of the server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/node/files.h"
#include "bin/node/program.h"
#include "bin/node/steps.h"
#include "common/string.h"
#include "pqexpbuffer.h"

static bool was_root = false;
static char *next_variable = NULL;

void
ctl_program_become_user(uid_t user)
{
	const struct passwd *entry;

	if (geteuid() != 0)
		return;
	entry = getpwuid(user);
	if (!entry)
		pg_fatal("there is no user with ID %ld", (long) user);
	if (entry->pw_gid == 0)
		ctl_fail(NULL, "Run the command as that user.", "the group of user \"%s\" is root", entry->pw_name);
	setenv("HOME", entry->pw_dir, 1);
	setenv("USER", entry->pw_name, 1);
	setenv("LOGNAME", entry->pw_name, 1);
	if (initgroups(entry->pw_name, entry->pw_gid) != 0 || setgid(entry->pw_gid) != 0 || setuid(user) != 0)
		pg_fatal("could not become user \"%s\": %m", getenv("USER"));
	was_root = true;
}

void
ctl_program_set_variable(const char *name, const char *value)
{
	next_variable = psprintf("%s=%s", name, value);
}

static void
reduce_environment(void)
{
	/* A server would use these for its replication connections. */
	static const char *const unwanted[] = {"PGPASSWORD=*", "PGUSER=*", "PGDATABASE=*", "PGAPPNAME=*", NULL};
	static const char *const harmless[] = {
		"HOME=*", "USER=*", "LOGNAME=*", "PATH=*", "LD_LIBRARY_PATH=*", "LANG=*", "LC_*", "TZ=*", "PGPORT=*",
		"PG_CLUSTER_CONF_ROOT=*", NULL
	};
	char	  **kept = environ;

	for (char **variable = environ; *variable; variable++)
	{
		if (was_root ? ctl_is_listed(*variable, harmless) : !ctl_is_listed(*variable, unwanted))
			*kept++ = *variable;
	}
	*kept = NULL;
}

static void
end_group(int number)
{
	(void) kill(0, SIGKILL);
}

/*
 * A pg_basebackup that is killed leaves its WAL receiver running.  So a process stays between,
 * and ends the whole group.  Returns in its child.
 */
static void
supervise_group(void)
{
	pid_t		child;
	int			status;

	if (setsid() < 0)
		_exit(127);
	pqsignal(SIGTERM, end_group);
	(void) prctl(PR_SET_PDEATHSIG, SIGTERM);
	if ((child = fork()) == 0)
		return;
	if (child < 0 || waitpid(child, &status, 0) != child || status != 0)
		end_group(0);
	_exit(0);
}

static pid_t
begin(const char *const *arguments, int flags, const char *input, int output_fd)
{
	pid_t		parent = getpid();
	pid_t		child;

	fflush(NULL);
	if ((child = fork()) < 0)
		pg_fatal("could not fork: %m");
	if (child > 0)
	{
		next_variable = NULL;
		return child;
	}

	(void) prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent || !freopen(input, "r", stdin))
		_exit(127);
	if ((flags & PROGRAM_HAS_CHILDREN) != 0)
		supervise_group();
	reduce_environment();
	if (next_variable)
		putenv(next_variable);
	if ((flags & PROGRAM_C_LOCALE) != 0)
		setenv("LC_ALL", "C", 1);
	if (output_fd >= 0)
	{
		dup2(output_fd, STDOUT_FILENO);
		dup2(output_fd, STDERR_FILENO);
	}
	execvp(arguments[0], (char *const *) arguments);
	fprintf(stderr, "could not execute \"%s\": %m\n", arguments[0]);
	_exit(127);
}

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
ctl_program_feed(const char *const *arguments, const char *input, char **output)
{
	return run(arguments, 0, input, output);
}

pid_t
ctl_program_begin(const char *const *arguments, int output_fd)
{
	return begin(arguments, 0, DEVNULL, output_fd);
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
