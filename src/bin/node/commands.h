/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands that work on a server of this host.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_NODE_COMMANDS_H
#define CTL_NODE_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_init(Ctl *ctl);
extern CtlExit ctl_commands_join(Ctl *ctl);
extern CtlExit ctl_commands_reinit(Ctl *ctl);
extern CtlExit ctl_commands_leave(Ctl *ctl);

/*
 * The command "secret".  The steps of a change that no node notices, each to be
 * taken on all nodes before the next one:
 *
 *	add		append a new secret; without a file, make one
 *	use		put the last one first, by which nodes then sign
 *	drop	leave only the first
 *
 * The file keeps owner and permissions, and is replaced at once.
 */
extern CtlExit ctl_secret_change(const char *step, const char *path);

#endif							/* CTL_NODE_COMMANDS_H */
