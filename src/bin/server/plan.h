/*-------------------------------------------------------------------------
 *
 * plan.h
 *		Collects the changes that a command intends to make to small files: settings, rules and
 *		secrets.
 *
 * The changes are kept in memory, and code that reads through this module sees the files as they will
 * be.  So the whole result can be verified (trial.h) before the first file changes.  The changes are
 * then made in order, and each is undone if the command fails (steps.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PLAN_H
#define PG_LEADER_PLAN_H

#include "fe_utils/simple_list.h"

/*
 * These are like ctl_file_read(), ctl_file_exists() and ctl_directory_list(), but take the planned changes into
 * account.  ctl_plan_list() lists only files, not directories.
 */
extern char *ctl_plan_read(const char *path, size_t *length);
extern bool ctl_plan_exists(const char *path);
extern char **ctl_plan_list(const char *directory);

/* Returns the mode that the file will have if it is written with a mode of 0. */
extern mode_t ctl_plan_mode(const char *path);

/* Returns whether a change of the file is planned. */
extern bool ctl_plan_changes(const char *path);

/* Returns the paths that the planned changes would not leave as they are. */
extern SimpleStringList ctl_plan_list_changed(void);

/* Returns whether the planned changes would leave all files as they are. */
extern bool ctl_plan_is_idle(void);

/*
 * These plan to write a file, to make a symbolic link, and to make a directory.  The arguments are as in
 * files.h.  Missing parent directories will be created.
 */
extern void ctl_plan_write_bytes(const char *path, const char *bytes, size_t length, mode_t mode);
extern void ctl_plan_write(const char *path, const char *text);
extern void ctl_plan_link(const char *path, const char *target);
extern void ctl_plan_directory(const char *path);

/* Plans to replace a symbolic link with a file of the same contents, which only its owner can read. */
extern void ctl_plan_unlink(const char *path);

/*
 * Begins a new stage of the plan.  Within a stage, a later change of a file replaces an earlier one.  Changes
 * in different stages are all made, in order.
 */
extern void ctl_plan_next_stage(void);

/* Discards the planned changes that have not been made yet. */
extern void ctl_plan_discard(void);

/* Declares that a directory will be replaced, so that from now on it appears to contain only the planned files. */
extern void ctl_plan_empty(const char *directory);

/* ctl_plan_verify() fails unless all planned files can be written.  ctl_plan_check_writable() checks one file. */
extern void ctl_plan_verify(void);
extern void ctl_plan_check_writable(const char *path);

/* Makes the planned changes that lie below "directory", or all of them if it is NULL. */
extern void ctl_plan_apply(const char *directory);

/*
 * Makes the changes that were planned below "directory" in the directory "copy" instead, which is about to
 * replace it.  These changes are not undone on failure.
 */
extern void ctl_plan_apply_to_copy(const char *directory, const char *copy);

#endif							/* PG_LEADER_PLAN_H */
