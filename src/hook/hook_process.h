/*-------------------------------------------------------------------------
 *
 * hook_process.h
 *		Runs a shell command below a supervisor, so that nothing of it outlives the hook runner.
 *
 *		hook runner ── supervisor ── sh -c command ── whatever it starts
 *
 * The supervisor leads a session of its own, adopts every orphan among its descendants, and exits
 * when none is left.  When the shell exits, the supervisor terminates the processes that it has
 * left behind.  The supervisor is not a server process: it has none of the server's memory, sockets
 * or files.  If the hook runner dies for any reason, the kernel signals the supervisor, which then
 * kills all its descendants at once.  If the supervisor is killed, the kernel kills the shell, and
 * the hook runner kills the rest.
 *
 * A postmaster that is process 1, as in a container, adopts orphans, and takes an exit status other
 * than 0 and 1 for a crash of one of its own children.  So the supervisor always exits with status
 * 0, and reports the command's status through a socket.  It also reaps all the other processes, so
 * that none of them becomes the postmaster's child.
 *
 * There are limits.  A process that is blocked on a device, or that runs as another user (through
 * sudo, say), cannot be killed from here.  The command is not over while such a process exists, so
 * the supervisor stays, and the next hook runner finds that supervisor and waits too.  But if the
 * supervisor was killed, and then the hook runner exits, the process can no longer be traced to the
 * command.  A process that another program, such as a service manager, starts for the command is
 * not among the descendants at all.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HOOK_PROCESS_H
#define PG_LEADER_HOOK_PROCESS_H

#include "hook/process_tree.h"

/* How to end a command. */
typedef enum HookEnd
{
	HOOK_END_POLITELY,			/* SIGTERM, then SIGKILL after HOOK_GRACE_NS */
	HOOK_END_NOW				/* SIGKILL */
} HookEnd;

/* How long a command has between SIGTERM and SIGKILL. */
#define HOOK_GRACE_NS		(3 * CLOCK_NS_PER_S)

typedef enum HookPhase
{
	HOOK_AT_WORK,
	HOOK_ENDING,				/* the shell has exited, but not all the
								 * processes that it started */
	HOOK_OVER					/* no process of the command is left */
} HookPhase;

/* Makes the hook runner adopt orphaned descendants, and SIGCHLD set its latch.  Call this once. */
extern void hook_process_prepare(void);

/*
 * Starts a command with the given environment, in the data directory.  The previous command must be
 * over.  On success, *output_fd is the nonblocking read end of a pipe that carries the command's
 * stdout and stderr.  Returns false, with errno set, on failure.
 */
extern bool hook_process_start(const char *command, char *const *environment,
							   int *output_fd);

/* Asks the supervisor to terminate the command.  Does not wait for that. */
extern void hook_process_end(HookEnd how);

/*
 * Reaps the children that have exited, without blocking, and returns the phase of the command.
 * With HOOK_OVER, *status is the shell's exit status, or 128 plus the signal's number if a signal
 * killed the shell.  After HOOK_ENDING the caller has to poll, because not every event of that
 * phase sets the latch.
 */
extern HookPhase hook_process_look(int *status);

/*
 * Finds a process of the command that has not exited yet, and the reason.  Returns false if none is
 * found.
 */
extern bool hook_process_survivor(ProcessSurvivor *survivor);

/*
 * Returns whether a command is still running that a previous hook runner started in this data
 * directory, possibly before a restart of the server.  If so, its supervisor is asked again to kill
 * it, and *survivor describes one of its processes.  Call this only while this hook runner has no
 * command of its own.
 */
extern bool hook_process_former(ProcessSurvivor *survivor);

#endif							/* PG_LEADER_HOOK_PROCESS_H */
