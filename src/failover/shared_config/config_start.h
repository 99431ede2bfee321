/*-------------------------------------------------------------------------
 *
 * config_start.h
 *		Judges a start with new shared values.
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

/* What came of a login. */
typedef enum StartProbe
{
	PROBE_UNTRIED = 0,
	PROBE_FAILS,
	PROBE_WORKS
} StartProbe;

typedef struct StartLogins
{
	StartProbe	session;		/* at this server */
	StartProbe	replication;	/* likewise */
	StartProbe	primary;		/* at the primary, if that is another node */
} StartLogins;

/* Postmaster, in _PG_init(): after config_files_begin_start(), and if a static worker has got no slot. */
extern void config_start_begin(void);
extern void config_start_without_workers(void);

/* Postmaster: when it has made shared memory, and before it restarts in place. */
extern void config_start_watch_crashes(void);
extern void config_start_before_restart(void);

/* Failover worker: does this start still need a verdict?  If so, it calls the second at each turn. */
extern bool config_start_is_open(const Turn *turn);
extern StartVerdict config_start_judge(const Turn *turn, const StartLogins *logins);

#endif							/* PG_LEADER_CONFIG_START_H */
