/*-------------------------------------------------------------------------
 *
 * clock.h
 *		The clock by which pg_leaderctl measures its waits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CLOCK_H
#define CTL_CLOCK_H

/* Returns the time of a monotonic clock, in microseconds. */
extern int64 ctl_clock_now_us(void);

#endif							/* CTL_CLOCK_H */
