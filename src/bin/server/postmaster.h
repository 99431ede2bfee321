/*-------------------------------------------------------------------------
 *
 * postmaster.h
 *		Tells whether a server of this host runs, and starts and stops it by the means that usually do.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_POSTMASTER_H
#define CTL_POSTMASTER_H

#include "bin/server/local.h"

extern bool ctl_postmaster_is_running(const CtlLocal *local);

/* For a caller that sees no postmaster.  Fails if locks show that a server runs nevertheless. */
extern void ctl_postmaster_refuse_hidden_server(const CtlLocal *local);

/* Does it run, but not accept connections yet? */
extern bool ctl_postmaster_is_starting(const CtlLocal *local);

/* Its port: the one in use if it runs, else the one that a start would use. */
extern int	ctl_postmaster_port(const CtlLocal *local);

/* Its socket directory, or else an address, if it runs. */
extern const char *ctl_postmaster_host(const CtlLocal *local);

/* Unless it runs already.  It may not accept connections yet. */
extern void ctl_postmaster_start(const CtlLocal *local);

/*
 * The same for a node that has to tell what it is, before there is a plan.  It keeps running
 * after a failure, as it may have been elected.  A dry run fails instead.
 */
extern void ctl_postmaster_start_member(const CtlLocal *local, bool dry_run);

/* Fails if a stop would end a container.  A command that needs a stop asks before its first change. */
extern void ctl_postmaster_check_stop(const CtlLocal *local);

/* In fast mode, if it runs. */
extern void ctl_postmaster_stop(const CtlLocal *local);

/* If the command fails, the server runs or not as it does now, once all later steps are undone. */
extern void ctl_postmaster_restore_on_failure(CtlLocal *local);

extern void ctl_postmaster_reload(const CtlLocal *local);

/* Fails, with the end of its log, unless the server runs. */
extern void ctl_postmaster_check_running(const CtlLocal *local);

/*
 * Returns the process ID of the postmaster, or 0 if there is none.  After a crash, the ID in postmaster.pid may
 * belong to another process, or to a zombie.
 */
extern pid_t ctl_postmaster_pid(const CtlLocal *local);

#endif							/* CTL_POSTMASTER_H */
