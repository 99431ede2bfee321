/*-------------------------------------------------------------------------
 *
 * listen_watch.h
 *		Restarts a server whose address was not there when it started.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_LISTEN_WATCH_H
#define PG_LEADER_LISTEN_WATCH_H

#include "failover/server/turn.h"

/* For each turn of the failover worker.  Returns the milliseconds until the next call should follow. */
extern long listen_watch(const Turn *turn);

#endif							/* PG_LEADER_LISTEN_WATCH_H */
