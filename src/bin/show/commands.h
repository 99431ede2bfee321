/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands that show the cluster, and change nothing.
 *
 * 	list.c		list
 * 	status.c	status, peers, nodes
 * 	history.c	history
 * 	leader.c	leader, is-leader, wait
 * 	watch.c		repeats a command for --watch
 *
 * cluster/view.h explains how they ask the servers.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_SHOW_COMMANDS_H
#define CTL_SHOW_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_list(Ctl *ctl);
extern CtlExit ctl_commands_status(Ctl *ctl);
extern CtlExit ctl_commands_peers(Ctl *ctl);
extern CtlExit ctl_commands_nodes(Ctl *ctl);
extern CtlExit ctl_commands_history(Ctl *ctl);
extern CtlExit ctl_commands_leader(Ctl *ctl);
extern CtlExit ctl_commands_is_leader(Ctl *ctl);
extern CtlExit ctl_commands_wait(Ctl *ctl);

#endif							/* CTL_SHOW_COMMANDS_H */
