/*-------------------------------------------------------------------------
 *
 * slow_syncs.h
 *		Decides from the durations of a disk's syncs whether the disk is slow.
 *
 * The verdict changes only when several syncs in a row agree, and the limit below which a disk stops
 * being slow is lower than the limit above which it becomes slow.  So a single delay raises no alarm,
 * and the verdict on a disk near a limit does not flap.  The functions are pure, and the ticker owns
 * the structure.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOW_SYNCS_H
#define PG_LEADER_SLOW_SYNCS_H

#include "port/clock.h"

#define SLOW_SYNCS_IN_A_ROW		3
#define SLOW_SYNCS_BEGIN_NS		(500 * CLOCK_NS_PER_MS)
#define SLOW_SYNCS_END_NS		(250 * CLOCK_NS_PER_MS)

/* The measurements are discarded when the newest is older than this. */
#define SLOW_SYNCS_AGE_NS		(60 * CLOCK_NS_PER_S)

/* The durations of the last few syncs, and the verdict on them.  The struct is all zeros at first. */
typedef struct SlowSyncs
{
	uint64		took_ns[SLOW_SYNCS_IN_A_ROW];	/* the newest first */
	uint64		observed_ns;	/* when the newest ended */
	uint64		slow_ns;		/* see slow_syncs_duration_ns() */
} SlowSyncs;

/* Records a sync that has just ended after took_ns, and updates the verdict. */
extern void slow_syncs_observe(SlowSyncs *syncs, uint64 took_ns, uint64 now_ns);

/*
 * Returns how long a sync takes if the disk is slow, and 0 if it is not slow or was not measured
 * recently.
 */
extern uint64 slow_syncs_duration_ns(const SlowSyncs *syncs, uint64 now_ns);

/*
 * Returns the duration of the shortest of the last few syncs, whether or not the disk is slow, or 0 if
 * that is unknown.
 */
extern uint64 slow_syncs_least_ns(const SlowSyncs *syncs, uint64 now_ns);

#endif							/* PG_LEADER_SLOW_SYNCS_H */
