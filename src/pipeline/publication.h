/*-------------------------------------------------------------------------
 *
 * publication.h
 *		Publishes the ticker's view of the election in shared memory.
 *
 * For the ticker alone, where drive.h says DRIVE_PUBLISH.  Takes SharedState.lock exclusively, and
 * only copies under it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PUBLICATION_H
#define PG_LEADER_PUBLICATION_H

#include "raft/raft.h"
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
 * Reads what the previous ticker has published.  To be called once this ticker is the only one;
 * "node" need not be initialized yet.
 */
extern void publication_begin(Publication *publication, const RaftNode *node);

/*
 * Publishes the view if something in it is new, or if the published one is half a heartbeat old, or
 * if "force" says so, and wakes the processes that wait for a change.
 */
extern void publication_publish(Publication *publication, const RaftView *view, bool force);

/* At the ticker's exit: withdraws its latch, and publishes the final counters of its core. */
extern void publication_end(Publication *publication);

#endif							/* PG_LEADER_PUBLICATION_H */
