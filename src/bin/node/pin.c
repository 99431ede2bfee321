/*-------------------------------------------------------------------------
 *
 * pin.c
 *		Makes the primary the only node that can ever be elected.
 *
 * Only voters campaign, and a membership that is replaced elects nobody.  So once the
 * primary is the only voter, no other node takes over, whichever were down meanwhile, and
 * whatever they believe.  A pause would not do: any voter can be told to resume.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/extension.h"
#include "bin/node/pin.h"
#include "bin/output/steps.h"

/* Those that are down come first, as each change needs a majority of the rest. */
#define OTHERS_QUERY \
"SELECT node_id, reachable FROM pg_leader_nodes AS n JOIN pg_leader_peers AS p USING (node_id)" \
" WHERE NOT n.is_self AND wanted_role <> 'replica' ORDER BY reachable, n.role = 'voter', node_id"

bool
ctl_pin_is_done(PGconn *connection)
{
	PGresult   *rows = ctl_sql_try(connection, "SELECT FROM pg_leader_nodes WHERE wanted_role <> 'replica'", NULL);

	return PQntuples(rows) == 1;
}

bool
ctl_pin_is_permitted(PGconn *leader)
{
	return PQntuples(ctl_sql_try(leader, "SELECT FROM pg_leader_status AS s, pg_leader_nodes, pg_leader_peers"
								 " WHERE has_function_privilege(" CTL_NAMES("pg_leader_alter_node(integer, text, text)") ", 'EXECUTE')"
								 " AND (s.membership_version > 0 OR has_function_privilege(" CTL_NAMES("pg_leader_store_membership()") ", 'EXECUTE'))"
								 " AND (min_copies = 1 OR has_function_privilege(" CTL_NAMES("pg_leader_alter_cluster(boolean, integer)") ", 'EXECUTE'))",
								 NULL)) > 0;
}

void
ctl_pin(const Ctl *ctl, PGconn *leader)
{
	const PGresult *status = ctl_sql(leader, "SELECT * FROM pg_leader_status", NULL);
	const PGresult *others = ctl_sql(leader, OTHERS_QUERY, NULL);

	if (ctl_pin_is_done(leader))
		return;
	for (int row = 0; row < PQntuples(others); row++)
	{
		if (PQgetvalue(others, row, 1)[0] != 't')
			pg_log_warning("node %s is down, and may have to be cloned again", PQgetvalue(others, row, 0));
	}
	if (!ctl->is_confirmed && !ctl->dry_run)
		ctl_fail(psprintf("Node %s stays the primary, and its commits no longer wait for a standby.", ctl_sql_text(status, "node_id")),
				 "Add --yes.  To take out only one node, run \"pg_leaderctl remove\" first.",
				 "leaving ends automatic failover for the whole cluster");
	ctl_say("%s failover: node %s stays the primary, and all other nodes become replicas",
			ctl->dry_run ? "would end" : "ending", ctl_sql_text(status, "node_id"));
	if (ctl->dry_run)
		return;

	if (ctl_sql_integer(status, "membership_version") == 0)
		ctl_sql(leader, "SELECT pg_leader_store_membership()", NULL);
	if (ctl_sql_integer(status, "min_copies") > 1)
		ctl_sql(leader, "SELECT pg_leader_alter_cluster(NULL::boolean, 1)", NULL);
	for (int row = 0; row < PQntuples(others); row++)
		ctl_sql(leader, "SELECT pg_leader_alter_node($1::integer, NULL::text, 'replica'::text)", PQgetvalue(others, row, 0), NULL);
	if (!ctl_pin_is_done(leader))
		ctl_fail(NULL, "Run the command again.", "somebody else has changed the membership meanwhile");
}
