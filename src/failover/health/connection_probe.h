/*-------------------------------------------------------------------------
 *
 * connection_probe.h
 *		Finds out whether the own server accepts connections, without waiting.
 *
 * The probe connects where the standbys do, and ends its half of the connection
 * without a word.  A backend then exits silently, before it has taken a slot,
 * been authenticated or counted in any statistics, which closes the other half.
 * A postmaster that cannot fork sends an error instead.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONNECTION_PROBE_H
#define PG_LEADER_CONNECTION_PROBE_H

#include "failover/health/health.h"

/* Postmaster, in _PG_init(): keep log_connections from reporting probes. */
extern void connection_probe_install(void);

/* Ticker: how do the attempts stand?  With "begin", it is time for another. */
extern HealthConnection connection_probe_poll(bool begin);

/* Ticker: drop the attempt that is under way, and forget the last result. */
extern void connection_probe_end(void);

#endif							/* PG_LEADER_CONNECTION_PROBE_H */
