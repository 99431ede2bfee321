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
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SESSION_PROBE_H
#define PG_LEADER_SESSION_PROBE_H

#include "compat.h"

typedef struct SessionProbe
{
	bool		is_under_way;	/* a trial is */
	bool		fails;			/* the last one did, and no session has
								 * started since */
} SessionProbe;

/* Postmaster, in _PG_init(): have each session report whether it has started. */
extern void session_probe_install(void);

/* Ticker: forget what has happened so far; with "is_doubted", ask for a trial. */
extern void session_probe_reset(bool is_doubted);

/*
 * Ticker: with "begin", it is time for another trial if there is doubt.  A session that has
 * failed before its client had a say stands for a failed trial during recent_ns.
 */
extern SessionProbe session_probe_poll(bool begin, uint64 recent_ns);

pg_noreturn extern PGDLLEXPORT void pg_leader_trial_main(Datum main_arg);

#endif							/* PG_LEADER_SESSION_PROBE_H */
