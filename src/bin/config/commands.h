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
 * 	config_text.c		parses the user's files
 * 	rules_command.c		shows the rules, and foresees what new ones change
 * 	concealed.c			keeps a change, which may hold a password, out of the servers' logs
 *
 * They ask the nodes by cluster/survey.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_COMMANDS_H
#define CTL_CONFIG_COMMANDS_H

#include "bin/config/config_text.h"
#include "bin/ctl.h"

/* What a command wants to change. */
typedef struct CtlConfigEdit
{
	CtlSetting *settings;
	bool		is_whole;		/* all other shared settings are removed */
	const char *role;			/* the nodes' role, whose rules are never
								 * shared; may be NULL */
} CtlConfigEdit;

extern CtlExit ctl_commands_config(Ctl *ctl);

/* Verifies and commits a change, and then shows the state of its settings. */
extern CtlExit ctl_commands_change_config(Ctl *ctl, const CtlConfigEdit *edit);

/* Does the same for a change that has rules, and reports what else these change on each node. */
extern CtlExit ctl_commands_change_rules(Ctl *ctl, CtlConfigEdit *edit);

/* "config hba" without a file, and "config export". */
extern CtlExit ctl_commands_print_rules(Ctl *ctl);
extern CtlExit ctl_commands_export_config(Ctl *ctl);

/* Returns the shared settings and rules, or ends the program.  The last survey must have found the primary. */
extern CtlSetting *ctl_commands_read_config(const Ctl *ctl);

/*
 * Shows the named settings, or all if the list is empty.  The last survey must
 * have found the primary.  Except after a change, a name that is not in the
 * shared configuration is an error.
 */
extern CtlExit ctl_commands_show_config(const Ctl *ctl, SimpleStringList *names, bool is_after_change);

#endif							/* CTL_CONFIG_COMMANDS_H */
