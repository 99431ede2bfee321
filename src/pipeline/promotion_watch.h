/*-------------------------------------------------------------------------
 *
 * promotion_watch.h
 *		Tells the core when a leader that accepts no writes yet makes progress.
 *
 * The core ends a leadership that is stuck (RaftConfig.promotion_timeout_ns).
 * But replay, or a standby's rejoin, takes as long as the database is large,
 * and another leader would only start it again.
 *
 * A promoted leader at which the standbys cannot log in, or whose WAL does not
 * reach them, certainly makes no progress, and resigns after
 * pg_leader.stall_timeout.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROMOTION_WATCH_H
#define PG_LEADER_PROMOTION_WATCH_H

#include "pipeline/database.h"

/* Returns the value for RaftConfig.promotion_timeout_ns. */
extern uint64 promotion_watch_timeout_ns(void);

/*
 * Makes an elected node hand over to one that fits better.  Returns true while
 * it waits for that node to catch up, and so must not be promoted.  To be
 * called in each iteration of the ticker's loop, before a promotion is
 * granted.
 */
extern bool promotion_watch_awaits_fitter(Drive *drive, DatabaseCarryOut carry_out);

/*
 * Watches a leader that accepts no writes yet.  Reports its progress to the
 * core, and makes it hand over or resign if another node would do better.  To
 * be called in each iteration of the ticker's loop.
 */
extern void promotion_watch(Drive *drive, DatabaseCarryOut carry_out);

#endif							/* PG_LEADER_PROMOTION_WATCH_H */
