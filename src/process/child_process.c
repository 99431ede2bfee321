/*-------------------------------------------------------------------------
 *
 * child_process.c
 *		Starts and ends the children that a worker forks, which are not server processes, and
 *		communicates with them.
 *
 * Each function runs in the worker or in its child, as the header says.  None takes a lock.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "guc_values.h"
#include "internals/compat.h"
#include "internals/process_flags.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "utils/ps_status.h"
#include "utils/wait_event.h"

/* A child that is still there this long after it should have exited is blocked on a device. */
#define GRACE_NS		(500 * CLOCK_NS_PER_MS)
#define GRACE_STEP_MS	1

pg_noreturn static void run_child(const ChildPlan *plan, int socket,
								  int nowhere, pid_t worker);

/*
 * The child
 */

/* The child's handler for SIGTERM: exits at once, with status 0. */
static void
end_well(int signal_number)
{
	_exit(0);
}

/*
 * The child's handler for a fault such as SIGSEGV, and for abort(): exits with status 1.  This
 * forgoes a core file, because if the postmaster has adopted the child, and the child died of the
 * signal, the postmaster would restart the server.
 */
static void
end_badly(int signal_number)
{
	_exit(1);
}

static const int faults[] = {
	SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGSYS, SIGTRAP
};

/*
 * Replaces the signal handlers that the child has inherited from the worker by its own.  "end" says
 * whether the child exits on SIGTERM, ignores it, or fetches its signals itself.
 */
static void
set_signal_handlers(ChildEnd end)
{
	for (int i = 1; i < NSIG; i++)
	{
		/*
		 * Ignore most signals.  But an ignored SIGCHLD would confuse
		 * libraries that wait for a child, and ignoring a signal that the
		 * child is to fetch with sigwaitinfo() would discard one that is
		 * already pending.
		 */
		if (i == SIGCHLD || end == CHILD_FETCHES_SIGNALS)
			(void) signal(i, SIG_DFL);
		else if (i != SIGTERM)
			(void) signal(i, SIG_IGN);
	}
	for (int i = 0; i < lengthof(faults); i++)
		(void) signal(faults[i], end_badly);
	if (end == CHILD_ENDS_AT_ONCE)
		(void) signal(SIGTERM, end_well);
	else if (end == CHILD_ENDS_WHEN_DONE)
		(void) signal(SIGTERM, SIG_IGN);
}

/*
 * Unblocks all signals in the child, or only those of faults such as SIGSEGV if the child fetches
 * its signals itself with sigwaitinfo().
 */
static void
unblock_signals(ChildEnd end)
{
	sigset_t	blocked;

	sigemptyset(&blocked);
	if (end == CHILD_FETCHES_SIGNALS)
		sigfillset(&blocked);
	for (int i = 0; i < lengthof(faults); i++)
		sigdelset(&blocked, faults[i]);
	(void) sigprocmask(SIG_SETMASK, &blocked, NULL);
}

/*
 * Has the kernel send a signal to the calling process when its parent exits, and returns whether that
 * is now assured.  getppid() is checked afterwards, because the parent may have exited before prctl()
 * took effect.
 */
bool
child_process_ends_with(pid_t parent, int signal_number)
{
	return prctl(PR_SET_PDEATHSIG, signal_number) == 0 && getppid() == parent;
}

/*
 * Detaches a new child from the server, and sets its process title.  The child must neither hold nor
 * clean up anything of the server's.  Its errors must reach neither an extension's log hook nor the
 * worker's error handlers, which it has inherited.
 */
static void
leave_server(const char *title)
{
	process_flags_leave_server();
	shared_state_forget();
	init_ps_display(psprintf("pg_leader %s, node %d", title, guc_node_id));
}

/*
 * Redirects standard input to "nowhere", which is /dev/null, and standard output and error to
 * output_fd, or to /dev/null if that is 0.
 */
static void
redirect(int nowhere, int output_fd)
{
	if (output_fd == 0)
		output_fd = nowhere;
	if (dup2(nowhere, STDIN_FILENO) < 0 ||
		dup2(output_fd, STDOUT_FILENO) < 0 || dup2(output_fd, STDERR_FILENO) < 0)
		_exit(1);
}

/*
 * Closes all file descriptors except the three standard ones and but_fd.  A descriptor of the server's
 * that stayed open could keep another process waiting.  For example, the reader of the server log's
 * pipe waits until all writers have closed it.
 */
static void
close_files(int but_fd)
{
	DIR		   *directory = opendir("/proc/self/fd");
	struct dirent *entry;

	if (directory == NULL)
	{
		for (int fd = STDERR_FILENO + 1; fd < sysconf(_SC_OPEN_MAX); fd++)
		{
			if (fd != but_fd)
				(void) close(fd);
		}
		return;
	}
	/* cppcheck-suppress readdirCalled; there is one thread */
	while ((entry = readdir(directory)) != NULL)
	{
		int			fd = (int) strtol(entry->d_name, NULL, 10);

		if (fd > STDERR_FILENO && fd != but_fd && fd != dirfd(directory))
			(void) close(fd);
	}
	closedir(directory);
}

/*
 * Sets up a newly forked child, calls the plan's function, and exits.  All signals are blocked on
 * entry.
 */
static void
run_child(const ChildPlan *plan, int socket, int nowhere, pid_t worker)
{
	char		name[64];

	snprintf(name, sizeof(name), CHILD_PROCESS_NAME("%s"), plan->title);
	(void) prctl(PR_SET_NAME, name);
	(void) setsid();
	set_signal_handlers(plan->end);
	if (plan->end != CHILD_ENDS_WHEN_DONE &&
		!child_process_ends_with(worker, plan->end == CHILD_ENDS_AT_ONCE ?
								 SIGTERM : SIGUSR1))
		_exit(0);
	leave_server(plan->title);
	redirect(nowhere, plan->output_fd);
	close_files(socket);
	unblock_signals(plan->end);
	plan->run(socket, plan->argument);
	_exit(0);
}

/*
 * The worker
 */

pid_t
child_process_start(const ChildPlan *plan, int *socket)
{
	pid_t		worker = getpid();
	pid_t		child;
	sigset_t	all;
	sigset_t	usual;
	int			fork_errno;
	int			fds[2];
	int			nowhere;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
		return -1;

	/*
	 * Open /dev/null before the fork, so that a failure can be reported to
	 * the caller.
	 */
	nowhere = open("/dev/null", O_RDWR | O_CLOEXEC);
	if (nowhere < 0)
	{
		int			open_errno = errno;

		close(fds[0]);
		close(fds[1]);
		errno = open_errno;
		return -1;
	}

	/*
	 * Block all signals, so that the child neither runs the worker's handlers
	 * nor dies of a signal before it has installed its own handlers.
	 */
	sigfillset(&all);
	(void) sigprocmask(SIG_SETMASK, &all, &usual);
	child = fork();
	fork_errno = errno;
	if (child == 0)
		run_child(plan, fds[1], nowhere, worker);
	(void) sigprocmask(SIG_SETMASK, &usual, NULL);

	close(nowhere);
	close(fds[1]);
	if (child < 0)
	{
		close(fds[0]);
		errno = fork_errno;
		return -1;
	}
	*socket = fds[0];
	return child;
}

void
child_process_end(pid_t child, uint64 since_ns)
{
	if (waitpid(child, NULL, WNOHANG) == 0)
	{
		/*
		 * SIGCONT lets a stopped child exit too.  SIGTERM is sent first, so
		 * that the child does no more work when it continues.
		 */
		(void) kill(child, SIGTERM);
		(void) kill(child, SIGCONT);
		while (waitpid(child, NULL, WNOHANG) == 0 &&
			   clock_now_ns() < since_ns + GRACE_NS)
			(void) poll(NULL, 0, GRACE_STEP_MS);
	}

	/*
	 * Reap earlier children that did not exit in time when they were ended,
	 * and have exited since.
	 */
	while (waitpid(-1, NULL, WNOHANG) > 0)
		;
}

/* Both the worker and the child */

bool
child_process_send(int fd, const void *data, size_t length)
{
	const char *place = data;

	while (length > 0)
	{
		ssize_t		sent = send(fd, place, length, MSG_NOSIGNAL);

		if (sent < 0 && errno == EINTR)
			continue;
		if (sent <= 0)
			return false;
		place += sent;
		length -= (size_t) sent;
	}
	return true;
}

bool
child_process_receive(int fd, void *data, size_t length)
{
	char	   *place = data;

	while (length > 0)
	{
		ssize_t		received = recv(fd, place, length, 0);

		if (received < 0 && errno == EINTR)
			continue;
		if (received <= 0)
			return false;
		place += received;
		length -= (size_t) received;
	}
	return true;
}
