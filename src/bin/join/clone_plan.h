/*-------------------------------------------------------------------------
 *
 * clone_plan.h
 *		Decides which server a joining node clones, how fast, and whether it checks for room.
 *
 * The rules are those of a server that clones itself; see common/clone_standby.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CLONE_PLAN_H
#define CTL_CLONE_PLAN_H

#include "bin/node/setup.h"

/* Returns the value of pg_leader.clone_check_room that applies to a joining node. */
extern bool ctl_clone_checks_room(const CtlSetup *setup, const CtlPrimary *primary);

/* Returns the value of pg_leader.clone_max_rate that applies to a joining node, in kB per second. */
extern int	ctl_clone_max_rate_kb(const CtlSetup *setup, const CtlPrimary *primary);

/* Returns a standby of the joining node's zone that may be cloned instead of the primary, or NULL. */
extern CtlPrimary *ctl_clone_find_standby(const CtlSetup *setup, const CtlPrimary *primary);

#endif							/* CTL_CLONE_PLAN_H */
