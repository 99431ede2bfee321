/*-------------------------------------------------------------------------
 *
 * early_extension.c
 *		Carries over an extension pg_leader that was created in single-user mode.
 *
 * A witness has such an extension, and so has a database for which "init" of version 0.5 or earlier has run initdb.
 * The extension's objects have OIDs below 16384, so pg_upgrade takes them for a part of PostgreSQL, leaves them
 * out, and fails on their privileges.  So the extension is dropped in the shadow, and created again in the result,
 * with the shared configuration, the names of the nodes and the privileges that it had.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/upgrade/upgrade.h"
#include "common/shared_config.h"

/* This keeps the users' event triggers from firing, which might use a table. */
#define NO_TRIGGERS		"SET session_replication_role = replica"

#define OPTIONS_OF(column) \
"(SELECT ' OPTIONS (' || string_agg(format('%I %L', option_name, option_value), ', ') || ')'" \
" FROM pg_options_to_table(" column "))"

/* Begins a query with the extension as "e", and with all privileges on its objects, but the owners', as "granted". */
#define WITH_PRIVILEGES \
"WITH e AS (SELECT * FROM pg_extension WHERE extname = 'pg_leader')," \
" member AS (SELECT classid, objid FROM pg_depend, e" \
"  WHERE refclassid = 'pg_extension'::regclass AND refobjid = e.oid AND deptype = 'e')," \
" object (name, part, owner, acl) AS (" \
"  SELECT 'ROUTINE ' || oid::regprocedure, '', proowner, coalesce(proacl, acldefault('f', proowner))" \
"   FROM pg_proc, member WHERE classid = pg_proc.tableoid AND objid = oid" \
"  UNION ALL SELECT 'TABLE ' || oid::regclass, '', relowner, relacl" \
"   FROM pg_class, member WHERE classid = pg_class.tableoid AND objid = oid AND relkind = 'v'" \
"  UNION ALL SELECT 'TABLE ' || oid::regclass, format(' (%I)', attname), relowner, attacl" \
"   FROM pg_class, pg_attribute, member WHERE classid = pg_class.tableoid AND objid = oid AND attrelid = oid" \
"  UNION ALL SELECT format('FOREIGN SERVER %I', srvname), '', srvowner, srvacl" \
"   FROM pg_foreign_server, member WHERE classid = pg_foreign_server.tableoid AND objid = oid)," \
" granted AS (SELECT name, part, privilege_type, is_grantable," \
"  CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END AS holder" \
"  FROM object, aclexplode(acl) WHERE grantee <> owner)"

/* Stands among the statements for those that REVOKING_QUERY returns at that point. */
#define REVOKE_ALL		"REVOKE"

/* The new objects have the privileges of the extension's scripts, some of which an administrator may have revoked. */
#define REVOKING_QUERY	WITH_PRIVILEGES " SELECT DISTINCT format('REVOKE ALL ON %s FROM %s', name, holder) FROM granted"

/* Returns the statements that create the extension as it is now, in order. */
#define STATEMENTS_QUERY \
WITH_PRIVILEGES \
" SELECT format('CREATE EXTENSION pg_leader SCHEMA %s VERSION %L', extnamespace::regnamespace, extversion), 1 FROM e" \
" UNION ALL SELECT 'ALTER SERVER pg_leader' || " OPTIONS_OF("srvoptions") ", 2" \
"  FROM pg_foreign_server WHERE srvname = 'pg_leader' AND srvoptions <> '{}'" \
" UNION ALL SELECT concat('CREATE USER MAPPING FOR PUBLIC SERVER pg_leader', " OPTIONS_OF("umoptions") "), 3" \
"  FROM pg_user_mappings WHERE srvname = 'pg_leader' AND umuser = 0" \
" UNION ALL SELECT '" REVOKE_ALL "', 4" \
" UNION ALL SELECT format('GRANT %s%s ON %s TO %s%s', privilege_type, part, name, holder," \
"  CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), 5 FROM granted" \
" ORDER BY 2"

/* Runs a statement as it is, without the qualifying of the extension's names that ctl_sql() does. */
static PGresult *
run_statement(PGconn *connection, const char *statement)
{
	PGresult   *result = ctl_sql_command(connection, statement);

	if (PQresultStatus(result) != PGRES_TUPLES_OK && PQresultStatus(result) != PGRES_COMMAND_OK)
		ctl_fail("could not carry extension \"pg_leader\" over to the new version", ctl_answer_error(connection),
				 ctl_hint(HINT_DROP_DEPENDENT_OBJECTS));
	return result;
}

PGresult *
ctl_upgrade_early_extension_take(const Upgrade *upgrade)
{
	pid_t		postmaster;
	PGconn	   *connection;
	PGresult   *statements;

	if (!upgrade->has_early_extension)
		return NULL;
	postmaster = ctl_upgrade_private_start(upgrade, ctl_upgrade_private_server(upgrade, WORK_SHADOW));
	connection = ctl_upgrade_private_connect(upgrade, "postgres");
	statements = run_statement(connection, STATEMENTS_QUERY);
	PQclear(run_statement(connection, NO_TRIGGERS "; " SHARED_CONFIG_DROP "; DROP EXTENSION pg_leader"));
	PQfinish(connection);
	ctl_upgrade_private_stop(upgrade, postmaster);
	return statements;
}

/* Runs the statements in the first column of a result. */
static void
run_statements(PGconn *connection, const PGresult *statements)
{
	for (int i = 0; i < PQntuples(statements); i++)
	{
		if (strcmp(PQgetvalue(statements, i, 0), REVOKE_ALL) == 0)
			run_statements(connection, run_statement(connection, REVOKING_QUERY));
		else
			PQclear(run_statement(connection, PQgetvalue(statements, i, 0)));
	}
}

void
ctl_upgrade_early_extension_create(const Upgrade *upgrade, const PGresult *statements)
{
	PGconn	   *connection;

	if (!statements)
		return;
	connection = ctl_upgrade_private_connect(upgrade, "postgres");
	PQclear(run_statement(connection, NO_TRIGGERS));
	run_statements(connection, statements);
	PQfinish(connection);
}
