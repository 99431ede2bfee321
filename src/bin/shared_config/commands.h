/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The commands that treat the cluster as one server: "config" and "restart".
 *
 * Both commands only ask for a change, and then watch the nodes; the servers verify it and carry it out
 * (failover/shared_config/config_sync.c).  So either may be killed at any moment, and be run again.
 *
 * 	config_command.c	"config": reads the command line, and shows each node's verdict
 * 	config_change.c		has all nodes verify a change, proposes it, and confirms it by new logins
 * 	rules_command.c		"config hba"
 * 	concealed.c			keeps a change, which may hold a password, out of the servers' logs
 * 	rolling_restart.c	"restart": one standby at a time, and then a switchover
 * 	survey.c			asks all nodes, for both
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_COMMANDS_H
#define CTL_CONFIG_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_config(Ctl *ctl);
extern CtlExit ctl_commands_restart(Ctl *ctl);

/* "config hba".  Without a path, it prints the rules. */
extern CtlExit ctl_commands_config_rules(Ctl *ctl, const char *path);

/* Verifies and commits the changes, which are a JSON object, and shows the state of those names. */
extern CtlExit ctl_commands_change_config(Ctl *ctl, const char *changes, SimpleStringList *names);

/* After a survey that has found the primary.  Without names, it shows all settings. */
extern CtlExit ctl_commands_show_config(const Ctl *ctl, SimpleStringList *names, bool must_be_shared);

#endif							/* CTL_CONFIG_COMMANDS_H */
