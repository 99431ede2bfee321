/*-------------------------------------------------------------------------
 *
 * sql_default_privileges.c
 *		Keeps default privileges from giving roles more than the extension's scripts grant.
 *
 * The scripts assume that a new view is only its owner's, and that a new function is too after REVOKE ... FROM PUBLIC.
 * ALTER DEFAULT PRIVILEGES makes that false.  Released scripts never change, and each version can be installed, so the
 * library makes it true again: after each statement of a script, it revokes what the objects which that statement has
 * created were given.  So a script must not create an object and grant on it within one DO block.
 *
 * Objects that existed before are not touched, so an administrator's grants stay.  The revocation is part of the
 * script, so pg_init_privs does not keep the roles either, and a later grant to one of them is dumped.
 *
 * A server that has not preloaded the library loads it during the script's first CREATE FUNCTION.  Only the ways
 * back to 0.2 and 0.1 create views before that, which on such a server do get the default privileges.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/extension.h"
#include "executor/spi.h"
#include "internals/session_hook.h"
#include "sql/sql_default_privileges.h"
#include "utils/guc.h"

/*
 * Returns the statements that revoke the privileges on the members which the running script has created, from the
 * command with the given ID on.  The extension's row is written just before each script, so its xmin and cmin tell
 * where that began.  EXECUTE for PUBLIC is PostgreSQL's own default, which the scripts revoke where they mean to.
 */
#define REVOKING_QUERY \
"WITH member AS (SELECT classid, objid FROM pg_extension e, pg_depend d" \
"  WHERE e.oid = %u AND refclassid = e.tableoid AND refobjid = e.oid AND deptype = 'e'" \
"  AND d.xmin = e.xmin AND d.cmin::text::bigint >= greatest(e.cmin::text::bigint, %u))," \
" object (kind, name, owner, acl) AS (" \
"  SELECT 'ROUTINE', oid::regprocedure::text, proowner, proacl" \
"   FROM pg_proc p, member WHERE classid = p.tableoid AND objid = oid" \
"  UNION ALL SELECT 'TABLE', oid::regclass::text, relowner, relacl" \
"   FROM pg_class c, member WHERE classid = c.tableoid AND objid = oid)" \
" SELECT format('REVOKE ALL ON %%s %%s FROM %%s', kind, name," \
"  string_agg(DISTINCT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, ', '))" \
" FROM object, aclexplode(acl) WHERE grantee <> owner AND (grantee <> 0 OR kind <> 'ROUTINE') GROUP BY kind, name"

/* Is a statement of a script under way?  Those that it causes, as by an event trigger, are a part of it. */
static bool is_in_statement = false;

/* Was the library loaded by a statement of a script, whose objects are still to be seen to? */
static bool has_missed_statement = false;

static bool
is_script_running(void)
{
	return creating_extension && CurrentExtensionObject == get_extension_oid("pg_leader", true);
}

static void
execute(const char *statement)
{
	if (SPI_execute(statement, false, 0) < 0)
		elog(ERROR, "could not execute \"%s\"", statement);
}

static void
revoke_since(CommandId first)
{
	int			level = NewGUCNestLevel();
	SPITupleTable *statements;
	uint64		count;

	/* Other roles may have functions and operators in the script's schema. */
	(void) set_config_option("search_path", "pg_catalog, pg_temp", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true,
							 0, false);
	SPI_connect();
	execute(psprintf(REVOKING_QUERY, CurrentExtensionObject, first));
	statements = SPI_tuptable;
	count = SPI_processed;
	for (uint64 i = 0; i < count; i++)
		execute(SPI_getvalue(statements->vals[i], statements->tupdesc, 1));
	SPI_finish();
	AtEOXact_GUC(true, level);
}

static void
run_statement(const UtilityCall *call)
{
	CommandId	first;

	if (has_missed_statement)
		revoke_since(FirstCommandId);
	has_missed_statement = false;
	first = GetCurrentCommandId(false);
	session_hook_run_utility(call);
	revoke_since(first);
}

static void
process_utility(Node *statement, const UtilityCall *call)
{
	if (is_in_statement || !is_script_running())
	{
		session_hook_run_utility(call);
		return;
	}
	is_in_statement = true;
	PG_TRY();
	{
		run_statement(call);
	}
	PG_FINALLY();
	{
		is_in_statement = false;
	}
	PG_END_TRY();
}

void
sql_default_privileges_install(void)
{
	has_missed_statement = creating_extension;
	session_hook_around_utility(process_utility);
}
