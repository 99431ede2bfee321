/*-------------------------------------------------------------------------
 *
 * process_tree.h
 *		Finds and signals the descendants of a process, as /proc shows them.
 *
 * A process group ends where a program leaves it (setsid); the chain of
 * parents does not, as long as the root adopts orphans
 * (PR_SET_CHILD_SUBREAPER).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROCESS_TREE_H
#define PG_LEADER_PROCESS_TREE_H

#include <stdbool.h>
#include <sys/types.h>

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

#endif							/* PG_LEADER_PROCESS_TREE_H */
