/*-------------------------------------------------------------------------
 *
 * leftovers.c
 *		Removes what a power failure can leave, and PostgreSQL cannot start with.
 *
 * Runs in the postmaster.  Nothing is synced, as each start does this again.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "failover/lifecycle/leftovers.h"
#include "replication/slot.h"
#include "storage/fd.h"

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

		if (ReplicationSlotValidateName(entry->d_name, DEBUG5) &&
			lstat(path, &found) == 0 && S_ISDIR(found.st_mode) &&
			lstat(psprintf("%s/state", path), &found) != 0 && errno == ENOENT && rmtree(path, true))
			ereport(LOG,
					(errmsg("removed the directory of replication slot \"%s\", which had no state file",
							entry->d_name)));
	}
	FreeDir(directory);
}

/* That of a recovery in single-user mode.  The postmaster's own is never empty here. */
static void
remove_empty_lock_file(const char *path)
{
	struct stat found;

	if (lstat(path, &found) == 0 && found.st_size == 0)
		(void) unlink(path);
}

void
leftovers_remove(const char *directory)
{
	remove_half_removed_slots(psprintf("%s/pg_replslot", directory));
	remove_empty_lock_file(psprintf("%s/postmaster.pid", directory));
}
