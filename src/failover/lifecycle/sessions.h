/*-------------------------------------------------------------------------
 *
 * sessions.h
 *		The sessions of a primary that is about to close.
 *
 * A session here is any process that could write: a backend, autovacuum, or another
 * extension's worker.  Walsenders are none, nor is the one that has asked for a switchover.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSIONS_H
#define PG_LEADER_SESSIONS_H

typedef enum SessionKind
{
	SESSIONS_ALL,
	SESSIONS_IN_TRANSACTION,
	SESSIONS_UNBLOCKED			/* that wait for no LWLock */
} SessionKind;

/* Returns how many there are.  A signal other than 0 is sent to each. */
extern int	sessions_signal(SessionKind kind, int signal_number);

/* Has the session that has asked sent its answer, or ended? */
extern bool sessions_requester_is_done(void);

/*
 * From now on, sessions_count_watched() counts the transactions that run now, as long as
 * they do.  With "only_new", it leaves out those that it has counted before.
 */
extern void sessions_watch_transactions(bool only_new);
extern int	sessions_count_watched(void);

#endif							/* PG_LEADER_SESSIONS_H */
