/*-------------------------------------------------------------------------
 *
 * availability_facts.h
 *		Gathers from shared memory what report/availability.h judges.
 *
 * For any backend or worker.  It waits for nothing but SharedState.lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_AVAILABILITY_FACTS_H
#define PG_LEADER_AVAILABILITY_FACTS_H

#include "report/availability.h"

/* The result points into the arguments. */
extern AvailabilityFacts availability_facts_gather(const PublishedState *state, const RaftMembership *membership,
												   uint64 now_ns);

/*
 * Fills in RAFT_MAX_NODES verdicts, by node ID; phrases are in the current memory context.
 * Returns false unless this node is the leader, with pg_leader.failover.  Any backend or worker.
 */
extern bool availability_facts_verdicts(const PublishedState *state, Verdict *verdicts);

/* This node's misfit, in the form in which it can be compared with those of the others. */
extern RaftMisfit availability_facts_own_misfit(const RaftView *view);

#endif							/* PG_LEADER_AVAILABILITY_FACTS_H */
