/*-------------------------------------------------------------------------
 *
 * replay_plan.h
 *		Which standbys a failover would wait for, for how long, and what the primary does about it.
 *
 * Pure: no I/O, clock or allocation.  Rates are in bytes per second, and lags in seconds.
 * replay_lag.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REPLAY_PLAN_H
#define PG_LEADER_REPLAY_PLAN_H

#include "failover/replay/wal_meter.h"
#include "shared/published_state.h"

typedef struct ReplayPeer
{
	ReplayReport report;
	ReceiptMeter receipt;
	uint64		missing;		/* bytes that a failover needs it to receive */
	uint64		round_trip_ns;
	uint64		heard_ns;		/* 0: never */

	/* When each stage last advanced, or was not expected to. */
	uint64		received_ns;
	uint64		replayed_ns;

	uint64		within_ns;		/* when its lag was last within the target */
	uint64		prompt_ns;		/* when the wait for it was last within that,
								 * too */
	uint64		asked_ns;		/* when it last was to cancel; 0: never */
	uint64		unfavored_ns;	/* when it last had another rank than the
								 * first */
	uint64		pace_until_ns;	/* until when it may set the pace */
} ReplayPeer;

/* All zero at first. */
typedef struct ReplayPlan
{
	ReplayPeer	peers[RAFT_MAX_NODES];
	uint64		newest;			/* the most WAL that one of the voters has */
	uint64		excess_ns;		/* when the wait was last too long; 0: never */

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
	uint64		timeline;		/* the primary's */
	uint64		segment_size;
} ReplayFacts;

/* Takes a standby's report.  The primary's WAL ends at "flushed", and is committed up to "committed". */
extern void replay_plan_hear(ReplayPlan *plan, int32 node_id, ReplayReport report,
							 uint64 committed, uint64 flushed, uint64 now_ns);

extern void replay_plan_decide(ReplayPlan *plan, const ReplayFacts *facts);

#endif							/* PG_LEADER_REPLAY_PLAN_H */
