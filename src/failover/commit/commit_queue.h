/*-------------------------------------------------------------------------
 *
 * commit_queue.h
 *		Wakes the backends that sleep in PostgreSQL's wait for synchronous replication.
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
 *
 * Runs in the members' walsenders, and in the ticker.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMMIT_QUEUE_H
#define PG_LEADER_COMMIT_QUEUE_H

#include "raft/raft.h"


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

#endif							/* PG_LEADER_COMMIT_QUEUE_H */
