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
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/command.h"
#include "internals/compat.h"
#include "miscadmin.h"
#include "process/program.h"

#define LINE_MAX_LENGTH		1024
#define LOOK_INTERVAL_MS	1000
#define VERSION_TIMEOUT_S	60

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
 * The supervisor
 * ----------
 */

/*
 * Writes the process ID to standard output.  It runs in the program's process, just before exec, so
 * the ID precedes the program's output.
 */
static void
send_process_id(void)
{
	pid_t		self = getpid();

	if (write(STDOUT_FILENO, &self, sizeof(self)) != sizeof(self))
		_exit(1);
}

/*
 * The main function of the supervisor, the child that runs the program and ends it if the caller
 * closes the socket.  The socket also carries the program's output.  All signals stay blocked in the
 * supervisor.  It exits with status 0 if the program has succeeded, and otherwise with 1.
 */
static void
supervise(const Program *program, int socket)
{
	const char **arguments = palloc0((list_length(program->arguments) + 1) * sizeof(char *));
	const Command command = {.arguments = arguments,.prepare = send_process_id};

	for (int i = 0; i < list_length(program->arguments); i++)
		arguments[i] = list_nth(program->arguments, i);
	(void) dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
	(void) dup2(socket, STDOUT_FILENO);
	(void) dup2(socket, STDERR_FILENO);

	/*
	 * The caller parses the program's output, so that must be neither
	 * translated nor colored.
	 */
	(void) setenv("LC_ALL", "C", 1);
	(void) unsetenv("PG_COLOR");
	for (const char *const *variable = program->environment; variable != NULL && *variable != NULL; variable++)
		(void) putenv(pstrdup(*variable));
	_exit(command_supervise(&command, socket) ? 0 : 1);
}

/* ----------
 * The caller
 * ----------
 */

/*
 * Returns whether a process is running or waiting for a local disk, according to /proc.  Output alone
 * would not show that a program works, since a long fsync prints nothing.
 */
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

/* Returns whether a child has exited, without reaping it. */
static bool
has_exited(pid_t child)
{
	siginfo_t	info = {0};

	return waitid(P_PID, child, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0;
}

/*
 * Reads the program's output from the socket until its end, and passes each line to take_line().  The
 * output is preceded by the program's process ID.  If the program is idle for its timeout, or
 * goes_on() says so, the socket is shut down, upon which the supervisor ends the program.
 */
static void
read_output(Program *program, int fd, pid_t supervisor)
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
		if ((ready == 0 || length == 0) && program->goes_on != NULL && !program->goes_on(program))
			(void) shutdown(fd, SHUT_WR);
		idle_s = ready > 0 || is_working(pid) ? 0 : idle_s + 1;
		if (idle_s > 0 && program->timeout_s > 0 && idle_s % program->timeout_s == 0 &&
			(program->extends_timeout == NULL || !program->extends_timeout(program, idle_s)))
		{
			program->has_timed_out = true;
			(void) shutdown(fd, SHUT_WR);
		}

		/*
		 * If the supervisor was killed, the program's processes remain and
		 * hold the socket open, so kill them.
		 */
		if (ready == 0 && pid > 0 && has_exited(supervisor))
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
	int			fds[2];
	pid_t		supervisor = -1;
	int			status = -1;
	sigset_t	all;
	sigset_t	usual;

	/*
	 * Block all signals across the fork, so that the supervisor and the
	 * program never run the caller's handlers.
	 */
	sigfillset(&all);
	(void) sigprocmask(SIG_SETMASK, &all, &usual);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0 || (supervisor = fork()) < 0)
		ereport(FATAL,
				(errmsg("could not start \"%s\": %m", program->name)));
	if (supervisor == 0)
	{
		close(fds[0]);
		supervise(program, fds[1]);
	}
	(void) sigprocmask(SIG_SETMASK, &usual, NULL);
	close(fds[1]);
	read_output(program, fds[0], supervisor);
	close(fds[0]);
	while (waitpid(supervisor, &status, 0) < 0 && errno == EINTR)
		;
	return status == 0;
}

/* Stores the major version from a line of "program -V" in the long that program->context points to. */
static void
take_version(Program *program, const char *line)
{
	static const char before[] = " (PostgreSQL) ";
	const char *place = strstr(line, before);

	if (place != NULL)
		*(long *) program->context = strtol(place + strlen(before), NULL, 10);
}

/*
 * Runs the program with -V, and returns NULL if it has this server's major version, or else a clause
 * that says what is wrong.  find_other_exec() would not do: it demands the same minor version, and
 * that differs between an update of the package and the server's restart.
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
	if (major != COMPAT_MAJOR_VERSION)
		return psprintf("program \"%s\" is of PostgreSQL %ld", (char *) linitial(program.arguments), major);
	return NULL;
}
