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

#include "bin/init/commands.h"
#include "bin/init/creation.h"
#include "bin/init/force.h"
#include "bin/init/plain_server.h"
#include "bin/init/recover.h"
#include "bin/init/recovery.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/node/held_replay.h"
#include "bin/node/host_facts.h"
#include "bin/node/http_address.h"
#include "bin/node/lost_extension.h"
#include "bin/node/name.h"
#include "bin/node/new_data.h"
#include "bin/node/own_settings.h"
#include "bin/node/patroni.h"
#include "bin/node/setup.h"
#include "bin/node/udp_check.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/changes.h"
#include "bin/server/identity.h"
#include "bin/server/installation.h"
#include "bin/server/login_error.h"
#include "bin/server/node_secrets.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "common/shared_config.h"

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

/*
 * Plans and verifies all changes for a server that is not a node yet.  "is_plain" says that it has a user's
 * data, and does not run pg_leader.  Returns a connection to such a server if it is running, and otherwise
 * NULL.  A force sets *servers.
 */
static PGconn *
plan_server(CtlSetup *setup, const CtlNewData *new_data, bool is_configured, bool is_plain, CtlFormerServers *servers)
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
	connection = is_plain ? ctl_plain_server_check(setup) : NULL;
	if (setup->options->force)
		*servers = ctl_force_find_servers(setup, connection);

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
	ctl_creation_plan_files(setup, editor, former_address != NULL || local->is_private || setup->is_listed);
	if (setup->options->force)
		(void) ctl_former_servers_check(setup, servers);
	if (connection)
		ctl_plain_server_examine(setup, connection);
	ctl_patroni_start_at_boot(local);
	ctl_setup_verify(setup, control);
	if (listens && !setup->options->force)
		ctl_udp_check_unaddressed(setup, udp_socket, &listening);
	if (udp_socket >= 0)
		close(udp_socket);
	return connection;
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
 * Fails unless the database "postgres" has a recent version of the extension.  A cluster that was set up by
 * hand with pg_leader.cluster may have an older one, or none.
 */
static void
check_extension(const CtlSetup *setup)
{
	PGconn	   *connection = ctl_superuser_connect(setup->local);

	if (!ctl_sql_is(ctl_sql(connection, CTL_SQL(has_recent_extension), NULL), "is_there"))
	{
		ctl_recovery_refuse_other_data(setup);
		ctl_fail(psprintf("database \"postgres\" lacks version %s of extension pg_leader", PG_LEADER_VERSION), NULL,
				 ctl_hint(HINT_RESTORE_OR_UPDATE_EXTENSION));
	}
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
 * from it, as --force asks.  If it has to replay the archive for that, sets *is_behind, and plans nothing.
 */
static bool
plan_node(CtlSetup *setup, PGconn **connection, bool *is_behind)
{
	const CtlEditor *editor = ctl_local_editor(setup->local);
	const PGresult *self;
	const char *address;
	int			port;
	bool		creates;

	if (!ctl_editor_get_boolean(editor, "pg_leader.failover", false) || !setup->file->secret)
		ctl_fail("this server is a witness, or runs pg_leader in another way",
				 "The command needs a node with data, pg_leader.failover and pg_leader.secret_file.", NULL);
	ctl_own_settings_start_member(setup->local, setup->ctl->dry_run);
	check_extension(setup);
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
		if ((*is_behind = ctl_recover_is_behind_archive(setup, *connection)))
			return true;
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
		ctl_creation_prepare_for_joins(setup, *connection, false);
	return creates;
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
	bool		is_behind = false;
	bool		is_forced;
	CtlFormerServers servers = {0};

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
		of_standby = ctl_recover_choose_replay(setup, stage);
	if (of_standby != STANDBY_NOT_RECOVERED ||
		(!new_data && (stage == RECOVERY_REPLAYING || stage == RECOVERY_REPLAYED)))
	{
		ctl_setup_check_cluster_name(setup, NULL);
		ctl_recover_by_replay(setup, of_standby, has_new_password);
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
	if (is_set_up && setup->options->force && ctl_recover_is_database_node(local))
	{
		ctl_postmaster_start_member(local, ctl->dry_run);
		ctl_recovery_await(local);
	}
	if (is_set_up && setup->options->force && ctl_force_restored(setup))
		return CTL_YES;
	if (is_set_up && setup->options->force && ctl_recover_is_standby_without_extension(setup))
	{
		ctl_recover_by_replay(setup, STANDBY_TO_END, has_new_password);
		return CTL_YES;
	}
	is_forced = setup->options->force && !(is_plain && is_new_to_clusters(local));
	if (is_set_up)
		creates = plan_node(setup, &connection, &is_behind);
	else
		connection = plan_server(setup, new_data, is_configured, is_plain, &servers);
	if (is_behind)
	{
		PQfinish(connection);
		ctl_recover_by_replay(setup, STANDBY_TO_END, has_new_password);
		return CTL_YES;
	}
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
		if (is_plain && !connection)
			connection = ctl_plain_server_start(setup);
		if (is_plain)
			ctl_plain_server_create_extension(setup, connection);
		PQfinish(connection);
		ctl_creation_make_node(setup, new_data, is_configured);
		connection = ctl_setup_await_node(setup);
		creates = PQntuples(ctl_sql(connection, CTL_SQL(any_member), NULL)) == 0 ||
			(setup->options->force && !(is_resumed && ctl_sql_is(ctl_sql(connection, CTL_SQL(own_standing),
																		 NULL), "is_alone")));

		/* The start may have replayed much WAL. */
		if (creates && setup->options->force)
			(void) ctl_former_servers_check(setup, &servers);
	}
	if (creates)
		ctl_creation_create_cluster(setup, connection, is_forced);
	ctl_steps_keep();
	ctl_creation_end(local);
	if (creates || PQntuples(ctl_sql(connection, CTL_SQL(any_member), NULL)) == 1)
		connection = ctl_setup_await(setup, false, "accept writes", ctl_setup_is_primary, NULL);
	if (is_set_up && setup->options->force)
		forget_former_servers(setup);
	ctl_creation_finish(setup, connection, has_new_password, setup->is_update);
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
