/*-------------------------------------------------------------------------
 *
 * ctl_force.h
 *		The checks of "pg_leaderctl init --force".
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FORCE_H
#define CTL_FORCE_H

#include "ctl_node_setup.h"

/* Fails if another node that can be reached is the better choice, or the cluster has a leader. */
extern void ctl_force_check(const CtlSetup *setup, PGconn *connection);

/* Says what may be lost, and ends the program unless --yes or --dry-run was given. */
extern void ctl_force_confirm(const CtlSetup *setup);

#endif							/* CTL_FORCE_H */
