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

#include "funcapi.h"
#include "guc_values.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "sql/sql_findings.h"
#include "sql/sql_functions.h"
#include "sql/sql_names.h"
#include "sql/sql_readiness.h"
#include "sql/sql_row.h"

PG_FUNCTION_INFO_V1(pg_leader_get_readiness);

Verdict
sql_readiness_own(const PublishedState *state)
{
	RaftMembership membership = members_current()->membership;
	AvailabilityFacts facts = availability_facts_gather(state, &membership, clock_now_ns());
	Verdict		verdicts[RAFT_MAX_NODES];
	Verdict		of_outsider = {.takeover = TAKEOVER_NO,.takeover_reason = "is not a member"};

	if (membership_role(&membership, guc_node_id) == RAFT_NODE_NONE)
		return of_outsider;
	availability_verdicts(&facts, verdicts);
	return verdicts[guc_node_id];
}

bool
sql_readiness_is_sound(const PublishedState *state)
{
	RaftMembership membership = members_current()->membership;
	AvailabilityFacts facts = availability_facts_gather(state, &membership, clock_now_ns());

	return availability_is_sound(&facts);
}

Datum
pg_leader_get_readiness(PG_FUNCTION_ARGS)
{
	bool		live;
	const PublishedState *state = sql_functions_read_state(&live);
	Verdict		verdicts[RAFT_MAX_NODES];
	SqlRow		row;

	sql_row_begin_set(fcinfo, &row);
	if (!availability_facts_verdicts(state, verdicts))
		return (Datum) 0;
	for (int id = 0; id < state->raft.node_count; id++)
	{
		const Verdict *verdict = &verdicts[id];

		if (members_role(id) == RAFT_NODE_NONE)
			continue;
		sql_row_add_id(&row, id);
		sql_row_add_foreign_text(&row, sql_names_get(id));
		sql_row_add_text(&row, takeover_names[verdict->takeover]);
		sql_row_add_foreign_text(&row, verdict->takeover_reason);
		sql_row_add_id(&row, id == guc_node_id ? RAFT_NO_RANK : state->peers[id].rank);
		sql_row_add_datum(&row, BoolGetDatum(verdict->is_dispensable));
		sql_row_add_datum(&row, BoolGetDatum(verdict->is_needed_anyway));
		sql_row_add_text(&row, verdict->needed_reason);
		sql_row_put(&row);
	}
	return (Datum) 0;
}
