/*-------------------------------------------------------------------------
 *
 * primary_changes.h
 *		Makes the persistent history of the cluster, with a line for each change of primary and each pause of writes.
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

/*
 * For the ticker.  primary_changes_observe() is called in each turn, and notes until when this server accepts
 * writes, and its pauses.  primary_changes_tell() adds that time, and the cause of a resignation, to a message
 * that is otherwise ready to be sent.  primary_changes_learn() takes the same facts from a message that the core
 * has accepted.
 */
extern void primary_changes_observe(const RaftView *view);
extern void primary_changes_tell(const RaftView *view, RaftMessage *message);
extern void primary_changes_learn(const RaftMessage *message);

/*
 * These write into the WAL why this primary is about to stop, for its successor's line of the history.  The
 * first records a switchover, and who has requested it by the ControlCall with that number.  A number of 0
 * means that there is no requester, and also withdraws an earlier record.  The second records a shutdown.
 * For the failover worker.
 */
extern void primary_changes_observe_request(uint64 call_number);
extern void primary_changes_observe_shutdown(void);

/*
 * Adds the line for this node's promotion in "term", and writes the whole history into the WAL.  The failover
 * worker calls this right before the new primary accepts writes.
 */
extern void primary_changes_add(const RaftView *view, uint32 term);

#endif							/* PG_LEADER_PRIMARY_CHANGES_H */
