/*-------------------------------------------------------------------------
 *
 * volumes.c
 *		Finds the volumes that hold the server's directories, and measures their free space and
 *		inodes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dirent.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "failover/room/room_rules.h"
#include "failover/room/session_files.h"
#include "failover/room/volumes.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "nodes/pg_list.h"
#include "utils/memutils.h"

typedef struct KnownVolume
{
	dev_t		device;
	VolumePast	past;

	/*
	 * These belong to the current sample.  "volume.uses" is 0 until one of
	 * the server's directories is found on the volume.
	 */
	const char *path;
	Volume		volume;
} KnownVolume;

/* The KnownVolumes, which are kept from sample to sample in TopMemoryContext. */
static List *known_volumes = NIL;

/*
 * Returns whether "space" shows the same total size as the volume, within 1%. The tolerance is for
 * ZFS, where the size of a volume changes a little from one moment to the next.
 */
static bool
has_size(const Volume *volume, const struct statvfs *space)
{
	uint64		total = (uint64) space->f_blocks * space->f_frsize;

	return Max(total, volume->bytes.total) - Min(total, volume->bytes.total) <= total / 100;
}

/* Returns the known volume for a directory's device and size, and creates an entry if there is none. */
static KnownVolume *
find_volume(dev_t device, const struct statvfs *space)
{
	MemoryContext former;
	KnownVolume *known;
	ListCell   *cell;

	/*
	 * The size has to match as well, because directories on one device that
	 * have quotas of their own count as different volumes.  They differ in
	 * the size that statvfs() reports.
	 */
	foreach(cell, known_volumes)
	{
		known = lfirst(cell);
		if (known->device == device &&
			(known->volume.uses == 0 || has_size(&known->volume, space)))
			return known;
	}
	former = MemoryContextSwitchTo(TopMemoryContext);
	known = palloc0(sizeof(*known));
	known->device = device;
	known_volumes = lappend(known_volumes, known);
	MemoryContextSwitchTo(former);
	return known;
}

/*
 * Stores a result of statvfs() in the volume.  If it is called several times within one sample of all
 * volumes, the largest free amounts are kept.
 */
static void
observe_space(Volume *volume, const struct statvfs *space)
{
	volume->bytes.total = (uint64) space->f_blocks * space->f_frsize;
	volume->bytes.free = Max(volume->bytes.free, (uint64) space->f_bavail * space->f_frsize);
	volume->inodes.total = space->f_files;
	volume->inodes.free = Max(volume->inodes.free, space->f_favail);
}

/*
 * Records that a directory with that use is on its volume, and measures the volume if this is the
 * first such directory in this sample.  A missing or broken directory is skipped; the test writes of
 * the health checks report it.
 */
static void
add_directory(const char *path, uint8 use, Oid tablespace)
{
	struct stat status;
	struct statvfs space;
	KnownVolume *known;

	if (stat(path, &status) != 0 || statvfs(path, &space) != 0)
		return;
	known = find_volume(status.st_dev, &space);
	if (known->volume.uses == 0)
	{
		known->path = path;
		known->volume.tablespace = tablespace;
		observe_space(&known->volume, &space);
	}
	known->volume.uses |= use;
}

static void
add_tablespaces(void)
{
	DIR		   *directory = opendir("pg_tblspc");
	struct dirent *entry;

	if (directory == NULL)
		return;
	/* cppcheck-suppress readdirCalled; there is one thread */
	while ((entry = readdir(directory)) != NULL)
	{
		if (atooid(entry->d_name) != InvalidOid)
			add_directory(psprintf("pg_tblspc/%s", entry->d_name), VOLUME_TABLESPACE, atooid(entry->d_name));
	}
	closedir(directory);
}

/*
 * Sets the levels that say how short a volume is of bytes and of inodes, for which it first counts the
 * files that sessions have created if the volume is nearly full.  It also sets the directory by which
 * messages name the volume.
 */
static void
judge_volume(KnownVolume *known)
{
	Volume	   *volume = &known->volume;
	char		resolved[PATH_MAX];
	struct statvfs space;

	if (room_rules_is_short(volume, &known->past, wal_segment_size))
	{
		/*
		 * Measure again after counting the sessions' files.  A file that was
		 * removed before it could be counted then shows as free space.
		 */
		session_files_count(known->device, volume);
		if (statvfs(known->path, &space) == 0)
			observe_space(volume, &space);
	}
	room_rules_judge(volume, &known->past, wal_segment_size);
	strlcpy(volume->directory,
			room_rules_volume_level(volume) != RAFT_ROOM_ENOUGH && realpath(known->path, resolved) != NULL ?
			resolved : known->path, sizeof(volume->directory));
}

/*
 * Appends a volume to the list.  If the list is full, the volume replaces the last of those with the
 * least shortage of space, provided that its own shortage is worse.
 */
static void
report_volume(VolumeList *list, const Volume *volume)
{
	Volume	   *best = &list->items[0];

	if (list->count < ROOM_MAX_VOLUMES)
	{
		list->items[list->count++] = *volume;
		return;
	}
	for (Volume *other = list->items; other < list->items + list->count; other++)
	{
		if (room_rules_volume_level(other) <= room_rules_volume_level(best))
			best = other;
	}
	if (room_rules_volume_level(best) < room_rules_volume_level(volume))
		*best = *volume;
}

/* Begins a sample: finds the volumes of the server's directories, and reads their free space. */
static void
find_volumes(void)
{
	ListCell   *cell;

	foreach(cell, known_volumes)
	{
		memset(&((KnownVolume *) lfirst(cell))->volume, 0, sizeof(Volume));
	}
	add_directory(DataDir, VOLUME_DATA, InvalidOid);
	add_directory(XLOGDIR, VOLUME_WAL, InvalidOid);
	add_tablespaces();
	add_directory(guc_state_directory, VOLUME_STATE, InvalidOid);
}

bool
volumes_any_is_full(void)
{
	ListCell   *cell;

	find_volumes();
	foreach(cell, known_volumes)
	{
		const KnownVolume *known = lfirst(cell);

		if (room_rules_is_short(&known->volume, &known->past, wal_segment_size))
			return true;
	}
	return false;
}

void
volumes_measure(VolumeList *list)
{
	ListCell   *cell;

	find_volumes();
	memset(list, 0, sizeof(*list));
	foreach(cell, known_volumes)
	{
		KnownVolume *known = lfirst(cell);

		if (known->volume.uses == 0)
		{
			known_volumes = foreach_delete_current(known_volumes, cell);
			pfree(known);
			continue;
		}
		judge_volume(known);
		report_volume(list, &known->volume);
	}
}
