/*-------------------------------------------------------------------------
 *
 * commands.h
 *		The command "config", which treats the cluster as one server.
 *
 * The command only asks for a change, and then watches the nodes; the servers verify it and carry it out
 * (failover/shared_config/config_sync.c).  So it may be killed at any moment, and be run again.
 *
 * 	config_command.c	"config": reads the command line
 * 	config_show.c		shows the shared values, and each node's verdict
 * 	config_change.c		has all nodes verify a change, proposes it, and confirms it by new logins
 * 	rules_command.c		"config hba"
 * 	concealed.c			keeps a change, which may hold a password, out of the servers' logs
 *
 * They ask the nodes by cluster/survey.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_COMMANDS_H
#define CTL_CONFIG_COMMANDS_H

#include "bin/ctl.h"

extern CtlExit ctl_commands_config(Ctl *ctl);

/* "config hba": replaces the shared rules by those of the file, or prints them if path is NULL. */
extern CtlExit ctl_commands_config_rules(Ctl *ctl, const char *path);

/*
 * Verifies and commits the changes, which are a JSON object, and then shows
 * the state of the settings in "names".
 */
extern CtlExit ctl_commands_change_config(Ctl *ctl, const char *changes, SimpleStringList *names);

/*
 * Shows the named settings, or all if the list is empty.  The last survey must
 * have found the primary.  With must_be_shared, a name that is not in the
 * shared configuration is an error.
 */
extern CtlExit ctl_commands_show_config(const Ctl *ctl, SimpleStringList *names, bool must_be_shared);

#endif							/* CTL_CONFIG_COMMANDS_H */
