/*-------------------------------------------------------------------------
 *
 * source.c
 *		The primary of the cluster that a server is to join, and what is taken from it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <poll.h>

#include "bin/node/address.h"
#include "bin/node/node_role.h"
#include "bin/node/source.h"
#include "bin/output/steps.h"
#include "fe_utils/string_utils.h"

/* For an election, and for a datagram to arrive. */
#define PATIENCE_US		INT64CONST(15000000)

#define DROPS_QUERY \
"SELECT sum(dropped) AS dropped FROM pg_stat_leader_drops WHERE reason IN ('length', 'magic')"

/* Of all attempts, the one that says most. */
typedef struct Failure
{
	const char *server;
	const char *error;
	const char *note;			/* of a server that answers, but knows no
								 * primary */
} Failure;

static int64
deadline(const CtlSetup *setup)
{
	return ctl_query_now_us() + (setup->ctl->timeout_us >= 0 ? Min(setup->ctl->timeout_us, PATIENCE_US) : PATIENCE_US);
}

/* ----------
 * Finding it
 * ----------
 */

static SimpleStringList
list_servers(const CtlSetup *setup)
{
	const CtlLocalOptions *options = setup->options;
	SimpleStringList list = {0};
	int			port;
	char	   *first = ctl_address_split(setup->file->servers.head->val, &port);
	char	   *hosts = options->hosts ? pg_strdup(options->hosts) : options->ports ? first : NULL;
	char	   *ports = options->ports ? pg_strdup(options->ports) : NULL;

	while (hosts)
	{
		int			own_port;
		const char *host = ctl_address_split(strsep(&hosts, ","), &own_port);

		if (ports)
			(void) ctl_address_split(psprintf(":%s", strsep(&ports, ",")), &port);
		if (port == 0 || host[0] == '\0')
			pg_fatal("invalid host or port in options -h and -p");
		simple_string_list_append(&list, ctl_address_join(host, own_port ? own_port : port));
	}
	for (const SimpleStringListCell *cell = setup->file->servers.head; cell; cell = cell->next)
		simple_string_list_append(&list, cell->val);
	return list;
}

/* Returns its status, or NULL.  The connection is in "source". */
static PGresult *
ask(const CtlSetup *setup, const char *server, CtlSource *source, Failure *failure)
{
	PGresult   *status = NULL;
	char	   *error = NULL;

	PQfinish(source->connection);
	source->server = server;
	source->host = ctl_address_split(server, &source->port);
	source->connection = ctl_sql_connect(source->host, source->port, "postgres", NODE_ROLE, setup->file->password, &error);
	if (source->connection && !(status = ctl_sql_try(source->connection, "SELECT * FROM pg_leader_status", NULL)))
		error = pg_strdup(PQerrorMessage(source->connection));
	if (!status && (!failure->error || (ctl_node_role_is_refusal(error) && !ctl_node_role_is_refusal(failure->error))))
	{
		failure->server = server;
		failure->error = error;
	}
	return status;
}

static bool
find_by(const CtlSetup *setup, const char *server, CtlSource *source, Failure *failure)
{
	PGresult   *status = ask(setup, server, source, failure);

	if (!status)
		return false;
	failure->note = psprintf("Server %s reports: %s", server, ctl_sql_text(status, "note"));
	if (ctl_sql_integer(status, "leader_port") == 0)
		return false;

	/* Also if it is that server: the node will use this address. */
	status = ask(setup, ctl_address_join(ctl_sql_text(status, "leader_host"), ctl_sql_integer(status, "leader_port")),
				 source, failure);
	if (!status || !ctl_sql_is(status, "takes_writes"))
		return false;
	if (strcmp(ctl_sql_text(status, "cluster_name"), setup->file->cluster_name) != 0)
		pg_fatal("server %s belongs to cluster \"%s\", not \"%s\"", source->server,
				 ctl_sql_text(status, "cluster_name"), setup->file->cluster_name);
	return true;
}

static void
find_primary(const CtlSetup *setup, CtlSource *source)
{
	SimpleStringList servers = list_servers(setup);
	int64		end_us = ctl_query_now_us() + PATIENCE_US;

	for (;;)
	{
		Failure		failure = {0};

		for (const SimpleStringListCell *cell = servers.head; cell; cell = cell->next)
		{
			if (find_by(setup, cell->val, source, &failure))
				return;
		}
		if (failure.error && (!failure.note || ctl_node_role_is_refusal(failure.error)))
			ctl_node_role_fail(failure.server, failure.error);
		if (ctl_query_now_us() >= end_us)
			ctl_fail(failure.error ? psprintf("%s\n%s", failure.note, failure.error) : failure.note,
					 "Option -h names another node.", "could not find a primary");
		ctl_steps_pause();
	}
}

/* ----------
 * Checks
 * ----------
 */

static PGresult *
ask_walsender(PGconn *connection, const char *command)
{
	PGresult   *rows = PQexec(connection, command);

	if (PQresultStatus(rows) != PGRES_TUPLES_OK)
		pg_fatal("could not send replication command \"%s\": %s", command, PQerrorMessage(connection));
	return rows;
}

static void
identify(const CtlSetup *setup, CtlSource *source)
{
	char	   *error;
	PGconn	   *connection = ctl_sql_connect(source->host, source->port, NULL, NODE_ROLE, setup->file->password, &error);
	const PGresult *system;

	if (!connection)
		ctl_node_role_fail(source->server, error);
	system = ask_walsender(connection, "IDENTIFY_SYSTEM");
	source->system_identifier = ctl_sql_text(system, "systemid");
	source->timeline = (uint32) strtoul(ctl_sql_text(system, "timeline"), NULL, 10);
	source->history = source->timeline == 1 ? "" :
		ctl_sql_text(ask_walsender(connection, psprintf("TIMELINE_HISTORY %u", source->timeline)), "content");
	PQfinish(connection);
}

/* Only checksums are exchanged, as the connection may not be encrypted. */
static void
check_secret(const CtlSetup *setup, const CtlSource *source)
{
	const char *checksum = ctl_join_file_checksum(setup->file);

	for (int row = 0; row < PQntuples(source->configuration); row++)
	{
		if (strcmp(PQgetvalue(source->configuration, row, 0), "checksum") == 0 &&
			strcmp(PQgetvalue(source->configuration, row, 2), checksum) == 0)
			return;
	}
	ctl_fail("It may have been rotated since the file was written.",
			 "Run \"pg_leaderctl init\" on a node to renew its join file, and copy that.",
			 "the secret in the join file is not that of server %s", source->server);
}

CtlSource *
ctl_source_find(const CtlSetup *setup)
{
	CtlSource  *source = pg_malloc0(sizeof(CtlSource));

	find_primary(setup, source);
	identify(setup, source);
	source->configuration = ctl_sql(source->connection, "SELECT kind, name, value FROM pg_leader_get_configuration()", NULL);
	check_secret(setup, source);
	return source;
}

char *
ctl_source_conninfo(const CtlSource *source, const CtlLocal *local)
{
	PQExpBuffer text = createPQExpBuffer();

	appendPQExpBuffer(text, "user=" NODE_ROLE " port=%d connect_timeout=10 keepalives_idle=5 keepalives_interval=2"
					  " tcp_user_timeout=20000 host=", source->port);
	appendConnStrVal(text, source->host);
	appendPQExpBufferStr(text, " passfile=");
	appendConnStrVal(text, ctl_local_node_file(local, NODE_PASSWORD_FILE));
	return text->data;
}

void
ctl_source_check_sending(const CtlSource *source, const CtlSetup *setup, int fd)
{
	const char *address = ctl_sql_text(ctl_sql(source->connection, "SELECT address FROM pg_leader_nodes WHERE is_self", NULL), "address");
	const char *before = ctl_sql_text(ctl_sql(source->connection, DROPS_QUERY, NULL), "dropped");
	int64		end_us = deadline(setup);

	do
	{
		if (ctl_query_now_us() >= end_us)
			ctl_fail("Datagrams from this host do not arrive there.", "Open the UDP ports of all nodes in the firewalls between them.",
					 "UDP port %s of the primary is closed", address);
		ctl_address_send_probe(fd, address);
		ctl_steps_pause();
	} while (strcmp(before, ctl_sql_text(ctl_sql(source->connection, DROPS_QUERY, NULL), "dropped")) == 0);
}

/* The leader calls each of its nodes. */
void
ctl_source_check_receiving(const CtlSource *source, const CtlSetup *setup, int fd)
{
	struct pollfd awaited = {.fd = fd,.events = POLLIN};

	if (poll(&awaited, 1, (int) ((deadline(setup) - ctl_query_now_us()) / 1000) + 1) == 0)
		ctl_fail(psprintf("No datagram of server %s arrives here.", source->server),
				 "Open the UDP ports of all nodes in the firewalls between them, or name another address with --address.",
				 "UDP port %s of this host is closed", ctl_address_join(setup->host, setup->udp_port));
}
