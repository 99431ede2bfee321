/*-------------------------------------------------------------------------
 *
 * init.c
 *		"pg_leaderctl init" and "recover": make a server the first node of a cluster.
 *
 * commands.h describes the steps of the command.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "access/transam.h"
#include "bin/init/commands.h"
#include "bin/init/force.h"
#include "bin/init/recovery.h"
#include "bin/init/standby_source.h"
#include "bin/lib/address.h"
#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/node/held_replay.h"
#include "bin/node/host_facts.h"
#include "bin/node/http_address.h"
#include "bin/node/lost_extension.h"
#include "bin/node/name.h"
#include "bin/node/new_data.h"
#include "bin/node/patroni.h"
#include "bin/node/secret_move.h"
#include "bin/node/setup.h"
#include "bin/node/udp_check.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/access.h"
#include "bin/server/changes.h"
#include "bin/server/control_file.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/login_error.h"
#include "bin/server/node_secrets.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/start_options.h"
#include "bin/server/superuser.h"
#include "common/shared_config.h"

#define CREATING_MESSAGE	"creating the cluster, with node %d at %s"

#define UNLOGGED_DETAIL	"Unlogged tables and sequences are emptied now, and whenever the primary restarts or changes."

/* ----------
 * A server that does not run pg_leader yet
 * ----------
 */

/*
 * Fails if this host shows that it has been a member of a cluster, unless "init --force" is forming a new cluster
 * from its data.
 */
static void
check_host(const CtlSetup *setup, bool has_data)
{
	const CtlLocal *local = setup->local;
	const HostFacts facts = ctl_host_facts_read(local, HOST_LOOK_AT_FILES);

	if (!ctl_host_rules_was_member(&facts))
		return;
	if (has_data && setup->options->force)
		ctl_force_check_alone(setup);
	else
		ctl_fail("this host has been part of a cluster",
				 psprintf("%s \"%s\" belongs to a member, but \"%s\" %s.",
						  facts.is_configured ? "The configuration in" : "Node directory",
						  facts.is_configured ? local->config_directory : local->node_directory,
						  local->data_directory, has_data ? "is not set up as one" : "holds no database"),
				 ctl_hint(has_data ? HINT_JOIN_OR_RECOVER : HINT_MOUNT_JOIN_OR_START_OVER));
}

/* Fails if any database of the running server has unlogged relations, unless --discard-unlogged was given. */
static void
check_unlogged(const CtlSetup *setup, PGconn *connection)
{
	PGresult   *databases = ctl_sql(connection, CTL_SQL(databases), NULL);

	for (int row = 0; row < PQntuples(databases) && !setup->options->discard_unlogged; row++)
	{
		const char *name = PQgetvalue(databases, row, 0);
		char	   *error;
		PGconn	   *database = ctl_superuser_try_connect(setup->local, name, &error);
		const char *first;

		if (!database)
			ctl_fail(psprintf("could not check database \"%s\" for unlogged tables", name), error,
					 ctl_hint(HINT_SKIP_UNLOGGED_CHECK));
		first = ctl_sql_text(ctl_sql(database, CTL_SQL(unlogged_relation), NULL), "name");
		if (first[0] != '\0')
			ctl_fail(psprintf("database \"%s\" has unlogged relations, such as %s", name, first), UNLOGGED_DETAIL,
					 ctl_hint(HINT_KEEP_OR_DISCARD_UNLOGGED));
		PQfinish(database);
	}
}

/*
 * Fails if a stopped server has unlogged relations, which it recognizes by their init forks.  "depth" is the
 * number of directory levels between "directory" and the files of the databases.
 */
static void
check_unlogged_files(const char *directory, int depth)
{
	for (char **name = ctl_directory_list_in_reach(directory); *name; name++)
	{
		if (depth > 0)
			check_unlogged_files(ctl_path(directory, *name), depth - 1);
		else if (strcmp(*name + strspn(*name, "0123456789"), "_init") == 0)
			ctl_fail(psprintf("the server has unlogged relations, such as that of file \"%s/%s\"", directory, *name),
					 UNLOGGED_DETAIL, ctl_hint(HINT_KEEP_OR_DISCARD_UNLOGGED));
	}
}

static void
check_unlogged_stopped(const CtlSetup *setup)
{
	if (setup->options->discard_unlogged)
		return;
	check_unlogged_files(ctl_local_data_file(setup->local, "base"), 1);
	check_unlogged_files(ctl_local_data_file(setup->local, "pg_tblspc"), 3);
}

/*
 * Plans what happens to the server's replication slots.  Patroni's unused slots are to be dropped.  If any slot
 * uses PostgreSQL's own failover of slots, pg_leader.failover_slots is turned on, so that it goes on failing
 * over.  Otherwise the remaining slots get a warning, except for those from which a standby streams: "join"
 * drops these, and "check" reports any that are left.  A standby reports a replay position, unlike pg_receivewal.
 */
static void
plan_slots(const CtlSetup *setup, PGconn *connection)
{
	const char *unused = ctl_patroni_find_slots(setup->local, connection);
	const PGresult *slots = ctl_sql(connection, CTL_SQL(remaining_slots), unused ? unused : "", NULL);
	CtlEditor  *editor = ctl_local_editor(setup->local);

	if (unused)
		ctl_plan_write(ctl_local_node_file(setup->local, UNUSED_SLOTS_FILE), unused);
	if (ctl_sql_is(slots, "fail_over") && !ctl_editor_get(editor, "pg_leader.failover_slots", NULL))
	{
		ctl_say("pg_leader.failover_slots takes the place of sync_replication_slots, for all slots");
		ctl_editor_set(editor, "pg_leader.failover_slots", "on");
		ctl_editor_save(editor);
	}
	if (ctl_sql_text(slots, "names")[0] != '\0' && !ctl_editor_get_boolean(editor, "pg_leader.failover_slots", false))
	{
		pg_log_warning("these replication slots retain WAL, and do not fail over: %s", ctl_sql_text(slots, "names"));
		pg_log_warning_hint("%s", ctl_hint(HINT_DROP_OR_FAIL_OVER_SLOTS));
	}
}

/* Makes the checks of "init", and plans the changes, for which a connection to the running server is needed. */
static void
examine_server(const CtlSetup *setup, PGconn *connection)
{
	ctl_start_options_check_config_file(setup->local,
										ctl_sql_text(ctl_sql(connection, CTL_SQL(config_file), NULL), "config_file"));
	ctl_patroni_check_gone(setup->local, connection);
	check_unlogged(setup, connection);
	plan_slots(setup, connection);
	if (PQntuples(ctl_sql(connection, CTL_SQL(synchronous_standbys), NULL)) > 0)
		pg_log_warning("commits do not wait for the standbys of this server until they have joined");
	if (PQntuples(ctl_sql(connection, CTL_SQL(replaying_standbys), NULL)) > 0)
		ctl_say("until it has joined, a standby with a lower max_worker_processes pauses its replay");
}

/*
 * Fails unless the existing server can become the first node.  Returns a connection to it, or NULL if it is
 * stopped.
 */
static PGconn *
check_server(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;

	if (!setup->options->force && ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)))
		ctl_fail("this data has been part of a cluster", NULL, ctl_hint(HINT_JOIN_OR_RECOVER));
	if (!setup->options->force && ctl_local_is_standby(local))
		ctl_fail("this server is a standby", NULL, ctl_hint(HINT_SET_UP_WITH_PRIMARY));
	ctl_patroni_check_gone(local, NULL);
	if (ctl_postmaster_is_running(local))
		return ctl_superuser_connect(local);
	check_unlogged_stopped(setup);
	if (setup->ctl->dry_run)
		ctl_say("the server does not run, so the login of its superuser is not checked");
	return NULL;
}

/*
 * Fills in the password, the secret and the cluster name of the file with which other nodes will join the new
 * cluster.
 */
static void
choose_secrets(CtlSetup *setup, const CtlEditor *editor, bool keeps_secret)
{
	CtlJoinFile *file = setup->file;

	/*
	 * Keep an existing password, as the standbys of a previous cluster may
	 * still use it.
	 */
	if (!file->password)
		file->password = ctl_hex_random();
	if (!keeps_secret || !file->secret)
	{
		file->servers.head = file->servers.tail = NULL;
		file->secret = psprintf("%s\n", ctl_hex_random());
		file->secret_length = strlen(file->secret);
	}
	file->cluster_name = ctl_editor_get(editor, "pg_leader.cluster_name", "pg_leader");
}

/* Plans the settings and the secrets of the first node, and the file that shows its cluster to be unfinished. */
static void
plan_files(CtlSetup *setup, CtlEditor *editor, bool keeps_secret)
{
	ctl_setup_configure(setup, editor);
	choose_secrets(setup, editor, keeps_secret);
	ctl_plan_write(ctl_local_node_file(setup->local, CREATING_FILE), ctl_address_join(setup->host, setup->udp_port));
	ctl_setup_plan_secrets(setup);
	ctl_editor_save(editor);
}

/*
 * Plans and verifies all changes for a server that is not a node yet.  "is_plain" says that it has a user's
 * data, and does not run pg_leader.  Returns a connection to such a server if it is running, and otherwise
 * NULL.
 */
static PGconn *
plan_server(CtlSetup *setup, const CtlNewData *new_data, bool is_configured, bool is_plain)
{
	const CtlLocal *local = setup->local;
	const char *former_address = is_configured ? ctl_file_read(ctl_local_node_file(local, CREATING_FILE), NULL) : NULL;
	const char *control;
	const char *shared;
	PGconn	   *connection;
	CtlEditor  *editor;
	int			udp_socket = -1;
	CtlWait		listening;

	/*
	 * A host that was rebuilt has no file that shows it to be a member.  A
	 * force has its own checks for data that has been a node's, which the
	 * remains of its cluster may well address.  "run" has asked all nodes.
	 */
	bool		listens = !is_configured && !local->is_private &&
	(!setup->options->force || !ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)));

	ctl_setup_choose_address(setup, former_address ? former_address : ctl_address_of_host());
	if (!is_configured || !ctl_postmaster_is_running(local))
		udp_socket = ctl_address_bind(setup->host, setup->udp_port, true);
	listening = ctl_udp_check_begin_listening();
	ctl_http_choose_address(setup, NULL);
	if (!is_configured)
		check_host(setup, is_plain);

	/*
	 * Nobody is to be asked to stop the other nodes for a force that is
	 * refused anyway.
	 */
	if (listens && setup->options->force)
		ctl_udp_check_unaddressed(setup, udp_socket, &listening);
	if (setup->options->force)
		ctl_force_confirm(setup);
	connection = is_plain ? check_server(setup) : NULL;

	control = new_data ? ctl_new_data_plan_initdb(new_data) : NULL;
	editor = ctl_local_editor(local);
	if (connection)
		ctl_setup_keep_command_line(local, editor, connection);
	ctl_patroni_configure(local, editor);
	if (setup->options->force && (shared = ctl_force_shared_settings(local)) != NULL)
	{
		ctl_plan_write(ctl_local_data_file(local, SHARED_CONFIG_FILE), shared);
		ctl_editor_share(editor, shared);
	}
	plan_files(setup, editor, former_address != NULL || local->is_private || setup->is_listed);
	if (setup->options->force)
		ctl_former_servers_check_source(setup);
	if (connection)
		examine_server(setup, connection);
	ctl_patroni_start_at_boot(local);
	ctl_setup_verify(setup, control);
	if (listens && !setup->options->force)
		ctl_udp_check_unaddressed(setup, udp_socket, &listening);
	if (udp_socket >= 0)
		close(udp_socket);
	return connection;
}

/*
 * Starts a stopped server without pg_leader, examines it, and returns a connection.  Outside Debian's
 * clusters, the port and socket directory that the node is going to have are given as options, since those in
 * its present files may be unavailable.
 */
static PGconn *
start_plain_server(const CtlSetup *setup)
{
	CtlLocal   *local = setup->local;
	const char *sockets = ctl_editor_get(ctl_local_editor(local), "unix_socket_directories", DEFAULT_PGSOCKET_DIR);
	PGconn	   *connection;

	if (!local->cluster)
	{
		simple_string_list_append(&local->start_options, psprintf("--port=%d", setup->pg_port));
		simple_string_list_append(&local->start_options, psprintf("--unix_socket_directories=%s", sockets));
	}
	local->former_options = local->start_options;
	ctl_postmaster_restore_on_failure(local);
	ctl_postmaster_start(local);
	connection = ctl_superuser_connect(local);
	examine_server(setup, connection);
	return connection;
}

static void
drop_extension(void *local)
{
	PGconn	   *connection = ctl_superuser_connect(local);

	ctl_sql(connection, CTL_SQL(commit_locally), NULL);
	ctl_sql(connection, CTL_SQL(drop_extension), NULL);
	PQfinish(connection);
}

/*
 * Creates or updates the extension, unless the server is a standby.  This has to precede the restart as a node,
 * because a node without a cluster accepts no writes.  The commit is local, as a synchronous standby may be
 * down.
 */
static void
create_extension(const CtlSetup *setup, PGconn *connection)
{
	if (ctl_sql_is(ctl_sql(connection, CTL_SQL(is_standby), NULL), "is_standby"))
		return;
	ctl_sql(connection, CTL_SQL(commit_locally), NULL);
	if (PQntuples(ctl_sql(connection, CTL_SQL(has_extension), NULL)) > 0)
	{
		ctl_sql(connection, CTL_SQL(update_extension), NULL);

		/*
		 * Drop the settings that an earlier cluster has stored in this
		 * database for all its nodes, except under --force.  "pg_leaderctl
		 * leave" has copied them into the configuration files, which may have
		 * been edited since.
		 */
		ctl_sql(connection, CTL_SQL(hide_notices), NULL);
		if (!setup->options->force)
			ctl_sql(connection, CTL_SQL(drop_shared_config), NULL);
	}
	else
	{
		ctl_sql(connection, CTL_SQL(create_schema), NULL);
		ctl_sql(connection, CTL_SQL(create_extension), NULL);
		ctl_steps_on_failure(drop_extension, setup->local);
	}
}

/*
 * Writes the planned changes of files, runs initdb if there is no data, and restarts the server as a node.
 * Unless it keeps its state, the node has no cluster then.
 */
static void
make_node(const CtlSetup *setup, CtlNewData *new_data, bool keeps_state)
{
	static const char *const statements[] = {"CREATE EXTENSION pg_leader", NULL};
	CtlLocal   *local = setup->local;

	ctl_postmaster_restore_on_failure(local);
	if (!keeps_state)
		ctl_setup_forget_cluster(setup);
	ctl_plan_apply(local->node_directory);
	if (new_data)
		ctl_new_data_initdb(new_data, statements);
	ctl_steps_set_unfinished(psprintf("The server may be down, or refuse writes, until \"pg_leaderctl %s\" has been "
									  "run again.\n", ctl_setup_command(setup, "init")));
	ctl_setup_restart(setup);
}

/* ----------
 * Creating the cluster
 * ----------
 */

/*
 * Calls pg_leader_init(), and closes the connection.  A lost connection is no failure, since a primary restarts
 * in order to create the cluster, which may end the session before it has answered.
 */
static void
create_cluster(const CtlSetup *setup, PGconn *connection, bool force)
{
	const char *address = ctl_address_join(setup->host, setup->udp_port);

	ctl_say(CREATING_MESSAGE, setup->node_id, address);
	if (!ctl_sql_try(connection, CTL_SQL(create_cluster), address, force ? "t" : "f", NULL) &&
		PQstatus(connection) == CONNECTION_OK)
		pg_fatal("could not create the cluster: %s", ctl_answer_error(connection));
	PQfinish(connection);
}

/*
 * A CtlLocal.while_starting that creates the cluster as soon as the server allows it.  Debian's tools return only two
 * seconds after that, and the clients are waiting.  After any failure, the command goes on as if this had not run.
 */
static void
create_cluster_early(void *argument)
{
	static bool is_created = false;
	const CtlSetup *setup = argument;
	const char *address = ctl_address_join(setup->host, setup->udp_port);
	PGconn	   *connection;
	char	   *error;

	if (is_created || !ctl_postmaster_is_running(setup->local) || ctl_postmaster_is_starting(setup->local) ||
		(connection = ctl_superuser_try_connect(setup->local, "postgres", &error)) == NULL)
		return;
	is_created = ctl_sql_try(connection, CTL_SQL(create_cluster), address, "f", NULL) != NULL;
	if (is_created)
		ctl_say(CREATING_MESSAGE, setup->node_id, address);
	PQfinish(connection);
}

/* Removes the files which show that the cluster is yet to be created. */
static void
end_creation(const CtlLocal *local)
{
	ctl_file_remove(ctl_local_node_file(local, CREATING_FILE));
	ctl_file_remove(ctl_local_data_file(local, RECOVERY_FILE));
}

/*
 * Takes the servers of the former cluster out of the join file of a node that has been forced.  If this node is a copy,
 * they still run with the same secret, and the file would lead a new node to them.
 */
static void
forget_former_servers(const CtlSetup *setup)
{
	setup->file->servers.head = setup->file->servers.tail = NULL;
	ctl_setup_plan_secrets(setup);
	if (!ctl_plan_is_idle())
		ctl_result_mark_changed();
	ctl_plan_apply(NULL);
	ctl_steps_keep();
}

/*
 * Prepares the primary for nodes that join: stores the membership if it comes from pg_leader.cluster, and
 * creates or renews the database role with which the nodes log in.  Its password is set only if this run has
 * made a new one, if the role cannot log in, or if there is no other node that may be using it.  A dry run only
 * records whether that would change anything.
 */
static void
prepare_for_joins(const CtlSetup *setup, PGconn *connection, bool has_new_password)
{
	const PGresult *status = ctl_sql(connection, CTL_SQL(needs_of_joins), NULL);
	bool		sets_password = has_new_password || ctl_sql_is(status, "lacks_role") ||
	ctl_sql_integer(status, "node_count") == 1;
	const char *password = sets_password ? setup->file->password : NULL;
	bool		is_complete = ctl_access_is_role_complete(connection, password);

	if (ctl_sql_integer(status, "membership_version") == 0 || !is_complete)
	{
		ctl_result_mark_changed();
		if (setup->is_update)
			ctl_setup_say_change(setup, "the login or the privileges of role \"" NODE_ROLE "\"");
	}
	if (setup->ctl->dry_run)
		return;
	if (ctl_sql_integer(status, "membership_version") == 0)
	{
		ctl_say("storing the membership, which replaces pg_leader.cluster");
		ctl_sql(connection, CTL_SQL(store_membership), NULL);
	}
	for (const char **statement = ctl_access_role_statements(connection, is_complete ? NULL : password);
		 *statement; statement++)
		ctl_sql(connection, *statement, NULL);
}

/*
 * Takes the last steps once the node runs: prepares for joins, drops unused slots, names the node, and reports.
 * With "keeps_name", the node is named after its host only if it has no name.
 */
static void
finish(const CtlSetup *setup, PGconn *connection, bool has_new_password, bool keeps_name)
{
	const CtlLocal *local = setup->local;
	const char *unused = ctl_local_node_file(local, UNUSED_SLOTS_FILE);
	const PGresult *status = ctl_sql(connection, CTL_SQL(is_primary), NULL);

	if (ctl_sql_is(status, "is_primary"))
		prepare_for_joins(setup, connection, has_new_password);
	ctl_patroni_drop_slots(connection, ctl_file_read(unused, NULL));
	ctl_file_remove(unused);
	ctl_setup_end(setup, connection);
	if (local->is_private)
		return;
	ctl_name_store(setup, connection, NULL, !keeps_name);

	if (!setup->is_update)
		ctl_say("UDP port %d is open for messages that are signed with the cluster's secret", setup->udp_port);
	if (!setup->is_update && setup->http_address[0] != '\0')
		ctl_say("%s answers health checks and metrics by HTTP%s", setup->http_address,
				pg_strcasecmp(ctl_editor_get(ctl_local_editor(local), "pg_leader.http_ssl", ""), "verify-ca") == 0 ?
				"" : ", without a login");
	ctl_say("node %d at %s %s", setup->node_id, ctl_address_join(setup->host, setup->udp_port),
			ctl_sql_is(status, "is_primary") ? "is the primary" : "belongs to a cluster");
	ctl_secret_move(setup->local, setup->safe_directory, connection);
	ctl_result_set_text("join_file", ctl_local_node_file(local, NODE_JOIN_FILE));
	if (setup->is_listed)
		return;
	ctl_say("\nTo add a node, copy this secret file to its host, and run \"pg_leaderctl setup --secret-file=FILE\" "
			"there:\n    %s", ctl_local_node_file(local, NODE_JOIN_FILE));
}

/*
 * Fails unless the database "postgres" has a recent version of the extension.  A cluster that was set up by
 * hand with pg_leader.cluster may have an older one, or none.
 */
static void
check_extension(const CtlLocal *local)
{
	PGconn	   *connection = ctl_superuser_connect(local);

	if (!ctl_sql_is(ctl_sql(connection, CTL_SQL(has_recent_extension), NULL), "is_there"))
		ctl_fail(psprintf("database \"postgres\" lacks version %s of extension pg_leader", PG_LEADER_VERSION), NULL,
				 ctl_hint(HINT_RESTORE_OR_UPDATE_EXTENSION));
	PQfinish(connection);
}

/*
 * If the options change how this standby logs in at the primary, fails unless the new login works.  The standby
 * would otherwise stop streaming at the reload.
 */
static void
check_login(const CtlSetup *setup, const PGresult *self)
{
	const char *host = ctl_sql_text(self, "leader_host");
	int			port = ctl_sql_integer(self, "leader_port");
	PGconn	   *connection;
	char	   *error;

	if (ctl_sql_is(self, "is_primary") || port == 0 ||
		(setup->options->tls[0] == '\0' && !ctl_setup_given(setup, "primary_conninfo")))
		return;
	if ((connection = ctl_sql_connect(host, port, NULL, NODE_ROLE, setup->file->password, ctl_setup_tls(setup),
									  &error)) == NULL)
		ctl_login_error_report(ctl_address_join(host, port), ctl_sql_login_failure(), error);
	PQfinish(connection);
}

/*
 * Plans and verifies the changes for a node that is set up already.  The node is started if it is down, since
 * it has to be asked for its state, and *connection is set.  Returns whether a new cluster is to be created
 * from it, as --force asks.
 */
static bool
plan_node(CtlSetup *setup, PGconn **connection)
{
	const CtlEditor *editor = ctl_local_editor(setup->local);
	const PGresult *self;
	const char *address;
	int			port;
	bool		creates;

	if (!ctl_editor_get_boolean(editor, "pg_leader.failover", false) || !setup->file->secret)
		ctl_fail("this server is a witness, or runs pg_leader in another way",
				 "The command needs a node with data, pg_leader.failover and pg_leader.secret_file.", NULL);
	ctl_postmaster_start_member(setup->local, setup->ctl->dry_run);
	check_extension(setup->local);
	*connection = ctl_setup_await_node(setup);
	self = ctl_sql(*connection, CTL_SQL(own_standing), NULL);
	address = ctl_sql_text(self, "address");
	if ((address[0] == '\0' || ctl_sql_is(self, "is_lost")) && !setup->options->force)
		ctl_fail("this node has lost its state file, or was removed from its cluster", NULL,
				 ctl_hint(HINT_JOIN_OR_RECOVER));

	/*
	 * If the stored address is not this host's, and the node has lost its
	 * place in the cluster, it is a copy that still has its original's
	 * address.  Choose a new one, unless pg_leader.listen_addresses explains
	 * the difference.
	 */
	if (ctl_sql_is(self, "is_lost") && !ctl_address_is_local(ctl_address_split(address, &port)) &&
		!ctl_editor_get(editor, "pg_leader.listen_addresses", NULL))
		address = "";
	ctl_setup_choose_address(setup, address[0] != '\0' ? address : ctl_address_of_host());

	/*
	 * --force forms a new cluster from this node, which is not needed if the
	 * node is the only member of its cluster.  An interrupted run may have
	 * formed that cluster already.
	 */
	creates = setup->options->force && !ctl_sql_is(self, "is_alone");
	if (creates)
	{
		ctl_force_fail_if(ctl_force_check(setup, *connection));
		ctl_force_confirm(setup);
	}
	else if (pg_strcasecmp(address, ctl_address_join(setup->host, setup->udp_port)) != 0)
		ctl_fail(psprintf("this node is set up with address %s", address), NULL, ctl_hint(HINT_ALTER_ADDRESS));
	else if (!setup->file->password && !ctl_sql_is(self, "is_primary") && !ctl_sql_is(self, "is_alone"))
		ctl_fail("this node has no join file, and is not the primary", NULL, ctl_hint(HINT_RENEW_JOIN_FILE_FIRST));
	else
		ctl_setup_check_networks(setup, *connection);

	if (!setup->file->password)
		setup->file->password = ctl_hex_random();
	ctl_http_choose_address(setup, NULL);
	ctl_setup_update(setup);
	ctl_setup_verify(setup, NULL);
	check_login(setup, self);
	if (setup->ctl->dry_run && ctl_sql_is(self, "is_primary") && !ctl_result_has_changed())
		prepare_for_joins(setup, *connection, false);
	return creates;
}

/*
 * Does for a standby that is to be recovered what plan_server() does for one that is forced as it is.  Returns
 * whether the shutdown of its source has yet to be awaited.
 */
static bool
plan_standby(const CtlSetup *setup, StandbyRecovery how)
{
	CtlLocal   *local = setup->local;
	bool		is_untouched = ctl_recovery_stage(local) == RECOVERY_NONE;
	CtlEditor  *editor = ctl_local_editor(local);
	PGconn	   *connection = NULL;
	bool		awaits_source;

	if ((ctl_identity_node_id(local) < 0 || !ctl_postmaster_is_running(local)) &&
		!ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)))
	{
		int			udp_socket = ctl_address_bind(setup->host, setup->udp_port, true);
		CtlWait		listening = ctl_udp_check_begin_listening();

		ctl_udp_check_unaddressed(setup, udp_socket, &listening);
		close(udp_socket);
	}
	if (is_untouched && ctl_postmaster_is_running(local) && !ctl_postmaster_is_starting(local))
		connection = ctl_superuser_connect(local);
	awaits_source = ctl_standby_source_check(setup, connection);
	if (is_untouched && how == STANDBY_TO_END && !awaits_source && ctl_identity_node_id(local) < 0)
		ctl_standby_source_say_loss(local);
	ctl_force_confirm_standby(setup);
	if (connection)
		ctl_setup_keep_command_line(local, editor, connection);
	else if (is_untouched && how == STANDBY_TO_END)
		check_unlogged_stopped(setup);
	ctl_patroni_configure(local, editor);
	ctl_editor_save(editor);
	if (connection)
		examine_server(setup, connection);
	PQfinish(connection);
	ctl_patroni_start_at_boot(local);
	return awaits_source;
}

/*
 * Does the work of "recover" for a backup that was restored for an archive recovery, or for a standby that is
 * no node: recovers it, and makes it the first node of a new cluster (recovery.h).
 */
static void
init_from_backup(CtlSetup *setup, StandbyRecovery of_standby, bool has_new_password)
{
	CtlLocal   *local = setup->local;
	CtlRecovery *recovery = ctl_recovery_begin(setup, of_standby);
	PGconn	   *connection;
	bool		awaits_source;

	if (!ctl_postmaster_is_running(local))
		close(ctl_address_bind(setup->host, setup->udp_port, true));
	ctl_postmaster_check_stop(local);
	ctl_patroni_check_gone(local, NULL);
	awaits_source = of_standby != STANDBY_NOT_RECOVERED && plan_standby(setup, of_standby);
	ctl_recovery_plan_settings(setup, recovery);
	plan_files(setup, ctl_local_editor(local), recovery->keeps_state);
	ctl_recovery_check(setup, recovery);
	ctl_setup_verify(setup, NULL);
	if (setup->ctl->dry_run)
	{
		ctl_say("nothing was changed; without --dry-run, the command would recover the database, "
				"and make a new cluster from it");
		return;
	}
	if (awaits_source)
		ctl_standby_source_await(setup);

	/* A recovery cannot be undone, so this is the point of no return. */
	ctl_changes_begin(local, "recover");
	ctl_steps_keep();
	if (recovery->stage == RECOVERY_REPLAYING)
	{
		connection = ctl_recovery_replay(setup, recovery);
		create_extension(setup, connection);
		ctl_recovery_end(setup, recovery, connection);
	}
	ctl_postmaster_keep_stopped(local);
	if (local->cluster && of_standby != STANDBY_NOT_RECOVERED && !recovery->keeps_state)
	{
		local->while_starting = create_cluster_early;
		local->while_starting_argument = setup;
	}
	make_node(setup, NULL, recovery->keeps_state);
	local->while_starting = NULL;
	connection = ctl_setup_await_node(setup);
	if (!ctl_sql_is(ctl_sql(connection, CTL_SQL(own_standing), NULL), "is_alone"))
		create_cluster(setup, connection, PQntuples(ctl_sql(connection, CTL_SQL(any_member), NULL)) > 0);
	connection = ctl_setup_await(setup, false, "accept writes", ctl_setup_is_primary, NULL);
	end_creation(local);
	finish(setup, connection, has_new_password, true);
}

/*
 * Has neither this host nor its plain primary been part of a cluster?  It has then promised no vote, and need not wait
 * for that as a forced node does.
 */
static bool
is_new_to_clusters(const CtlLocal *local)
{
	const HostFacts facts = ctl_host_facts_read(local, HOST_LOOK_AT_FILES);

	return !ctl_host_rules_was_member(&facts) && !ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)) &&
		!ctl_local_is_standby(local);
}

/* Is the server configured as a node with data, and with a stored membership? */
static bool
is_database_node(const CtlLocal *local)
{
	const CtlEditor *editor = ctl_local_editor(local);

	return ctl_identity_node_id(local) >= 0 && ctl_editor_get_boolean(editor, "pg_leader.failover", false) &&
		ctl_editor_get(editor, "pg_leader.cluster", "")[0] == '\0';
}

/*
 * Does a node's configuration meet data that no cluster has accepted, such as a copy from before the setup?  That may
 * lack the extension, which a node without a cluster cannot create, as it accepts no writes.  A recovery can.
 */
static bool
is_plain_data_of_node(const CtlLocal *local)
{
	return is_database_node(local) && !ctl_new_data_is_fresh(local) &&
		!ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)) &&
		!ctl_file_exists(ctl_local_data_file(local, "backup_label")) &&
		!ctl_file_exists(ctl_local_node_file(local, JOINING_FILE));
}

/* Is a node that is set up a standby without the extension?  It may have accepted such a copy when it started. */
static bool
is_standby_without_extension(const CtlSetup *setup)
{
	PGconn	   *connection;
	bool		is_so;

	if (!is_database_node(setup->local))
		return false;
	ctl_postmaster_start_member(setup->local, setup->ctl->dry_run);
	connection = ctl_superuser_connect(setup->local);
	is_so = !ctl_sql_is(ctl_sql(connection, CTL_SQL(has_recent_extension), NULL), "is_there") &&
		ctl_sql_is(ctl_sql(connection, CTL_SQL(is_standby), NULL), "is_standby");
	PQfinish(connection);
	return is_so;
}

/* Is the data as initdb has left it, like that which a package has made beneath the mount point of a missing volume? */
static bool
is_unused(const CtlLocal *local)
{
	const CtlControl control = ctl_control_read(local);

	return control.next_oid <= FirstNormalObjectId && strcmp(control.state, "in production") != 0;
}

/* Does the work of "init".  "secrets" is NULL, except for the commands "run" and "setup", which supply them. */
static CtlExit
init(CtlSetup *setup, const CtlJoinFile *secrets)
{
	const Ctl  *ctl = setup->ctl;
	CtlLocal   *local = setup->local;
	CtlNewData	empty = {.local = local,.is_for_users = true};
	CtlNewData *new_data = ctl_file_exists(ctl_local_data_file(local, "PG_VERSION")) ? NULL : &empty;
	CtlRecoveryStage stage = ctl_recovery_stage(local);
	bool		is_resumed = ctl_file_exists(ctl_local_node_file(local, CREATING_FILE)) && stage != RECOVERY_ACCEPTED;
	bool		is_configured = !new_data && ctl_identity_node_id(local) >= 0;
	bool		is_plain = !new_data && !is_configured && !ctl_new_data_is_fresh(local);
	PGconn	   *connection;
	bool		has_new_password;
	StandbyRecovery of_standby = STANDBY_NOT_RECOVERED;
	bool		is_set_up;
	bool		creates = true;
	bool		is_forced;

	ctl_changes_refuse_upgrade(local);
	if (new_data && !ctl_new_data_has_room(local))
		pg_fatal("directory \"%s\" is neither empty nor a data directory", local->data_directory);
	if (new_data && setup->is_recover)
		ctl_fail(psprintf("there is no database to recover in \"%s\"", local->data_directory), NULL,
				 ctl_hint(HINT_MOUNT_OR_RESTORE));
	if (!setup->options->force)
		ctl_recovery_refuse(local);
	if (ctl_new_data_is_fresh(local) && !is_resumed && (is_configured || ctl_local_is_standby(local)))
		ctl_fail("this server is an unfinished clone", NULL, ctl_hint(HINT_FINISH_SETUP));
	ctl_installation_find(local, local->version);
	setup->node_id = is_configured ? ctl_identity_node_id(local) : setup->listed_id;
	setup->file = ctl_node_secrets_read(local);
	if (secrets)
		*setup->file = *secrets;
	has_new_password = !setup->file->password;
	if (setup->options->networks.head)
		setup->file->networks = setup->options->networks;
	ctl_setup_choose_tls(setup, NULL);
	ctl_result_set_node_id("node_id", setup->node_id);
	ctl_result_set_text("join_file", ctl_local_node_file(local, NODE_JOIN_FILE));
	if (setup->options->force && !new_data && stage != RECOVERY_REPLAYED)
		of_standby = ctl_held_replay_check_force(local);
	if (setup->options->force && !new_data && stage == RECOVERY_NONE && of_standby == STANDBY_NOT_RECOVERED &&
		is_plain_data_of_node(local))
	{
		if (is_unused(local))
			ctl_fail(psprintf("the database in \"%s\" has never been used", local->data_directory), NULL,
					 ctl_hint(HINT_MOUNT_OR_RESTORE));
		of_standby = STANDBY_TO_END;
	}
	if (of_standby != STANDBY_NOT_RECOVERED ||
		(!new_data && (stage == RECOVERY_REPLAYING || stage == RECOVERY_REPLAYED)))
	{
		ctl_setup_check_cluster_name(setup, NULL);
		init_from_backup(setup, of_standby, has_new_password);
		return CTL_YES;
	}

	/*
	 * With --force, a server that is configured as a node but lacks the
	 * cluster's secret does not count as set up.  That is what a restored
	 * backup looks like.
	 */
	is_set_up = is_configured && !is_resumed && (setup->file->secret || !setup->options->force);
	ctl_setup_check_cluster_name(setup, is_set_up ? setup->file->cluster_name : NULL);
	if (is_set_up && setup->file->secret && !setup->options->force && !ctl_lost_extension_restore(setup))
		return CTL_YES;
	if (is_set_up && setup->options->force && ctl_force_restored(setup))
		return CTL_YES;
	if (is_set_up && setup->options->force && is_standby_without_extension(setup))
	{
		init_from_backup(setup, STANDBY_TO_END, has_new_password);
		return CTL_YES;
	}
	is_forced = setup->options->force && !(is_plain && is_new_to_clusters(local));
	if (is_set_up)
		creates = plan_node(setup, &connection);
	else
		connection = plan_server(setup, new_data, is_configured, is_plain);
	if (is_set_up)
		ctl_name_check(setup, connection);
	if (creates)
		ctl_result_mark_changed();
	if (ctl->dry_run)
	{
		ctl_say("nothing was changed%s; without --dry-run, the command would %s",
				ctl_result_has_changed() ? "" : ", and nothing needs to be",
				new_data ?
				psprintf("create a database in \"%s\", as the first node of a cluster", local->data_directory) :
				!is_set_up ? "restart the server as the first node of a cluster" :
				creates ? "make a new cluster from this node" : "only renew the join file, and reload");
		return CTL_YES;
	}

	ctl_changes_begin(local, ctl_setup_command(setup, "init"));
	if (is_set_up)
	{
		ctl_setup_apply_update(setup);

		/*
		 * Verify that a session still starts after the reload.  If a new
		 * setting prevented that, it must be undone now, as another run could
		 * not connect to correct it.
		 */
		PQfinish(ctl_superuser_connect(local));
	}
	else
	{
		if (is_plain)
			create_extension(setup, connection = connection ? connection : start_plain_server(setup));
		PQfinish(connection);
		make_node(setup, new_data, is_configured);
		connection = ctl_setup_await_node(setup);
		creates = PQntuples(ctl_sql(connection, CTL_SQL(any_member), NULL)) == 0 ||
			(setup->options->force && !(is_resumed && ctl_sql_is(ctl_sql(connection, CTL_SQL(own_standing),
																		 NULL), "is_alone")));
	}
	if (creates)
		create_cluster(setup, connection, is_forced);
	ctl_steps_keep();
	end_creation(local);
	if (creates || PQntuples(ctl_sql(connection, CTL_SQL(any_member), NULL)) == 1)
		connection = ctl_setup_await(setup, false, "accept writes", ctl_setup_is_primary, NULL);
	if (is_set_up && setup->options->force)
		forget_former_servers(setup);
	finish(setup, connection, has_new_password, setup->is_update);
	return CTL_YES;
}

CtlExit
ctl_commands_init(Ctl *ctl)
{
	return init(ctl_setup_begin(ctl), NULL);
}

CtlExit
ctl_commands_recover(Ctl *ctl)
{
	static CtlLocalOptions options;
	CtlSetup   *setup;

	options = *ctl->local;
	options.force = true;
	ctl->local = &options;
	setup = ctl_setup_begin(ctl);
	setup->is_recover = true;
	return init(setup, NULL);
}

void
ctl_commands_init_privately(const Ctl *ctl, const CtlJoinFile *secrets)
{
	CtlSetup   *setup = ctl_setup_begin(ctl);

	setup->local->is_private = true;
	(void) init(setup, secrets);
}

void
ctl_commands_init_with(CtlSetup *setup, const CtlJoinFile *secrets)
{
	(void) init(setup, secrets);
}
