/*-------------------------------------------------------------------------
 *
 * health_probes.h
 *		Runs the probes of the own server, and turns their results into samples for health.h.
 *
 * A leader and a standby use the same probes, so that their results can be compared.  Nothing here waits.  For the
 * ticker alone.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_HEALTH_PROBES_H
#define PG_LEADER_HEALTH_PROBES_H

#include "failover/health/disk_probe.h"
#include "failover/health/link_probe.h"
#include "failover/health/session_probe.h"

typedef struct HealthProbes
{
	Health		health;
	bool		standbys_are_slow;	/* the caller's, for the next sample */

	/* What the probes have last said. */
	const DiskProbe *disk;
	SessionProbe session;
	LinkProbe	link;
	bool		knows_load;		/* the kernel counts the sessions' I/O */
	uint64		complete_ns;	/* when each had had a result; 0: not yet */
} HealthProbes;

/*
 * Stops the probes, and forgets their results.  "is_asked" says that the next samples answer a leader's question, in
 * which case all probes run at once, and "asked" is the target of that question.
 */
extern void health_probes_begin(HealthProbes *probes, bool is_asked, SessionTarget asked);

/* Takes a sample, and starts the probes that are due.  limit_ns is pg_leader.stall_timeout. */
extern void health_probes_sample(HealthProbes *probes, const RaftNode *node, uint64 now_ns, uint64 limit_ns);

/* How many standbys a commit waits for. */
extern int	health_probes_confirmations(void);

#endif							/* PG_LEADER_HEALTH_PROBES_H */
