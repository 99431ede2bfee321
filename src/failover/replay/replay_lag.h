/*-------------------------------------------------------------------------
 *
 * replay_lag.h
 *		Estimates how long the next failover would take, and enforces pg_leader.max_replay_lag.
 *
 * replay_lag.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REPLAY_LAG_H
#define PG_LEADER_REPLAY_LAG_H

#include "common/finding.h"
#include "shared/published_state.h"

/*
 * The ticker calls replay_lag_tell() for each message that is otherwise ready to be sent, to add a
 * standby's replay statistics or the leader's request to cancel queries.  It calls replay_lag_learn()
 * for each message that the Raft core has accepted, to read these fields.
 */
extern void replay_lag_tell(RaftMessage *message);
extern void replay_lag_learn(const RaftMessage *message);

/*
 * Decides whether commits are paced and which standbys cancel queries, and stores the forecast for the
 * next failover in next->replay.  The ticker calls this in each iteration of its loop, before it
 * publishes *next.
 */
extern void replay_lag_watch(PublishedState *next);

/* For how long writes would stop if the primary's server crashed, or if its host were lost. */
typedef struct FailoverEstimate
{
	uint64		after_crash_ns;
	uint64		after_host_loss_ns;
} FailoverEstimate;

/*
 * Computes from the published state how long a failover would take.  Returns false if that is not
 * known.  It does not consider whether enough nodes are ready for a failover.  Any process may call
 * this.
 */
extern bool replay_lag_estimate(const PublishedState *state, FailoverEstimate *estimate);

/* Appends the findings about standbys that lag or stand still, and about paced commits. */
extern void replay_lag_describe(Findings *findings, const PublishedState *state, uint64 now_ns);

#endif							/* PG_LEADER_REPLAY_LAG_H */
