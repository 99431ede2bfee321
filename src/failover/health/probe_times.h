/*-------------------------------------------------------------------------
 *
 * probe_times.h
 *		Keeps the latest durations that a probe has measured, and computes their mean.
 *
 * This code is pure.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROBE_TIMES_H
#define PG_LEADER_PROBE_TIMES_H

/*
 * ProbeTimes is a ring of the latest durations that a probe has measured, up to this many.  Initialize
 * it to zero.
 */
#define PROBE_TIMES_MAX		24

typedef struct ProbeTimes
{
	uint64		count;
	uint64		times_ns[PROBE_TIMES_MAX];
} ProbeTimes;

/* Adds a duration, which replaces the oldest if the ring is full. */
extern void probe_times_add(ProbeTimes *times, uint64 time_ns);

/*
 * Returns the mean of the most recent durations, up to "latest" of them, in milliseconds and at least
 * 1.  Returns 0 if there are fewer than "least".
 */
extern uint32 probe_times_mean_ms(const ProbeTimes *times, int least, int latest);

#endif							/* PG_LEADER_PROBE_TIMES_H */
