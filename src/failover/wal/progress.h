/*-------------------------------------------------------------------------
 *
 * progress.h
 *		How far this node's WAL has come, recorded apart from the data.
 *
 * The file "progress" in the state directory holds two positions: how far the
 * node has confirmed WAL, or written it as a primary, and how far it knows WAL to
 * be committed.  The first shows at the next start that WAL has been lost.  The
 * second keeps a rejoin from discarding acknowledged commits.
 *
 * Both are lower bounds, recorded after the WAL was flushed.  So the file need not
 * be synced, which would double the cost of a commit: a power failure only makes
 * it older.  For the same reason a failed write is no error.
 *
 * The file has two lines of equal length, overwritten in place: format (1), system
 * identifier, node ID, timeline, LSN, and a CRC-32C of these, all hexadecimal.  A
 * line that is damaged, or belongs to another database, counts as missing.  So does
 * what another node has confirmed; what is committed is so for every node.
 *
 * No locks: at any time, only one process writes a line.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROGRESS_H
#define PG_LEADER_PROGRESS_H

#include "raft/raft.h"

/*
 * False if this node has never followed or led with this database.  *confirmed can
 * be all zero either way, and can point into the middle of a record.
 */
extern bool progress_read_confirmed(RaftPosition *confirmed);

/*
 * The greatest position that this node has had and knows a quorum to have had; all
 * zero if there is none.  Every legitimate leader's history includes it, except
 * for a record that is incomplete there.  The data may have been replaced since.
 */
extern RaftPosition progress_read_committed(void);

/* Each raises the recorded position, and never lowers it. */
extern void progress_raise_confirmed(const RaftPosition *position);
extern void progress_raise_committed(const RaftPosition *position);

/* The node is no member, and may become one with less than it had. */
extern void progress_reset_confirmed(void);

/*
 * Neither the node's cluster nor its data has come beyond that timeline.  So a later
 * position is a former cluster's: it protects nothing, and would hide all that follow.
 */
extern void progress_limit_confirmed(uint64 timeline);
extern void progress_limit_committed(uint64 timeline);

/*
 * Is all that a standby confirms committed, by its own copy and the primary's?  Then
 * the walreceiver records that, and otherwise the failover worker does.  Never with a
 * stored membership, as the primary may count by one that the standby has yet to learn.
 */
static inline bool
progress_is_committed_at_once(const RaftMembership *membership)
{
	return !membership_is_stored(membership) && membership_copies(membership).needed == 2;
}

#endif							/* PG_LEADER_PROGRESS_H */
