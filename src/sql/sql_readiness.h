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

#endif							/* PG_LEADER_SQL_READINESS_H */
