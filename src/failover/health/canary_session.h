/*-------------------------------------------------------------------------
 *
 * canary_session.h
 *		The canary session: a background worker that does what a client's session does first, which is
 *		to start and to write to the log.
 *
 * No client can influence a canary, and it needs neither a password nor one of max_connections.  It
 * writes no WAL.  A failure counts against the host only if no user can have caused it;
 * classify_error() has the rule.
 *
 * session_probe.h decides when a canary is needed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CANARY_SESSION_H
#define PG_LEADER_CANARY_SESSION_H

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

/* What a canary session is to test.  A canary with a target can run at the same time as one without. */
typedef struct CanaryPlan
{
	bool		starts;			/* test that a session starts */
	bool		logs;			/* test that a line can be logged */
	SessionTarget target;
} CanaryPlan;

/* The ticker's handle on a canary session.  Initialize it to zero. */
typedef struct Canary
{
	BackgroundWorkerHandle *handle; /* NULL: no canary is running */
	CanaryPlan	plan;
	uint64		began_ns;
} Canary;

/* Starts the worker of a canary session.  Returns false if no worker slot is free.  For the ticker. */
extern bool canary_session_begin(Canary *canary, CanaryPlan plan);

/*
 * Returns true if the canary's worker has exited, and frees its handle; so it returns true only once
 * for each canary.  For the ticker.
 */
extern bool canary_session_reap(Canary *canary);

/* Returns how far a running canary has come, or the result of one that has ended.  For the ticker. */
extern HealthCanary canary_session_outcome(const Canary *canary);

/*
 * Every process calls this as it exits.  If the process is a canary's worker that has not even reached
 * its main function, this records that it was started, so that the canary counts as failed.
 */
extern void canary_session_observe_exit(void);

pg_noreturn extern PGDLLEXPORT void pg_leader_trial_main(Datum main_arg);

/*
 * Returns whether the calling process has existed for longer than a session may take to start, not
 * counting excused_ns of that time.
 */
extern bool canary_session_is_late(uint64 excused_ns);

#endif							/* PG_LEADER_CANARY_SESSION_H */
