/*-------------------------------------------------------------------------
 *
 * files.c
 *		Reads and changes files.  Changes are durable, and any error ends the program.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/files.h"
#include "bin/lib/steps.h"
#include "common/atomic_file.h"
#include "common/file_perm.h"
#include "common/file_utils.h"
#include "pqexpbuffer.h"

/* A configuration file may be generated, and long. */
#define FILE_MAX_BYTES	(16 * CTL_INPUT_MAX_BYTES)

/* The children of a command that was killed hold its lock for a moment longer. */
#define LOCK_ATTEMPTS	40

char *
ctl_path(const char *directory, const char *name)
{
	char	   *path = is_absolute_path(name) ? pg_strdup(name) : psprintf("%s/%s", directory, name);

	canonicalize_path(path);
	return path;
}

char *
ctl_path_parent(const char *path)
{
	char	   *parent = pg_strdup(path);

	get_parent_directory(parent);
	return parent;
}

bool
ctl_file_exists(const char *path)
{
	struct stat found;

	return stat(path, &found) == 0;
}

bool
ctl_is_directory(const char *path)
{
	return ctl_file_exists(psprintf("%s/.", path));
}

/* The volumes of a container are often directories of one file system. */
bool
ctl_is_mount_point(const char *path)
{
	struct stat own;
	struct stat of_parent;

#ifdef STATX_ATTR_MOUNT_ROOT
	struct statx found;

	if (statx(AT_FDCWD, path, 0, 0, &found) == 0 && (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
		return true;
#endif
	return stat(path, &own) == 0 && stat(ctl_path_parent(path), &of_parent) == 0 && own.st_dev != of_parent.st_dev;
}

const char *
ctl_path_below(const char *directory, const char *path)
{
	size_t		length = strlen(directory);

	return strncmp(path, directory, length) == 0 && path[length] == '/' ? path + length + 1 : NULL;
}

char *
ctl_link_read(const char *path)
{
	char		target[PATH_MAX] = "";

	return readlink(path, target, sizeof(target) - 1) > 0 ? ctl_path(ctl_path_parent(path), target) : NULL;
}

void
ctl_link_write(const char *path, const char *target)
{
	const char *temporary = psprintf("%s.new", path);

	(void) unlink(temporary);
	if (symlink(target, temporary) != 0)
		pg_fatal("could not create symbolic link \"%s\": %m", temporary);
	ctl_file_rename(temporary, path);
}

bool
ctl_directory_is_writable(const char *path)
{
	if (access(psprintf("%s/.", path), W_OK | X_OK) == 0)
		return true;
	return errno == ENOENT && strlen(path) > 1 && ctl_directory_is_writable(ctl_path_parent(path));
}

static char *
read_at_most(const char *path, int limit, size_t *length)
{
	int			fd = strcmp(path, "-") != 0 ? open(path, O_RDONLY | O_CLOEXEC) : dup(STDIN_FILENO);
	PQExpBufferData text;
	char		block[8192];
	ssize_t		count;

	if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
		return NULL;
	if (fd < 0)
		pg_fatal("could not open file \"%s\": %m", path);
	initPQExpBuffer(&text);
	while ((count = read(fd, block, sizeof(block))) > 0 && !PQExpBufferDataBroken(text))
	{
		if (text.len + count > limit)
			pg_fatal("file \"%s\" is larger than %d MB", path, limit / (1024 * 1024));
		appendBinaryPQExpBuffer(&text, block, count);
	}
	if (count != 0)
		pg_fatal("could not read file \"%s\": %m", path);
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
	return read_at_most(path, CTL_INPUT_MAX_BYTES, NULL);
}

/* The temporary file is not the usual one: ALTER SYSTEM may be writing postgresql.auto.conf.tmp. */
void
ctl_file_write_bytes(const char *path, const char *bytes, size_t length, mode_t mode)
{
	char	   *resolved = realpath(path, NULL);
	char	   *temporary = psprintf("%s.new", resolved ? resolved : path);
	AtomicFile	file;
	const char *failed = atomic_file_begin(&file, path, temporary, ATOMIC_FILE_KEEP_MODE);

	if (!failed && mode != 0 && fchmod(file.fd, mode) != 0)
	{
		atomic_file_cancel(&file);
		failed = "set permissions of";
	}
	if (failed || (failed = atomic_file_finish(&file, bytes, length)) != NULL)
		pg_fatal("could not %s file \"%s\": %m", failed, path);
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
		pg_fatal("could not open \"%s\": %m", path);
	ctl_file_lock_open(fd, path);
}

void
ctl_file_lock_open(int fd, const char *path)
{
	for (int attempts = 1; flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK; attempts++)
	{
		if (attempts == LOCK_ATTEMPTS)
			pg_fatal("another pg_leaderctl is working on \"%s\"", path);
		ctl_steps_pause();
	}
}

void
ctl_file_rename(const char *from, const char *to)
{
	if (rename(from, to) != 0)
		pg_fatal("could not rename \"%s\" to \"%s\": %m", from, to);
	(void) fsync_parent_path(to);
	(void) fsync_parent_path(from);
}

void
ctl_file_remove(const char *path)
{
	struct stat found;

	if (lstat(path, &found) != 0)
		return;
	if (S_ISDIR(found.st_mode) ? !rmtree(path, true) : unlink(path) != 0)
		pg_fatal("could not remove \"%s\": %m", path);
	(void) fsync_parent_path(path);
}

void
ctl_directory_make(const char *path)
{
	char	   *copy = pg_strdup(path);

	if (pg_mkdir_p(copy, pg_dir_create_mode) != 0)
		pg_fatal("could not create directory \"%s\": %m", path);

	/* Any directory on the way may be new, also from an interrupted run. */
	for (char *slash; (slash = strrchr(copy, '/')) != NULL;)
	{
		slash[1] = '\0';
		if (access(copy, W_OK) == 0)
			(void) fsync_fname(copy, true);
		slash[0] = '\0';
	}
	free(copy);
}

char	  **
ctl_directory_list(const char *path)
{
	struct dirent **entries = NULL;
	int			count = scandir(path, &entries, NULL, alphasort);
	char	  **names = pg_malloc0((Max(count, 0) + 1) * sizeof(char *));
	int			used = 0;

	for (int i = 0; i < count; i++)
	{
		if (strcmp(entries[i]->d_name, ".") != 0 && strcmp(entries[i]->d_name, "..") != 0)
			names[used++] = pg_strdup(entries[i]->d_name);
		free(entries[i]);
	}
	free(entries);
	return names;
}

bool
ctl_is_listed(const char *word, const char *const *list)
{
	for (; *list; list++)
	{
		size_t		length = strlen(*list);

		if ((*list)[length - 1] == '*' ? pg_strncasecmp(word, *list, length - 1) == 0 :
			pg_strcasecmp(word, *list) == 0)
			return true;
	}
	return false;
}

void
ctl_directory_remove_listed(const char *directory, const char *const *names)
{
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		if (ctl_is_listed(*name, names))
			ctl_file_remove(ctl_path(directory, *name));
	}
}
