/*-------------------------------------------------------------------------
 *
 * program.c
 *		Runs one of PostgreSQL's own programs, and ends it if it hangs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "process/program.h"
#include "miscadmin.h"

#define LINE_MAX_LENGTH		1024
#define LOOK_INTERVAL_MS	1000
#define VERSION_TIMEOUT_S	60

/* Tells the guard to end the program. */
#define END_SIGNAL			SIGUSR2

void
program_begin(Program *program, const char *name)
{
	char		directory[MAXPGPATH];

	memset(program, 0, sizeof(*program));
	program->name = name;
	strlcpy(directory, my_exec_path, sizeof(directory));
	get_parent_directory(directory);
	program_add(program, psprintf("%s/%s", directory, name));
}

void
program_add(Program *program, const char *argument)
{
	program->arguments = lappend(program->arguments, pstrdup(argument));
}

/* ----------
 * The children
 * ----------
 */

static void
become_program(const Program *program, int output, pid_t parent)
{
	char	  **arguments = palloc0((list_length(program->arguments) + 1) * sizeof(char *));
	sigset_t	none;
	int			input = open("/dev/null", O_RDONLY);
	pid_t		self = getpid();

	/* It must not go on with the data when nobody keeps others out. */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent ||
		write(output, &self, sizeof(self)) != sizeof(self))
		_exit(1);
	(void) dup2(input, STDIN_FILENO);
	(void) dup2(output, STDOUT_FILENO);
	(void) dup2(output, STDERR_FILENO);

	/* Its output is parsed. */
	(void) setenv("LC_ALL", "C", 1);
	(void) unsetenv("PG_COLOR");
	if (program->password != NULL)
		(void) setenv("PGPASSWORD", program->password, 1);
	for (int i = 0; i < list_length(program->arguments); i++)
		arguments[i] = list_nth(program->arguments, i);
	for (int i = 1; i < NSIG; i++)
		(void) signal(i, SIG_DFL);
	sigemptyset(&none);
	(void) sigprocmask(SIG_SETMASK, &none, NULL);
	(void) execv(arguments[0], arguments);
	fprintf(stderr, "could not execute \"%s\": %s\n", arguments[0], strerror(errno));
	_exit(1);
}

/*
 * pg_basebackup forks a process that would stream WAL for ever if only its parent were
 * killed.  So this process stands between the caller and the program, and kills the
 * program's process group when either has ended.  It reaps these processes, as a
 * postmaster with process ID 1 would take their end for a crash.
 *
 * All signals are blocked as it begins.
 */
static void
guard_program(const Program *program, int output, pid_t parent)
{
	pid_t		self = getpid();
	pid_t		child;
	sigset_t	signals;
	int			status = -1;

	sigfillset(&signals);
	(void) prctl(PR_SET_CHILD_SUBREAPER, 1);
	if (prctl(PR_SET_PDEATHSIG, SIGHUP) != 0 || (child = fork()) < 0)
		_exit(1);

	/* Both set the group, as either may run first. */
	(void) setpgid(child, child);
	if (child == 0)
		become_program(program, output, self);
	while (getppid() == parent && waitpid(child, &status, WNOHANG) == 0 &&
		   sigwaitinfo(&signals, NULL) != END_SIGNAL)
		;
	(void) kill(-child, SIGKILL);
	while (waitpid(-child, NULL, 0) > 0)
		;
	_exit(status == 0 ? 0 : 1);
}

/* ----------
 * The caller
 * ----------
 */

/* Does it compute, or wait for a local disk?  A long fsync prints nothing. */
static bool
is_working(pid_t pid)
{
	char		text[128];
	const char *name_end;
	int			fd;
	ssize_t		length;

	snprintf(text, sizeof(text), "/proc/%d/stat", (int) pid);
	fd = open(text, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	length = read(fd, text, sizeof(text) - 1);
	close(fd);
	text[Max(length, 0)] = '\0';
	name_end = strrchr(text, ')');
	return name_end != NULL && (strncmp(name_end, ") R", 3) == 0 || strncmp(name_end, ") D", 3) == 0);
}

static bool
has_exited(pid_t child)
{
	siginfo_t	info = {0};

	return waitid(P_PID, child, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0;
}

/* Until the guard has ended.  The program's process ID comes first. */
static void
read_output(Program *program, int fd, pid_t guard)
{
	char		line[LINE_MAX_LENGTH];
	int			length = 0;
	int			idle_s = 0;
	bool		is_open = true;
	pid_t		pid = 0;

	while (read(fd, &pid, sizeof(pid)) < 0 && errno == EINTR)
		;
	while (is_open)
	{
		struct pollfd output = {.fd = fd,.events = POLLIN};
		int			ready = poll(&output, 1, LOOK_INTERVAL_MS);
		char		next = '\n';

		if (ready < 0)
			continue;
		idle_s = ready > 0 || is_working(pid) ? 0 : idle_s + 1;
		if (idle_s > 0 && idle_s == program->timeout_s)
		{
			program->has_timed_out = true;
			(void) kill(guard, END_SIGNAL);
		}

		/* A guard that was killed leaves processes that hold the pipe open. */
		if (ready == 0 && pid > 0 && has_exited(guard))
			(void) kill(-pid, SIGKILL);
		if (ready == 0)
			continue;
		is_open = read(fd, &next, 1) == 1;
		if (next != '\n' && next != '\r')
		{
			if (length < sizeof(line) - 1)
				line[length++] = next;
		}
		else if (length > 0)
		{
			line[length] = '\0';
			length = 0;
			program->take_line(program, line);
		}
	}
}

bool
program_run(Program *program)
{
	pid_t		self = getpid();
	int			fds[2];
	pid_t		guard = -1;
	int			status = -1;
	sigset_t	all;
	sigset_t	usual;

	/* The children must not run the caller's handlers. */
	sigfillset(&all);
	(void) sigprocmask(SIG_SETMASK, &all, &usual);
	if (pipe2(fds, O_CLOEXEC) != 0 || (guard = fork()) < 0)
		ereport(FATAL,
				(errmsg("could not start \"%s\": %m", program->name)));
	if (guard == 0)
		guard_program(program, fds[1], self);
	(void) sigprocmask(SIG_SETMASK, &usual, NULL);
	close(fds[1]);
	read_output(program, fds[0], guard);
	close(fds[0]);
	while (waitpid(guard, &status, 0) < 0 && errno == EINTR)
		;
	return status == 0;
}

static void
take_version(Program *program, const char *line)
{
	static const char before[] = " (PostgreSQL) ";
	const char *place = strstr(line, before);

	if (place != NULL)
		*(long *) program->context = strtol(place + strlen(before), NULL, 10);
}

/*
 * find_other_exec() demands the same minor version, which a server does not have between
 * an update of its package and its restart.
 */
char *
program_check(const char *name)
{
	Program		program;
	long		major = 0;

	program_begin(&program, name);
	program_add(&program, "-V");
	program.timeout_s = VERSION_TIMEOUT_S;
	program.take_line = take_version;
	program.context = &major;
	if (!program_run(&program) || major == 0)
		return psprintf("program \"%s\" is missing or does not run", (char *) linitial(program.arguments));
	if (major != PG_VERSION_NUM / 10000)
		return psprintf("program \"%s\" is of PostgreSQL %ld", (char *) linitial(program.arguments), major);
	return NULL;
}
