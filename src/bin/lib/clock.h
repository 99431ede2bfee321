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

/* Sleeps for that long, or until a signal arrives.  To wait for an event, see wait.h. */
extern void ctl_clock_pause(int64 pause_us);

#endif							/* CTL_CLOCK_H */
