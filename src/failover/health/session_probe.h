/*-------------------------------------------------------------------------
 *
 * session_probe.h
 *		Finds out whether sessions can start and log on the own server, without waiting.
 *
 * That a client's session fails or hangs proves nothing, whatever the error is: the client chooses role, database,
 * options and statements.  It only raises a doubt, which a trial session (trial_session.h) then settles.  So a server
 * whose clients are content runs no trial, and an idle one logs nothing.
 *
 * There are three doubts:
 *
 * - A session has failed to start, or has started late.  Any session that starts in time ends this doubt.
 * - That session had come as far as its database.  A host can lack what only one database or role needs, so a second
 *   trial has the same *target*.  It is repeated until it succeeds, whatever other sessions do.
 * - A session has begun a line of the log, and a session stands still for no reason that PostgreSQL knows of.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_PROBE_H
#define PG_LEADER_SESSION_PROBE_H

#include "failover/health/trial_session.h"

typedef struct SessionProbe
{
	HealthTrial trial;			/* of the server as a whole */
	uint32		trials;			/* of that kind that have ended */
	bool		is_under_way;	/* a trial of either kind is */
	SessionTarget failing_target;
	uint64		target_tried_ns;	/* when its last finished trial began */
} SessionProbe;

/* Postmaster, in _PG_init(): have each session report its start, its lines of the log and its commits. */
extern void session_probe_install(void);

/*
 * Ticker: forget what has happened so far; with "is_doubted", ask for a trial.  That is for a
 * standby, which tries no target but "asked", and takes it to fail until it has succeeded.
 */
extern void session_probe_reset(bool is_doubted, SessionTarget asked);

/* Ticker: has a session begun a line of the log so recently that it is worth looking for one that stands still? */
extern bool session_probe_has_logged(uint64 now_ns);

/*
 * Ticker: with "begin", it is time for another trial if there is doubt.  "stands_still" says that a session does.  A
 * trial's outcome stands in for that of the next one for up to recent_ns.
 */
extern SessionProbe session_probe_poll(bool begin, bool stands_still, uint64 recent_ns);

/* What a standby learns of its trials. */
typedef struct StartProbeResult
{
	uint64		starting_since_ns;	/* of the one under way; 0: there is none */
	bool		has_ended;		/* one has, since the last call, */
	HealthTrial outcome;		/* in this way */
} StartProbeResult;

/*
 * Ticker of a standby, in place of session_probe_poll(): only whether sessions start.  With "begin", a trial
 * begins if a client's session has failed since the last one, or with "is_doubted".
 */
extern StartProbeResult session_probe_poll_start(bool begin, bool is_doubted);

#endif							/* PG_LEADER_SESSION_PROBE_H */
