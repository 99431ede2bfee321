/*-------------------------------------------------------------------------
 *
 * progress.h
 *		Records how far this node's WAL has come, in a file outside of the data directory.
 *
 * The file "progress" in the state directory holds two positions: how far the
 * node has confirmed WAL, or written it as a primary, and how far it knows WAL to
 * be committed.  By the first, the next start detects a loss of WAL.  The
 * second keeps a rejoin from discarding acknowledged commits.
 *
 * Both are lower bounds, recorded after the WAL was flushed.  So the file need not
 * be synced, which would double the cost of a commit: a power failure only makes
 * it older.  For the same reason a failed write is no error.
 *
 * The file has two lines of equal length, overwritten in place: format (1), system
 * identifier, node ID, timeline, LSN, and a CRC-32C of these, all hexadecimal.  A
 * line that is damaged, or belongs to another database, counts as missing.  So does a
 * confirmed position with another node's ID, whereas a committed position is valid for every node.
 *
 * No locks: at any time, only one process writes a line.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROGRESS_H
#define PG_LEADER_PROGRESS_H

#include "raft/raft.h"

/*
 * Reads the position up to which this node has confirmed WAL.  Returns false if the node has never been a
 * standby or a primary with this database.  In either case *confirmed can be all zero, and it can point into
 * the middle of a record.
 */
extern bool progress_read_confirmed(RaftPosition *confirmed);

/*
 * Returns the greatest position that this node has had, and that it knows a quorum to have had; all zero if
 * there is none.  Every legitimate leader's history includes that position, except for a record that is
 * incomplete there.  The node's data may have been replaced since.
 */
extern RaftPosition progress_read_committed(void);

/* These record a new confirmed or committed position, unless the recorded one is greater. */
extern void progress_raise_confirmed(const RaftPosition *position);
extern void progress_raise_committed(const RaftPosition *position);

/*
 * Forgets the confirmed position.  This is for a node that is not a member, and so may join with less WAL than
 * it once had.
 */
extern void progress_reset_confirmed(void);

/*
 * These forget the confirmed or committed position if it is on a later timeline than the given one, which is
 * the latest that the node's cluster or its data has reached.  Such a position stems from an earlier cluster.
 * It protects nothing, and no position of the present cluster could be recorded, as all are lower.
 */
extern void progress_limit_confirmed(uint64 timeline);
extern void progress_limit_committed(uint64 timeline);

/*
 * Returns whether all WAL that a standby confirms is thereby committed, because its copy and the primary's
 * make a quorum.  If so, the walreceiver records the committed position; otherwise the failover worker does.
 * This is never assumed with a stored membership, as the primary may require the quorum of a newer membership
 * than the standby knows.
 */
static inline bool
progress_is_committed_at_once(const RaftMembership *membership)
{
	return !membership_is_stored(membership) && membership_copies(membership).needed == 2;
}

#endif							/* PG_LEADER_PROGRESS_H */
