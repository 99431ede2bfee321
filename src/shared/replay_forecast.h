/*-------------------------------------------------------------------------
 *
 * replay_forecast.h
 *		What a failover from this primary would wait for, as the ticker publishes it.
 *
 * failover/replay/replay_plan.c makes the forecast.  This header needs none of the server's.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REPLAY_FORECAST_H
#define PG_LEADER_REPLAY_FORECAST_H

#include "raft/raft.h"

/*
 * Why a standby's replay is halted, so that the primary does not wait for it.  Later values are
 * worse.
 */
typedef enum ReplayHalt
{
	HALT_NONE = 0,
	HALT_PAUSED,
	HALT_STUCK,
	HALT_NO_RECEIPT
} ReplayHalt;

/* How long a failover would wait for one standby. */
typedef struct ReplayWait
{
	int32_t		node_id;
	bool		is_for_receipt; /* receiving WAL is the slower stage, not
								 * replay */
	uint64_t	backlog;		/* bytes to replay, received or not */
	double		rate;			/* of the slower stage, in bytes per second;
								 * 0: not known */
	double		lag;			/* the wait in seconds; negative: not known */
} ReplayWait;

/* Whether a failover's wait for replay is too long now, or was too long recently. */
typedef enum ReplayExcess
{
	EXCESS_NONE = 0,
	EXCESS_RECENT,
	EXCESS_PRESENT
} ReplayExcess;

/*
 * A forecast of the replay that a failover from this primary would wait for.  See
 * failover/replay/replay_lag.c.
 */
typedef struct ReplayForecast
{
	uint8_t		halts[RAFT_MAX_NODES];	/* a ReplayHalt for each voter */
	bool		has_successor;	/* if false, the fields below are zero */
	int32_t		successor;
	int32_t		pacer;			/* the standby whose replay paces commits, or
								 * RAFT_NO_NODE */
	ReplayWait	slowest;
	ReplayWait	catch_up;		/* the longest wait, of the part that the
								 * standbys can work off before a failover */
	uint64_t	syncs_ns;		/* time for the disk syncs of an election and
								 * a promotion */
	ReplayExcess excess;
	ReplayWait	excessive;		/* the last wait that was too long */
} ReplayForecast;

#endif							/* PG_LEADER_REPLAY_FORECAST_H */
