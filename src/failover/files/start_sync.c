/*-------------------------------------------------------------------------
 *
 * start_sync.c
 *		Lets a start sync whole file systems, instead of one file after another.
 *
 * PostgreSQL's method "syncfs" has two gaps.  It misses a volume that is mounted within the data directory, such as at
 * pg_wal, so those are synced here.  And on some file systems, such as those of FUSE, syncfs() does not reach the
 * storage, so it is used only on those where it is known to.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/database_names.h"
#include "failover/files/start_sync.h"
#include "internals/setting_info.h"
#include "storage/fd.h"

#define METHOD_SETTING		"recovery_init_sync_method"

/* Not all versions of the kernel's header have these. */
#define TYPE_XFS			0x58465342
#define TYPE_ZFS			0x2fc12fc1

static bool
is_syncfs_durable(const char *path)
{
	static const uint32 types[] = {
		BTRFS_SUPER_MAGIC, EXT4_SUPER_MAGIC, F2FS_SUPER_MAGIC, NFS_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC, TMPFS_MAGIC,
		TYPE_XFS, TYPE_ZFS
	};
	struct statfs found;

	if (statfs(path, &found) != 0)
		return false;
	for (int i = 0; i < lengthof(types); i++)
	{
		if ((uint32) found.f_type == types[i])
			return true;
	}
	return false;
}

static bool
sync_file_system(const char *path)
{
	int			fd = open(path, O_RDONLY | O_CLOEXEC);
	bool		is_synced = fd >= 0 && syncfs(fd) == 0;

	if (fd >= 0)
		close(fd);
	return is_synced;
}

/* Returns whether PostgreSQL calls syncfs() for this directory. */
static bool
is_synced_by_postgres(const char *path, DatabasePart part)
{
	struct stat found;

	return part == PART_DATA_DIRECTORY || part == PART_LOCATION ||
		(part == PART_WAL && lstat(path, &found) == 0 && S_ISLNK(found.st_mode));
}

/*
 * Returns whether syncfs() covers a directory of the database and all below it, and syncs those of their file systems
 * that PostgreSQL would miss.  "parent" is NULL for the data directory.  After any error, the result is false.
 */
static bool
cover(const char *path, DatabasePart part, const struct stat *parent)
{
	struct stat found;
	DIR		   *directory;
	bool		is_covered = true;

	if (stat(path, &found) != 0)
		return errno == ENOENT;
	if ((parent == NULL || found.st_dev != parent->st_dev) &&
		!(is_syncfs_durable(path) && (is_synced_by_postgres(path, part) || sync_file_system(path))))
		return false;

	/* These have no directories, and may have very many files. */
	if (part == PART_DATABASE || part == PART_NUMBERED || !S_ISDIR(found.st_mode))
		return true;
	if ((directory = AllocateDir(path)) == NULL)
		return false;
	while (is_covered)
	{
		const struct dirent *entry;
		DatabasePart inner;

		errno = 0;
		/* cppcheck-suppress readdirCalled; there is one thread */
		if ((entry = readdir(directory)) == NULL)
		{
			is_covered = errno == 0;
			break;
		}
		inner = database_names_classify(part, entry->d_name);
		if (inner > PART_DATA_DIRECTORY && inner != PART_TEMPORARY)
			is_covered = cover(psprintf("%s/%s", path, entry->d_name), inner, &found);
	}
	FreeDir(directory);
	return is_covered;
}

void
start_sync_prepare(void)
{
	if (setting_info_find(METHOD_SETTING).source != PGC_S_DEFAULT)
		return;
	if (cover(".", PART_DATA_DIRECTORY, NULL))
		SetConfigOption(METHOD_SETTING, "syncfs", PGC_POSTMASTER, PGC_S_DYNAMIC_DEFAULT);
	else
		ereport(LOG,
				(errmsg("%s keeps its default, with which a restart in place syncs each file", METHOD_SETTING),
				 errdetail("It is not certain that syncfs() covers all file systems of the database.")));
}
