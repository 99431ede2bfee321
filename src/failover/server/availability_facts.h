/*-------------------------------------------------------------------------
 *
 * availability_facts.h
 *		Gathers from shared memory the facts from which report/availability.h judges the nodes.
 *
 * For any backend or worker.  These functions wait for nothing but SharedState.lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_AVAILABILITY_FACTS_H
#define PG_LEADER_AVAILABILITY_FACTS_H

#include "report/availability.h"

/*
 * Collects what this node knows about each member.  The result has pointers into "state" and "membership", so
 * these must outlive it.
 */
extern AvailabilityFacts availability_facts_gather(const PublishedState *state, const RaftMembership *membership,
												   uint64 now_ns);

/*
 * Fills in RAFT_MAX_NODES verdicts, indexed by node ID, on whether each node could take over.  Their phrases
 * are allocated in the current memory context.  Returns false, and fills in nothing, unless this node is the
 * leader and pg_leader.failover is on.
 */
extern bool availability_facts_verdicts(const PublishedState *state, Verdict *verdicts);

/*
 * Returns this node's misfit, which sums up the faults that make it a worse primary, in the form in which it
 * can be compared with the misfits that the other nodes report.
 */
extern RaftMisfit availability_facts_own_misfit(const RaftView *view);

/* Likewise, returns the misfit that a follower has reported to this leader. */
extern RaftMisfit availability_facts_peer_misfit(const RaftView *view, int32 node_id);

#endif							/* PG_LEADER_AVAILABILITY_FACTS_H */
