/*-------------------------------------------------------------------------
 *
 * commit_pace.h
 *		The wait by which commits keep to the pace of replay.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COMMIT_PACE_H
#define PG_LEADER_COMMIT_PACE_H

#include "access/xlogdefs.h"

/*
 * Ticker: the bytes of WAL per second that all commits may write together; 0: any.  WAL
 * before "replayed" is free.
 */
extern void commit_pace_set(double pace, XLogRecPtr replayed);

/* Before the commit of a transaction that has written.  An interrupt aborts that. */
extern void commit_pace_wait(void);

#endif							/* PG_LEADER_COMMIT_PACE_H */
