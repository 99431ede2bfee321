/*-------------------------------------------------------------------------
 *
 * config_editor.h
 *		Reads and edits a server's configuration files.
 *
 * The settings of a node are in one file, pg_leader.conf, which postgresql.conf includes
 * in its last line.  The editor reads the files as they are planned (plan.h), and
 * ctl_editor_save() adds its changes to the plan.
 *
 * A value that may contain a secret, such as a command, never moves to a file that more users can
 * read.  It goes to postgresql.auto.conf instead, which is as private as the data.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_EDITOR_H
#define CTL_CONFIG_EDITOR_H

#include "common/server_files.h"
#include "fe_utils/simple_list.h"

typedef struct CtlEditor CtlEditor;

/* Returns an editor for postgresql.conf, all that it includes, and postgresql.auto.conf.  Any may be missing. */
extern CtlEditor *ctl_editor_open(const char *config_directory, const char *data_directory);

/*
 * Returns the paths of the configuration files that exist, and of the directories of include_dir.  The path of
 * a directory ends with a slash.
 */
extern SimpleStringList ctl_editor_paths(const CtlEditor *editor);

/* Each of these returns the value of a setting that a start would use, or "otherwise" if no file sets it. */
extern const char *ctl_editor_get(const CtlEditor *editor, const char *name, const char *otherwise);
extern int	ctl_editor_get_integer(const CtlEditor *editor, const char *name, int otherwise);
extern bool ctl_editor_get_boolean(const CtlEditor *editor, const char *name, bool otherwise);

/* These return a setting's value in the node's own files, and in the shared configuration, or NULL if it has none. */
extern const char *ctl_editor_get_own(const CtlEditor *editor, const char *name);
extern const char *ctl_editor_get_shared(const CtlEditor *editor, const char *name);

/* Returns the value at the beginning of the text, unquoted as the server would read it in a configuration file. */
extern char *ctl_editor_parse_value(const char *text);

/* Returns whether the configuration includes pg_leader.conf, and that file has any lines. */
extern bool ctl_editor_has_own_file(const CtlEditor *editor);

/*
 * Sets a parameter in pg_leader.conf, and comments out the lines of other files that would override it.  A
 * value that has to override a shared setting goes to postgresql.auto.conf instead.
 */
extern void ctl_editor_set(CtlEditor *editor, const char *name, const char *value);

/*
 * Makes a shared value that is in force the node's own as well, in pg_leader.conf.  Does nothing if there is no such
 * value, or if that file would disclose it, since in postgresql.auto.conf it would override later shared values.
 */
extern void ctl_editor_adopt_shared(CtlEditor *editor, const char *name);

/*
 * Like ctl_editor_set(), but sets the parameter in the file at "path", or in postgresql.conf if the
 * configuration does not include that file.  "source" is the mode of the file that the value comes from, which
 * shows who could read the value so far.
 */
extern void ctl_editor_set_in(CtlEditor *editor, const char *path, const char *name, const char *value, mode_t source);

/*
 * Sets a parameter to a value that a shared one is to override.  A value that pg_leader.conf would disclose goes to
 * INHERITED_FILE in the node directory.  If "node_directory" is NULL, it goes to postgresql.auto.conf after all.
 */
extern void ctl_editor_set_yielding(CtlEditor *editor, const char *node_directory, const char *name, const char *value);

/*
 * Records the values of postgresql.auto.conf as inherited (inherited_list.h), apart from those of the settings in
 * "given", whose items have the form NAME=VALUE.
 */
extern void ctl_editor_mark_inherited(CtlEditor *editor, const SimpleStringList *given);

/* Records one value as inherited, provided that postgresql.auto.conf has it. */
extern void ctl_editor_mark_value(CtlEditor *editor, const char *name, const char *value);

/* Adds a directive such as include_dir to postgresql.conf. */
extern void ctl_editor_include(CtlEditor *editor, const char *directive, const char *path);

/*
 * Updates a pg_leader.conf that version 0.3 has set up outside the data directory, so that a backup which lacks
 * that file can still be restored and started.
 */
extern void ctl_editor_prepare_backups(CtlEditor *editor);

/*
 * Removes a parameter from pg_leader.conf, and comments it out in other files.  The name may end with a
 * wildcard "*".
 */
extern void ctl_editor_unset(CtlEditor *editor, const char *name);

/*
 * ctl_editor_share() makes pg_leader.conf include SHARED_CONFIG_FILE, and assumes that the latter has the given
 * text, but does not write it.  It makes the inherited values of those settings yield to it.  ctl_editor_unshare()
 * copies the shared values into the node's own files, and removes the inclusion and all record of inherited values.
 */
extern void ctl_editor_share(CtlEditor *editor, const char *text);
extern void ctl_editor_unshare(CtlEditor *editor);

/*
 * These look at shared_preload_libraries in the node's own files, and ignore a shared value.  The first returns
 * whether pg_leader is in the list.  The second returns the list, with pg_leader added or removed.
 */
extern bool ctl_editor_is_preloaded(const CtlEditor *editor);
extern char *ctl_editor_libraries(const CtlEditor *editor, bool with_pg_leader);

/* Sets REPLACED_LIBRARIES_SETTING if the user's files have a library that the list in pg_leader.conf lacks. */
extern void ctl_editor_record_replaced_libraries(CtlEditor *editor);

/* Adds the edited files to the plan, in such an order that no value is lost if applying the plan is interrupted. */
extern void ctl_editor_save(CtlEditor *editor);

/*
 * Plans to replace the line that includes pg_leader.conf with that file's lines, except any for the setting
 * "dropped".  pg_leader.conf can then be removed.
 */
extern void ctl_editor_dissolve(CtlEditor *editor, const char *dropped);

/*
 * ctl_editor_rewrite() returns an edited copy of one file's text.  It calls the CtlRewriter for each setting
 * and each directive, which returns the value that the line is to have, or NULL to comment the line out.
 */
typedef const char *(*CtlRewriter) (const char *name, const char *value, void *context);
extern char *ctl_editor_rewrite(const char *text, CtlRewriter rewrite, void *context);

/* Returns whether the name is include, include_if_exists or include_dir. */
extern bool ctl_editor_is_directive(const char *name);

#endif							/* CTL_CONFIG_EDITOR_H */
