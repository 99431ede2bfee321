/*-------------------------------------------------------------------------
 *
 * last_commits.h
 *		Lets a primary that is shutting down lead until its standbys have the commits that have not waited for them.
 *
 * PostgreSQL sends all WAL before it stops.  But pg_leader's heartbeats have ended by then, so the standbys would elect
 * a leader and drop their streams.  That would lose what was acknowledged without a quorum, by
 * pg_leader.max_unconfirmed_wal or with pg_leader.commit_quorum off.  A primary that has made no such commit does not
 * wait here.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LAST_COMMITS_H
#define PG_LEADER_LAST_COMMITS_H

/*
 * Flushes the WAL, and returns whether the shutdown still has to wait for the standbys to receive it.  It does so for
 * as long as one of them advances.  The caller repeats this until it returns false after all sessions have ended.
 */
extern bool last_commits_are_awaited(void);

/* Ends that wait. */
extern void last_commits_end_wait(void);

#endif							/* PG_LEADER_LAST_COMMITS_H */
