/*-------------------------------------------------------------------------
 *
 * probe_times.c
 *		Keeps the latest durations that a probe has measured, and computes their mean.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/health/probe_times.h"
#include "port/clock.h"

void
probe_times_add(ProbeTimes *times, uint64 time_ns)
{
	times->times_ns[times->count++ % PROBE_TIMES_MAX] = time_ns;
}

uint32
probe_times_mean_ms(const ProbeTimes *times, int least, int latest)
{
	uint64		count = Min(times->count, (uint64) Min(latest, PROBE_TIMES_MAX));
	uint64		sum_ns = 0;

	if (count == 0 || count < (uint64) least)
		return 0;
	for (uint64 age = 1; age <= count; age++)
		sum_ns += times->times_ns[(times->count - age) % PROBE_TIMES_MAX];
	return (uint32) Max(sum_ns / count / CLOCK_NS_PER_MS, 1);
}
