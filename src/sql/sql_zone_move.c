/*-------------------------------------------------------------------------
 *
 * sql_zone_move.c
 *		Keeps the plan of "pg_leaderctl switchover --zone" until it has been carried out.
 *
 * The plan has to outlast the command and the primary, so it is an option of the extension's
 * foreign server, as the names of the nodes are.  bin/switchover/zone_move.c writes and reads
 * it; the server does not act on it.  Runs in any backend.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "failover/commit/unconfirmed.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_func.h"
#include "sql/sql_functions.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#define SERVER_NAME		"pg_leader"
#define OPTION_NAME		"zone_move"
#define PLAN_MAX		(2 * RAFT_MAX_NODES + 32)

PG_FUNCTION_INFO_V1(pg_leader_note_zone_move);

/*
 * Raises an error unless the calling role may execute pg_leader_alter_node().  This is for a database whose
 * extension is at version 0.5, in which the function has no grants of its own.
 *
 * The calling role is not known in a maintenance command, such as ANALYZE, which runs the functions of
 * a table's owner within the session of another role.
 */
static void
check_privilege(Oid own_function)
{
	static const Oid types[] = {INT4OID, TEXTOID, TEXTOID};
	List	   *name = list_make2(makeString(get_namespace_name(get_func_namespace(own_function))),
								  makeString("pg_leader_alter_node"));

	if (InSecurityRestrictedOperation() ||
		!DatumGetBool(DirectFunctionCall3(has_function_privilege_id_id, ObjectIdGetDatum(GetOuterUserId()),
										  ObjectIdGetDatum(LookupFuncName(name, lengthof(types), types, false)),
										  CStringGetTextDatum("EXECUTE"))))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for function pg_leader_note_zone_move"),
				 errdetail("It takes EXECUTE on function pg_leader_alter_node.")));
}

/*
 * SQL function that stores the plan of "pg_leaderctl switchover --zone" as an option of the
 * extension's foreign server, or removes it if the argument is empty.  It is SECURITY DEFINER,
 * because only the owner may alter the foreign server.  It runs no SQL that a caller could subvert.
 */
Datum
pg_leader_note_zone_move(PG_FUNCTION_ARGS)
{
	char	   *plan = text_to_cstring(PG_GETARG_TEXT_PP(0));
	AlterForeignServerStmt statement = {.type = T_AlterForeignServerStmt,.servername = SERVER_NAME};
	ListCell   *cell;

	if (sql_functions_is_before(6))
		check_privilege(fcinfo->flinfo->fn_oid);
	if (strlen(plan) > PLAN_MAX || plan[strspn(plan, "0123456789 ")] != '\0')
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("plan must consist of up to %d digits and spaces", PLAN_MAX)));
	PreventCommandIfReadOnly("pg_leader_note_zone_move()");
	unconfirmed_forbid();

	LockDatabaseObject(ForeignServerRelationId, GetForeignServerByName(SERVER_NAME, false)->serverid, 0,
					   ShareUpdateExclusiveLock);
	foreach(cell, GetForeignServerByName(SERVER_NAME, false)->options)
	{
		if (strcmp(((DefElem *) lfirst(cell))->defname, OPTION_NAME) == 0)
			statement.options = list_make1(makeDefElemExtended(NULL, OPTION_NAME, NULL, DEFELEM_DROP, -1));
	}
	if (plan[0] != '\0')
		statement.options = lappend(statement.options,
									makeDefElemExtended(NULL, OPTION_NAME, (Node *) makeString(plan), DEFELEM_ADD, -1));
	if (statement.options != NIL)
		(void) AlterForeignServer(&statement);
	CommandCounterIncrement();
	PG_RETURN_VOID();
}
