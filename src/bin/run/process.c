/*-------------------------------------------------------------------------
 *
 * process.c
 *		"run" as the parent of a container's processes: signals, children and orphans.
 *
 * A postmaster takes the failure of any child for the crash of a backend, and
 * process 1 adopts every process of the container that loses its parent.  So
 * the server must not be process 1, and is a child of "run", which behaves the
 * same whether it has ID 1 or not.  "run" reaps orphans, passes signals on,
 * and ends in the same way as the server has ended.  A restart in place, a
 * rejoin and a clone all happen within the postmaster's process, so "run" does
 * not notice them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/lib/clock.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/program.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/say.h"
#include "bin/process/child.h"
#include "bin/run/run.h"
#include "bin/server/container.h"
#include "bin/server/installation.h"
#include "bin/server/trial.h"

/*
 * How long the remaining children may run before they are killed.  A logging
 * collector outlives its postmaster, and needs this time to write the last
 * lines.
 */
#define GRACE_US		1000000
#define KILL_LIMIT_US	5000000
#define LOOK_US			5000

/* The pause before a server that has ended by itself during an upgrade is started again. */
#define RESTART_US		1000000

/*
 * The process ID of "run" itself.  Forked children inherit its atexit()
 * handler, which must do nothing in them.
 */
static pid_t reaper = 0;

/* ----------
 * What is left in the end
 * ----------
 */

/* Reaps all children that have exited, and returns whether any child is still running. */
static bool
has_children(void)
{
	pid_t		ended;

	while ((ended = waitpid(-1, NULL, WNOHANG)) > 0)
		;
	return ended == 0;
}

/*
 * Sends SIGKILL to all children. /proc only supplies the candidates, and
 * waitpid() decides which of them are our children, since /proc may belong to
 * another PID namespace.
 */
static void
kill_children(void)
{
	for (char **name = ctl_directory_list("/proc"); *name; name++)
	{
		pid_t		process = (pid_t) strtol(*name, NULL, 10);

		if (process > 0 && waitpid(process, NULL, WNOHANG) == 0)
			(void) kill(process, SIGKILL);
	}
}

/*
 * Ends all remaining descendants when the main process of the container's
 * command "run" exits: they get GRACE_US to finish, and are then killed.  The
 * kernel does this only for process 1, and a survivor would keep holding the
 * lock on the data volume.
 */
static void
end_descendants(void)
{
	int64		began_us = ctl_clock_now_us();

	if (getpid() != reaper)
		return;
	ctl_child_end_all();
	while (has_children() && ctl_clock_now_us() < began_us + KILL_LIMIT_US)
	{
		if (ctl_clock_now_us() >= began_us + GRACE_US)
			kill_children();
		ctl_clock_pause(LOOK_US);
	}
}

/* ----------
 * Signals and children
 * ----------
 */

/*
 * Blocks the signals that a postmaster handles or ignores, and opens a
 * signalfd for them.  They have to be blocked in any case, because process 1
 * receives no signal that it neither blocks nor handles.
 */
void
ctl_run_process_begin(Run *run)
{
	static const int numbers[] = {SIGALRM, SIGCHLD, SIGHUP, SIGINT, SIGPIPE, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2};
	sigset_t	signals;

	sigemptyset(&signals);
	for (size_t i = 0; i < lengthof(numbers); i++)
		sigaddset(&signals, numbers[i]);
	(void) signal(SIGCHLD, SIG_DFL);
	(void) sigprocmask(SIG_BLOCK, &signals, NULL);
	if ((run->signals = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK)) < 0)
		pg_fatal("could not wait for signals: %m");
	(void) prctl(PR_SET_CHILD_SUBREAPER, 1);
	reaper = getpid();
	atexit(end_descendants);
}

static pid_t
begin_child(void)
{
	pid_t		child = ctl_child_fork(SIGKILL);

	if (child < 0)
		pg_fatal("could not fork: %m");
	return child;
}

/*
 * Waits for a signal other than SIGCHLD, and returns its number.  Returns 0
 * instead when "child" has exited, with *status as from waitpid().  Meanwhile
 * it reaps orphans, and processes the UDP datagrams by which starting nodes
 * ask each other whether they have data.
 */
static int
await_signal(Run *run, pid_t child, int *status)
{
	for (;;)
	{
		struct pollfd sources[] = {{.fd = run->signals,.events = POLLIN}, {.fd = run->socket,.events = POLLIN}};
		struct signalfd_siginfo taken;

		for (pid_t ended; (ended = waitpid(-1, status, WNOHANG)) > 0;)
		{
			if (ended == child)
				return 0;
		}
		(void) poll(sources, lengthof(sources), -1);
		if (sources[1].revents != 0)
			ctl_roll_call_receive(run);
		if (read(run->signals, &taken, sizeof(taken)) > 0 && taken.ssi_signo != SIGCHLD)
			return (int) taken.ssi_signo;
	}
}

/*
 * Forks a child that unblocks all signals, calls work(), and exits.  Returns
 * the child's process ID.
 */
static pid_t
begin_work(Run *run, void (*work) (Run *run))
{
	pid_t		child = begin_child();
	sigset_t	none;

	if (child != 0)
		return child;
	sigemptyset(&none);
	(void) sigprocmask(SIG_SETMASK, &none, NULL);
	work(run);
	exit(EXIT_SUCCESS);
}

void
ctl_run_process_accompany(Run *run, void (*work) (Run *run))
{
	(void) begin_work(run, work);
}

int
ctl_run_process_work(Run *run, void (*work) (Run *run))
{
	pid_t		child = begin_work(run, work);
	int			status = 0;

	for (int number; (number = await_signal(run, child, &status)) != 0;)
	{
		if (number != SIGINT && number != SIGQUIT && number != SIGTERM)
			continue;
		ctl_say("received a request to stop");
		(void) kill(child, SIGKILL);
		(void) waitpid(child, NULL, 0);
		if (work == ctl_draft_make)
			(void) ctl_run_process_work(run, ctl_draft_discard);
		exit(CTL_YES);
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILURE;
}

/* ----------
 * The server
 * ----------
 */

bool
ctl_run_process_is_upgrading(const Run *run)
{
	return ctl_file_exists(ctl_local_data_file(run->local, UPGRADE_RECORD_FILE));
}

/* Returns whether the command "upgrade" wants the server stopped, or has left files on which it cannot start. */
static bool
is_kept_from_starting(const Run *run)
{
	return ctl_container_is_locked(run->local->node_directory) ||
		!ctl_file_exists(ctl_local_data_file(run->local, CTL_CONTROL_FILE));
}

/* Runs in a child, and returns when the server can be started. */
static void
await_start(Run *run)
{
	CtlWait		wait = ctl_wait_begin_fixed(CTL_WAIT_FOREVER);

	wait.quiet_us = 0;
	if (!is_kept_from_starting(run))
		ctl_clock_pause(RESTART_US);
	wait.detail = "It is unfinished, so the server cannot start.  If it has ended, run it again in this container.";
	while (is_kept_from_starting(run))
		(void) ctl_wait_for(&wait, "\"pg_leaderctl upgrade\"");
}

/*
 * Waits, with no server running, until "pg_leaderctl upgrade" allows a start, and then finds the programs for
 * the version that the data has.
 *
 * The upgrade keeps the server stopped by one lock, the hold.  This process shows by another lock that it runs a
 * server.  Each takes its own lock before it tests the other's, so one of the two always notices the other.
 */
static void
yield_to_upgrade(Run *run)
{
	do
	{
		ctl_container_end_service(run->lock);
		(void) ctl_run_process_work(run, await_start);
		ctl_container_begin_service(run->lock);
	} while (is_kept_from_starting(run));
	ctl_local_examine(run->local, &run->options);
	ctl_installation_find(run->local, run->local->version);
}

/*
 * Runs the server until it ends, and returns its status as from waitpid().  Sets *is_stopped if a request to stop
 * was passed on to it.
 */
static int
serve_once(Run *run, bool *is_stopped)
{
	const char *const arguments[] = {
		ctl_installation_program(run->local, "postgres"), "-D", run->local->data_directory, NULL
	};
	pid_t		server = begin_child();
	int			status = 0;

	/*
	 * In the child, the signals stay blocked until the server has installed
	 * its handlers.  The descriptor of the lock that keeps other containers
	 * off the data volume is passed on, so that all the server's processes
	 * hold the lock, since they can outlive this program if it is killed.
	 */
	if (server == 0)
	{
		(void) fcntl(run->lock, F_SETFD, 0);
		ctl_program_execute(arguments);
	}
	for (int number; (number = await_signal(run, server, &status)) != 0;)
	{
		(void) kill(server, number);
		*is_stopped |= number == SIGINT || number == SIGQUIT || number == SIGTERM;
	}
	return status;
}

void
ctl_run_process_serve(Run *run)
{
	const struct rlimit no_core = {0};
	bool		is_stopped = false;
	int			status;

	do
	{
		if (ctl_run_process_is_upgrading(run))
			yield_to_upgrade(run);
		status = serve_once(run, &is_stopped);
	} while (!is_stopped && ctl_run_process_is_upgrading(run));
	if (WIFEXITED(status))
		exit(WEXITSTATUS(status));

	pg_log_error("the server was terminated by signal %d: %s", WTERMSIG(status), pg_strsignal(WTERMSIG(status)));
	end_descendants();
	(void) setrlimit(RLIMIT_CORE, &no_core);
	ctl_child_die(WTERMSIG(status));
}
