/*-------------------------------------------------------------------------
 *
 * walsenders.h
 *		What the walsenders know about the members' copies of the WAL, and the commit position that follows
 *		from that.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WALSENDERS_H
#define PG_LEADER_WALSENDERS_H

#include "access/xlogdefs.h"

/* Returns whether the membership contains the given node, with the given incarnation. */
extern bool walsenders_is_member(int32 node_id, uint64 incarnation);

/* Returns how far WAL has been sent to a member, or 0 if the member does not stream from this server. */
extern XLogRecPtr walsenders_sent_to(int32 node_id);

/* Returns how far a member has reported WAL as flushed, or 0 if it has reported nothing or does not stream. */
extern XLogRecPtr walsenders_flushed_by(int32 node_id);

/*
 * Returns how far the given incarnation of a node has reported WAL as flushed, whether or not the membership
 * contains it.  Returns 0 if that incarnation does not stream from this server.
 */
extern XLogRecPtr walsenders_confirmed_by(int32 node_id, uint64 incarnation);

/* Returns how far a member has reported WAL as replayed, or 0 if it has reported nothing or does not stream. */
extern XLogRecPtr walsenders_applied_by(int32 node_id);

/*
 * Returns the greatest WAL position that a quorum is known to have confirmed since this primary was promoted,
 * whatever pg_leader.commit_quorum says.  The result never decreases.  It is 0 on a standby, and until a
 * record of the primary's own timeline is committed.  Any process may call this: it takes only spinlocks, and
 * raises no error.
 */
extern XLogRecPtr walsenders_committed(void);

/*
 * Returns whether the WAL up to "lsn" is committed.  This is cheaper than walsenders_committed(), as it
 * counts the copies only if the last known position is not enough.
 */
extern bool walsenders_have_committed(XLogRecPtr lsn);

/* Returns how much of the WAL up to the commit position "committed" a quorum has also replayed. */
extern XLogRecPtr walsenders_applied(XLogRecPtr committed);

/* Returns whether a member's stream has not yet reached the end of the WAL since it began. */
extern bool walsenders_is_catching_up(int32 node_id);

#endif							/* PG_LEADER_WALSENDERS_H */
