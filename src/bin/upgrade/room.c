/*-------------------------------------------------------------------------
 *
 * room.c
 *		Keeps a full disk from stopping an upgrade halfway.
 *
 * A *reserve* is a file that is removed when its volume is nearly full.  It makes room for the records, and for the
 * start and the promotion of the server.
 *
 * Before the exchange, the way back begins by removing the scratch files, and writes no record.  From the
 * exchange on, both ways have to write before they may remove either version.  So the volume of the data directory
 * gets its reserve then.  If pg_wal has another volume, there are no scratch files on that, so it gets its reserve as
 * soon as the host is verified.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/upgrade/upgrade.h"
#include "common/file_perm.h"

/* A promotion copies a segment and may begin the next.  The third is for the small files. */
#define RESERVE_SEGMENTS	3

#define MB	(1024 * 1024)

static int64
segment_bytes(const Upgrade *upgrade)
{
	return ctl_upgrade_control(upgrade->local).segment_bytes;
}

/* Returns the real path of pg_wal if that is on another volume than the data directory, or else NULL. */
static char *
separate_wal_path(const Upgrade *upgrade)
{
	const char *path = ctl_local_data_file(upgrade->local, "pg_wal");
	struct stat data;
	struct stat wal;

	if (!ctl_file_stat(upgrade->local->data_directory, &data) || !ctl_file_stat(path, &wal) ||
		data.st_dev == wal.st_dev)
		return NULL;
	return ctl_path_resolve(path);
}

/* ----------
 * Measuring
 * ----------
 */

static void
verify_volume(const char *directory, int64 needed, const char *purpose)
{
	int64		room = ctl_upgrade_tree_room(directory);

	if (room < needed)
		ctl_fail(psprintf("the volume of \"%s\" has too little room", directory),
				 psprintf("%s need " INT64_FORMAT " MB, and " INT64_FORMAT " MB are free.",
						  purpose, needed / MB, room / MB), NULL);
}

void
ctl_upgrade_room_verify_data(Upgrade *upgrade)
{
	if (!upgrade->has_room)
		verify_volume(upgrade->local->data_directory,
					  ctl_upgrade_rules_room(ctl_upgrade_shadow_size(upgrade), segment_bytes(upgrade)),
					  "The copies of the catalogs");
	upgrade->has_room = true;
}

/* The reserve must leave as much as it takes, since the server may just have been started, and await its promotion. */
void
ctl_upgrade_room_verify_wal(const Upgrade *upgrade)
{
	const char *wal = separate_wal_path(upgrade);

	if (wal)
		verify_volume(wal, 2 * RESERVE_SEGMENTS * segment_bytes(upgrade), "The new WAL and a reserve");
}

char *
ctl_upgrade_room_describe(const Upgrade *upgrade)
{
	const char *const directories[] = {separate_wal_path(upgrade), upgrade->local->data_directory};

	for (size_t i = 0; i < lengthof(directories); i++)
	{
		if (directories[i] && ctl_upgrade_tree_room(directories[i]) < segment_bytes(upgrade))
			return psprintf("The volume of \"%s\" is full.", directories[i]);
	}
	return NULL;
}

/* ----------
 * The reserves
 * ----------
 */

static void
create_reserve(const Upgrade *upgrade, const char *path)
{
	int64		bytes = RESERVE_SEGMENTS * segment_bytes(upgrade);
	int			fd = ctl_upgrade_tree_create(path, pg_file_create_mode);
	bool		has_reserve = posix_fallocate(fd, 0, bytes) == 0;

	/*
	 * Some file systems cannot allocate in advance.  Nor is a lack of room
	 * for this a reason to give up.
	 */
	ctl_upgrade_tree_close(fd, path);
	if (!has_reserve)
		ctl_file_remove(path);
}

void
ctl_upgrade_room_reserve_wal(const Upgrade *upgrade)
{
	const char *path = ctl_local_data_file(upgrade->local, WAL_RESERVE);

	if (!separate_wal_path(upgrade) || ctl_file_exists(path))
		return;
	ctl_directory_make(ctl_path_parent(path));
	create_reserve(upgrade, path);
}

void
ctl_upgrade_room_reserve(const Upgrade *upgrade)
{
	create_reserve(upgrade, ctl_upgrade_path(upgrade, WORK_RESERVE));
	ctl_upgrade_room_reserve_wal(upgrade);
}

void
ctl_upgrade_room_make(const Upgrade *upgrade)
{
	const char *const paths[] = {
		ctl_upgrade_path(upgrade, WORK_RESERVE), ctl_local_data_file(upgrade->local, WAL_RESERVE)
	};

	for (size_t i = 0; i < lengthof(paths); i++)
	{
		struct stat reserve;

		if (stat(paths[i], &reserve) == 0 && ctl_upgrade_tree_room(ctl_path_parent(paths[i])) < reserve.st_size)
			(void) ctl_upgrade_discard(paths[i]);
	}
}
