/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "run", which run.h explains.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RUN_COMMANDS_H
#define CTL_RUN_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_run(Ctl *ctl);

#endif							/* CTL_RUN_COMMANDS_H */
