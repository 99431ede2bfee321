/*-------------------------------------------------------------------------
 *
 * sync_rep.h
 *		The queues in which commits wait for synchronous replication.
 *
 * PostgreSQL keeps a queue and a position for each of remote_write, on and remote_apply.  A commit at
 * or below the position does not wait.  Any other sleeps in the queue until some process raises the
 * position and wakes it.  Normally walsenders do that; these functions let the caller do it instead.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SYNC_REP_H
#define PG_LEADER_SYNC_REP_H

#include "access/xlogdefs.h"

/*
 * After a release up to this position, no commit waits any more, until sync_rep_resume_waits().  A
 * backend has flushed its commit before it looks at the position.
 */
#define SYNC_REP_RELEASE_ALL	PG_UINT64_MAX

/* Returns the position for which this process's commit waits, or 0 outside of SyncRepWaitForLSN(). */
extern XLogRecPtr sync_rep_awaited_lsn(void);

/*
 * Releases the commits up to "flushed", or up to "applied" for those that wait for remote_apply.  No
 * position is lowered.  The function takes SyncRepLock exclusively.
 */
extern void sync_rep_release(XLogRecPtr flushed, XLogRecPtr applied);

/* Does the same if SyncRepLock is free, and otherwise returns false without waiting. */
extern bool sync_rep_try_release(XLogRecPtr flushed, XLogRecPtr applied);

/*
 * Takes back a release up to SYNC_REP_RELEASE_ALL, so that commits wait again.  It takes no lock, so only
 * one process may make and take back such releases.  It ends with a full memory barrier.
 */
extern void sync_rep_resume_waits(void);

/* Makes the calling walsender look up its priority in the present synchronous_standby_names. */
extern void sync_rep_renew_priority(void);

#endif							/* PG_LEADER_SYNC_REP_H */
