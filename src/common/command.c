/*-------------------------------------------------------------------------
 *
 * command.c
 *		Runs another program under a supervisor, so that it ends with its caller.
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/command.h"

/* Executes the command in the newly forked child, with all signals reset to their defaults.  Does not return. */
static void
become_command(const Command *command, pid_t supervisor)
{
	sigset_t	none;

	/*
	 * Have the command killed if its supervisor dies.  It must not go on
	 * changing the data directory when no process is left to keep others out.
	 */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != supervisor)
		_exit(1);
	if (command->prepare != NULL)
		command->prepare();
	for (int i = 1; i < NSIG; i++)
		(void) signal(i, SIG_DFL);
	sigemptyset(&none);
	(void) sigprocmask(SIG_SETMASK, &none, NULL);
	(void) execv(command->arguments[0], (char *const *) command->arguments);
	fprintf(stderr, "could not execute \"%s\": %s\n", command->arguments[0], strerror(errno));
	_exit(1);
}

/*
 * Waits until the child exits, sets *status, and returns true.  Returns false if the socket becomes readable
 * first, which means that the command's caller has closed it.
 */
static bool
await_end(pid_t child, int child_signals, int socket, int *status)
{
	while (waitpid(child, status, WNOHANG) == 0)
	{
		struct pollfd sources[] = {{.fd = socket,.events = POLLIN}, {.fd = child_signals,.events = POLLIN}};
		struct signalfd_siginfo taken;

		(void) poll(sources, lengthof(sources), -1);
		if (sources[0].revents != 0 ||
			(sources[1].revents != 0 && read(child_signals, &taken, sizeof(taken)) < 0))
			return false;
	}
	return true;
}

bool
command_supervise(const Command *command, int socket)
{
	pid_t		self = getpid();
	pid_t		child;
	sigset_t	signals;
	int			child_signals;
	int			status = -1;

	sigemptyset(&signals);
	sigaddset(&signals, SIGCHLD);
	(void) sigprocmask(SIG_BLOCK, &signals, NULL);
	(void) prctl(PR_SET_CHILD_SUBREAPER, 1);
	if ((child_signals = signalfd(-1, &signals, SFD_CLOEXEC)) < 0)
		return false;
	if ((child = fork()) >= 0)
	{
		/*
		 * Parent and child both set the process group, since either may run
		 * first.
		 */
		(void) setpgid(child, child);
		if (child == 0)
			become_command(command, self);
		if (!await_end(child, child_signals, socket, &status) || !command->may_leave_processes)
		{
			(void) kill(-child, SIGKILL);
			while (waitpid(-child, NULL, 0) > 0)
				;
		}
	}
	close(child_signals);
	return status == 0;
}
