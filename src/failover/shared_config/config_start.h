/*-------------------------------------------------------------------------
 *
 * config_start.h
 *		Decides whether a server start with new shared settings has succeeded.
 *
 * config_start.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_CONFIG_START_H
#define PG_LEADER_CONFIG_START_H

#include "failover/server/turn.h"

typedef enum StartVerdict
{
	START_UNDECIDED = 0,
	START_GOOD,
	START_FAILED
} StartVerdict;

/* The result of a test login. */
typedef enum StartProbe
{
	PROBE_UNTRIED = 0,
	PROBE_FAILS,
	PROBE_WORKS
} StartProbe;

typedef struct StartLogins
{
	StartProbe	session;		/* an ordinary login to this server */
	StartProbe	replication;	/* a replication login to this server */
	StartProbe	primary;		/* a login to the primary, if that is another
								 * node */
} StartLogins;

/*
 * Notes whether this start has to be judged.  The postmaster calls this from _PG_init(), after
 * config_files_begin_start().
 */
extern void config_start_begin(void);

/*
 * The postmaster calls config_start_watch_crashes() when it has created shared memory, and
 * config_start_before_restart() before it restarts in place.  Together they count crashes after a
 * start with new settings, and fall back to earlier settings after too many.
 */
extern void config_start_watch_crashes(void);
extern void config_start_before_restart(void);

/* Returns whether the server has ended before a start with new or with earlier settings had its verdict. */
extern bool config_start_has_failed(void);

/*
 * The postmaster calls this when it is about to exit after a failed start.  Returns whether it should start again
 * instead, with the same settings or with the earlier ones that are now in place.  Before recovery has begun, a full
 * disk does not explain the failure.
 */
extern bool config_start_prepare_retry(bool has_begun_recovery);

/*
 * config_start_is_open() returns whether this start still needs a verdict.  While it does, the
 * failover worker calls config_start_judge() in each iteration of its loop, with the results of the
 * test logins.
 */
extern bool config_start_is_open(const Turn *turn);
extern StartVerdict config_start_judge(const Turn *turn, const StartLogins *logins);

#endif							/* PG_LEADER_CONFIG_START_H */
