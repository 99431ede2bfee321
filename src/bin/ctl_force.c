/*-------------------------------------------------------------------------
 *
 * ctl_force.c
 *		The checks of "pg_leaderctl init --force".
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "ctl_address.h"
#include "ctl_force.h"
#include "ctl_steps.h"

#define HAS_LEADER_HINT	"A cluster with a leader needs no force.  If this node is cut off, fix the network."

/* The server checks the same for the nodes that it hears; a closed UDP port hides them. */
static bool
check_other_server(const CtlSetup *setup, const char *server, const PGresult *own)
{
	int			port;
	const char *host = ctl_address_split(server, &port);
	char	   *error;
	PGconn	   *connection = ctl_sql_connect(host, port, "postgres", NODE_ROLE, setup->file->password, &error);
	PGresult   *other = !connection ? NULL :
	ctl_sql_try(connection,
				"SELECT node_id, leader_id, timeline, lsn, database_role IS NOT NULL AND"
				" (timeline, lsn) > (nullif($1, '')::integer, nullif($2, '')::pg_lsn) AS is_newer FROM pg_leader_status",
				ctl_sql_text(own, "timeline"), ctl_sql_text(own, "lsn"), NULL);

	PQfinish(connection);
	if (!other || ctl_sql_integer(other, "node_id") == ctl_sql_integer(own, "node_id"))
		return false;
	if (ctl_sql_text(other, "leader_id")[0] != '\0')
		ctl_fail(psprintf("Server %s reports that node %s leads.", server, ctl_sql_text(other, "leader_id")),
				 HAS_LEADER_HINT, "the cluster has a leader");
	if (ctl_sql_is(other, "is_newer"))
		ctl_fail(psprintf("Its WAL ends at %s on timeline %s.", ctl_sql_text(other, "lsn"), ctl_sql_text(other, "timeline")),
				 "Run the command there.", "server %s has newer data", server);
	return true;
}

void
ctl_force_check(const CtlSetup *setup, PGconn *connection)
{
	PGresult   *own = ctl_sql(connection, "SELECT *, coalesce(leader_id, known_leader_id) AS leader FROM pg_leader_status", NULL);
	PGresult   *peers = ctl_sql(connection, "SELECT node_id, host, reachable FROM pg_leader_peers WHERE NOT is_self", NULL);
	SimpleStringList servers = setup->file->servers;

	/* A leader that has lost its majority still names itself. */
	if (ctl_sql_is(own, "is_leader") ||
		(ctl_sql_text(own, "leader")[0] != '\0' && ctl_sql_integer(own, "leader") != ctl_sql_integer(own, "node_id")))
		ctl_fail(psprintf("Node %s leads.", ctl_sql_text(own, "leader")), HAS_LEADER_HINT, "the cluster has a leader");
	ctl_say("the WAL of this node ends at %s on timeline %s", ctl_sql_text(own, "lsn"), ctl_sql_text(own, "timeline"));

	servers.head = servers.tail = NULL;
	for (int row = 0; row < PQntuples(peers); row++)
	{
		ctl_say("node %s at %s %s", PQgetvalue(peers, row, 0), PQgetvalue(peers, row, 1),
				PQgetvalue(peers, row, 2)[0] == 't' ? "runs, and will have to join anew" :
				"is silent, and may have commits that this node lacks");
		simple_string_list_append(&servers, ctl_address_join(PQgetvalue(peers, row, 1), setup->pg_port));
	}
	for (const SimpleStringListCell *cell = setup->file->servers.head; cell; cell = cell->next)
	{
		if (!simple_string_list_member(&servers, cell->val))
			simple_string_list_append(&servers, cell->val);
	}
	for (const SimpleStringListCell *cell = servers.head; cell && setup->file->password; cell = cell->next)
	{
		if (check_other_server(setup, cell->val, own))
			ctl_say("server %s has no newer data", cell->val);
	}
}

void
ctl_force_confirm(const CtlSetup *setup)
{
	pg_log_warning("a new cluster lacks the commits that only other nodes have, even acknowledged ones");
	pg_log_warning_detail("If a majority of the former nodes ever runs again, there will be two primaries.");
	if (setup->ctl->is_confirmed || setup->ctl->dry_run)
		return;
	pg_log_error("no new cluster was made, as that was not confirmed");
	pg_log_error_hint("Make sure that the lost nodes cannot start again, then add --yes.");
	exit(CTL_USAGE);
}
