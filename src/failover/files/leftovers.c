/*-------------------------------------------------------------------------
 *
 * leftovers.c
 *		Removes leftover files that would stop recovery.
 *
 * Runs in the postmaster.  Nothing is synced, as each start repeats the removal.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/database_walk.h"
#include "failover/files/leftovers.h"
#include "internals/server_slot.h"
#include "miscadmin.h"
#include "storage/fd.h"

static bool
is_directory_without_state(const char *path)
{
	struct stat found;

	if (lstat(path, &found) != 0 || !S_ISDIR(found.st_mode))
		return false;
	return lstat(psprintf("%s/state", path), &found) != 0 && errno == ENOENT;
}

/* Removes the directory of such a slot.  If it has foreign files, it is moved into the data directory instead. */
static void
remove_slot(const char *path, const char *name)
{
	const char *left = psprintf(LEFT_PREFIX "%s." INT64_FORMAT, name, (int64) time(NULL));

	if (database_walk_part(path, PART_SLOT, ODD_FOR_MOVE) == NULL)
	{
		if (rmtree(path, true))
			ereport(LOG,
					(errmsg("removed the directory of replication slot \"%s\", which had no state file", name)));
	}
	else if (rename(path, left) == 0)
		ereport(WARNING,
				(errmsg("renamed \"%s\" to \"%s\", as it is not a replication slot", path, left),
				 errhint("It has files that are not part of the database.  Move them elsewhere, and remove it.")));
	else
		ereport(WARNING,
				(errcode_for_file_access(),
				 errmsg("could not rename \"%s\" to \"%s\": %m", path, left),
				 errhint("It is not a replication slot, and keeps the server from starting.  Move it elsewhere.")));
}

/*
 * Removes the directories of replication slots that have no file "state".
 *
 * PostgreSQL normally creates and drops a slot under a temporary name, so that its directory always has that
 * file.  But recovery removes a temporary slot in place, and after a power failure in the middle of that, the
 * next recovery panics.  Every node has a temporary slot, by which it keeps WAL.
 */
static void
remove_half_removed_slots(const char *slots)
{
	DIR		   *directory = AllocateDir(slots);
	const struct dirent *entry;

	while ((entry = ReadDirExtended(directory, slots, DEBUG1)) != NULL)
	{
		const char *path = psprintf("%s/%s", slots, entry->d_name);

		if (server_slot_name_is_valid(entry->d_name) && is_directory_without_state(path))
			remove_slot(path, entry->d_name);
	}
	FreeDir(directory);
}

void
leftovers_remove(const char *directory)
{
	Assert(!IsUnderPostmaster);
	remove_half_removed_slots(psprintf("%s/pg_replslot", directory));
}
