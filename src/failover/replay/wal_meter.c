/*-------------------------------------------------------------------------
 *
 * wal_meter.c
 *		How fast a standby receives WAL, and how fast it replays it.
 *
 * Both stages are measured in the same way.  Only a time in which a stage had work throughout
 * shows its rate.  Any other time shows that the rate is not lower than the throughput, and lets
 * the last measurement age.
 *
 * Runs in the ticker.  Pure: no I/O, clock or allocation.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/replay/wal_meter.h"

/* Below this, a stage is taken to be at one slow step, such as the replay of DROP DATABASE. */
#define LEAST_RATE			(MEGABYTE / 64)

/* A sample of replay counts for at most so many times the rate: a segment switch skips megabytes. */
#define SAMPLE_GROWTH		4

/*
 * A low rate ages with a time constant within these bounds.  For replay, that is one second for each
 * megabyte on which the rate was measured.  A few slow records are thus forgotten in seconds, and a
 * slow host is remembered from one wave of load to the next.  Receipt does not depend on the kind of
 * records, so its constant is a multiple of the time for which it was measured.
 */
#define RECEIPT_AGING_FACTOR 5
#define SHORTEST_AGING_S	0.5
#define LONGEST_AGING_S		90.0

/* A high rate ages slowly, because two samples replace it as soon as it matters. */
#define HIGH_RATE_AGING_S	900.0

/* A receipt as fast as this is no limit. */
#define AMPLE_RATE			(1024 * MEGABYTE)

/*
 * A distant standby, or one whose flushes take long, is always somewhat behind, however little is
 * written.  If that passed for a limit of its rate, a lower pace would lower the measurement, and
 * so on without end.  So WAL counts as queuing only if so many bytes of it are still missing
 * after so many flushes, so many round trips and so much time.
 */
#define QUEUE_BYTES			(UINT64CONST(64) * 1024)
#define QUEUE_STEPS			2
#define QUEUE_ROUND_TRIPS	3
#define QUEUE_NS			(250 * CLOCK_NS_PER_MS)

/* The bounds of the patience with a standby that receives nothing.  A new segment takes six syncs. */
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

	/* WAL that went at quite another rate is no evidence for this one. */
	if (rate->value < rate->basis / 2 || rate->value > rate->basis * 2)
	{
		rate->basis = rate->value;
		rate->evidence = bytes;
	}
}

/* Moves the rate toward the value that would be assumed without a measurement. */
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

/* WAL that ends with a page may end within a record, whose rest need not come soon. */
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
		/* The rest of a segment may have been skipped. */
		uint64		rest = segment_size - last->replayed % segment_size;

		if (was_busy)
			add_sample(rate, rate->count < METER_SAMPLES ? bytes : Min(bytes, SAMPLE_GROWTH * rate->value * seconds),
					   seconds);

		/* A single slow sample may be a process that was not scheduled. */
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

/* A sample ends when the standby has what was on offer at its beginning, or when that is queuing. */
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

/* A standby with a slow disk advances in rare steps, which its recent samples show. */
uint64
wal_meter_receipt_patience_ns(const ReceiptMeter *meter)
{
	uint64		patience_ns = LEAST_PATIENCE_NS;

	for (uint64 i = 0; i < Min(meter->rate.count, METER_SAMPLES); i++)
		patience_ns = Max(patience_ns, (uint64) (2 * meter->rate.seconds[i] * CLOCK_NS_PER_S));
	return Min(patience_ns, MOST_PATIENCE_NS);
}
