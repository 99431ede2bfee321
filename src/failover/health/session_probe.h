/*-------------------------------------------------------------------------
 *
 * session_probe.h
 *		Finds out whether sessions can start and log on this node's server, without waiting.
 *
 * That a client's session fails or hangs proves nothing, whatever the error is: the client chooses
 * role, database, options and statements.  It only raises a *suspicion*.  A *canary
 * session*, which is a background worker (canary_session.h), then tests whether the server is at fault.
 * So a server whose clients have no problems runs no canary, and an idle one logs nothing.
 *
 * There are three suspicions:
 *
 * - A session has failed to start, or has started late.  Any session that starts in time ends this
 *   suspicion.
 * - The failed session had already reached its database.  A host can lack what only one database or
 *   role needs, so a second canary uses the same database and role, called its *target*. It is repeated
 *   until it succeeds, whatever other sessions do.
 * - A session has begun to write a line to the log, and a session is blocked without a wait event.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_PROBE_H
#define PG_LEADER_SESSION_PROBE_H

#include "failover/health/canary_session.h"

typedef struct SessionProbe
{
	HealthCanary canary;		/* state of the canary sessions that test the
								 * server as a whole; never one of the slow
								 * outcomes */
	bool		starts_slowly;	/* the last such canary has started slowly */
	bool		logs_slowly;	/* a recent one has logged slowly */
	uint32		canaries;		/* number of such canaries that have ended */
	bool		is_under_way;	/* a canary is running or pending, for the
								 * whole server or for a target */
	SessionTarget failing_target;
	uint64		target_tried_ns;	/* start time of the last finished canary
									 * for a target */
} SessionProbe;

/*
 * Installs the hooks by which each session records its start, its log messages and its commits in
 * shared memory.  To be called from _PG_init().
 */
extern void session_probe_install(void);

/*
 * Forgets all earlier suspicions and results.  Only the ticker calls this.
 *
 * "is_suspected" is for a standby that the leader has asked to test itself, and requests a canary
 * session.  Such a standby tests no other database and role than "asked", and counts those as failing
 * until a canary has succeeded.
 */
extern void session_probe_reset(bool is_suspected, SessionTarget asked);

/*
 * Returns whether a session has begun a log message so recently that it is worth looking for a session
 * that is blocked on the log.  Only the ticker calls this.
 */
extern bool session_probe_has_logged(uint64 now_ns);

/*
 * Collects the results of canary sessions, and returns the current state.  With "begin", it starts a
 * new canary if there is a suspicion.  "stands_still" says that a session is blocked without a wait event,
 * which raises a suspicion about the log.  A canary's bad result is reported in place of the next canary's
 * progress for up to recent_ns.  Only the ticker calls this.
 */
extern SessionProbe session_probe_poll(bool begin, bool stands_still, uint64 recent_ns);

/* The state of a standby's canary sessions, as session_probe_poll_start() returns it. */
typedef struct StartProbeResult
{
	uint64		starting_since_ns;	/* start time of the running canary; 0:
									 * there is none */
	bool		has_ended;		/* a canary has ended since the last call */
	HealthCanary outcome;		/* the result of that canary */
} StartProbeResult;

/*
 * A variant of session_probe_poll() for a standby's ticker, which tests only whether sessions start.
 * With "begin", it starts a canary session if a client's session has failed since the last canary, or if
 * "is_suspected" is set.
 */
extern StartProbeResult session_probe_poll_start(bool begin, bool is_suspected);

#endif							/* PG_LEADER_SESSION_PROBE_H */
