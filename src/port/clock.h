/*-------------------------------------------------------------------------
 *
 * clock.h
 *		The clock that all of pg_leader uses: nanoseconds since the machine's start, not corrected by NTP.
 *
 * That two leases never overlap depends on the rate of the clocks.  NTP clients correct the time by
 * making clocks run up to a tenth faster or slower, CLOCK_MONOTONIC and
 * CLOCK_BOOTTIME included; CLOCK_MONOTONIC_RAW runs as the hardware does, but
 * does not count the time for which the machine was suspended.  So:
 *
 *		CLOCK_MONOTONIC_RAW + (CLOCK_BOOTTIME - CLOCK_MONOTONIC)
 *
 * A leader whose machine is suspended beyond its lease wakes without a lease.  The kernel's waits
 * (poll, latches) do use a corrected clock, and may end a tenth too early or too late.  A caller that
 * waits for a deadline therefore reads this clock again.
 *
 * Let T(t) be the exact sum above at the moment t.  A call that begins at a and ends at b returns a
 * value between T(a) - CLOCK_ERROR_NS and T(b).  So values of different processes can be compared: a
 * later reading is never smaller than an earlier one by more than CLOCK_ERROR_NS.  Within one process,
 * the clock never goes back.
 *
 * A call reads three clocks.  That takes 0.1 microseconds where the kernel lets a process read the
 * clock source by itself, and three system calls elsewhere.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CLOCK_H
#define PG_LEADER_CLOCK_H

#include <stdint.h>

#define CLOCK_NS_PER_US	UINT64_C(1000)
#define CLOCK_NS_PER_MS	UINT64_C(1000000)
#define CLOCK_NS_PER_S	UINT64_C(1000000000)

/* The most by which a result of clock_now_ns() may be behind the true time. */
#define CLOCK_ERROR_NS	(10 * CLOCK_NS_PER_US)

/* Initializes the clock.  Only the postmaster calls this, before it starts other processes. */
extern void clock_begin(void);

/* Returns the present time.  Any process may call this, even in a signal handler. */
extern uint64_t clock_now_ns(void);

/* Returns the time from from_ns to to_ns, or 0 if to_ns is not later. */
static inline uint64_t
clock_elapsed_ns(uint64_t from_ns, uint64_t to_ns)
{
	return to_ns > from_ns ? to_ns - from_ns : 0;
}

/*
 * Returns the first multiple of the interval after now_ns.  Periodic tasks of one process that are due
 * at such times coincide, so the process wakes once for all of them.
 */
static inline uint64_t
clock_next_multiple_ns(uint64_t now_ns, uint64_t interval_ns)
{
	return now_ns - now_ns % interval_ns + interval_ns;
}

#endif							/* PG_LEADER_CLOCK_H */
