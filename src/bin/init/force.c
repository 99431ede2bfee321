/*-------------------------------------------------------------------------
 *
 * force.c
 *		Checks whether "recover" is safe, and explains what it would do.  The server has the
 *		last word.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/init/force.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/presence.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"
#include "common/refusal.h"
#include "common/server_files.h"
#include "common/shared_config.h"

#define UNDEFINED_FUNCTION	"42883"

static const CtlForceRefusal *
refuse(const char *detail, const char *hint, const char *message)
{
	CtlForceRefusal *refusal = pg_malloc(sizeof(CtlForceRefusal));

	refusal->message = message;
	refusal->detail = detail;
	refusal->hint = hint;
	return refusal;
}

void
ctl_force_fail_if(const CtlForceRefusal *refusal)
{
	if (refusal)
		ctl_fail(refusal->message, refusal->detail, refusal->hint);
}

/*
 * Returns a reason to refuse "recover" if any server runs that "silent" or the node's files name, but that is not
 * in "reached"; otherwise NULL.  The server from which the new cluster is to be formed cannot check this itself: it
 * knows only the nodes that it reaches by UDP, and a closed UDP port hides them.
 */
static const CtlForceRefusal *
check_all_are_reached(const CtlSetup *setup, const SimpleStringList *silent, const PGresult *reached)
{
	CtlFormerServers servers = ctl_former_servers_find(setup);
	const char *name;

	/* A server that is no node has the cluster of its data checked later. */
	if (!reached)
		servers.of_data = (SimpleStringList)
	{
		0
	};
	servers.is_of_node = true;
	servers.reached = reached;
	ctl_former_servers_add(&servers.of_host, silent);
	ctl_former_servers_add(&servers.of_host, &setup->file->servers);
	if (ctl_former_servers_ask(setup, &servers, &name) <= FORMER_SILENT)
		return NULL;
	return refuse("It may belong to a cluster that has a leader, or have newer data.",
				  ctl_hint(HINT_REACH_OR_STOP_SERVER), psprintf("server %s runs, but this node cannot reach it", name));
}

/* The SQLSTATE with which an older library refuses a null address.  No refusal of a force has it. */
#define NULL_IS_REFUSED		"22023"

/*
 * Asks the server whether it would agree to form a new cluster, as for "recover", by calling
 * pg_leader_init() without an address, which changes nothing.  Returns NULL if it would, or else the reason
 * for its refusal.
 */
static const CtlForceRefusal *
ask_server(PGconn *connection)
{
	ctl_sql(connection, CTL_SQL(hide_notices), NULL);
	if (ctl_sql_try(connection, CTL_SQL(try_force), NULL))
	{
		ctl_sql(connection, CTL_SQL(show_notices), NULL);
		return NULL;
	}
	if (strcmp(ctl_sql_error_field(PG_DIAG_CONSTRAINT_NAME), REFUSAL_HAS_LEADER) == 0)
		return refuse(NULL, ctl_hint(HINT_NEEDS_NO_FORCE),
					  "the cluster has a leader");
	if (strcmp(ctl_sql_error_field(PG_DIAG_SQLSTATE), NULL_IS_REFUSED) == 0)
		return refuse(NULL, ctl_hint(HINT_RESTART_IT), "the server still runs an older version of pg_leader");
	return refuse(NULL, NULL, psprintf("the server refuses: %s", ctl_answer_error(connection)));
}

const CtlForceRefusal *
ctl_force_check(const CtlSetup *setup, PGconn *connection)
{
	const CtlForceRefusal *refusal = ask_server(connection);
	SimpleStringList servers = {0};
	PGresult   *own;
	PGresult   *peers;
	bool		takes_along;
	const char *forced;

	if (refusal)
		return refusal;
	takes_along = PQntuples(ctl_sql_try(connection, CTL_SQL(nodes_are_restored), NULL)) > 0;
	own = ctl_sql(connection, CTL_SQL(wal_position), NULL);
	forced = ctl_sql_integer(own, "node_id") == setup->node_id ? "this node" :
		psprintf("node %s", ctl_sql_text(own, "node_id"));
	if (ctl_sql_text(own, "lsn")[0] != '\0')
		ctl_say("the WAL of %s ends at %s on timeline %s", forced,
				ctl_sql_text(own, "lsn"), ctl_sql_text(own, "timeline"));
	peers = ctl_sql(connection, CTL_SQL(other_peers), NULL);

	/*
	 * Check again that the server does not lead.  Another command may have
	 * formed a new cluster from it meanwhile, after which all other nodes
	 * would appear to be silent.
	 */
	if (ctl_sql_is(ctl_sql(connection, CTL_SQL(is_leader), NULL), "is_leader"))
		return refuse(NULL, NULL, "the cluster has a leader");
	for (int row = 0; row < PQntuples(peers); row++)
	{
		bool		is_reached = PQgetvalue(peers, row, 2)[0] == 't';

		ctl_say("node %s at %s %s", PQgetvalue(peers, row, 0), PQgetvalue(peers, row, 1),
				!is_reached ? psprintf("is silent, and may have commits that %s lacks", forced) :
				takes_along ? "runs, has no newer data, and will follow" :
				"runs, has no newer data, and will have to join again");
		if (!is_reached)
			simple_string_list_append(&servers, ctl_address_join(PQgetvalue(peers, row, 1), setup->pg_port));
	}

	/*
	 * Count the server from which the new cluster is to be formed as reached
	 * too, since the list of servers in the join file may name it by another
	 * of its addresses.
	 */
	return check_all_are_reached(setup, &servers,
								 ctl_sql(connection, CTL_SQL(reached_nodes), NULL));
}

void
ctl_force_check_alone(const CtlSetup *setup)
{
	SimpleStringList servers = {0};

	ctl_force_fail_if(check_all_are_reached(setup, &servers, NULL));
}

/* A plain primary that runs is in service, but a stopped one may have been restored. */
bool
ctl_force_is_copy(const CtlSetup *setup, const PGconn *connection)
{
	return ctl_file_exists(ctl_local_data_file(setup->local, SERVER_LIST_FILE)) ||
		ctl_file_exists(ctl_local_data_file(setup->local, "backup_label")) || !connection;
}

const char *
ctl_force_shared_settings(const CtlLocal *local)
{
	char	   *error = NULL;
	bool		is_running = ctl_postmaster_is_running(local);
	PGconn	   *connection = is_running ? ctl_superuser_try_connect(local, "postgres", &error) : NULL;
	const PGresult *stored = connection ? ctl_sql_try(connection, CTL_SQL(shared_settings), NULL) : NULL;

	/* Without that function, the database has no shared configuration. */
	if (connection && !stored && strcmp(ctl_sql_error_field(PG_DIAG_SQLSTATE), UNDEFINED_FUNCTION) != 0)
		error = pg_strdup(ctl_sql_error_field(PG_DIAG_MESSAGE_PRIMARY));

	/* A server that is still recovering accepts no connections. */
	if (is_running && (!connection || error))
		pg_log_warning("the shared configuration is read from its file, which may be out of date: %s", error);
	PQfinish(connection);
	return PQntuples(stored) > 0 ? ctl_sql_text(stored, "settings") :
		ctl_file_read(ctl_local_data_file(local, SHARED_CONFIG_FILE), NULL);
}

/*
 * Warns that the cluster that "recover" forms keeps the cluster-wide settings that are stored in this
 * data, if there are any.  A restored backup brings them back, and they may name the archive of a cluster that
 * is still running.
 */
static void
show_shared_settings(const CtlLocal *local)
{
	const char *settings = ctl_force_shared_settings(local);

	if (!settings || !strchr(settings, '='))
		return;
	pg_log_warning("the new cluster keeps the shared configuration that is in this data");
	pg_log_warning_detail("Its settings are:\n%s", pnstrdup(settings, strlen(settings) - 1));
	pg_log_warning_hint("%s", ctl_hint(HINT_OVERRIDE_SHARED_SETTINGS));
}

static void
confirm(const CtlSetup *setup, const char *stopped, const char *detail)
{
	if (setup->ctl->is_confirmed || setup->ctl->dry_run)
		return;
	pg_log_error("no new cluster was made, as that was not confirmed");
	if (detail)
		pg_log_error_detail("%s", detail);
	pg_log_error_hint("%s", ctl_hint_with(HINT_FENCE_AND_CONFIRM, stopped));
	exit(CTL_USAGE);
}

static void
warn_of_loss(const char *holders, const char *rival)
{
	pg_log_warning("a new cluster lacks the commits that only %s have, even acknowledged ones", holders);
	pg_log_warning_detail("If %s ever runs again, there will be two primaries.", rival);
}

void
ctl_force_confirm(const CtlSetup *setup)
{
	show_shared_settings(setup->local);
	warn_of_loss("other nodes", "a majority of the former nodes");
	confirm(setup, "the lost nodes", NULL);
}

void
ctl_force_confirm_standby(const CtlSetup *setup)
{
	warn_of_loss("other servers", "the former primary");
	confirm(setup, "the former primary", NULL);
}

void
ctl_force_confirm_backup(const CtlSetup *setup, const char *silent)
{
	if (silent)
	{
		pg_log_warning("could not verify that the former cluster is stopped");
		pg_log_warning_detail("There is no answer from %s.", silent);
	}
	confirm(setup, "the former cluster",
			"A new cluster lacks the commits after the target, and those that were not archived.");
}
