/*-------------------------------------------------------------------------
 *
 * health_words.h
 *		Puts into words what trouble a server has, and why it stays the leader.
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

/*
 * health_words_trouble() describes a trouble, and health_words_verdict() says why the node stays the
 * leader in spite of it.  Each returns a sentence, constant or palloc'd, or "" if there is nothing to
 * say.
 */
extern const char *health_words_trouble(const HealthProbes *probes, HealthTrouble trouble);
extern const char *health_words_verdict(HealthTrouble trouble, GiveWayVerdict verdict);

/* Returns the code of the finding under which a trouble is reported. */
extern FindingCode health_words_finding(HealthTrouble trouble);

#endif							/* PG_LEADER_HEALTH_WORDS_H */
