/*-------------------------------------------------------------------------
 *
 * commits.h
 *		Keeps clients from being told of a commit that a later primary might not have.
 *
 * commits.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMMITS_H
#define PG_LEADER_COMMITS_H

#include "raft/raft.h"

/* Installs the hooks that make each commit wait for a quorum.  The postmaster calls this in _PG_init(). */
extern void commits_install(void);

/*
 * These wait until no commit that is visible on this server can be lost by a failover.  One of them is to be called
 * before a statement that reads or writes what clients have stored.  The end of the transaction then waits in the
 * same way.  The session ends if its client leaves meanwhile.
 *
 * A commit is *abandoned* when its wait is interrupted and its client is disconnected.  It stays invisible, so no
 * reader waits for it.
 */

/* For a statement that only reads.  On a stranded leader, this returns at once whether the data can be shown. */
extern bool commits_await_reading(void);

/*
 * For a statement that writes.  Returns false on a stranded leader.  The process of an abandoned commit cannot be
 * ended, so this also waits while such processes take a large part of the connections.
 */
extern bool commits_await_writing(void);

/* For a statement that tells the outcome of a transaction, which may be an abandoned one.  This waits for all those. */
extern void commits_await_outcomes(void);

/* Waits until a quorum has all unconfirmed commits (unconfirmed.h) that are visible now. */
extern void commits_await_unconfirmed(void);

/* Returns whether this server is a promoted leader that has long waited for a quorum for its first record. */
extern bool commits_is_stranded(void);

/*
 * Notes that a statement of this transaction writes, so that its commit waits for the lease even if it leaves no
 * WAL, as with an unlogged or a foreign table, a sequence or NOTIFY.
 */
extern void commits_observe_write(void);

/*
 * Waits while this primary lacks its lease, but only as long as dismissal_lapse_is_brief() is true.  The wait can
 * be interrupted.
 */
extern void commits_await_brief_lapse(void);

/*
 * Declares that this background worker passes on nothing that it reads, and writes nothing that a failover has
 * to preserve.  Like those of autovacuum, its transactions then neither need the lease nor wait for a quorum.
 */
extern void commits_exempt_worker(void);

/*
 * Does the same for the current transaction of a backend, and returns true.  Returns false instead if the
 * transaction has read or written anything.  The caller has to ensure that it ends after one statement.
 */
extern bool commits_exempt_transaction(void);

/*
 * To be called before and after COMMIT PREPARED and ROLLBACK PREPARED, to make them wait for a quorum.  The
 * transaction callbacks do not cover them, as they do not commit the session's own transaction.  The first
 * function waits for the lease, and raises an error if this server ceases to be the primary instead.
 */
extern void commits_begin_second_phase(void);
extern void commits_end_second_phase(void);

/* ----------
 * Waking the backends that sleep in PostgreSQL's wait for synchronous replication
 *
 * That wait keeps a commit invisible, so it should end exactly when the commit is safe.  With a fixed list in
 * pg_leader.cluster, synchronous_standby_names achieves that.  But a stored membership changes while sessions
 * run, and the setting cannot follow it: a change takes a reload, which each process does in its own time;
 * the setting cannot name two quorums, or an incarnation; and only the checkpointer ends the waits when it
 * becomes empty.
 *
 * So with a stored membership, the setting asks for more standbys than can exist.  PostgreSQL puts every
 * commit into its queue and releases none, and pg_leader releases them by its own count: in a walsender after
 * each report, and in the ticker when the commit rule changes.
 *
 * Safety does not depend on these functions, because the backend counts the copies again after the wait.
 * ----------
 */

/*
 * Returns whether pg_leader, rather than PostgreSQL, releases waiting commits.  That is so with a stored
 * membership, and also while the cluster has fewer than two nodes, as it may then grow without a reload.
 */
extern bool commit_queue_is_managed(void);

/* Wakes the commits and the consumers that the standbys' reports have made safe to go on.  For a walsender. */
extern void commit_queue_release(void);

/* Makes "rule" the rule by which commits are counted from now on.  For the ticker; waits for no lock. */
extern void commit_queue_set_rule(const RaftCommitRule *rule);

/*
 * Releases the commits that commit_queue_set_rule() could not, because the queue was locked.  The ticker
 * calls this in each iteration of its loop.
 */
extern void commit_queue_follow_rule(void);

#endif							/* PG_LEADER_COMMITS_H */
