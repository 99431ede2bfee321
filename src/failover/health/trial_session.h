/*-------------------------------------------------------------------------
 *
 * trial_session.h
 *		The trial session: a background worker that does what a client's session does first, which is
 *		to start and to write to the log.
 *
 * No client can influence a trial, and it needs neither a password nor one of max_connections.  It
 * writes no WAL.  A failure counts against the host only if no user can have caused it;
 * classify_error() has the rule.
 *
 * session_probe.h decides when a trial is needed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TRIAL_SESSION_H
#define PG_LEADER_TRIAL_SESSION_H

#include "failover/health/health.h"
#include "internals/compat.h"
#include "postmaster/bgworker.h"

/* The database and the role whose sessions fail.  All zero means none in particular. */
typedef struct SessionTarget
{
	Oid			database;
	Oid			role;			/* without the two highest bits of the OID,
								 * for which a datagram has no room */
} SessionTarget;

/* What a trial session is to test.  A trial with a target can run at the same time as one without. */
typedef struct TrialPlan
{
	bool		starts;			/* test that a session starts */
	bool		logs;			/* test that a line can be logged */
	SessionTarget target;
} TrialPlan;

/* The ticker's handle on a trial session.  Initialize it to zero. */
typedef struct Trial
{
	BackgroundWorkerHandle *handle; /* NULL: no trial is running */
	TrialPlan	plan;
	uint64		began_ns;
} Trial;

/* Starts the worker of a trial session.  Returns false if no worker slot is free.  For the ticker. */
extern bool trial_session_begin(Trial *trial, TrialPlan plan);

/*
 * Returns true if the trial's worker has exited, and frees its handle; so it returns true only once
 * for each trial.  For the ticker.
 */
extern bool trial_session_reap(Trial *trial);

/* Returns how far a running trial has come, or the result of one that has ended.  For the ticker. */
extern HealthTrial trial_session_outcome(const Trial *trial);

/*
 * Every process calls this as it exits.  If the process is a trial's worker that has not even reached
 * its main function, this records that it was started, so that the trial counts as failed.
 */
extern void trial_session_note_exit(void);

pg_noreturn extern PGDLLEXPORT void pg_leader_trial_main(Datum main_arg);

/*
 * Returns whether the calling process has existed for longer than a session may take to start, not
 * counting excused_ns of that time.
 */
extern bool trial_session_is_late(uint64 excused_ns);

#endif							/* PG_LEADER_TRIAL_SESSION_H */
