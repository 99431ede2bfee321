/*-------------------------------------------------------------------------
 *
 * walsenders.h
 *		The processes that send this server's WAL, and what they know.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WALSENDERS_H
#define PG_LEADER_WALSENDERS_H

#include "access/xlogdefs.h"

/* Does the membership name that incarnation of that node? */
extern bool walsenders_is_member(int32 node_id, uint64 incarnation);

/* How far WAL was sent to a member; 0: it does not follow. */
extern XLogRecPtr walsenders_sent_to(int32 node_id);

/* What a member says to have on disk; 0: nothing, or it does not follow. */
extern XLogRecPtr walsenders_flushed_by(int32 node_id);

/* The same for any incarnation, whatever the membership says. */
extern XLogRecPtr walsenders_confirmed_by(int32 node_id, uint64 incarnation);

/* What a member says to have replayed; 0: nothing, or it does not follow. */
extern XLogRecPtr walsenders_applied_by(int32 node_id);

/*
 * The greatest position that is known to be committed by a quorum in this life of
 * the primary, whatever pg_leader.commit_quorum says.  It never decreases.  It is 0
 * on a standby, and until a record of the own timeline is committed.  Any process
 * may call this: it takes spinlocks only, and raises no error.
 */
extern XLogRecPtr walsenders_committed(void);

/* Likewise, but counts only if the last result is not enough. */
extern bool walsenders_have_committed(XLogRecPtr lsn);

/* How much of that committed WAL a quorum has also replayed. */
extern XLogRecPtr walsenders_applied(XLogRecPtr committed);

/* Has its stream never reached the end of the WAL? */
extern bool walsenders_is_catching_up(int32 node_id);

#endif							/* PG_LEADER_WALSENDERS_H */
