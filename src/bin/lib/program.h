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

/* Flag: run the program in the C locale, because its output is to be parsed. */
#define PROGRAM_C_LOCALE		0x01

/* Flag: the program starts children, which have to be killed with it.  Such a program must be named by its path. */
#define PROGRAM_HAS_CHILDREN	0x02

/*
 * If this process runs as root, switches to the given user irrevocably.  Programs that are started afterwards
 * get only a few harmless variables of the environment, as they would from pg_ctlcluster.
 */
extern void ctl_program_become_user(uid_t user);

/*
 * Lets programs inherit the environment even after ctl_program_become_user().  This is for a container, whose
 * environment is meant for its server.
 */
extern void ctl_program_keep_environment(void);

/* Replaces this process with another program, which arguments[0] names by its path.  Does not return. */
extern void ctl_program_execute(const char *const *arguments);

/*
 * Runs a program, waits for it, and returns whether it succeeded.  "arguments" ends with NULL, and its first
 * entry is looked up in PATH.  All that the program prints is returned in *output, or goes to this process's
 * own streams if "output" is NULL.  The program is terminated if this process exits.
 */
extern bool ctl_program_run(const char *const *arguments, int flags, char **output);

/* Like ctl_program_run(), for more output than memory may hold.  "take" gets each line, without its end. */
extern bool ctl_program_run_by_lines(const char *const *arguments, int flags, void (*take) (const char *, void *),
									 void *argument);

/*
 * Like ctl_program_run() with PROGRAM_HAS_CHILDREN and without capturing the output.  While the program runs,
 * "goes_on" is called at the given interval; if it returns false, the program is terminated.
 */
extern bool ctl_program_watch(const char *const *arguments, int64 interval_us, bool (*goes_on) (void *),
							  void *argument);

/* Like ctl_program_run(), but the program reads the file "input" as its standard input. */
extern bool ctl_program_feed(const char *const *arguments, const char *input, char **output);

/* Starts a temporary postmaster, and returns its process ID without waiting.  Its output goes to "output_fd". */
extern pid_t ctl_program_begin(const char *const *arguments, int output_fd);

/*
 * Runs a shell command that the user has given.  Returns NULL if it succeeded, or else the reason for its
 * failure.  The command gets the whole environment.  It is killed after limit_us, but not when this process
 * exits.  Its output goes to the standard error, because the standard output may be JSON.
 */
extern char *ctl_program_run_shell(const char *command, int64 limit_us);

/*
 * Lets the user edit a file.  "editor" is the beginning of a shell command, or NULL for the system's editor.  It gets
 * the whole environment and the standard input, writes to "output_fd", and is terminated if this process exits.
 * Returns NULL if it succeeded, or else the reason for its failure.
 */
extern char *ctl_program_run_editor(const char *editor, const char *path, int output_fd);

/* Sets an environment variable for the next program that is started, and for no other. */
extern void ctl_program_set_variable(const char *name, const char *value);

/* Converts a list of strings to the NULL-terminated array that the functions above take as "arguments". */
extern const char **ctl_program_arguments(const SimpleStringList *list);

#endif							/* PG_LEADER_PROGRAM_H */
