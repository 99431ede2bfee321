/*-------------------------------------------------------------------------
 *
 * file_trace.c
 *		Shows what a power failure could undo, for tests.
 *
 * A server and its programs load this by LD_PRELOAD.  The environment variable
 * FILE_TRACE names a folder.
 *
 * While its file "trace" exists, that gets a line for each change of a name, for each
 * sync, and for each directory that is removed.  A line has the event, the device and
 * inode of the directory, and the path.
 *
 * If its symbolic link "cut" exists, the first process that is about to write to a file
 * whose path ends as the link's target removes the link, and dies.
 *
 *-------------------------------------------------------------------------
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void
note(const char *event, const struct stat *directory, const char *path)
{
	char		trace[PATH_MAX];
	int			fd;

	snprintf(trace, sizeof(trace), "%s/trace", getenv("FILE_TRACE"));
	if ((fd = open(trace, O_WRONLY | O_APPEND)) < 0)
		return;
	dprintf(fd, "%s %ju:%ju %s\n", event, (uintmax_t) directory->st_dev, (uintmax_t) directory->st_ino, path);
	close(fd);
}

static int
note_change(int result, const char *path)
{
	char		copy[PATH_MAX];
	struct stat parent;

	snprintf(copy, sizeof(copy), "%s", path);
	if (result == 0 && stat(dirname(copy), &parent) == 0)
		note("change", &parent, path);
	return result;
}

int
rename(const char *from, const char *to)
{
	return note_change(note_change(renameat(AT_FDCWD, from, AT_FDCWD, to), to), from);
}

int
unlink(const char *path)
{
	return note_change(unlinkat(AT_FDCWD, path, 0), path);
}

int
mkdir(const char *path, mode_t mode)
{
	return note_change(mkdirat(AT_FDCWD, path, mode), path);
}

int
symlink(const char *target, const char *path)
{
	return note_change(symlinkat(target, AT_FDCWD, path), path);
}

int
rmdir(const char *path)
{
	struct stat directory;

	if (lstat(path, &directory) != 0 || unlinkat(AT_FDCWD, path, AT_REMOVEDIR) != 0)
		return -1;
	note("gone", &directory, path);
	return note_change(0, path);
}

int
fsync(int fd)
{
	struct stat found;

	if (fstat(fd, &found) == 0 && S_ISDIR(found.st_mode))
		note("sync", &found, "");
	return (int) syscall(SYS_fsync, fd);
}

static int
is_to_be_cut(int fd, const char *cut)
{
	char		ending[PATH_MAX] = "";
	char		path[PATH_MAX] = "";
	char		link[64];

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	return readlink(cut, ending, sizeof(ending) - 1) > 0 &&
		readlink(link, path, sizeof(path) - 1) >= (ssize_t) strlen(ending) &&
		strcmp(path + strlen(path) - strlen(ending), ending) == 0;
}

ssize_t
write(int fd, const void *bytes, size_t count)
{
	char		cut[PATH_MAX];
	int			former_errno = errno;

	snprintf(cut, sizeof(cut), "%s/cut", getenv("FILE_TRACE"));
	if (is_to_be_cut(fd, cut) && unlinkat(AT_FDCWD, cut, 0) == 0)
		raise(SIGKILL);
	errno = former_errno;
	return syscall(SYS_write, fd, bytes, count);
}
