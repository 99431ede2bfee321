/*-------------------------------------------------------------------------
 *
 * files.c
 *		Reads and changes files.  Changes are durable, and any error ends the program.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/lib/wait.h"
#include "common/atomic_file.h"
#include "common/file_utils.h"
#include "pqexpbuffer.h"

/* The largest file that ctl_file_read() accepts.  It is generous, as a generated configuration file may be long. */
#define FILE_MAX_BYTES	(16 * CTL_INPUT_MAX_BYTES)

/* How long a lock is tried.  The children of a command that was just killed hold its lock for a moment longer. */
#define LOCK_LIMIT_US	(2 * US_PER_S)

int
ctl_file_open(const char *path, int flags)
{
	int			fd = open(path, flags | O_CLOEXEC);

	if (fd < 0 && !ctl_file_error_is_absence())
		ctl_fail_at_file("could not open file \"%s\": %m", path);
	return fd;
}

char *
ctl_file_read_link(const char *path)
{
	char		target[PATH_MAX] = "";
	int			length = (int) readlink(path, target, sizeof(target) - 1);

	if (length < 0 && errno != EINVAL && !ctl_file_error_is_absence())
		ctl_fail_at_file("could not read symbolic link \"%s\": %m", path);
	return length >= 0 ? ctl_path(ctl_path_parent(path), target) : NULL;
}

void
ctl_file_write_link(const char *path, const char *target)
{
	const char *temporary = psprintf("%s.new", path);

	(void) unlink(temporary);
	if (symlink(target, temporary) != 0)
		ctl_fail_at_file("could not create symbolic link \"%s\": %m", temporary);
	ctl_file_rename(temporary, path);
}

/*
 * Reads a whole file, or the standard input for "-", like ctl_file_read().  Fails if it has more than "limit"
 * bytes.
 */
static char *
read_at_most(const char *path, int limit, size_t *length)
{
	int			fd = strcmp(path, "-") != 0 ? open(path, O_RDONLY | O_CLOEXEC) : dup(STDIN_FILENO);
	PQExpBufferData text;
	char		block[8192];
	ssize_t		count;

	if (fd < 0 && ctl_file_error_is_absence())
		return NULL;
	if (fd < 0)
		ctl_fail_at_file("could not open file \"%s\": %m", path);
	initPQExpBuffer(&text);
	while ((count = read(fd, block, sizeof(block))) > 0 && !PQExpBufferDataBroken(text))
	{
		if (text.len + count > limit)
			pg_fatal("file \"%s\" is larger than %d MB", path, limit / (1024 * 1024));
		appendBinaryPQExpBuffer(&text, block, count);
	}
	if (count != 0)
		ctl_fail_at_file("could not read file \"%s\": %m", path);
	close(fd);
	if (length)
		*length = text.len;
	return text.data;
}

char *
ctl_file_read(const char *path, size_t *length)
{
	return read_at_most(path, FILE_MAX_BYTES, length);
}

char *
ctl_file_read_input(const char *path)
{
	return ctl_file_read_input_bytes(path, NULL);
}

char *
ctl_file_read_input_bytes(const char *path, size_t *length)
{
	return read_at_most(path, CTL_INPUT_MAX_BYTES, length);
}

/*
 * Replaces a file atomically.  The temporary file ends in ".new" rather than the usual ".tmp", because ALTER
 * SYSTEM may be writing postgresql.auto.conf.tmp at the same time.
 */
void
ctl_file_write_bytes(const char *path, const char *bytes, size_t length, mode_t mode)
{
	char	   *resolved = ctl_path_resolve(path);
	char	   *temporary = psprintf("%s.new", resolved);
	AtomicFile	file;
	const char *failed = atomic_file_begin(&file, path, temporary, ATOMIC_FILE_KEEP_MODE);

	if (!failed && mode != 0 && fchmod(file.fd, mode) != 0)
	{
		atomic_file_cancel(&file);
		failed = "set permissions of";
	}
	if (failed || (failed = atomic_file_finish(&file, bytes, length)) != NULL)
		ctl_fail_at_file("could not %s file \"%s\": %m", failed, path);
	free(resolved);
	free(temporary);
}

void
ctl_file_write(const char *path, const char *text)
{
	ctl_file_write_bytes(path, text, strlen(text), 0);
}

void
ctl_file_lock(const char *path)
{
	int			fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		ctl_fail_at_file("could not open \"%s\": %m", path);
	ctl_file_lock_open(fd, path);
}

void
ctl_file_lock_open(int fd, const char *path)
{
	CtlWait		wait = ctl_wait_begin_fixed(LOCK_LIMIT_US);

	while (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
	{
		if (!ctl_wait_for(&wait, NULL))
			pg_fatal("another pg_leaderctl is working on \"%s\"", path);
	}
}

void
ctl_file_rename(const char *from, const char *to)
{
	if (rename(from, to) != 0)
		ctl_fail_at_file("could not rename \"%s\" to \"%s\": %m", from, to);
	(void) fsync_parent_path(to);
	(void) fsync_parent_path(from);
}

bool
ctl_file_try_remove(const char *path)
{
	struct stat found;

	if (lstat(path, &found) != 0)
		return ctl_file_error_is_absence();
	if (S_ISDIR(found.st_mode) ? !rmtree(path, true) : unlink(path) != 0)
		return false;
	(void) fsync_parent_path(path);
	return true;
}

void
ctl_file_remove(const char *path)
{
	if (!ctl_file_try_remove(path))
		ctl_fail_at_file("could not remove \"%s\": %m", path);
}
