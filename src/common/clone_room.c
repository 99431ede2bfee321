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

#include "common/logging.h"
#endif

#include <dirent.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "common/clone_room.h"

/* The unit of st_blocks. */
#define STAT_BLOCK_SIZE		512

/* The name of a WAL segment has this length.  That of a relation's file is shorter. */
#define WAL_NAME_LENGTH		24

/*
 * Adds the sizes of the relation files under "path" to *size, and the space that they take to *taken.  It follows
 * no symbolic links, and skips files that are on another device or have several names.
 */
static void
add_relation_files(const char *path, dev_t device, uint64 *size, uint64 *taken)
{
	DIR		   *directory = opendir(path);
	const struct dirent *entry;

	if (directory == NULL)
		return;
	/* cppcheck-suppress readdirCalled; there is one thread */
	while ((entry = readdir(directory)) != NULL)
	{
		const char *name = entry->d_name;
		char		inner[MAXPGPATH];
		struct stat file;

		if (name[0] == '.' || snprintf(inner, sizeof(inner), "%s/%s", path, name) >= MAXPGPATH ||
			lstat(inner, &file) != 0 || file.st_dev != device)
			continue;
		if (S_ISDIR(file.st_mode))
			add_relation_files(inner, device, size, taken);
		else if (S_ISREG(file.st_mode) && file.st_nlink == 1 && name[0] >= '1' && name[0] <= '9' &&
				 strlen(name) < WAL_NAME_LENGTH)
		{
			*size += file.st_size;
			*taken += (uint64) file.st_blocks * STAT_BLOCK_SIZE;
		}
	}
	closedir(directory);
}

/*
 * Returns the space that "bytes" of new data will take in a directory, if they are compressed as well as the old
 * data there is.  "used_bytes" is the space that is in use on the whole volume.  It is a second limit on what
 * the old data takes, for a file system such as Btrfs, which reports the blocks of a file as if uncompressed.
 */
static uint64
after_compression(uint64 bytes, const char *directory, dev_t device, uint64 used_bytes)
{
	uint64		size = 0;
	uint64		taken = 0;

	add_relation_files(directory, device, &size, &taken);
	taken = Min(taken, used_bytes);
	return taken < size ? (uint64) ((double) bytes * taken / size) : bytes;
}

/* Called if a volume could not be measured.  A command then ends, whereas the server has to try its clone. */
static ClonePlace
leave_unmeasured(ClonePlace place)
{
#ifdef FRONTEND
	if (errno != ENOENT && errno != ENOTDIR)
		pg_fatal("could not determine the free space of \"%s\": %m", place.directory);
#endif
	return place;
}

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
			return leave_unmeasured(place);
		get_parent_directory(path);
	}
	if (statvfs(path, &space) != 0)
		return leave_unmeasured(place);
	place.device = status.st_dev;
	place.total_bytes = (uint64) space.f_blocks * space.f_frsize;
	place.free_bytes = (uint64) space.f_bavail * space.f_frsize;
	if (bytes > 0)
		place.bytes = after_compression(bytes, directory, status.st_dev,
										(uint64) (space.f_blocks - space.f_bfree) * space.f_frsize);
	return place;
}

CloneSizes
clone_room_read_sizes(const PGresult *rows)
{
	CloneSize  *items = palloc((PQntuples(rows) + 1) * sizeof(CloneSize));
	CloneSizes	sizes = {.items = items,.count = PQntuples(rows)};

	for (int row = 0; row < sizes.count; row++)
	{
		items[row].oid = atooid(PQgetvalue(rows, row, 0));
		items[row].bytes = strtou64(PQgetvalue(rows, row, 1), NULL, 10);
		sizes.segment_bytes = strtou64(PQgetvalue(rows, row, 2), NULL, 10);
	}
	return sizes;
}

/* Measures the place of the data directory or of a tablespace, if the source has a size for it. */
static void
measure_part(ClonePart *part, const CloneSizes *sizes)
{
	for (int i = 0; i < sizes->count; i++)
	{
		if (sizes->items[i].oid == part->oid)
			part->place = clone_room_measure(part->place.directory, sizes->items[i].bytes);
	}
}

void
clone_room_assess(CloneRequest *request, const CloneSizes *sizes)
{
	if (sizes->count == 0)
		return;
	measure_part(&request->data, sizes);
	for (int i = 0; i < request->tablespace_count; i++)
		measure_part(&request->tablespaces[i], sizes);
	request->wal.place = clone_room_measure(request->wal.place.directory, clone_rules_wal_bytes(sizes->segment_bytes));
}

bool
clone_room_has_appeared(const CloneShortage *shortage)
{
	return clone_room_measure(shortage->directory, 0).free_bytes >= shortage->needed_bytes;
}
