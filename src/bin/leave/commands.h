/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "leave", which returns a node to plain replication.
 *
 * It goes through the stages of node/setup.h.
 *
 * 1. Decide whether the server stays as primary, standby or witness.
 * 2. Unless that is done, make the primary the only voter, so that no other is ever elected.
 * 3. Restart the server without pg_leader, or stop a witness.  That is the point of no return.
 * 4. Remove pg_leader's files.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_LEAVE_COMMANDS_H
#define CTL_LEAVE_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_leave(Ctl *ctl);

#endif							/* CTL_LEAVE_COMMANDS_H */
