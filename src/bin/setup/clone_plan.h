/*-------------------------------------------------------------------------
 *
 * clone_plan.h
 *		Decides whether this host has room for a clone, which server it copies, and how fast.
 *
 * The rules are those of a server that clones itself; see common/clone_rules.h and common/clone_standby.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CLONE_PLAN_H
#define CTL_CLONE_PLAN_H

#include "bin/setup/setup.h"

/* Where a clone puts what is not in its data directory. */
typedef struct CtlClonePlaces
{
	const char *wal;			/* NULL: in the data directory */
	SimpleStringList tablespaces;	/* two entries for each: its OID, and its
									 * directory */
} CtlClonePlaces;

/* Returns the value of pg_leader.clone_check_room that applies to a joining node. */
extern bool ctl_clone_checks_room(const CtlSetup *setup, const CtlPrimary *primary);

/* Returns the value of pg_leader.clone_max_rate that applies to a joining node, in kB per second. */
extern int	ctl_clone_max_rate_kb(const CtlSetup *setup, const CtlPrimary *primary);

/*
 * Fails if a volume is too full for a clone of the server at the other end of "source".  Warns if that cannot
 * be told.  A tablespace that "places" lacks is not counted.
 */
extern void ctl_clone_check_room(PGconn *source, const CtlLocal *local, const CtlClonePlaces *places);

/* Returns a standby of the joining node's zone that may be cloned instead of the primary, or NULL. */
extern CtlPrimary *ctl_clone_find_standby(const CtlSetup *setup, const CtlPrimary *primary);

#endif							/* CTL_CLONE_PLAN_H */
