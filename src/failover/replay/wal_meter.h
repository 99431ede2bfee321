/*-------------------------------------------------------------------------
 *
 * wal_meter.h
 *		Measures how fast a standby receives WAL, and how fast it replays it.
 *
 * This code is pure: no I/O, clock or allocation.  Rates are in bytes per second.  Initialize a meter
 * to zero. replay_lag.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_METER_H
#define PG_LEADER_WAL_METER_H

#include <stdbool.h>

#include "port/clock.h"

#define MEGABYTE			(1024.0 * 1024.0)

/* The rate of replay that is assumed as long as none has been measured. */
#define CAUTIOUS_RATE		(8 * MEGABYTE)

/* A backlog of at most this size is ignored if the rate of replay is not known. */
#define SMALL_BACKLOG		MEGABYTE

/* The least duration of a sample.  A shorter one would mostly show chance. */
#define LEAST_SAMPLE_NS		(40 * CLOCK_NS_PER_MS)

/*
 * A standby's silence, standstill, rank or lag counts as lasting, and not as chance, after this time.
 */
#define LASTING_NS			(2 * CLOCK_NS_PER_S)

#define METER_SAMPLES		8

/* The measured rate of one stage, receipt or replay. */
typedef struct WalRate
{
	double		value;
	bool		is_measured;	/* if false, "value" is only a lower bound */

	/*
	 * "evidence" is the number of bytes on which the rate has been measured.
	 * It starts again whenever the rate has moved to less than half or more
	 * than twice "basis", which then becomes the new rate.
	 */
	double		evidence;
	double		basis;

	/*
	 * A ring of the samples that were taken since the stage last kept up with
	 * its input.
	 */
	uint64_t	count;
	double		bytes[METER_SAMPLES];
	double		seconds[METER_SAMPLES];
} WalRate;

/* ----------
 * Replay, which a standby measures itself
 * ----------
 */

/* The state of a standby's replay.  The values are part of the wire format. */
typedef enum ReplayState
{
	REPLAY_UNTOLD = 0,			/* not reported, as by a version before 0.4 */
	REPLAY_KEEPING_UP,
	REPLAY_BEHIND,				/* replay has been busy all the time since the
								 * last report */
	REPLAY_BLOCKED,				/* replay waits for a query */
	REPLAY_PAUSED
} ReplayState;

typedef struct ReplayReport
{
	ReplayState state;
	double		rate;			/* 0: not known */
	uint64_t	replayed;
	uint64_t	backlog;		/* bytes received, but not replayed */
	uint64_t	sync_ns;		/* duration of a sync on its disk; the meter
								 * ignores it */
} ReplayReport;

typedef struct ReplayMeter
{
	ReplayReport last;
	uint64_t	looked_ns;		/* when "last" was taken */
	uint64_t	begin_ns;		/* start time of the current sample */
	WalRate		rate;
	bool		is_stuck;		/* replay has work, but has not advanced for
								 * LASTING_NS */
} ReplayMeter;

/*
 * Returns whether, as far as the report shows, the standby has a complete record that is not replayed
 * yet.
 */
extern bool wal_meter_has_work(const ReplayReport *report);

/*
 * Returns whether replay, at position "replayed", has yet to reach the WAL that had been received at
 * the meter's last update.
 */
extern bool wal_meter_is_behind(const ReplayMeter *meter, uint64_t replayed);

/*
 * Updates the meter with the current state of replay, *look, and sets look->rate to the resulting
 * rate.
 */
extern void wal_meter_add_replay(ReplayMeter *meter, ReplayReport *look, uint64_t segment_size, uint64_t now_ns);

/* ----------
 * Receipt, which the primary measures
 *
 * A standby reports WAL as received when it has flushed it.  So this rate is that of the link or
 * of the standby's disk, whichever is slower.
 * ----------
 */

/* One observation of how far a standby has received the primary's WAL. */
typedef struct ReceiptLook
{
	uint64_t	received;		/* the end of the standby's WAL */
	uint64_t	offered;		/* the end of the primary's WAL */
	uint64_t	round_trip_ns;
} ReceiptLook;

typedef struct ReceiptMeter
{
	WalRate		rate;
	uint64_t	received;		/* the end of the standby's WAL at the last
								 * observation */

	/* The beginning of the sample that is being taken. */
	ReceiptLook begin;
	uint64_t	begin_ns;
	int			steps;			/* how often the standby has advanced during
								 * that sample */
} ReceiptMeter;

/* Updates the meter with a new observation of the standby's position. */
extern void wal_meter_add_receipt(ReceiptMeter *meter, ReceiptLook look, uint64_t now_ns);

/*
 * Returns the rate at which the standby can receive WAL.  Returns 0 if it has kept up for so long that
 * no limit is known.
 */
extern double wal_meter_receipt_rate(const ReceiptMeter *meter);

/* Returns whether WAL was queuing up for the standby throughout the last sample. */
extern bool wal_meter_is_queuing(const ReceiptMeter *meter);

/* Returns for how long the standby may receive nothing before that counts as a standstill. */
extern uint64_t wal_meter_receipt_patience_ns(const ReceiptMeter *meter);

static inline double
wal_meter_seconds(uint64_t ns)
{
	return (double) ns / CLOCK_NS_PER_S;
}

#endif							/* PG_LEADER_WAL_METER_H */
