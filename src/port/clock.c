/*-------------------------------------------------------------------------
 *
 * clock.c
 *		A clock that is not slewed and counts suspension.
 *
 * Runs in every process, in signal handlers too.  No locks, no shared memory:
 * each process keeps for itself what it has found.
 *
 * For how long the machine has slept, S, is CLOCK_BOOTTIME - CLOCK_MONOTONIC,
 * and changes only when the machine resumes, when it grows.  Two clocks cannot
 * be read at one moment.  CLOCK_BOOTTIME is read first, so what is found is S
 * less the time between the two readings: never too much, and the greatest
 * value found is nearest to the truth.  CLOCK_MONOTONIC_RAW is read last.
 *
 * Hence a result is never ahead of the clock at the call's end.  It is not
 * behind that at the call's beginning either, if the machine is suspended in
 * the middle: the time between the readings, which is missing in S, has passed
 * by CLOCK_MONOTONIC_RAW.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>

#include "port/atomics.h"
#include "port/clock.h"

/*
 * Two findings that differ by more mean that the machine has slept, or that
 * this process stood still between two readings.  Then it looks again.  (If it
 * stood still for just as long as the machine slept, they agree, and the result
 * is behind by what NTP makes of that time: a tenth at most.)
 */
#define AGREEMENT_NS	((int64) CLOCK_ERROR_NS / 2)

/* More than that often in a row, nobody is interrupted. */
#define ATTEMPTS		10

/* Less than any S, which may be negative in a time namespace. */
#define NONE_FOUND_NS	(PG_INT64_MIN / 2)

/* The greatest S found, an int64. */
static pg_atomic_uint64 slept_ns = {(uint64) NONE_FOUND_NS};

/* Added to every reading; see clock_begin(). */
static int64 lift_ns = 0;

static int64
read_clock(clockid_t id)
{
	struct timespec now;

	/* Cannot fail: Linux has known all three since 2.6.39. */
	(void) clock_gettime(id, &now);
	return (int64) now.tv_sec * (int64) CLOCK_NS_PER_S + now.tv_nsec;
}

/* S, less the time that this takes. */
static int64
find_slept(void)
{
	int64		boot_ns = read_clock(CLOCK_BOOTTIME);

	return boot_ns - read_clock(CLOCK_MONOTONIC);
}

uint64_t
clock_now_ns(void)
{
	int64		kept = (int64) pg_atomic_read_u64(&slept_ns);
	int64		greatest = kept;

	for (int i = 0; i < ATTEMPTS; i++)
	{
		int64		found = find_slept();
		bool		agrees = found >= greatest - AGREEMENT_NS &&
		found - AGREEMENT_NS <= greatest;

		greatest = Max(greatest, found);
		if (agrees)
			break;
	}

	/*
	 * A signal handler that came between may have found more.  What it wrote
	 * is lost then, and found again by the next call.
	 */
	if (greatest > kept)
		pg_atomic_write_u64(&slept_ns, (uint64) greatest);
	return (uint64) (read_clock(CLOCK_MONOTONIC_RAW) + greatest + lift_ns);
}

/*
 * A time namespace may let the machine's start be now.  If NTP has made the
 * corrected clocks run faster until then, the one that is not corrected has
 * not come to 0 yet.
 */
void
clock_begin(void)
{
	int64		now_ns = (int64) clock_now_ns();

	if (now_ns < 0)
		lift_ns = -now_ns;
}
