/*-------------------------------------------------------------------------
 *
 * upstream.c
 *		Finds the primary of a standby of this host, with the standby's own login.
 *
 * The local server may be down or damaged, and the primary may have left the cluster.  So
 * any server is a candidate that some file or view names, and each is asked what it is.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "common/string.h"
#include "bin/node/address.h"
#include "bin/cluster/extension.h"
#include "bin/node/files.h"
#include "bin/node/join_file.h"
#include "bin/output/steps.h"
#include "bin/node/upstream.h"
#include "fe_utils/string_utils.h"

#define PATIENCE_US		INT64CONST(20000000)

/* Unless primary_conninfo has its own. */
#define TIME_LIMITS		"connect_timeout=5 keepalives_idle=5 keepalives_interval=2 tcp_user_timeout=20000"

int64
ctl_upstream_deadline(const Ctl *ctl)
{
	return ctl_query_now_us() + (ctl->timeout_us >= 0 ? ctl->timeout_us : PATIENCE_US);
}

/* ----------
 * Connections
 * ----------
 */

/* The name of a member is for pg_leader to give. */
char *
ctl_upstream_conninfo(const CtlLocal *local, const CtlUpstream *upstream)
{
	static const char *const replaced[] = {"host*", "port", "dbname", "replication", "target_session_attrs", NULL};
	PQconninfoOption *options = PQconninfoParse(ctl_editor_get(ctl_local_editor(local), "primary_conninfo", ""), NULL);
	PQExpBuffer text = createPQExpBuffer();

	if (!options)
		pg_fatal("primary_conninfo is not a valid connection string");
	appendPQExpBufferStr(text, "host=");
	appendConnStrVal(text, upstream->host);
	appendPQExpBuffer(text, " port=%d", upstream->port);
	for (const PQconninfoOption *option = options; option->keyword; option++)
	{
		if (!option->val || ctl_is_listed(option->keyword, replaced) ||
			(strcmp(option->keyword, "application_name") == 0 && strstr(option->val, "pg_leader_") == option->val))
			continue;
		appendPQExpBuffer(text, " %s=", option->keyword);
		appendConnStrVal(text, option->val);
	}
	PQconninfoFree(options);
	return text->data;
}

static PGconn *
connect_with(const CtlLocal *local, const CtlUpstream *upstream, const char *parameters)
{
	return PQconnectdb(psprintf(TIME_LIMITS " %s application_name=pg_leaderctl %s",
								ctl_upstream_conninfo(local, upstream), parameters));
}

PGconn *
ctl_upstream_connect(const CtlLocal *local, const CtlUpstream *upstream)
{
	PGconn	   *connection = connect_with(local, upstream, "dbname=postgres");

	if (ctl_sql_try(connection, "SET search_path = " CTL_SEARCH_PATH, NULL))
		return connection;
	PQfinish(connection);
	return NULL;
}

static char *
first_line(const char *message)
{
	return pnstrdup(message, strcspn(message, "\n"));
}

/* A byte before the position is there if the rest is, and arrives at once. */
char *
ctl_upstream_check_stream(CtlUpstream *upstream, int timeline, const char *lsn)
{
	char	   *low;
	uint64		position = strtou64(lsn, &low, 16) << 32;
	char	   *error = NULL;
	char	   *bytes = NULL;
	PGresult   *result;

	position += strtou64(low + (*low == '/'), NULL, 16) - 1;
	result = PQexec(upstream->connection, psprintf("START_REPLICATION %X/%X TIMELINE %d",
												   (uint32) (position >> 32), (uint32) position, timeline));
	if (PQresultStatus(result) == PGRES_COPY_BOTH && PQgetCopyData(upstream->connection, &bytes, false) < 0)
		result = PQgetResult(upstream->connection);
	if (PQresultStatus(result) == PGRES_FATAL_ERROR)
		error = first_line(PQerrorMessage(upstream->connection));
	PQfreemem(bytes);
	PQfinish(upstream->connection);
	upstream->connection = NULL;
	return error;
}

/* ----------
 * Where to look
 * ----------
 */

static void
add_server(SimpleStringList *list, const char *host, int port)
{
	const char *server = ctl_address_join(host, port);

	if (host[0] != '\0' && port > 0 && !simple_string_list_member(list, server))
		simple_string_list_append(list, server);
}

static void
add_given(SimpleStringList *list, const CtlLocalOptions *options, int port)
{
	char	   *hosts = pg_strdup(options->hosts);
	char	   *ports = options->ports ? pg_strdup(options->ports) : NULL;

	while (hosts)
	{
		if (ports)
			(void) ctl_address_split(psprintf(":%s", strsep(&ports, ",")), &port);
		if (port == 0)
			pg_fatal("invalid port in option -p");
		add_server(list, strsep(&hosts, ","), port);
	}
}

/* A node's TCP port is known only while it leads.  Most have this server's, or the default of "init". */
static void
add_node(SimpleStringList *list, const char *address, int own_port)
{
	int			udp_port;
	const char *host = ctl_address_split(address + strspn(address, " \t"), &udp_port);

	add_server(list, host, own_port);
	add_server(list, host, udp_port - 1);
}

static SimpleStringList
list_servers(const CtlLocalOptions *options, const CtlLocal *local, PGconn *own)
{
	const char *join_file = ctl_local_node_file(local, NODE_JOIN_FILE);
	char	   *setting = pg_strdup(ctl_editor_get(ctl_local_editor(local), "pg_leader.cluster", ""));
	int			port = ctl_server_port(local);
	SimpleStringList list = {0};
	PGresult   *rows;

	if (options->ports && !options->hosts)
		pg_fatal("option -p needs option -h");
	rows = own ? ctl_sql_try(own, "SELECT leader_host, leader_port FROM pg_leader_status", NULL) : NULL;
	if (rows)
		add_server(&list, ctl_sql_text(rows, "leader_host"), ctl_sql_integer(rows, "leader_port"));

	/* A given server that is not the known leader shows as a second primary. */
	if (options->hosts)
		add_given(&list, options, port);
	if (list.head)
		return list;

	for (const SimpleStringListCell *cell = ctl_file_exists(join_file) ? ctl_join_file_read(join_file)->servers.head : NULL;
		 cell; cell = cell->next)
		simple_string_list_append(&list, cell->val);
	rows = own ? ctl_sql_try(own, "SELECT address FROM pg_leader_nodes WHERE NOT is_self", NULL) : NULL;
	for (int row = 0; row < PQntuples(rows); row++)
		add_node(&list, PQgetvalue(rows, row, 0), port);
	while (!rows && setting)
		add_node(&list, strsep(&setting, ","), port);
	return list;
}

/* ----------
 * Asking
 * ----------
 */

/* Empty if the server has no such setting. */
static const char *
show(PGconn *connection, const char *name)
{
	PGresult   *rows = PQexec(connection, psprintf("SHOW %s", name));

	return PQntuples(rows) == 1 ? PQgetvalue(rows, 0, 0) : "";
}

/* Returns NULL, or why that server is not the primary. */
static const char *
identify(const CtlLocal *local, const char *system_identifier, CtlUpstream *upstream)
{
	PGconn	   *connection = upstream->connection = connect_with(local, upstream, "replication=true");
	PGresult   *system = PQstatus(connection) == CONNECTION_OK ? PQexec(connection, "IDENTIFY_SYSTEM") : NULL;
	const char *node_id;

	if (PQntuples(system) != 1)
		return first_line(PQerrorMessage(connection));
	if (strcmp(ctl_sql_text(system, "systemid"), system_identifier) != 0)
		return "it has another database";
	if (strcmp(show(connection, "in_hot_standby"), "off") != 0)
		return "it is a standby";
	upstream->timeline = (uint32) strtoul(ctl_sql_text(system, "timeline"), NULL, 10);
	node_id = show(connection, "pg_leader.node_id");
	upstream->node_id = strcmp(show(connection, "pg_leader.failover"), "on") == 0 ? (int) strtol(node_id, NULL, 10) : -1;
	if (upstream->node_id == ctl_editor_get_integer(ctl_local_editor(local), "pg_leader.node_id", -1))
		return "it has the ID of this node";
	return NULL;
}

/* Under pg_leader, a former primary is about to become a standby. */
static CtlUpstream *
choose(CtlUpstream *one, CtlUpstream *other)
{
	CtlUpstream *later = other->timeline > one->timeline ? other : one;

	if ((one->node_id < 0 || other->node_id < 0) &&
		(one->port != other->port || strcmp(PQhostaddr(one->connection), PQhostaddr(other->connection)) != 0))
		ctl_fail(NULL, "Stop all but one.  If both names mean one server, give one of them with -h and -p.",
				 "servers %s and %s are both primaries of this database", one->name, other->name);
	PQfinish(later == one ? other->connection : one->connection);
	return later;
}

CtlUpstream *
ctl_upstream_find(const Ctl *ctl, const CtlLocal *local, PGconn *own, char **problems)
{
	const char *system_identifier = ctl_local_control(local, "Database system identifier");
	SimpleStringList servers = list_servers(ctl->local, local, own);
	PQExpBuffer text = createPQExpBuffer();
	CtlUpstream *found = NULL;

	for (const SimpleStringListCell *cell = servers.head; cell; cell = cell->next)
	{
		CtlUpstream *upstream = pg_malloc0(sizeof(CtlUpstream));
		const char *problem;

		upstream->name = cell->val;
		upstream->host = ctl_address_split(cell->val, &upstream->port);
		problem = identify(local, system_identifier, upstream);
		if (problem)
		{
			appendPQExpBuffer(text, "%s%s: %s", text->len > 0 ? "\n" : "", upstream->name, problem);
			PQfinish(upstream->connection);
		}
		else
			found = found ? choose(found, upstream) : upstream;
	}
	*problems = text->data;
	return found;
}
