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

#endif							/* PG_LEADER_AVAILABILITY_FACTS_H */
