/*-------------------------------------------------------------------------
 *
 * recover_command.c
 *		"pg_leaderctl recover": makes a new cluster from the data of this host.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/init/commands.h"
#include "bin/init/creation.h"
#include "bin/init/force.h"
#include "bin/init/init.h"
#include "bin/init/plain_server.h"
#include "bin/init/publish.h"
#include "bin/init/recover.h"
#include "bin/init/recovery.h"
#include "bin/init/sync_commits.h"
#include "bin/lib/presence.h"
#include "bin/node/host_facts.h"
#include "bin/node/udp_check.h"
#include "bin/output/result.h"
#include "bin/server/changes.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "common/shared_config.h"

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
	return init->step != DO_RESUME || !ctl_sql_is(ctl_sql(init->connection, CTL_SQL(own_standing), NULL), "is_alone");
}

/* Makes a new cluster from a server that is not set up as a node, and whose data needs no replay. */
static void
force_server(Init *init)
{
	CtlSetup   *setup = init->setup;
	CtlLocal   *local = setup->local;
	bool		is_forced = !is_new_to_clusters(init);
	bool		is_node = ctl_publish_is_obeyed(local);
	CtlFormerServers servers = {0};
	const char *shared;
	CtlEditor  *editor;
	bool		is_copy;
	bool		creates;

	/*
	 * Look for a cluster that still runs, so that nobody is asked to stop the
	 * other nodes for a force that is refused anyway.  The remains of a
	 * cluster may well send to data that has been its node's.
	 */
	ctl_setup_check_cluster_name(setup, NULL);
	ctl_init_choose_addresses(init);
	if (init->stage == HOST_FORMER)
		ctl_force_check_alone(setup);
	if (!init->is_configured && !ctl_file_exists(ctl_local_data_file(local, TIMELINE_FILE)))
		ctl_udp_check_unaddressed(setup, init->udp_socket, &init->listening);
	ctl_force_confirm(setup);
	if (init->step == DO_CONVERT)
		init->connection = ctl_plain_server_check(setup);
	is_copy = ctl_force_is_copy(setup, init->connection);
	if (is_copy)
		servers = ctl_former_servers_find(setup);

	/*
	 * Plan the files, and verify them.  The server's own values may name
	 * another archive than its original's, so they override the shared ones.
	 */
	editor = ctl_init_edit(init);
	shared = ctl_force_shared_settings(local);
	if (shared)
	{
		ctl_plan_write(ctl_local_data_file(local, SHARED_CONFIG_FILE), shared);
		ctl_editor_share(editor, shared);
	}
	ctl_setup_configure(setup, editor);
	ctl_creation_plan_files(setup, editor, init->is_resumed);
	(void) ctl_former_servers_check(setup, &servers);
	ctl_init_verify(init, NULL);
	if (init->udp_socket >= 0)
		close(init->udp_socket);
	ctl_result_mark_changed();
	if (setup->ctl->dry_run)
	{
		ctl_init_report_dry_run("restart the server as the first node of a cluster");
		return;
	}

	/* A copy has to be marked before its server is started. */
	ctl_changes_begin(local, setup->ctl->command);
	if (is_copy)
		ctl_publish_withhold(setup, &servers, is_node);
	if (init->step == DO_CONVERT)
	{
		PGconn	   *plain = init->connection ? init->connection : ctl_plain_server_start(setup, true);

		ctl_plain_server_create_extension(setup, plain, true);
		PQfinish(plain);
	}

	/* Restart it as a node.  That may replay much WAL, so look once more. */
	ctl_creation_make_node(setup, NULL, init->is_configured);
	init->connection = ctl_setup_await_node(setup);
	creates = needs_cluster(init);
	if (creates)
	{
		(void) ctl_former_servers_check(setup, &servers);
		ctl_creation_create_cluster(setup, init->connection, is_forced);
	}
	ctl_init_await_cluster(init, creates);
	ctl_sync_commits_forget(setup);
	ctl_creation_finish(setup, init->connection, init->has_new_password, false);
	if (is_copy)
		ctl_publish_name_former_servers(setup, &servers);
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
		ctl_postmaster_start_member(setup->local, setup->ctl->dry_run);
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
	self = ctl_init_examine_node(init);
	if (ctl_sql_is(self, "is_alone"))
	{
		ctl_init_change_node(init, self, false);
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
	ctl_init_change_node(init, self, true);
}

CtlExit
ctl_commands_recover(Ctl *ctl)
{
	static CtlLocalOptions options;
	StandbyRecovery of_standby = STANDBY_NOT_RECOVERED;
	CtlRecoveryStage recovery;
	CtlSetup   *setup;
	Init		init;
	bool		is_set_up;

	/* The data may be a copy, and name the directory of its original. */
	options = *ctl->local;
	options.is_new_node_directory = true;
	ctl->local = &options;
	setup = ctl_setup_begin(ctl);
	setup->has_foreign_shared = true;
	init = ctl_init_begin(setup, ctl_host_rules_recovery);

	/* A backup may demand less TLS than the cluster of this host has done. */
	ctl_setup_choose_tls(setup, setup->file->tls);
	ctl_setup_check_service(setup);

	/*
	 * Data that has to replay its WAL first takes its own course, in any
	 * stage.  A node's settings without the cluster's secret are what a
	 * restored backup has, so such a server is set up anew.
	 */
	is_set_up = init.step == DO_FORCE && setup->file->secret;
	recovery = ctl_host_facts_recovery(setup->local);
	if (recovery != RECOVERY_REPLAYED)
		of_standby = ctl_recover_choose_replay(setup, recovery, is_set_up);
	if (of_standby != STANDBY_NOT_RECOVERED || recovery == RECOVERY_REPLAYING || recovery == RECOVERY_REPLAYED)
	{
		ctl_setup_check_cluster_name(setup, NULL);
		ctl_recover_by_replay(setup, of_standby, init.has_new_password);
	}
	else if (is_set_up)
		force_node(&init);
	else
		force_server(&init);

	if (!ctl->dry_run)
		ctl_publish_advise(setup->local);
	return CTL_YES;
}
