/*-------------------------------------------------------------------------
 *
 * peer_probe.h
 *		Tries this node's replication login at another node.
 *
 * The login is the walreceiver's: the same primary_conninfo, password file, certificates
 * and secret.  But it has another application_name, so it works at a standby too, and
 * neither replaces a stream nor confirms a commit.  It takes one of the other node's
 * max_wal_senders for some milliseconds.
 *
 * For backends, and for children of workers.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PEER_PROBE_H
#define PG_LEADER_PEER_PROBE_H

#include <netdb.h>

#include "common/login_failure.h"
#include "failover/guard/standby_limits.h"
#include "shared/published_state.h"

typedef struct PeerProbe
{
	int32		node_id;
	int			port;
	char		address[NI_MAXHOST];	/* empty: not known */

	/* The caller may change these. */
	int			timeout_ms;
	bool		wants_limits;
} PeerProbe;

typedef struct PeerProbeResult
{
	bool		works;
	LoginFailure failure;		/* NONE also if nothing was tried */
	bool		is_full;		/* it failed for lack of max_wal_senders */
	char		error[SHARED_NOTE_SIZE];	/* libpq's; may have several lines */
	bool		has_limits;
	int			limits[STANDBY_LIMIT_COUNT];	/* in effect on that node */
} PeerProbeResult;

/* Look up where another node is.  Needs shared memory. */
extern void peer_probe_prepare(PeerProbe *probe, const PublishedState *published, int32 node_id);

/* Waits up to timeout_ms.  A backend can be interrupted meanwhile. */
extern void peer_probe_run(const PeerProbe *probe, const PublishedState *published,
						   PeerProbeResult *result);

typedef struct PeerRewindResult
{
	const char *error;			/* why the login failed; NULL: it worked */
	LoginFailure failure;
	const char *role;
	const char *missing;		/* the functions that it may not execute, or
								 * ""; NULL: not known */
} PeerRewindResult;

/* Likewise for the ordinary connection of pg_rewind, once peer_probe_run() has worked. */
extern void peer_probe_rewind(const PeerProbe *probe, PeerRewindResult *result);

#endif							/* PG_LEADER_PEER_PROBE_H */
