/*-------------------------------------------------------------------------
 *
 * command.h
 *		Runs another program under a supervisor, so that it ends with its caller.
 *
 * A program may fork: a shell does, and pg_basebackup forks a process that would stream
 * WAL for ever if only its parent were killed.  So a supervisor stands between the
 * caller and the program.  It kills the program's process group when the caller closes
 * their socket, or dies.  It reaps what it kills, as a postmaster with process ID 1
 * would adopt those processes, and take their end for a crash.
 *
 * For the server and for pg_leaderctl.  The caller provides the process: the child of a job
 * (process/child_process.h), or a plain fork().
 *
 * The hook has a supervisor of its own, which also finds what has left the process group.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMMAND_H
#define PG_LEADER_COMMAND_H

typedef struct Command
{
	const char *const *arguments;	/* its path first, NULL last */

	/* What it leaves running when it ends by itself is not killed. */
	bool		may_leave_processes;

	/* Called in the program's process before exec(); or NULL. */
	void		(*prepare) (void);
} Command;

/*
 * Supervisor: run the command, with this process's environment and standard files,
 * until it ends or the socket, or any other descriptor, becomes readable.  Has it ended
 * with status 0?
 */
extern bool command_supervise(const Command *command, int socket);

#endif							/* PG_LEADER_COMMAND_H */
