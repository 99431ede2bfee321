/*-------------------------------------------------------------------------
 *
 * init.c
 *		Makes a server the first node of a cluster, or updates a node.
 *
 * commands.h describes the steps.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/init/commands.h"
#include "bin/init/creation.h"
#include "bin/init/init.h"
#include "bin/init/plain_server.h"
#include "bin/init/recovery.h"
#include "bin/init/sync_commits.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/node/host_facts.h"
#include "bin/node/http_address.h"
#include "bin/node/lost_extension.h"
#include "bin/node/name.h"
#include "bin/node/own_settings.h"
#include "bin/node/patroni.h"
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

Init
ctl_init_begin(CtlSetup *setup, HostStep (*rule) (HostStage))
{
	CtlLocal   *local = setup->local;
	Init		init = {.setup = setup,.udp_socket = -1};

	ctl_changes_refuse_upgrade(local);
	init.host = ctl_host_facts_read(local, HOST_LOOK_AT_FILES);
	init.is_configured = init.host.has_database && init.host.is_configured;
	init.stage = ctl_host_rules_stage(&init.host);
	init.step = rule(init.stage);
	if (init.step == REFUSE_FILES)
		pg_fatal("directory \"%s\" is neither empty nor a data directory", local->data_directory);
	if (init.step == REFUSE_NO_DATA)
		ctl_fail(psprintf("there is no database to recover in \"%s\"", local->data_directory), NULL,
				 ctl_hint(HINT_MOUNT_OR_RESTORE));
	if (init.step == REFUSE_CLONE)
		ctl_fail("this server is an unfinished clone", NULL, ctl_hint(HINT_FINISH_SETUP));
	ctl_installation_find(local, local->version);

	setup->node_id = init.is_configured ? ctl_identity_node_id(local) : setup->listed_id;
	if (!setup->file)
		setup->file = ctl_node_secrets_read(local);
	init.has_new_password = !setup->file->password;
	if (setup->options->networks.head)
		setup->file->networks = setup->options->networks;
	ctl_result_set_node_id("node_id", setup->node_id);
	ctl_result_set_text("join_file", ctl_local_node_file(local, NODE_JOIN_FILE));
	return init;
}

void
ctl_init_report_dry_run(const char *action)
{
	ctl_say("nothing was changed%s; without --dry-run, the command would %s",
			ctl_result_has_changed() ? "" : ", and nothing needs to be", action);
}

void
ctl_init_await_cluster(Init *init, bool is_new)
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

void
ctl_init_choose_addresses(Init *init)
{
	CtlSetup   *setup = init->setup;
	const char *former_address = init->is_configured ?
	ctl_file_read(ctl_local_node_file(setup->local, CREATING_FILE), NULL) : NULL;

	init->is_resumed = former_address != NULL;
	ctl_setup_choose_address(setup, former_address ? former_address : ctl_address_of_host());
	if (!init->is_configured || !ctl_postmaster_is_running(setup->local))
		init->udp_socket = ctl_address_bind(setup->host, setup->udp_port, true);
	init->listening = ctl_udp_check_begin_listening();
	ctl_http_choose_address(setup, NULL);
}

CtlEditor *
ctl_init_edit(const Init *init)
{
	const CtlLocal *local = init->setup->local;
	CtlEditor  *editor = ctl_local_editor(local);

	if (init->connection)
		ctl_setup_keep_command_line(local, editor, init->connection);
	ctl_patroni_configure(local, editor);
	return editor;
}

void
ctl_init_verify(const Init *init, const char *control)
{
	if (init->connection)
		ctl_plain_server_examine(init->setup, init->connection);
	ctl_patroni_start_at_boot(init->setup->local);
	ctl_setup_verify(init->setup, control);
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

/* Fails unless a user's database is a primary that belongs to no cluster. */
static void
check_database(const CtlLocal *local)
{
	if (ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)))
		ctl_fail("this data has been part of a cluster", NULL, ctl_hint(HINT_JOIN_OR_RECOVER));
	if (ctl_local_is_standby(local))
		ctl_fail("this server is a standby", NULL, ctl_hint(HINT_SET_UP_WITH_PRIMARY));
}

/* A private server has had no clients, whose commits could have waited, and its caller has asked all other nodes. */
static void
create_cluster(Init *init)
{
	CtlSetup   *setup = init->setup;
	CtlLocal   *local = setup->local;
	CtlNewData	empty = {.local = local,.is_for_users = true};
	CtlNewData *new_data = init->step == DO_INITDB ? &empty : NULL;
	const char *control;
	CtlEditor  *editor;
	bool		creates;

	/* Check the host and its data. */
	ctl_setup_check_cluster_name(setup, NULL);
	ctl_init_choose_addresses(init);
	if (init->step == REFUSE_MEMBER)
		refuse_member(init);
	if (init->step == DO_CONVERT)
	{
		check_database(local);
		init->connection = ctl_plain_server_check(setup);
		if (!local->is_private)
			ctl_sync_commits_plan(setup, init->connection);
	}

	/* Plan the files, and verify them. */
	control = new_data ? ctl_new_data_plan_initdb(new_data) : NULL;
	editor = ctl_init_edit(init);
	ctl_setup_configure(setup, editor);
	ctl_editor_mark_inherited(editor, &setup->options->settings);
	ctl_creation_plan_files(setup, editor, init->is_resumed || setup->options->nodes);
	ctl_init_verify(init, control);

	/* A member's host that was rebuilt has no file that would show it. */
	if (!init->is_configured && !local->is_private)
		ctl_udp_check_unaddressed(setup, init->udp_socket, &init->listening);
	if (init->udp_socket >= 0)
		close(init->udp_socket);
	ctl_result_mark_changed();
	if (setup->ctl->dry_run)
	{
		ctl_init_report_dry_run(!new_data ? "restart the server as the first node of a cluster" :
								psprintf("create a database in \"%s\", as the first node of a cluster",
										 local->data_directory));
		return;
	}

	/* Create the extension while the server still accepts writes. */
	ctl_changes_begin(local, setup->ctl->command);
	if (init->step == DO_CONVERT)
	{
		PGconn	   *plain = init->connection ? init->connection : ctl_plain_server_start(setup, false);

		if (!init->connection && !local->is_private)
			ctl_sync_commits_check(setup, plain);
		ctl_plain_server_create_extension(setup, plain, false);
		PQfinish(plain);
	}

	/* Restart it as a node.  An interrupted run may have made its cluster. */
	ctl_creation_make_node(setup, new_data, init->is_configured);
	init->connection = ctl_setup_await_node(setup);
	creates = PQntuples(ctl_sql(init->connection, CTL_SQL(any_member), NULL)) == 0;
	if (creates)
		ctl_creation_create_cluster(setup, init->connection, false);
	ctl_init_await_cluster(init, creates);
	ctl_creation_finish(setup, init->connection, init->has_new_password, false);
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

const PGresult *
ctl_init_examine_node(Init *init)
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

void
ctl_init_change_node(Init *init, const PGresult *self, bool creates)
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
	ctl_name_check(setup, init->connection, init->step != DO_FORCE);
	if (creates)
		ctl_result_mark_changed();
	if (setup->ctl->dry_run)
	{
		ctl_init_report_dry_run(creates ? "make a new cluster from this node" : "only renew the join file, and reload");
		return;
	}

	ctl_changes_begin(setup->local, setup->ctl->command);
	ctl_setup_apply_update(setup);

	/*
	 * Verify that a session still starts after the reload.  If a new setting
	 * prevented that, it must be undone now, as another run could not connect
	 * to correct it.
	 */
	PQfinish(ctl_superuser_connect(setup->local));
	if (creates)
		ctl_creation_create_cluster(setup, init->connection, true);
	ctl_init_await_cluster(init, creates);
	if (init->step == DO_FORCE)
	{
		forget_former_servers(setup);
		ctl_sync_commits_forget(setup);
	}
	ctl_creation_finish(setup, init->connection, init->has_new_password, true);
}

static void
update_node(Init *init)
{
	CtlSetup   *setup = init->setup;

	ctl_setup_check_cluster_name(setup, setup->file->cluster_name);
	if (!setup->file->secret || ctl_lost_extension_restore(setup))
		ctl_init_change_node(init, ctl_init_examine_node(init), false);
}

/* ----------
 * Either of them
 * ----------
 */

void
ctl_commands_init_with(CtlSetup *setup)
{
	Init		init = ctl_init_begin(setup, ctl_host_rules_creation);

	ctl_recovery_refuse(setup->local);
	ctl_setup_choose_tls(setup, NULL);
	ctl_setup_check_service(setup);
	if (init.step == DO_UPDATE)
		update_node(&init);
	else
		create_cluster(&init);
}

void
ctl_commands_init_privately(const Ctl *ctl, const CtlJoinFile *secrets)
{
	CtlSetup   *setup = ctl_setup_begin(ctl);
	CtlJoinFile file = *secrets;

	setup->local->is_private = true;
	setup->has_transient_host = true;
	setup->file = &file;
	ctl_commands_init_with(setup);
}
