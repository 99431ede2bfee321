/*-------------------------------------------------------------------------
 *
 * publication.h
 *		What the ticker tells the other processes of its node, in shared memory.
 *
 * The ticker alone uses this, where drive.h says DRIVE_PUBLISH.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PUBLICATION_H
#define PG_LEADER_PUBLICATION_H

#include "shared/published_state.h"

/* All zero before publication_begin().  Others write into "next" only. */
typedef struct Publication
{
	const RaftNode *node;
	int			node_count;		/* the greatest that was published, so that no
								 * entry of a former cluster stays */
	RaftCounters earlier_counters;	/* of this process's predecessors */
	bool		is_postponed;	/* the lock was busy: publish again soon */
	PublishedState next;		/* as published last (published_ns 0: nothing
								 * yet), but for settings, notes and the
								 * commit position, which the ticker fills in
								 * for the next time */
} Publication;

/*
 * Start of the ticker, once it is the only one.  Reads what the last one has
 * published.  "node" need not be initialised yet.
 */
extern void publication_begin(Publication *publication, const RaftNode *node);

/*
 * Publish the view if something in it is new, or if it is half a heartbeat
 * old, or if "force" says so, and wake those who wait for a change.
 *
 * A change waits for the lock: the failover worker and the next ticker rely on
 * finding whatever the peers have been told.  A mere refresh is postponed if the
 * lock is busy, so that a reader that has lost its processor delays no heartbeat.
 * Once the published state is so old that the node counts as down, a refresh
 * waits too; then the lease expires and another node takes over.
 */
extern void publication_publish(Publication *publication, const RaftView *view,
								bool force);

/*
 * End of the ticker: nobody is to wake it any more, and what its core has
 * counted since is added.
 */
extern void publication_end(Publication *publication);

#endif							/* PG_LEADER_PUBLICATION_H */
