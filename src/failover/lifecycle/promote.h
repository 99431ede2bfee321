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

/* Postmaster, in _PG_init(). */
extern void promote_install(void);

/* "draining": receive nothing more, replay all, and ask the ticker. */
extern long promote_drain(const Turn *turn);

/* "promoting": ask PostgreSQL. */
extern long promote_request(const Turn *turn);

/* "awaiting quorum": let clients in once the first record is committed. */
extern long promote_open(const Turn *turn);

/* Before a restart: wait, for a limited time, until no promotion is under way. */
extern void promote_await_end(void);

/* Has any database an unlogged table or sequence?  Any process. */
extern bool unlogged_exists(void);

/* Failover worker, once the primary accepts writes.  Only the first call does anything. */
extern void unlogged_warn(void);

#endif							/* PG_LEADER_PROMOTE_H */
