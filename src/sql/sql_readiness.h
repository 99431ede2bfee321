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

/* With pg_leader.failover and a state that is live: this node's takeover and its reason, as far as it knows. */
extern Verdict sql_readiness_own(const PublishedState *state);

/* Likewise, on a standby: see availability_is_sound(). */
extern bool sql_readiness_is_sound(const PublishedState *state);

#endif							/* PG_LEADER_SQL_READINESS_H */
