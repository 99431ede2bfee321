/*-------------------------------------------------------------------------
 *
 * shell_needs.h
 *		What a shell command, such as archive_command, needs of its host.
 *
 * The command is only read, never run.  Any process.  Allocates with palloc().
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SHELL_NEEDS_H
#define PG_LEADER_SHELL_NEEDS_H

typedef enum ShellNeedKind
{
	SHELL_NEEDS_PROGRAM,
	SHELL_NEEDS_FILE,
	SHELL_NEEDS_DIRECTORY
} ShellNeedKind;

typedef struct ShellNeed
{
	ShellNeedKind kind;
	const char *name;
	const char *search_path;	/* of a program; NULL: it is not known */
	bool		as_other_user;	/* whose rights are not known */
	struct ShellNeed *next;
} ShellNeed;

/*
 * Returns the needs in the order of the command.  "environment" has strings NAME=value, and ends
 * with NULL.  Without an environment, all variables are unknown.
 */
extern const ShellNeed *shell_needs_find(const char *command, char *const *environment);

#endif							/* PG_LEADER_SHELL_NEEDS_H */
