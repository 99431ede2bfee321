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

#endif							/* PG_LEADER_REPLAY_LAG_H */
