/*-------------------------------------------------------------------------
 *
 * session_probe.h
 *		Finds out whether sessions can start and log on this node's server, without waiting.
 *
 * That a client's session fails or hangs proves nothing, whatever the error is: the client chooses
 * role, database, options and statements.  It only raises a suspicion, called a *doubt*. A *trial
 * session*, which is a background worker (trial_session.h), then tests whether the server is at fault.
 * So a server whose clients have no problems runs no trial, and an idle one logs nothing.
 *
 * There are three doubts:
 *
 * - A session has failed to start, or has started late.  Any session that starts in time ends this
 *   doubt.
 * - The failed session had already reached its database.  A host can lack what only one database or
 *   role needs, so a second trial uses the same database and role, called its *target*. It is repeated
 *   until it succeeds, whatever other sessions do.
 * - A session has begun to write a line to the log, and a session is blocked without a wait event.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_PROBE_H
#define PG_LEADER_SESSION_PROBE_H

#include "failover/health/trial_session.h"

typedef struct SessionProbe
{
	HealthTrial trial;			/* state of the trial sessions that test the
								 * server as a whole; never one of the slow
								 * outcomes */
	bool		starts_slowly;	/* the last such trial has started slowly */
	bool		logs_slowly;	/* a recent one has logged slowly */
	uint32		trials;			/* number of such trials that have ended */
	bool		is_under_way;	/* a trial is running or pending, for the
								 * whole server or for a target */
	SessionTarget failing_target;
	uint64		target_tried_ns;	/* start time of the last finished trial
									 * for a target */
} SessionProbe;

/*
 * Installs the hooks by which each session records its start, its log messages and its commits in
 * shared memory.  To be called from _PG_init().
 */
extern void session_probe_install(void);

/*
 * Forgets all earlier doubts and results.  Only the ticker calls this.
 *
 * "is_doubted" is for a standby that the leader has asked to test itself, and requests a trial
 * session.  Such a standby tests no other database and role than "asked", and counts those as failing
 * until a trial has succeeded.
 */
extern void session_probe_reset(bool is_doubted, SessionTarget asked);

/*
 * Returns whether a session has begun a log message so recently that it is worth looking for a session
 * that is blocked on the log.  Only the ticker calls this.
 */
extern bool session_probe_has_logged(uint64 now_ns);

/*
 * Collects the results of trial sessions, and returns the current state.  With "begin", it starts a
 * new trial if there is a doubt.  "stands_still" says that a session is blocked without a wait event,
 * which raises a doubt about the log.  A trial's bad result is reported in place of the next trial's
 * progress for up to recent_ns.  Only the ticker calls this.
 */
extern SessionProbe session_probe_poll(bool begin, bool stands_still, uint64 recent_ns);

/* The state of a standby's trial sessions, as session_probe_poll_start() returns it. */
typedef struct StartProbeResult
{
	uint64		starting_since_ns;	/* start time of the running trial; 0:
									 * there is none */
	bool		has_ended;		/* a trial has ended since the last call */
	HealthTrial outcome;		/* the result of that trial */
} StartProbeResult;

/*
 * A variant of session_probe_poll() for a standby's ticker, which tests only whether sessions start.
 * With "begin", it starts a trial session if a client's session has failed since the last trial, or if
 * "is_doubted" is set.
 */
extern StartProbeResult session_probe_poll_start(bool begin, bool is_doubted);

#endif							/* PG_LEADER_SESSION_PROBE_H */
