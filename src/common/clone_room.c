/*-------------------------------------------------------------------------
 *
 * clone_room.c
 *		Measures what a clone needs, and what the volumes of this host have.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include <sys/stat.h>
#include <sys/statvfs.h>

#include "common/clone_room.h"

ClonePlace
clone_room_measure(const char *directory, uint64 bytes)
{
	ClonePlace	place = {.directory = directory,.bytes = bytes};
	char		path[MAXPGPATH];
	struct stat status;
	struct statvfs space;

	strlcpy(path, directory, sizeof(path));
	while (stat(path, &status) != 0)
	{
		if (errno != ENOENT || strrchr(path, '/') == NULL || strcmp(path, "/") == 0)
			return place;
		get_parent_directory(path);
	}
	if (statvfs(path, &space) != 0)
		return place;
	place.device = status.st_dev;
	place.total_bytes = (uint64) space.f_blocks * space.f_frsize;
	place.free_bytes = (uint64) space.f_bavail * space.f_frsize;
	return place;
}

bool
clone_room_has_appeared(const CloneShortage *shortage)
{
	return clone_room_measure(shortage->directory, 0).free_bytes >= shortage->needed_bytes;
}
