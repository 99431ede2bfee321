/*-------------------------------------------------------------------------
 *
 * rejoin_watch.h
 *		Warns of what would keep another node from being rewound or cloned from this primary.
 *
 * Failover worker only.  A child process does the checks, and the worker never waits for
 * it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_WATCH_H
#define PG_LEADER_REJOIN_WATCH_H

#include "failover/server/turn.h"

/*
 * Starts the checks every minute and after a reload, while the server is the primary, and reports their
 * result.  The failover worker calls this in each turn.
 */
extern void rejoin_watch(const Turn *turn);

#endif							/* PG_LEADER_REJOIN_WATCH_H */
