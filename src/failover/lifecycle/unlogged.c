/*-------------------------------------------------------------------------
 *
 * unlogged.c
 *		Finds unlogged tables, and warns that a promotion has emptied them.
 *
 * The failover worker cannot read the catalogs, so this file looks for initialization forks.  After a
 * promotion that is cheap, because the promotion has just read the same directories, which are therefore
 * cached.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "common/relpath.h"
#include "common/string.h"
#include "failover/lifecycle/unlogged.h"
#include "storage/fd.h"

/* Returns whether "test" is true for the path of any entry of the directory whose name begins like an OID. */
static bool
any_entry(const char *path, bool (*test) (const char *path))
{
	DIR		   *directory = AllocateDir(path);
	const struct dirent *entry;
	bool		found = false;

	/*
	 * Errors are ignored, because a database or a tablespace can be dropped
	 * at any time.
	 */
	while (!found && (entry = ReadDirExtended(directory, path, DEBUG1)) != NULL)
	{
		char		child[MAXPGPATH * 2];

		snprintf(child, sizeof(child), "%s/%s", path, entry->d_name);
		found = entry->d_name[0] >= '1' && entry->d_name[0] <= '9' && test(child);
	}
	FreeDir(directory);
	return found;
}

static bool
is_init_fork(const char *path)
{
	return pg_str_endswith(path, "_init");
}

static bool
database_has_unlogged(const char *path)
{
	return any_entry(path, is_init_fork);
}

static bool
tablespace_has_unlogged(const char *path)
{
	return any_entry(psprintf("%s/%s", path, TABLESPACE_VERSION_DIRECTORY), database_has_unlogged);
}

bool
unlogged_exists(void)
{
	return any_entry("base", database_has_unlogged) || any_entry("pg_tblspc", tablespace_has_unlogged);
}

void
unlogged_warn(void)
{
	static bool has_looked = false;

	if (has_looked)
		return;
	has_looked = true;
	if (unlogged_exists())
		ereport(WARNING,
				(errmsg("unlogged tables and sequences have been reset"),
				 errdetail("With pg_leader.failover, every failover, "
						   "switchover or restart of the primary resets them."),
				 errhint("Use ALTER TABLE ... SET LOGGED for tables whose rows must be kept.")));
}
