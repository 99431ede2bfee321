/*-------------------------------------------------------------------------
 *
 * config_editor.h
 *		Reads and edits a server's configuration files.
 *
 * The settings of a node are in one file, pg_leader.conf, which postgresql.conf includes
 * in its last line.  Changes stay in memory until ctl_editor_save().
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CONFIG_EDITOR_H
#define CTL_CONFIG_EDITOR_H

#define OWN_CONFIG_FILE		"pg_leader.conf"

typedef struct CtlEditor CtlEditor;

/* Reads postgresql.conf, all that it includes, and postgresql.auto.conf.  Any may be missing. */
extern CtlEditor *ctl_editor_open(const char *config_directory, const char *data_directory);

/* The value that a start would use, or "otherwise" if no file has one. */
extern const char *ctl_editor_get(const CtlEditor *editor, const char *name, const char *otherwise);
extern int	ctl_editor_get_integer(const CtlEditor *editor, const char *name, int otherwise);
extern bool ctl_editor_get_boolean(const CtlEditor *editor, const char *name, bool otherwise);

/* Does the configuration include pg_leader.conf? */
extern bool ctl_editor_has_own_file(const CtlEditor *editor);

/* Sets it in pg_leader.conf, and comments out lines that would override that. */
extern void ctl_editor_set(CtlEditor *editor, const char *name, const char *value);

/* Sets it at the end of postgresql.conf, before pg_leader.conf is included. */
extern void ctl_editor_set_main(CtlEditor *editor, const char *name, const char *value);

/* Removes it from pg_leader.conf, and comments it out elsewhere.  The name may end with "*". */
extern void ctl_editor_unset(CtlEditor *editor, const char *name);

/* shared_preload_libraries: is pg_leader among them, and the list with or without it. */
extern bool ctl_editor_is_preloaded(const CtlEditor *editor);
extern char *ctl_editor_libraries(const CtlEditor *editor, bool with_pg_leader);

/* Prints the changes, and fails if a file that they concern cannot be written. */
extern void ctl_editor_show(const CtlEditor *editor);

/* If this is interrupted, no value is lost.  Returns whether anything has changed. */
extern bool ctl_editor_save(CtlEditor *editor);

/*
 * Puts the lines of pg_leader.conf, but for that setting, in the place where the file is
 * included.  That takes effect at once.  The editor must have no unsaved changes.
 */
extern void ctl_editor_dissolve(CtlEditor *editor, const char *dropped);

#endif							/* CTL_CONFIG_EDITOR_H */
