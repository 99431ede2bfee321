/*-------------------------------------------------------------------------
 *
 * replay_lag.h
 *		The duration of the next failover: its estimate, and pg_leader.max_replay_lag.
 *
 * replay_lag.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REPLAY_LAG_H
#define PG_LEADER_REPLAY_LAG_H

#include "common/finding.h"
#include "shared/published_state.h"

/* Ticker: with each message that is otherwise ready to be sent, and with each that the core has taken. */
extern void replay_lag_tell(RaftMessage *message);
extern void replay_lag_learn(const RaftMessage *message);

/* Ticker, at each turn: decides, and fills in the forecast of what it will publish. */
extern void replay_lag_watch(PublishedState *next);

/* For how long writes would stop. */
typedef struct FailoverEstimate
{
	uint64		after_crash_ns;
	uint64		after_host_loss_ns;
} FailoverEstimate;

/* Any process.  False: it is not known.  Whether enough nodes are ready is not considered. */
extern bool replay_lag_estimate(const PublishedState *state, FailoverEstimate *estimate);

extern void replay_lag_describe(Findings *findings, const PublishedState *state, uint64 now_ns);

/* ----------
 * How fast a standby replays, whose replay a failover would wait for, and what is done about
 * it
 *
 * Pure: no I/O, clock or allocation.  replay_lag.c explains the design.  Rates are in bytes
 * per second, and lags in seconds of replay.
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
	uint64		backlog;
} ReplayReport;

/* ----------
 * On a standby
 * ----------
 */

#define METER_SAMPLES		8

/* All zero at first. */
typedef struct ReplayMeter
{
	ReplayReport last;
	uint64		begin_ns;		/* of the next sample */
	double		rate;
	bool		is_measured;	/* otherwise the rate is at least that */
	bool		is_stuck;		/* and no query or pause is the reason */

	/* A ring of the samples since replay has last kept up. */
	uint64		count;
	double		bytes[METER_SAMPLES];
	double		seconds[METER_SAMPLES];
} ReplayMeter;

/* Has replay yet to reach what had been received at the last look? */
extern bool replay_meter_is_behind(const ReplayMeter *meter, uint64 replayed);

/* Takes a look, and fills in its rate. */
extern void replay_meter_add(ReplayMeter *meter, ReplayReport *look, uint64 segment_size, uint64 now_ns);

/* ----------
 * On the primary
 * ----------
 */

typedef struct ReplayPeer
{
	ReplayReport report;
	uint64		heard_ns;		/* 0: never */
	uint64		moved_ns;		/* when it last advanced, or was not expected
								 * to */
	uint64		within_ns;		/* when its lag was last within the target */
	uint64		asked_ns;		/* when it last was to cancel; 0: never */
	uint64		unfavored_ns;	/* when it last had another rank than the
								 * first */
	uint64		pace_until_ns;	/* until when it may set the pace */
} ReplayPeer;

/* All zero at first. */
typedef struct ReplayPlan
{
	ReplayPeer	peers[RAFT_MAX_NODES];

	/* The results. */
	bool		cancels[RAFT_MAX_NODES];
	double		pace;			/* for the WAL of all commits; 0: none */
	ReplayForecast forecast;
} ReplayPlan;

typedef struct ReplayFacts
{
	uint64		now_ns;
	uint64		heartbeat_ns;
	double		limit;			/* pg_leader.max_replay_lag; 0: off */
	int32		needed;			/* copies of the next primary's commits */
	int32		node_count;
	const RaftPeerView *views;
} ReplayFacts;

extern void replay_plan_hear(ReplayPlan *plan, int32 node_id, ReplayReport report, uint64 now_ns);
extern void replay_plan_decide(ReplayPlan *plan, const ReplayFacts *facts);

#endif							/* PG_LEADER_REPLAY_LAG_H */
