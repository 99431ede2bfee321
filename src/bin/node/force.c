/*-------------------------------------------------------------------------
 *
 * force.c
 *		Tells what "pg_leaderctl init --force" would do.  The server decides.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/node/address.h"
#include "bin/node/force.h"
#include "bin/output/steps.h"

/* In seconds. */
#define PING_TIMEOUT	"5"

/* "heard" has the columns node_id and host, and may be NULL. */
static bool
is_among(const PGresult *heard, int column, const char *value)
{
	for (int row = 0; row < PQntuples(heard); row++)
	{
		if (strcmp(PQgetvalue(heard, row, column), value) == 0)
			return true;
	}
	return false;
}

/* A server that replays its WAL may take no connections yet, and run no workers. */
static bool
runs_unheard(const CtlSetup *setup, const char *server, const PGresult *heard)
{
	int			port;
	const char *host = ctl_address_split(server, &port);
	const char *const keywords[] = {"host", "port", "user", "dbname", "connect_timeout", NULL};
	const char *const values[] = {host, psprintf("%d", port), NODE_ROLE, "postgres", PING_TIMEOUT, NULL};
	PGPing		ping = PQpingParams(keywords, values, false);
	char	   *error;
	PGconn	   *connection;
	PGresult   *status;

	if (ping != PQPING_OK)
		return ping == PQPING_REJECT && !is_among(heard, 1, host);
	connection = ctl_sql_connect(host, port, "postgres", NODE_ROLE, setup->file->password, &error);

	/*
	 * It may be a primary without a free connection, or with a newer
	 * password.
	 */
	if (connection == NULL)
		return !is_among(heard, 1, host) && !(port == setup->pg_port && ctl_address_is_local(host));
	status = ctl_sql_try(connection, "SELECT node_id FROM pg_leader_status WHERE node_id >= 0", NULL);
	PQfinish(connection);
	return PQntuples(status) > 0 && !is_among(heard, 0, ctl_sql_text(status, "node_id"));
}

/* The server judges only by the nodes that it hears, and a closed UDP port hides them. */
static void
check_all_are_heard(const CtlSetup *setup, SimpleStringList *servers, const PGresult *heard)
{
	const char *own = ctl_address_join(setup->host, setup->pg_port);

	for (const SimpleStringListCell *cell = setup->file->servers.head; cell; cell = cell->next)
	{
		if (!simple_string_list_member(servers, cell->val))
			simple_string_list_append(servers, cell->val);
	}
	for (const SimpleStringListCell *cell = servers->head; cell; cell = cell->next)
	{
		if (strcmp(cell->val, own) != 0 && runs_unheard(setup, cell->val, heard))
			ctl_fail("It may belong to a cluster that has a leader, or have newer data.",
					 "Wait until it has started, or fix the network.  To go on without it, stop it.",
					 "server %s runs, but this node does not hear it", cell->val);
	}
}

static void
ask_server(PGconn *connection)
{
	ctl_sql(connection, "SET client_min_messages = warning", NULL);
	if (ctl_sql_try(connection, "SELECT pg_leader_init(NULL::text, true)", NULL))
		ctl_sql(connection, "RESET client_min_messages", NULL);
	else if (strstr(PQerrorMessage(connection), "The cluster has a leader"))
		ctl_fail(NULL, "A cluster with a leader needs no force.  If this node is cut off, fix the network.", "the cluster has a leader");
	else if (strstr(PQerrorMessage(connection), "address must not be null"))
		ctl_fail(NULL, "Restart it.", "the server still runs an older version of pg_leader");
	else
		pg_fatal("the server refuses: %s", PQerrorMessage(connection));
}

void
ctl_force_check(const CtlSetup *setup, PGconn *connection)
{
	SimpleStringList servers = {0};
	PGresult   *own;
	PGresult   *peers;

	ask_server(connection);
	own = ctl_sql(connection, "SELECT timeline, lsn FROM pg_leader_status", NULL);
	if (ctl_sql_text(own, "lsn")[0] != '\0')
		ctl_say("the WAL of this node ends at %s on timeline %s", ctl_sql_text(own, "lsn"), ctl_sql_text(own, "timeline"));
	peers = ctl_sql(connection, "SELECT node_id, host, reachable FROM pg_leader_peers WHERE NOT is_self", NULL);
	for (int row = 0; row < PQntuples(peers); row++)
	{
		bool		is_heard = PQgetvalue(peers, row, 2)[0] == 't';

		ctl_say("node %s at %s %s", PQgetvalue(peers, row, 0), PQgetvalue(peers, row, 1),
				is_heard ? "runs, has no newer data, and will have to join anew" :
				"is silent, and may have commits that this node lacks");
		if (!is_heard)
			simple_string_list_append(&servers, ctl_address_join(PQgetvalue(peers, row, 1), setup->pg_port));
	}

	/* This server may be named by another of its addresses. */
	check_all_are_heard(setup, &servers,
						ctl_sql(connection, "SELECT node_id, host FROM pg_leader_peers WHERE reachable AND NOT is_self"
								" UNION ALL SELECT node_id, '' FROM pg_leader_status", NULL));
}

void
ctl_force_check_alone(const CtlSetup *setup)
{
	SimpleStringList servers = {0};

	check_all_are_heard(setup, &servers, NULL);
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
