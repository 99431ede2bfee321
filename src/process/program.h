/*-------------------------------------------------------------------------
 *
 * program.h
 *		Runs one of PostgreSQL's own programs, and ends it if it hangs.
 *
 * The caller blocks until the program has exited, so this is for the postmaster and for a child of a
 * worker.  If the caller exits, the program and all processes that it has started are ended.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROGRAM_H
#define PG_LEADER_PROGRAM_H

#include "nodes/pg_list.h"

typedef struct Program
{
	const char *name;
	List	   *arguments;		/* the first argument is the program's path */
	const char *const *environment; /* further variables as NAME=VALUE, and
									 * then NULL; or NULL */

	/*
	 * The program is ended if for this many seconds it neither prints, nor
	 * computes, nor waits for a disk; 0: never.
	 */
	int			timeout_s;
	bool		has_timed_out;

	/*
	 * If not NULL, this is called each time that timeout_s has passed, with
	 * the seconds so far.  If it returns true, the program gets as long
	 * again.
	 */
	bool		(*extends_timeout) (struct Program *program, int idle_s);

	/* Called with each line of the program's output that is not empty. */
	void		(*take_line) (struct Program *program, const char *line);

	/*
	 * If not NULL, this is called after each line, and each second while
	 * there is none.  The program is ended when it returns false.
	 */
	bool		(*goes_on) (struct Program *program);
	void	   *context;
} Program;

/*
 * program_begin() initializes *program to run the program of that name in the directory of this
 * server's executable.  program_add() appends an argument.
 */
extern void program_begin(Program *program, const char *name);
extern void program_add(Program *program, const char *argument);

/* Runs the program, waits for it, and returns whether it has exited with status 0. */
extern bool program_run(Program *program);

/*
 * Checks that the program of that name runs, and has this server's major version.  Returns NULL if so,
 * and otherwise a clause that says what is wrong.
 */
extern char *program_check(const char *name);

#endif							/* PG_LEADER_PROGRAM_H */
