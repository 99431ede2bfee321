/*-------------------------------------------------------------------------
 *
 * sql_readiness.h
 *		The leader's verdict on each node.  See common/readiness.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_SQL_READINESS_H
#define PG_LEADER_SQL_READINESS_H

#include "common/readiness.h"
#include "shared/published_state.h"

/*
 * Fills in RAFT_MAX_NODES verdicts, by node ID; phrases are in the current memory context.
 * Returns false unless this node is the leader, with pg_leader.failover.  Any backend or worker.
 */
extern bool sql_readiness_read(const PublishedState *state, Verdict *verdicts);

/* With pg_leader.failover and a state that is live: this node's takeover and its reason, as far as it knows. */
extern Verdict sql_readiness_own(const PublishedState *state);

/* Likewise, on a standby: see availability_is_sound(). */
extern bool sql_readiness_is_sound(const PublishedState *state);

/* Warns the client of a primary if that node should take over only as a last resort. */
extern void sql_readiness_warn(int successor);

#endif							/* PG_LEADER_SQL_READINESS_H */
