/*-------------------------------------------------------------------------
 *
 * signal_hook.h
 *		Lets pg_leader see, or take over, the signals for which PostgreSQL has set a handler.
 *
 * The postmaster has set its handlers before it loads libraries, and a backend or walsender before it authenticates
 * its client.  A new process sets its own handlers, which ends the effect of these functions there.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SIGNAL_HOOK_H
#define PG_LEADER_SIGNAL_HOOK_H

/* Runs in the signal's handler.  Returns false to keep the signal from PostgreSQL's handler. */
typedef bool (*SignalFilter) (int signal_number);

/*
 * Calls "filter" before PostgreSQL's handler of that signal, and preserves errno.  In one process, a signal can have
 * one filter.  It is a fatal error if PostgreSQL has no handler for the signal.
 */
extern void signal_hook_filter(int signal_number, SignalFilter filter);

/* Replaces PostgreSQL's handler, and any filter, permanently.  "flags" are those of sigaction(). */
extern void signal_hook_replace(int signal_number, void (*handler) (int), int flags);

/*
 * In a child of the postmaster: like signal_hook_filter(), for the signal by which the kernel reports the postmaster's
 * death.  Does nothing if PostgreSQL has not asked for such a signal.
 */
extern void signal_hook_filter_postmaster_death(SignalFilter filter);

#endif							/* PG_LEADER_SIGNAL_HOOK_H */
