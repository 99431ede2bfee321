/*-------------------------------------------------------------------------
 *
 * restart.h
 *		Restarts the server in place: the postmaster re-executes itself, and keeps its process ID.
 *
 * Thus neither pg_ctl nor systemd nor a container notices the restart, and nothing outside has to start the
 * server.  PostgreSQL's own restart after a crash would do too, but it starts background workers only when
 * recovery is over, so the node could not vote until then.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RESTART_H
#define PG_LEADER_RESTART_H

#include "internals/compat.h"
#include "shared/lifecycle_rules.h"

/*
 * Callbacks for the code that answers health checks while only the postmaster runs.  waits() is given the
 * server's state before each long step, and restarts() is called just before the postmaster re-executes
 * itself.
 */
typedef struct RestartObserver
{
	void		(*waits) (ServerState state);
	void		(*restarts) (void);
} RestartObserver;

extern void restart_set_observer(const RestartObserver *observer);

/*
 * Saves the standard output and error for the next start, and begins to record requests to stop.  The
 * postmaster calls this in _PG_init().
 */
extern void restart_prepare(void);

/*
 * Puts the postmaster into a state in which it can do long work before restart_server().  All its child
 * processes must have ended.  From now on connections are refused, and a request to stop ends the process at
 * once.  If such a request has already arrived, this function does not return.
 */
extern void restart_suspend_service(void);

/*
 * Makes the children that a failed start has left exit, and waits for them for a limited time.  Returns
 * whether they have all ended.  To be called after restart_suspend_service().
 */
extern bool restart_end_children(void);

/*
 * Reports to the observer, if there is one, what the server is doing.  To be called after
 * restart_suspend_service(), before each step that may take long.
 */
extern void restart_tell_state(ServerState state);

/* Returns whether SIGHUP has arrived since restart_suspend_service() was first called. */
extern bool restart_is_reload_pending(void);

/* Re-executes the postmaster, all of whose child processes must have ended.  Does not return. */
pg_noreturn extern void restart_server(void);

#endif							/* PG_LEADER_RESTART_H */
