/*-------------------------------------------------------------------------
 *
 * health_probes.h
 *		Runs the probes of this node's server, and turns their results into samples for health.h.
 *
 * A leader and a standby use the same probes, so that their results can be compared.  Only the ticker
 * calls these functions, and none of them waits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_PROBES_H
#define PG_LEADER_HEALTH_PROBES_H

#include "failover/health/disk_probe.h"
#include "failover/health/session_probe.h"

typedef struct HealthProbes
{
	Health		health;

	/* The latest results of the probes. */
	const DiskProbe *disk;
	SessionProbe session;
	int			committing;		/* number of sessions that wait for WAL or for
								 * standbys */
	uint64		complete_ns;	/* when every probe had first given a result;
								 * 0: not yet */
} HealthProbes;

/*
 * Stops the probes, and forgets their results.  "is_asked" says that this node is a standby which the
 * leader has asked to measure itself; all probes then run at once.  "asked" names the database and
 * role that the leader wants tested, if any.
 */
extern void health_probes_begin(HealthProbes *probes, bool is_asked, SessionTarget asked);

/*
 * Starts the probes that are due, collects their results into a sample, and updates probes->health
 * with it. limit_ns is pg_leader.stall_timeout.
 */
extern void health_probes_sample(HealthProbes *probes, uint64 now_ns, uint64 limit_ns);

#endif							/* PG_LEADER_HEALTH_PROBES_H */
