/*-------------------------------------------------------------------------
 *
 * verdict.c
 *		Judges from one server's knowledge whether the cluster can do without
 *		a node.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/sql.h"
#include "bin/cluster/verdict.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"

enum
{
	MEMBER_ID, MEMBER_ROLE, MEMBER_WANTED_ROLE, MEMBER_IS_SELF, MEMBER_RUNS
};

RaftNodeRole
ctl_verdict_read_role(const char *name)
{
	return strcmp(name, "voter") == 0 ? RAFT_NODE_VOTER :
		strcmp(name, "replica") == 0 ? RAFT_NODE_REPLICA : RAFT_NODE_WITNESS;
}

int
ctl_verdict_read_members(const PGresult *rows, RaftMembership *membership, ReadinessFacts *facts)
{
	int			own_id = RAFT_NO_NODE;

	membership->count = RAFT_MAX_NODES;
	membership->min_copies = ctl_sql_integer(rows, "min_copies");
	for (int row = 0; row < PQntuples(rows); row++)
	{
		int			id = (int) (strtoul(PQgetvalue(rows, row, MEMBER_ID), NULL, 10) % RAFT_MAX_NODES);

		membership->members[id].role = ctl_verdict_read_role(PQgetvalue(rows, row, MEMBER_ROLE));
		membership->members[id].wanted = ctl_verdict_read_role(PQgetvalue(rows, row, MEMBER_WANTED_ROLE));
		facts[id].votes = facts[id].confirms = PQgetvalue(rows, row, MEMBER_RUNS)[0] == 't';
		if (PQgetvalue(rows, row, MEMBER_IS_SELF)[0] == 't')
			own_id = id;
	}
	return own_id;
}

Verdict
ctl_verdict_ask(PGconn *connection, int node_id)
{
	const PGresult *rows = ctl_sql_try(connection, CTL_SQL(member_roles), NULL);
	RaftMembership membership = {0};
	ReadinessFacts facts[RAFT_MAX_NODES] = {{0}};
	Verdict		untold = {.is_dispensable = true};
	int			own_id;

	if (!rows && ctl_sql_lacks_extension())
		return untold;
	if (!rows)
		ctl_fail("could not find out whether the cluster can do without this node", ctl_answer_error(connection),
				 ctl_hint(HINT_RETRY_OR_STOP_OWN_SERVER));
	own_id = ctl_verdict_read_members(rows, &membership, facts);
	if (node_id == RAFT_NO_NODE)
		node_id = own_id;
	if (node_id == RAFT_NO_NODE)
		return untold;
	return readiness_verdict(&membership, RAFT_NO_NODE, facts, true, node_id % RAFT_MAX_NODES);
}
