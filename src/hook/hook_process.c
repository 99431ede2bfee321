/*-------------------------------------------------------------------------
 *
 * hook_process.c
 *		Runs a shell command below a supervisor, so that nothing of it outlives the hook runner.
 *
 * The public functions run in the hook runner, run_supervisor() in its child,
 * run_command() in the child of that.  No locks.
 *
 * What must stay true:
 *	1. signals stay blocked in the supervisor: it fetches them one by one, and but
 *	   for SIGKILL none ends it;
 *	2. the supervisor ends with status 0, and after all of its descendants;
 *	3. the hook runner has no other children, and waits for every one.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/hashfn.h"
#include "guc_values.h"
#include "hook/hook_process.h"
#include "internals/compat.h"
#include "libpq/pqsignal.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "storage/latch.h"
#include "utils/memutils.h"

/* What the supervisor is told by signals. */
#define SIGNAL_END_POLITELY		SIGTERM
#define SIGNAL_END_NOW			SIGUSR1 /* also by the runner's death */

/*
 * After SIGKILL, look again for what was forked meanwhile: at first after the
 * shorter time, then less and less often, as what still lives cannot be killed.
 */
#define KILL_AGAIN_MIN_NS		(50 * CLOCK_NS_PER_MS)
#define KILL_AGAIN_MAX_NS		(1 * CLOCK_NS_PER_S)

/* By this name the next hook runner finds a supervisor. */
#define SUPERVISOR_TITLE			"hook"
#define SUPERVISOR_NAME			CHILD_PROCESS_NAME(SUPERVISOR_TITLE)

StaticAssertDecl(sizeof(SUPERVISOR_NAME) <= PROCESS_NAME_SIZE,
				 "the kernel must not cut off the supervisor's name");

#define NEVER					UINT64_MAX

/* As a shell does for a command that cannot be started. */
#define STATUS_NOT_STARTED		126

/* And for one that was killed: then nobody has told its status. */
#define STATUS_KILLED			(128 + SIGKILL)

#define STATUS_UNKNOWN			(-1)

/* What the supervisor is to do. */
typedef struct HookWork
{
	const char *command;
	char	   *const *environment;
} HookWork;

pg_noreturn static void run_command(const HookWork *work, pid_t supervisor);

/* The hook runner's command. */
static pid_t supervisor_pid;	/* 0: none, or it has ended */
static int	status_read_fd = -1;	/* where the supervisor tells the status */
static int	command_status;

/*
 * The supervisor and its child
 */

/* The hook runner may have gone: then nobody wants to know. */
static void
tell_status(int status_fd, int status)
{
	ssize_t		written;

	do
		written = write(status_fd, &status, sizeof(status));
	while (written < 0 && errno == EINTR);
}

static void
fail_in_command(const char *what)
{
	dprintf(STDERR_FILENO, "could not %s: %s\n", what, strerror(errno));
	_exit(STATUS_NOT_STARTED);
}

/*
 * The shell's life before it is one.  Its process group is not the supervisor's,
 * so that "kill 0" in a script does not mean that one.
 */
static void
run_command(const HookWork *work, pid_t supervisor)
{
	char	   *arguments[] = {"sh", "-c", unconstify(char *, work->command), NULL};
	sigset_t	none;

	/* Without the supervisor this may be the postmaster's child. */
	if (!child_process_ends_with(supervisor, SIGKILL))
		_exit(0);
	if (setpgid(0, 0) < 0)
		fail_in_command("make a process group");
	if (chdir(DataDir) < 0)
		fail_in_command("change to the data directory");

	for (int i = 1; i < NSIG; i++)
		(void) signal(i, SIG_DFL);
	sigemptyset(&none);
	(void) sigprocmask(SIG_SETMASK, &none, NULL);
	execve("/bin/sh", arguments, work->environment);
	fail_in_command("execute \"/bin/sh\"");
	_exit(STATUS_NOT_STARTED);
}

/*
 * To all descendants; or, if they cannot be found, to the shell's process
 * group, as long as the shell, not yet waited for, keeps the group's id.
 */
static void
signal_descendants(int signal_number, pid_t shell)
{
	if (!process_tree_signal(getpid(), signal_number) && shell != 0)
		(void) kill(-shell, signal_number);
	if (signal_number == SIGTERM)
		(void) process_tree_signal(getpid(), SIGCONT);
}

static int
shell_status(int status)
{
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

/* Wait for one of these signals; 0: the time is over. */
static int
fetch_signal(const sigset_t *signals, uint64 deadline_ns)
{
	uint64		now_ns = clock_now_ns();
	uint64		wait_ns = deadline_ns > now_ns ? deadline_ns - now_ns : 0;
	struct timespec timeout;
	int			result;

	if (deadline_ns == NEVER)
		result = sigwaitinfo(signals, NULL);
	else
	{
		timeout.tv_sec = (time_t) (wait_ns / CLOCK_NS_PER_S);
		timeout.tv_nsec = (long) (wait_ns % CLOCK_NS_PER_S);
		result = sigtimedwait(signals, NULL, &timeout);
	}
	return result < 0 ? 0 : result;
}

/* Until no descendant is left.  Tells the status of the shell when that ends. */
static void
supervise(pid_t shell, int status_fd)
{
	sigset_t	signals;
	bool		is_ending = false;
	uint64		kill_at_ns = NEVER;
	uint64		kill_again_ns = KILL_AGAIN_MIN_NS;

	sigemptyset(&signals);
	sigaddset(&signals, SIGCHLD);
	sigaddset(&signals, SIGNAL_END_POLITELY);
	sigaddset(&signals, SIGNAL_END_NOW);

	for (;;)
	{
		bool		end_politely = false;
		int			status;
		pid_t		ended;

		while ((ended = waitpid(-1, &status, WNOHANG)) > 0)
		{
			if (ended != shell)
				continue;
			tell_status(status_fd, shell_status(status));
			shell = 0;
			end_politely = true;	/* processes that are left */
		}
		if (ended < 0)
			return;

		if (!end_politely)
		{
			switch (fetch_signal(&signals, kill_at_ns))
			{
				case SIGNAL_END_POLITELY:
					end_politely = true;
					break;
				case SIGNAL_END_NOW:
					is_ending = true;
					kill_at_ns = 0;
					kill_again_ns = KILL_AGAIN_MIN_NS;
					break;
			}
		}
		if (end_politely && !is_ending)
		{
			is_ending = true;
			kill_at_ns = clock_now_ns() + HOOK_GRACE_NS;
			signal_descendants(SIGTERM, shell);
		}
		if (clock_now_ns() >= kill_at_ns)
		{
			signal_descendants(SIGKILL, shell);
			kill_at_ns = clock_now_ns() + kill_again_ns;
			kill_again_ns = Min(2 * kill_again_ns, KILL_AGAIN_MAX_NS);
		}
	}
}

/* The supervisor's whole life. */
static void
run_supervisor(int status_fd, const void *work)
{
	pid_t		shell;

	(void) prctl(PR_SET_CHILD_SUBREAPER, 1);

	shell = fork();
	if (shell == 0)
		run_command(work, MyProcPid);
	if (shell < 0)
	{
		dprintf(STDERR_FILENO, "could not fork a shell: %s\n", strerror(errno));
		tell_status(status_fd, STATUS_NOT_STARTED);
		return;
	}

	/* The pipe is at its end when the command's processes are. */
	(void) dup2(STDIN_FILENO, STDOUT_FILENO);
	(void) dup2(STDIN_FILENO, STDERR_FILENO);
	supervise(shell, status_fd);
}

/*
 * The hook runner
 */

/* SIGCHLD */
static void
handle_child_end(SIGNAL_ARGS)
{
	int			saved_errno = errno;

	SetLatch(MyLatch);
	errno = saved_errno;
}

void
hook_process_prepare(void)
{
	pqsignal(SIGCHLD, handle_child_end);
	(void) prctl(PR_SET_CHILD_SUBREAPER, 1);
}

bool
hook_process_start(const char *command, char *const *environment,
				   int *output_fd)
{
	const HookWork work = {command, environment};
	ChildPlan	plan = {
		.title = SUPERVISOR_TITLE,.end = CHILD_FETCHES_SIGNALS,
		.run = run_supervisor,.argument = &work
	};
	pid_t		supervisor;
	int			output[2];
	int			start_errno;

	if (pipe2(output, O_CLOEXEC) < 0)
		return false;
	plan.output_fd = output[1];
	supervisor = child_process_start(&plan, &status_read_fd);
	start_errno = errno;
	close(output[1]);
	if (supervisor < 0)
	{
		close(output[0]);
		errno = start_errno;
		return false;
	}
	(void) fcntl(output[0], F_SETFL, O_NONBLOCK);
	*output_fd = output[0];
	supervisor_pid = supervisor;
	command_status = STATUS_UNKNOWN;
	return true;
}

static void
tell_supervisor(pid_t supervisor, HookEnd how)
{
	(void) kill(supervisor, how == HOOK_END_POLITELY ? SIGNAL_END_POLITELY :
				SIGNAL_END_NOW);
	(void) kill(supervisor, SIGCONT);
}

/* What a killed supervisor has left behind, hook_process_look() kills. */
void
hook_process_end(HookEnd how)
{
	if (supervisor_pid != 0)
		tell_supervisor(supervisor_pid, how);
}

/* Has the supervisor told the status? */
static void
read_status(void)
{
	int			told;
	ssize_t		length;

	if (command_status != STATUS_UNKNOWN)
		return;
	do
		length = recv(status_read_fd, &told, sizeof(told), MSG_DONTWAIT);
	while (length < 0 && errno == EINTR);
	if (length == sizeof(told))
		command_status = told;
}

HookPhase
hook_process_look(int *status)
{
	pid_t		ended;

	while ((ended = waitpid(-1, NULL, WNOHANG)) > 0)
	{
		if (ended == supervisor_pid)
			supervisor_pid = 0;
	}

	/* After that, as the supervisor tells it before it ends. */
	read_status();
	if (ended < 0)
	{
		close(status_read_fd);
		status_read_fd = -1;
		*status = command_status != STATUS_UNKNOWN ? command_status :
			STATUS_KILLED;
		return HOOK_OVER;
	}
	if (supervisor_pid != 0)
		return command_status == STATUS_UNKNOWN ? HOOK_AT_WORK : HOOK_ENDING;

	/* It was killed, and this process has adopted its descendants. */
	(void) process_tree_signal(getpid(), SIGKILL);
	return HOOK_ENDING;
}

bool
hook_process_survivor(ProcessSurvivor *survivor)
{
	return process_tree_survivor(supervisor_pid != 0 ? supervisor_pid : getpid(),
								 survivor);
}

bool
hook_process_former(ProcessSurvivor *survivor)
{
	pid_t		supervisor = process_tree_find(SUPERVISOR_NAME, DataDir);

	if (supervisor == 0)
		return false;
	tell_supervisor(supervisor, HOOK_END_NOW);
	if (!process_tree_survivor(supervisor, survivor))
	{
		survivor->pid = supervisor;
		strlcpy(survivor->name, SUPERVISOR_NAME, PROCESS_NAME_SIZE);
		survivor->hold = PROCESS_FREE;
	}
	return true;
}

/* ----------
 * The descendants of a process, as /proc shows them
 *
 * Runs in the hook runner and in its child, the hook's supervisor, which has
 * nothing of the server's: so this uses the C library alone.  No locks.
 *
 * A process may end, and its id be given to another one, between the look and
 * the signal.  For a child of the caller that cannot happen, as its id stays
 * its own until the caller has waited for it; for others it takes as many
 * forks as there are process ids, in a few microseconds.
 * ----------
 */

typedef struct Process
{
	pid_t		pid;
	pid_t		parent;			/* 0: it has gone, or is the system's */
	char		name[PROCESS_NAME_SIZE];
	char		state;			/* 'R', 'S', 'D', 'Z' ..., as ps shows it */
	bool		is_descendant;
} Process;

/* What users may call their processes is no text for a log. */
static void
copy_name(char *name, const char *begin, const char *end)
{
	int			length = (int) Min(end - begin, PROCESS_NAME_SIZE - 1);

	for (int i = 0; i < length; i++)
		name[i] = (begin[i] >= ' ' && begin[i] < 0x7f) ? begin[i] : '?';
	name[length] = '\0';
}

static void
read_process(const char *pid_text, Process *process)
{
	char		path[64];
	char		stat[512];
	const char *begin;
	const char *end;
	ssize_t		length;
	int			fd;

	memset(process, 0, sizeof(*process));
	process->pid = (pid_t) strtol(pid_text, NULL, 10);
	snprintf(path, sizeof(path), "/proc/%s/stat", pid_text);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return;
	length = read(fd, stat, sizeof(stat) - 1);
	close(fd);
	if (length <= 0)
		return;
	stat[length] = '\0';

	/* "pid (name) state parent ..."; the name may hold anything. */
	begin = strchr(stat, '(');
	end = strrchr(stat, ')');
	if (begin == NULL || end == NULL || strlen(end) < 5)
		return;
	copy_name(process->name, begin + 1, end);
	process->state = end[2];
	process->parent = (pid_t) strtol(end + 4, NULL, 10);
}

/* All processes, malloc'd; NULL: they cannot be listed. */
static Process *
list_processes(int *count)
{
	DIR		   *directory = opendir("/proc");
	Process    *processes = NULL;
	int			room = 0;
	struct dirent *entry;

	*count = 0;
	if (directory == NULL)
		return NULL;
	/* cppcheck-suppress readdirCalled; there is one thread */
	while ((entry = readdir(directory)) != NULL)
	{
		if (entry->d_name[0] < '1' || entry->d_name[0] > '9')
			continue;
		if (*count == room)
		{
			Process    *larger;

			room = room * 2 + 256;
			larger = realloc(processes, room * sizeof(Process));
			if (larger == NULL)
			{
				free(processes);
				closedir(directory);
				return NULL;
			}
			processes = larger;
		}
		read_process(entry->d_name, &processes[*count]);
		(*count)++;
	}
	closedir(directory);
	return processes;
}

static bool
is_below(const Process *processes, int count, pid_t parent, pid_t root)
{
	if (parent == root)
		return true;
	for (int i = 0; i < count; i++)
	{
		if (processes[i].pid == parent)
			return processes[i].is_descendant;
	}
	return false;
}

/* The same, with the descendants of "root" marked. */
static Process *
list_descendants(pid_t root, int *count)
{
	Process    *processes = list_processes(count);
	bool		is_any_new = (processes != NULL);

	/* A child may be listed before its parent: until nothing is new. */
	while (is_any_new)
	{
		is_any_new = false;
		for (int i = 0; i < *count; i++)
		{
			if (processes[i].is_descendant || processes[i].pid == root ||
				!is_below(processes, *count, processes[i].parent, root))
				continue;
			processes[i].is_descendant = true;
			is_any_new = true;
		}
	}
	return processes;
}

bool
process_tree_signal(pid_t root, int signal_number)
{
	int			count;
	Process    *processes = list_descendants(root, &count);

	if (processes == NULL)
		return false;
	for (int i = 0; i < count; i++)
	{
		if (processes[i].is_descendant)
			(void) kill(processes[i].pid, signal_number);
	}
	free(processes);
	return true;
}

/* A zombie has ended, and waits for its parent only. */
static bool
is_alive(const Process *process)
{
	return process->state != '\0' && strchr("ZX", process->state) == NULL;
}

static ProcessHold
hold_of(const Process *process)
{
	if (kill(process->pid, 0) < 0 && errno == EPERM)
		return PROCESS_NOT_OURS;
	return process->state == 'D' ? PROCESS_WAITS_FOR_DEVICE : PROCESS_FREE;
}

bool
process_tree_survivor(pid_t root, ProcessSurvivor *survivor)
{
	int			count;
	Process    *processes = list_descendants(root, &count);

	survivor->pid = 0;
	for (int i = 0; i < count; i++)
	{
		ProcessHold hold;

		if (!processes[i].is_descendant || !is_alive(&processes[i]))
			continue;
		hold = hold_of(&processes[i]);
		if (survivor->pid != 0 && hold <= survivor->hold)
			continue;
		survivor->pid = processes[i].pid;
		survivor->hold = hold;
		strlcpy(survivor->name, processes[i].name, PROCESS_NAME_SIZE);
	}
	free(processes);
	return survivor->pid != 0;
}

/* The kernel tells that of this user's processes only. */
static bool
works_in(pid_t pid, const struct stat *directory)
{
	char		path[64];
	struct stat its;

	snprintf(path, sizeof(path), "/proc/%d/cwd", (int) pid);
	return stat(path, &its) == 0 && its.st_dev == directory->st_dev &&
		its.st_ino == directory->st_ino;
}

pid_t
process_tree_find(const char *name, const char *directory)
{
	struct stat wanted;
	int			count;
	Process    *processes;
	pid_t		found = 0;

	if (stat(directory, &wanted) < 0)
		return 0;
	processes = list_processes(&count);
	for (int i = 0; i < count && found == 0; i++)
	{
		if (is_alive(&processes[i]) && strcmp(processes[i].name, name) == 0 &&
			works_in(processes[i].pid, &wanted))
			found = processes[i].pid;
	}
	free(processes);
	return found;
}

/* ----------
 * The hook's output, line by line into the server log
 *
 * Runs in the hook runner only.  No locks.  The log is the server's, which
 * also elections wait for: so little is written to it, whatever a hook says.
 * ----------
 */

/* Taken from the pipe at a time. */
#define READ_BYTES		(64 * 1024)

void
hook_output_begin(HookOutput *output, uint64 sequence,
				  bool is_repetition)
{
	output->sequence = sequence;
	output->length = 0;
	output->logged_lines = 0;
	output->logged_bytes = 0;
	output->dropped_bytes = 0;
	output->digest_before = output->is_repetition ? output->digest : 0;
	output->digest = 0;
	output->is_repetition = is_repetition;
	output->is_held = is_repetition;
	if (!is_repetition)
		return;
	if (output->held_lines.data == NULL)
	{
		MemoryContext old_context = MemoryContextSwitchTo(TopMemoryContext);

		initStringInfo(&output->held_lines);
		MemoryContextSwitchTo(old_context);
	}
	resetStringInfo(&output->held_lines);
}

/*
 * Replace what would garble a log: control characters, and bytes that are not
 * UTF-8.
 */
static void
make_printable(char *text, int length)
{
	int			i = 0;

	while (i < length)
	{
		unsigned char *c = (unsigned char *) text + i;
		int			width = pg_utf_mblen(c);

		if ((*c >= ' ' && *c < 0x7f) || *c == '\t')
			i++;
		else if (*c >= 0x80 && width > 1 && width <= length - i &&
				 pg_utf8_islegal(c, width))
			i += width;
		else
		{
			*c = '?';
			i++;
		}
	}
}

static void
write_line(const HookOutput *output, const char *line, int length)
{
	ereport(LOG,
			(errmsg("pg_leader hook " UINT64_FORMAT ": %.*s", output->sequence,
					length, line)));
}

static void
log_line(HookOutput *output, int length)
{
	output->digest =
		hash_bytes_extended((const unsigned char *) output->line, length,
							output->digest + 1);
	if (output->logged_lines >= HOOK_LOGGED_LINES ||
		output->logged_bytes + length > HOOK_LOGGED_BYTES)
	{
		output->dropped_bytes += length;
		return;
	}
	output->logged_lines++;
	output->logged_bytes += length;

	make_printable(output->line, length);
	if (output->is_held)
	{
		appendBinaryStringInfo(&output->held_lines, output->line, length);
		appendStringInfoChar(&output->held_lines, '\n');
	}
	else
		write_line(output, output->line, length);
}

void
hook_output_release(HookOutput *output)
{
	const char *line = output->held_lines.data;

	if (!output->is_held)
		return;
	output->is_held = false;
	while (*line != '\0')
	{
		int			length = (int) strcspn(line, "\n");

		write_line(output, line, length);
		line += length + 1;
	}
}

/* The line is longer than there is room: log what is there of it. */
static void
log_full_line(HookOutput *output)
{
	int			length = output->length;
	int			rest;

	/* Not in the middle of a character, if it is one. */
	while (length > HOOK_LINE_MAX - 4 &&
		   ((unsigned char) output->line[length - 1] & 0xc0) == 0x80)
		length--;
	if (length < output->length && length > 0 &&
		(unsigned char) output->line[length - 1] >= 0xc0)
		length--;
	else
		length = output->length;

	log_line(output, length);
	rest = output->length - length;
	memmove(output->line, output->line + length, rest);
	output->length = rest;
}

static void
take_bytes(HookOutput *output, const char *bytes, int count)
{
	for (int i = 0; i < count; i++)
	{
		if (bytes[i] == '\n')
		{
			log_line(output, output->length);
			output->length = 0;
			continue;
		}
		if (output->length == HOOK_LINE_MAX)
			log_full_line(output);
		output->line[output->length++] = bytes[i];
	}
}

HookOutputResult
hook_output_read(HookOutput *output, int fd)
{
	static char bytes[READ_BYTES];
	ssize_t		count;

	do
		count = read(fd, bytes, sizeof(bytes));
	while (count < 0 && errno == EINTR);

	if (count < 0 && (errno == EAGAIN || errno == EWOULDBLOCK))
		return HOOK_OUTPUT_NONE;
	if (count <= 0)
		return HOOK_OUTPUT_END;
	take_bytes(output, bytes, (int) count);
	return HOOK_OUTPUT_SOME;
}

void
hook_output_finish(HookOutput *output)
{
	if (output->length > 0)
		log_line(output, output->length);
	output->length = 0;
	if (output->digest != output->digest_before)
		hook_output_release(output);
	if (output->dropped_bytes > 0 && !output->is_held)
		ereport(LOG,
				(errmsg("pg_leader hook " UINT64_FORMAT " wrote " UINT64_FORMAT " more bytes",
						output->sequence, output->dropped_bytes),
				 errdetail("At most %d lines and %d bytes of each run are logged.",
						   HOOK_LOGGED_LINES, HOOK_LOGGED_BYTES)));
}
