/*-------------------------------------------------------------------------
 *
 * consistency.h
 *		Finds out whether recovery has made rewound or copied data consistent.
 *
 * Such data has pages that are newer than its WAL, until replay has reached the position that the source
 * had when the copying ended.  Before that, the server cannot be promoted, and cannot follow a timeline
 * that forks earlier.
 *
 * Call these functions only after recovery has replayed all WAL that was on disk at the start.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONSISTENCY_H
#define PG_LEADER_CONSISTENCY_H

#include "access/xlogdefs.h"

/*
 * Sets FailoverState.is_consistent, and wakes the ticker, as soon as replay has made the data consistent.  For
 * the failover worker.
 */
extern void consistency_watch(void);

/*
 * Returns the position that replay has yet to reach before the data is consistent, and sets *timeline to the
 * timeline of that position.  Returns InvalidXLogRecPtr if the data is consistent, or if no such position is
 * known.  For the walreceiver.
 */
extern XLogRecPtr consistency_awaited(TimeLineID *timeline);

#endif							/* PG_LEADER_CONSISTENCY_H */
