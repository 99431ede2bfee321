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
#include <sys/stat.h>
#include <unistd.h>

#include "bin/node/files.h"
#include "bin/node/steps.h"
#include "common/atomic_file.h"
#include "common/file_utils.h"
#include "pqexpbuffer.h"

char *
ctl_path(const char *directory, const char *name)
{
	return is_absolute_path(name) ? pg_strdup(name) : psprintf("%s/%s", directory, name);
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

char *
ctl_file_read(const char *path, size_t *length)
{
	int			fd = path ? open(path, O_RDONLY | O_CLOEXEC) : dup(STDIN_FILENO);
	PQExpBufferData text;
	char		block[8192];
	ssize_t		count;

	if (!path)
		path = "-";
	if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
		return NULL;
	if (fd < 0)
		pg_fatal("could not open file \"%s\": %m", path);
	initPQExpBuffer(&text);
	while ((count = read(fd, block, sizeof(block))) > 0 && !PQExpBufferDataBroken(text))
		appendBinaryPQExpBuffer(&text, block, count);
	if (count != 0)
		pg_fatal("could not read file \"%s\": %m", path);
	close(fd);
	if (length)
		*length = text.len;
	return text.data;
}

/* The temporary file is not the usual one: ALTER SYSTEM may be writing postgresql.auto.conf.tmp. */
void
ctl_file_write_bytes(const char *path, const char *bytes, size_t length)
{
	char	   *resolved = realpath(path, NULL);
	char	   *temporary = psprintf("%s.new", resolved ? resolved : path);
	AtomicFile	file;
	const char *failed = atomic_file_begin(&file, path, temporary, ATOMIC_FILE_KEEP_MODE);

	if (failed || (failed = atomic_file_finish(&file, bytes, length)) != NULL)
		pg_fatal("could not %s file \"%s\": %m", failed, path);
	free(resolved);
	free(temporary);
}

void
ctl_file_write(const char *path, const char *text)
{
	ctl_file_write_bytes(path, text, strlen(text));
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

	if (pg_mkdir_p(copy, S_IRWXU) != 0)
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
