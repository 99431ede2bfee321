/*-------------------------------------------------------------------------
 *
 * promotion_watch.h
 *		Tells the core when a leader that accepts no writes yet makes progress.
 *
 * The core ends a leadership that is stuck (RaftConfig.promotion_timeout_ns).
 * But replay, or a standby's way back, takes as long as the database is large,
 * and another leader would only start it again.
 *
 * A promoted leader at which the standbys cannot log in makes no progress for certain,
 * and resigns after pg_leader.stall_timeout.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PROMOTION_WATCH_H
#define PG_LEADER_PROMOTION_WATCH_H

#include "pipeline/database.h"

/* For RaftConfig.promotion_timeout_ns. */
extern uint64 promotion_watch_timeout_ns(void);

/*
 * Each turn of the ticker, before it grants a promotion.  An elected node hands over here if
 * another one fits better.  True: it waits for that node, and is not to be promoted yet.
 */
extern bool promotion_watch_awaits_fitter(Drive *drive, DatabaseCarryOut carry_out);

/* Each turn of the ticker. */
extern void promotion_watch(Drive *drive, DatabaseCarryOut carry_out);

#endif							/* PG_LEADER_PROMOTION_WATCH_H */
