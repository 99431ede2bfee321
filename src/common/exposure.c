/*-------------------------------------------------------------------------
 *
 * exposure.c
 *		Tells whether a server gives a file away to the roles that may copy its data.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"

#include "common/logging.h"
#endif

#include <dirent.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/exposure.h"

/* Links are looked for this deep in the data directory, which covers pg_tblspc, but not the files of the tables. */
#define LINK_LEVELS		2

/* How many links that lead to nothing yet are followed in a row. */
#define MOST_DANGLING	8

/*
 * Called after a path could not be read.  pg_leaderctl then ends, as it would put secrets where it has seen no link.
 * What is missing, or lastingly closed to the server's user, gives nothing away.  The server only reports what it sees.
 */
static void
check_unread(const char *path)
{
#ifdef FRONTEND
	int			error = errno;

	if (error == ENOENT || error == ENOTDIR || error == ELOOP || error == EINVAL ||
		(error == EACCES && access(path, R_OK) != 0 && errno == EACCES))
		return;
	pg_fatal("could not access \"%s\": %s", path, strerror(error));
#endif
}

static char *
resolve_at_most(const char *path, int links)
{
	char		buffer[PATH_MAX] = "";
	const char *slash = strrchr(path, '/');
	char	   *parent;

	if (realpath(path, buffer) != NULL)
		return pstrdup(buffer);
	check_unread(path);
	if (slash == NULL || slash == path)
		return pstrdup(path);
	parent = resolve_at_most(pnstrdup(path, slash - path), links);
	memset(buffer, 0, sizeof(buffer));
	if (readlink(path, buffer, sizeof(buffer) - 1) < 0)
		check_unread(path);
	if (links == 0 || buffer[0] == '\0')
		return psprintf("%s%s", parent, slash);
	return resolve_at_most(is_absolute_path(buffer) ? buffer : psprintf("%s/%s", parent, buffer), links - 1);
}

/* Returns the path without symbolic links.  It need not exist. */
static char *
resolve(const char *path)
{
	char	   *resolved = resolve_at_most(path, MOST_DANGLING);

	canonicalize_path(resolved);
	return resolved;
}

static bool
examine(const char *path, struct stat *found)
{
	if (stat(path, found) == 0)
		return true;
	check_unread(path);
	return false;
}

/* Is "directory" the same as "path", or as a directory above it?  A bind mount may give it a second name. */
static bool
is_within(const char *directory, const char *path)
{
	struct stat wanted;
	struct stat found;

	if (strcmp(directory, "/") == 0 || path_is_prefix_of_path(directory, path))
		return true;
	if (!examine(directory, &wanted))
		return false;
	for (char *above = pstrdup(path); strlen(above) > 1; get_parent_directory(above))
	{
		if (examine(above, &found) && found.st_dev == wanted.st_dev && found.st_ino == wanted.st_ino)
			return true;
	}
	return false;
}

/* Returns the next entry of a directory, or NULL. */
static const struct dirent *
next_entry(DIR *entries, const char *directory)
{
	const struct dirent *entry;

	errno = 0;
	/* cppcheck-suppress readdirCalled; there is one thread */
	if ((entry = readdir(entries)) == NULL && errno != 0)
		check_unread(directory);
	return entry;
}

/*
 * Looks in the directory, at most "levels" deep, for a link or a bind mount by which "target" can be reached.  Returns
 * a phrase that names it, or NULL.  "inode" is that of the target, and spares examining all other plain files.
 */
static char *
find_way(const char *directory, const char *target, ino_t inode, int levels)
{
	DIR		   *entries = opendir(directory);
	const struct dirent *entry;
	char	   *found = NULL;

	if (entries == NULL)
		check_unread(directory);
	while (entries != NULL && found == NULL && (entry = next_entry(entries, directory)) != NULL)
	{
		char	   *path;
		struct stat file;

		if ((entry->d_type == DT_REG && entry->d_ino != inode) ||
			strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		path = psprintf("%s/%s", directory, entry->d_name);
		if (lstat(path, &file) != 0)
			check_unread(path);
		else if (is_within(S_ISLNK(file.st_mode) ? resolve(path) : path, target))
			found = psprintf("can be reached through %s\"%s\"",
							 S_ISLNK(file.st_mode) ? "the symbolic link " : "", path);
		else if (levels > 1)
			found = find_way(path, target, inode, levels - 1);
	}
	if (entries != NULL)
		closedir(entries);
	return found;
}

const char *
exposure_of(const char *path, const char *data_directory, const char *log_directory)
{
	const char *real = resolve(path);
	struct stat file;
	ino_t		inode = examine(real, &file) ? file.st_ino : 0;
	const char *way;

	if (is_within(data_directory, path) || is_within(resolve(data_directory), real))
		return "is within the data directory";
	way = find_way(data_directory, real, inode, LINK_LEVELS);

	/* PostgreSQL gives no access to a relative one beyond the data directory. */
	if (is_absolute_path(log_directory))
	{
		if (is_within(log_directory, path) || is_within(resolve(log_directory), real))
			return "is within log_directory";
		if (way == NULL)
			way = find_way(log_directory, real, inode, 1);
	}
	return way;
}
