/*-------------------------------------------------------------------------
 *
 * creation.c
 *		Makes a server a node, and creates its cluster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/creation.h"
#include "bin/init/sync_commits.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/hex.h"
#include "bin/lib/steps.h"
#include "bin/node/name.h"
#include "bin/node/new_data.h"
#include "bin/node/patroni.h"
#include "bin/node/secret_move.h"
#include "bin/node/setup.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/access.h"
#include "bin/server/plan.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"

#define CREATING_MESSAGE	"creating the cluster, with node %d at %s"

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

void
ctl_creation_plan_files(CtlSetup *setup, CtlEditor *editor, bool keeps_secret)
{
	choose_secrets(setup, editor, keeps_secret);
	ctl_plan_write(ctl_local_node_file(setup->local, CREATING_FILE), ctl_address_join(setup->host, setup->udp_port));
	ctl_setup_plan_secrets(setup);
	ctl_editor_save(editor);
}

void
ctl_creation_make_node(const CtlSetup *setup, CtlNewData *new_data, bool keeps_state)
{
	static const char *const statements[] = {"CREATE EXTENSION pg_leader", NULL};
	CtlLocal   *local = setup->local;

	Assert(local->is_locked && !setup->ctl->dry_run);
	ctl_postmaster_restore_on_failure(local);
	if (!keeps_state)
		ctl_setup_forget_cluster(setup);
	ctl_plan_apply(local->node_directory);
	if (new_data)
		ctl_new_data_initdb(new_data, statements);
	ctl_steps_set_unfinished(psprintf("The server may be down, or refuse writes, until \"pg_leaderctl %s\" has been "
									  "run again.\n", setup->ctl->command));
	ctl_setup_restart(setup);
}

void
ctl_creation_create_cluster(const CtlSetup *setup, PGconn *connection, bool force)
{
	const char *address = ctl_address_join(setup->host, setup->udp_port);
	const PGresult *created;

	ctl_say(CREATING_MESSAGE, setup->node_id, address);
	created = ctl_sql_try(connection, CTL_SQL(create_cluster), address, force ? "t" : "f", NULL);
	if (!created && PQstatus(connection) == CONNECTION_OK)
		pg_fatal("could not create the cluster: %s", ctl_answer_error(connection));
	PQfinish(connection);
}

void
ctl_creation_create_cluster_early(void *argument)
{
	static bool is_created = false;
	const CtlSetup *setup = argument;
	const char *address = ctl_address_join(setup->host, setup->udp_port);
	PGconn	   *connection;
	char	   *error;

	if (is_created || !ctl_postmaster_is_running(setup->local) || ctl_postmaster_is_starting(setup->local))
		return;
	connection = ctl_superuser_try_connect(setup->local, "postgres", &error);
	if (!connection)
		return;
	is_created = ctl_sql_try(connection, CTL_SQL(create_cluster), address, "f", NULL) != NULL;
	if (is_created)
		ctl_say(CREATING_MESSAGE, setup->node_id, address);
	PQfinish(connection);
}

void
ctl_creation_end(const CtlLocal *local)
{
	ctl_file_remove(ctl_local_node_file(local, CREATING_FILE));
	ctl_file_remove(ctl_local_data_file(local, RECOVERY_FILE));
}

void
ctl_creation_prepare_for_joins(const CtlSetup *setup, PGconn *connection, bool has_new_password)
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

void
ctl_creation_finish(const CtlSetup *setup, PGconn *connection, bool has_new_password, bool keeps_name)
{
	const CtlLocal *local = setup->local;
	const char *unused = ctl_local_node_file(local, UNUSED_SLOTS_FILE);
	const PGresult *status = ctl_sql(connection, CTL_SQL(is_primary), NULL);

	ctl_sync_commits_resume(setup, connection);
	if (ctl_sql_is(status, "is_primary"))
		ctl_creation_prepare_for_joins(setup, connection, has_new_password);
	ctl_patroni_drop_slots(connection, ctl_file_read(unused, NULL));
	ctl_file_remove(unused);
	ctl_setup_end(setup, connection);

	/* A server that nobody can reach may yet be thrown away. */
	if (local->is_private)
		return;
	if (setup->admission)
		ctl_say("%s", setup->admission);
	ctl_name_store(setup, connection, NULL, !keeps_name);
	ctl_sync_commits_finish(setup, connection);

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
	if (setup->options->nodes)
		return;
	ctl_say("\nTo add a node, copy this secret file to its host, and run \"pg_leaderctl setup --secret-file=FILE "
			"--address=HOST\" there:\n    %s", ctl_local_node_file(local, NODE_JOIN_FILE));
}
