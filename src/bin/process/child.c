/*-------------------------------------------------------------------------
 *
 * child.c
 *		Starts the children of pg_leaderctl, and leaves none behind.
 *
 * Signal handlers read the list of children, so all signals are blocked while it changes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/process/child.h"

/*
 * Children that remain POLITE_LIMIT_MS after the request to exit are killed, if they have an end signal.  After
 * END_LIMIT_MS, the program stops waiting for them.
 */
#define POLITE_LIMIT_MS		1000
#define END_LIMIT_MS		2000

typedef struct Child
{
	pid_t		process;		/* if negative, all children in that group */
	int			end_signal;		/* asks the child to exit; 0 if none does */
	int			socket;			/* shut down to make it exit; -1 if none */
	bool		is_given_up;
} Child;

static Child *children = NULL;
static int	child_count = 0;

/* Blocks all signals, and returns the previous signal mask. */
static sigset_t
block_signals(void)
{
	sigset_t	all;
	sigset_t	former;

	sigfillset(&all);
	(void) sigprocmask(SIG_BLOCK, &all, &former);
	return former;
}

/*
 * Returns whether the child is still running or is a zombie.  Only then may it be sent a signal: once it has
 * been reaped, its ID may belong to any other process.
 */
static bool
is_unreaped(const Child *child)
{
	idtype_t	kind = child->process > 0 ? P_PID : P_PGID;
	siginfo_t	found;

	return waitid(kind, (id_t) abs(child->process), &found, WEXITED | WNOHANG | WNOWAIT) == 0;
}

/*
 * Reaps the child processes that were asked to exit and have done so, and removes all reaped children from the
 * list.
 */
static void
forget_reaped(void)
{
	int			kept = 0;

	for (int i = 0; i < child_count; i++)
	{
		while (children[i].is_given_up && waitpid(children[i].process, NULL, WNOHANG) > 0)
			;
		if (is_unreaped(&children[i]))
			children[kept++] = children[i];
	}
	child_count = kept;
}

/*
 * Asks a child to exit, by shutting down its socket and sending it the signal that was chosen for that
 * purpose, as far as it has these.
 */
static void
tell_to_end(Child *child)
{
	child->is_given_up = true;
	if (child->socket >= 0)
		(void) shutdown(child->socket, SHUT_RDWR);
	if (child->end_signal != 0 && is_unreaped(child))
		(void) kill(child->process, child->end_signal);
}

void
ctl_child_give_up(pid_t child)
{
	sigset_t	former = block_signals();

	for (int i = 0; i < child_count; i++)
	{
		if (children[i].process == child)
			tell_to_end(&children[i]);
	}
	(void) sigprocmask(SIG_SETMASK, &former, NULL);
}

/*
 * Kills a child's whole process group.  The program first makes itself a subreaper, so that it adopts, and can
 * reap, the members of the group whose parents are killed with them.
 */
void
ctl_child_kill_group(pid_t leader)
{
	sigset_t	former = block_signals();

	(void) prctl(PR_SET_CHILD_SUBREAPER, 1);
	(void) kill(-leader, SIGKILL);
	for (int i = 0; i < child_count; i++)
	{
		if (children[i].process == leader)
			children[i].process = -leader;
	}
	(void) sigprocmask(SIG_SETMASK, &former, NULL);
}

void
ctl_child_end_all(void)
{
	sigset_t	former = block_signals();

	for (int i = 0; i < child_count; i++)
		tell_to_end(&children[i]);
	forget_reaped();
	for (int waited_ms = 0; child_count > 0 && waited_ms < END_LIMIT_MS; waited_ms++)
	{
		for (int i = 0; waited_ms == POLITE_LIMIT_MS && i < child_count; i++)
			(void) kill(children[i].process, children[i].end_signal != 0 ? SIGKILL : 0);
		pg_usleep(1000);
		forget_reaped();
	}
	child_count = 0;
	(void) sigprocmask(SIG_SETMASK, &former, NULL);
}

void
ctl_child_die(int signal_number)
{
	sigset_t	only;

	ctl_child_end_all();
	sigemptyset(&only);
	sigaddset(&only, signal_number);
	(void) signal(signal_number, SIG_DFL);
	(void) sigprocmask(SIG_UNBLOCK, &only, NULL);
	(void) raise(signal_number);

	/*
	 * This is reached as process 1 of a container, which is not killed by a
	 * signal that it sends itself.
	 */
	_exit(128 + signal_number);
}

/*
 * Installs the handlers that terminate the children.  A signal that is being ignored, as under nohup, stays
 * ignored.  A command may replace these signal handlers with its own later.
 */
void
ctl_child_prepare(void)
{
	static const int numbers[] = {SIGHUP, SIGINT, SIGPIPE, SIGQUIT, SIGTERM};
	struct sigaction action = {.sa_handler = ctl_child_die};

	atexit(ctl_child_end_all);
	(void) signal(SIGCHLD, SIG_DFL);
	sigfillset(&action.sa_mask);
	for (size_t i = 0; i < lengthof(numbers); i++)
	{
		struct sigaction former;

		if (sigaction(numbers[i], NULL, &former) == 0 && former.sa_handler == SIG_DFL)
			(void) sigaction(numbers[i], &action, NULL);
	}
}

pid_t
ctl_child_fork(int end_signal)
{
	pid_t		parent = getpid();
	sigset_t	former;
	pid_t		child;
	int			saved_errno;

	fflush(NULL);
	former = block_signals();
	forget_reaped();
	children = pg_realloc(children, (child_count + 1) * sizeof(Child));
	child = fork();
	saved_errno = errno;
	if (child == 0)
	{
		child_count = 0;
		if (end_signal != 0 && (prctl(PR_SET_PDEATHSIG, end_signal) != 0 || getppid() != parent))
			_exit(127);
	}
	else if (child > 0)
	{
		const Child entry = {.process = child,.end_signal = end_signal,.socket = -1};

		children[child_count++] = entry;
	}
	(void) sigprocmask(SIG_SETMASK, &former, NULL);
	errno = saved_errno;
	return child;
}

void
ctl_child_set_socket(int socket)
{
	children[child_count - 1].socket = socket;
}
