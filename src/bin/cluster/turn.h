/*-------------------------------------------------------------------------
 *
 * turn.h
 *		Lets runs of a command that began on several hosts at once take turns.
 *
 * The first run does the work.  Each later one waits for it, learns when the first of them began
 * and who led then, and does only what is still missing.  So together they have the result of one
 * run, and a run that is killed is continued by the next.
 *
 * A run announces itself in the application_name of an idle session at each server, so a run that
 * is killed holds nobody up.  The order is that of Lamport's bakery algorithm, which needs any two
 * runs to reach one server in common.  If they do not, or a wait is over, they go on side by side.
 * That is safe, as the servers check each step: turns only save work.
 *
 * A run that begins just after the others have ended learns the same from their note (run_note.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_TURN_H
#define CTL_TURN_H

#include "bin/cluster/run_note.h"
#include "bin/ctl.h"

typedef struct CtlTurn
{
	/* Of the earliest run with the same arguments, which may be this one. */
	int64		began_us;		/* by ctl_clock_now_us() */
	int			leader_id;		/* at that time; -1: not known */
	bool		is_shared;		/* there was another such run */

	/*
	 * What the last run has left if it had the same arguments, and what this
	 * one leaves.
	 */
	char		memo[CTL_MEMO_SIZE];

	/* For turn.c alone. */
	struct CtlTurn *next;
	CtlServers	servers;
	CtlNode    *nodes;
	bool	   *is_asked;
	int			count;
	const char *queue;
	uint32		purpose;
	uint32		id;
	uint32		ticket;
	uint32		adopted_ticket; /* of the run that has told leader_id */
	pid_t		owner;
	int64		own_began_us;
	int64		answer_us;
	bool		is_silent;
	bool		is_late;

	/*
	 * As announced.  What a late run has from a note is not true of the
	 * others.
	 */
	int64		told_began_us;
	int			told_leader_id;

	CtlRunNote	note;			/* the one that it continues, or empty */
} CtlTurn;

/*
 * Returns when no earlier run is in that queue, after limit_us, or when is_interrupted() says so,
 * unless that is NULL.  The queue is named after the command.  A dry run takes no turn.
 */
extern CtlTurn *ctl_turn_take(const Ctl *ctl, const char *queue, int64 limit_us, bool (*is_interrupted) (void));

/* Goes to the end of the queue, and waits as above. */
extern void ctl_turn_yield(CtlTurn *turn, int64 limit_us);

/* For a run that leaves something out.  If that is because it is late, tells the user how to repeat the command. */
extern void ctl_turn_explain(const CtlTurn *turn);

/* Announces the run again, as servers that have restarted have forgotten it. */
extern void ctl_turn_renew(CtlTurn *turn);

/*
 * The next run may go on.  This also happens when the program ends.  Returns how many servers
 * have taken the note.
 */
extern int	ctl_turn_end(CtlTurn *turn);

#endif							/* CTL_TURN_H */
