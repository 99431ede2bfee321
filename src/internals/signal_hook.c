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
 * Puts the handler that really acts on a signal into *action.  This may reset the signal, which has to be blocked.
 *
 * From version 17 on, the kernel has only a wrapper, which looks the handler up in a table.  A library that chains its
 * own handler by pqsignal(), as PostGIS did, changes that table, so that the wrapper would lead from the filter back to
 * the library.  SIG_DFL leaves the table alone, for a library that has saved the wrapper.  In version 18, pqsignal()
 * returns nothing, so no library can chain by it.
 */
static void
unwrap(int signal_number, struct sigaction *action)
{
#if PG_VERSION_NUM < 180000
	if ((action->sa_flags & SA_SIGINFO) == 0)
		action->sa_handler = pqsignal(signal_number, SIG_DFL);
#endif
}

/*
 * Installs a filter in front of the server's handler, keeping that handler's
 * signal mask and flags.
 */
void
signal_hook_filter(int signal_number, SignalFilter filter)
{
	struct sigaction action;
	sigset_t	blocked;
	sigset_t	usual;

	expectation_check(sigaction(signal_number, NULL, &action) == 0 &&
					  action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN,
					  "a process has set its signal handlers before it calls the library");
	if (action.sa_sigaction == handle_signal)
		elog(FATAL, "signal %d already has a filter", signal_number);
	(void) sigfillset(&blocked);
	(void) sigprocmask(SIG_BLOCK, &blocked, &usual);
	unwrap(signal_number, &action);
	filters[signal_number] = filter;
	server_actions[signal_number] = action;
	action.sa_sigaction = handle_signal;
	action.sa_flags |= SA_SIGINFO;
	(void) sigaction(signal_number, &action, NULL);
	(void) sigprocmask(SIG_SETMASK, &usual, NULL);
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
