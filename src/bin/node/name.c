/*-------------------------------------------------------------------------
 *
 * name.c
 *		Names the node that "setup" sets up.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <limits.h>
#include <unistd.h>

#include "bin/cluster/members.h"
#include "bin/lib/steps.h"
#include "bin/node/name.h"
#include "bin/output/hint.h"
#include "bin/output/message.h"
#include "bin/output/result.h"
#include "bin/output/say.h"

/* How often to try to store a name.  Nodes of one host that join at the same time choose the same name at first. */
#define ATTEMPTS	3

static Ctl *
read_members(PGconn *connection)
{
	Ctl		   *cluster = pg_malloc0(sizeof(Ctl));

	ctl_members_take(cluster, ctl_sql_try(connection, CTL_SQL(members), NULL));
	return cluster;
}

int
ctl_name_lookup(PGconn *connection, const char *name)
{
	Ctl			cluster = {0};

	ctl_members_take(&cluster, ctl_sql(connection, CTL_SQL(members), NULL));
	return ctl_members_lookup(&cluster, name);
}

/*
 * Returns the name that the node is to get, from --name or else from the host's name, or NULL if it is to keep
 * its present one.
 */
static const char *
choose(const CtlSetup *setup, PGconn *primary, bool has_moved)
{
	char		host[HOST_NAME_MAX + 1] = "";
	const char *name;

	if (setup->options->name)
		return setup->options->name;
	if (PQntuples(ctl_sql_try(primary, CTL_SQL(may_rename), NULL)) == 0 ||
		(!has_moved &&
		 PQntuples(ctl_sql_try(primary, CTL_SQL(is_unnamed), psprintf("%d", setup->node_id), NULL)) == 0))
		return NULL;
	(void) gethostname(host, HOST_NAME_MAX);
	name = ctl_members_name_of_host(host);
	return name ? ctl_members_free_name(read_members(primary), name, setup->node_id) : NULL;
}

/* Returns whether "name", which may be NULL, differs from the name that is stored for the node. */
static bool
is_new_name(const CtlSetup *setup, PGconn *connection, const char *name)
{
	return name &&
		PQntuples(ctl_sql_try(connection, CTL_SQL(has_name), psprintf("%d", setup->node_id), name, NULL)) == 0;
}

void
ctl_name_check(const CtlSetup *setup, PGconn *connection, bool keeps_members)
{
	const char *name = setup->options->name;
	int			holder;

	if (setup->ctl->dry_run && setup->is_update && is_new_name(setup, connection, choose(setup, connection, false)))
	{
		ctl_result_mark_changed();
		ctl_setup_say_change(setup, "the name of this node");
	}
	if (!name)
		return;
	if (PQntuples(ctl_sql(connection, CTL_SQL(may_rename), NULL)) == 0)
		ctl_fail("option --name needs version 0.4 of the extension", NULL, ctl_hint(HINT_UPDATE_AND_SET_UP));
	holder = ctl_name_lookup(connection, name);
	if (holder >= 0 && holder != setup->node_id && keeps_members)
		pg_fatal("node %d is named \"%s\" already", holder, name);
}

/*
 * Chooses the node's name, and stores it on the primary.  Returns NULL on success or if there is no name to
 * store, or else the reason for the failure.  "is_final" is false if the command will store the name again.
 */
static char *
store(const CtlSetup *setup, PGconn *primary, bool has_moved, bool is_final)
{
	for (int attempt = 0; attempt < ATTEMPTS; attempt++)
	{
		const char *name = choose(setup, primary, has_moved);
		bool		is_new = is_new_name(setup, primary, name);

		if (!name)
			return NULL;
		if (!ctl_sql_is(ctl_sql_try(primary, CTL_SQL(is_primary), NULL), "is_primary"))
			return "The primary accepts no writes.";
		if (ctl_sql_try(primary, CTL_SQL(rename_node), psprintf("%d", setup->node_id), name, NULL))
		{
			if (is_new)
				ctl_result_mark_changed();
			if (is_new && setup->is_update)
				ctl_setup_say_change(setup, "the name of this node");
			ctl_message_set_name(setup->node_id, name);
			if (is_final)
				ctl_say("node %d is named \"%s\"", setup->node_id, name);
			return NULL;
		}
	}
	return ctl_answer_error(primary);
}

void
ctl_name_replace_stale(const CtlSetup *setup, PGconn *primary)
{
	if (PQntuples(ctl_sql_try(primary, CTL_SQL(is_unnamed), psprintf("%d", setup->node_id), NULL)) == 0)
		(void) store(setup, primary, true, false);
}

/* Returns whether a connection is open, and to the leader that a row of pg_leader_status names. */
static bool
is_to_leader(PGconn *connection, const PGresult *status)
{
	return PQstatus(connection) == CONNECTION_OK &&
		strcmp(PQhost(connection), ctl_sql_text(status, "leader_host")) == 0 &&
		strcmp(PQport(connection), ctl_sql_text(status, "leader_port")) == 0 &&
		ctl_sql_try(connection, CTL_SQL(ping), NULL);
}

void
ctl_name_store(const CtlSetup *setup, PGconn *connection, PGconn *other, bool has_moved)
{
	const PGresult *status = ctl_sql_try(connection, CTL_SQL(leadership), NULL);
	PGconn	   *primary = ctl_sql_is(status, "is_leader") ? connection : is_to_leader(other, status) ? other : NULL;
	char	   *error = "There is no primary.";

	if (!primary && ctl_sql_integer(status, "leader_port") != 0)
		primary = ctl_sql_connect(ctl_sql_text(status, "leader_host"), ctl_sql_integer(status, "leader_port"),
								  "postgres", NODE_ROLE,
								  setup->file->password, ctl_setup_tls(setup), &error);
	if (primary)
		error = store(setup, primary, has_moved, true);
	if (primary != connection && primary != other)
		PQfinish(primary);
	if (error && setup->options->name)
		ctl_fail(psprintf("node %d runs, but could not be named", setup->node_id), error,
				 ctl_hint(HINT_RETRY_WHEN_WRITABLE));
	if (error && !setup->is_update)
		ctl_say("node %d has not been named; use \"pg_leaderctl alter %d --name\" when the primary accepts writes",
				setup->node_id, setup->node_id);
}
