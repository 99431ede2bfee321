/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "restart", which rolling_restart.c explains.
 *
 * The command only asks for each restart, and then watches the nodes; the servers carry it out.  So it may be
 * killed at any moment, and be run again.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_RESTART_COMMANDS_H
#define CTL_RESTART_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_restart(Ctl *ctl);

#endif							/* CTL_RESTART_COMMANDS_H */
