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
 * 	edit_command.c		"config edit"; config_diff.c compares the versions
 * 	config_file.c		reads the user's files; config_text.c parses them
 * 	config_cost.c		warns of what a change ends, such as archiving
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

	/*
	 * If not NULL, this gets the primary's configuration before each attempt
	 * at the change, and may end the program.  The change is then made only
	 * to that version of the configuration.
	 */
	void		(*check) (CtlSetting *present, const void *argument);
	const void *argument;
} CtlConfigEdit;

extern CtlExit ctl_commands_config(Ctl *ctl);

/* "config edit".  "kept_path" is the file of an earlier edit that is to be continued, or NULL. */
extern CtlExit ctl_commands_edit_config(Ctl *ctl, const char *kept_path);

/*
 * These return what a file of "config apply" or of "config hba" has, or end the program.  The first also sets *text to
 * the file's contents, unless "text" is NULL.
 */
extern CtlSetting *ctl_commands_read_file(const char *path, const char **text);
extern CtlSetting *ctl_commands_read_rules_file(const char *path);

/*
 * Ends the program if a file would remove what it may only have lost, unless --yes was given.  A tool that fails may
 * leave an empty file, and the rules are the first to go when a file is cut off.
 */
extern void ctl_commands_check_removals(const Ctl *ctl, CtlSetting *wanted, CtlSetting *present);

/*
 * Waits for the runs of "config" that began earlier, on any host, since a change must not build on one that another run
 * has yet to confirm or undo.
 */
extern void ctl_commands_await_turn(const Ctl *ctl);

/* Verifies and commits a change, and then shows the state of its settings. */
extern CtlExit ctl_commands_change_config(Ctl *ctl, const CtlConfigEdit *edit);

/* Does the same for a change that has rules, and reports what else these change on each node. */
extern CtlExit ctl_commands_change_rules(Ctl *ctl, CtlConfigEdit *edit);

/* Calls the one of these two that suits the change. */
extern CtlExit ctl_commands_change_any(Ctl *ctl, CtlConfigEdit *edit);

/* "config hba" without a file, and "config export". */
extern CtlExit ctl_commands_print_rules(Ctl *ctl);
extern CtlExit ctl_commands_export_config(Ctl *ctl);

/* Returns the shared settings and rules, or ends the program.  The last survey must have found the primary. */
extern CtlSetting *ctl_commands_read_config(const Ctl *ctl);

/*
 * Shows the named settings, or all if the list is empty.  The last survey must
 * have found the primary.  Except after a change, a name that is not in the
 * shared configuration is an error.  After a change, so is a value that no
 * node uses.
 */
extern CtlExit ctl_commands_show_config(const Ctl *ctl, SimpleStringList *names, bool is_after_change);

#endif							/* CTL_CONFIG_COMMANDS_H */
