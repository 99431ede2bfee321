/*-------------------------------------------------------------------------
 *
 * sql_readiness.c
 *		The view pg_leader_readiness: the leader's verdict on each node.
 *
 * Runs in any backend, and in the HTTP worker.  It waits for nothing but SharedState.lock.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "clock.h"
#include "config.h"
#include "funcapi.h"
#include "shared/shared_state.h"
#include "sql/sql_findings.h"
#include "sql/sql_functions.h"
#include "sql/sql_readiness.h"
#include "sql/sql_row.h"

bool
sql_readiness_read(const PublishedState *state, Verdict *verdicts)
{
	RaftMembership membership = members_current()->membership;
	AvailabilityFacts facts;

	if (!config_failover || !shared_state_is_live(state) || state->raft.leader_id != config_node_id)
		return false;
	memset(verdicts, 0, RAFT_MAX_NODES * sizeof(Verdict));
	facts = sql_findings_availability_facts(state, &membership, clock_now_ns());
	availability_verdicts(&facts, verdicts);
	return true;
}
