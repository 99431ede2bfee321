/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "reinit", which clones a standby again.
 *
 * It goes through the stages of node/setup.h.
 *
 * 1. Find the primary, and check that it can do without this node.
 * 2. Stop the server, write REINIT_REQUEST_FILE, and start it.
 * 3. The server clones itself, and keeps its old data until that is done.  Wait for that.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_REINIT_COMMANDS_H
#define CTL_REINIT_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_reinit(Ctl *ctl);

#endif							/* CTL_REINIT_COMMANDS_H */
