/*-------------------------------------------------------------------------
 *
 * slow_syncs.c
 *		Decides from the durations of a disk's syncs whether the disk is slow.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "state/slow_syncs.h"

/* Returns true if the newest measurement is too old to count. */
static bool
is_outdated(const SlowSyncs *syncs, uint64 now_ns)
{
	return now_ns - syncs->observed_ns > SLOW_SYNCS_AGE_NS;
}

void
slow_syncs_observe(SlowSyncs *syncs, uint64 took_ns, uint64 now_ns)
{
	uint64		least_ns = took_ns;
	uint64		most_ns = took_ns;

	if (is_outdated(syncs, now_ns))
		memset(syncs, 0, sizeof(*syncs));
	for (int i = SLOW_SYNCS_IN_A_ROW - 1; i > 0; i--)
	{
		syncs->took_ns[i] = syncs->took_ns[i - 1];
		least_ns = Min(least_ns, syncs->took_ns[i]);
		most_ns = Max(most_ns, syncs->took_ns[i]);
	}
	syncs->took_ns[0] = took_ns;
	syncs->observed_ns = now_ns;

	if (most_ns < SLOW_SYNCS_END_NS)
		syncs->slow_ns = 0;
	else if (least_ns >= (syncs->slow_ns == 0 ? SLOW_SYNCS_BEGIN_NS : SLOW_SYNCS_END_NS))
		syncs->slow_ns = least_ns;
}

uint64
slow_syncs_duration_ns(const SlowSyncs *syncs, uint64 now_ns)
{
	return is_outdated(syncs, now_ns) ? 0 : syncs->slow_ns;
}

uint64
slow_syncs_least_ns(const SlowSyncs *syncs, uint64 now_ns)
{
	uint64		least_ns = syncs->took_ns[0];

	for (int i = 1; i < SLOW_SYNCS_IN_A_ROW; i++)
		least_ns = Min(least_ns, syncs->took_ns[i]);
	return is_outdated(syncs, now_ns) ? 0 : least_ns;
}
