/*-------------------------------------------------------------------------
 *
 * ticket.h
 *		Queues the runs of a command that began on several hosts at once.
 *
 * A run is one invocation of pg_leaderctl.  The first run does the work.  Each
 * later run waits for it, learns when the first run began and which node led
 * at that time, and does only what is still missing.  So together they have
 * the result of one run, and a run that is killed is continued by the next.
 *
 * A run announces itself in the application_name of an idle session at each
 * server, so the announcement of a killed run disappears and blocks no other
 * run.  The order is that of Lamport's bakery algorithm, which requires that
 * any two runs reach one server in common.  If they do not, or if a wait times
 * out, the runs proceed concurrently.  That is safe, because the servers check
 * each step: tickets only save work.
 *
 * A run that begins just after the others have ended gets the same information
 * from their memo (run_memo.h).
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_TICKET_H
#define CTL_TICKET_H

#include "bin/cluster/run_memo.h"
#include "bin/ctl.h"

typedef struct CtlTicket
{
	/*
	 * These describe the earliest run with the same arguments, which may be
	 * this run.
	 */
	int64		began_us;		/* its start, by ctl_clock_now_us() */
	int			leader_id;		/* the leader at that time; -1: not known */
	bool		is_shared;		/* there was another run with these arguments */

	/*
	 * The command's own data: what the previous run has left, if it had the
	 * same arguments.  The caller may change it, and ctl_ticket_end() leaves
	 * it for the next run.
	 */
	char		payload[CTL_PAYLOAD_SIZE];

	/* The remaining fields are private to ticket.c. */
	struct CtlTicket *next;
	CtlServers	servers;
	CtlNode    *nodes;
	bool	   *is_asked;
	int			count;
	const char *queue;
	uint32		purpose;
	uint32		id;
	uint32		number;
	uint32		adopted_number; /* number of the run from which told_leader_id
								 * was taken */
	pid_t		owner;
	int64		own_began_us;
	int64		answer_us;
	bool		is_silent;
	bool		is_late;

	/*
	 * The start and the leader that this run announces.  They exclude what a
	 * late run has read from a memo, since that does not apply to the other
	 * runs.
	 */
	int64		told_began_us;
	int			told_leader_id;

	CtlRunMemo	memo;			/* the memo that this run continues, or an
								 * empty one */
} CtlTicket;

/*
 * Joins the named queue, which is usually named after the command, and waits
 * until no earlier run is left in it.  Also returns after limit_us, or when
 * is_interrupted(), which may be NULL, returns true.  A dry run does not join
 * the queue.
 */
extern CtlTicket *ctl_ticket_take(const Ctl *ctl, const char *queue, int64 limit_us, bool (*is_interrupted) (void));

/* Moves this run to the end of its queue, and waits as ctl_ticket_take() does. */
extern void ctl_ticket_yield(CtlTicket *ticket, int64 limit_us);

/*
 * To be called by a run that skips some work.  If the reason is that the run
 * is late (run_memo.h), tells the user how to repeat the command.
 */
extern void ctl_ticket_explain(const CtlTicket *ticket);

/*
 * Announces the run again at all servers, since a server that has restarted
 * has lost the announcement.  Those that the command has just found silent are
 * left out.
 */
extern void ctl_ticket_renew(CtlTicket *ticket, const Ctl *ctl);

/*
 * Leaves the queue, so that the next run can proceed, and writes the run's
 * memo.  This also happens when the program exits.
 */
extern void ctl_ticket_end(CtlTicket *ticket);

#endif							/* CTL_TICKET_H */
