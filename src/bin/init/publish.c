/*-------------------------------------------------------------------------
 *
 * publish.c
 *		"pg_leaderctl publish", and the steps by which "recover" leaves a cluster unpublished.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/commands.h"
#include "bin/init/publish.h"
#include "bin/init/recovery.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/node/restore_command.h"
#include "bin/node/unpublished.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/identity.h"
#include "bin/server/node_secrets.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"

bool
ctl_publish_is_obeyed(const CtlLocal *local)
{
	return ctl_identity_node_id(local) >= 0 &&
		ctl_editor_get_boolean(ctl_local_editor(local), "pg_leader.failover", false);
}

void
ctl_publish_withhold(const CtlSetup *setup, const CtlFormerServers *servers, bool is_obeyed)
{
	SimpleStringList others = ctl_former_servers_list(setup, servers);

	/* The data may be that of a cluster which is not published either. */
	(void) ctl_unpublished_read(setup->local, &others);
	ctl_unpublished_mark(setup->local, &others, servers->is_in_service, is_obeyed);
}

/* A node refuses to start with a recovery.signal, and "setup --replace-data" does away with that file. */
void
ctl_publish_name_former_servers(const CtlSetup *setup, const CtlFormerServers *servers)
{
	const char *names = NULL;

	for (const SimpleStringListCell *cell = ctl_former_servers_list(setup, servers).head; cell; cell = cell->next)
		names = names ? psprintf("%s, %s", names, cell->val) : cell->val;
	if (names)
		ctl_say("\nThese former servers do not know of the new cluster, and may make a second primary: %s\n"
				"Unless this is a drill, keep each from starting, by this command in its data directory:\n"
				"    touch %s", names, servers->are_nodes ? "recovery.signal" : "standby.signal");
}

void
ctl_publish_advise(const CtlLocal *local)
{
	bool		is_published = !ctl_unpublished_read(local, NULL);

	ctl_result_set_json("published", is_published ? "true" : "false");
	if (!is_published)
		ctl_say("\nThe cluster is not published, so it archives nothing, and runs neither its hook nor its "
				"subscriptions.\nCheck the data.  If this cluster is to replace the former one, then run:\n"
				"    pg_leaderctl publish");
}

/*
 * Fails if a server of the former cluster runs, unless it has become a node of this one.  If that cannot be found out,
 * exits with CTL_USAGE unless --yes or --dry-run was given.
 */
static void
check_former_servers(CtlSetup *setup, CtlFormerServers *servers, PGconn *connection)
{
	const char *names = NULL;
	FormerVerdict verdict;

	setup->file = ctl_node_secrets_read(setup->local);
	ctl_setup_choose_tls(setup, NULL);
	setup->host = ctl_sql_text(ctl_sql(connection, CTL_SQL(own_peer), NULL), "host");
	setup->pg_port = ctl_postmaster_port(setup->local);
	servers->reached = ctl_sql(connection, CTL_SQL(reached_nodes), NULL);
	verdict = ctl_former_servers_ask(setup, servers, &names);
	if (verdict > FORMER_SILENT)
		ctl_fail(psprintf("server %s of the former cluster is still running", names),
				 "Both clusters would use the same archive, hook and subscriptions.",
				 ctl_hint(HINT_STOP_BEFORE_PUBLISHING));
	if (setup->ctl->is_confirmed || (verdict != FORMER_SILENT && servers->of_data.head))
		return;
	pg_log_generic(setup->ctl->dry_run ? PG_LOG_WARNING : PG_LOG_ERROR, PG_LOG_PRIMARY,
				   "could not verify that the former cluster is stopped");
	pg_log_error_detail("%s", names ? psprintf("There is no answer from %s.", names) :
						"The data names none of its servers.");
	pg_log_error_hint("%s", ctl_hint(HINT_CONFIRM_SERVERS_DOWN));
	if (!setup->ctl->dry_run)
		exit(CTL_USAGE);
}

CtlExit
ctl_commands_publish(Ctl *ctl)
{
	CtlSetup   *setup = ctl_setup_begin(ctl);
	const CtlLocal *local = setup->local;
	CtlFormerServers servers = {.is_of_node = true};
	PGconn	   *connection;

	ctl_recovery_refuse(local);
	if (ctl_identity_node_id(local) < 0 || !ctl_postmaster_is_running(local))
		ctl_fail("no node is running on this host", NULL, ctl_hint(HINT_PUBLISH_ON_PRIMARY));
	if (!ctl_unpublished_read(local, &servers.of_data))
	{
		ctl_say("nothing was changed; this node is published");
		return CTL_YES;
	}
	connection = ctl_superuser_connect(local);
	if (!ctl_sql_is(ctl_sql(connection, CTL_SQL(is_primary), NULL), "is_primary"))
		ctl_fail("this node is not the primary", NULL, ctl_hint(HINT_PUBLISH_ON_PRIMARY));
	check_former_servers(setup, &servers, connection);
	PQfinish(connection);
	ctl_restore_command_check_unused(setup);
	ctl_result_mark_changed();
	if (ctl->dry_run)
	{
		ctl_say("nothing was changed; without --dry-run, the command would publish the cluster");
		return CTL_YES;
	}

	/* The servers do the rest, even if the command is killed. */
	ctl_file_rename(ctl_local_data_file(local, UNPUBLISHED_FILE), ctl_local_data_file(local, PUBLISHED_FILE));
	ctl_say("the cluster is published");
	return CTL_YES;
}
