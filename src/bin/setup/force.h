/*-------------------------------------------------------------------------
 *
 * force.h
 *		What "init --force" adds to "init".
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_FORCE_H
#define CTL_FORCE_H

#include "bin/setup/setup.h"

/* setup/force.c */

typedef struct CtlForceRefusal
{
	const char *message;
	const char *detail;			/* may be NULL; likewise the hint */
	const char *hint;
} CtlForceRefusal;

/* NULL, unless that server would refuse, or another one runs that it cannot reach. */
extern const CtlForceRefusal *ctl_force_check(const CtlSetup *setup, PGconn *connection);

extern void ctl_force_fail_if(const CtlForceRefusal *refusal);

/* For a server that runs no node, and so reaches none: fails if one of the join file runs. */
extern void ctl_force_check_alone(const CtlSetup *setup);

/* Says what may be lost, and ends the program unless --yes or --dry-run was given. */
extern void ctl_force_confirm(const CtlSetup *setup);

/* The file is as old as the backup that it has come from, so a server that runs knows better.  NULL: none. */
extern const char *ctl_force_shared_settings(const CtlLocal *local);

/* setup/force_restored.c */

/*
 * For a node that is set up.  If it is among restored nodes, forces the one with the newest data,
 * waits for the others to follow, and returns true.  False: only this node can be forced.
 */
extern bool ctl_force_restored(CtlSetup *setup);

#endif							/* CTL_FORCE_H */
