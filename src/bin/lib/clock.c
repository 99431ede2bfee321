/*-------------------------------------------------------------------------
 *
 * clock.c
 *		The clock by which pg_leaderctl measures its waits.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <time.h>

#include "bin/lib/clock.h"

int64
ctl_clock_now_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64) now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

void
ctl_clock_pause(int64 pause_us)
{
	pg_usleep((long) pause_us);
}
