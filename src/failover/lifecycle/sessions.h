/*-------------------------------------------------------------------------
 *
 * sessions.h
 *		Counts and signals the sessions of a primary that is about to hand over or stop.
 *
 * A session here is any process that could write: a backend, an autovacuum worker, or another extension's
 * worker.  Walsenders do not count, nor does the backend that has requested a switchover.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSIONS_H
#define PG_LEADER_SESSIONS_H

typedef enum SessionKind
{
	SESSIONS_ALL,
	SESSIONS_IN_TRANSACTION,

	/* The sessions that are waiting neither for an LWLock nor in a commit. */
	SESSIONS_UNBLOCKED
} SessionKind;

/* Returns the number of sessions of the given kind, and sends each the signal, unless that is 0. */
extern int	sessions_signal(SessionKind kind, int signal_number);

/* Returns whether the session that has requested the switchover has sent its client the result, or has ended. */
extern bool sessions_requester_is_done(void);

/* Terminates that session too.  Returns whether it has yet to end, and is not blocked. */
extern bool sessions_end_requester(void);

/*
 * Takes note of the transactions that are running now, except those of autovacuum.  With "only_new", those
 * that were already running at the previous call are left out.
 */
extern void sessions_watch_transactions(bool only_new);

/* Returns how many of the transactions that sessions_watch_transactions() has noted are still running. */
extern int	sessions_count_watched(void);

#endif							/* PG_LEADER_SESSIONS_H */
