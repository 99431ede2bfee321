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
	resolved = ctl_path_resolve(ctl_path_parent(absolute));
	return ctl_path(resolved, last_dir_separator(absolute) + 1);
}
