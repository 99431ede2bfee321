/*-------------------------------------------------------------------------
 *
 * switchover.h
 *		A primary that gives up leadership on purpose: it writes nothing more,
 *		its successor gets all that there is, and only then it goes.
 *
 * So nothing has to be rewound.  While the server runs on (pg_leader_transfer(),
 * pg_leader_step_down(), a caretaker's end), it restarts as a standby right after.
 * When the server stops, PostgreSQL sends its last record to the standbys before
 * the postmaster ends; shutdown_notice.h tells them then.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SWITCHOVER_H
#define PG_LEADER_SWITCHOVER_H

#include "raft/raft.h"

/*
 * Failover worker, on a primary that takes writes: is somebody to take over?
 * Then end all sessions but the one that asks, and have the ticker resign;
 * does not return if it has.  False: nobody is.  True: it has not come to that,
 * and the latch was reset meanwhile, so look again without sleeping.
 */
extern bool switchover_carry_out(void);

/*
 * Failover worker: is the postmaster ending all sessions and workers?  It tells them
 * one by one, so this waits for the caller's turn, 1 s at most.  False also in a smart
 * shutdown that still waits for sessions.
 */
extern bool shutdown_is_under_way(void);

/*
 * Failover worker, at its end: if the server stops as a primary, write what would
 * delay its end while it still leads, and then let the other workers go.
 */
extern void shutdown_close_primary(void);

/* Any process, async-signal-safe: is this a primary that has to hand over first? */
extern bool shutdown_is_deferred(void);

/* Likewise: has it closed, so that the postmaster is to tell the others? */
extern bool shutdown_has_closed(void);

/*
 * Workers that were told to end: may they?  A primary needs them until its
 * sessions have ended and its data is written.
 */
extern bool shutdown_may_exit(void);

#endif							/* PG_LEADER_SWITCHOVER_H */
