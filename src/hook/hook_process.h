/*-------------------------------------------------------------------------
 *
 * hook_process.h
 *		Runs a shell command below a supervisor, so that nothing of it outlives the hook runner.
 *
 *		hook runner ── supervisor ── sh -c command ── whatever it starts
 *
 * The supervisor leads a session of its own, adopts every orphan among its
 * descendants, and ends when none is left: when the command has ended by
 * itself, what it has left behind is ended, too.  It is no process of the
 * server's: it has none of its memory, sockets or files.  When the hook runner
 * dies, by whatever, the kernel tells the supervisor, which then kills all at
 * once; when the supervisor is killed, the kernel kills the shell, and the hook
 * runner the rest.
 *
 * A postmaster that is process 1, as in a container, adopts what has lost its
 * parents, and takes an exit status other than 0 and 1 for a crash of its own.
 * So the supervisor always ends with status 0, however the command did, which it
 * tells by its socket; and it waits for all the others, so that none of them
 * becomes the postmaster's child.
 *
 * Where that ends: a process that waits for a device, or that runs as another
 * user (by sudo, say), cannot be killed from here.  The command is not over
 * while such a process lives, and the supervisor stays with it; the next hook
 * runner finds that supervisor, and waits too.  But if the supervisor was killed,
 * and then the hook runner ends, nobody knows any more whose the process is.  A
 * process that the command had another one start, a service manager for
 * example, is none of its descendants.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HOOK_PROCESS_H
#define PG_LEADER_HOOK_PROCESS_H

#include "hook/process_tree.h"

/* How to end a command. */
typedef enum HookEnd
{
	HOOK_END_POLITELY,			/* SIGTERM; SIGKILL after the grace */
	HOOK_END_NOW				/* SIGKILL */
} HookEnd;

/* How long a command has between SIGTERM and SIGKILL. */
#define HOOK_GRACE_NS		(3 * CLOCK_NS_PER_S)

typedef enum HookPhase
{
	HOOK_AT_WORK,
	HOOK_ENDING,				/* the shell has ended, but not all that it
								 * has started */
	HOOK_OVER					/* none of it is left */
} HookPhase;

/* Hook runner, once: adopt orphans, have SIGCHLD set the latch. */
extern void hook_process_prepare(void);

/*
 * Start a command with this environment, in the data directory; there must be
 * none.  Returns false, with errno, if it could not; else, in *output_fd, the
 * reading end of a pipe, which does not block, for both of its outputs.
 */
extern bool hook_process_start(const char *command, char *const *environment,
							   int *output_fd);

/* Have the command end, without waiting for it. */
extern void hook_process_end(HookEnd how);

/*
 * How far is it?  Waits for nothing, and buries the dead.  Once it is over,
 * *status is the exit status of the shell, as a shell tells it: 128 and the
 * signal's number if a signal ended it.  Call it again soon while the command
 * is ending: not all that happens then sets the latch.
 */
extern HookPhase hook_process_look(int *status);

/* Which process keeps it from being over, and why?  False: none is seen. */
extern bool hook_process_survivor(ProcessSurvivor *survivor);

/*
 * Does a command of a former hook runner of this data directory live, of this
 * server's life or of one before?  If so, it is told to end once more.  Only
 * while there is no command of this one.
 */
extern bool hook_process_former(ProcessSurvivor *survivor);

#endif							/* PG_LEADER_HOOK_PROCESS_H */
