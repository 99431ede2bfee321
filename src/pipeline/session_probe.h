/*-------------------------------------------------------------------------
 *
 * session_probe.h
 *		Finds out whether sessions can start on the own server, without waiting.
 *
 * That a client's session fails proves nothing, whatever the error is: the client chooses
 * role, database and options.  It only raises a doubt.  The ticker then has a background
 * worker start a *trial session*, in which no client has a say, and which needs neither a
 * password nor one of max_connections.  Any session that starts ends the doubt.
 *
 * But a host can also lack what only one database or role needs.  So if the client has come
 * as far as its database, a second trial has the same *target*: that database, and the
 * settings of that role.  It is repeated until it succeeds, whatever other sessions do.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_PROBE_H
#define PG_LEADER_SESSION_PROBE_H

#include "compat.h"
#include "shared/peer_status.h"

typedef struct SessionProbe
{
	bool		is_under_way;	/* a trial is */
	bool		fails;			/* the last one did, and no session has
								 * started since */
	SessionTarget failing_target;	/* 0: none */
	uint64		target_tried_ns;	/* when its last finished trial began */
} SessionProbe;

/* Postmaster, in _PG_init(): have each session report whether it has started. */
extern void session_probe_install(void);

/*
 * Ticker: forget what has happened so far; with "is_doubted", ask for a trial.  That is for a
 * standby, which tries no target but "asked", and takes it to fail until it has succeeded.
 */
extern void session_probe_reset(bool is_doubted, SessionTarget asked);

/*
 * Ticker: with "begin", it is time for another trial if there is doubt.  A session that has
 * failed before its client had a say stands for a failed trial during recent_ns.
 */
extern SessionProbe session_probe_poll(bool begin, uint64 recent_ns);

pg_noreturn extern PGDLLEXPORT void pg_leader_trial_main(Datum main_arg);

#endif							/* PG_LEADER_SESSION_PROBE_H */
