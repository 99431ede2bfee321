/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "repair-login", which repair_login.c explains.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_REPAIR_LOGIN_COMMANDS_H
#define CTL_REPAIR_LOGIN_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_repair_login(Ctl *ctl);

#endif							/* CTL_REPAIR_LOGIN_COMMANDS_H */
