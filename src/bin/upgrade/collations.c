/*-------------------------------------------------------------------------
 *
 * collations.c
 *		Warns of indexes whose collation may sort differently in the new version.
 *
 * The two builds of PostgreSQL may use different versions of ICU.  The versions in the catalogs would not show
 * that, since initdb creates the predefined collations anew.  So both servers are asked for the actual ones.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/server/superuser.h"
#include "bin/upgrade/upgrade.h"

/* Returns the name and the version of each collation that an index of the users has, if it has a version. */
#define COLLATIONS_QUERY \
"SELECT * FROM (SELECT oid::regcollation AS name, CASE collprovider WHEN 'd' THEN" \
"  (SELECT pg_database_collation_actual_version(oid) FROM pg_database WHERE datname = current_database())" \
"  ELSE pg_collation_actual_version(oid) END AS version" \
" FROM pg_collation WHERE oid IN (SELECT unnest(indcollation) FROM pg_index WHERE indexrelid >= 16384)" \
" OFFSET 0) AS used WHERE version IS NOT NULL"

/*
 * Returns the rows of COLLATIONS_QUERY, and closes the connection.  A changed version only causes a warning, and so
 * does an error, such as that of a missing locale.  The result is then NULL.
 */
static PGresult *
read_collations(PGconn *connection, const char *database)
{
	PGresult   *rows = ctl_sql_try(connection, COLLATIONS_QUERY, NULL);

	if (!rows)
	{
		pg_log_warning("could not compare the collations of database \"%s\": %s", database,
					   ctl_answer_error(connection));
		pg_log_warning_hint("%s", ctl_hint(HINT_REINDEX_IF_CHANGED));
	}
	PQfinish(connection);
	return rows;
}

static void
compare_database(const Upgrade *upgrade, const char *database)
{
	char	   *error;
	PGconn	   *connection = ctl_superuser_try_connect(upgrade->local, database, &error);
	PGresult   *before;
	PGresult   *after;

	/* The database may have been dropped during the rehearsal. */
	if (!connection)
	{
		pg_log_warning("could not compare the collations of database \"%s\": %s", database, error);
		return;
	}
	before = read_collations(connection, database);
	after = PQntuples(before) > 0 ? read_collations(ctl_upgrade_private_connect(upgrade, database), database) : NULL;
	for (int i = 0; i < PQntuples(before); i++)
	{
		const char *name = ctl_sql_value(before, i, "name");
		const char *old_version = ctl_sql_value(before, i, "version");

		for (int n = 0; n < PQntuples(after); n++)
		{
			const char *new_version = ctl_sql_value(after, n, "version");

			if (strcmp(name, ctl_sql_value(after, n, "name")) != 0 || strcmp(old_version, new_version) == 0)
				continue;
			pg_log_warning("collation %s of database \"%s\" changes from version %s to %s",
						   name, database, old_version, new_version);
			pg_log_warning_hint("%s", ctl_hint(HINT_REINDEX));
		}
	}
	PQclear(before);
	PQclear(after);
}

void
ctl_upgrade_compare_collations(const Upgrade *upgrade)
{
	pid_t		postmaster = ctl_upgrade_private_start(upgrade, ctl_upgrade_private_server(upgrade, WORK_CONVERTED));
	PGconn	   *connection = ctl_upgrade_private_connect(upgrade, "postgres");
	PGresult   *databases = ctl_sql(connection, "SELECT datname FROM pg_database WHERE datallowconn ORDER BY 1", NULL);

	PQfinish(connection);
	for (int i = 0; i < PQntuples(databases); i++)
		compare_database(upgrade, PQgetvalue(databases, i, 0));
	PQclear(databases);
	ctl_upgrade_private_stop(upgrade, postmaster);
}
