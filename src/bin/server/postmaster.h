/*-------------------------------------------------------------------------
 *
 * postmaster.h
 *		Finds out whether a server of this host is running, and starts and stops it with its usual
 *		tool: systemd, pg_ctlcluster or pg_ctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_POSTMASTER_H
#define CTL_POSTMASTER_H

#include "bin/server/local.h"

extern bool ctl_postmaster_is_running(const CtlLocal *local);

/*
 * Fails if locks show that a server is using the data, as one in another container may.  This is for a caller
 * that has found no postmaster.
 */
extern void ctl_postmaster_refuse_hidden_server(const CtlLocal *local);

/* Returns whether the server is running, but has not reported itself as ready in postmaster.pid. */
extern bool ctl_postmaster_is_starting(const CtlLocal *local);

/* Returns the server's TCP port: the one in use if it is running, or else the one that a start would use. */
extern int	ctl_postmaster_port(const CtlLocal *local);

/* Returns the socket directory of the running server, or an address at which it listens if it has no socket. */
extern const char *ctl_postmaster_host(const CtlLocal *local);

/* Starts the server unless it is running, or fails.  The server may not accept connections yet on return. */
extern void ctl_postmaster_start(const CtlLocal *local);

/*
 * Like ctl_postmaster_start(), for a member that has to be asked about its cluster before the command can plan
 * anything.  The server keeps running if the command fails, since it may have been elected meanwhile.  A dry
 * run fails instead of starting the server.
 */
extern void ctl_postmaster_start_member(const CtlLocal *local, bool dry_run);

/*
 * Fails if stopping the server would end its container.  A command that needs a stop calls this before any
 * change.
 */
extern void ctl_postmaster_check_stop(const CtlLocal *local);

/* Stops the server in fast mode if it is running, or fails. */
extern void ctl_postmaster_stop(const CtlLocal *local);

/*
 * Does the same, and makes pg_leader refuse any start as a node from then on.  That lasts until this command starts
 * the server, calls ctl_postmaster_allow_start(), or ends.  Call it again when the data has been replaced.
 */
extern void ctl_postmaster_keep_stopped(const CtlLocal *local);
extern bool ctl_postmaster_is_kept_stopped(void);
extern void ctl_postmaster_allow_start(void);

/*
 * Arranges that, if the command fails, the server is returned to its present state, running or stopped.  That
 * happens after all later steps have been undone.
 */
extern void ctl_postmaster_restore_on_failure(CtlLocal *local);

/* Makes the server reload its configuration files, if it is running. */
extern void ctl_postmaster_reload(const CtlLocal *local);

/* Fails, and shows the end of the server's log, unless the server is running. */
extern void ctl_postmaster_check_running(const CtlLocal *local);

/*
 * Returns the process ID of the postmaster, or 0 if there is none.  The ID in postmaster.pid is verified, since
 * after a crash it may belong to another process, or to a zombie.
 */
extern pid_t ctl_postmaster_pid(const CtlLocal *local);

#endif							/* CTL_POSTMASTER_H */
