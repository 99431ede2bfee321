/*-------------------------------------------------------------------------
 *
 * commit_pace.c
 *		Delays commits so that the primary writes WAL no faster than its standbys can receive and
 *		replay it.
 *
 * The *pace* is the permitted rate of WAL.  A commit owes the time that its session's WAL since its
 * last commit takes at that rate.  Time in which no commit has waited is saved up, for a short burst
 * at most, so a pace that is not reached delays nothing.  The waiting commits share the pace equally.
 * Thus a small commit overtakes a large one, and no queue has to be kept.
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

/* The most idle time that is saved up, to be spent by later commits in place of waiting. */
#define BURST_NS			(50 * CLOCK_NS_PER_MS)

/* A waiting commit rereads the pace, and the number of commits that share it, at this interval. */
#define SLICE_NS			(25 * CLOCK_NS_PER_MS)

/*
 * If no commit has passed for this long, or for half of pg_leader.max_replay_lag if that is more, one
 * waiting commit is let through, however much time it still owes.
 */
#define LONGEST_GAP_NS		(500 * CLOCK_NS_PER_MS)

/* No commit waits longer than this, or than pg_leader.max_replay_lag if that is more. */
#define LONGEST_WAIT_NS		(10 * CLOCK_NS_PER_S)

void
commit_pace_set(double pace, XLogRecPtr replayed)
{
	pg_atomic_uint64 *rate = &shared_state->failover.pace.rate;

	if (pace > 0)
		pg_atomic_write_u64(&shared_state->failover.pace.replayed, replayed);

	/*
	 * Write the rate only if it has changed.  Every commit reads it, and a
	 * write would invalidate their cache line.
	 */
	if (pg_atomic_read_u64(rate) != (uint64) pace)
		pg_atomic_write_u64(rate, (uint64) pace);
}

/*
 * Returns the current pace, the rate to which commits limit the writing of WAL, in bytes per
 * nanosecond, or 0 if commits are not to be delayed.  The pace applies only while the primary accepts
 * writes.  So if the process that sets it has died, it ends with the leader's lease, and it does not
 * delay the running transactions in a switchover, which gives them little time.
 */
static double
read_pace(CommitPace *pace)
{
	uint64		rate = pg_atomic_read_u64(&pace->rate);

	return rate != 0 && lifecycle_write_status() == WRITES_TAKEN ? (double) rate / CLOCK_NS_PER_S : 0;
}

/*
 * Takes up to wanted_ns from the time in which no commit was delayed, which is saved up for later
 * commits to spend instead of waiting, and returns how much it got.  It gets nothing while other
 * commits are waiting.
 */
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

/*
 * Returns whether the calling commit, which is being delayed for the standbys' sake, may stop waiting
 * because no commit has passed for a long time.  The compare-and-exchange makes this true for only one
 * of the waiting commits.
 */
static bool
ends_gap(CommitPace *pace, uint64 limit_ns, uint64 now_ns)
{
	uint64		passed_ns = pg_atomic_read_u64(&pace->passed_at_ns);

	return clock_elapsed_ns(passed_ns, now_ns) > Max(LONGEST_GAP_NS, limit_ns / 2) &&
		pg_atomic_compare_exchange_u64(&pace->passed_at_ns, &passed_ns, now_ns);
}

/*
 * Sleeps until this commit's share of the pace, the permitted rate of WAL that all waiting commits
 * divide equally, has covered "bytes" of WAL, or until an interrupt is pending or a time limit is
 * reached.
 *
 * Nothing here may raise an error, because that would leave this process counted as waiting.  It uses
 * pg_usleep() and not a latch, because most waits are shorter than a millisecond.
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

bool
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
		return false;
	bytes = Min(bytes, XactLastRecEnd - Min(XactLastRecEnd, replayed));

	/*
	 * Limit the time for which this commit has to wait for its WAL.  Waiting
	 * for all of a huge transaction would come too late to help, since its
	 * WAL has been written already.
	 */
	owed_ns = (uint64) Min(bytes / rate, Max(limit_ns, LONGEST_GAP_NS));
	owed_ns -= take_saved_time(pace, owed_ns, clock_now_ns());
	if (owed_ns > 0)
	{
		if (wait_event == 0)
			wait_event = compat_wait_event("PgLeaderReplayLag");
		pay(pace, owed_ns * rate, limit_ns, wait_event);
	}
	pg_atomic_write_u64(&pace->passed_at_ns, clock_now_ns());
	return owed_ns > 0;
}
