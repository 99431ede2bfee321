/*-------------------------------------------------------------------------
 *
 * shell_needs.h
 *		Finds the programs, files and directories that a shell command, such as archive_command,
 *		needs.
 *
 * The command is only parsed, never run.  Any process may call this.  Memory is allocated with
 * palloc().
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
	const char *search_path;	/* the PATH in which a program is searched;
								 * NULL: not known */
	bool		as_other_user;	/* it is used through sudo or the like, by a
								 * user whose permissions are not known */
	struct ShellNeed *next;
} ShellNeed;

/*
 * Returns a linked list of what the command needs, in the order in which the command names it.
 * "environment" is an array of NAME=value strings that ends with NULL.  If "environment" itself is
 * NULL, the values of all variables count as unknown.
 */
extern const ShellNeed *shell_needs_find(const char *command, char *const *environment);

#endif							/* PG_LEADER_SHELL_NEEDS_H */
