/*-------------------------------------------------------------------------
 *
 * sql_blanket_grants.c
 *		Keeps GRANT ... ON ALL ... IN SCHEMA from giving a role the restricted functions and the views.
 *
 * The extension usually shares its schema with an application, and whoever runs such a statement means the objects of
 * that application.  So the statement runs as it is, and then the privileges on the restricted objects are put back as
 * they were, in the same transaction.  To replace it by a list of the other objects would lock each of those, from
 * PostgreSQL 18 on, which can take more locks than the server has.
 *
 * A schema of the extension's own would not do: users' hooks and queries name the present one, and a grant on all
 * objects of the new schema would have the same effect.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "commands/extension.h"
#include "common/open_functions.h"
#include "executor/spi.h"
#include "internals/session_hook.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "sql/sql_blanket_grants.h"
#include "tcop/tcopprot.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/snapmgr.h"

/*
 * Returns a GRANT for each privilege that the listed roles have on a restricted object, and another for each grant
 * option.  The comment at its end tells those of different grantors apart.
 */
#define GRANTS_QUERY \
"WITH member AS (SELECT classid, objid FROM pg_extension e, pg_depend" \
"  WHERE extname = 'pg_leader' AND refclassid = e.tableoid AND refobjid = e.oid AND deptype = 'e')," \
" object (name, owner, acl) AS (" \
"  SELECT 'ON ROUTINE ' || oid::regprocedure, proowner, proacl" \
"   FROM pg_proc p, member WHERE classid = p.tableoid AND objid = oid AND proname NOT IN " OPEN_FUNCTIONS \
"  UNION ALL SELECT 'ON TABLE ' || oid::regclass, relowner, relacl" \
"   FROM pg_class c, member WHERE classid = c.tableoid AND objid = oid" \
"  UNION ALL SELECT format('(%%I) ON TABLE %%s', attname, oid::regclass), relowner, attacl" \
"   FROM pg_class c, pg_attribute, member WHERE classid = c.tableoid AND objid = oid AND attrelid = oid)" \
" SELECT format('GRANT %%s %%s TO %%s %%s -- %%s', privilege_type, name," \
"  CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END, clause, grantor)" \
" FROM object, aclexplode(acl), (VALUES (''), ('WITH GRANT OPTION')) AS clauses (clause)" \
" WHERE grantee = ANY ('{%s}') AND grantee <> owner AND (is_grantable OR clause = '')"

static bool
is_blanket_grant(const Node *statement)
{
	const GrantStmt *grant = (const GrantStmt *) statement;

	return IsA(statement, GrantStmt) && grant->is_grant && grant->targtype == ACL_TARGET_ALL_IN_SCHEMA;
}

/* Returns the OIDs of the statement's grantees, separated by commas. */
static char *
list_grantees(const GrantStmt *grant)
{
	StringInfoData list;
	ListCell   *cell;

	initStringInfo(&list);
	foreach(cell, grant->grantees)
	{
		const RoleSpec *role = lfirst(cell);

		appendStringInfo(&list, "%s%u", list.len > 0 ? "," : "",
						 role->roletype == ROLESPEC_PUBLIC ? ACL_ID_PUBLIC : get_rolespec_oid(role, false));
	}
	return list.data;
}

/* Other roles may have functions and operators in the session's path.  AtEOXact_GUC() of the result restores it. */
static int
restrict_search_path(void)
{
	int			level = NewGUCNestLevel();

	(void) set_config_option("search_path", "pg_catalog, pg_temp", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true,
							 0, false);
	return level;
}

/*
 * Returns the rows of GRANTS_QUERY as a list of strings.  It sees what GRANT sees: the catalogs as they are now,
 * whatever the transaction's isolation level, and whether or not the user may read them.
 */
static List *
list_grants(const char *grantees)
{
	MemoryContext caller_context = CurrentMemoryContext;
	int			level = restrict_search_path();
	List	   *grants = NIL;
	Oid			caller;
	int			security_context;

	GetUserIdAndSecContext(&caller, &security_context);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, security_context | SECURITY_LOCAL_USERID_CHANGE);
	PushActiveSnapshot(GetLatestSnapshot());
	SPI_connect();
	if (SPI_execute(psprintf(GRANTS_QUERY, grantees), true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read the privileges on extension \"pg_leader\"");
	MemoryContextSwitchTo(caller_context);
	for (uint64 i = 0; i < SPI_processed; i++)
		grants = lappend(grants, makeString(SPI_getvalue(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 1)));
	SPI_finish();
	PopActiveSnapshot();
	SetUserIdAndSecContext(caller, security_context);
	AtEOXact_GUC(true, level);
	return grants;
}

/* Runs each GRANT, or else the REVOKE that undoes it.  The user has not sent these, so no event trigger fires. */
static void
apply_grants(const List *grants, bool is_grant)
{
	int			level = restrict_search_path();
	ListCell   *cell;

	foreach(cell, grants)
	{
		GrantStmt  *grant = (GrantStmt *) ((RawStmt *) linitial(pg_parse_query(strVal(lfirst(cell)))))->stmt;

		grant->is_grant = is_grant;
		ExecuteGrantStmt(grant);
	}
	AtEOXact_GUC(true, level);
}

/* Gives the grantees the privileges "before" again, which is an earlier result of list_grants(). */
static void
restore_grants(const char *grantees, const List *before)
{
	List	   *gained = list_difference(list_grants(grantees), before);

	if (gained == NIL)
		return;
	apply_grants(gained, false);

	/* To revoke a privilege on a view also revokes it on each column. */
	apply_grants(list_difference(before, list_grants(grantees)), true);

	/*
	 * For a member of several roles with grant options, REVOKE may choose
	 * another grantor than GRANT did.
	 */
	if (list_difference(list_grants(grantees), before) != NIL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_GRANT_OPERATION),
				 errmsg("could not leave the restricted objects of extension \"pg_leader\" out of this grant"),
				 errhint("Name the objects, or run the command as a superuser.")));
	ereport(NOTICE,
			(errmsg("skipping the restricted functions and views of extension \"pg_leader\""),
			 errhint("To grant a privilege on one of them, name it.")));
}

static void
process_utility(Node *statement, const UtilityCall *call)
{
	char	   *grantees;
	List	   *before;

	if (!is_blanket_grant(statement) || !OidIsValid(get_extension_oid("pg_leader", true)))
	{
		session_hook_run_utility(call);
		return;
	}
	grantees = list_grantees((const GrantStmt *) statement);
	before = list_grants(grantees);
	session_hook_run_utility(call);
	restore_grants(grantees, before);
}

void
sql_blanket_grants_install(void)
{
	session_hook_around_utility(process_utility);
}
