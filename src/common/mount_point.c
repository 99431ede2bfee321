/*-------------------------------------------------------------------------
 *
 * mount_point.c
 *		Tells whether something is mounted at a directory.
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "common/mount_point.h"

/*
 * The kernel is asked by statx() if possible.  Comparing the device with that of the parent misses the volumes of a
 * container, which are often bind mounts from one file system.
 */
bool
mount_point_is(const char *path)
{
	char		parent[MAXPGPATH];
	struct stat own;
	struct stat of_parent;

#ifdef STATX_ATTR_MOUNT_ROOT
	struct statx found;

	if (statx(AT_FDCWD, path, 0, 0, &found) == 0 ? (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 : errno == EIO)
		return true;
#endif
	strlcpy(parent, path, sizeof(parent));
	get_parent_directory(parent);
	if (stat(path, &own) != 0 || stat(parent[0] != '\0' ? parent : ".", &of_parent) != 0)
		return errno != ENOENT && errno != ENOTDIR;
	return own.st_dev != of_parent.st_dev;
}
