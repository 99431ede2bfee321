/*-------------------------------------------------------------------------
 *
 * program.h
 *		Runs one of PostgreSQL's own programs, and ends it if it hangs.
 *
 * For the postmaster, and for a child of a worker: the caller waits.  The program and
 * all that it has started end with the caller.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROGRAM_H
#define PG_LEADER_PROGRAM_H

#include "nodes/pg_list.h"

typedef struct Program
{
	const char *name;
	List	   *arguments;		/* the first is its path */
	const char *password;		/* or NULL */

	/* It is ended if it neither prints nor works for so long; 0: never. */
	int			timeout_s;
	bool		has_timed_out;

	/* Gets each line of its output that is not empty. */
	void		(*take_line) (struct Program *program, const char *line);
	void	   *context;
} Program;

/* The program of that name beside this server's own. */
extern void program_begin(Program *program, const char *name);
extern void program_add(Program *program, const char *argument);

/* Has it succeeded? */
extern bool program_run(Program *program);

/* Why this server cannot use that program, as a clause; NULL: it can. */
extern char *program_check(const char *name);

#endif							/* PG_LEADER_PROGRAM_H */
