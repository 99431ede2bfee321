/*-------------------------------------------------------------------------
 *
 * atomic_file.c
 *		Creates or replaces a small file, so that it is never there in part.
 *
 * durable_rename() will not do: it reports errors itself, and in a program it exits.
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

static bool
sync_as_asked(int fd, int flags)
{
	int			result;

	do
		result = (flags & ATOMIC_FILE_ALWAYS_SYNC) ? fsync(fd) : pg_fsync(fd);
	while (result != 0 && errno == EINTR);
	return result == 0;
}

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

/* As PostgreSQL does, this accepts a directory that cannot be read, or synced at all. */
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
		strlcpy(file->path, path, sizeof(file->path));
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
	 * Either way the file is new: no link is followed, and nobody has it
	 * open.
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

	/* The file once more, as in durable_rename(). */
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
