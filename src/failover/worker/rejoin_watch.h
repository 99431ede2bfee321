/*-------------------------------------------------------------------------
 *
 * rejoin_watch.h
 *		A primary warns of what would make another node's rewind or clone fail.
 *
 * Failover worker only.  A child process does the checks, and the worker never waits for
 * it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_WATCH_H
#define PG_LEADER_REJOIN_WATCH_H

/* In each turn while the server takes writes. */
extern void rejoin_watch(void);

#endif							/* PG_LEADER_REJOIN_WATCH_H */
