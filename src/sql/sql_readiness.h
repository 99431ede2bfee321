/*-------------------------------------------------------------------------
 *
 * sql_readiness.h
 *		The leader's verdict on each node.  See common/readiness.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_READINESS_H
#define PG_LEADER_SQL_READINESS_H

#include "failover/server/availability_facts.h"
#include "shared/published_state.h"

/*
 * Returns whether this node could take over, with the reason, as far as it knows itself.
 * pg_leader.failover must be on, and shared_state_is_live() must be true for the state.
 */
extern Verdict sql_readiness_own(const PublishedState *state);

/*
 * Returns whether a rolling update may proceed past this standby; see availability_is_sound().
 * pg_leader.failover must be on, and shared_state_is_live() must be true for the state.
 */
extern bool sql_readiness_is_sound(const PublishedState *state);

#endif							/* PG_LEADER_SQL_READINESS_H */
