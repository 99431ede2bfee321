/*-------------------------------------------------------------------------
 *
 * hook_process.c
 *		Runs a shell command below a supervisor, so that nothing of it outlives the hook runner.
 *
 * The exported functions run in the hook runner, run_supervisor() in its child, and run_command()
 * in the supervisor's child.  They take no locks.
 *
 * What must stay true:
 *	1. Signals stay blocked in the supervisor.  It fetches them one by one, so only SIGKILL can
 *	   kill it.
 *	2. The supervisor exits with status 0, and only after all of its descendants.
 *	3. The hook runner has no other children, and reaps every child.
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

/* The signals by which the supervisor is asked to terminate the command. */
#define SIGNAL_END_POLITELY		SIGTERM
#define SIGNAL_END_NOW			SIGUSR1 /* also sent when the runner dies */

/*
 * After SIGKILL, the supervisor repeats the signal, to catch processes that were forked meanwhile.
 * The interval doubles from the minimum to the maximum, because a process that survives so long
 * probably cannot be killed.
 */
#define KILL_AGAIN_MIN_NS		(50 * CLOCK_NS_PER_MS)
#define KILL_AGAIN_MAX_NS		(1 * CLOCK_NS_PER_S)

/* The supervisor's process name, by which the next hook runner finds it. */
#define SUPERVISOR_TITLE			"hook"
#define SUPERVISOR_NAME			CHILD_PROCESS_NAME(SUPERVISOR_TITLE)

StaticAssertDecl(sizeof(SUPERVISOR_NAME) <= PROCESS_NAME_SIZE,
				 "the kernel must not cut off the supervisor's name");

#define NEVER					UINT64_MAX

/* The exit status for a command that cannot be started, as a shell would report it. */
#define STATUS_NOT_STARTED		126

/* The exit status for a command whose supervisor was killed before it could report one. */
#define STATUS_KILLED			(128 + SIGKILL)

#define STATUS_UNKNOWN			(-1)

/* The command that the supervisor is to run. */
typedef struct HookWork
{
	const char *command;
	char	   *const *environment;
} HookWork;

pg_noreturn static void run_command(const HookWork *work, pid_t supervisor);

/* The hook runner's state of the current command. */
static pid_t supervisor_pid;	/* 0 if there is none, or it has exited */
static int	status_read_fd = -1;	/* socket from the supervisor */
static int	command_status;

/*
 * The supervisor and its child
 */

/*
 * Sends the command's exit status to the hook runner, the worker that has forked this process.  An
 * error is ignored, because it means that the hook runner has exited.
 */
static void
tell_status(int status_fd, int status)
{
	ssize_t		written;

	do
		written = write(status_fd, &status, sizeof(status));
	while (written < 0 && errno == EINTR);
}

/* Prints why the shell cannot be started, as output of the command, and exits. */
static void
fail_in_command(const char *what)
{
	dprintf(STDERR_FILENO, "could not %s: %s\n", what, strerror(errno));
	_exit(STATUS_NOT_STARTED);
}

/*
 * Prepares this process, and replaces it with the shell that runs the user's hook command.  Its
 * parent is the supervisor, which terminates the command when necessary.  The shell gets a process
 * group of its own, so that "kill 0" in a script does not signal the supervisor.
 */
static void
run_command(const HookWork *work, pid_t supervisor)
{
	char	   *arguments[] = {"sh", "-c", unconstify(char *, work->command), NULL};
	sigset_t	none;

	/*
	 * Die with the parent process, the supervisor.  If that is gone already,
	 * exit with status 0, because the postmaster may have adopted this
	 * process.
	 */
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
 * Sends a signal to all descendants of this process, which supervises the shell of a hook command.
 * If they cannot be listed, signals the shell's process group instead, but only while the shell is
 * not reaped (shell != 0), since the group's ID could be reused after that.  SIGTERM is followed by
 * SIGCONT, so that stopped processes can act on it.
 */
static void
signal_descendants(int signal_number, pid_t shell)
{
	if (!process_tree_signal(getpid(), signal_number) && shell != 0)
		(void) kill(-shell, signal_number);
	if (signal_number == SIGTERM)
		(void) process_tree_signal(getpid(), SIGCONT);
}

/* Converts a result of waitpid() to an exit status as a shell would report it. */
static int
shell_status(int status)
{
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

/*
 * Waits for one of the given blocked signals, and returns its number.  Returns 0 if the deadline
 * passes first, or the wait is interrupted.
 */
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

/*
 * The main loop of the process that supervises a hook command's shell.  It returns when no
 * descendant is left.  Reaps children, and sends the shell's exit status to the hook runner.  When
 * the shell exits, or on request, terminates the remaining descendants.
 */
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
			end_politely = true;	/* terminate the leftover processes */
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

/*
 * Main function of the process that supervises a hook command: forks the command's shell, and waits
 * until all its descendants are gone.
 */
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

	/*
	 * Give up the supervisor's ends of the output pipe, so that the worker
	 * that reads the command's output sees end of file once the command's
	 * processes have exited.
	 */
	(void) dup2(STDIN_FILENO, STDOUT_FILENO);
	(void) dup2(STDIN_FILENO, STDERR_FILENO);
	supervise(shell, status_fd);
}

/*
 * The hook runner
 */

/* Handles SIGCHLD by waking the hook runner. */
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

/*
 * Asks the process that supervises a hook command to terminate that command, and resumes the
 * supervisor in case it was stopped.
 */
static void
tell_supervisor(pid_t supervisor, HookEnd how)
{
	(void) kill(supervisor, how == HOOK_END_POLITELY ? SIGNAL_END_POLITELY :
				SIGNAL_END_NOW);
	(void) kill(supervisor, SIGCONT);
}

/*
 * Asks the process that supervises the current hook command to terminate it.  If the supervisor was
 * killed, there is nothing to do here, because hook_process_look() kills the processes that it has
 * left behind.
 */
void
hook_process_end(HookEnd how)
{
	if (supervisor_pid != 0)
		tell_supervisor(supervisor_pid, how);
}

/*
 * Sets command_status if the process that supervises the hook command has sent the exit status of
 * its shell.  Does not block.
 */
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

	/*
	 * Read the command's exit status after reaping, so that it is not missed
	 * if the supervising child has just sent it and exited.
	 */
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

	/*
	 * The child that supervised the command was killed.  Kill its
	 * descendants, which this process has adopted.
	 */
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
