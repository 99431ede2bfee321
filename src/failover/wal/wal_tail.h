/*-------------------------------------------------------------------------
 *
 * wal_tail.h
 *		Examines the WAL that a standby has received but not replayed.
 *
 * A node is elected for what it has received.  PostgreSQL's recovery takes any
 * invalid record for the end of WAL, and a promotion would silently discard
 * the rest.  That is right only if the rest is a single incomplete record.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_TAIL_H
#define PG_LEADER_WAL_TAIL_H

#include "raft/raft.h"

typedef enum WalTail
{
	WAL_TAIL_EMPTY,				/* nothing, or one incomplete record */
	WAL_TAIL_REPLAYABLE,		/* begins with a valid record */
	WAL_TAIL_DAMAGED
} WalTail;

/*
 * Failover worker.  For a damaged tail, *damage says where and what.  An incomplete
 * record is noted for position.h.
 */
extern WalTail wal_tail_examine(char **damage);

/* Likewise, if the WAL was once known to end there. */
extern WalTail wal_tail_examine_to(const RaftPosition *end, char **damage);

/*
 * When recovery has replayed all WAL after a start: finds how much of an incomplete
 * record follows on disk, and notes that for position.h.  "has_all_commits": no record
 * of the present timeline is committed that this server lacks.
 */
extern void wal_tail_recover(const RaftDataMark *mark, bool has_all_commits);

#endif							/* PG_LEADER_WAL_TAIL_H */
