/*-------------------------------------------------------------------------
 *
 * rejoin_watch.h
 *		Warns of what would make a restart in place fail, or, on a primary, another
 *		node's rewind or clone.
 *
 * Failover worker only.  A child process does the checks, and the worker never waits for
 * it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_WATCH_H
#define PG_LEADER_REJOIN_WATCH_H

/*
 * Starts the checks every minute and after a reload, and reports their result.  The failover worker calls
 * this in each iteration of its loop while the server is a primary or streams.
 */
extern void rejoin_watch(void);

#endif							/* PG_LEADER_REJOIN_WATCH_H */
