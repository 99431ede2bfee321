/*-------------------------------------------------------------------------
 *
 * tree.c
 *		Creates and copies the many files of a database, without a sync for each.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "bin/lib/steps.h"
#include "bin/upgrade/upgrade.h"
#include "common/file_perm.h"

#define COPY_BYTES	(128 * 1024)

void
ctl_upgrade_tree_make(const char *directory)
{
	char	   *copy = pg_strdup(directory);

	if (pg_mkdir_p(copy, pg_dir_create_mode) != 0)
		ctl_fail_at_file("could not create directory \"%s\": %m", directory);
	pg_free(copy);
}

void
ctl_upgrade_tree_symlink(const char *target, const char *path)
{
	if (symlink(target, path) != 0)
		ctl_fail_at_file("could not create symbolic link \"%s\": %m", path);
}

int
ctl_upgrade_tree_create(const char *path, mode_t mode)
{
	int			fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);

	if (fd < 0)
		ctl_fail_at_file("could not create file \"%s\": %m", path);
	return fd;
}

void
ctl_upgrade_tree_write(int fd, const char *path, const char *bytes, size_t length)
{
	while (length > 0)
	{
		ssize_t		count = write(fd, bytes, length);

		if (count <= 0)
			ctl_fail_at_file("could not write file \"%s\": %m", path);
		bytes += count;
		length -= count;
	}
}

void
ctl_upgrade_tree_close(int fd, const char *path)
{
	if (close(fd) != 0)
		ctl_fail_at_file("could not write file \"%s\": %m", path);
}

void
ctl_upgrade_tree_copy(const char *from, const char *to)
{
	static char block[COPY_BYTES];
	int			source = open(from, O_RDONLY | O_CLOEXEC);
	int			target;

	if (source < 0 && errno == ENOENT)
		return;
	if (source < 0)
		ctl_fail_at_file("could not open file \"%s\": %m", from);
	target = ctl_upgrade_tree_create(to, pg_file_create_mode);
	for (;;)
	{
		ssize_t		count = read(source, block, sizeof(block));

		if (count < 0)
			ctl_fail_at_file("could not read file \"%s\": %m", from);
		if (count == 0)
			break;
		ctl_upgrade_tree_write(target, to, block, count);
	}
	close(source);
	ctl_upgrade_tree_close(target, to);
}

void
ctl_upgrade_tree_sync(const char *directory)
{
	int			fd = open(directory, O_RDONLY | O_CLOEXEC);
	int			result = fd < 0 ? -1 : syncfs(fd);

	if (result != 0)
		ctl_fail_at_file("could not synchronize the file system of \"%s\": %m", directory);
	close(fd);
}

int64
ctl_upgrade_tree_room(const char *directory)
{
	struct statvfs volume;

	if (statvfs(directory, &volume) != 0)
		ctl_fail_at_file("could not determine the free space of \"%s\": %m", directory);
	return (int64) volume.f_bavail * (int64) volume.f_frsize;
}
