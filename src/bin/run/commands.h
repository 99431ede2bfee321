/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands "run", which run.h explains, and "setup", which host.c explains.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RUN_COMMANDS_H
#define CTL_RUN_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_run(Ctl *ctl);
extern CtlExit ctl_commands_setup(Ctl *ctl);

#endif							/* CTL_RUN_COMMANDS_H */
