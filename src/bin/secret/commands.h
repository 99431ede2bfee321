/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "secret".  rotation.c runs it, and secret.c changes the file.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SECRET_COMMANDS_H
#define CTL_SECRET_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_secret(Ctl *ctl);

#endif							/* CTL_SECRET_COMMANDS_H */
