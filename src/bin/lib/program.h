/*-------------------------------------------------------------------------
 *
 * program.h
 *		Runs all other programs that pg_leaderctl needs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROGRAM_H
#define PG_LEADER_PROGRAM_H

#include "fe_utils/simple_list.h"

/* Its output is to be parsed. */
#define PROGRAM_C_LOCALE		0x01

/* It has children, which have to end with it.  It must be named by its path. */
#define PROGRAM_HAS_CHILDREN	0x02

/*
 * If we are root, continue as that user, with no way back.  From then on, programs get only
 * a few harmless variables of our environment, as they would from pg_ctlcluster.
 */
extern void ctl_program_become_user(uid_t user);

/* After that: they get all after all.  The environment of a container is meant for its server. */
extern void ctl_program_keep_environment(void);

/* Becomes that program, which is named by its path. */
extern void ctl_program_execute(const char *const *arguments);

/*
 * The arguments end with NULL; the first is looked for in PATH.  Returns whether the
 * program succeeded.  All that it prints goes to *output, or to our own streams if
 * "output" is NULL.  It is ended if we are.
 */
extern bool ctl_program_run(const char *const *arguments, int flags, char **output);

/*
 * The same for a program with children whose output is ours.  "goes_on" is called at that
 * interval, and the program is ended if it returns false.
 */
extern bool ctl_program_watch(const char *const *arguments, int64 interval_us, bool (*goes_on) (void *),
							  void *argument);

/* ctl_program_run() with a file as its standard input. */
extern bool ctl_program_feed(const char *const *arguments, const char *input, char **output);

/* Starts a temporary postmaster, and does not wait for it.  Its output goes to that descriptor. */
extern pid_t ctl_program_begin(const char *const *arguments, int output_fd);

/*
 * A shell command of the user's.  It gets our whole environment, and is not ended if we are,
 * but at the deadline.  It prints to standard error, as our own output may be JSON.  Returns
 * NULL, or why it has failed.
 */
extern char *ctl_program_run_shell(const char *command, int64 deadline_us);

/* For the environment of the next program only. */
extern void ctl_program_set_variable(const char *name, const char *value);

/* A list, as the arguments of these. */
extern const char **ctl_program_arguments(const SimpleStringList *list);

#endif							/* PG_LEADER_PROGRAM_H */
