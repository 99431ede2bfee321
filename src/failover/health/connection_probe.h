/*-------------------------------------------------------------------------
 *
 * connection_probe.h
 *		Finds out whether this node's server accepts connections, without waiting.
 *
 * The probe connects to the address that the standbys use, and shuts down its half of the connection
 * without sending anything.  The backend then exits silently, which closes the other half.  It does so
 * before it has taken a slot, authenticated or been counted in any statistics.  A postmaster that
 * cannot fork sends an error message instead.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONNECTION_PROBE_H
#define PG_LEADER_CONNECTION_PROBE_H

#include "failover/health/health.h"

/*
 * Installs a log filter that keeps log_connections from reporting the probe's connections.  To be
 * called from _PG_init().
 */
extern void connection_probe_install(void);

/*
 * Advances the probe's attempt to connect, and returns the latest result.  With "begin", it starts a
 * new attempt, unless one is connected and awaits the server's reaction.  Only the ticker calls this.
 */
extern HealthConnection connection_probe_poll(bool begin);

/* Abandons the probe's current attempt, and forgets the last result.  Only the ticker calls this. */
extern void connection_probe_end(void);

#endif							/* PG_LEADER_CONNECTION_PROBE_H */
