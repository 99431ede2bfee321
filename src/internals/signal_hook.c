/*-------------------------------------------------------------------------
 *
 * signal_hook.c
 *		Lets pg_leader see, or take over, the signals for which PostgreSQL has set a handler.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <sys/prctl.h>

#include "internals/expectation.h"
#include "internals/signal_hook.h"

/* By signal number: the filter, and the action that the server had set. */
static SignalFilter volatile filters[NSIG];
static struct sigaction server_actions[NSIG];

/*
 * The handler of each signal that has a filter.  Runs the filter and then, if
 * that allows it, the previous handler, which another library may have set
 * with or without SA_SIGINFO.
 */
static void
handle_signal(int signal_number, siginfo_t *information, void *context)
{
	const struct sigaction *server_action = &server_actions[signal_number];
	int			saved_errno = errno;

	if (filters[signal_number] (signal_number))
	{
		if ((server_action->sa_flags & SA_SIGINFO) != 0)
			server_action->sa_sigaction(signal_number, information, context);
		else
			server_action->sa_handler(signal_number);
	}
	errno = saved_errno;
}

/*
 * Installs a filter in front of the server's handler, keeping that handler's
 * signal mask and flags.
 */
void
signal_hook_filter(int signal_number, SignalFilter filter)
{
	struct sigaction action;

	expectation_check(sigaction(signal_number, NULL, &action) == 0 &&
					  action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN,
					  "a process has set its signal handlers before it calls the library");
	if (action.sa_sigaction == handle_signal)
		elog(FATAL, "signal %d already has a filter", signal_number);
	filters[signal_number] = filter;
	server_actions[signal_number] = action;
	action.sa_sigaction = handle_signal;
	action.sa_flags |= SA_SIGINFO;
	(void) sigaction(signal_number, &action, NULL);
}

void
signal_hook_replace(int signal_number, void (*handler) (int), int flags)
{
	struct sigaction action = {.sa_handler = handler,.sa_flags = flags};

	(void) sigaction(signal_number, &action, NULL);
}

void
signal_hook_filter_postmaster_death(SignalFilter filter)
{
	int			death_signal = 0;

	if (prctl(PR_GET_PDEATHSIG, &death_signal) == 0 && death_signal != 0)
		signal_hook_filter(death_signal, filter);
}
