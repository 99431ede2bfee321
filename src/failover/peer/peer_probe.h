/*-------------------------------------------------------------------------
 *
 * peer_probe.h
 *		Tries this node's replication login at another node.
 *
 * A probe logs in like the walreceiver: with the same primary_conninfo, password file, certificates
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

/* Where and how to try a login. */
typedef struct PeerProbe
{
	int32		node_id;
	int			port;

	/* The node's numeric address, or empty if it is not known. */
	char		address[NI_MAXHOST];

	/*
	 * The caller may change these two after peer_probe_prepare().
	 * "wants_limits" asks for the other node's max_connections and related
	 * settings.
	 */
	int			timeout_ms;
	bool		wants_limits;
} PeerProbe;

typedef struct PeerProbeResult
{
	bool		works;

	/* Why the login failed; LOGIN_FAILURE_NONE also if it was not tried. */
	LoginFailure failure;

	/* The login failed only because the node had no free walsender. */
	bool		is_full;

	/* The error message, usually from libpq; it may have several lines. */
	char		error[SHARED_NOTE_SIZE];
	bool		has_limits;

	/*
	 * If has_limits, the node's values of the settings in
	 * standby_limit_names.
	 */
	int			limits[STANDBY_LIMIT_COUNT];
} PeerProbeResult;

/* Initializes a probe with the address and port of another node, and with default options.  Needs shared memory. */
extern void peer_probe_prepare(PeerProbe *probe, const PublishedState *published, int32 node_id);

/*
 * Tries the replication login, and fills in *result.  Waits for up to probe->timeout_ms, during which a
 * backend can be interrupted.
 */
extern void peer_probe_run(const PeerProbe *probe, const PublishedState *published,
						   PeerProbeResult *result);

typedef struct PeerRewindResult
{
	/* Why the login failed, or NULL if it worked. */
	const char *error;
	LoginFailure failure;
	const char *role;

	/*
	 * The functions that pg_rewind needs and that the role may not execute;
	 * "" if there are none, and NULL if that is not known.
	 */
	const char *missing;
} PeerRewindResult;

/*
 * Tries the ordinary, non-replication login that pg_rewind needs, and checks the role's privileges.  To be
 * called only after peer_probe_run() has worked.  It waits in the same way.
 */
extern void peer_probe_rewind(const PeerProbe *probe, PeerRewindResult *result);

#endif							/* PG_LEADER_PEER_PROBE_H */
