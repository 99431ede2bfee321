/*-------------------------------------------------------------------------
 *
 * restart.h
 *		Restarts the server in place: the postmaster re-executes itself, and
 *		keeps its process id.
 *
 * So neither pg_ctl nor systemd nor a container notices, and nobody else has to
 * start it.  PostgreSQL's own restart after a crash would do too, but it starts
 * background workers only when recovery is over: the node would have no vote until
 * then.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RESTART_H
#define PG_LEADER_RESTART_H

#include "internals/compat.h"
#include "shared/lifecycle_rules.h"

/* For whoever answers in the server's place while the postmaster works alone. */
typedef struct RestartObserver
{
	void		(*waits) (ServerState state);
	void		(*restarts) (void);
} RestartObserver;

extern void restart_set_observer(const RestartObserver *observer);

/* Postmaster, in _PG_init(): keep what the next life begins with. */
extern void restart_prepare(void);

/*
 * Postmaster, when all its processes have ended, and it has long work to do before
 * restart_server().  From now on clients are refused, and a request to stop ends the
 * process at once, as does one that it has received already.
 */
extern void restart_suspend_service(void);

/* After that, if the start has failed, which can leave children.  Have they all ended? */
extern bool restart_end_children(void);

/* After that, before each step that may take long: what the server is doing. */
extern void restart_tell_state(ServerState state);

/* After that: has the server been asked to reload its configuration? */
extern bool restart_is_reload_pending(void);

/* Postmaster, when all its processes have ended: does not return. */
pg_noreturn extern void restart_server(void);

#endif							/* PG_LEADER_RESTART_H */
