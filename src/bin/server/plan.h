/*-------------------------------------------------------------------------
 *
 * plan.h
 *		The changes of small files that a command intends: settings, rules and secrets.
 *
 * They are collected in memory, and whatever reads through this module sees the files as they
 * will be.  So the whole result can be verified (trial.h) before the first file changes.  The
 * changes are then made in their order, and each is undone if the command fails (steps.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PLAN_H
#define PG_LEADER_PLAN_H

/* As ctl_file_read(), ctl_file_exists() and ctl_directory_list(), but with the changes.  The list has only files. */
extern char *ctl_plan_read(const char *path, size_t *length);
extern bool ctl_plan_exists(const char *path);
extern char **ctl_plan_list(const char *directory);

/* The mode that the file will have, if it is written with mode 0. */
extern mode_t ctl_plan_mode(const char *path);

/* Will that file be written? */
extern bool ctl_plan_changes(const char *path);

/* As ctl_file_write_bytes() and its relatives.  Missing directories are made. */
extern void ctl_plan_write_bytes(const char *path, const char *bytes, size_t length, mode_t mode);
extern void ctl_plan_write(const char *path, const char *text);
extern void ctl_plan_link(const char *path, const char *target);
extern void ctl_plan_directory(const char *path);

/* A link becomes a private file with the same contents. */
extern void ctl_plan_unlink(const char *path);

/* A later change of a file replaces an earlier one, unless this was called in between. */
extern void ctl_plan_next_stage(void);

/* Forgets the changes that are not made yet. */
extern void ctl_plan_discard(void);

/* The directory will be replaced, so it holds only what is planned from now on. */
extern void ctl_plan_empty(const char *directory);

/* Fails unless each file can be written, or that one. */
extern void ctl_plan_verify(void);
extern void ctl_plan_check_writable(const char *path);

/* Makes the changes below that directory, or with NULL all. */
extern void ctl_plan_apply(const char *directory);

/* The same, but in another directory, which is about to take the place of the first. */
extern void ctl_plan_apply_to_copy(const char *directory, const char *copy);

#endif							/* PG_LEADER_PLAN_H */
