/*-------------------------------------------------------------------------
 *
 * wal_meter.h
 *		How fast a standby receives WAL, and how fast it replays it.
 *
 * Pure: no I/O, clock or allocation.  Rates are in bytes per second.  A meter is all zero at
 * first.  replay_lag.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WAL_METER_H
#define PG_LEADER_WAL_METER_H

#include "port/clock.h"

#define MEGABYTE			(1024.0 * 1024.0)

/* The rate that is assumed for WAL on which replay has not been measured. */
#define CAUTIOUS_RATE		(8 * MEGABYTE)

/* So small a backlog counts as nothing if the rate of replay is not known. */
#define SMALL_BACKLOG		MEGABYTE

/* A sample over less time would mostly show chance. */
#define LEAST_SAMPLE_NS		(40 * CLOCK_NS_PER_MS)

/* What has lasted for so long is no chance: a silence, a standstill, a rank, or a lag. */
#define LASTING_NS			(2 * CLOCK_NS_PER_S)

#define METER_SAMPLES		8

/* The rate of one stage. */
typedef struct WalRate
{
	double		value;
	bool		is_measured;	/* otherwise the rate is at least that */

	/*
	 * On how many bytes the rate has been measured since it was far from
	 * "basis".
	 */
	double		evidence;
	double		basis;

	/* A ring of the samples since the stage has last kept up. */
	uint64		count;
	double		bytes[METER_SAMPLES];
	double		seconds[METER_SAMPLES];
} WalRate;

/* ----------
 * Replay, which a standby measures itself
 * ----------
 */

/* Values are part of the wire format. */
typedef enum ReplayState
{
	REPLAY_UNTOLD = 0,			/* by a version before 0.4 */
	REPLAY_KEEPING_UP,
	REPLAY_BEHIND,				/* it has had work since the last report */
	REPLAY_HELD,				/* it waits for a query */
	REPLAY_PAUSED
} ReplayState;

typedef struct ReplayReport
{
	ReplayState state;
	double		rate;			/* 0: not known */
	uint64		replayed;
	uint64		backlog;		/* received, but not replayed */
	uint64		sync_ns;		/* of its disk; the meter ignores it */
} ReplayReport;

typedef struct ReplayMeter
{
	ReplayReport last;
	uint64		looked_ns;		/* the time of "last" */
	uint64		begin_ns;		/* of the next sample */
	WalRate		rate;
	bool		is_stuck;		/* and no query or pause is the reason */
} ReplayMeter;

/* Has replay a complete record to work on, as far as the report shows? */
extern bool wal_meter_has_work(const ReplayReport *report);

/* Has replay yet to reach what had been received at the last look? */
extern bool wal_meter_is_behind(const ReplayMeter *meter, uint64 replayed);

/* Takes a look at replay, and fills in the look's rate. */
extern void wal_meter_add_replay(ReplayMeter *meter, ReplayReport *look, uint64 segment_size, uint64 now_ns);

/* ----------
 * Receipt, which the primary measures
 *
 * A standby reports WAL as received when it has flushed it.  So this rate is that of the link or
 * of the standby's disk, whichever is slower.
 * ----------
 */

typedef struct ReceiptLook
{
	uint64		received;		/* the end of the standby's WAL */
	uint64		offered;		/* the end of the primary's WAL */
	uint64		round_trip_ns;
} ReceiptLook;

typedef struct ReceiptMeter
{
	WalRate		rate;
	uint64		received;		/* at the last look */

	/* The sample that is being taken. */
	ReceiptLook begin;
	uint64		begin_ns;
	int			steps;			/* how often the standby has advanced */
} ReceiptMeter;

extern void wal_meter_add_receipt(ReceiptMeter *meter, ReceiptLook look, uint64 now_ns);

/* 0: the standby has kept up for so long that no limit of its receipt is known. */
extern double wal_meter_receipt_rate(const ReceiptMeter *meter);

/* Did WAL queue up for the standby throughout the last sample? */
extern bool wal_meter_is_queuing(const ReceiptMeter *meter);

/* For how long the standby may receive nothing before that counts as a standstill. */
extern uint64 wal_meter_receipt_patience_ns(const ReceiptMeter *meter);

static inline double
wal_meter_seconds(uint64 ns)
{
	return (double) ns / CLOCK_NS_PER_S;
}

#endif							/* PG_LEADER_WAL_METER_H */
