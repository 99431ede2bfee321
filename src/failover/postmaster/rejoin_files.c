/*-------------------------------------------------------------------------
 *
 * rejoin_files.c
 *		Which files of a data directory are the database, and how others take
 *		their place.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "common/file_perm.h"
#include "common/relpath.h"
#include "failover/postmaster/rejoin_files.h"
#include "failover/timelines.h"
#include "miscadmin.h"
#include "storage/fd.h"

#define CONTROL_FILE		XLOG_CONTROL_FILE	/* global/pg_control */
#define TABLESPACES			"pg_tblspc"

/* All else in the data directory is the node's own. */
static const char *const database[] = {
	"base", "pg_commit_ts", "pg_logical", "pg_multixact", "pg_replslot", "pg_serial", "pg_snapshots", "pg_stat", "pg_stat_tmp",
	"pg_subtrans", TABLESPACES, "pg_twophase", "pg_xact",
	"backup_label", "tablespace_map", TIMELINE_FILE
};

/* PostgreSQL empties these before the postmaster comes to the rest. */
static const char *const emptied[] = {"pg_dynshmem", "pg_notify"};

static void
fail(const char *action, const char *path)
{
	ereport(FATAL,
			(errcode_for_file_access(),
			 errmsg("could not %s \"%s\": %m", action, path)));
}

static bool
exists(const char *path)
{
	struct stat found;

	if (lstat(path, &found) == 0)
		return true;
	if (errno != ENOENT && errno != ENOTDIR)
		fail("stat", path);
	return false;
}

static bool
is_directory(const char *path)
{
	struct stat found;

	return lstat(path, &found) == 0 && S_ISDIR(found.st_mode);
}

static void
remove_path(const char *path)
{
	if (is_directory(path) ? !rmtree(path, true) : unlink(path) != 0 && errno != ENOENT)
		fail("remove", path);
}

static void
make_directory(const char *path)
{
	if (MakePGDirectory(path) != 0 && errno != EEXIST)
		fail("create directory", path);
}

/* "to" does not exist, or is a file or an empty directory. */
static void
move(const char *from, const char *to)
{
	if (rename(from, to) != 0)
		fail("move", from);
}

/* Names in a directory, as it will change while they are dealt with. */
static List *
list_names(const char *directory)
{
	DIR		   *open_directory = AllocateDir(directory);
	struct dirent *entry;
	List	   *names = NIL;

	while ((entry = ReadDir(open_directory, directory)) != NULL)
	{
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			names = lappend(names, pstrdup(entry->d_name));
	}
	FreeDir(open_directory);
	return names;
}

/* All that lies in one directory, but for that name, into another one. */
static void
move_content(const char *from, const char *to, const char *spared)
{
	ListCell   *cell;

	foreach(cell, list_names(from))
	{
		const char *name = lfirst(cell);

		if (strcmp(name, spared) != 0)
			move(psprintf("%s/%s", from, name), psprintf("%s/%s", to, name));
	}
}

static void
remove_content(const char *directory, const char *spared)
{
	ListCell   *cell;

	foreach(cell, list_names(directory))
	{
		if (strcmp(lfirst(cell), spared) != 0)
			remove_path(psprintf("%s/%s", directory, (char *) lfirst(cell)));
	}
}

static const char *
file_name(const char *path)
{
	return strrchr(path, '/') + 1;
}

/* ----------
 * Tablespaces
 * ----------
 */

/* Where a link of pg_tblspc leads; NULL: it is a directory, in its place. */
static char *
link_target(const char *path)
{
	char		target[MAXPGPATH];
	ssize_t		length = readlink(path, target, sizeof(target));

	if (length < 0 || length >= (ssize_t) sizeof(target))
		return NULL;
	return pnstrdup(target, length);
}

static const char *
old_tablespaces(void)
{
	return exists(REJOIN_FORMER "/" TABLESPACES) ? REJOIN_FORMER "/" TABLESPACES : TABLESPACES;
}

/* Paths of all that are outside of the data directory. */
static List *
list_places(const char *tablespaces)
{
	List	   *places = NIL;
	ListCell   *cell;

	if (!exists(tablespaces))
		return NIL;
	foreach(cell, list_names(tablespaces))
	{
		char	   *place = link_target(psprintf("%s/%s", tablespaces, (char *) lfirst(cell)));

		if (place != NULL)
			places = lappend(places, place);
	}
	return places;
}

/*
 * Those, and the places of tablespaces that this server has missed: pg_basebackup would
 * write there directly, and refuse them after an interruption.  A place with data that
 * is not this server's is left for it to refuse.
 */
static List *
list_places_of_copy(List *leaders_places)
{
	List	   *places = list_places(old_tablespaces());
	ListCell   *cell;

	foreach(cell, leaders_places)
	{
		char	   *place = lfirst(cell);

		if (access(psprintf("%s/%s", place, TABLESPACE_VERSION_DIRECTORY), F_OK) != 0 &&
			errno == ENOENT)
			places = lappend(places, place);
	}
	return places;
}

/* As pg_basebackup wants it: the first bare equals sign parts the two. */
static char *
escape_place(const char *place)
{
	char	   *escaped = palloc(2 * strlen(place) + 1);
	char	   *end = escaped;

	for (; *place != '\0'; place++)
	{
		if (*place == '=')
			*end++ = '\\';
		*end++ = *place;
	}
	*end = '\0';
	return escaped;
}

List *
rejoin_files_tablespaces(List *leaders_places)
{
	List	   *mappings = NIL;
	ListCell   *cell;

	foreach(cell, list_places_of_copy(leaders_places))
	{
		char	   *place = escape_place(lfirst(cell));

		mappings = lappend(mappings, psprintf("%s=%s/" REJOIN_COPY, place, place));
	}
	return mappings;
}

/* The copies that lie in the tablespaces' places take these. */
static void
settle_tablespaces(const char *tablespaces)
{
	static const char ending[] = "/" REJOIN_COPY;
	ListCell   *cell;

	if (!exists(tablespaces))
		return;
	foreach(cell, list_names(tablespaces))
	{
		char	   *path = psprintf("%s/%s", tablespaces, (char *) lfirst(cell));
		char	   *copy = link_target(path);
		int			length = copy == NULL ? 0 : (int) (strlen(copy) - strlen(ending));
		char	   *place;
		char	   *new_link = psprintf("%s.new", path);

		if (length <= 0 || strcmp(copy + length, ending) != 0)
			continue;
		place = pnstrdup(copy, length);
		if (exists(copy))
			move_content(copy, place, "");
		remove_path(copy);

		/* It is on another disk than the link, which must not be ahead. */
		fsync_fname(place, true);
		remove_path(new_link);
		if (symlink(place, new_link) != 0)
			fail("create symbolic link", new_link);
		move(new_link, path);
	}
	fsync_fname(tablespaces, true);
}

/* ----------
 * Out, and in
 * ----------
 */

/* Of no more than a control file's size, which PostgreSQL writes in one piece, too. */
static void
copy_small_file(const char *from, const char *to)
{
	char		content[PG_CONTROL_FILE_SIZE];
	int			fd = OpenTransientFile(from, O_RDONLY | PG_BINARY);
	ssize_t		length = fd < 0 ? -1 : read(fd, content, sizeof(content));

	if (length < 0 || CloseTransientFile(fd) != 0)
		fail("read file", from);
	fd = OpenTransientFile(to, O_WRONLY | O_CREAT | O_TRUNC | PG_BINARY);
	errno = fd < 0 ? errno : ENOSPC;
	if (fd < 0 || write(fd, content, length) != length || pg_fsync(fd) != 0 ||
		CloseTransientFile(fd) != 0)
		fail("write file", to);
}

void
rejoin_files_set_aside(void)
{
	static const char link_to_wal[] = REJOIN_FORMER "/" XLOGDIR;

	make_directory(REJOIN_FORMER);
	make_directory(REJOIN_FORMER "/global");
	for (int i = 0; i < lengthof(emptied); i++)
		make_directory(psprintf(REJOIN_FORMER "/%s", emptied[i]));
	for (int i = 0; i < lengthof(database); i++)
	{
		char	   *aside = psprintf(REJOIN_FORMER "/%s", database[i]);

		/* What has appeared since is no part of it. */
		if (exists(aside))
			remove_path(database[i]);
		else if (exists(database[i]))
			move(database[i], aside);
	}
	move_content("global", REJOIN_FORMER "/global", file_name(CONTROL_FILE));

	/* Under another name first, as half of one would be taken for the whole. */
	if (!exists(REJOIN_FORMER "/" CONTROL_FILE))
	{
		copy_small_file(CONTROL_FILE, REJOIN_FORMER "/" CONTROL_FILE ".new");
		move(REJOIN_FORMER "/" CONTROL_FILE ".new", REJOIN_FORMER "/" CONTROL_FILE);
	}
	copy_small_file("PG_VERSION", REJOIN_FORMER "/PG_VERSION");

	/* It may be on a file system of its own, and pg_rewind follows this link. */
	if (!exists(link_to_wal) &&
		symlink(psprintf("%s/" XLOGDIR, DataDir), link_to_wal) != 0)
		fail("create symbolic link", link_to_wal);
	fsync_fname(".", true);
}

char *
rejoin_files_copy_of_wal(void)
{
	return psprintf("%s/" XLOGDIR "/" REJOIN_COPY, DataDir);
}

void
rejoin_files_prepare_copy(List *leaders_places)
{
	ListCell   *cell;

	remove_path(REJOIN_COPY);
	remove_path(rejoin_files_copy_of_wal());
	foreach(cell, list_places_of_copy(leaders_places))
	{
		remove_path(psprintf("%s/" REJOIN_COPY, (char *) lfirst(cell)));
	}
}

void
rejoin_files_clear(void)
{
	ListCell   *cell;

	foreach(cell, list_places(old_tablespaces()))
	{
		remove_path(psprintf("%s/%s", (char *) lfirst(cell), TABLESPACE_VERSION_DIRECTORY));
	}
	remove_path(REJOIN_FORMER);
	for (int i = 0; i < lengthof(database); i++)
		remove_path(database[i]);
	remove_content("global", file_name(CONTROL_FILE));
	remove_content(XLOGDIR, REJOIN_COPY);
}

void
rejoin_files_return(const char *directory)
{
	char	   *control = psprintf("%s/" CONTROL_FILE, directory);

	settle_tablespaces(psprintf("%s/" TABLESPACES, directory));
	for (int i = 0; i < lengthof(database); i++)
	{
		char	   *path = psprintf("%s/%s", directory, database[i]);

		if (!exists(path))
			continue;
		remove_path(database[i]);
		move(path, database[i]);
	}
	if (exists(control))
	{
		move_content(psprintf("%s/global", directory), "global", file_name(CONTROL_FILE));
		move(control, CONTROL_FILE);
	}
	if (exists(XLOGDIR "/" REJOIN_COPY))
	{
		move_content(XLOGDIR "/" REJOIN_COPY, XLOGDIR, "");
		remove_path(XLOGDIR "/" REJOIN_COPY);
	}
	remove_path(directory);
	fsync_fname("global", true);
	fsync_fname(XLOGDIR, true);
	fsync_fname(".", true);
}
