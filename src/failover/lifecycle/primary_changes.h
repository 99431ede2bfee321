/*-------------------------------------------------------------------------
 *
 * primary_changes.h
 *		Makes the persistent history of the cluster, with a line for each change of primary.
 *
 * primary_changes.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PRIMARY_CHANGES_H
#define PG_LEADER_PRIMARY_CHANGES_H

#include "raft/raft.h"

/*
 * For the postmaster: the size of the shared memory, and its creation, which also loads the history from its
 * file.
 */
extern Size primary_changes_size(void);
extern void primary_changes_prepare(void);

/* For the ticker, in each turn: notes whether this node has created its cluster, and whether it accepts writes. */
extern void primary_changes_observe(const RaftView *view);

/*
 * Adds the line for this node's promotion in "term", and writes the whole history into the WAL.  The failover
 * worker calls this right before the new primary accepts writes.
 */
extern void primary_changes_add(const RaftView *view, uint32 term);

#endif							/* PG_LEADER_PRIMARY_CHANGES_H */
