/*-------------------------------------------------------------------------
 *
 * path.c
 *		Puts the paths of files together, and takes them apart.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <unistd.h>

#include "bin/lib/path.h"
#include "bin/lib/presence.h"
#include "bin/lib/steps.h"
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
	if (!ctl_file_error_is_absence() && (errno != EACCES || access(absolute, F_OK) == 0))
		ctl_fail_at_file("could not resolve path \"%s\": %m", absolute);
	resolved = ctl_path_resolve(ctl_path_parent(absolute));
	return ctl_path(resolved, last_dir_separator(absolute) + 1);
}

bool
ctl_path_is_same(const char *one, const char *other)
{
	struct stat of_one;
	struct stat of_other;

	if (strcmp(one, other) == 0)
		return true;
	if (ctl_file_stat(one, &of_one) && ctl_file_stat(other, &of_other))
		return of_one.st_dev == of_other.st_dev && of_one.st_ino == of_other.st_ino;
	return strcmp(ctl_path_resolve(one), ctl_path_resolve(other)) == 0;
}

static bool
is_closed(const char *path)
{
	return ctl_file_look(path) == CTL_UNSEEN && ctl_file_error_is_privacy(path);
}

bool
ctl_path_leads_to(const char *path, const char *target)
{
	return is_closed(path) || is_closed(target) ? strcmp(path, target) == 0 : ctl_path_is_same(path, target);
}

/* Returns what follows the shortest beginning of "path" that leads to "directory", or NULL if none does. */
static const char *
skip_directory(const char *directory, const char *path)
{
	for (const char *end = path; *end != '\0';)
	{
		end += 1 + strcspn(end + 1, "/");
		if (ctl_path_leads_to(pnstrdup(path, end - path), directory))
			return end + strspn(end, "/");
	}
	return NULL;
}

const char *
ctl_path_within(const char *directory, const char *path)
{
	const char *rest = ctl_path_below(directory, path);

	if (!rest)
		rest = skip_directory(directory, path);

	/* A link may also lead to something further down. */
	return rest || !is_absolute_path(path) ? rest : skip_directory(directory, ctl_path_resolve(path));
}

const char *
ctl_path_respell(const char *directory, const char *path)
{
	const char *rest = path ? ctl_path_within(directory, path) : NULL;

	return rest ? ctl_path(directory, rest) : path;
}
