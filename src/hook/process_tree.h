/*-------------------------------------------------------------------------
 *
 * process_tree.h
 *		Finds and signals the descendants of a process, as /proc shows them.
 *
 * Descendants are found by their chain of parents, not by their process group.  A program can leave
 * its process group (setsid), but it stays a descendant as long as the root adopts orphans
 * (PR_SET_CHILD_SUBREAPER).
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROCESS_TREE_H
#define PG_LEADER_PROCESS_TREE_H

#include <stdbool.h>
#include <sys/types.h>

/* The size of a process name in the kernel, including the terminating zero. */
#define PROCESS_NAME_SIZE	16

/* Why a process still exists after it was signaled to exit.  Later values are worse. */
typedef enum ProcessHold
{
	PROCESS_FREE,				/* no reason is visible */
	PROCESS_WAITS_FOR_DEVICE,	/* in uninterruptible sleep */
	PROCESS_NOT_OURS			/* this user may not signal it */
} ProcessHold;

typedef struct ProcessSurvivor
{
	pid_t		pid;
	char		name[PROCESS_NAME_SIZE];	/* printable ASCII */
	ProcessHold hold;
} ProcessSurvivor;

/*
 * Sends a signal to every current descendant of "root", but not to root itself.  A process that is
 * forked meanwhile may be missed, so call again until none is left.  Returns false, having sent no
 * signal, if the processes cannot be listed or memory runs out.
 */
extern bool process_tree_signal(pid_t root, int signal_number);

/*
 * Finds the living descendant of "root" that has the worst ProcessHold.  Returns false if there is
 * none, or if the processes cannot be listed.
 */
extern bool process_tree_survivor(pid_t root, ProcessSurvivor *survivor);

/*
 * Returns the ID of a living process of this user that has the given name and working directory, or
 * 0 if none is found.
 */
extern pid_t process_tree_find(const char *name, const char *directory);

#endif							/* PG_LEADER_PROCESS_TREE_H */
