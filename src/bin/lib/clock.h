/*-------------------------------------------------------------------------
 *
 * clock.h
 *		The clock by which pg_leaderctl measures its waits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef CTL_CLOCK_H
#define CTL_CLOCK_H

/* A clock that only goes forward, in microseconds. */
extern int64 ctl_clock_now_us(void);

#endif							/* CTL_CLOCK_H */
