/*-------------------------------------------------------------------------
 *
 * fork_segments.h
 *		The WAL files of timelines that begin and end in one segment.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FORK_SEGMENTS_H
#define PG_LEADER_FORK_SEGMENTS_H

#include "access/xlogdefs.h"

/* After a promotion to that timeline: write those that are missing.  Failures are logged. */
extern void fork_segments_complete(TimeLineID timeline);

#endif							/* PG_LEADER_FORK_SEGMENTS_H */
