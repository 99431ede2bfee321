/*-------------------------------------------------------------------------
 *
 * slow_syncs.h
 *		Decides from the durations of a disk's syncs whether the disk is slow.
 *
 * The verdict changes only when several syncs in a row agree, and the limit for ending it
 * is lower than that for beginning it.  So a single delay raises nothing, and a disk near a
 * limit does not make the verdict come and go.  Pure functions; the ticker owns the structure.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOW_SYNCS_H
#define PG_LEADER_SLOW_SYNCS_H

#include "port/clock.h"

#define SLOW_SYNCS_IN_A_ROW		3
#define SLOW_SYNCS_BEGIN_NS		(500 * CLOCK_NS_PER_MS)
#define SLOW_SYNCS_END_NS		(250 * CLOCK_NS_PER_MS)

/* A measurement counts for so long. */
#define SLOW_SYNCS_AGE_NS		(60 * CLOCK_NS_PER_S)

/* All zero at first. */
typedef struct SlowSyncs
{
	uint64		took_ns[SLOW_SYNCS_IN_A_ROW];	/* the newest first */
	uint64		noted_ns;		/* when the newest ended */
	uint64		slow_ns;		/* see slow_syncs_duration_ns() */
} SlowSyncs;

/* A sync has just ended, after took_ns. */
extern void slow_syncs_note(SlowSyncs *syncs, uint64 took_ns, uint64 now_ns);

/* How long a sync takes, if the disk is slow; otherwise 0. */
extern uint64 slow_syncs_duration_ns(const SlowSyncs *syncs, uint64 now_ns);

/* The shortest of the last few syncs, whether or not that is slow; 0: not known. */
extern uint64 slow_syncs_least_ns(const SlowSyncs *syncs, uint64 now_ns);

#endif							/* PG_LEADER_SLOW_SYNCS_H */
