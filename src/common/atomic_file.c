/*-------------------------------------------------------------------------
 *
 * atomic_file.c
 *		Creates or replaces a small file atomically, so that no reader ever sees a part of it.
 *
 * PostgreSQL's durable_rename() cannot be used here: it reports errors itself, and in a client program
 * it exits.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/atomic_file.h"
#include "common/file_perm.h"

#ifndef FRONTEND
#include "storage/fd.h"
#else
#define pg_fsync(fd)	fsync(fd)
#endif

#define KEEP_FLAGS	(ATOMIC_FILE_KEEP_MODE | ATOMIC_FILE_KEEP_READERS | ATOMIC_FILE_KEEP_OWNER)

static void
close_keeping_errno(int fd)
{
	int			former_errno = errno;

	close(fd);
	errno = former_errno;
}

static void
remove_temporary(const AtomicFile *file)
{
	if (file->directory_fd == AT_FDCWD)
		(void) unlink(file->temporary);
	else
		(void) unlinkat(file->directory_fd, file->temporary, 0);
}

static bool
rename_temporary(const AtomicFile *file)
{
	if (file->directory_fd == AT_FDCWD)
		return rename(file->temporary, file->path) == 0;
	return renameat(file->directory_fd, file->temporary, file->directory_fd, file->path) == 0;
}

/*
 * Writes all bytes, and continues after a short or interrupted write.  Returns false, with errno set, on
 * failure.
 */
static bool
write_all(int fd, const char *bytes, size_t size)
{
	while (size > 0)
	{
		ssize_t		written = write(fd, bytes, size);

		if (written < 0 && errno == EINTR)
			continue;
		if (written == 0)
			errno = ENOSPC;
		if (written <= 0)
			return false;
		bytes += written;
		size -= written;
	}
	return true;
}

/*
 * Syncs a descriptor, and returns whether that succeeded.  In a server with fsync = off, nothing is synced
 * unless the flag ATOMIC_FILE_ALWAYS_SYNC is given.
 */
static bool
sync_as_asked(int fd, int flags)
{
	int			result;

	do
		result = (flags & ATOMIC_FILE_ALWAYS_SYNC) ? fsync(fd) : pg_fsync(fd);
	while (result != 0 && errno == EINTR);
	return result == 0;
}

/*
 * Gives the temporary file the owner, group and mode of the file that it will replace, if that exists.  Returns
 * false, with errno set, if less can be kept than the flags demand.
 */
static bool
keep_access(const AtomicFile *file)
{
	struct stat old;

	if (stat(file->path, &old) != 0)
		return errno == ENOENT;
	if (fchown(file->fd, old.st_uid, old.st_gid) != 0)
	{
		bool		has_group;

		if (file->flags & ATOMIC_FILE_KEEP_OWNER)
			return false;
		has_group = fchown(file->fd, (uid_t) -1, old.st_gid) == 0;
		if ((file->flags & ATOMIC_FILE_KEEP_READERS) && (old.st_mode & (has_group ? S_IRGRP : S_IROTH)) == 0)
			return false;
	}
	return fchmod(file->fd, old.st_mode & ACCESSPERMS) == 0;
}

/*
 * Syncs the directory that contains the file, and returns whether that succeeded.  As in PostgreSQL, it is no
 * failure if the directory cannot be read, or if its file system cannot sync directories.
 */
static bool
sync_directory_of(const AtomicFile *file)
{
	char		directory[PATH_MAX];
	int			fd;
	bool		is_synced;

	strlcpy(directory, file->path, sizeof(directory));
	get_parent_directory(directory);
	fd = openat(file->directory_fd, directory[0] != '\0' ? directory : ".", O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return errno == EACCES;
	is_synced = sync_as_asked(fd, file->flags) || errno == EBADF || errno == EINVAL;
	close_keeping_errno(fd);
	return is_synced;
}

const char *
atomic_file_begin(AtomicFile *file, const char *path, const char *temporary, int flags)
{
	return atomic_file_begin_at(file, AT_FDCWD, path, temporary, flags);
}

const char *
atomic_file_begin_at(AtomicFile *file, int directory_fd, const char *path, const char *temporary, int flags)
{
	const char *suffix = (flags & ATOMIC_FILE_CONCURRENT) ? ".XXXXXX" : ".tmp";

	file->directory_fd = directory_fd;
	file->flags = flags;
	if ((flags & KEEP_FLAGS) == 0 || realpath(path, file->path) == NULL)
	{
		/* An unseen link would be replaced in place of its target. */
		if ((flags & KEEP_FLAGS) != 0 && errno == EIO)
			return "resolve";
		strlcpy(file->path, path, sizeof(file->path));
	}
	if (strlen(file->path) + strlen(suffix) >= sizeof(file->temporary))
	{
		errno = ENAMETOOLONG;
		return "create";
	}
	if (temporary != NULL)
		strlcpy(file->temporary, temporary, sizeof(file->temporary));
	else
		snprintf(file->temporary, sizeof(file->temporary), "%s%s", file->path, suffix);

	/*
	 * Both branches create a new file, so no symbolic link is followed, and
	 * no other process has the file open.
	 */
	if (flags & ATOMIC_FILE_CONCURRENT)
		file->fd = mkostemp(file->temporary, O_CLOEXEC);
	else
	{
		remove_temporary(file);
		file->fd = openat(directory_fd, file->temporary, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, pg_file_create_mode);
	}
	if (file->fd < 0)
		return "create";
	if ((flags & KEEP_FLAGS) == 0 || keep_access(file))
		return NULL;
	atomic_file_cancel(file);
	return "keep owner and permissions of";
}

const char *
atomic_file_install(AtomicFile *file, const void *bytes, size_t size)
{
	const char *failed = NULL;

	if (!write_all(file->fd, bytes, size))
		failed = "write";
	else if ((file->flags & ATOMIC_FILE_NO_SYNC) == 0 && !sync_as_asked(file->fd, file->flags))
		failed = "fsync";
	else if (!rename_temporary(file))
		failed = "replace";
	if (failed != NULL)
		atomic_file_cancel(file);
	return failed;
}

const char *
atomic_file_finish(AtomicFile *file, const void *bytes, size_t size)
{
	const char *failed = atomic_file_install(file, bytes, size);

	if (failed != NULL)
		return failed;

	/*
	 * Sync the file again under its new name, as durable_rename() does, and
	 * then its directory.
	 */
	if ((file->flags & ATOMIC_FILE_NO_SYNC) == 0 && !(sync_as_asked(file->fd, file->flags) && sync_directory_of(file)))
		failed = "fsync";
	close_keeping_errno(file->fd);
	return failed;
}

void
atomic_file_cancel(AtomicFile *file)
{
	int			former_errno = errno;

	close(file->fd);
	remove_temporary(file);
	errno = former_errno;
}

const char *
atomic_file_write(const char *path, const void *bytes, size_t size, int flags)
{
	AtomicFile	file;
	const char *failed = atomic_file_begin(&file, path, NULL, flags);

	return failed != NULL ? failed : atomic_file_finish(&file, bytes, size);
}
