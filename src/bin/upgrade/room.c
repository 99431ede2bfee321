/*-------------------------------------------------------------------------
 *
 * room.c
 *		Keeps a full disk, or a file that cannot be removed, from stopping an upgrade halfway.
 *
 * Before the exchange, the way back begins by removing the scratch files, and writes no record.  From the
 * exchange on, both ways have to write before they may remove either version.  So the node then keeps a *reserve*:
 * a file that is removed when the volume is nearly full.  It makes room for the records, and for the start and the
 * promotion of the server.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "bin/upgrade/upgrade.h"
#include "common/file_perm.h"

#define RESERVE_SEGMENTS	2

void
ctl_upgrade_room_reserve(const Upgrade *upgrade)
{
	const char *path = ctl_upgrade_path(upgrade, WORK_RESERVE);
	int64		bytes = RESERVE_SEGMENTS * ctl_upgrade_control_number(upgrade->local, "Bytes per WAL segment");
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
ctl_upgrade_room_make(const Upgrade *upgrade)
{
	const char *path = ctl_upgrade_path(upgrade, WORK_RESERVE);
	struct stat reserve;

	if (stat(path, &reserve) == 0 && ctl_upgrade_tree_room(upgrade->local->data_directory) < reserve.st_size)
		(void) ctl_upgrade_discard(path);
}

bool
ctl_upgrade_discard(const char *path)
{
	if (ctl_file_try_remove(path))
		return true;
	pg_log_warning("could not remove \"%s\": %m", path);
	pg_log_warning_hint("Nothing needs it any more.  Remove it yourself.");
	return false;
}
