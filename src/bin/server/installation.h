/*-------------------------------------------------------------------------
 *
 * installation.h
 *		Finds the PostgreSQL programs that belong to a server of this host.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_INSTALLATION_H
#define CTL_INSTALLATION_H

#include "bin/server/local.h"

/*
 * Finds the programs of the given major version of PostgreSQL, or of any version if it is 0, and sets
 * local->bin_directory and local->version.  Fails if there are none, or if pg_leader is not installed for them.
 */
extern void ctl_installation_find(CtlLocal *local, int version);

/*
 * Like ctl_installation_find() for the server's own version, but prefers the programs that have last started
 * the server, which need not be in PATH.
 */
extern void ctl_installation_find_last_used(CtlLocal *local);

/* Returns the path of one of the programs that ctl_installation_find() has found. */
extern char *ctl_installation_program(const CtlLocal *local, const char *name);

/* Runs pg_controldata as ctl_program_run() does.  This is only for control_file.h. */
extern bool ctl_installation_run_controldata(const CtlLocal *local, char **output);

#endif							/* CTL_INSTALLATION_H */
