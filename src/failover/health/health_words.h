/*-------------------------------------------------------------------------
 *
 * health_words.h
 *		Explains a server's trouble, and why it stays the leader.
 *
 * This is the only place that looks at the causes of a trouble.  No decision depends on it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_WORDS_H
#define PG_LEADER_HEALTH_WORDS_H

#include "common/finding.h"
#include "failover/health/give_way.h"
#include "failover/health/health_probes.h"

/* These return a sentence, which is constant or palloc'd; it is empty if there is nothing to say. */
extern const char *health_words_trouble(const HealthProbes *probes, HealthTrouble trouble);
extern const char *health_words_verdict(HealthTrouble trouble, GiveWayVerdict verdict);

extern FindingCode health_words_finding(HealthTrouble trouble);

#endif							/* PG_LEADER_HEALTH_WORDS_H */
