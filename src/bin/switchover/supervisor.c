/*-------------------------------------------------------------------------
 *
 * supervisor.c
 *		Keeps a switchover going if one of its processes is killed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bin/process/child.h"
#include "bin/switchover/supervisor.h"

static volatile sig_atomic_t interrupted = false;
static volatile sig_atomic_t worker = 0;

void *
ctl_supervisor_share(size_t size)
{
	void	   *memory;

	/* cppcheck-suppress invalidFunctionArg; anonymous memory has no file */
	memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (memory != MAP_FAILED)
		return memory;
	return NULL;
}

/*
 * Signal handler that records a request to end.  In the parent process, which
 * only supervises the switchover, it also passes the request on to the child
 * that does the work.
 */
static void
handle_signal(int signal_number)
{
	int			saved_errno = errno;

	interrupted = true;
	if (worker > 0)
		(void) kill(worker, SIGTERM);
	errno = saved_errno;
}

void
ctl_supervisor_catch_signals(void)
{
	struct sigaction action = {.sa_handler = handle_signal,.sa_flags = SA_RESTART};
	struct sigaction hangup;

	(void) sigaction(SIGINT, &action, NULL);
	(void) sigaction(SIGQUIT, &action, NULL);
	(void) sigaction(SIGTERM, &action, NULL);

	/* Leave SIGHUP ignored if it is, as under nohup. */
	if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN)
		(void) sigaction(SIGHUP, &action, NULL);
	(void) signal(SIGPIPE, SIG_IGN);
}

ForkResult
ctl_supervisor_fork(int *wait_status)
{
	pid_t		child;

	ctl_supervisor_catch_signals();
	child = ctl_child_fork(SIGTERM);
	if (child < 0)
		return FORK_FAILED;
	if (child == 0)
	{
		(void) setsid();

		/*
		 * Take another process name, so that killing the program by its name
		 * does not hit both this child and its parent, which cleans up if the
		 * child dies.
		 */
		(void) prctl(PR_SET_NAME, "switchover");
		return FORK_IN_WORKER;
	}

	worker = child;
	if (interrupted)
		(void) kill(child, SIGTERM);
	while (waitpid(child, wait_status, 0) < 0 && errno == EINTR)
		;
	worker = 0;
	return FORK_WORKER_ENDED;
}

bool
ctl_supervisor_is_interrupted(void)
{
	return interrupted;
}
