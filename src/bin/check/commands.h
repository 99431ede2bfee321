/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "check", which check.h explains.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CHECK_COMMANDS_H
#define CTL_CHECK_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_check(Ctl *ctl);

#endif							/* CTL_CHECK_COMMANDS_H */
