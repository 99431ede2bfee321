/*-------------------------------------------------------------------------
 *
 * force_restored.c
 *		Carries out "recover" among nodes that were restored from backups, or moved.
 *
 * The servers compare their data, and the finding "nodes_restored" names the node that has the newest
 * (raft/restore.c).  The command calls pg_leader_init() on that node, whichever host the command runs
 * on.  That call is its only change to the cluster: the other nodes then follow by themselves, even if
 * the command is killed.  Commands on several hosts choose the same node, and the servers accept only
 * one force.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/client/query.h"
#include "bin/init/force.h"
#include "bin/init/recover.h"
#include "bin/lib/address.h"
#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "bin/output/hint.h"
#include "bin/output/result.h"
#include "bin/output/say.h"
#include "bin/server/access.h"
#include "bin/server/postmaster.h"
#include "bin/server/superuser.h"

#define DEFAULT_LIMIT_US	(120 * US_PER_S)
#define HEARING_LIMIT_US	(10 * US_PER_S)

typedef struct Restore
{
	CtlSetup   *setup;
	PGconn	   *connection;		/* to the local server */
} Restore;

/*
 * Runs a query on the local server, and returns its result or fails.  If the connection is lost, it reconnects
 * and tries again, since the server restarts if it was a primary or has to be rewound.
 */
static PGresult *
ask_local(Restore *restore, const char *query)
{
	PGresult   *rows = ctl_sql_try(restore->connection, query, NULL);

	while (!rows && PQstatus(restore->connection) != CONNECTION_OK)
	{
		PQfinish(restore->connection);
		restore->connection = ctl_setup_await_node(restore->setup);
		rows = ctl_sql_try(restore->connection, query, NULL);
	}
	if (!rows)
		pg_fatal("could not ask the local server: %s", ctl_answer_error(restore->connection));
	return rows;
}

/* Begins a wait that says at once what it is for, since the user is waiting for the end of an outage. */
static CtlWait
begin_wait(void)
{
	CtlWait		wait = ctl_wait_begin(DEFAULT_LIMIT_US);

	wait.quiet_us = 0;
	return wait;
}

static PGconn *
connect_as_node(const CtlSetup *setup, const char *host, int port, char **error)
{
	return ctl_sql_connect(host, port, "postgres", NODE_ROLE, setup->file->password, ctl_setup_tls(setup), error);
}

/* ----------
 * The force
 * ----------
 */

/*
 * Waits until the local server has had time to hear from the other nodes.  A server that has just started does
 * not know yet whether they were restored from backups too.  pg_leader_init() without an address, which
 * changes nothing, waits for that, so it is called here, and its result is ignored.
 */
static void
await_listening(Restore *restore)
{
	(void) ctl_sql_try(restore->connection, CTL_SQL(hide_notices), NULL);
	(void) ctl_sql_try(restore->connection, CTL_SQL(try_force), NULL);
}

/*
 * Returns whether, by a row of the query "restore_state", another node has begun to form a new cluster
 * ("recover") that is yet to admit the local node.
 */
static bool
is_follower(const PGresult *state)
{
	return ctl_sql_is(state, "is_forcing") && ctl_sql_is(state, "is_unadmitted");
}

/*
 * Waits until another node has finished forming a new cluster by "recover".  Returns false if it has not
 * in time, as that node may be lost.
 */
static bool
await_other_force(Restore *restore)
{
	CtlWait		wait = begin_wait();

	wait.detail = "It has begun a new cluster, which has not admitted this node yet.";
	while (is_follower(ask_local(restore, CTL_SQL(restore_state))))
	{
		if (!ctl_wait_for(&wait, "another node to finish its force"))
			return false;
	}
	return true;
}

/*
 * After the nodes were restored from backups, waits until those that are running have found out which of them
 * has the newest data, or the time is up, and returns the row of the query "restore_state".
 *
 * That query may look for the newest node a moment before the others are heard.  So it is repeated when nothing is
 * awaited any more.
 */
static PGresult *
await_comparison(Restore *restore)
{
	CtlWait		wait = begin_wait();
	bool		was_settled = false;

	for (;;)
	{
		PGresult   *state = ask_local(restore, CTL_SQL(restore_state));
		const char *silent = ctl_sql_text(state, "silent");
		const char *awaited = NULL;

		if (silent[0] != '\0' && ctl_sql_is(state, "is_young"))
			awaited = psprintf("%s to start", silent);
		else if (ctl_sql_text(state, "newest")[0] == '\0' && ctl_sql_is(state, "hears_others"))
			awaited = "all nodes to replay their WAL";
		wait.detail = "It is not known yet which node has the newest data.";
		if (!ctl_sql_is(state, "needs_force") || (!awaited && was_settled))
			return state;
		if (awaited && !ctl_wait_for(&wait, awaited))
			return state;
		was_settled = !awaited;
		PQclear(state);
	}
}

/*
 * Connects to node "id", which has the newest data, or fails.  Where the nodes are copies, a host name may
 * lead to the original server instead.  So the server must also be a restored node that waits for
 * "recover", and be in contact with the local node; if it is not, the result is NULL.
 */
static PGconn *
connect_to_newest(Restore *restore, int id)
{
	const CtlSetup *setup = restore->setup;
	const PGresult *server = ctl_sql(restore->connection, CTL_SQL(server_by_id), psprintf("%d", id), NULL);
	const char *hint = ctl_hint_with(HINT_RUN_ON_NODE, psprintf("%d", id));
	char	   *error;
	PGconn	   *connection = connect_as_node(setup, ctl_sql_text(server, "host"),
											 ctl_sql_integer(server, "port"), &error);
	const PGresult *found;

	if (!connection)
		ctl_fail(psprintf("could not connect to node %d, which has the newest data", id), error, hint);
	found = ctl_sql_try(connection, CTL_SQL(awaits_force), psprintf("%d", id), ctl_sql_text(server, "cluster_id"),
						psprintf("%d", setup->node_id), NULL);
	if (PQntuples(found) > 0 && !ctl_sql_is(found, "may_force"))
		ctl_fail(psprintf("cannot force node %d, which has the newest data, from here", id),
				 "Role \"" NODE_ROLE "\" may not call pg_leader_init(), as in an extension before version 0.5.", hint);
	if (PQntuples(found) > 0)
		return connection;
	PQfinish(connection);
	return NULL;
}

/*
 * Connects to node "id", which has the newest data, and tries again for a while if that node is not in contact
 * with the local one; returns NULL if it never is.  If the local node has just started, it may hear from node
 * "id" a moment before that node hears from it.
 */
static PGconn *
await_newest(Restore *restore, int id)
{
	CtlWait		wait = ctl_wait_begin(HEARING_LIMIT_US);
	PGconn	   *connection;

	wait.detail = "It has the newest data, but does not answer or is not in contact with this node.";
	while (!(connection = connect_to_newest(restore, id)) &&
		   ctl_wait_for(&wait, psprintf("node %d to hear from this node", id)))
	{
		if (!ctl_sql_is(ask_local(restore, CTL_SQL(restore_state)), "needs_force"))
			break;
	}
	return connection;
}

/*
 * Returns whether a "recover" on another host has already formed the new cluster.  This waits a few
 * seconds for the local server to learn so.
 */
static bool
is_overtaken(Restore *restore)
{
	CtlWait		wait = ctl_wait_begin_optional(3 * US_PER_S);

	while (ctl_sql_is(ask_local(restore, CTL_SQL(restore_state)), "needs_force"))
	{
		if (!ctl_wait_for(&wait, NULL))
			return false;
	}
	return true;
}

/*
 * Forms a new cluster from node "id", which has the newest data, after checking that this is allowed.  Also
 * returns if a "recover" on another host has formed the cluster first, and otherwise fails.  A dry run
 * exits here.
 */
static void
force_newest(Restore *restore, int id)
{
	CtlSetup   *setup = restore->setup;
	const char *address = ctl_sql_text(ctl_sql(restore->connection, CTL_SQL(member_address), psprintf("%d", id),
											   NULL), "address");
	PGconn	   *connection = id == setup->node_id ? restore->connection : await_newest(restore, id);
	const CtlForceRefusal stranger = {
		psprintf("cannot force node %d, which has the newest data", id),
		"The server at its address does not hear this node, or needs no force.",
		"Check the network, and where the names of the nodes lead."
	};
	const CtlForceRefusal *refusal = connection ? ctl_force_check(setup, connection) : &stranger;
	const char *error;

	if (refusal && is_overtaken(restore))
		return;
	ctl_force_fail_if(refusal);
	if (ctl_recover_is_behind_archive(setup, connection))
		ctl_fail(psprintf("node %d has the newest data, but lacks WAL that the archive has", id), NULL,
				 ctl_hint_with(HINT_RECOVER_ALONE, psprintf("%d", id)));
	ctl_force_confirm(setup);
	ctl_result_mark_changed();
	if (setup->ctl->dry_run)
	{
		ctl_say("nothing was changed; without --dry-run, the command would make a new cluster from node %d", id);
		if (setup->ctl->json)
			ctl_result_print();
		exit(CTL_YES);
	}

	ctl_file_write(ctl_local_node_file(setup->local, RESTORING_FILE), "");
	ctl_say("creating the cluster, with node %d at %s", id, address);
	if (ctl_sql_try(connection, CTL_SQL(create_cluster), address, "t", NULL))
		return;
	error = ctl_answer_error(connection);
	if (!is_overtaken(restore))
		pg_fatal("could not create the cluster: %s", error);
}

/* ----------
 * The new cluster
 * ----------
 */

/*
 * Returns whether the leader that "progress" names is the primary.  It is asked directly, as no other node
 * knows that.
 */
static bool
is_primary(const CtlSetup *setup, const PGresult *progress)
{
	char	   *error;
	int			port = ctl_sql_integer(progress, "leader_port");
	PGconn	   *primary = port != 0 ?
	connect_as_node(setup, ctl_sql_text(progress, "leader_host"), port, &error) : NULL;
	bool		is_so = primary &&
	ctl_sql_is(ctl_sql_try(primary, CTL_SQL(is_primary), NULL), "is_primary");

	PQfinish(primary);
	return is_so;
}

/*
 * Waits until the new cluster accepts writes and all nodes have their roles, such as voter.  When the time is
 * up, it fails if there is no primary, and only warns of missing roles.
 */
static void
await_cluster(Restore *restore)
{
	const PGresult *progress;
	bool		has_primary = false;
	CtlWait		wait = begin_wait();

	do
	{
		progress = ask_local(restore, CTL_SQL(restore_progress));
		has_primary = has_primary || is_primary(restore->setup, progress);
		wait.detail = has_primary ? psprintf("Not all have their roles yet: %s", ctl_sql_text(progress, "pending")) :
			psprintf("No node is the primary yet.  %s", ctl_sql_text(progress, "note"));
	} while ((!has_primary || ctl_sql_text(progress, "leader_id")[0] == '\0' ||
			  ctl_sql_text(progress, "pending")[0] != '\0') &&
			 ctl_wait_for(&wait, has_primary ? "the other nodes to follow" : "the new cluster to accept writes"));

	if (!has_primary || ctl_sql_text(progress, "leader_id")[0] == '\0')
		ctl_fail("the new cluster accepts no writes yet", ctl_sql_text(progress, "note"), ctl_hint(HINT_NODES_GO_ON));
	if (ctl_sql_text(progress, "pending")[0] != '\0')
	{
		pg_log_warning("not all nodes have their roles yet: %s", ctl_sql_text(progress, "pending"));
		pg_log_warning_hint("%s", ctl_hint(HINT_NODES_GO_ON));
	}
	ctl_say("node %s is the primary", ctl_sql_text(progress, "leader_id"));
}

/* ----------
 * The command
 * ----------
 */

/*
 * Returns whether the options would change the local node's settings or addresses.  Then "recover" may
 * form the new cluster only from this node, as any other would run without those changes, such as a copy's own
 * archive_command.
 */
static bool
changes_this_node(const CtlSetup *setup, const PGresult *self)
{
	const CtlLocalOptions *options = setup->options;
	const CtlEditor *editor = ctl_local_editor(setup->local);
	int			udp_port = 0;
	const char *host = options->address ? ctl_address_split(options->address, &udp_port) : setup->host;

	for (const SimpleStringListCell *cell = options->settings.head; cell; cell = cell->next)
	{
		const char *name = pnstrdup(cell->val, strcspn(cell->val, "="));
		const char *value = ctl_editor_get(editor, name, NULL);

		if (!value || strcmp(value, ctl_setup_given(setup, name)) != 0)
			return true;
	}
	udp_port = options->udp_port ? options->udp_port : udp_port;
	return pg_strcasecmp(host, setup->host) != 0 || (udp_port != 0 && udp_port != ctl_sql_integer(self, "port")) ||
		(options->pg_port != 0 && options->pg_port != setup->pg_port) ||
		options->networks.head || options->name || options->http_address || options->auto_restart ||
		options->stop_in_turn || options->tls[0] != '\0';
}

bool
ctl_force_restored(CtlSetup *setup)
{
	const CtlEditor *editor = ctl_local_editor(setup->local);
	const char *marker = ctl_local_node_file(setup->local, RESTORING_FILE);
	Restore		restore = {setup};
	const PGresult *first;
	const PGresult *state;
	const PGresult *self;
	bool		applies;

	if (!setup->file->password ||
		!(ctl_editor_get_boolean(editor, "pg_leader.failover", false) ||
		  ctl_editor_get_boolean(editor, "pg_leader.witness", false)))
		return false;
	ctl_postmaster_start_member(setup->local, setup->ctl->dry_run);
	restore.connection = ctl_superuser_connect(setup->local);
	state = ctl_sql_try(restore.connection, CTL_SQL(any_finding), NULL);
	PQfinish(restore.connection);
	if (!state && ctl_sql_lacks_extension())
		return false;
	restore.connection = ctl_setup_await_node(setup);
	first = ask_local(&restore, CTL_SQL(restore_state));
	if (is_follower(first) && !await_other_force(&restore))
	{
		PQfinish(restore.connection);
		return false;
	}
	if (!ctl_sql_is(first, "needs_force") && !ctl_sql_is(first, "has_leader"))
		await_listening(&restore);
	state = await_comparison(&restore);
	self = ask_local(&restore, CTL_SQL(own_peer));
	setup->host = ctl_sql_text(self, "host");
	setup->pg_port = ctl_postmaster_port(setup->local);

	/*
	 * Decide whether this run is to form a new cluster from several nodes
	 * that were restored from backups.  That also applies if an earlier run,
	 * or one on another host, has formed the cluster already; then this run
	 * only waits for the result.
	 */
	if (ctl_sql_is(state, "needs_force"))
		applies = ctl_sql_is(state, "hears_others");
	else
		applies = !setup->ctl->dry_run &&
			(ctl_sql_is(first, "needs_force") || is_follower(state) ||
			 (ctl_sql_is(state, "has_leader") && ctl_sql_is(state, "is_unadmitted")) ||
			 (ctl_sql_text(first, "cluster_id")[0] != '\0' &&
			  strcmp(ctl_sql_text(first, "cluster_id"), ctl_sql_text(state, "cluster_id")) != 0) ||
			 (ctl_file_exists(marker) && (ctl_sql_is(state, "has_leader") || ctl_sql_is(state, "is_forcing"))));
	if (!applies || changes_this_node(setup, self))
	{
		PQfinish(restore.connection);
		return false;
	}

	/*
	 * If no node has been found to have the newest data, try to form the
	 * cluster from the local one.  Its server will refuse, and say why.
	 */
	if (ctl_sql_is(state, "needs_force"))
		force_newest(&restore, ctl_sql_text(state, "newest")[0] != '\0' ?
					 ctl_sql_integer(state, "newest") : setup->node_id);
	await_cluster(&restore);
	ctl_file_remove(marker);
	return true;
}
