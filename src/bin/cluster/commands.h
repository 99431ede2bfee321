/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands of pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_COMMANDS_H
#define CTL_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_status(Ctl *ctl);
extern CtlExit ctl_commands_check(Ctl *ctl);
extern CtlExit ctl_commands_peers(Ctl *ctl);
extern CtlExit ctl_commands_history(Ctl *ctl);
extern CtlExit ctl_commands_leader(Ctl *ctl);
extern CtlExit ctl_commands_is_leader(Ctl *ctl);
extern CtlExit ctl_commands_wait(Ctl *ctl);
extern CtlExit ctl_commands_switchover(Ctl *ctl);
extern CtlExit ctl_commands_transfer(Ctl *ctl);
extern CtlExit ctl_commands_step_down(Ctl *ctl);
extern CtlExit ctl_commands_forget_state(Ctl *ctl);
extern CtlExit ctl_commands_nodes(Ctl *ctl);
extern CtlExit ctl_commands_store_membership(Ctl *ctl);
extern CtlExit ctl_commands_add(Ctl *ctl);
extern CtlExit ctl_commands_alter(Ctl *ctl);
extern CtlExit ctl_commands_remove(Ctl *ctl);
extern CtlExit ctl_commands_min_copies(Ctl *ctl);
extern CtlExit ctl_commands_pause(Ctl *ctl);
extern CtlExit ctl_commands_resume(Ctl *ctl);

#endif							/* CTL_COMMANDS_H */
