/*-------------------------------------------------------------------------
 *
 * spare_segment.h
 *		Keeps an empty WAL segment ready on a standby, for the next timeline.
 *
 * After a promotion, no commit is acknowledged until a standby has created a segment of the new timeline,
 * and PostgreSQL fills and syncs that whole file first.  A spare segment saves that time.  A standby that
 * has none is merely slower, so failures are only logged.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SPARE_SEGMENT_H
#define PG_LEADER_SPARE_SEGMENT_H

#include "access/xlogdefs.h"

/*
 * Writes the next piece of the spare segment, unless it is complete or cannot be written now.  Returns whether
 * more remains to be written.  For the failover worker.
 */
extern bool spare_segment_prepare(uint64 now_ns);

/*
 * Renames the spare segment to the given segment's file.  Does nothing if there is no spare, or if that file
 * exists.
 */
extern void spare_segment_install(TimeLineID timeline, XLogSegNo segment);

#endif							/* PG_LEADER_SPARE_SEGMENT_H */
