/*-------------------------------------------------------------------------
 *
 * path.c
 *		Puts the paths of files together, and takes them apart.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>

#include "bin/lib/path.h"
#include "common/logging.h"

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

const char *
ctl_path_below(const char *directory, const char *path)
{
	size_t		length = strlen(directory);

	return strncmp(path, directory, length) == 0 && path[length] == '/' ? path + length + 1 : NULL;
}

char *
ctl_path_resolve(const char *path)
{
	char	   *absolute = make_absolute_path(path);
	char	   *resolved = realpath(absolute, NULL);

	if (resolved)
		return resolved;

	/* A path that is closed to this user fails when it is used. */
	if (errno != ENOENT && errno != ENOTDIR && errno != EACCES)
		pg_fatal("could not resolve path \"%s\": %m", absolute);
	resolved = ctl_path_resolve(ctl_path_parent(absolute));
	return ctl_path(resolved, last_dir_separator(absolute) + 1);
}

/* Returns whether the file exists, or fails if that cannot be told. */
static bool
read_identity(const char *path, struct stat *found)
{
	if (stat(path, found) == 0)
		return true;
	if (errno != ENOENT && errno != ENOTDIR)
		pg_fatal("could not access \"%s\": %m", path);
	return false;
}

bool
ctl_path_is_same(const char *one, const char *other)
{
	struct stat of_one;
	struct stat of_other;

	if (strcmp(one, other) == 0)
		return true;
	if (read_identity(one, &of_one) && read_identity(other, &of_other))
		return of_one.st_dev == of_other.st_dev && of_one.st_ino == of_other.st_ino;
	return strcmp(ctl_path_resolve(one), ctl_path_resolve(other)) == 0;
}
