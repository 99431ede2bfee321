/*-------------------------------------------------------------------------
 *
 * program.c
 *		Runs other programs, without a shell.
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

#include "common/string.h"
#include "bin/node/program.h"
#include "bin/output/steps.h"
#include "pqexpbuffer.h"

static bool has_root = false;

void
ctl_program_become(uid_t user)
{
	const struct passwd *entry;

	if (geteuid() != 0)
		return;
	entry = getpwuid(user);
	if (!entry)
		pg_fatal("there is no user with ID %ld", (long) user);
	setenv("HOME", entry->pw_dir, 1);
	setenv("USER", entry->pw_name, 1);
	setenv("LOGNAME", entry->pw_name, 1);

	/* exec() does not pass the saved user ID on. */
	if (initgroups(entry->pw_name, entry->pw_gid) != 0 || setgid(entry->pw_gid) != 0 ||
		setresuid(user, user, 0) != 0)
		pg_fatal("could not become user \"%s\": %m", getenv("USER"));
	has_root = true;
}

bool
ctl_program_has_root(void)
{
	return has_root;
}

static void
execute(const char *const *arguments, int flags, const char *input, int output_fd)
{
	/*
	 * A server would inherit these, and use them for its replication
	 * connections.
	 */
	static const char *const unwanted[] = {"PGPASSWORD", "PGUSER", "PGDATABASE", "PGAPPNAME"};

	for (size_t i = 0; i < lengthof(unwanted); i++)
		unsetenv(unwanted[i]);
	if ((flags & PROGRAM_C_LOCALE) != 0)
		setenv("LC_ALL", "C", 1);
	if (!freopen(input, "r", stdin))
		_exit(127);
	if (output_fd >= 0)
	{
		dup2(output_fd, STDOUT_FILENO);
		dup2(output_fd, STDERR_FILENO);
	}
	if ((flags & PROGRAM_AS_ROOT) == 0 || !has_root || setresuid(0, 0, 0) == 0)
	{
		(void) prctl(PR_SET_PDEATHSIG, SIGKILL);
		execvp(arguments[0], (char *const *) arguments);
	}
	fprintf(stderr, "could not execute \"%s\": %m\n", arguments[0]);
	_exit(127);
}

static bool
run(const char *const *arguments, int flags, const char *input, char **output)
{
	int			ends[2] = {-1, -1};
	int			status;
	pid_t		child;

	fflush(NULL);
	if (output && pipe2(ends, O_CLOEXEC) != 0)
		pg_fatal("could not create pipe: %m");
	child = fork();
	if (child < 0)
		pg_fatal("could not fork: %m");
	if (child == 0)
		execute(arguments, flags, input, ends[1]);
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
