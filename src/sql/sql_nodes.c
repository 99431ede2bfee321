/*-------------------------------------------------------------------------
 *
 * sql_nodes.c
 *		The membership in the views: pg_leader_nodes, and columns of pg_leader_status.
 *
 * Runs in any backend, on a standby too, on copies of what is published.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "clock.h"
#include "config.h"
#include "funcapi.h"
#include "report/member_notes.h"
#include "shared/shared_state.h"
#include "sql/sql_address.h"
#include "sql/sql_functions.h"
#include "sql/sql_findings.h"
#include "sql/sql_row.h"

PG_FUNCTION_INFO_V1(pg_leader_get_nodes);
PG_FUNCTION_INFO_V1(pg_leader_get_membership);

Datum
pg_leader_get_nodes(PG_FUNCTION_ARGS)
{
	bool		live;
	PublishedState *state = sql_functions_read_state(&live);
	MemberList *list = palloc(sizeof(MemberList));
	MemberFacts facts;
	SqlRow		row;

	sql_row_begin_set(fcinfo, &row);
	*list = *members_current();
	facts = sql_findings_member_facts(state, &list->membership, clock_now_ns());

	for (int id = 0; id < list->membership.count; id++)
	{
		const RaftMember *member = &list->membership.members[id];
		StringInfoData note;

		if (member->role == RAFT_NODE_NONE)
			continue;
		sql_row_add_int(&row, id);
		sql_row_add_text(&row, sql_address_format(&list->addresses[id]));
		sql_row_add_text(&row, membership_role_name(member->role));
		sql_row_add_text(&row, membership_role_name(member->wanted));
		sql_row_add_datum(&row, BoolGetDatum(id == config_node_id));
		sql_row_add_datum(&row, BoolGetDatum(live && id == state->raft.leader_id));
		if (id == config_node_id)
			sql_row_add_count(&row, list->membership.stamp.version);
		else if (live && state->peers[id].last_heard_ns != 0)
			sql_row_add_count(&row, state->peers[id].stamp.version);
		else
			sql_row_add_null(&row);

		initStringInfo(&note);
		if (live)
			member_notes_node(&note, &facts, id);
		sql_row_add_text(&row, note.data);
		sql_row_put(&row);
	}
	return (Datum) 0;
}

/* NULL while the membership names a former state of this node. */
static const char *
own_role(const PublishedState *state, const RaftMembership *membership)
{
	if (membership_role(membership, config_node_id) == RAFT_NODE_NONE)
		return membership_role_name(RAFT_NODE_NONE);
	if (!state->valid || state->raft.node_role == RAFT_NODE_NONE)
		return NULL;
	return membership_role_name(state->raft.node_role);
}

Datum
pg_leader_get_membership(PG_FUNCTION_ARGS)
{
	PublishedState *state = palloc(sizeof(PublishedState));
	const RaftMembership *membership;
	SqlRow		row;

	sql_functions_check_running();
	sql_row_begin(fcinfo, &row);
	(void) shared_state_read(state);
	membership = &members_current()->membership;

	if (membership->count == 0)
	{
		for (int i = 0; i < 3; i++)
			sql_row_add_null(&row);
	}
	else
	{
		sql_row_add_text(&row, own_role(state, membership));
		if (config_failover || config_witness)
			sql_row_add_int(&row, config_commit_quorum ? membership_copies(membership).needed : 1);
		else
			sql_row_add_null(&row);
		sql_row_add_int(&row, membership->min_copies);
	}
	sql_row_add_datum(&row, BoolGetDatum(membership->is_paused));
	sql_row_add_count(&row, membership->stamp.version);
	PG_RETURN_DATUM(HeapTupleGetDatum(sql_row_finish(&row)));
}
