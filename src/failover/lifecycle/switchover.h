/*-------------------------------------------------------------------------
 *
 * switchover.h
 *		A primary hands over to another node on purpose.
 *
 * It checks first (switchover_check.h).  Then it writes no more WAL, and resigns only when
 * its successor has all of it, so nothing has to be rewound.  Its server ends without a
 * shutdown checkpoint, which no other node would have.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SWITCHOVER_H
#define PG_LEADER_SWITCHOVER_H

#include "failover/lifecycle/turn.h"

/* "primary" and "read-only": check a switchover, if one is asked for. */
extern long switchover_prepare(const Turn *turn);

/* "switchover": let transactions finish and hand over; does not return if that works. */
extern long switchover_close(const Turn *turn);

/*
 * "stopping", without sessions: if the other nodes can go on by themselves, hand over now
 * and make the shutdown an immediate one.  Returns if no other node has taken over.
 */
extern void switchover_at_shutdown(void);

#endif							/* PG_LEADER_SWITCHOVER_H */
