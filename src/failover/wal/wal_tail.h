/*-------------------------------------------------------------------------
 *
 * wal_tail.h
 *		Examines the WAL that a standby has received but not replayed, which is called its tail.
 *
 * A node is elected for the WAL that it has received.  But PostgreSQL's recovery takes any invalid record
 * for the end of WAL, and a promotion would silently discard the rest.  That is harmless only if the rest
 * is a single incomplete record.
 *
 * For the failover worker.  The functions ereport(ERROR) if a file cannot be read for a reason other than
 * damage.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_TAIL_H
#define PG_LEADER_WAL_TAIL_H

#include "raft/raft.h"

typedef enum WalTail
{
	WAL_TAIL_EMPTY,				/* there is no tail, or only one incomplete
								 * record */
	WAL_TAIL_REPLAYABLE,		/* the tail begins with a valid record */
	WAL_TAIL_DAMAGED
} WalTail;

/*
 * Classifies the tail.  For WAL_TAIL_DAMAGED, *damage is set to a sentence that says where and what the damage
 * is.  If the tail is an incomplete record, this passes its end to position_observe_incomplete().
 */
extern WalTail wal_tail_examine(char **damage);

/*
 * Like wal_tail_examine(), but for a tail that ends at the given position, which the WAL is known to have
 * reached earlier.  This records nothing.
 */
extern WalTail wal_tail_examine_to(const RaftPosition *end, char **damage);

/*
 * Finds out how much of an incomplete record follows the replayed WAL on disk, and passes its end to
 * position_observe_incomplete().  Call this when recovery has replayed all WAL after a start.  "mark" says
 * whether the node is known to have lost WAL, and up to where.  "has_all_commits" means that this server is
 * known to have every committed record of the present timeline.
 */
extern void wal_tail_recover(const RaftDataMark *mark, bool has_all_commits);

#endif							/* PG_LEADER_WAL_TAIL_H */
