/*-------------------------------------------------------------------------
 *
 * renewal.h
 *		Renews on a new primary the statistics by which autovacuum chooses its tables.
 *
 * renewal.c explains the design.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RENEWAL_H
#define PG_LEADER_RENEWAL_H

#include "failover/server/turn.h"

/*
 * Notes which tables and databases may have lost their statistics, if any.  The failover worker calls this
 * when recovery has ended, and before clients can write.  Further calls have no effect.
 */
extern void renewal_observe_promotion(void);

/*
 * Starts, watches and stops the background workers that renew the statistics.  The failover worker calls this
 * in each iteration of its loop.  It never waits, and returns the milliseconds until the next call is due.
 */
extern long renewal_watch(const Turn *turn);

#endif							/* PG_LEADER_RENEWAL_H */
