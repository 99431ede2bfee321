/*-------------------------------------------------------------------------
 *
 * sql_names.c
 *		The SQL functions for the names of the nodes, and for the addresses of their servers.
 *
 * The member list has no room for names, and no election depends on them.  So they are stored in
 * the database, as options of the extension's foreign server.  These are replicated as a table
 * would be, but are in no publication.  A witness has no names.  Messages use a copy
 * (report/node_names.h).  Runs in any backend.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_foreign_server.h"
#include "commands/defrem.h"
#include "common/node_name.h"
#include "failover/commit/unconfirmed.h"
#include "foreign/foreign.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "postmaster/postmaster.h"
#include "shared/shared_state.h"
#include "sql/sql_functions.h"
#include "sql/sql_names.h"
#include "sql/sql_row.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"

#define SERVER_NAME		"pg_leader"
#define OPTION_NAME		"node_%d"

/*
 * The option that holds a node's previous name.  By it, "pg_leaderctl alter" recognizes a rename
 * that it has just made from another host.
 */
#define OPTION_FORMER	"former_%d"

PG_FUNCTION_INFO_V1(pg_leader_get_servers);
PG_FUNCTION_INFO_V1(pg_leader_rename_node);

/* Returns the value of a foreign server's option, or NULL if that is not set. */
static const char *
option_of(const ForeignServer *server, const char *wanted)
{
	ListCell   *cell;

	foreach(cell, server->options)
	{
		DefElem    *option = lfirst(cell);

		if (strcmp(option->defname, wanted) == 0)
			return strVal(option->arg);
	}
	return NULL;
}

static const char *
name_of(const ForeignServer *server, int node_id)
{
	return option_of(server, psprintf(OPTION_NAME, node_id));
}

const char *
sql_names_get(int node_id)
{
	return name_of(GetForeignServerByName(SERVER_NAME, false), node_id);
}

/*
 * SQL function that returns each member's ID, name, host, PostgreSQL port and UDP port, and the
 * cluster's ID.
 */
Datum
pg_leader_get_servers(PG_FUNCTION_ARGS)
{
	bool		live;
	const PublishedState *state = sql_functions_read_state(&live);
	const ForeignServer *server = GetForeignServerByName(SERVER_NAME, false);
	const MemberList *list = members_current();
	SqlRow		row;

	sql_row_begin_set(fcinfo, &row);
	for (int id = 0; id < list->membership.count; id++)
	{
		if (list->membership.members[id].role == RAFT_NODE_NONE)
			continue;
		sql_row_add_int(&row, id);
		sql_row_add_text(&row, name_of(server, id));
		sql_row_add_text(&row, list->addresses[id].host);
		sql_row_add_number(&row, id == guc_node_id ? PostPortNumber : state->peers[id].advertised_port);
		sql_row_add_number(&row, list->addresses[id].port);
		sql_row_add_text(&row, psprintf(UINT64_FORMAT, (uint64) list->membership.cluster_id));
		sql_row_put(&row);
	}
	return (Datum) 0;
}

/* Returns an element for ALTER SERVER that adds or drops the option with a node's name. */
static DefElem *
change_option(int node_id, char *name, DefElemAction action)
{
	return makeDefElemExtended(NULL, psprintf(OPTION_NAME, node_id), (Node *) makeString(name), action, -1);
}

/*
 * Returns the changes of the foreign server's options that give a node a new name.  Raises an error
 * if another member has that name.  A removed node keeps its name, for the list of past primaries,
 * until another node takes it.
 */
static List *
list_changes(const ForeignServer *server, int node_id, char *name)
{
	const RaftMembership *membership = &members_current()->membership;
	const char *former = name_of(server, node_id);
	char	   *former_option = psprintf(OPTION_FORMER, node_id);
	List	   *changes = NIL;

	if (membership_role(membership, node_id) == RAFT_NODE_NONE)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("the cluster has no node %d", node_id)));
	for (int id = 0; id < RAFT_MAX_NODES; id++)
	{
		const char *other = name_of(server, id);

		if (other == NULL)
			continue;
		if (id == node_id || (membership_role(membership, id) == RAFT_NODE_NONE && pg_strcasecmp(other, name) == 0))
			changes = lappend(changes, change_option(id, name, DEFELEM_DROP));
		else if (pg_strcasecmp(other, name) == 0)
			ereport(ERROR,
					(errcode(ERRCODE_DUPLICATE_OBJECT),
					 errmsg("node %d is named \"%s\" already", id, other)));
	}
	if (former != NULL && strcmp(former, name) != 0)
		changes = lappend(changes,
						  makeDefElemExtended(NULL, former_option, (Node *) makeString(pstrdup(former)),
											  option_of(server, former_option) ? DEFELEM_SET : DEFELEM_ADD, -1));
	return lappend(changes, change_option(node_id, name, DEFELEM_ADD));
}

static bool has_renamed = false;

/*
 * Transaction callback that counts the renaming of a node in shared memory when it commits, so that
 * all nodes fetch the names again.  They could not see the new name any earlier.
 */
static void
announce_rename(XactEvent event, void *argument)
{
	if (event == XACT_EVENT_COMMIT && has_renamed)
		pg_atomic_fetch_add_u32(&shared_state->names.renames, 1);
	if (event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT)
		has_renamed = false;
}

/*
 * SQL function that sets a node's name.  It is SECURITY DEFINER, because only the owner may alter
 * the foreign server, in whose options the names are stored.  It runs no SQL that a caller could
 * subvert.
 */
Datum
pg_leader_rename_node(PG_FUNCTION_ARGS)
{
	static bool is_registered = false;
	char	   *name = text_to_cstring(PG_GETARG_TEXT_PP(1));
	AlterForeignServerStmt statement = {.type = T_AlterForeignServerStmt,.servername = SERVER_NAME};

	sql_functions_check_running();
	if (!node_name_is_valid(name))
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("invalid node name \"%s\"", name),
				 errdetail("It must be %s.", NODE_NAME_RULE)));
	if (!guc_failover)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot rename a node on a server without pg_leader.failover"),
				 errdetail("Names are stored in the replicated database.")));
	PreventCommandIfReadOnly("pg_leader_rename_node()");
	unconfirmed_forbid();

	/*
	 * Serialize the renaming of nodes, so that each call sees all names that
	 * are taken.
	 */
	LockDatabaseObject(ForeignServerRelationId, GetForeignServerByName(SERVER_NAME, false)->serverid, 0,
					   ShareUpdateExclusiveLock);
	statement.options = list_changes(GetForeignServerByName(SERVER_NAME, false), PG_GETARG_INT32(0), name);
	(void) AlterForeignServer(&statement);
	CommandCounterIncrement();
	if (!is_registered)
		RegisterXactCallback(announce_rename, NULL);
	is_registered = has_renamed = true;
	PG_RETURN_VOID();
}
