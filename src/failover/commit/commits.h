/*-------------------------------------------------------------------------
 *
 * commits.h
 *		What clients are told of their commits: nothing that a later primary may not know.
 *
 * commits.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMMITS_H
#define PG_LEADER_COMMITS_H

#include "raft/raft.h"

/* Postmaster, in _PG_init(): have the server's processes do so. */
extern void commits_install(void);

/*
 * Before a statement that reads or writes what clients have stored: wait until
 * nothing of it can be lost.  The transaction's end will wait likewise.
 */
extern void commits_await_certainty(void);

/* This background worker passes on nothing that it reads, so the ends of its transactions need not wait. */
extern void commits_exempt_worker(void);

/*
 * Wait until the commits whose clients were disconnected have become visible.  These
 * clients are going to look for them; and each further commit would occupy another
 * process that cannot be ended.
 *
 * With "may_be_stale", the wait also ends while this primary dismisses its clients.  It takes no
 * further commits then, and those that it has abandoned may stay invisible until it restarts.
 */
extern void commits_await_abandoned(bool may_be_stale);

/*
 * Around COMMIT PREPARED and ROLLBACK PREPARED, which are no commits of their own
 * transaction.  The first refuses with an error.
 */
extern void commits_begin_second_phase(void);
extern void commits_end_second_phase(void);

/* ----------
 * Wakes the backends that sleep in PostgreSQL's wait for synchronous replication
 *
 * That wait keeps a commit invisible, so it should end exactly when the commit is safe.
 * With pg_leader.cluster, synchronous_standby_names achieves that.  A stored membership
 * changes while sessions run, and the setting cannot follow: it takes a reload, which
 * each process does in its own time; it cannot name two quorums, or an incarnation; and
 * only the checkpointer ends the waits when it becomes empty.
 *
 * So then the setting asks for more standbys than can exist.  PostgreSQL puts every
 * commit into its queue and releases none, and pg_leader releases them by its own
 * count: in a walsender after each report, and in the ticker when the rule changes.
 *
 * Safety does not depend on these functions: the backend counts again after the wait.
 * ----------
 */

/*
 * Does pg_leader release commits?  It also does before a cluster has two nodes, as
 * that may grow without a reload.
 */
extern bool commit_queue_is_managed(void);

/* Walsender: release the commits that are safe. */
extern void commit_queue_release(void);

/* Ticker: commits count by this rule from now on.  Waits for no lock. */
extern void commit_queue_set_rule(const RaftCommitRule *rule);

/* Ticker, each turn: do what the last call has left because the queue was locked. */
extern void commit_queue_follow_rule(void);

#endif							/* PG_LEADER_COMMITS_H */
