/*-------------------------------------------------------------------------
 *
 * slow_watch.h
 *		Reports what is slow on a primary: its volumes, its commits and its sessions.
 *
 * This takes its measurements from the probes of health_watch.h, and from the heartbeats.  It only posts
 * findings and logs; failover/health/slowness.h says why.  All of it runs in the ticker.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SLOW_WATCH_H
#define PG_LEADER_SLOW_WATCH_H

#include "failover/health/health_probes.h"
#include "pipeline/drive.h"

/*
 * Updates the findings from the sample that the probes have just taken.  While the server "has_trouble", that
 * is reported instead.  limit_ns is pg_leader.stall_timeout.
 */
extern void slow_watch(const Drive *drive, const HealthProbes *probes, bool has_trouble, uint64 limit_ns);

/* Forgets the measurements, and withdraws the findings. */
extern void slow_watch_reset(void);

/* Count the heartbeats among the outgoing messages, and their acknowledgements among the accepted ones. */
extern void slow_watch_count(const RaftMessage *message);
extern void slow_watch_learn(const RaftMessage *message);

#endif							/* PG_LEADER_SLOW_WATCH_H */
