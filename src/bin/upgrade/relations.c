/*-------------------------------------------------------------------------
 *
 * relations.c
 *		Finds the users' tables and indexes, and links their files into the new database.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/output/hint.h"
#include "bin/server/superuser.h"
#include "bin/upgrade/upgrade.h"
#include "common/string.h"

/*
 * The relations whose files pg_upgrade passes on without reading them.  One that this query misses, because it
 * is created afterwards, only costs time: it is copied into the shadow, and travels in the kit.
 */
#define RELATIONS_QUERY \
"SELECT path FROM pg_class, pg_relation_filepath(oid) AS path" \
" WHERE relkind IN ('r', 'm', 'i', 't') AND relpersistence <> 't' AND path IS NOT NULL" \
" AND (oid >= 16384 OR oid IN ('pg_largeobject'::regclass, 'pg_largeobject_loid_pn_index'::regclass))"

/* The libraries of functions and logical slots, and those that only the archiver or a new session loads. */
#define LIBRARIES_QUERY \
"SELECT probin FROM pg_proc WHERE oid >= 16384 AND prolang = (SELECT oid FROM pg_language WHERE lanname = 'c')" \
" UNION SELECT plugin::text FROM pg_replication_slots WHERE database = current_database() AND NOT temporary" \
" UNION SELECT library FROM (" \
"  SELECT setting FROM pg_settings WHERE name IN ('archive_library', 'session_preload_libraries')" \
"  UNION SELECT substring(item, '^session_preload_libraries=(.*)')" \
"   FROM pg_db_role_setting, unnest(setconfig) AS item) AS lists," \
" string_to_table(setting, ',') AS word, btrim(word, ' \"') AS library WHERE library <> ''"

void
ctl_upgrade_add_relation(UpgradeRelations *relations, char *path)
{
	/* Double the array whenever its length is a power of two. */
	if ((relations->count & (relations->count - 1)) == 0)
		relations->paths = pg_realloc(relations->paths, 2 * (relations->count + 1) * sizeof(char *));
	relations->paths[relations->count++] = path;
}

/* Adds the relations and the libraries of one database to those in "upgrade". */
static void
read_database(Upgrade *upgrade, const char *name)
{
	char	   *error;
	PGconn	   *connection = ctl_superuser_try_connect(upgrade->local, name, &error);
	PGresult   *rows;

	if (!connection)
		ctl_fail(psprintf("could not connect to database \"%s\"", name), error, NULL);
	rows = ctl_sql(connection, RELATIONS_QUERY, NULL);
	for (int i = 0; i < PQntuples(rows); i++)
		ctl_upgrade_add_relation(&upgrade->relations, pg_strdup(PQgetvalue(rows, i, 0)));
	PQclear(rows);
	rows = ctl_sql(connection, LIBRARIES_QUERY, NULL);
	for (int i = 0; i < PQntuples(rows); i++)
	{
		if (!simple_string_list_member(&upgrade->libraries, PQgetvalue(rows, i, 0)))
			simple_string_list_append(&upgrade->libraries, PQgetvalue(rows, i, 0));
	}
	PQclear(rows);
	PQfinish(connection);
}

void
ctl_upgrade_read_catalogs(Upgrade *upgrade)
{
	PGconn	   *own = upgrade->self->connection;
	const PGresult *first = ctl_sql(own, "SELECT pg_get_userbyid(10) AS owner, pg_encoding_to_char(encoding)"
									" AS encoding FROM pg_database WHERE datname = 'template0'", NULL);
	PGresult   *databases = ctl_sql(own, "SELECT datname FROM pg_database WHERE datallowconn", NULL);

	upgrade->owner = ctl_sql_text(first, "owner");
	upgrade->encoding = ctl_sql_text(first, "encoding");
	upgrade->has_early_extension =
		PQntuples(ctl_sql(own, "SELECT FROM pg_extension WHERE extname = 'pg_leader' AND oid < 16384", NULL)) > 0;
	upgrade->relations.count = 0;
	for (int i = 0; i < PQntuples(databases); i++)
		read_database(upgrade, PQgetvalue(databases, i, 0));
	PQclear(databases);
	qsort(upgrade->relations.paths, upgrade->relations.count, sizeof(char *), pg_qsort_strcmp);
}

bool
ctl_upgrade_is_of_relation(const char *path, const UpgradeRelations *relations)
{
	const char *name = strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
	char	   *main_fork = pnstrdup(path, name - path + strspn(name, "0123456789"));
	bool		is_listed = relations->count > 0 &&
	bsearch(&main_fork, relations->paths, relations->count, sizeof(char *), pg_qsort_strcmp);

	pg_free(main_fork);
	return is_listed;
}

/*
 * Links all files of the given relations in one directory of the new database, and returns how many of the
 * relations it has found.  The old directory is searched, because the forks and segments that a relation has
 * differ between the nodes.  The empty form of an unlogged relation comes from the kit.
 */
static size_t
link_directory(const Upgrade *upgrade, const char *directory, const UpgradeRelations *relations)
{
	const char *space = strstr(directory, upgrade->record.new_space);
	const char *source = ctl_local_data_file(upgrade->local, !space ? directory :
											 psprintf("%.*s%s%s", (int) (space - directory), directory,
													  upgrade->record.old_space,
													  space + strlen(upgrade->record.new_space)));
	const char *target = ctl_upgrade_new_file(upgrade, directory);
	size_t		found = 0;

	for (char **name = ctl_directory_list(source); *name; name++)
	{
		char	   *path = ctl_path(directory, *name);
		char	   *from = ctl_path(source, *name);
		char	   *to = ctl_path(target, *name);

		if (ctl_upgrade_is_of_relation(path, relations) && !pg_str_endswith(*name, "_init"))
		{
			if (link(from, to) != 0)
				ctl_fail_at_file("could not link file \"%s\" to \"%s\": %m", from, to);
			found += strspn(*name, "0123456789") == strlen(*name);
		}
		pg_free(path);
		pg_free(from);
		pg_free(to);
	}
	return found;
}

void
ctl_upgrade_link_relations(const Upgrade *upgrade, const UpgradeRelations *relations)
{
	Assert(ctl_upgrade_is_sealed(upgrade->local));
	for (size_t i = 1; i < relations->count; i++)
		Assert(strcmp(relations->paths[i - 1], relations->paths[i]) <= 0);

	for (size_t first = 0, end = 0; first < relations->count; first = end)
	{
		const char *directory = ctl_path_parent(relations->paths[first]);
		UpgradeRelations wanted = {.paths = relations->paths + first};
		size_t		linked;

		while (end < relations->count && path_is_prefix_of_path(directory, relations->paths[end]))
			end++;
		wanted.count = end - first;
		linked = link_directory(upgrade, directory, &wanted);
		if (linked != wanted.count)
			ctl_fail(psprintf("this node lacks files of tables that belong into \"%s\"", directory), NULL,
					 ctl_hint(HINT_REINIT_IN_OLD_VERSION));
	}
}
