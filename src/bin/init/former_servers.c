/*-------------------------------------------------------------------------
 *
 * former_servers.c
 *		Asks the servers beside which a forced cluster would be a second primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/cluster/roster.h"
#include "bin/init/former_servers.h"
#include "bin/lib/address.h"
#include "bin/lib/conninfo.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/node/found_data.h"
#include "bin/node/unpublished.h"
#include "bin/output/hint.h"
#include "bin/server/access.h"
#include "bin/server/control_file.h"
#include "bin/server/identity.h"
#include "bin/server/postmaster.h"
#include "common/server_files.h"

#define SOURCE_OPTION	"--primary_conninfo="

/* How long the force of a node waits for an answer.  Its server has listened for the other nodes already. */
#define NODE_LIMIT_US	(5 * US_PER_S)

/* ----------
 * Which servers there are
 * ----------
 */

static void
add_server(SimpleStringList *servers, const char *host, int port)
{
	const char *server = ctl_address_join(host, port);

	if (port > 0 && !simple_string_list_member(servers, server))
		simple_string_list_append(servers, server);
}

/*
 * Adds a node whose TCP port is "port".  If that is 0, the port is guessed: most nodes have the same as this
 * server, or the one just below their UDP port, which is the default of "setup".
 */
static void
add_node(const CtlSetup *setup, SimpleStringList *servers, const char *host, int udp_port, int port)
{
	add_server(servers, host, port != 0 ? port : setup->pg_port);
	add_server(servers, host, port != 0 ? port : udp_port - 1);
}

/* Returns the TCP port that the text of SERVER_LIST_FILE has for the node with that UDP address, or 0. */
static int
find_port(const char *list, const char *host, int udp_port)
{
	const char *start = psprintf("\n%s %d ", host, udp_port);
	const char *line = strstr(psprintf("\n%s", list), start);

	return line ? (int) strtol(line + strlen(start), NULL, 10) : 0;
}

/* Adds the servers that a primary_conninfo names, in a list or by a service.  Fails if libpq cannot tell them. */
static void
add_sources(const CtlLocal *local, const char *conninfo, SimpleStringList *servers)
{
	static const char *const naming[] = {"host*", "port", "service", NULL};
	const CtlConnectionArguments arguments = {.dbname = conninfo};
	const char *service = getenv("PGSERVICE");
	const CtlServers *sources;
	char	   *error = NULL;

	if (ctl_conninfo_select(conninfo, naming, true)[0] == '\0')
		return;
	if ((sources = ctl_servers_read(&arguments, &error)) == NULL)
		ctl_fail(psprintf("could not find the servers that primary_conninfo names: %s", error), NULL,
				 ctl_hint(HINT_NAME_SOURCES));

	/* ctl_servers_read() leaves the service in the environment. */
	(void) (service ? setenv("PGSERVICE", service, 1) : unsetenv("PGSERVICE"));
	for (const CtlServer *source = sources->list; source < sources->list + sources->count; source++)
	{
		const char *host = source->hostaddr ? source->hostaddr : source->host;
		int			port = (int) strtol(source->port, NULL, 10);
		bool		is_local = is_absolute_path(host) || ctl_address_is_loopback(host);

		/* A backup that was taken on the primary's host leads to itself. */
		if (!is_local || port != ctl_postmaster_port(local))
			add_server(servers, host, port);
	}
}

CtlFormerServers
ctl_former_servers_find(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;
	const char *text = ctl_file_read(ctl_local_data_file(local, SERVER_LIST_FILE), NULL);
	const char *list = text ? text : "";
	FoundMembers members = ctl_found_members(setup->state_directory);
	CtlFormerServers servers = {.are_nodes = text || members.addresses.head};

	/*
	 * A node whose secrets were moved out of the data directory has left its
	 * state there.
	 */
	if (!members.addresses.head && ctl_path_within(ctl_local_data_file(local, INNER_NODE_DIRECTORY),
												   ctl_identity_state_directory(local)))
		members = ctl_found_members(ctl_identity_state_directory(local));
	for (char *rest = pg_strdup(list); rest;)
	{
		char	   *line = strsep(&rest, "\n");
		const char *host = strsep(&line, " ");
		int			udp_port = line ? (int) strtol(line, NULL, 10) : 0;

		if (udp_port > 0)
			add_node(setup, &servers.of_data, host, udp_port, find_port(list, host, udp_port));
	}
	add_sources(local, ctl_editor_get(ctl_local_editor(local), "primary_conninfo", ""), &servers.of_data);
	for (const SimpleStringListCell *cell = local->last_options.head; cell; cell = cell->next)
	{
		if (strncmp(cell->val, SOURCE_OPTION, strlen(SOURCE_OPTION)) == 0)
			add_sources(local, cell->val + strlen(SOURCE_OPTION), &servers.of_data);
	}
	for (const SimpleStringListCell *cell = members.addresses.head; cell; cell = cell->next)
	{
		int			udp_port;
		const char *host = ctl_address_split(cell->val, &udp_port);

		add_node(setup, &servers.of_host, host, udp_port, find_port(list, host, udp_port));
	}

	/*
	 * The join file is used only if the member list is lost, as it may name
	 * servers that have left the cluster long ago.
	 */
	if (!members.addresses.head)
		ctl_former_servers_add(&servers.of_host, &setup->file->servers);

	/* An interrupted run may have replaced the settings that named some. */
	if (ctl_file_exists(ctl_local_node_file(local, CREATING_FILE)) ||
		ctl_file_exists(ctl_local_data_file(local, RECOVERY_FILE)))
		(void) ctl_unpublished_read(local, &servers.of_data);
	return servers;
}

void
ctl_former_servers_add(SimpleStringList *servers, const SimpleStringList *more)
{
	for (const SimpleStringListCell *cell = more->head; cell; cell = cell->next)
	{
		if (!simple_string_list_member(servers, cell->val))
			simple_string_list_append(servers, cell->val);
	}
}

/* ----------
 * Whether they run
 * ----------
 */

/* A node that runs is known by its answer under its other addresses. */
static bool
is_own(const CtlSetup *setup, const CtlFormerServers *servers, const char *server)
{
	int			port;
	const char *host = ctl_address_split(server, &port);

	return port == setup->pg_port && (servers->is_of_node ? strcmp(host, setup->host) == 0 :
									  ctl_address_is_same(host, setup->host) || ctl_address_is_of_interface(host));
}

SimpleStringList
ctl_former_servers_list(const CtlSetup *setup, const CtlFormerServers *servers)
{
	SimpleStringList all = {0};
	SimpleStringList others = {0};

	ctl_former_servers_add(&all, &servers->of_host);
	ctl_former_servers_add(&all, &servers->of_data);
	for (const SimpleStringListCell *cell = all.head; cell; cell = cell->next)
	{
		if (!is_own(setup, servers, cell->val))
			simple_string_list_append(&others, cell->val);
	}
	return others;
}

/* Returns whether any row of the query "reached_nodes" has the value in that column. */
static bool
is_among(const PGresult *reached, int column, const char *value)
{
	for (int row = 0; row < PQntuples(reached); row++)
	{
		if (strcmp(PQgetvalue(reached, row, column), value) == 0)
			return true;
	}
	return false;
}

/*
 * Returns whether a running server is accounted for, as is the source whose shutdown will be awaited.  If a node is
 * forced, so are the nodes in contact with it, none of which leads, and servers that are neither nodes nor primaries of
 * this database.  One that is starting or refuses the login can only be judged by its host.  It may be a primary that
 * has no free connection, or a newer password.
 */
static bool
is_expected(const CtlSetup *setup, const CtlFormerServers *servers, const char *server, LoginFailure ping)
{
	int			port;
	int			source_port = 0;
	const char *host = ctl_address_split(server, &port);
	const char *source = servers->awaits_source ? ctl_address_split(servers->source, &source_port) : NULL;
	char	   *error;
	PGconn	   *connection;
	const PGresult *node;
	bool		is_so;

	if (!servers->is_of_node)
		return source && port == source_port && ctl_address_is_same(host, source);
	if (ping == LOGIN_FAILURE_NOT_READY)
		return is_among(servers->reached, 1, host);
	connection = ctl_sql_connect(host, port, "postgres", NODE_ROLE, setup->file->password, ctl_setup_tls(setup),
								 &error);
	node = connection ? ctl_sql_try(connection, CTL_SQL(node_id), NULL) : NULL;
	if (PQntuples(node) > 0)
		is_so = is_among(servers->reached, 0, ctl_sql_text(node, "node_id")) && !ctl_sql_is(node, "is_leader");
	else if (node || (connection && ctl_sql_lacks_extension()))
	{
		node = ctl_sql_try(connection, CTL_SQL(is_rival), ctl_control_read(setup->local).system_identifier, NULL);
		is_so = node && !ctl_sql_is(node, "is_rival");
	}
	else
		is_so = is_among(servers->reached, 1, host) || (port == setup->pg_port && ctl_address_is_local(host));
	PQfinish(connection);
	return is_so;
}

FormerVerdict
ctl_former_servers_ask(const CtlSetup *setup, const CtlFormerServers *servers, const char **names)
{
	int64		limit_us = servers->is_of_node ? NODE_LIMIT_US : ctl_roster_default_limit_us();
	bool		is_short = ctl_wait_limit_us(limit_us) > 0 && ctl_wait_limit_us(limit_us) < limit_us;
	int64		ping_us = is_short ? ctl_wait_shortened_us(limit_us) : limit_us;
	CtlWait		wait = ctl_wait_backdate(ctl_wait_begin(limit_us));
	CtlWait		ping_wait = ctl_wait_begin_fixed(ping_us);
	FormerServerFacts facts = {.takes_place = servers->is_of_node,.is_in_service = servers->is_in_service};
	SimpleStringList of_host = servers->of_host;
	SimpleStringList others = ctl_former_servers_list(setup, servers);
	FormerVerdict worst = FORMER_NO_OBSTACLE;
	bool		is_late;
	bool		needs_answer = false;
	const LoginFailure *ping;

	for (const SimpleStringListCell *cell = servers->of_data.head; cell; cell = cell->next)
		facts.takes_place |= is_own(setup, servers, cell->val);
	ping = ctl_roster_ping(&others, ping_us);
	is_late = ctl_wait_is_over(&ping_wait);
	for (const SimpleStringListCell *cell = others.head; cell; cell = cell->next, ping++)
	{
		FormerVerdict verdict;

		facts.is_of_host = simple_string_list_member(&of_host, cell->val);
		facts.runs = CTL_ROSTER_RUNS(*ping);
		facts.is_down = *ping == LOGIN_FAILURE_NOT_LISTENING;
		facts.is_expected = facts.runs && is_expected(setup, servers, cell->val, *ping);
		needs_answer |= ctl_rules_former_must_be_down(&facts);
		verdict = ctl_rules_former_server(&facts);
		if (verdict > worst)
			*names = pg_strdup(cell->val);
		else if (verdict == worst && verdict == FORMER_SILENT)
			*names = psprintf("%s, %s", *names, cell->val);
		worst = Max(worst, verdict);
	}

	/*
	 * A short --timeout must not make a server count as silent.  A ping may
	 * also have given up one address of a host too early, and then have been
	 * refused at the next.
	 */
	if (is_short && needs_answer && (worst == FORMER_SILENT ? ctl_wait_is_over(&wait) :
									 worst < FORMER_SILENT && is_late))
	{
		ctl_wait_give_up(&wait, psprintf("an answer from %s", worst == FORMER_SILENT ? *names : "all addresses"));
		ctl_fail("could not find out in time whether the other servers are running",
				 psprintf("A server counts as silent only after %g s.", limit_us / 1e6),
				 ctl_hint(HINT_ALLOW_TIME_TO_LISTEN));
	}
	return worst;
}

const char *
ctl_former_servers_check(const CtlSetup *setup, const CtlFormerServers *servers)
{
	static bool has_warned = false;
	const char *names = "";
	FormerVerdict verdict = ctl_former_servers_ask(setup, servers, &names);
	bool		streams = servers->source && strcmp(names, servers->source) == 0;
	const char *message = streams ? psprintf("server %s still streams to this standby", names) :
	psprintf("server %s of the former cluster is still running", names);

	if (verdict == FORMER_REPLACED)
		ctl_fail(message, "The new cluster would take the place of that one.", ctl_hint(HINT_STOP_FORMER_CLUSTER));

	/* A dry run may precede the outage. */
	if (verdict == FORMER_SHARES_CLIENTS && !setup->ctl->dry_run)
		ctl_fail(message, CTL_SECOND_PRIMARY_DETAIL,
				 ctl_hint(ctl_file_exists(ctl_local_data_file(setup->local, RECOVERY_FILE)) ? HINT_STOP_FORMER_CLUSTER :
						  streams ? HINT_STOP_SOURCE : HINT_STOP_ALL_SOURCES));
	if ((verdict == FORMER_SHARES_CLIENTS || verdict == FORMER_RUNS_APART) && !has_warned)
	{
		pg_log_warning("%s", message);
		pg_log_warning_detail("%s", verdict == FORMER_SHARES_CLIENTS ? CTL_SECOND_PRIMARY_DETAIL :
							  "The new cluster is a separate copy, which the clients of that one must not reach.");
		has_warned = true;
	}
	return verdict == FORMER_SILENT ? names : NULL;
}
