/*-------------------------------------------------------------------------
 *
 * command.h
 *		Runs another program under a supervisor, so that it ends with its caller.
 *
 * A program may fork: a shell does, and pg_basebackup forks a process that would stream WAL forever if
 * only its parent were killed.  So a supervisor process stands between the caller and the program.  It
 * kills the program's process group when the caller closes the socket between the two, or dies.  The
 * supervisor also reaps what it kills, because a postmaster with process ID 1 would otherwise adopt
 * those processes, and take their exit for a crash.
 *
 * Both the server and pg_leaderctl use this.  The caller provides the supervisor's process: the child
 * of a job (process/job.h), or a plain fork().
 *
 * The hook that runs when the leader changes has a supervisor of its own, which also finds processes
 * that have left the process group.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMMAND_H
#define PG_LEADER_COMMAND_H

typedef struct Command
{
	const char *const *arguments;	/* the program's path first, NULL last */

	/*
	 * Spare the processes that the program leaves behind when it exits by
	 * itself.
	 */
	bool		may_leave_processes;

	/* Called in the program's process before exec(); may be NULL. */
	void		(*prepare) (void);
} Command;

/*
 * Runs the command, with the calling process as its supervisor, and returns whether it exited with status 0.
 * The command inherits the environment and the standard files.  It is killed as soon as "socket", which may be
 * any kind of descriptor, becomes readable.
 */
extern bool command_supervise(const Command *command, int socket);

#endif							/* PG_LEADER_COMMAND_H */
