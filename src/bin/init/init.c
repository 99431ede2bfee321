/*-------------------------------------------------------------------------
 *
 * init.c
 *		"pg_leaderctl setup" and "recover": make a server the first node of a cluster.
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
#include "bin/init/publish.h"
#include "bin/init/recover.h"
#include "bin/init/recovery.h"
#include "bin/init/sync_commits.h"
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

typedef struct Init
{
	CtlSetup   *setup;
	HostFacts	host;			/* before the first change */
	HostStage	stage;
	HostStep	step;
	bool		is_configured;	/* there is a database, with a node's settings */
	bool		has_new_password;
	bool		is_copy;		/* the data may be another server's */
	PGconn	   *connection;		/* a superuser's, to the local server; or NULL */
} Init;

static void
report_dry_run(const char *action)
{
	ctl_say("nothing was changed%s; without --dry-run, the command would %s",
			ctl_result_has_changed() ? "" : ", and nothing needs to be", action);
}

/* Passes the point of no return, and waits until a node that has to be the primary is. */
static void
await_cluster(Init *init, bool is_new)
{
	ctl_steps_keep();
	ctl_creation_end(init->setup->local);
	if (is_new || PQntuples(ctl_sql(init->connection, CTL_SQL(any_member), NULL)) == 1)
		init->connection = ctl_setup_await(init->setup, false, "accept writes", ctl_setup_is_primary, NULL);
}

/* ----------
 * A server that is no node yet
 * ----------
 */

/*
 * Returns whether to listen for a cluster that sends to this host, which has no file that shows it to be a member if it
 * was rebuilt.  A force has its own checks for data that has been a node's, which the remains of its cluster may well
 * address.  "run" has asked all nodes.
 */
static bool
must_listen(const Init *init)
{
	const CtlSetup *setup = init->setup;

	if (init->is_configured || setup->command == COMMAND_RUN)
		return false;
	return !setup->options->force || !ctl_file_exists(ctl_local_data_file(setup->local, TIMELINE_FILE));
}

static void
refuse_member(const Init *init)
{
	const CtlLocal *local = init->setup->local;
	bool		has_data = init->stage == HOST_FORMER;

	ctl_fail("this host has been part of a cluster",
			 psprintf("%s \"%s\" belongs to a member, but \"%s\" %s.",
					  init->host.is_configured ? "The configuration in" : "Node directory",
					  init->host.is_configured ? local->config_directory : local->node_directory,
					  local->data_directory, has_data ? "is not set up as one" : "holds no database"),
			 ctl_hint(has_data ? HINT_JOIN_OR_RECOVER : HINT_MOUNT_JOIN_OR_START_OVER));
}

/*
 * Plans and verifies all changes, and connects to a user's server if it is running.  "new_data" is NULL if there is a
 * database.  For a copy, it sets *servers.
 */
static void
plan_server(Init *init, const CtlNewData *new_data, CtlFormerServers *servers)
{
	CtlSetup   *setup = init->setup;
	const CtlLocal *local = setup->local;
	const char *former_address = init->is_configured ?
	ctl_file_read(ctl_local_node_file(local, CREATING_FILE), NULL) : NULL;
	bool		is_force = setup->options->force;
	bool		listens = must_listen(init);
	const char *control;
	const char *shared;
	CtlEditor  *editor;
	int			udp_socket = -1;
	CtlWait		listening;

	ctl_setup_choose_address(setup, former_address ? former_address : ctl_address_of_host());
	if (!init->is_configured || !ctl_postmaster_is_running(local))
		udp_socket = ctl_address_bind(setup->host, setup->udp_port, true);
	listening = ctl_udp_check_begin_listening();
	ctl_http_choose_address(setup, NULL);
	if (init->step == REFUSE_MEMBER)
		refuse_member(init);
	if (init->stage == HOST_FORMER)
		ctl_force_check_alone(setup);

	/*
	 * Nobody is to be asked to stop the other nodes for a force that is
	 * refused anyway.
	 */
	if (listens && is_force)
		ctl_udp_check_unaddressed(setup, udp_socket, &listening);
	if (is_force)
		ctl_force_confirm(setup);
	if (init->step == DO_CONVERT)
	{
		init->connection = ctl_plain_server_check(setup);
		ctl_sync_commits_plan(setup, init->connection);
	}
	init->is_copy = is_force && ctl_force_is_copy(setup, init->connection);
	if (init->is_copy)
		*servers = ctl_former_servers_find(setup);

	control = new_data ? ctl_new_data_plan_initdb(new_data) : NULL;
	editor = ctl_local_editor(local);
	if (init->connection)
		ctl_setup_keep_command_line(local, editor, init->connection);
	ctl_patroni_configure(local, editor);
	shared = is_force ? ctl_force_shared_settings(local) : NULL;
	if (shared)
	{
		ctl_plan_write(ctl_local_data_file(local, SHARED_CONFIG_FILE), shared);
		ctl_editor_share(editor, shared);
	}
	ctl_creation_plan_files(setup, editor, former_address != NULL || ctl_setup_has_list(setup));
	if (is_force)
		(void) ctl_former_servers_check(setup, servers);
	if (init->connection)
		ctl_plain_server_examine(setup, init->connection);
	ctl_patroni_start_at_boot(local);
	ctl_setup_verify(setup, control);
	if (listens && !is_force)
		ctl_udp_check_unaddressed(setup, udp_socket, &listening);
	if (udp_socket >= 0)
		close(udp_socket);
}

/*
 * Has neither this host nor its plain primary been part of a cluster?  It has then promised no vote, and need not wait
 * for that as a forced node does.
 */
static bool
is_new_to_clusters(const Init *init)
{
	const CtlLocal *local = init->setup->local;

	return init->stage == HOST_PLAIN && !ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)) &&
		!init->host.is_standby;
}

/* Returns whether the node that has just started needs a new cluster.  An interrupted run may have made that. */
static bool
needs_cluster(const Init *init)
{
	if (PQntuples(ctl_sql(init->connection, CTL_SQL(any_member), NULL)) == 0)
		return true;
	if (!init->setup->options->force)
		return false;
	return init->step != DO_RESUME || !ctl_sql_is(ctl_sql(init->connection, CTL_SQL(own_standing), NULL), "is_alone");
}

static void
make_first_node(Init *init)
{
	CtlSetup   *setup = init->setup;
	CtlLocal   *local = setup->local;
	CtlNewData	empty = {.local = local,.is_for_users = true};
	CtlNewData *new_data = init->step == DO_INITDB ? &empty : NULL;
	bool		is_forced = setup->options->force && !is_new_to_clusters(init);
	bool		is_node = ctl_publish_is_obeyed(local);
	CtlFormerServers servers = {0};
	bool		creates;

	ctl_setup_check_cluster_name(setup, NULL);
	plan_server(init, new_data, &servers);
	ctl_result_mark_changed();
	if (setup->ctl->dry_run)
	{
		report_dry_run(!new_data ? "restart the server as the first node of a cluster" :
					   psprintf("create a database in \"%s\", as the first node of a cluster", local->data_directory));
		return;
	}

	Assert(init->step != REFUSE_MEMBER);
	ctl_changes_begin(local, ctl_setup_command(setup, "init"));
	if (init->is_copy)
		ctl_publish_withhold(setup, &servers, is_node);
	if (init->step == DO_CONVERT)
	{
		PGconn	   *plain = init->connection ? init->connection : ctl_plain_server_start(setup);

		if (!init->connection)
			ctl_sync_commits_check(setup, plain);
		ctl_plain_server_create_extension(setup, plain);
		PQfinish(plain);
	}
	ctl_creation_make_node(setup, new_data, init->is_configured);
	init->connection = ctl_setup_await_node(setup);
	creates = needs_cluster(init);

	/* The start may have replayed much WAL. */
	if (creates && setup->options->force)
		(void) ctl_former_servers_check(setup, &servers);
	if (creates)
		ctl_creation_create_cluster(setup, init->connection, is_forced);
	await_cluster(init, creates);
	ctl_creation_finish(setup, init->connection, init->has_new_password, false);
	if (init->is_copy)
		ctl_publish_name_former_servers(setup, &servers);
}

/* ----------
 * A node that is set up already
 * ----------
 */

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
	connection = ctl_sql_connect(host, port, NULL, NODE_ROLE, setup->file->password, ctl_setup_tls(setup), &error);
	if (!connection)
		ctl_login_error_report(ctl_address_join(host, port), ctl_sql_login_failure(), error);
	PQfinish(connection);
}

/*
 * Starts the node if it is down, connects to it, and chooses its address.  Returns its row of the query
 * "own_standing".
 */
static const PGresult *
examine_node(Init *init)
{
	CtlSetup   *setup = init->setup;
	const CtlEditor *editor = ctl_local_editor(setup->local);
	const PGresult *self;
	const char *address;
	int			port;

	if (!ctl_editor_get_boolean(editor, "pg_leader.failover", false) || !setup->file->secret)
		ctl_fail("this server is a witness, or runs pg_leader in another way",
				 "The command needs a node with data, pg_leader.failover and pg_leader.secret_file.", NULL);
	ctl_own_settings_start_member(setup->local, setup->ctl->dry_run);
	check_extension(setup);
	init->connection = ctl_setup_await_node(setup);
	self = ctl_sql(init->connection, CTL_SQL(own_standing), NULL);
	address = ctl_sql_text(self, "address");
	if ((address[0] == '\0' || ctl_sql_is(self, "is_lost")) && init->step != DO_FORCE)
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
	return self;
}

/* Fails if the options do not fit a node that stays in its cluster. */
static void
check_update(const Init *init, const PGresult *self)
{
	const CtlSetup *setup = init->setup;
	const char *address = ctl_sql_text(self, "address");

	if (pg_strcasecmp(address, ctl_address_join(setup->host, setup->udp_port)) != 0)
		ctl_fail(psprintf("this node is set up with address %s", address), NULL, ctl_hint(HINT_ALTER_ADDRESS));
	if (!setup->file->password && !ctl_sql_is(self, "is_primary") && !ctl_sql_is(self, "is_alone"))
		ctl_fail("this node has no join file, and is not the primary", NULL, ctl_hint(HINT_RENEW_JOIN_FILE_FIRST));
	ctl_setup_check_networks(setup, init->connection);
}

/* Applies the options, and renews the secrets.  With "creates", then makes a new cluster from the node. */
static void
change_node(Init *init, const PGresult *self, bool creates)
{
	CtlSetup   *setup = init->setup;

	Assert(init->step == DO_FORCE || !creates);
	if (!creates)
		check_update(init, self);
	if (!setup->file->password)
		setup->file->password = ctl_hex_random();
	ctl_http_choose_address(setup, NULL);
	ctl_setup_update(setup);
	ctl_setup_verify(setup, NULL);
	check_login(setup, self);
	if (setup->ctl->dry_run && ctl_sql_is(self, "is_primary") && !ctl_result_has_changed())
		ctl_creation_prepare_for_joins(setup, init->connection, false);
	ctl_name_check(setup, init->connection);
	if (creates)
		ctl_result_mark_changed();
	if (setup->ctl->dry_run)
	{
		report_dry_run(creates ? "make a new cluster from this node" : "only renew the join file, and reload");
		return;
	}

	ctl_changes_begin(setup->local, ctl_setup_command(setup, "init"));
	ctl_setup_apply_update(setup);

	/*
	 * Verify that a session still starts after the reload.  If a new setting
	 * prevented that, it must be undone now, as another run could not connect
	 * to correct it.
	 */
	PQfinish(ctl_superuser_connect(setup->local));
	if (creates)
		ctl_creation_create_cluster(setup, init->connection, true);
	await_cluster(init, creates);
	if (init->step == DO_FORCE)
		forget_former_servers(setup);
	ctl_creation_finish(setup, init->connection, init->has_new_password, true);
}

static void
update_node(Init *init)
{
	CtlSetup   *setup = init->setup;
	bool		can_go_on = true;

	ctl_setup_check_cluster_name(setup, setup->file->cluster_name);
	if (setup->file->secret)
		can_go_on = ctl_lost_extension_restore(setup);
	if (can_go_on)
		change_node(init, examine_node(init), false);
}

/* Makes a new cluster from a node, or from the newest of several that were restored. */
static void
force_node(Init *init)
{
	CtlSetup   *setup = init->setup;
	const PGresult *self;
	bool		is_done;

	ctl_setup_check_cluster_name(setup, setup->file->cluster_name);
	if (init->host.has_failover)
	{
		ctl_own_settings_start_member(setup->local, setup->ctl->dry_run);
		ctl_recovery_await(setup->local);
	}
	is_done = ctl_force_restored(setup);
	if (is_done)
		return;
	if (init->host.has_failover && ctl_recover_is_standby_without_extension(setup))
	{
		ctl_recover_by_replay(setup, STANDBY_TO_END, init->has_new_password);
		return;
	}

	/*
	 * The only member needs no new cluster.  An interrupted run may have made
	 * it.
	 */
	self = examine_node(init);
	if (ctl_sql_is(self, "is_alone"))
	{
		change_node(init, self, false);
		return;
	}
	ctl_force_fail_if(ctl_force_check(setup, init->connection));
	if (ctl_recover_is_behind_archive(setup, init->connection))
	{
		PQfinish(init->connection);
		ctl_recover_by_replay(setup, STANDBY_TO_END, init->has_new_password);
		return;
	}
	ctl_force_confirm(setup);
	change_node(init, self, true);
}

/* ----------
 * The command
 * ----------
 */

/* Fails if the step refuses the data directory, or if that awaits a recovery which this command does not make. */
static void
check_data(const Init *init)
{
	const CtlLocal *local = init->setup->local;

	if (init->step == REFUSE_FILES)
		pg_fatal("directory \"%s\" is neither empty nor a data directory", local->data_directory);
	if (init->step == REFUSE_NO_DATA)
		ctl_fail(psprintf("there is no database to recover in \"%s\"", local->data_directory), NULL,
				 ctl_hint(HINT_MOUNT_OR_RESTORE));
	if (!init->setup->options->force)
		ctl_recovery_refuse(local);
	if (init->step == REFUSE_CLONE)
		ctl_fail("this server is an unfinished clone", NULL, ctl_hint(HINT_FINISH_SETUP));
}

/* Chooses the node's ID, its secrets and its options for TLS, as far as the host or the command has them. */
static void
choose_identity(Init *init, const CtlJoinFile *secrets)
{
	CtlSetup   *setup = init->setup;

	setup->node_id = init->is_configured ? ctl_identity_node_id(setup->local) : setup->listed_id;
	setup->file = ctl_node_secrets_read(setup->local);
	if (secrets)
		*setup->file = *secrets;
	init->has_new_password = !setup->file->password;
	if (setup->options->networks.head)
		setup->file->networks = setup->options->networks;

	/* A backup may demand less than the cluster of this host has done. */
	ctl_setup_choose_tls(setup, setup->options->force ? setup->file->tls : NULL);
	ctl_setup_check_service(setup);
	ctl_result_set_node_id("node_id", setup->node_id);
	ctl_result_set_text("join_file", ctl_local_node_file(setup->local, NODE_JOIN_FILE));
}

void
ctl_commands_init_with(CtlSetup *setup, const CtlJoinFile *secrets)
{
	CtlLocal   *local = setup->local;
	Init		init = {.setup = setup};
	StandbyRecovery of_standby = STANDBY_NOT_RECOVERED;
	CtlRecoveryStage recovery = ctl_host_facts_recovery(local);
	bool		is_in_recovery;

	ctl_changes_refuse_upgrade(local);
	init.host = ctl_host_facts_read(local, HOST_LOOK_AT_FILES);
	init.is_configured = init.host.has_database && init.host.is_configured;
	init.stage = ctl_host_rules_stage(&init.host);
	init.step = ctl_host_rules_step(setup->options->force ? setup->command : COMMAND_INIT, init.stage);
	check_data(&init);
	ctl_installation_find(local, local->version);
	choose_identity(&init, secrets);

	/*
	 * Data that has to replay its WAL first takes another course, in any
	 * stage.  A node's settings without the cluster's secret are what a
	 * restored backup has, so a force sets such a server up anew.
	 */
	is_in_recovery = init.host.has_database && (recovery == RECOVERY_REPLAYING || recovery == RECOVERY_REPLAYED);
	if (setup->options->force && init.host.has_database && recovery != RECOVERY_REPLAYED)
		of_standby = ctl_recover_choose_replay(setup, recovery);
	if (of_standby != STANDBY_NOT_RECOVERED || is_in_recovery)
	{
		ctl_setup_check_cluster_name(setup, NULL);
		ctl_recover_by_replay(setup, of_standby, init.has_new_password);
	}
	else if (init.step == DO_UPDATE)
		update_node(&init);
	else if (init.step == DO_FORCE && setup->file->secret)
		force_node(&init);
	else
		make_first_node(&init);
	if (setup->options->force && !setup->ctl->dry_run)
		ctl_publish_advise(local);
}

CtlExit
ctl_commands_recover(Ctl *ctl)
{
	static CtlLocalOptions options;

	options = *ctl->local;
	options.force = true;
	ctl->local = &options;
	ctl_commands_init_with(ctl_setup_begin(ctl, COMMAND_RECOVER), NULL);
	return CTL_YES;
}

void
ctl_commands_init_privately(const Ctl *ctl, const CtlJoinFile *secrets)
{
	CtlSetup   *setup = ctl_setup_begin(ctl, COMMAND_RUN);

	setup->local->is_private = true;
	ctl_commands_init_with(setup, secrets);
}
