/*-------------------------------------------------------------------------
 *
 * plain_server.c
 *		Examines a server that has a user's data and does not run pg_leader, and gives it the extension.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/plain_server.h"
#include "bin/lib/steps.h"
#include "bin/node/patroni.h"
#include "bin/node/setup.h"
#include "bin/output/say.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/start_options.h"
#include "bin/server/superuser.h"

/* Plans to drop the replication slots that Patroni has left unused. */
static void
plan_slots(const CtlSetup *setup, PGconn *connection)
{
	const char *unused = ctl_patroni_find_slots(setup->local, connection);

	if (unused)
		ctl_plan_write(ctl_local_node_file(setup->local, UNUSED_SLOTS_FILE), unused);
}

void
ctl_plain_server_examine(const CtlSetup *setup, PGconn *connection)
{
	ctl_start_options_check_config_file(setup->local,
										ctl_sql_text(ctl_sql(connection, CTL_SQL(config_file), NULL), "config_file"));
	ctl_patroni_check_gone(setup->local, connection);
	plan_slots(setup, connection);
	if (setup->other_count == 0 && PQntuples(ctl_sql(connection, CTL_SQL(synchronous_standbys), NULL)) > 0)
		pg_log_warning("commits do not wait for the standbys of this server until they have joined");
	if (PQntuples(ctl_sql(connection, CTL_SQL(replaying_standbys), NULL)) > 0)
		ctl_say("until it has joined, a standby with a lower max_worker_processes pauses its replay");
}

PGconn *
ctl_plain_server_check(const CtlSetup *setup)
{
	const CtlLocal *local = setup->local;

	ctl_patroni_check_gone(local, NULL);
	if (ctl_postmaster_is_running(local))
		return ctl_superuser_connect(local);
	if (setup->ctl->dry_run)
		ctl_say("the server does not run, so the login of its superuser is not checked");
	return NULL;
}

PGconn *
ctl_plain_server_start(const CtlSetup *setup, bool may_be_copy)
{
	CtlLocal   *local = setup->local;
	const char *sockets = ctl_editor_get(ctl_local_editor(local), "unix_socket_directories", DEFAULT_PGSOCKET_DIR);
	CtlLocal	started;
	PGconn	   *connection;

	if (!local->cluster)
	{
		simple_string_list_append(&local->start_options, psprintf("--port=%d", setup->pg_port));
		simple_string_list_append(&local->start_options, psprintf("--unix_socket_directories=%s", sockets));
	}
	local->former_options = local->start_options;
	ctl_postmaster_restore_on_failure(local);

	/*
	 * A copy still has the settings of its original, and must use neither its
	 * archive nor its subscriptions.  A systemd unit takes no options.
	 */
	started = *local;
	if (may_be_copy)
	{
		simple_string_list_append(&started.start_options, "--max_logical_replication_workers=0");
		started.is_private = true;
		started.unit = NULL;
	}
	ctl_postmaster_start(&started);
	connection = ctl_superuser_connect(local);
	ctl_plain_server_examine(setup, connection);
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

void
ctl_plain_server_create_extension(const CtlSetup *setup, PGconn *connection, bool keeps_shared)
{
	if (ctl_sql_is(ctl_sql(connection, CTL_SQL(is_standby), NULL), "is_standby"))
		return;
	ctl_sql(connection, CTL_SQL(commit_locally), NULL);
	if (PQntuples(ctl_sql(connection, CTL_SQL(has_extension), NULL)) > 0)
	{
		ctl_sql(connection, CTL_SQL(update_extension), NULL);

		/*
		 * Drop the settings that an earlier cluster has stored in this
		 * database for all its nodes.  "pg_leaderctl leave" has copied them
		 * into the configuration files, which may have been edited since.
		 */
		ctl_sql(connection, CTL_SQL(hide_notices), NULL);
		if (!keeps_shared)
			ctl_sql(connection, CTL_SQL(drop_shared_config), NULL);
	}
	else
	{
		ctl_sql(connection, CTL_SQL(create_schema), NULL);
		ctl_sql(connection, CTL_SQL(create_extension), NULL);
		ctl_steps_on_failure(drop_extension, setup->local);
	}
}
