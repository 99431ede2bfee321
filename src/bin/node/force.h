/*-------------------------------------------------------------------------
 *
 * force.h
 *		Tells what "pg_leaderctl init --force" would do.  The server decides.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FORCE_H
#define CTL_FORCE_H

#include "bin/node/node_setup.h"

/* Fails if the server would refuse, or another one runs that it does not hear. */
extern void ctl_force_check(const CtlSetup *setup, PGconn *connection);

/* For a server that runs no node, and so hears none: fails if one of the join file runs. */
extern void ctl_force_check_alone(const CtlSetup *setup);

/* Says what may be lost, and ends the program unless --yes or --dry-run was given. */
extern void ctl_force_confirm(const CtlSetup *setup);

#endif							/* CTL_FORCE_H */
