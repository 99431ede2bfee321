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

#include <stdbool.h>
#include <sys/types.h>

#include "lib/stringinfo.h"

/* ----------
 * Signals for a process's descendants, wherever in the tree they are, and what there is to
 * know of those that do not end
 *
 * A process group ends where a program leaves it (setsid); the chain of
 * parents does not, as long as the root adopts orphans
 * (PR_SET_CHILD_SUBREAPER).
 * ----------
 */

/* Of the kernel's, with the zero at the end. */
#define PROCESS_NAME_SIZE	16

/* Why a process lives that was told to end, the worst last. */
typedef enum ProcessHold
{
	PROCESS_FREE,				/* no reason to be seen */
	PROCESS_WAITS_FOR_DEVICE,	/* the kernel lets no signal end it */
	PROCESS_NOT_OURS			/* the kernel lets this user send it none */
} ProcessHold;

typedef struct ProcessSurvivor
{
	pid_t		pid;
	char		name[PROCESS_NAME_SIZE];	/* printable ASCII */
	ProcessHold hold;
} ProcessSurvivor;

/*
 * Send a signal to every descendant of "root" that there is at this moment,
 * but not to root itself.  One that is forked meanwhile may be missed: call
 * again until none is left.  False: the processes cannot be listed, or memory
 * ran out, and no signal was sent.
 */
extern bool process_tree_signal(pid_t root, int signal_number);

/*
 * Of the descendants that live, the one that is held worst.  False: there is
 * none, or they cannot be listed.
 */
extern bool process_tree_survivor(pid_t root, ProcessSurvivor *survivor);

/*
 * A living process of that name, of this user's, that works in that directory;
 * 0: there is none to be seen.
 */
extern pid_t process_tree_find(const char *name, const char *directory);

/* ----------
 * The command and its supervisor
 * ----------
 */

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

/* ----------
 * What a hook writes, line by line into the server log
 * ----------
 */

/* Longest part of a line that is logged as one, in bytes. */
#define HOOK_LINE_MAX		1024

/* Of one run, as much as this is logged; the rest is counted. */
#define HOOK_LOGGED_LINES	500
#define HOOK_LOGGED_BYTES	(64 * 1024)

typedef struct HookOutput
{
	uint64		sequence;		/* of the change that the run tells of */
	char		line[HOOK_LINE_MAX + 1];	/* what was not logged yet */
	int			length;
	uint64		logged_lines;
	uint64		logged_bytes;
	uint64		dropped_bytes;
	uint64		digest;			/* of all lines, logged or not */
	uint64		digest_before;	/* that of the repetition before; 0: there was
								 * none, or it said nothing */
	bool		is_repetition;
	bool		is_held;		/* nothing is logged yet: held_lines has it */
	StringInfoData held_lines;	/* each with its end; data is NULL before the
								 * first run that holds them */
} HookOutput;

/*
 * A run begins.  Of a repetition nothing is logged before
 * hook_output_release(), and nothing at all unless that comes, or it says
 * something else than the repetition before.
 */
extern void hook_output_begin(HookOutput *output, uint64 sequence,
							  bool is_repetition);

/* Log what was held back, and hold back no more. */
extern void hook_output_release(HookOutput *output);

typedef enum HookOutputResult
{
	HOOK_OUTPUT_SOME,			/* something was taken, there may be more */
	HOOK_OUTPUT_NONE,			/* there is nothing at the moment */
	HOOK_OUTPUT_END				/* nor will there be: no writer is left */
} HookOutputResult;

/* Take what the pipe has at the moment, a limited amount. */
extern HookOutputResult hook_output_read(HookOutput *output, int fd);

/* The run is over: log what is left, and how much was not logged. */
extern void hook_output_finish(HookOutput *output);

#endif							/* PG_LEADER_HOOK_PROCESS_H */
