/*-------------------------------------------------------------------------
 *
 * promote.h
 *		The actions by which an elected standby becomes the primary.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROMOTE_H
#define PG_LEADER_PROMOTE_H

#include "failover/server/turn.h"

/* Installs the hook that runs at the end of recovery.  The postmaster calls this in _PG_init(). */
extern void promote_install(void);

/*
 * The action of the state "draining": stops the walreceiver, waits until all received WAL is replayed, and
 * then asks the ticker to grant the promotion.  Like all actions, it returns the milliseconds until the next
 * turn.
 */
extern long promote_drain(const Turn *turn);

/* The action of the state "promoting": asks PostgreSQL to promote this server. */
extern long promote_request(const Turn *turn);

/* The action of the state "awaiting quorum": lets clients write once the timeline's first record is committed. */
extern long promote_open(const Turn *turn);

/* Waits, for a limited time, until no promotion is under way.  To be called before a restart. */
extern void promote_await_end(void);

#endif							/* PG_LEADER_PROMOTE_H */
