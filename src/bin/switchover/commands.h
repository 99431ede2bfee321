/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "switchover", which switchover.c explains.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SWITCHOVER_COMMANDS_H
#define CTL_SWITCHOVER_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_switchover(Ctl *ctl);

#endif							/* CTL_SWITCHOVER_COMMANDS_H */
