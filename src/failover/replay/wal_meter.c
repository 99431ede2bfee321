/*-------------------------------------------------------------------------
 *
 * wal_meter.c
 *		Measures how fast a standby receives WAL, and how fast it replays it.
 *
 * Both stages are measured in the same way.  Only an interval in which a stage had work throughout
 * shows its rate.  Any other interval shows only that the rate is at least the throughput, and lets
 * the last measurement *age*, that is, drift toward a default.
 *
 * Runs in the ticker.  This code is pure: no I/O, clock or allocation.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/replay/wal_meter.h"

/*
 * The lowest rate that a measurement can give.  A stage that seems slower is taken to be busy with one
 * slow step, such as the replay of DROP DATABASE.
 */
#define LEAST_RATE			(MEGABYTE / 64)

/*
 * A sample of replay counts for at most this many times the current rate, because a segment switch
 * skips megabytes of WAL at no cost.
 */
#define SAMPLE_GROWTH		4

/*
 * While a stage keeps up, a low measured rate drifts up toward the default, with a time constant
 * between SHORTEST_AGING_S and LONGEST_AGING_S.  For replay, the constant is one second for each
 * megabyte on which the rate was measured.  A few slow records are thus forgotten in seconds, and a
 * slow host is remembered from one wave of load to the next.  Receipt does not depend on the kind of
 * records, so its constant is RECEIPT_AGING_FACTOR times the duration of the measurement.
 */
#define RECEIPT_AGING_FACTOR 5
#define SHORTEST_AGING_S	0.5
#define LONGEST_AGING_S		90.0

/*
 * The time constant with which a rate above the default drifts down to it.  It can be long, because
 * two samples replace a rate that is too high as soon as the stage falls behind.
 */
#define HIGH_RATE_AGING_S	900.0

/* A rate of receipt that reaches this value counts as unlimited. */
#define AMPLE_RATE			(1024 * MEGABYTE)

/*
 * WAL counts as queuing for a standby only if QUEUE_BYTES of what was available at a sample's start
 * are still missing after QUEUE_STEPS flushes, QUEUE_ROUND_TRIPS round trips and QUEUE_NS.
 *
 * A distant standby, or one whose flushes take long, is always somewhat behind, however little is
 * written.  If that were taken for a limit of its rate, a lower pace of commits would lower the
 * measurement, which would lower the pace again, without end.
 */
#define QUEUE_BYTES			(UINT64CONST(64) * 1024)
#define QUEUE_STEPS			2
#define QUEUE_ROUND_TRIPS	3
#define QUEUE_NS			(250 * CLOCK_NS_PER_MS)

/*
 * The bounds of the time for which a standby may receive nothing before it counts as stalled.  They
 * are generous, because beginning a new segment takes six syncs.
 */
#define LEAST_PATIENCE_NS	(5 * CLOCK_NS_PER_S)
#define MOST_PATIENCE_NS	(20 * CLOCK_NS_PER_S)

/* ----------
 * A rate
 * ----------
 */

static void
add_sample(WalRate *rate, double bytes, double seconds)
{
	int			place = (int) (rate->count++ % METER_SAMPLES);

	rate->bytes[place] = bytes;
	rate->seconds[place] = seconds;
	rate->evidence += bytes;
}

/* Sets the rate to the mean of the samples. */
static void
measure(WalRate *rate)
{
	double		bytes = 0;
	double		seconds = 0;

	for (uint64 i = 0; i < Min(rate->count, METER_SAMPLES); i++)
	{
		bytes += rate->bytes[i];
		seconds += rate->seconds[i];
	}
	rate->value = Max(bytes / seconds, LEAST_RATE);
	rate->is_measured = true;

	/*
	 * If the rate has halved or doubled, start counting the evidence, the
	 * bytes on which the rate is based, again: WAL that was processed at a
	 * very different rate does not support this one.
	 */
	if (rate->value < rate->basis / 2 || rate->value > rate->basis * 2)
	{
		rate->basis = rate->value;
		rate->evidence = bytes;
	}
}

/*
 * Lets a measured rate of WAL fade over "seconds": moves it toward "assumed", the value that would be
 * used without a measurement.  A lower rate rises with the given time constant, and a higher one falls
 * with HIGH_RATE_AGING_S.
 */
static void
age(WalRate *rate, double assumed, double time_constant, double seconds)
{
	double		aging = Min(Max(time_constant, SHORTEST_AGING_S), LONGEST_AGING_S);

	if (rate->value > assumed)
		rate->value = Max(rate->value / (1 + seconds / HIGH_RATE_AGING_S), assumed);
	else if (rate->is_measured)
		rate->value = Min(rate->value * (1 + seconds / aging), assumed);
}

/* ----------
 * Replay
 * ----------
 */

/*
 * Returns whether the standby has a complete record that is not replayed yet.  If the received WAL
 * ends at a page boundary, it may end within a record, whose rest need not come soon.  A small backlog
 * does not count then.
 */
bool
wal_meter_has_work(const ReplayReport *report)
{
	return report->backlog > ((report->replayed + report->backlog) % XLOG_BLCKSZ == 0 ? SMALL_BACKLOG : 0);
}

bool
wal_meter_is_behind(const ReplayMeter *meter, uint64 replayed)
{
	return replayed < meter->last.replayed + meter->last.backlog;
}

static bool
is_running(ReplayState state)
{
	return state == REPLAY_KEEPING_UP || state == REPLAY_BEHIND;
}

void
wal_meter_add_replay(ReplayMeter *meter, ReplayReport *look, uint64 segment_size, uint64 now_ns)
{
	const ReplayReport *last = &meter->last;
	WalRate    *rate = &meter->rate;
	double		bytes = (double) (look->replayed - Min(look->replayed, last->replayed));
	double		seconds = wal_meter_seconds(clock_elapsed_ns(meter->begin_ns, now_ns));
	bool		was_busy = look->state == REPLAY_BEHIND && is_running(last->state);

	if (!was_busy)
		age(rate, CAUTIOUS_RATE, rate->evidence / MEGABYTE,
			wal_meter_seconds(clock_elapsed_ns(meter->looked_ns, now_ns)));
	if (last->state != REPLAY_UNTOLD && bytes > 0 && seconds > 0)
	{
		/*
		 * A segment switch may have skipped the rest of the segment, so that
		 * part does not count as throughput.
		 */
		uint64		rest = segment_size - last->replayed % segment_size;

		if (was_busy)
			add_sample(rate, rate->count < METER_SAMPLES ? bytes : Min(bytes, SAMPLE_GROWTH * rate->value * seconds),
					   seconds);

		/*
		 * A measurement takes two samples, because a single slow one may only
		 * mean that the startup process was not scheduled.
		 */
		if (was_busy && rate->count >= 2)
			measure(rate);
		else
			rate->value = Max(rate->value, (bytes >= rest ? bytes - rest : bytes) / seconds);
	}
	if (look->state == REPLAY_KEEPING_UP)
		rate->count = 0;
	if (bytes > 0 || !was_busy)
		meter->begin_ns = now_ns;
	look->rate = rate->is_measured || rate->value >= CAUTIOUS_RATE ? rate->value : 0;
	meter->is_stuck = wal_meter_has_work(look) && now_ns - meter->begin_ns > LASTING_NS;
	meter->last = *look;
	meter->looked_ns = now_ns;
}

/* ----------
 * Receipt
 * ----------
 */

/*
 * Updates the measurement of how fast a standby receives WAL with a new observation of its position.
 * The current sample ends in one of two ways.  If the standby has received all WAL that the primary
 * had at the sample's start, it has kept up, and its measured rate drifts toward "unlimited".  If much
 * of that WAL is still missing after some time, the sample measures the rate.
 */
void
wal_meter_add_receipt(ReceiptMeter *meter, ReceiptLook look, uint64 now_ns)
{
	WalRate    *rate = &meter->rate;
	uint64		elapsed_ns = clock_elapsed_ns(meter->begin_ns, now_ns);
	double		seconds = wal_meter_seconds(elapsed_ns);
	double		bytes = (double) (look.received - Min(look.received, meter->begin.received));
	bool		has_advanced = look.received > meter->received;

	meter->received = look.received;
	meter->steps += has_advanced;
	if (elapsed_ns < LEAST_SAMPLE_NS)
		return;
	if (look.received >= meter->begin.offered)
	{
		rate->count = 0;
		age(rate, AMPLE_RATE, RECEIPT_AGING_FACTOR * rate->evidence / Max(rate->basis, LEAST_RATE), seconds);
		rate->value = Max(rate->value, bytes / seconds);
		if (rate->value >= AMPLE_RATE)
			rate->is_measured = false;
	}
	else if (has_advanced && meter->steps >= QUEUE_STEPS && meter->begin.offered - look.received >= QUEUE_BYTES &&
			 elapsed_ns >= Max(QUEUE_NS, QUEUE_ROUND_TRIPS * look.round_trip_ns))
	{
		add_sample(rate, bytes, seconds);
		measure(rate);
	}
	else
		return;
	meter->begin = look;
	meter->begin_ns = now_ns;
	meter->steps = 0;
}

double
wal_meter_receipt_rate(const ReceiptMeter *meter)
{
	return meter->rate.is_measured ? meter->rate.value : 0;
}

bool
wal_meter_is_queuing(const ReceiptMeter *meter)
{
	return meter->rate.count > 0;
}

/*
 * Returns for how long the standby may receive nothing before that counts as a standstill: twice its
 * longest recent sample of the rate of receipt, within fixed bounds.  A standby with a slow disk
 * advances in rare steps, and so has long samples.
 */
uint64
wal_meter_receipt_patience_ns(const ReceiptMeter *meter)
{
	uint64		patience_ns = LEAST_PATIENCE_NS;

	for (uint64 i = 0; i < Min(meter->rate.count, METER_SAMPLES); i++)
		patience_ns = Max(patience_ns, (uint64) (2 * meter->rate.seconds[i] * CLOCK_NS_PER_S));
	return Min(patience_ns, MOST_PATIENCE_NS);
}
