/*-------------------------------------------------------------------------
 *
 * witness.c
 *		Keeps clients from taking a witness (pg_leader.witness) for the database.
 *
 * Runs in the backends and walsenders of a witness, which has these hooks instead of those of write_gate.c.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_database.h"
#include "failover/commit/login_refusal.h"
#include "failover/commit/witness.h"
#include "internals/client_port.h"
#include "internals/process_flags.h"
#include "internals/session_hook.h"
#include "internals/setting_hook.h"
#include "replication/walsender.h"
#include "utils/acl.h"
#include "utils/guc.h"

/* The query by which libpq tells a primary from a standby if the server does not report in_hot_standby. */
#define LIBPQ_QUESTION		"SELECT pg_catalog.pg_is_in_recovery()"

#define WITNESS_DETAIL		"This server is a witness, and holds none of the cluster's data."

static bool is_first_statement = true;
static bool is_administering = false;

/*
 * Makes the current transaction on a witness, a node that votes but has no data, read-only, unless it runs a
 * permitted administrative command.  default_transaction_read_only is not enough, because drivers override it
 * with BEGIN READ WRITE.
 */
static void
refuse_writes(void)
{
	is_first_statement = false;
	if (!is_administering)
		process_flags_set_read_only(true);
}

static bool
is_own_extension(const char *name)
{
	return strcmp(name, "pg_leader") == 0;
}

/*
 * Returns whether a witness, a node that votes but has no data, permits this command although it writes.  Such
 * commands manage roles, privileges and the extension, which are needed to log in at a witness and to monitor
 * it.
 */
static bool
is_administration(Node *statement)
{
	switch (nodeTag(statement))
	{
		case T_CreateExtensionStmt:
			return is_own_extension(castNode(CreateExtensionStmt, statement)->extname);
		case T_AlterExtensionStmt:
			return is_own_extension(castNode(AlterExtensionStmt, statement)->extname);
		case T_DropStmt:
			return castNode(DropStmt, statement)->removeType == OBJECT_EXTENSION;
		case T_CreateRoleStmt:
		case T_AlterRoleStmt:
		case T_AlterRoleSetStmt:
		case T_DropRoleStmt:
		case T_GrantRoleStmt:
		case T_GrantStmt:
			return true;
		default:
			return false;
	}
}

/*
 * Runs a utility command on a witness, a node that votes but has no data: read-only, unless it is a permitted
 * administrative command or part of one.
 */
static void
witness_process_utility(Node *statement, const UtilityCall *call)
{
	bool		was_administering = is_administering;

	if (is_administration(statement))
	{
		is_administering = true;
		process_flags_set_read_only(false);
	}
	refuse_writes();
	PG_TRY();
	{
		session_hook_run_utility(call);
	}
	PG_FINALLY();
	{
		is_administering = was_administering;
	}
	PG_END_TRY();
}

/*
 * Runs before each query on a witness, and makes it read-only.  If the session's first statement is libpq's
 * question whether the server is in recovery, raises an error.  Either answer would attract some clients,
 * whereas after an error libpq tries the next host.
 */
static void
witness_start_executor(const QueryDesc *query, int flags)
{
	if (is_first_statement && query->sourceText != NULL && strcmp(query->sourceText, LIBPQ_QUESTION) == 0)
	{
		is_first_statement = false;
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this server is a witness, and neither a primary nor a standby"),
				 errhint("Remove it from the client's list of hosts.")));
	}
	refuse_writes();
}

/*
 * Refuses the login unless a database of that name exists.  pg_database is scanned without an index, because the
 * first session after a start cannot open one this early.
 */
static void
check_database(const char *name)
{
	Relation	databases = table_open(DatabaseRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(databases, InvalidOid, false, NULL, 0, NULL);
	HeapTuple	row;
	bool		is_found = false;

	while (!is_found && (row = systable_getnext(scan)) != NULL)
		is_found = strcmp(NameStr(((Form_pg_database) GETSTRUCT(row))->datname), name) == 0;
	systable_endscan(scan);
	table_close(databases, AccessShareLock);
	if (!is_found)
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("database \"%s\" does not exist", name),
				 errdetail(WITNESS_DETAIL)));
}

/*
 * Refuses a connection to a witness, a node that votes but has no data, if its role or database does not exist,
 * as is usual for those of an application.  After PostgreSQL's own error for that, libpq would give up.  It
 * tries the next host only after ERRCODE_CANNOT_CONNECT_NOW, and only if that comes before authentication has
 * succeeded.  common/login_failure.c tells the two errors apart by the names of the functions that raise them.
 */
static void
check_login(void)
{
	if (am_walsender)
		return;
	if (!OidIsValid(get_role_oid(client_port_user(), true)))
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("role \"%s\" does not exist", client_port_user()),
				 errdetail(WITNESS_DETAIL)));
	check_database(client_port_database());
}

/* The roles and rules of a witness are its own, so its refusal says nothing about the primary's. */
static FinalRefusals
final_refusals(void)
{
	return FINAL_NONE;
}

void
witness_install(void)
{
	SetConfigOption("default_transaction_read_only", "on", PGC_POSTMASTER, PGC_S_OVERRIDE);
	setting_hook_stop_reporting("in_hot_standby");

	session_hook_before_execution(witness_start_executor);
	session_hook_around_utility(witness_process_utility);
	session_hook_after_login(check_login);
	login_refusal_install(final_refusals);
}
