/*-------------------------------------------------------------------------
 *
 * clock.h
 *		The clock of everything in pg_leader: nanoseconds since the machine's
 *		start, by a clock that nobody corrects.
 *
 * Leases are excluded by how fast clocks run.  NTP clients correct the time by
 * making clocks run up to a tenth faster or slower, CLOCK_MONOTONIC and
 * CLOCK_BOOTTIME included; CLOCK_MONOTONIC_RAW runs as the hardware does, but
 * does not count the time for which the machine was suspended.  So:
 *
 *		CLOCK_MONOTONIC_RAW + (CLOCK_BOOTTIME - CLOCK_MONOTONIC)
 *
 * A leader that sleeps past its lease wakes without one.  Waits of the kernel
 * (poll, latches) do run by a corrected clock: they may end a tenth too early
 * or too late, so a caller that waits for a moment looks at this clock again.
 *
 * What a reading is worth: be T(t) the sum above, exactly, at the moment t.  A
 * call that begins at a and ends at b returns a value from T(a) -
 * CLOCK_ERROR_NS to T(b).  So values of all processes compare: one that was
 * read after another, wherever, is not smaller by more than CLOCK_ERROR_NS.
 * Within one process the clock never goes back.
 *
 * It costs three readings: 0.1 microseconds where the kernel lets a process read
 * its clock source by itself, three system calls where it does not.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLOCK_H
#define PG_LEADER_CLOCK_H

#include <stdint.h>

#define CLOCK_NS_PER_US	UINT64_C(1000)
#define CLOCK_NS_PER_MS	UINT64_C(1000000)
#define CLOCK_NS_PER_S	UINT64_C(1000000000)

/* By how much a reading may be behind; see above. */
#define CLOCK_ERROR_NS	(10 * CLOCK_NS_PER_US)

/* Postmaster only, before it starts other processes. */
extern void clock_begin(void);

/* Any process, async-signal-safe. */
extern uint64_t clock_now_ns(void);

/* The time from "from" to "to"; 0 if "to" is not later. */
static inline uint64_t
clock_elapsed_ns(uint64_t from_ns, uint64_t to_ns)
{
	return to_ns > from_ns ? to_ns - from_ns : 0;
}

/*
 * The first multiple of the interval after now_ns.  Periodic tasks of one process that are due at such times
 * fall together, so the process wakes once for all of them.
 */
static inline uint64_t
clock_next_multiple_ns(uint64_t now_ns, uint64_t interval_ns)
{
	return now_ns - now_ns % interval_ns + interval_ns;
}

#endif							/* PG_LEADER_CLOCK_H */
