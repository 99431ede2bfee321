/*-------------------------------------------------------------------------
 *
 * consistency.h
 *		Finds out whether recovery has made rewound or copied data consistent.
 *
 * Such data has pages that are newer than its WAL, until replay has reached the point at
 * which the source was when the copying ended.  Before that the server cannot be promoted,
 * and cannot follow a timeline that forks earlier.
 *
 * Only after recovery has replayed all WAL that was on disk.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSISTENCY_H
#define PG_LEADER_CONSISTENCY_H

#include "access/xlogdefs.h"

/* Failover worker: set FailoverState.is_consistent once that is so. */
extern void consistency_watch(void);

/* Walreceiver: the position that replay has yet to reach; 0: none is known. */
extern XLogRecPtr consistency_awaited(TimeLineID *timeline);

#endif							/* PG_LEADER_CONSISTENCY_H */
