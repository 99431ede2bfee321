/*-------------------------------------------------------------------------
 *
 * commit_pace.c
 *		The wait by which commits keep to the pace of replay.
 *
 * A commit pays with time for the WAL that its session has written since its last one.  Time in
 * which nobody has waited is free, up to a short burst, so a pace that is not reached delays
 * nothing.  Those who wait share the pace equally.  Thus a small commit passes a large one, and
 * no queue has to be kept.
 *
 * The wait comes before the commit record, so a cancellation or a failover simply aborts the
 * transaction.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "executor/instrument.h"
#include "failover/replay/commit_pace.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "utils/wait_event.h"

/* How much unused time is saved up. */
#define BURST_NS			(50 * CLOCK_NS_PER_MS)

/* A waiting commit looks this often at the pace, and at the number of those who share it. */
#define SLICE_NS			(25 * CLOCK_NS_PER_MS)

/* Some commit goes on after so long, or half of the limit if that is more, whatever it owes. */
#define LONGEST_GAP_NS		(500 * CLOCK_NS_PER_MS)

/* No commit waits longer than this, or than the limit if that is more. */
#define LONGEST_WAIT_NS		(10 * CLOCK_NS_PER_S)

void
commit_pace_set(double pace, XLogRecPtr replayed)
{
	pg_atomic_uint64 *rate = &shared_state->failover.pace.rate;

	if (pace > 0)
		pg_atomic_write_u64(&shared_state->failover.pace.replayed, replayed);

	/* Every commit reads it, so its cache line is left alone if possible. */
	if (pg_atomic_read_u64(rate) != (uint64) pace)
		pg_atomic_write_u64(rate, (uint64) pace);
}

/*
 * Bytes per nanosecond; 0: there is no pace.  It ends with the lease if the ticker has gone.  A
 * switchover gives the running transactions little time.
 */
static double
read_pace(CommitPace *pace)
{
	uint64		rate = pg_atomic_read_u64(&pace->rate);

	return rate != 0 && lifecycle_write_status() == WRITES_TAKEN ? (double) rate / CLOCK_NS_PER_S : 0;
}

/* Returns how much of the wanted time was saved up. */
static uint64
take_saved_time(CommitPace *pace, uint64 wanted_ns, uint64 now_ns)
{
	uint64		spent_ns = pg_atomic_read_u64(&pace->spent_until_ns);

	while (pg_atomic_read_u32(&pace->waiting) == 0)
	{
		uint64		saved_ns = Min(clock_elapsed_ns(spent_ns, now_ns), BURST_NS);
		uint64		taken_ns = Min(saved_ns, wanted_ns);

		if (pg_atomic_compare_exchange_u64(&pace->spent_until_ns, &spent_ns, now_ns - saved_ns + taken_ns))
			return taken_ns;
	}
	return 0;
}

/* True for one of those who wait, if no commit has passed for long. */
static bool
ends_gap(CommitPace *pace, uint64 limit_ns, uint64 now_ns)
{
	uint64		passed_ns = pg_atomic_read_u64(&pace->passed_at_ns);

	return clock_elapsed_ns(passed_ns, now_ns) > Max(LONGEST_GAP_NS, limit_ns / 2) &&
		pg_atomic_compare_exchange_u64(&pace->passed_at_ns, &passed_ns, now_ns);
}

/*
 * Nothing here raises an error, which would leave this process counted as waiting.  A latch
 * would not do, as most waits are shorter than a millisecond.
 */
static void
pay(CommitPace *pace, double bytes, uint64 limit_ns, uint32 wait_event)
{
	uint64		begin_ns = clock_now_ns();
	uint64		now_ns = begin_ns;

	pg_atomic_fetch_add_u32(&pace->waiting, 1);
	pgstat_report_wait_start(wait_event);
	while (bytes > 0 && !QueryCancelPending && !ProcDiePending &&
		   now_ns - begin_ns < Max(LONGEST_WAIT_NS, limit_ns) && !ends_gap(pace, limit_ns, now_ns))
	{
		double		share = read_pace(pace) / pg_atomic_read_u32(&pace->waiting);
		uint64		from_ns = now_ns;

		if (share == 0)
			break;
		pg_atomic_write_u64(&pace->waited_at_ns, now_ns);
		pg_usleep((long) (Min(bytes / share, SLICE_NS) / CLOCK_NS_PER_US) + 1);
		now_ns = clock_now_ns();
		bytes -= share * (now_ns - from_ns);
	}
	pgstat_report_wait_end();
	pg_atomic_write_u64(&pace->spent_until_ns, now_ns);
	pg_atomic_fetch_sub_u32(&pace->waiting, 1);
	pg_atomic_fetch_add_u64(&pace->paced_commits, now_ns > begin_ns);
	pg_atomic_fetch_add_u64(&pace->paced_ns, (int64) (now_ns - begin_ns));
}

void
commit_pace_wait(void)
{
	static uint64 paid_bytes = 0;
	static uint32 wait_event = 0;
	CommitPace *pace = &shared_state->failover.pace;
	uint64		bytes = pgWalUsage.wal_bytes - paid_bytes;
	uint64		limit_ns = guc_max_replay_lag_ms * CLOCK_NS_PER_MS;
	double		rate = read_pace(pace);
	XLogRecPtr	replayed = pg_atomic_read_u64(&pace->replayed);
	uint64		owed_ns;

	paid_bytes = pgWalUsage.wal_bytes;
	if (rate == 0)
		return;
	bytes = Min(bytes, XactLastRecEnd - Min(XactLastRecEnd, replayed));

	/* To wait for all of a huge transaction would be too late to help. */
	owed_ns = (uint64) Min(bytes / rate, Max(limit_ns, LONGEST_GAP_NS));
	owed_ns -= take_saved_time(pace, owed_ns, clock_now_ns());
	if (owed_ns > 0)
	{
		if (wait_event == 0)
			wait_event = compat_wait_event("PgLeaderReplayLag");
		pay(pace, owed_ns * rate, limit_ns, wait_event);
		CHECK_FOR_INTERRUPTS();
	}
	pg_atomic_write_u64(&pace->passed_at_ns, clock_now_ns());
}
