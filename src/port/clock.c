/*-------------------------------------------------------------------------
 *
 * clock.c
 *		A clock that is not slewed and counts suspension.
 *
 * This code runs in every process, and in signal handlers.  It uses no locks and no shared memory: each
 * process keeps its own measurement.
 *
 * Let S be the time for which the machine has been suspended.  S is CLOCK_BOOTTIME - CLOCK_MONOTONIC,
 * and changes only by growing when the machine resumes.  Two clocks cannot be read at the same moment.
 * CLOCK_BOOTTIME is read first, so a measurement is S minus the time between the two readings.  It is
 * never too large, and the greatest measurement is nearest to the truth.  CLOCK_MONOTONIC_RAW is read
 * last.
 *
 * Hence a result is never ahead of the true value at the end of the call.  Nor is it behind the true
 * value at the beginning of the call, even if the machine is suspended in between: the time between the
 * readings, which the measurement of S lacks, has passed on CLOCK_MONOTONIC_RAW.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>

#include "port/atomics.h"
#include "port/clock.h"

/*
 * Two measurements of the suspended time agree if they differ by at most this much.  A larger
 * difference means that the machine was suspended, or that this process was descheduled between two
 * readings, and the measurement is repeated.  (If the process was descheduled for just as long as the
 * machine was suspended, the two agree, and the result is behind by NTP's correction during that time,
 * which is at most a tenth of it.)
 */
#define AGREEMENT_NS	((int64) CLOCK_ERROR_NS / 2)

/* The limit of measurements in one call.  No process is interrupted more often than this in a row. */
#define ATTEMPTS		10

/* A value below any real suspended time, which may be negative in a time namespace. */
#define NONE_FOUND_NS	(PG_INT64_MIN / 2)

/* The greatest suspended time that this process has measured.  The value is an int64. */
static pg_atomic_uint64 slept_ns = {(uint64) NONE_FOUND_NS};

/* An offset that is added to every reading, so that none is negative; see clock_begin(). */
static int64 lift_ns = 0;

static int64
read_clock(clockid_t id)
{
	struct timespec now;

	/*
	 * The call cannot fail, because Linux has had all three clocks since
	 * 2.6.39.
	 */
	(void) clock_gettime(id, &now);
	return (int64) now.tv_sec * (int64) CLOCK_NS_PER_S + now.tv_nsec;
}

/*
 * Measures for how long the machine has been suspended.  The result is too small by the time between
 * the two readings.
 */
static int64
find_slept(void)
{
	int64		boot_ns = read_clock(CLOCK_BOOTTIME);

	return boot_ns - read_clock(CLOCK_MONOTONIC);
}

/*
 * Returns CLOCK_MONOTONIC_RAW plus the time for which the machine has been suspended.  That time is
 * measured until a measurement agrees with the greatest one so far.
 */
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
	 * Keep the greatest measurement.  A signal handler may have stored a
	 * greater one meanwhile, which is overwritten here, but the next call
	 * measures it again.
	 */
	if (greatest > kept)
		pg_atomic_write_u64(&slept_ns, (uint64) greatest);
	return (uint64) (read_clock(CLOCK_MONOTONIC_RAW) + greatest + lift_ns);
}

/*
 * Sets an offset that keeps the clock from being negative.  A time namespace may place the machine's
 * start at the present moment.  If NTP has made the corrected clocks run faster until then, the
 * uncorrected clock is still below 0.
 */
void
clock_begin(void)
{
	int64		now_ns = (int64) clock_now_ns();

	if (now_ns < 0)
		lift_ns = -now_ns;
}
