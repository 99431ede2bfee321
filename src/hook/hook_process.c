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

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "guc_values.h"
#include "hook/hook_process.h"
#include "internals/compat.h"
#include "libpq/pqsignal.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "storage/latch.h"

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
