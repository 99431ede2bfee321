/*-------------------------------------------------------------------------
 *
 * restart_grant.h
 *		The primary's permission for one node at a time to restart.  See restart_grant.c.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_RESTART_GRANT_H
#define PG_LEADER_RESTART_GRANT_H

#include "shared/published_state.h"

/*
 * Backend: returns when this node may go down, which it then has a minute to do.  It ereport(ERROR)s
 * if the primary does not grant that in time, or if this standby is elected meanwhile.  A request
 * that is canceled leaves nothing behind.
 */
extern void restart_grant_await(bool is_standby);

/* Likewise for a stop by other means, also of a primary or a witness.  It waits until that time. */
extern void restart_grant_await_stop(uint64 deadline_ns);

/* Ticker: in each turn, for each message that is sent, and for each that the core has accepted. */
extern void restart_grant_watch(const PublishedState *published);
extern void restart_grant_tell(RaftMessage *message);
extern void restart_grant_learn(const RaftMessage *message);

#endif							/* PG_LEADER_RESTART_GRANT_H */
