/*-------------------------------------------------------------------------
 *
 * leftovers.c
 *		Removes leftover files that would stop recovery.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "failover/files/leftovers.h"
#include "internals/server_slot.h"
#include "storage/fd.h"

/* ----------
 * What a power failure can leave, and PostgreSQL cannot start with
 *
 * Nothing is synced, as each start does this again.
 * ----------
 */

/*
 * A slot's directory gets its name only with its file "state", and loses it before a
 * drop.  But recovery removes a temporary slot in place, and panics if it finds half
 * of that done.  Every node has such a slot.
 */
static void
remove_half_removed_slots(const char *slots)
{
	DIR		   *directory = AllocateDir(slots);
	const struct dirent *entry;

	while ((entry = ReadDirExtended(directory, slots, DEBUG1)) != NULL)
	{
		const char *path = psprintf("%s/%s", slots, entry->d_name);
		struct stat found;

		if (server_slot_name_is_valid(entry->d_name) &&
			lstat(path, &found) == 0 && S_ISDIR(found.st_mode) &&
			lstat(psprintf("%s/state", path), &found) != 0 && errno == ENOENT && rmtree(path, true))
			ereport(LOG,
					(errmsg("removed the directory of replication slot \"%s\", which had no state file",
							entry->d_name)));
	}
	FreeDir(directory);
}

void
leftovers_remove(const char *directory)
{
	remove_half_removed_slots(psprintf("%s/pg_replslot", directory));
}
