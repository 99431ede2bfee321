/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "setup", which setup_command.c explains.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SETUP_COMMANDS_H
#define CTL_SETUP_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_setup(Ctl *ctl);

#endif							/* CTL_SETUP_COMMANDS_H */
