/*-------------------------------------------------------------------------
 *
 * commit_pace.h
 *		Delays commits so that the primary writes WAL no faster than its standbys can receive and
 *		replay it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMMIT_PACE_H
#define PG_LEADER_COMMIT_PACE_H

#include "access/xlogdefs.h"

/*
 * Sets the *pace*: the bytes of WAL per second that all commits together may write, or 0 for no limit.
 * WAL before "replayed" does not count against the pace.  Only the ticker calls this.
 */
extern void commit_pace_set(double pace, XLogRecPtr replayed);

/*
 * Delays the current transaction as the pace requires for the WAL that it has written.  To be called
 * before the commit of a transaction that has written.  Returns whether it has waited.  An interrupt
 * ends the wait, and stays pending.
 */
extern bool commit_pace_wait(void);

#endif							/* PG_LEADER_COMMIT_PACE_H */
