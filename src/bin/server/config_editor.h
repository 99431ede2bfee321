/*-------------------------------------------------------------------------
 *
 * config_editor.h
 *		Reads and edits a server's configuration files.
 *
 * The settings of a node are in one file, pg_leader.conf, which postgresql.conf includes
 * in its last line.  The editor reads the files as they are planned (plan.h), and
 * ctl_editor_save() adds its changes to the plan.
 *
 * A value that may hold a secret, such as a command, never moves to a file that more users can
 * read.  It goes to postgresql.auto.conf instead, which is as private as the data.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_EDITOR_H
#define CTL_CONFIG_EDITOR_H

#include "fe_utils/simple_list.h"

#define OWN_CONFIG_FILE		"pg_leader.conf"

typedef struct CtlEditor CtlEditor;

/* Reads postgresql.conf, all that it includes, and postgresql.auto.conf.  Any may be missing. */
extern CtlEditor *ctl_editor_open(const char *config_directory, const char *data_directory);

/* Those that exist, and the directories of include_dir, each with a slash at its end. */
extern SimpleStringList ctl_editor_paths(const CtlEditor *editor);

/* The value that a start would use, or "otherwise" if no file has one. */
extern const char *ctl_editor_get(const CtlEditor *editor, const char *name, const char *otherwise);
extern int	ctl_editor_get_integer(const CtlEditor *editor, const char *name, int otherwise);
extern bool ctl_editor_get_boolean(const CtlEditor *editor, const char *name, bool otherwise);

/* The value at the beginning of that text, as the server would read it in a file. */
extern char *ctl_editor_parse_value(const char *text);

/* Does the configuration include pg_leader.conf? */
extern bool ctl_editor_has_own_file(const CtlEditor *editor);

/*
 * Sets it in pg_leader.conf, and comments out lines that would override that.  To override a shared
 * setting, it uses postgresql.auto.conf.
 */
extern void ctl_editor_set(CtlEditor *editor, const char *name, const char *value);

/*
 * The same in that file, or in postgresql.conf if the configuration has no such file.  "source" is
 * the mode of the file that the value comes from.
 */
extern void ctl_editor_set_in(CtlEditor *editor, const char *path, const char *name, const char *value, mode_t source);

/* Adds a directive such as include_dir to postgresql.conf. */
extern void ctl_editor_include(CtlEditor *editor, const char *directive, const char *path);

/* Lets a backup do without a pg_leader.conf that version 0.3 has written outside the data directory. */
extern void ctl_editor_prepare_backups(CtlEditor *editor);

/* Removes it from pg_leader.conf, and comments it out elsewhere.  The name may end with "*". */
extern void ctl_editor_unset(CtlEditor *editor, const char *name);

/*
 * The first includes SHARED_CONFIG_FILE, and takes it to have that text, but does not write it.  The
 * second makes its values the node's own.
 */
extern void ctl_editor_share(CtlEditor *editor, const char *text);
extern void ctl_editor_unshare(CtlEditor *editor);

/* The node's own shared_preload_libraries: is pg_leader among them, and the list with or without it. */
extern bool ctl_editor_is_preloaded(const CtlEditor *editor);
extern char *ctl_editor_libraries(const CtlEditor *editor, bool with_pg_leader);

/* If applying the plan is interrupted, no value is lost. */
extern void ctl_editor_save(CtlEditor *editor);

/*
 * Plans to put the lines of pg_leader.conf, but for that setting, in the place where the file is
 * included.  The file can then be removed.
 */
extern void ctl_editor_dissolve(CtlEditor *editor, const char *dropped);

/*
 * Copies the text of one file.  For each setting and each directive, the function returns the
 * value that it is to have, or NULL to comment it out.
 */
typedef const char *(*CtlRewriter) (const char *name, const char *value, void *context);
extern char *ctl_editor_rewrite(const char *text, CtlRewriter rewrite, void *context);
extern bool ctl_editor_is_directive(const char *name);

#endif							/* CTL_CONFIG_EDITOR_H */
