/*-------------------------------------------------------------------------
 *
 * witness.c
 *		Keeps clients from taking a witness for the database (pg_leader.witness).
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* As in standby_auth.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "failover/commit/session_hooks.h"
#include "failover/commit/witness.h"
#include "failover/settings/log_level.h"
#include "failover/settings/setting_table.h"
#include "postmaster/postmaster.h"
#include "replication/walsender.h"
#include "utils/acl.h"

/* How libpq tells a primary from a standby if in_hot_standby is not reported. */
#define LIBPQ_QUESTION		"SELECT pg_catalog.pg_is_in_recovery()"

#define WITNESS_DETAIL		"This server is a witness, and holds none of the cluster's data."

static SessionHooks next_hooks;

static bool is_first_statement = true;
static bool is_administering = false;

/* ----------
 * Writes
 * ----------
 */

/* The default alone would give way to BEGIN READ WRITE, which drivers send. */
static void
refuse_writes(void)
{
	is_first_statement = false;
	if (!is_administering)
		XactReadOnly = true;
}

static bool
is_own_extension(const char *name)
{
	return strcmp(name, "pg_leader") == 0;
}

/* What it takes to log in at a witness and to monitor it. */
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

static void
process_utility(PlannedStmt *statement, const char *query, bool read_only_tree,
				ProcessUtilityContext context, ParamListInfo parameters,
				QueryEnvironment *environment, DestReceiver *receiver,
				QueryCompletion *completion)
{
	bool		was_administering = is_administering;

	if (is_administration(statement->utilityStmt))
	{
		is_administering = true;
		XactReadOnly = false;
	}
	refuse_writes();
	PG_TRY();
	{
		next_hooks.process_utility(statement, query, read_only_tree, context, parameters, environment, receiver, completion);
	}
	PG_FINALLY();
	{
		is_administering = was_administering;
	}
	PG_END_TRY();
}

/* ----------
 * Clients that choose among hosts
 * ----------
 */

/* Either answer would attract some clients; after an error, libpq tries the next host. */
static void
start_executor(QueryDesc *query, int flags)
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
	next_hooks.start_executor(query, flags);
}

/* Without an index, which the first session after a start cannot open this early. */
static bool
has_database(const char *name)
{
	Relation	databases = table_open(DatabaseRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(databases, InvalidOid, false, NULL, 0, NULL);
	HeapTuple	row;
	bool		is_found = false;

	while (!is_found && (row = systable_getnext(scan)) != NULL)
		is_found = strcmp(NameStr(((Form_pg_database) GETSTRUCT(row))->datname), name) == 0;
	systable_endscan(scan);
	table_close(databases, AccessShareLock);
	return is_found;
}

/*
 * An application's role and database do not exist here.  After such an error libpq
 * would give up.  It tries the next host only after ERRCODE_CANNOT_CONNECT_NOW, and
 * only if that comes before authentication has succeeded.
 */
static void
check_login(Port *port, int status)
{
	next_hooks.authenticate(port, status);
	if (status != STATUS_OK || am_walsender)
		return;
	if (!OidIsValid(get_role_oid(port->user_name, true)))
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("role \"%s\" does not exist", port->user_name),
				 errdetail(WITNESS_DETAIL)));
	if (!has_database(port->database_name))
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("database \"%s\" does not exist", port->database_name),
				 errdetail(WITNESS_DETAIL)));
}

/* The same for a password that is not known here, and for pg_hba.conf. */
static void
soften_refusal(ErrorData *error)
{
	if (error->elevel == FATAL && ClientAuthInProgress &&
		ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION)
		error->sqlerrcode = ERRCODE_CANNOT_CONNECT_NOW;
	next_hooks.emit_log(error);
}

void
witness_install(void)
{
	const SessionHooks hooks = {start_executor, process_utility, check_login, soften_refusal};

	SetConfigOption("default_transaction_read_only", "on", PGC_POSTMASTER, PGC_S_OVERRIDE);
	setting_table_find("in_hot_standby")->flags &= ~GUC_REPORT;

	log_level_install();
	next_hooks = session_hooks_install(hooks);
}
