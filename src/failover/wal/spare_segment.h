/*-------------------------------------------------------------------------
 *
 * spare_segment.h
 *		An empty WAL segment that a standby keeps ready for the next timeline.
 *
 * After a promotion no commit is acknowledged until a standby has created a segment of
 * the new timeline, and PostgreSQL fills and syncs the whole file first.  A standby that
 * has no spare is slower, and nothing else; so failures are only logged.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SPARE_SEGMENT_H
#define PG_LEADER_SPARE_SEGMENT_H

#include "access/xlogdefs.h"

/* Failover worker: write a piece of the spare.  Returns whether more is to be written. */
extern bool spare_segment_prepare(uint64 now_ns);

/* Make the spare that segment, unless either it is missing or the segment exists. */
extern void spare_segment_install(TimeLineID timeline, XLogSegNo segment);

#endif							/* PG_LEADER_SPARE_SEGMENT_H */
