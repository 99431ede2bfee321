/*-------------------------------------------------------------------------
 *
 * replay_plan.h
 *		Decides which standbys a failover would wait for, for how long, and what the primary does
 *		about it.
 *
 * This code is pure: no I/O, clock or allocation.  Rates are in bytes per second, and lags in seconds.
 * The *target* is the lag at which standbys are kept, normally half of pg_leader.max_replay_lag.
 * replay_lag.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REPLAY_PLAN_H
#define PG_LEADER_REPLAY_PLAN_H

#include "failover/replay/wal_meter.h"
#include "shared/replay_forecast.h"

/* What the primary knows of one standby's receipt and replay of WAL. */
typedef struct ReplayPeer
{
	ReplayReport report;
	ReceiptMeter receipt;
	uint64_t	missing;		/* bytes of WAL that it would have to receive
								 * for a failover */
	uint64_t	round_trip_ns;
	uint64_t	heard_ns;		/* time of its last report; 0: never */

	/* When its receipt, and its replay, last advanced or had no reason to. */
	uint64_t	received_ns;
	uint64_t	replayed_ns;

	uint64_t	within_ns;		/* when its lag was last within the target */
	uint64_t	prompt_ns;		/* when both its lag and a failover's wait for
								 * it were last within the target */
	uint64_t	asked_ns;		/* when it was last asked to cancel queries;
								 * 0: never */
	uint64_t	unfavored_ns;	/* when it was last not the first in the order
								 * of successors */
	uint64_t	pace_until_ns;	/* until when its rates may limit the commits */
} ReplayPeer;

/* The primary's knowledge of its standbys, and its decisions about them.  Initialize it to zero. */
typedef struct ReplayPlan
{
	ReplayPeer	peers[RAFT_MAX_NODES];
	uint64_t	newest;			/* the furthest WAL position that a voting
								 * standby has received */
	uint64_t	excess_ns;		/* when a failover's wait was last too long;
								 * 0: never */

	/*
	 * The results of replay_plan_decide().  "cancels" says which standbys are
	 * to cancel queries.
	 */
	bool		cancels[RAFT_MAX_NODES];
	double		pace;			/* bytes of WAL per second that all commits
								 * may write; 0: no limit */
	ReplayForecast forecast;
} ReplayPlan;

typedef struct ReplayFacts
{
	uint64_t	now_ns;
	uint64_t	heartbeat_ns;
	double		limit;			/* pg_leader.max_replay_lag in seconds; 0: off */
	int32_t		needed;			/* number of nodes that must have a commit of
								 * the next primary, including itself */
	int32_t		node_count;
	const RaftPeerView *views;
	uint64_t	timeline;		/* the primary's timeline */
	uint64_t	segment_size;
} ReplayFacts;

/*
 * Records a standby's report of its receipt and replay.  The primary's WAL ends at "flushed", and is
 * committed up to "committed".
 */
extern void replay_plan_hear(ReplayPlan *plan, int32_t node_id, ReplayReport report,
							 uint64_t committed, uint64_t flushed, uint64_t now_ns);

/*
 * Recomputes the plan's results: the forecast for the next failover, the pace, and which standbys
 * cancel queries.
 */
extern void replay_plan_decide(ReplayPlan *plan, const ReplayFacts *facts);

#endif							/* PG_LEADER_REPLAY_PLAN_H */
