/*-------------------------------------------------------------------------
 *
 * health_words.h
 *		Puts into words what trouble a server has, why it stays the leader, and what is slow.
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
#include "shared/replay_forecast.h"

/* What to do if a primary that wants to give way waits for standbys that lag. */
#define HEALTH_WORDS_LAG_REMEDY		"If a job keeps writing, stop it."

/*
 * health_words_trouble() describes a trouble, and health_words_verdict() says what the leader does
 * about it.  Like the functions below, each returns a sentence, constant or palloc'd, or "" if there is
 * nothing to say.
 */
extern const char *health_words_trouble(const HealthProbes *probes, HealthFault fault);
extern const char *health_words_verdict(HealthTrouble trouble, GiveWayVerdict verdict);

/* Takes the place of health_words_verdict() if the leader stays because of that standby's lag. */
extern const char *health_words_lag(const ReplayWait *wait);

/* Returns the code of the finding under which a trouble is reported. */
extern FindingCode health_words_finding(HealthTrouble trouble);

/* Returns a sentence on why nothing commits, or an empty string for STANDSTILL_NONE. */
extern const char *health_words_standstill(HealthStandstill standstill);

/* Describe why commits or sessions are slow, and which volumes are. */
extern const char *health_words_slowness(const Slowness *slowness, SlowCause cause, const SlowVolumes *volumes);
extern const char *health_words_volumes(const SlowVolumes *volumes, uint64 now_ns);

#endif							/* PG_LEADER_HEALTH_WORDS_H */
