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

/* All zero before publication_begin().  Code outside publication.c may change only "next". */
typedef struct Publication
{
	const RaftNode *node;
	int			node_count;		/* greatest count published, so that a
								 * previous cluster's entries get cleared */
	RaftCounters earlier_counters;	/* totals of the previous tickers */
	bool		is_postponed;	/* the lock was busy: publish again soon */

	/*
	 * The state as last published; its published_ns is 0 if nothing has been
	 * yet.  The ticker updates the settings, notes and commit position in it
	 * for the next publication.
	 */
	PublishedState next;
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
