/*-------------------------------------------------------------------------
 *
 * primary.c
 *		Finds the primary for a server of this host.
 *
 * The search lists candidate servers, first those of -h and -p, asks them all at once (cluster/roster.h), and
 * has the answers judged (cluster/search.h).  What it can ask depends on the login that this host has.
 *
 * A server that is to join has the role of the join file, which allows SQL.  Any node can name the
 * leader.  The leader has to be promoted and hold the lease, so there can be no second one.  It need
 * not accept writes, since it may be waiting for the very standby that is about to be made.
 *
 * A standby has only its primary_conninfo, which may allow nothing but replication.  The standby may
 * be down or damaged, and the primary may have left the cluster.  So every server that some file or
 * view names is a candidate, and all of them are asked whether they are the primary.
 *
 * Those files may be out of date.  A host that they name may since have moved to a cluster that was made
 * from a copy of this one, and so has the same database and login.  Only the cluster's ID shows that.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/roster.h"
#include "bin/cluster/search.h"
#include "bin/lib/address.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/server/control_file.h"
#include "bin/server/identity.h"
#include "bin/server/login_error.h"
#include "bin/server/postmaster.h"
#include "bin/server/primary.h"
#include "bin/server/stored_state.h"
#include "bin/server/tls.h"
#include "pqexpbuffer.h"

/* The time limits of a standby's connections to other servers, unless its primary_conninfo sets its own. */
#define CONNECT_TIMEOUT_S	5
#define TIME_LIMITS			"connect_timeout=" CppAsString2(CONNECT_TIMEOUT_S) " " CTL_SQL_KEEPALIVES

#define TLS_ATTEMPTS		5

typedef struct Search
{
	Ctl		   *roster;			/* the candidates */

	/*
	 * Fields for a server that is to join.  Of all failed logins, the most
	 * informative one is kept.
	 */
	const CtlJoinFile *file;
	const char *tls;
	const char *failed_server;
	const char *error;
	LoginFailure failure;
	const char *note;			/* the note of a node that has answered, but
								 * has not led to a primary */
	const char *cluster_name;	/* that of the primary */

	/* Fields for a standby. */
	const CtlLocal *local;
	const char *system_identifier;
	const char *leader;			/* the one that the local server knows */
	bool		is_given;		/* the other servers are from option -h */
} Search;

/* ----------
 * Where to look
 * ----------
 */

/* Adds a server to those that the search for the primary will ask, unless its address is incomplete. */
static void
add_server(Search *search, const char *host, int port)
{
	if (host[0] != '\0' && port > 0)
		(void) ctl_roster_node(search->roster, host, port);
}

/*
 * Adds the servers from comma-separated lists as in options -h and -p.  A host may have a port of its own, as
 * HOST:PORT.  If there are fewer ports than hosts, the last one applies to the rest; if there are none, "port"
 * does.
 */
static void
add_given(Search *search, const char *host_list, const char *port_list, int port)
{
	char	   *hosts = pg_strdup(host_list);
	char	   *ports = port_list ? pg_strdup(port_list) : NULL;

	while (hosts)
	{
		int			own_port;
		const char *host = ctl_address_split(strsep(&hosts, ","), &own_port);

		if (ports)
			(void) ctl_address_split(psprintf(":%s", strsep(&ports, ",")), &port);
		if (port == 0 || (host[0] == '\0' && search->file))
			pg_fatal("invalid host or port in options -h and -p");
		add_server(search, host, own_port ? own_port : port);
	}
}

static void
add_from_file(Search *search, const CtlJoinFile *file)
{
	for (const SimpleStringListCell *cell = file->servers.head; cell; cell = cell->next)
	{
		int			port;
		const char *host = ctl_address_split(cell->val, &port);

		(void) ctl_roster_node(search->roster, host, port);
	}
}

/*
 * Adds the node with the given UDP address to the servers that the search for the primary will ask, by
 * guessing its TCP port.  Most nodes have the same port as this server, or the one just below their UDP port,
 * which is the default of "setup".
 */
static void
add_node(Search *search, const char *address, int own_port)
{
	int			udp_port;
	const char *host = ctl_address_split(address + strspn(address, " \t"), &udp_port);

	add_server(search, host, own_port);
	add_server(search, host, udp_port - 1);
}

/*
 * Lists the servers at which a standby is to look for its primary: the leader that the local server knows, and
 * the servers of -h.  Only if there are none of these, it lists all servers that the node's files and views
 * name.  "own" is a connection to the local server, or NULL.
 */
static void
add_for_standby(Search *search, const CtlLocalOptions *options, PGconn *own)
{
	const char *join_file = ctl_local_node_file(search->local, NODE_JOIN_FILE);
	char	   *setting = pg_strdup(ctl_editor_get(ctl_local_editor(search->local), "pg_leader.cluster", ""));
	int			port = ctl_postmaster_port(search->local);
	PGresult   *rows;

	if (options->ports && !options->hosts)
		pg_fatal("option -p needs option -h");
	rows = own ? ctl_sql_try(own, CTL_SQL(leader_address), NULL) : NULL;
	if (rows)
		add_server(search, ctl_sql_text(rows, "leader_host"), ctl_sql_integer(rows, "leader_port"));
	search->leader = search->roster->count > 0 ? search->roster->nodes->server->name : "";
	search->is_given = options->hosts != NULL;

	/*
	 * The known leader stays a candidate beside the servers of option -h, so
	 * that a given server which is another primary is noticed.
	 */
	if (options->hosts)
		add_given(search, options->hosts, options->ports, port);
	if (search->roster->count > 0)
		return;

	if (ctl_file_exists(join_file))
		add_from_file(search, ctl_join_file_read(join_file));

	/*
	 * Since version 0.4, a node remembers the TCP ports of the other nodes,
	 * even after they have left the cluster.
	 */
	rows = own ? ctl_sql_try(own, CTL_SQL(other_servers), NULL) : NULL;
	for (int row = 0; row < PQntuples(rows); row++)
		add_server(search, PQgetvalue(rows, row, 0), (int) strtol(PQgetvalue(rows, row, 1), NULL, 10));
	rows = own ? ctl_sql_try(own, CTL_SQL(other_addresses), NULL) : NULL;
	for (int row = 0; row < PQntuples(rows); row++)
		add_node(search, PQgetvalue(rows, row, 0), port);
	while (!rows && setting)
		add_node(search, strsep(&setting, ","), port);
}

static CtlPrimary *
make_candidate(const char *server)
{
	CtlPrimary *candidate = pg_malloc0(sizeof(CtlPrimary));

	candidate->name = server;
	candidate->host = ctl_address_split(server, &candidate->port);
	return candidate;
}

/*
 * Runs IDENTIFY_SYSTEM on a replication connection, and stores the system identifier and the timeline in the
 * candidate.  Returns false on failure, and then the connection has the error message.
 */
static bool
identify_system(PGconn *connection, CtlPrimary *candidate)
{
	PGresult   *system = PQstatus(connection) == CONNECTION_OK ? ctl_sql_command(connection,
																				 CTL_SQL(identify_system)) : NULL;

	candidate->system_identifier = ctl_sql_text(system, "systemid");
	candidate->timeline = (uint32) strtoul(ctl_sql_text(system, "timeline"), NULL, 10);
	return PQntuples(system) == 1;
}

/* ----------
 * Asking with the login of the join file
 * ----------
 */

/* Records the failure of a server in the search, if it is the most informative one so far. */
static void
observe_failure(Search *search, const char *server, LoginFailure failure, const char *error)
{
	if (search->error && failure <= search->failure)
		return;
	search->failed_server = server;
	search->error = error;
	search->failure = failure;
}

/*
 * Connects to the server that a node has named as the leader, at the address that the new node will use.  Returns
 * it if it confirms that it has been promoted, and otherwise NULL.
 */
static CtlPrimary *
ask_for_join(Search *search, const char *leader, const CtlWait *wait)
{
	int64		limit_us = ctl_wait_answer_limit_us(wait, ctl_roster_default_limit_us());
	CtlPrimary *candidate = make_candidate(leader);
	PGresult   *status = NULL;
	char	   *error = NULL;

	candidate->connection = ctl_sql_connect(candidate->host, candidate->port, "postgres", NODE_ROLE,
											search->file->password, ctl_conninfo_limit(search->tls, limit_us), &error);
	if (candidate->connection && !(status = ctl_sql_try(candidate->connection, CTL_SQL(status_for_join), NULL)))
		error = ctl_answer_error(candidate->connection);
	if (!status)
		observe_failure(search, candidate->name,
						ctl_answer_is_overdue(candidate->connection) ? LOGIN_FAILURE_TIMEOUT : ctl_sql_login_failure(),
						error);
	search->cluster_name = ctl_sql_text(status, "cluster_name");
	if (ctl_sql_is(status, "is_promoted"))
		return candidate;
	PQfinish(candidate->connection);
	return NULL;
}

static bool
names_leader(const CtlNode *node)
{
	return node->state == CTL_ANSWERED && ctl_sql_integer(node->result, "leader_port") != 0;
}

/* A CtlSettled: have most nodes named a leader? */
static bool
is_leader_named(const CtlNode *nodes, int count, const void *about)
{
	int			named = 0;

	for (int i = 0; i < count; i++)
		named += names_leader(&nodes[i]);
	return named > count / 2;
}

/* Returns whether any server of the roster is there, even if it refuses the login. */
static bool
has_running_server(Ctl *roster, const CtlWait *wait)
{
	bool		is_found = false;

	ctl_roster_ask(roster, CTL_SQL(status_for_join), wait, is_leader_named);
	ctl_roster_end(roster);
	for (const CtlNode *node = roster->nodes; node < roster->nodes + roster->count; node++)
		is_found |= CTL_ROSTER_RUNS(ctl_roster_failure(node));
	return is_found;
}

/*
 * Asks the listed servers once for the leader, and returns that if it has been promoted, or else NULL.  Fails if they
 * name the leaders of different clusters, or if the primary is not of the join file's cluster.
 */
static CtlPrimary *
search_for_join(Search *search, const CtlWait *wait)
{
	Ctl		   *roster = search->roster;
	SimpleStringList leaders = {0};
	CtlSearch	found = {0};

	search->error = search->note = NULL;
	ctl_roster_ask(roster, CTL_SQL(status_for_join), wait, is_leader_named);
	ctl_roster_end(roster);
	for (const CtlNode *node = roster->nodes; node < roster->nodes + roster->count; node++)
	{
		CtlClaim	claim = {.name = node->server->name,.cluster_id = ctl_sql_text(node->result, "cluster_id")};
		const char *leader;

		if (node->state == CTL_REFUSED || node->state == CTL_UNREACHABLE)
			observe_failure(search, claim.name, ctl_roster_failure(node), ctl_roster_error(node));
		if (node->state == CTL_ANSWERED)
			search->note = psprintf("Server %s reports: %s", claim.name, ctl_sql_text(node->result, "note"));
		if (!names_leader(node))
			continue;
		leader = ctl_address_join(ctl_sql_text(node->result, "leader_host"),
								  ctl_sql_integer(node->result, "leader_port"));
		if (found.result == CTL_FOUND_NONE && !simple_string_list_member(&leaders, leader))
			claim.primary = ask_for_join(search, leader, wait);
		simple_string_list_append(&leaders, leader);
		ctl_search_add(&found, &claim);
	}
	if (found.result == CTL_FOUND_CONFLICT)
		ctl_fail(psprintf("servers %s and %s belong to different clusters", found.earlier.name, found.later.name), NULL,
				 ctl_hint(HINT_NAME_INTENDED_CLUSTER));
	if (found.result == CTL_FOUND_PRIMARY && strcmp(search->cluster_name, search->file->cluster_name) != 0)
		pg_fatal("server %s belongs to cluster \"%s\", not \"%s\"", ((CtlPrimary *) found.best.primary)->name,
				 search->cluster_name, search->file->cluster_name);
	return found.best.primary;
}

/*
 * Reads the primary's system identifier, timeline and timeline history over a replication connection, or
 * fails.  This also proves that the role and password with which the new node joins may replicate.
 */
static void
read_history(const Search *search, CtlPrimary *primary)
{
	char	   *error;
	PGconn	   *connection = ctl_sql_connect(primary->host, primary->port, NULL, NODE_ROLE, search->file->password,
											 search->tls, &error);

	if (!connection)
		ctl_login_error_report(primary->name, ctl_sql_login_failure(), error);
	if (!identify_system(connection, primary))
		pg_fatal("could not send replication command \"%s\": %s", "IDENTIFY_SYSTEM", ctl_answer_error(connection));
	primary->history = "";
	if (primary->timeline != 1)
	{
		const char *command = ctl_statement_fill(CTL_SQL(timeline_history), psprintf("%u", primary->timeline), NULL);
		const PGresult *rows = ctl_sql_command(connection, command);

		if (PQresultStatus(rows) != PGRES_TUPLES_OK)
			pg_fatal("could not send replication command \"%s\": %s", command, ctl_answer_error(connection));
		primary->history = ctl_sql_text(rows, "content");
	}
	PQfinish(connection);
}

/* Only checksums are compared, since the connection may not be encrypted. */
bool
ctl_primary_has_secret(const CtlPrimary *primary, const CtlJoinFile *file)
{
	const char *checksum = ctl_join_file_checksum(file);

	for (int row = 0; row < PQntuples(primary->configuration); row++)
	{
		if (strcmp(PQgetvalue(primary->configuration, row, 0), "checksum") == 0 &&
			strcmp(PQgetvalue(primary->configuration, row, 2), checksum) == 0)
			return true;
	}
	return false;
}

static void
check_secret(const CtlJoinFile *file, const CtlPrimary *primary)
{
	if (ctl_primary_has_secret(primary, file))
		return;
	if (file->has_own_secret)
		ctl_fail(psprintf("the secret of this node is not that of server %s", primary->name),
				 "A rotation of the secret may be unfinished.", ctl_hint(HINT_SHARE_OR_RENEW_SECRET));
	ctl_fail(psprintf("the secret in the join file is not that of server %s", primary->name),
			 "It may have been rotated since the file was written.", ctl_hint(HINT_RENEW_SECRET));
}

const char *
ctl_primary_get(const CtlPrimary *primary, const char *kind, const char *name)
{
	for (int row = 0; row < PQntuples(primary->configuration); row++)
	{
		if (strcmp(PQgetvalue(primary->configuration, row, 0), kind) == 0 &&
			(is_absolute_path(name) ? strcmp : pg_strcasecmp) (PQgetvalue(primary->configuration, row, 1), name) == 0)
			return PQgetvalue(primary->configuration, row, 2);
	}
	return NULL;
}

/* Reads a file of the primary repeatedly until two reads agree, since the server may be writing it. */
char *
ctl_primary_read(const CtlPrimary *primary, const char *name, size_t *length)
{
	const char *encoded = "";
	const char *former;
	size_t		ignored;

	do
	{
		former = encoded;
		encoded = ctl_sql_text(ctl_sql(primary->connection, CTL_SQL(read_file), name, NULL), "bytes");
	} while (strcmp(encoded, former) != 0);
	return encoded[0] != '\0' ? ctl_hex_decode(encoded, length ? length : &ignored) : NULL;
}

/* ----------
 * Asking with the standby's own login
 * ----------
 */

/*
 * Returns the local primary_conninfo without its server.  An application_name of the form "pg_leader_..." is
 * removed, since only pg_leader itself may identify a connection as a member's.
 */
static char *
own_parameters(const CtlLocal *local)
{
	const char *own = ctl_editor_get(ctl_local_editor(local), "primary_conninfo", "");
	bool		is_member_name = strncmp(ctl_conninfo_get(own, "application_name"), "pg_leader_",
										 strlen("pg_leader_")) == 0;
	const char *const replaced[] = {
		"host*", "port", "dbname", "replication", "target_session_attrs", is_member_name ? "application_name" : NULL,
		NULL
	};

	return ctl_conninfo_select(own, replaced, false);
}

char *
ctl_primary_conninfo(const CtlLocal *local, const CtlPrimary *primary)
{
	return psprintf("%s port=%d %s", connstr_add("", "host", primary->host), primary->port,
					ctl_tls_keep_binding(local, own_parameters(local)));
}

const char *
ctl_primary_login(const CtlLocal *local)
{
	return ctl_tls_login(local, own_parameters(local));
}

/* Connects to a server with the local primary_conninfo and further parameters.  Returns NULL if that fails. */
static PGconn *
connect_with(const CtlLocal *local, const CtlPrimary *primary, const char *parameters)
{
	return ctl_sql_open(psprintf(TIME_LIMITS " %s port=%d %s %s", connstr_add("", "host", primary->host),
								 primary->port, ctl_primary_login(local), parameters));
}

PGconn *
ctl_primary_connect(const CtlLocal *local, const CtlPrimary *primary)
{
	return connect_with(local, primary, "dbname=postgres");
}

PGconn *
ctl_primary_connect_as_receiver(const CtlLocal *local)
{
	static const char *const of_server[] = {"host*", "port", "target_session_attrs", NULL};
	const char *own = ctl_editor_get(ctl_local_editor(local), "primary_conninfo", "");

	if (ctl_conninfo_get(own, "host")[0] == '\0' && ctl_conninfo_get(own, "hostaddr")[0] == '\0')
		return NULL;
	return ctl_sql_open(psprintf(TIME_LIMITS " %s %s replication=true", ctl_conninfo_select(own, of_server, true),
								 ctl_primary_login(local)));
}

/* The SQLSTATE for a setting that the server does not have. */
#define UNDEFINED_OBJECT	"42704"

/* Returns the value of a setting, "" if the server does not have it, or NULL after any other error. */
static const char *
try_to_show(PGconn *connection, const char *name)
{
	PGresult   *rows = ctl_sql_command(connection, ctl_statement_fill(CTL_SQL(show), name, NULL));
	const char *sqlstate = PQresultErrorField(rows, PG_DIAG_SQLSTATE);

	if (PQntuples(rows) == 1)
		return PQgetvalue(rows, 0, 0);
	return sqlstate && strcmp(sqlstate, UNDEFINED_OBJECT) == 0 ? "" : NULL;
}

const char *
ctl_primary_show(const CtlPrimary *primary, const char *name)
{
	const char *value = try_to_show(primary->connection, name);

	/* The callers notice a lost connection, after which "leave" starts over. */
	if (!value && PQstatus(primary->connection) == CONNECTION_OK)
		pg_fatal("could not read setting \"%s\" of server %s: %s", name, primary->name,
				 ctl_answer_error(primary->connection));
	return value ? value : "";
}

/* Returns the ID of the local node's cluster, or NULL if it stores no membership, or the cluster was given up. */
static const char *
own_cluster(const CtlLocal *local)
{
	const CtlStoredState *state = ctl_stored_state_read(ctl_identity_state_directory(local));
	const MemberList *list = state ? ctl_stored_state_members(state) : NULL;

	if (!list || membership_is_given_up(&list->membership) || list->membership.cluster_id == 0)
		return NULL;
	return psprintf(UINT64_FORMAT, list->membership.cluster_id);
}

/*
 * Enters the candidate's cluster into its claim.  Returns NULL, or a phrase that says why the server is passed over.
 * A cluster that was set up by hand may lack the extension, or a login for SQL, and then there is no ID to compare.
 */
static const char *
compare_cluster(const Search *search, const CtlPrimary *candidate, CtlClaim *claim)
{
	const char *own_id = own_cluster(search->local);
	PGconn	   *connection;
	const PGresult *status = NULL;
	const char *problem = NULL;

	if (!own_id)
		return NULL;
	connection = ctl_primary_connect(search->local, candidate);
	if (!connection)
		problem = LOGIN_FAILURE_IS_LASTING(ctl_sql_login_failure()) ? NULL : ctl_answer_error(connection);
	else if ((status = ctl_sql_try(connection, CTL_SQL(cluster_id), NULL)) == NULL)
		problem = ctl_answer_error(connection);
	PQfinish(connection);
	claim->cluster_id = ctl_sql_text(status, "cluster_id");
	claim->may_be_foreign = strcmp(claim->cluster_id, own_id) != 0;
	if (ctl_search_clusters_differ(claim->cluster_id, own_id))
		return "it is of another cluster; to enter that, use \"pg_leaderctl setup --secret-file=FILE\"";
	return problem;
}

/*
 * Connects to the candidate, and returns NULL if it is the primary for this standby, or else a phrase that says
 * why not.
 */
static const char *
find_problem(const Search *search, CtlPrimary *candidate, CtlClaim *claim)
{
	PGconn	   *connection = candidate->connection = connect_with(search->local, candidate, "replication=true");
	const char *in_hot_standby;
	const char *failover;
	const char *node_id;
	const char *problem;

	if (!identify_system(connection, candidate))
		return ctl_answer_error(connection);
	if (strcmp(candidate->system_identifier, search->system_identifier) != 0)
		return "it has another database";
	if (!(in_hot_standby = try_to_show(connection, "in_hot_standby")))
		return ctl_answer_error(connection);
	if (strcmp(in_hot_standby, "off") != 0)
		return "it is a standby";
	if (!(node_id = try_to_show(connection, "pg_leader.node_id")) ||
		!(failover = try_to_show(connection, "pg_leader.failover")))
		return ctl_answer_error(connection);
	candidate->node_id = strcmp(failover, "on") == 0 ? (int) strtol(node_id, NULL, 10) : -1;

	/*
	 * A primary with this node's ID is the local server itself.  But if the
	 * local server is running as a standby, that primary is another host,
	 * which has taken over this node's ID.
	 */
	if (candidate->node_id == ctl_editor_get_integer(ctl_local_editor(search->local), "pg_leader.node_id", -1) &&
		(!ctl_local_is_standby(search->local) || !ctl_postmaster_is_running(search->local)))
		return "it has the ID of this node";
	if (candidate->node_id < 0 || strcmp(candidate->name, search->leader) == 0 ||
		(search->is_given && search->roster->count == 1))
		return NULL;
	problem = compare_cluster(search, candidate, claim);
	return search->is_given ? NULL : problem;
}

/* ----------
 * The search
 * ----------
 */

/*
 * Logs in at all servers of the roster, and returns the roster with the outcomes.  That is the one of the last call if
 * the login and the servers are the same, since it knows which of them were silent.
 */
static const Ctl *
try_logins(Ctl *roster, const CtlWait *wait)
{
	static Ctl *kept = NULL;
	static const char *kept_key = NULL;
	const char *key = roster->node_login;

	for (int i = 0; i < roster->count; i++)
		key = psprintf("%s %s", key, roster->nodes[i].server->name);
	if (!kept_key || strcmp(key, kept_key) != 0)
		kept = roster;
	kept_key = key;
	ctl_roster_ask(kept, NULL, wait, NULL);
	ctl_roster_end(kept);
	return kept;
}

/*
 * Asks each listed server once whether it is the primary for this standby, and returns that, or NULL.  Adds a line to
 * "problems" for each that is not.
 */
static CtlPrimary *
search_for_standby(const Search *search, const CtlWait *wait, PQExpBuffer problems)
{
	const Ctl  *roster = try_logins(search->roster, wait);
	CtlSearch	found = {0};

	for (const CtlNode *node = roster->nodes; node < roster->nodes + roster->count; node++)
	{
		CtlPrimary *candidate = make_candidate(node->server->name);
		const CtlPrimary *former = found.best.primary;
		CtlClaim	claim = {.primary = candidate,.name = candidate->name};
		const char *problem = node->state == CTL_ANSWERED ? find_problem(search, candidate, &claim) :
		ctl_roster_error(node);

		if (problem)
			appendPQExpBuffer(problems, "%s%s: %.*s", problems->len > 0 ? "\n" : "", claim.name,
							  (int) strcspn(problem, "\n"), problem);
		else
		{
			claim.instance = ctl_address_join(PQhostaddr(candidate->connection), candidate->port);
			claim.timeline = candidate->timeline;
			claim.can_be_deposed = candidate->node_id >= 0;
			ctl_search_add(&found, &claim);
		}
		if (found.result == CTL_FOUND_CONFLICT)
			ctl_fail(psprintf("servers %s and %s are both primaries of this database", found.earlier.name,
							  found.later.name), NULL, ctl_hint(HINT_STOP_OTHER_PRIMARIES));
		if (found.best.primary != candidate)
			PQfinish(candidate->connection);
		else if (former)
			PQfinish(former->connection);
	}
	return found.best.primary;
}

/*
 * Reads the server's configuration and layout, and returns whether that has worked.  pg_leader_get_layout()
 * may fail, if the extension is older or an older version has not granted it.
 */
static bool
read_configuration(CtlPrimary *server)
{
	server->configuration = ctl_sql_try(server->connection, CTL_SQL(configuration_and_layout), NULL);
	return server->configuration != NULL;
}

CtlPrimary *
ctl_primary_open_standby(const char *host, int port, const CtlJoinFile *file, const char *tls)
{
	CtlPrimary *standby = make_candidate(ctl_address_join(host, port));
	char	   *error;

	standby->connection = ctl_sql_connect(host, port, "postgres", NODE_ROLE, file->password, tls, &error);
	if (standby->connection && read_configuration(standby))
		return standby;
	PQfinish(standby->connection);
	pg_free(standby);
	return NULL;
}

CtlPrimary *
ctl_primary_find_for_join(const Ctl *ctl, const CtlJoinFile *file, const char *tls)
{
	const CtlLocalOptions *options = ctl->local;
	Search		search = {.file = file,.tls = tls};
	CtlWait		wait = ctl_wait_begin(CTL_PRIMARY_LIMIT_US);
	int			port;
	const char *login = connstr_add(psprintf("%s user=" NODE_ROLE " dbname=postgres", tls), "password", file->password);
	const char *first_host = ctl_address_split(file->servers.head->val, &port);
	CtlPrimary *primary;
	int			tls_failures = 0;

	search.roster = ctl_roster_make(login, ctl_roster_default_limit_us());
	if (options->hosts || options->ports)
		add_given(&search, options->hosts ? options->hosts : first_host, options->ports, port);

	/* The servers of the file may be of another cluster than those of -h. */
	if (search.roster->count == 0 || !has_running_server(search.roster, &wait))
		add_from_file(&search, file);
	while ((primary = search_for_join(&search, &wait)) == NULL)
	{
		bool		fails_in_tls = search.error && search.failure == LOGIN_FAILURE_TLS && !search.note;
		bool		is_lasting = search.error && LOGIN_FAILURE_IS_LASTING(search.failure);

		/* A handshake may fail by chance, but not again and again. */
		tls_failures = fails_in_tls ? tls_failures + 1 : 0;
		is_lasting |= tls_failures == TLS_ATTEMPTS;
		wait.detail = search.note && search.error ? psprintf("%s\n%s", search.note, search.error) :
			search.note ? search.note : search.error;

		/*
		 * If no server answers at all, the address is more likely wrong than
		 * the cluster is starting, unless the user has asked for a wait.
		 */
		if (!is_lasting && (search.note || ctl_wait_has_timeout()) && ctl_wait_for(&wait, "a primary"))
			continue;
		if (is_lasting || !search.note)
			ctl_login_error_report(search.failed_server, search.failure, search.error);
		ctl_fail("could not find a primary", wait.detail, ctl_hint(HINT_START_NODES_OR_RECOVER));
	}
	read_history(&search, primary);

	if (!read_configuration(primary))
		primary->configuration = ctl_sql(primary->connection, CTL_SQL(configuration), NULL);
	primary->owner = ctl_primary_read(primary, OWNER_FILE, NULL);
	if (!primary->owner)
		ctl_fail(psprintf("server %s has not recorded the ID of its cluster", primary->name), NULL,
				 ctl_hint(HINT_RETRIED_AT_START));
	check_secret(file, primary);
	return primary;
}

CtlPrimary *
ctl_primary_find_for_standby(const Ctl *ctl, const CtlLocal *local, PGconn *own, const CtlWait *wait,
							 char **problems)
{
	Search		search = {.local = local,.system_identifier = ctl_control_read(local).system_identifier};
	PQExpBuffer lines = createPQExpBuffer();
	CtlPrimary *primary;

	search.roster = ctl_roster_make(psprintf("%s replication=true", ctl_primary_login(local)),
									CONNECT_TIMEOUT_S * US_PER_S);
	add_for_standby(&search, ctl->local, own);
	primary = search_for_standby(&search, wait, lines);
	*problems = lines->data;
	return primary;
}
