/*-------------------------------------------------------------------------
 *
 * switchover.h
 *		A primary hands over to another node on purpose: on request, or as it stops.
 *
 * It checks first (switchover_check.h).  Then it writes no more WAL, and resigns only when
 * its successor has all of it, so nothing has to be rewound.  Its server ends without a
 * shutdown checkpoint, which no other node would have.
 *
 * A primary whose server shuts down leads until its data is written.  PostgreSQL sends its
 * last record to the standbys before the postmaster exits, and only then are they told
 * (shutdown.c).  If the checkpoint would take long, the primary hands over without one.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SWITCHOVER_H
#define PG_LEADER_SWITCHOVER_H

#include "failover/server/turn.h"

/* "primary" and "read-only": check a switchover, if one is asked for. */
extern long switchover_prepare(const Turn *turn);

/* "switchover": let transactions finish and hand over; does not return if that works. */
extern long switchover_close(const Turn *turn);

/* Failover worker, in each turn: see stay_standby() in startup.c. */
extern void switchover_note_successor(const PublishedState *published);

/*
 * Failover worker, at its end: if the server stops as a primary, write what would
 * delay its end while it still leads, and then let the other workers go.
 */
extern void switchover_at_shutdown(void);

#endif							/* PG_LEADER_SWITCHOVER_H */
