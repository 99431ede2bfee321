/*-------------------------------------------------------------------------
 *
 * load.c
 *		Tells a disk or link that is slow from one that is merely busy.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/health/load.h"
#include "port/clock.h"

#define MEGABYTE			(UINT64CONST(1024) * 1024)

/*
 * The rates, in bytes per second, that can saturate a modest device.  The rate for reads is low,
 * because each page can cost a seek.
 */
#define BUSY_READ_RATE		(MEGABYTE / 2)
#define BUSY_WRITE_RATE		(4 * MEGABYTE)
#define BUSY_LINK_RATE		(MEGABYTE / 2)

/* The disk counts as busy for this long after each burst of load. */
#define BUSY_NS				(5 * CLOCK_NS_PER_S)

/*
 * The kernel accepts a burst of writes at once, and then keeps the disk busy writing them back.  It is
 * assumed to do so at this rate in bytes per second, and for LONGEST_WRITEBACK_NS at most.
 */
#define WRITEBACK_RATE		(20 * MEGABYTE)
#define LONGEST_WRITEBACK_NS (120 * CLOCK_NS_PER_S)

/*
 * The least time between two readings of the counters.  Over a shorter time, a few pages would look
 * like a high rate.
 */
#define LEAST_INTERVAL_NS	CLOCK_NS_PER_S

/* Returns by how much a counter has grown, or 0 if it has decreased. */
static uint64
growth(uint64 before, uint64 after)
{
	return after - Min(before, after);
}

void
load_count_disk(DiskLoad *load, const LoadCounters *counters)
{
	LoadCounters *last = &load->last;
	double		seconds = (double) growth(last->at_ns, counters->at_ns) / CLOCK_NS_PER_S;
	double		read = (double) growth(last->read, counters->read);

	/*
	 * Estimate the writes that the standbys make too, which do not count as
	 * load.  Each byte of WAL is written once to the WAL and once to its
	 * table, and a small commit writes a whole page of each.
	 */
	uint64		replicated = 2 * growth(last->wal, counters->wal) +
	(uint64) (uint32) (counters->commits - last->commits) * (XLOG_BLCKSZ + BLCKSZ);
	double		written = (double) growth(replicated, growth(last->written, counters->written));

	if (counters->at_ns == 0 || last->at_ns == 0)
	{
		*last = *counters;
		return;
	}
	if (counters->at_ns < last->at_ns + LEAST_INTERVAL_NS)
		return;
	if (read >= BUSY_READ_RATE * seconds || written >= BUSY_WRITE_RATE * seconds)
		load->busy_until_ns = counters->at_ns + BUSY_NS;
	load->written_until_ns = Min(Max(load->written_until_ns, last->at_ns) +
								 (uint64) (written / WRITEBACK_RATE * CLOCK_NS_PER_S),
								 counters->at_ns + LONGEST_WRITEBACK_NS);

	/*
	 * Never let the remembered sums decrease.  The bytes of an exiting
	 * session are missing from the sums until the postmaster has reaped it,
	 * and must not count as new I/O when they reappear.
	 */
	last->at_ns = counters->at_ns;
	last->read = Max(last->read, counters->read);
	last->written = Max(last->written, counters->written);
	last->wal = counters->wal;
	last->commits = counters->commits;
}

bool
load_disk_is_busy(const DiskLoad *load, uint64 now_ns)
{
	return now_ns < Max(load->busy_until_ns, load->written_until_ns);
}

bool
load_link_is_busy(uint64 rate)
{
	return rate >= BUSY_LINK_RATE;
}
