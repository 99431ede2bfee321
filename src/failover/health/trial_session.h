/*-------------------------------------------------------------------------
 *
 * trial_session.h
 *		A background worker that does what a client's session does first: it starts, and it writes to the log.
 *
 * No client has a say in a trial, and it needs neither a password nor one of max_connections.  It writes no WAL.  Its
 * outcome counts against the host only if no user can have brought it about; classify_error() has the rule.
 *
 * session_probe.h decides when one is needed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_TRIAL_SESSION_H
#define PG_LEADER_TRIAL_SESSION_H

#include "failover/health/health.h"
#include "internals/compat.h"
#include "postmaster/bgworker.h"

/* The database and the role whose sessions fail; all zero: none in particular. */
typedef struct SessionTarget
{
	Oid			database;
	Oid			role;			/* without its two highest bits */
} SessionTarget;

/* What a trial does.  One with a target can run beside one without. */
typedef struct TrialPlan
{
	bool		starts;			/* a session */
	bool		logs;			/* a line */
	SessionTarget target;
} TrialPlan;

/* The ticker's hold on a trial.  All zero at first. */
typedef struct Trial
{
	BackgroundWorkerHandle *handle; /* NULL: none is under way */
	TrialPlan	plan;
	uint64		began_ns;
} Trial;

/* Ticker: returns false if no worker slot is free. */
extern bool trial_session_begin(Trial *trial, TrialPlan plan);

/* Ticker: returns true once for each trial, when it has ended. */
extern bool trial_session_reap(Trial *trial);

/* Ticker: how far the trial has come, or how it has ended. */
extern HealthTrial trial_session_outcome(const Trial *trial);

/* Any process, as it exits: a trial that has not come as far as its own code has failed. */
extern void trial_session_note_exit(void);

pg_noreturn extern PGDLLEXPORT void pg_leader_trial_main(Datum main_arg);

/* Any process: has it run for longer than a session may take to start, apart from that much time? */
extern bool trial_session_is_late(uint64 excused_ns);

#endif							/* PG_LEADER_TRIAL_SESSION_H */
