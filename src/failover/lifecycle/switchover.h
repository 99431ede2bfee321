/*-------------------------------------------------------------------------
 *
 * switchover.h
 *		A primary hands over to another node on purpose: on request, or as it stops.
 *
 * The primary checks its successor first (switchover_check.h).  Then it writes no more WAL, and resigns only
 * when the successor has all of it, so nothing has to be rewound.  Its server ends without a shutdown
 * checkpoint, as no other node would have that record.
 *
 * A primary whose server shuts down remains the leader until the standbys have its commits (last_commits.h), and its
 * data is written.  PostgreSQL sends the last record to the standbys before the postmaster exits, and only then is
 * the resignation sent (shutdown.c).  If the checkpoint would take long, the primary hands over without one.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SWITCHOVER_H
#define PG_LEADER_SWITCHOVER_H

#include "failover/server/turn.h"

/*
 * The action of the states "primary" and "read-only": if a switchover is requested, advances its checks, and
 * begins it when they have passed.  Returns the milliseconds until the next turn.
 */
extern long switchover_prepare(const Turn *turn);

/*
 * The action of the state "switchover": lets running transactions finish, and then hands over and restarts
 * the server.  It does not return if that works.
 */
extern long switchover_close(const Turn *turn);

/*
 * Records, on a primary, whether the other nodes could elect a successor.  If so, a shutdown leaves this
 * server a standby; see stay_standby() in startup.c.  The failover worker calls this in each turn.
 */
extern void switchover_observe_successor(const PublishedState *published);

/*
 * If the server is shutting down as a primary, writes a checkpoint while the node still leads, so that the
 * final one is short, or hands over if that would take long.  Then lets the other workers exit.  The failover
 * worker calls this before it exits.
 */
extern void switchover_at_shutdown(void);

#endif							/* PG_LEADER_SWITCHOVER_H */
