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

extern bool walsenders_include(pid_t pid);

/* How far WAL was sent to a member; 0: it does not follow. */
extern XLogRecPtr walsenders_sent_to(int32 node_id);

/* What a member says to have on disk; 0: nothing, or it does not follow. */
extern XLogRecPtr walsenders_flushed_by(int32 node_id);

/*
 * The greatest position that is known to be committed by a quorum in this life of
 * the primary, whatever pg_leader.commit_quorum says.  It never decreases.  It is 0
 * on a standby, and until a record of the own timeline is committed.  Any process
 * may call this: it takes spinlocks only, and raises no error.
 */
extern XLogRecPtr walsenders_committed(void);

/* Likewise, but counts only if the last result is not enough. */
extern bool walsenders_have_committed(XLogRecPtr lsn);

/* Has its stream never reached the end of the WAL?  Until then it releases no commit. */
extern bool walsenders_is_catching_up(int32 node_id);

#endif							/* PG_LEADER_WALSENDERS_H */
