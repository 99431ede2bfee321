/*-------------------------------------------------------------------------
 *
 * join.c
 *		"pg_leaderctl join": makes a server a node of an existing cluster.
 *
 * commands.h describes the course; the first change is in set_up().  A second run tells by the
 * membership and the directories how far the first has come.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <poll.h>
#include <unistd.h>

#include "bin/node/address.h"
#include "bin/node/commands.h"
#include "bin/node/files.h"
#include "bin/node/found_data.h"
#include "bin/node/inherit.h"
#include "bin/node/new_data.h"
#include "bin/node/patroni.h"
#include "bin/node/primary.h"
#include "bin/node/setup.h"
#include "bin/node/steps.h"
#include "fe_utils/string_utils.h"

/* In the node directory, while an adopted standby may have slots left: its primary_slot_name. */
#define FORMER_SLOT_FILE	"former_slot"

#define NODES_QUERY \
"SELECT n.*, p.reachable FROM pg_leader_nodes n JOIN pg_leader_peers p USING (node_id)"

#define DROPS_QUERY \
"SELECT sum(dropped) AS dropped FROM pg_stat_leader_drops WHERE reason IN ('length', 'magic')"

#define LISTEN_INTERVAL_US	100000
#define DATAGRAM_LIMIT_US	INT64CONST(15000000)

typedef struct Join
{
	CtlSetup   *setup;
	CtlPrimary *primary;
	const char *role;			/* the wanted one */
	FoundData	data;
	SimpleStringList tablespaces;
	SimpleStringList mappings;	/* the user's, then those of stand-ins */
	PGconn	   *superuser;		/* at the local server; may be NULL */
	bool		awaits_third;
} Join;

static bool
needs_new_data(const Join *join)
{
	return join->data == DATA_NONE || join->data == DATA_EXPENDABLE;
}

static bool
is_clone(const Join *join)
{
	return !join->setup->is_witness && (needs_new_data(join) || join->data == DATA_FRESH);
}

static PGresult *
find_node(const Join *join, int node_id)
{
	return ctl_sql(join->primary->connection, NODES_QUERY " WHERE node_id = $1::integer", psprintf("%d", node_id), NULL);
}

/* ----------
 * Checks
 * ----------
 */

/*
 * A node counts as reachable for some seconds after its last message, so only a further
 * one shows that it runs.  Without one, those seconds end the wait.
 */
static bool
is_running(const Join *join, const PGresult *node)
{
	const PGresult *peer = node;
	const char *first = NULL;

	while (ctl_sql_is(peer, "reachable"))
	{
		if (first != NULL)
			pg_usleep(LISTEN_INTERVAL_US);
		peer = ctl_sql(join->primary->connection,
					   "SELECT reachable, is_self, messages_received FROM pg_leader_peers WHERE node_id = $1::integer",
					   ctl_sql_text(node, "node_id"), NULL);
		if (first == NULL)
			first = ctl_sql_text(peer, "messages_received");
		if (ctl_sql_is(peer, "is_self") || strcmp(first, ctl_sql_text(peer, "messages_received")) != 0)
			return true;
	}
	return false;
}

/* The row of the node that the local server is configured as, if the cluster has it. */
static PGresult *
find_self(const Join *join)
{
	const CtlLocal *local = join->setup->local;
	PGresult   *node = find_node(join, ctl_setup_configured_id(local));
	int			port;
	const char *host = ctl_address_split(ctl_sql_text(node, "address"), &port);
	const char *secret_file = ctl_editor_get(ctl_local_editor(local), "pg_leader.secret_file", "");

	if (PQntuples(node) == 0 || port != ctl_setup_configured_port(local) ||
		!ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")) ||
		!ctl_file_exists(ctl_local_data_file(local, secret_file)))
		return NULL;

	/* On one host, an ordinary clone of a node has all that. */
	if (!ctl_local_is_running(local) && ctl_file_exists(ctl_local_data_file(local, "backup_label")) &&
		!ctl_file_exists(ctl_local_node_file(local, NODE_SECRET_FILE)) && is_running(join, node))
		return NULL;
	return ctl_address_is_local(host) || ctl_editor_get(ctl_local_editor(local), "pg_leader.listen_addresses", NULL) ? node : NULL;
}

/* A node that joins again loses its vote, and only a leader can give it back. */
static void
check_majority_without(const Join *join, int node_id)
{
	const PGresult *others = ctl_sql(join->primary->connection,
									 "SELECT count(*) < (SELECT quorum FROM pg_leader_status) AS are_too_few"
									 " FROM (" NODES_QUERY ") AS nodes"
									 " WHERE role <> 'replica' AND (reachable OR is_self) AND node_id <> $1::integer",
									 psprintf("%d", node_id), NULL);

	if (ctl_sql_is(others, "are_too_few"))
		ctl_fail("Too few other nodes run, so the cluster would have no leader to admit it again.",
				 "First start, replace or remove the nodes that are down.", "the primary needs this node");
}

/* A silent node at this very address can only be this one, with its data or state lost. */
static void
choose_node(Join *join, const PGresult *self)
{
	CtlSetup   *setup = join->setup;
	int			replaced_id = setup->options->replaced_id;
	const char *address = ctl_address_join(setup->host, setup->udp_port);
	const PGresult *node = replaced_id >= 0 ? find_node(join, replaced_id) : self ? self :
	ctl_sql(join->primary->connection, NODES_QUERY " WHERE lower(n.address) = lower($1)", address, NULL);
	bool		is_self = self && ctl_sql_integer(self, "node_id") == ctl_sql_integer(node, "node_id");

	if (replaced_id >= 0 && PQntuples(node) == 0)
		pg_fatal("the cluster has no node %d", replaced_id);
	if (self && !is_self)
		pg_fatal("this server is node %d of the cluster already", ctl_sql_integer(self, "node_id"));
	setup->node_id = PQntuples(node) > 0 ? ctl_sql_integer(node, "node_id") : -1;
	if (ctl_sql_is(node, "is_leader"))
		pg_fatal("node %d at %s is the primary", setup->node_id, ctl_sql_text(node, "address"));
	if (!is_self && is_running(join, node))
		ctl_fail(NULL, "Stop its server permanently, and run the command again.", "node %d at %s is still running",
				 setup->node_id, ctl_sql_text(node, "address"));
	if (is_self)
		check_majority_without(join, setup->node_id);
	join->role = setup->options->role ? setup->options->role : PQntuples(node) > 0 ? ctl_sql_text(node, "wanted_role") :
		ctl_editor_get_boolean(ctl_local_editor(setup->local), "pg_leader.witness", false) ? "witness" : "voter";
	setup->is_witness = strcmp(join->role, "witness") == 0;
}

static void
check_local_server(Join *join, bool is_member)
{
	const CtlLocal *local = join->setup->local;
	const PGresult *status;
	char	   *error;

	if (ctl_local_is_running(local))
		join->superuser = ctl_local_try_connect(local, "postgres", &error);
	ctl_patroni_check_gone(local, join->superuser);
	status = join->superuser && !is_member ? ctl_sql_try(join->superuser, "SELECT leader_id FROM pg_leader_status", NULL) : NULL;
	if (status && ctl_sql_text(status, "leader_id")[0] != '\0')
		ctl_fail(psprintf("Node %s leads it.", ctl_sql_text(status, "leader_id")), "Stop that cluster, or remove this node from it.",
				 "this server is a node of another cluster");
}

/* For pg_basebackup, the first bare equals sign parts a mapping. */
static char *
escape_place(const char *place)
{
	char	   *escaped = pg_malloc0(2 * strlen(place) + 1);

	for (char *end = escaped; *place != '\0'; place++)
	{
		if (*place == '=')
			*end++ = '\\';
		*end++ = *place;
	}
	return escaped;
}

static void
check_tablespaces(Join *join)
{
	const PGresult *rows = ctl_sql(join->primary->connection,
								   "SELECT path FROM pg_tablespace, pg_tablespace_location(oid) AS path WHERE path LIKE '/%'", NULL);

	for (const SimpleStringListCell *cell = join->setup->options->tablespace_mappings.head; cell; cell = cell->next)
		simple_string_list_append(&join->mappings, cell->val);
	for (int row = 0; row < PQntuples(rows); row++)
	{
		const char *path = PQgetvalue(rows, row, 0);
		const char *directory = path;
		const char *stand_in = strstr(path, "/" TABLESPACE_STAND_INS "/");
		const char *prefix = psprintf("%s=", directory);

		for (const SimpleStringListCell *cell = join->setup->options->tablespace_mappings.head; cell; cell = cell->next)
		{
			if (strncmp(cell->val, prefix, strlen(prefix)) == 0)
				directory = cell->val + strlen(prefix);
		}

		/*
		 * The source's stand-in is part of its data directory, so this node
		 * gets its own.
		 */
		if (stand_in && directory == path)
		{
			directory = ctl_local_data_file(join->setup->local, stand_in + 1);
			simple_string_list_append(&join->mappings, psprintf("%s=%s", escape_place(path), escape_place(directory)));
		}
		else
			ctl_new_data_check_tablespace(join->setup->local, directory);
		simple_string_list_append(&join->tablespaces, directory);
	}
}

static void
check_data(Join *join, bool is_member)
{
	CtlLocal   *local = join->setup->local;
	int			version = PQserverVersion(join->primary->connection) / 10000;

	if (ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")))
		ctl_local_find_programs(local, local->version);
	join->data = ctl_found_data_judge(join->setup, join->primary, is_member);
	join->setup->keeps_state_directory = join->data == DATA_NODE;
	if (local->cluster && local->version != version)
		pg_fatal("cluster %s is of another major version than the primary, which runs PostgreSQL %d", local->cluster, version);
	if (join->data != DATA_NODE)
		ctl_local_find_programs(local, version);
	if (join->data == DATA_EXPENDABLE)
		ctl_new_data_set_aside(local, true);
	if (needs_new_data(join) && is_clone(join))
		check_tablespaces(join);
}

static int64
datagram_deadline(const CtlSetup *setup)
{
	return ctl_query_now_us() + (setup->ctl->timeout_us >= 0 ? Min(setup->ctl->timeout_us, DATAGRAM_LIMIT_US) : DATAGRAM_LIMIT_US);
}

/* Fails unless datagrams of that socket reach the primary. */
static void
check_sending(const CtlPrimary *primary, const CtlSetup *setup, int fd)
{
	const char *address = ctl_sql_text(ctl_sql(primary->connection, "SELECT address FROM pg_leader_nodes WHERE is_self", NULL), "address");
	const char *before = ctl_sql_text(ctl_sql(primary->connection, DROPS_QUERY, NULL), "dropped");
	int64		end_us = datagram_deadline(setup);

	do
	{
		if (ctl_query_now_us() >= end_us)
			ctl_fail("Datagrams from this host do not arrive there.", "Open the UDP ports of all nodes in the firewalls between them.",
					 "UDP port %s of the primary is closed", address);
		ctl_address_send_probe(fd, address);
		ctl_steps_pause();
	} while (strcmp(before, ctl_sql_text(ctl_sql(primary->connection, DROPS_QUERY, NULL), "dropped")) == 0);
}

/* The other way round.  The leader calls each of its nodes. */
static void
check_receiving(const CtlPrimary *primary, const CtlSetup *setup, int fd)
{
	struct pollfd awaited = {.fd = fd,.events = POLLIN};

	if (poll(&awaited, 1, (int) ((datagram_deadline(setup) - ctl_query_now_us()) / 1000) + 1) == 0)
		ctl_fail(psprintf("No datagram of server %s arrives here.", primary->name),
				 "Open the UDP ports of all nodes in the firewalls between them, or name another address with --address.",
				 "UDP port %s of this host is closed", ctl_address_join(setup->host, setup->udp_port));
}

/* ----------
 * Changes
 * ----------
 */

static CtlEditor *
plan_settings(const Join *join)
{
	const CtlSetup *setup = join->setup;
	CtlEditor  *editor = ctl_local_editor(setup->local);
	const char *workers = ctl_primary_get(join->primary, "setting", "max_worker_processes");

	if (join->superuser && join->data == DATA_STANDBY)
		ctl_setup_keep_command_line(editor, join->superuser);
	if (is_clone(join))
		ctl_inherit_server_settings(join->primary, editor);
	ctl_inherit_cluster_settings(join->primary, editor);
	ctl_patroni_configure(setup->local, editor);
	ctl_setup_configure(setup, editor);
	if (workers && !setup->is_witness && ctl_editor_get_integer(editor, "max_worker_processes", 0) < strtol(workers, NULL, 10))
		ctl_editor_set(editor, "max_worker_processes", workers);
	ctl_editor_show(editor);
	return editor;
}

static void
tell_plan(const Join *join)
{
	const CtlSetup *setup = join->setup;
	const CtlLocal *local = setup->local;

	if (join->data == DATA_EXPENDABLE)
		ctl_say("would rename \"%s\"", local->data_directory);
	ctl_say("would %s \"%s\"", !needs_new_data(join) ? "keep the data in" : setup->is_witness ?
			"create an empty database in" : "clone the primary into", local->data_directory);
	(void) plan_settings(join);
	if (is_clone(join))
		ctl_inherit_files(join->primary, local, true);
	else
		(void) ctl_setup_admit_role(local, setup->file, true);
	ctl_patroni_start_at_boot(local, true);
	ctl_say("nothing was changed; without --dry-run, the server would join at %s as a %s",
			ctl_address_join(setup->host, setup->udp_port), join->role);
}

static void
warn_if_unfinished(const Join *join)
{
	int			node_id = join->setup->node_id;

	ctl_steps_set_unfinished(psprintf("Node %d stays in the membership, and the primary keeps WAL for it.\n"
									  "Run the command again, or remove the node with \"pg_leaderctl remove %d\" on the primary.\n",
									  node_id, node_id));
}

static void
enter_membership(Join *join)
{
	CtlSetup   *setup = join->setup;
	PGconn	   *primary = join->primary->connection;
	const char *address = ctl_address_join(setup->host, setup->udp_port);

	if (setup->node_id >= 0)
		ctl_sql(primary, "SELECT pg_leader_alter_node($1::integer, $2::text, $3::text)",
				psprintf("%d", setup->node_id), address, join->role, NULL);
	else
	{
		ctl_steps_set_unfinished("If \"pg_leaderctl nodes\" shows this node, the primary keeps WAL for it until it joins or is removed.\n");
		setup->node_id = ctl_sql_integer(ctl_sql(primary, "SELECT pg_leader_add_node($1::text, $2::text) AS node_id",
												 address, join->role, NULL), "node_id");
	}
	warn_if_unfinished(join);
	ctl_say("this server is node %d, at %s", setup->node_id, address);
}

/* For pg_basebackup; without the password. */
static char *
make_conninfo(const CtlPrimary *primary, const CtlLocal *local)
{
	PQExpBuffer text = createPQExpBuffer();

	appendPQExpBuffer(text, "user=" NODE_ROLE " port=%d connect_timeout=10 keepalives_idle=5 keepalives_interval=2"
					  " tcp_user_timeout=20000 host=", primary->port);
	appendConnStrVal(text, primary->host);
	appendPQExpBufferStr(text, " passfile=");
	appendConnStrVal(text, ctl_local_node_file(local, NODE_PASSWORD_FILE));
	return text->data;
}

static void
make_data(const Join *join)
{
	const CtlSetup *setup = join->setup;
	const char **of_role;
	const char **statements;
	int			count = 0;

	if (!setup->is_witness)
	{
		ctl_say("cloning server %s into \"%s\"", join->primary->name, setup->local->data_directory);
		ctl_new_data_clone(setup->local, make_conninfo(join->primary, setup->local),
						   &join->mappings, &join->tablespaces);
		return;
	}

	/* Once it runs, a witness refuses writes. */
	of_role = ctl_setup_role_statements(join->primary->connection, setup->file->password);
	while (of_role[count])
		count++;
	statements = pg_malloc0((count + 2) * sizeof(char *));
	statements[0] = "CREATE EXTENSION pg_leader";
	memcpy(statements + 1, of_role, count * sizeof(char *));
	ctl_new_data_initdb(setup->local, statements);
}

/* The server goes on until the last moment, unless it holds the UDP port. */
static void
set_up(Join *join)
{
	CtlSetup   *setup = join->setup;
	CtlLocal   *local = setup->local;
	bool		holds_port = ctl_local_is_running(local) && ctl_setup_configured_port(local) == setup->udp_port;
	int			fd = holds_port ? -1 : ctl_address_bind(setup->host, setup->udp_port, true);
	CtlEditor  *editor;

	if (!holds_port)
		check_sending(join->primary, setup, fd);
	if (setup->ctl->dry_run)
	{
		tell_plan(join);
		exit(CTL_YES);
	}

	/* Up to here, nothing was changed. */
	ctl_local_lock(local);
	if (holds_port || join->data == DATA_NODE)
	{
		join->superuser = NULL;
		ctl_local_stop(local);
	}
	if (holds_port)
	{
		fd = ctl_address_bind(setup->host, setup->udp_port, true);
		check_sending(join->primary, setup, fd);
	}
	ctl_setup_forget_cluster(setup);
	enter_membership(join);
	check_receiving(join->primary, setup, fd);
	close(fd);

	ctl_patroni_start_at_boot(local, false);
	ctl_setup_write_secrets(setup);
	if (join->data == DATA_EXPENDABLE)
	{
		ctl_local_stop(local);
		ctl_new_data_set_aside(local, false);
	}
	if (needs_new_data(join))
		make_data(join);
	if (join->data == DATA_STANDBY && !ctl_file_exists(ctl_local_node_file(local, FORMER_SLOT_FILE)))
		ctl_file_write(ctl_local_node_file(local, FORMER_SLOT_FILE), ctl_editor_get(ctl_local_editor(local), "primary_slot_name", ""));
	if (join->data == DATA_STANDBY || is_clone(join))
		ctl_file_write(ctl_local_data_file(local, JOIN_VERIFIED_FILE), "");
	if (is_clone(join))
		ctl_inherit_files(join->primary, local, false);
	editor = plan_settings(join);
	(void) ctl_editor_save(editor);
	ctl_new_data_end(local);
}

/* ----------
 * Waiting for the role
 * ----------
 */

/* The other nodes that are reachable, and are about to count for majorities. */
#define RISING_QUERY \
"SELECT count(*) FILTER (WHERE role <> 'replica') AS counting," \
" count(*) FILTER (WHERE role = 'replica' AND wanted_role <> 'replica' AND reachable AND node_id <> $1::integer) AS rising" \
" FROM (" NODES_QUERY ") AS nodes"

/* The third node also waits for the second, so that the cluster can fail over afterwards. */
static bool
has_role(const PGresult *status, void *about)
{
	Join	   *join = about;
	const char *role = ctl_sql_text(status, "node_role");
	const char *state = ctl_sql_text(status, "server_state");
	const PGresult *others;

	if (ctl_sql_text(status, "leader_id")[0] == '\0' ||
		(!join->setup->is_witness && strcmp(state, "streaming") != 0 && strcmp(state, "primary") != 0))
		return false;
	others = ctl_sql_try(join->primary->connection, RISING_QUERY, psprintf("%d", join->setup->node_id), NULL);
	if (strcmp(role, join->role) == 0)
		return !others || ctl_sql_integer(others, "counting") != 2 || ctl_sql_integer(others, "rising") == 0;
	join->awaits_third = strcmp(role, "replica") == 0 && ctl_sql_integer(status, "min_copies") == 1 && others &&
		ctl_sql_integer(others, "counting") == 1 && ctl_sql_integer(others, "rising") == 0;
	return join->awaits_third;
}

static void
drop_former_slots(const Join *join, PGconn *connection)
{
	const CtlLocal *local = join->setup->local;
	const char *path = ctl_local_node_file(local, FORMER_SLOT_FILE);
	const char *name = ctl_file_read(path, NULL);
	const PGresult *dropped;

	if (!name)
		return;
	ctl_patroni_drop_slots(local, connection, false);
	dropped = ctl_sql_try(join->primary->connection, "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
						  " WHERE slot_name = $1 AND slot_type = 'physical' AND NOT temporary", name, NULL);
	if (dropped && PQntuples(dropped) > 0)
		ctl_say("dropped replication slot \"%s\" on the primary", name);
	else if (name[0] != '\0')
		pg_log_warning("replication slot \"%s\" was not dropped, and retains WAL on the server that has it", name);
	ctl_file_remove(path);
}

CtlExit
ctl_commands_join(Ctl *ctl)
{
	/* Before the change of user and directory. */
	CtlJoinFile *file = ctl_join_file_read(ctl->local->join_file);
	CtlSetup   *setup = ctl_setup_begin(ctl);
	CtlLocal   *local = setup->local;
	Join		join = {.setup = setup};
	const PGresult *self;
	bool		is_set_up;
	PGconn	   *connection;

	setup->file = file;
	ctl_setup_check_cluster_name(setup, file->cluster_name);
	join.primary = ctl_primary_find_for_join(ctl, file);
	ctl_say("the primary is %s", join.primary->name);
	simple_string_list_append(&file->servers, join.primary->name);
	if (!ctl->dry_run)
		ctl_new_data_resume(local);
	if (local->version == 0)
		local->version = PQserverVersion(join.primary->connection) / 10000;

	self = find_self(&join);
	ctl_setup_choose_address(setup, self ? ctl_sql_text(self, "address") : ctl_address_of_socket(PQsocket(join.primary->connection)));
	is_set_up = self && !ctl_new_data_is_fresh(local) && !setup->options->replace_data &&
		strcmp(ctl_sql_text(self, "address"), ctl_address_join(setup->host, setup->udp_port)) == 0 &&
		(setup->options->replaced_id < 0 || setup->options->replaced_id == ctl_sql_integer(self, "node_id"));
	check_local_server(&join, self != NULL);
	if (is_set_up)
	{
		setup->node_id = ctl_sql_integer(self, "node_id");
		setup->is_witness = ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.witness", false);
		setup->pg_port = ctl_editor_get_integer(ctl_local_editor(local), "port", ctl_local_port(local));
		ctl_setup_choose_http(setup, NULL);
		join.role = ctl_sql_text(self, "wanted_role");
		if (setup->options->role && strcmp(setup->options->role, join.role) != 0)
			ctl_fail(NULL, "Use \"pg_leaderctl alter\" to change its role.", "this server is node %d already, as a %s", setup->node_id, join.role);
		ctl_say("this server is node %d already", setup->node_id);
		if (ctl->dry_run)
			return CTL_YES;
		ctl_local_find_programs(local, local->version);
		ctl_local_lock(local);
		ctl_setup_write_secrets(setup);
		ctl_setup_update_settings(setup);
		if (!ctl_sql_is(self, "reachable"))
			warn_if_unfinished(&join);
	}
	else
	{
		choose_node(&join, self);
		ctl_setup_choose_http(setup, join.primary);
		check_data(&join, self != NULL);
		set_up(&join);
	}
	PQfinish(join.superuser);

	(void) ctl_setup_admit_role(local, file, false);
	ctl_local_check_files(local);
	if (ctl_file_exists(ctl_local_data_file(local, JOIN_VERIFIED_FILE)))
		ctl_local_stop(local);
	if (ctl_local_is_running(local))
		ctl_local_reload(local);
	ctl_local_start(local);
	connection = ctl_setup_await(setup, true, psprintf("become a %s", join.role), has_role, &join);
	ctl_steps_set_unfinished(NULL);
	drop_former_slots(&join, connection);
	if (join.awaits_third)
		ctl_say("node %d has joined, and becomes a %s when a third node has joined; until then there is no failover",
				setup->node_id, join.role);
	else
		ctl_say("node %d has joined as a %s", setup->node_id, join.role);
	return CTL_YES;
}
