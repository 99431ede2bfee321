/*-------------------------------------------------------------------------
 *
 * database_walk.c
 *		Finds what lies among the files of a database without being a part of it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/database_walk.h"
#include "common/mount_point.h"
#include "common/server_files.h"

/* A walk that goes on ends at this number of findings. */
#define MOST_FINDINGS	30

typedef struct WalkFindings
{
	int			count;
	char	   *clauses[MOST_FINDINGS];
} WalkFindings;

typedef struct Walk
{
	int			wanted;			/* bits of DatabaseOddity */
	const char *space;			/* as for database_walk(); if NULL, no link to
								 * a tablespace is followed */
	WalkFindings *found;		/* if not NULL, the walk goes on, and collects
								 * its findings here */
} Walk;

static char *walk_part(const Walk *walk, const char *path, DatabasePart part);

static char *
join_path(const char *directory, const char *name)
{
	return psprintf("%s%s%s", directory, directory[0] != '\0' ? "/" : "", name);
}

/* Returns the next entry of a directory, other than "." and "..", or NULL after the last or with errno set. */
static const struct dirent *
next_entry(DIR *entries)
{
	const struct dirent *entry;

	errno = 0;
	/* cppcheck-suppress readdirCalled; there is one thread */
	while ((entry = readdir(entries)) != NULL)
	{
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			break;
	}
	return entry;
}

/* Returns whether an entry of a tablespace's location is this server's.  Servers of several versions can share it. */
static bool
is_own_space(const Walk *walk, const char *name)
{
	return strncmp(name, walk->space, strlen(walk->space)) == 0;
}

DatabasePart
database_walk_classify(DatabasePart parent, const char *directory, const char *name)
{
	DatabasePart part = database_names_classify(parent, name);
	char	   *path;
	struct stat found;

	/*
	 * The names of databases and slots are so plain that a user's file may
	 * have one.
	 */
	if (part != PART_DATABASE && part != PART_SLOT)
		return part;
	path = join_path(directory, name);
	if (lstat(path, &found) == 0 && S_ISREG(found.st_mode))
		part = PART_FOREIGN;
	pfree(path);
	return part;
}

/* Returns the clause about a finding if the walk has to end at it, and otherwise NULL. */
static char *
collect(const Walk *walk, char *clause)
{
	if (walk->found == NULL)
		return clause;
	walk->found->clauses[walk->found->count++] = clause;
	return walk->found->count == MOST_FINDINGS ? clause : NULL;
}

/* Does that for a path, if the walk looks for that kind of finding. */
static char *
report(const Walk *walk, DatabaseOddity oddity, const char *path)
{
	const char *predicate = "a mount point";

	if ((walk->wanted & oddity) == 0)
		return NULL;
	if (oddity == ODD_BESIDE || oddity == ODD_FOREIGN)
		predicate = "not part of the database";
	else if (oddity == ODD_TEMPORARY_VOLUME)
		predicate = "a mount point or a symbolic link";
	else if (oddity == ODD_LINK)
		predicate = "a symbolic link";
	else if (oddity == ODD_FALSE_TABLESPACE)
		predicate = "a file, with which no standby can start";
	return collect(walk, psprintf("\"%s\" is %s", path, predicate));
}

/* Reports a path after an attempt to read it, if errno shows a failure.  A running server may remove any file. */
static char *
report_error(const Walk *walk, const char *path)
{
	if ((walk->wanted & ODD_UNREADABLE) == 0 || errno == 0 || errno == ENOENT || errno == ENOTDIR)
		return NULL;
	return collect(walk, psprintf("\"%s\" cannot be read (%s)", path, strerror(errno)));
}

/* Does the same for a directory or its entry, unless another user keeps the directory closed. */
static char *
report_error_if_own(const Walk *walk, const char *directory, const char *path)
{
	int			error = errno;
	struct stat found;

	if (error == EACCES && lstat(directory, &found) == 0 && found.st_uid != geteuid())
		return NULL;
	errno = error;
	return report_error(walk, path);
}

/* Reports a foreign entry of a part of the database, by default as a finding of the kind "oddity". */
static char *
report_foreign(const Walk *walk, DatabasePart parent, DatabaseOddity oddity, const char *path)
{
	struct stat found;

	if (parent == PART_TABLESPACES && (walk->wanted & ODD_FALSE_TABLESPACE) != 0)
	{
		if (stat(path, &found) != 0)
			return report_error(walk, path);
		if (!S_ISDIR(found.st_mode))
			oddity = ODD_FALSE_TABLESPACE;
	}
	return report(walk, oddity, path);
}

/* Returns whether a path is known not to exist. */
static bool
is_absent(const char *path)
{
	return access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

/* Returns a clause if the walk looks for ODD_READ_ONLY, and the directory exists but cannot be written. */
static char *
check_writable(const Walk *walk, const char *directory)
{
	if ((walk->wanted & ODD_READ_ONLY) == 0 || is_absent(directory) || access(directory, R_OK | W_OK | X_OK) == 0)
		return NULL;
	return collect(walk, psprintf("\"%s\" cannot be written (%s)", directory, strerror(errno)));
}

/* Walks the entries of a directory.  A foreign one among them is a finding of the kind "if_foreign". */
static char *
walk_entries(const Walk *walk, const char *directory, DatabasePart parent, DatabaseOddity if_foreign)
{
	DIR		   *entries = opendir(directory);
	const struct dirent *entry;
	char	   *finding = NULL;

	if (entries == NULL)
		return report_error_if_own(walk, directory, directory);
	while (finding == NULL && (entry = next_entry(entries)) != NULL)
	{
		const char *name = entry->d_name;
		DatabasePart part = database_walk_classify(parent, directory, name);
		char	   *path;

		if (part == PART_DATABASES && walk->space != NULL && !is_own_space(walk, name))
			part = PART_FOREIGN;

		/*
		 * There can be millions of plain files, so spare them the call of
		 * lstat().
		 */
		if (part != PART_FOREIGN && entry->d_type == DT_REG)
			continue;
		path = join_path(directory, name);
		finding = part == PART_FOREIGN ? report_foreign(walk, parent, if_foreign, path) :
			walk_part(walk, path, part);
		pfree(path);
	}
	if (finding == NULL)
		finding = report_error(walk, directory);
	closedir(entries);
	return finding;
}

/*
 * Returns the path of this server's directory in a tablespace's location.  It need not exist.  Sets *finding if the
 * location cannot be read.
 */
static char *
find_own_space(const Walk *walk, const char *location, char **finding)
{
	DIR		   *entries = opendir(location);
	const struct dirent *entry;
	char	   *path;

	if (entries == NULL)
	{
		*finding = report_error_if_own(walk, location, location);
		return join_path(location, walk->space);
	}
	while ((entry = next_entry(entries)) != NULL)
	{
		if (database_names_classify(PART_LOCATION, entry->d_name) == PART_DATABASES &&
			is_own_space(walk, entry->d_name))
			break;
	}
	if (entry == NULL)
		*finding = report_error(walk, location);
	path = join_path(location, entry != NULL ? entry->d_name : walk->space);
	closedir(entries);
	return path;
}

/* Walks the tablespace to which a link of pg_tblspc leads. */
static char *
walk_location(const Walk *walk, const char *link)
{
	char		target[MAXPGPATH] = "";
	const char *location = link;
	char	   *files;
	char	   *finding = NULL;

	if (walk->space == NULL)
		return NULL;

	/* Users know the files by the location, so name them by that if possible. */
	if (readlink(link, target, sizeof(target) - 1) < 0 && (finding = report_error(walk, link)) != NULL)
		return finding;
	if (is_absolute_path(target))
		location = target;

	/*
	 * A location without this server's files need not be writable.  Its
	 * volume may be lost, and a clone then puts the tablespace elsewhere.
	 */
	files = find_own_space(walk, location, &finding);
	if (finding == NULL && !is_absent(files) && (finding = check_writable(walk, location)) == NULL)
		finding = check_writable(walk, files);
	pfree(files);
	return finding != NULL ? finding : walk_entries(walk, location, PART_LOCATION, ODD_BESIDE);
}

static char *
walk_part(const Walk *walk, const char *path, DatabasePart part)
{
	struct stat found;

	if (lstat(path, &found) != 0)
		return report_error(walk, path);
	if (S_ISLNK(found.st_mode))
	{
		if (part == PART_LOCATION)
			return walk_location(walk, path);
		if (part == PART_SCRATCH)
			return NULL;
		if (part == PART_TEMPORARY)
			return report(walk, ODD_TEMPORARY_VOLUME, path);

		/*
		 * A rejoin works within "global" instead of replacing it, also behind
		 * a link.
		 */
		if (part != PART_GLOBAL || (walk->wanted & ODD_LINK) != 0)
			return report(walk, ODD_LINK, path);
	}
	else if (!S_ISDIR(found.st_mode))
		return NULL;
	if (mount_point_is(path))
		return report(walk, part == PART_TEMPORARY || part == PART_SCRATCH ? ODD_TEMPORARY_VOLUME : ODD_MOUNT, path);
	return walk_entries(walk, path, part, ODD_FOREIGN);
}

char *
database_walk_part(const char *path, DatabasePart part, int wanted)
{
	const Walk	walk = {.wanted = wanted};

	return walk_part(&walk, path, part);
}

/* Returns whether an entry of the data directory is neither a part of the database nor emptied at each start. */
static bool
is_of_host(const char *name)
{
	static const char *const emptied[] = {EMPTIED_DIRECTORIES};

	for (size_t i = 0; i < lengthof(emptied); i++)
	{
		if (strcmp(name, emptied[i]) == 0)
			return false;
	}
	return database_names_classify(PART_DATA_DIRECTORY, name) < PART_DATA_DIRECTORY;
}

/* Looks for mount points below a directory, except for those in the database.  No link is followed. */
static char *
walk_host_files(const Walk *walk, const char *directory, bool is_data_directory)
{
	DIR		   *entries = opendir(directory[0] != '\0' ? directory : ".");
	const struct dirent *entry;
	char	   *finding = NULL;

	if (entries == NULL)
		return report_error_if_own(walk, directory, directory);
	while (finding == NULL && (entry = next_entry(entries)) != NULL)
	{
		char	   *path;
		struct stat found;

		if (entry->d_type == DT_REG || (is_data_directory && !is_of_host(entry->d_name)))
			continue;
		path = join_path(directory, entry->d_name);
		if (lstat(path, &found) != 0)
			finding = report_error_if_own(walk, directory, path);
		else if (S_ISDIR(found.st_mode))
			finding = mount_point_is(path) ? report(walk, ODD_HOST_VOLUME, path) :
				walk_host_files(walk, path, false);
		pfree(path);
	}
	if (finding == NULL)
		finding = report_error(walk, directory);
	closedir(entries);
	return finding;
}

static char *
walk_database(const Walk *walk, const char *directory)
{
	const char *const *names = database_names_of_clone();
	const char *wal = join_path(directory, "pg_wal");
	char	   *finding = check_writable(walk, wal);

	if (finding == NULL)
		finding = check_writable(walk, join_path(directory, "global"));
	if (finding == NULL)
		finding = walk_entries(walk, wal, PART_WAL, ODD_BESIDE);
	for (size_t i = 0; names[i] != NULL && finding == NULL; i++)
		finding = walk_part(walk, join_path(directory, names[i]),
							database_names_classify(PART_DATA_DIRECTORY, names[i]));
	if (finding == NULL && (walk->wanted & ODD_HOST_VOLUME) != 0)
		finding = walk_host_files(walk, directory, true);
	return finding;
}

char *
database_walk(const char *directory, const char *space, int wanted)
{
	const Walk	walk = {.wanted = wanted,.space = space};

	return walk_database(&walk, directory);
}

char *
database_walk_on(const char *directory, const char *space, int wanted, char **others)
{
	WalkFindings found = {0};
	const Walk	walk = {.wanted = wanted,.space = space,.found = &found};
	bool		is_cut_short = walk_database(&walk, directory) != NULL;

	*others = NULL;
	for (int i = 1; i < found.count; i++)
		*others = psprintf("%s%sAlso, %s.", i > 1 ? *others : "", i > 1 ? "\n" : "", found.clauses[i]);
	if (is_cut_short)
		*others = psprintf("%s\nThere may be more.", *others);
	return found.clauses[0];
}
