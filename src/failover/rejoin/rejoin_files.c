/*-------------------------------------------------------------------------
 *
 * rejoin_files.c
 *		Moves the files of the database within the data directory, so that a rewound or cloned database can
 *		take the old one's place.
 *
 * Runs in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "access/xlog_internal.h"
#include "common/database_walk.h"
#include "common/file_perm.h"
#include "common/file_utils.h"
#include "common/mount_point.h"
#include "common/relpath.h"
#include "failover/files/file_obstacles.h"
#include "failover/files/tablespace_place.h"
#include "failover/rejoin/rejoin_files.h"
#include "failover/rejoin/rejoin_rules.h"
#include "failover/wal/timelines.h"
#include "miscadmin.h"
#include "storage/copydir.h"
#include "storage/fd.h"

#define CONTROL_FILE		XLOG_CONTROL_FILE	/* global/pg_control */
#define TABLESPACES			TABLESPACE_LINKS

/*
 * The names in the data directory that make up the database, besides "global" and pg_wal.  All others belong
 * to the node, and stay.
 */
#define DATABASE_FILES	(database_names_of_clone() + 1)

/*
 * Directories whose contents PostgreSQL discards at each start.  They need not be moved, and so may be mount
 * points.
 */
static const char *const emptied[] = {EMPTIED_DIRECTORIES};

static void
exit_on_file_error(const char *action, const char *path)
{
	ereport(FATAL,
			(errcode_for_file_access(),
			 errmsg("could not %s \"%s\": %m", action, path)));
}

/* Returns whether a name exists, without following a symbolic link. */
static bool
exists(const char *path)
{
	struct stat found;

	if (lstat(path, &found) == 0)
		return true;
	if (errno != ENOENT && errno != ENOTDIR)
		exit_on_file_error("stat", path);
	return false;
}

static bool
has_prefix(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0;
}

static bool
is_directory(const char *path)
{
	struct stat found;

	return lstat(path, &found) == 0 && S_ISDIR(found.st_mode);
}

/*
 * Syncs a directory, if it exists.  Until then, a power failure may undo any change of the names in it, while
 * keeping a later change elsewhere.  An earlier, interrupted run may have made such a change, so callers sync
 * even if they have changed nothing themselves.
 */
static void
sync_directory(const char *path)
{
	if (exists(psprintf("%s/.", path)))
		fsync_fname(path, true);
}

static const char *
file_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}

/* Renames a file or directory out of the way, within its directory or into the data directory.  Returns its path. */
static char *
put_out_of_the_way(const char *path, bool at_top)
{
	const char *name = file_name(path);
	char	   *left = psprintf("%.*s" LEFT_PREFIX "%s." INT64_FORMAT, at_top ? 0 : (int) (name - path), path, name,
								(int64) time(NULL));

	while (exists(left))
		left = psprintf("%s_", left);
	if (rename(path, left) != 0)
		exit_on_file_error("remove", path);
	return left;
}

/* Does that for something that has foreign files, and cannot stay where it is. */
static void
keep_elsewhere(const char *path, bool at_top)
{
	const char *left = put_out_of_the_way(path, at_top);

	sync_directory(".");
	ereport(WARNING,
			(errmsg("renamed \"%s\" to \"%s\", as it is in the way of the new database", path, left),
			 errhint("It has files that are not part of the database.  Move them elsewhere, and remove it.")));
}

/*
 * Removes a file or a whole directory, if it exists.  What cannot be removed, such as a directory with another
 * user's files, is renamed out of the way, with a warning.
 */
static void
remove_path(const char *path)
{
	const char *left;
	bool		is_gone = true;

	Assert(!IsUnderPostmaster);

	/* On a read-only file system, unlink() fails for a missing name too. */
	if (exists(path))
		is_gone = is_directory(path) ? rmtree(path, true) : unlink(path) == 0 || errno == ENOENT;
	if (is_gone)
		return;
	left = put_out_of_the_way(path, false);
	ereport(WARNING,
			(errmsg("could not remove \"%s\", and renamed it to \"%s\"", path, left),
			 errhint("The server does not need it.  Remove it.")));
}

static void
make_directory(const char *path)
{
	if (MakePGDirectory(path) != 0 && errno != EEXIST)
		exit_on_file_error("create directory", path);
}

/* Renames a file or directory.  "to" must not exist, or must be a file or an empty directory. */
static void
move(const char *from, const char *to)
{
	Assert(!IsUnderPostmaster);
	if (rename(from, to) != 0)
		exit_on_file_error("move", from);
}

/*
 * Returns the names in a directory as a list, so that the caller can change the directory while going through
 * them.
 */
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

static void move_content(const char *from, const char *to, DatabasePart part, const char *spared);

/* Moves one entry of a directory into another one, which has an entry of that name already. */
static void
move_onto(const char *from, const char *to, DatabasePart parent, const char *name)
{
	char	   *source = psprintf("%s/%s", from, name);
	char	   *target = psprintf("%s/%s", to, name);
	DatabasePart part = database_walk_classify(parent, to, name);
	const RejoinClashFacts facts = {
		.is_source_foreign = database_walk_classify(parent, from, name) == PART_FOREIGN,
		.is_source_directory = is_directory(source),
		.is_target_foreign = part == PART_FOREIGN,
		.is_target_directory = is_directory(target)
	};

	switch (rejoin_rules_clash(&facts))
	{
		case CLASH_LEAVES_BOTH:
			break;
		case CLASH_MERGES:
			move_content(source, target, part, "");
			break;
		case CLASH_RENAMES_TARGET:
			keep_elsewhere(target, false);
			move(source, target);
			break;
		case CLASH_REPLACES_TARGET:
			move(source, target);
			break;
	}
	pfree(source);
	pfree(target);
}

/* Moves one entry of a directory into another one. */
static void
move_entry(const char *from, const char *to, DatabasePart parent, const char *name)
{
	char	   *source = psprintf("%s/%s", from, name);
	char	   *target = psprintf("%s/%s", to, name);

	/*
	 * A directory has to be writable to get another parent.  In a base
	 * backup, it has the permissions that it had on the source.
	 */
	if (is_directory(source) && access(source, R_OK | W_OK | X_OK) != 0)
		(void) chmod(source, pg_dir_create_mode);
	if (!exists(target))
		move(source, target);
	else
		move_onto(from, to, parent, name);
	pfree(source);
	pfree(target);
}

/*
 * Durably moves all entries of one directory into another one, except the entry named "spared" and those that
 * an earlier removal has renamed out of the way.
 */
static void
move_content(const char *from, const char *to, DatabasePart part, const char *spared)
{
	ListCell   *cell;

	foreach(cell, list_names(from))
	{
		const char *name = lfirst(cell);

		if (rejoin_rules_may_move(name, spared))
			move_entry(from, to, part, name);
	}
	sync_directory(to);
	sync_directory(from);
}

static void remove_content(const char *directory, DatabasePart part, const char *spared);

/* Removes a part of the database, except for the foreign files and volumes in it, and their directories. */
static void
remove_part(const char *path, DatabasePart part)
{
	RejoinPartFacts facts = {.part = part};
	RejoinRemoval removal;

	if (database_walk_part(path, part, ODD_FOR_MOVE) == NULL)
	{
		remove_path(path);
		return;
	}
	facts.is_directory = is_directory(path);
	facts.is_mount_point = mount_point_is(path);
	facts.is_writable = access(path, W_OK | X_OK) == 0;
	removal = rejoin_rules_removal(&facts);
	if (removal == REMOVAL_BY_RENAME)
		keep_elsewhere(path, part == PART_SLOT);
	else if (removal == REMOVAL_OF_OWN_ENTRIES)
		remove_content(path, part, "");
}

/* Durably removes the entries of a directory that belong to the database.  The entry named "spared" stays. */
static void
remove_content(const char *directory, DatabasePart part, const char *spared)
{
	ListCell   *cell;

	foreach(cell, list_names(directory))
	{
		const char *name = lfirst(cell);
		char	   *path = psprintf("%s/%s", directory, name);
		DatabasePart own = database_walk_classify(part, directory, name);

		if (rejoin_rules_may_remove(name, own, spared))
			remove_part(path, own);
		pfree(path);
	}
	sync_directory(directory);
}

/* Removes one of DATABASE_FILES from the data directory.  This is not durable yet. */
static void
remove_from_data(const char *name)
{
	remove_part(name, database_names_classify(PART_DATA_DIRECTORY, name));
}

/* Durably removes one entry of a directory, if it exists. */
static void
remove_from(const char *directory, const char *name)
{
	remove_path(psprintf("%s/%s", directory, name));
	sync_directory(directory);
}

/* Returns what an entry of REJOIN_FORMER is.  Those beside the database are links, or copies made by pg_rewind. */
static DatabasePart
classify_former(const char *name)
{
	DatabasePart part = database_names_classify(PART_DATA_DIRECTORY, name);

	return part > PART_DATA_DIRECTORY && part != PART_WAL ? part : PART_SCRATCH;
}

/*
 * Removes REJOIN_FORMER, if it exists.  A foreign file or a volume may have appeared in the database after the last
 * check.  It then stays in that directory, which is renamed out of the way.  This is not durable yet.
 */
static void
remove_former(void)
{
	ListCell   *cell;

	if (!exists(REJOIN_FORMER))
		return;
	foreach(cell, list_names(REJOIN_FORMER))
	{
		if (!has_prefix(lfirst(cell), LEFT_PREFIX))
			remove_part(psprintf(REJOIN_FORMER "/%s", (char *) lfirst(cell)), classify_former(lfirst(cell)));
	}
	if (rmdir(REJOIN_FORMER) == 0)
		return;
	sync_directory(REJOIN_FORMER);
	keep_elsewhere(REJOIN_FORMER, true);
}

/* ----------
 * Tablespaces
 * ----------
 */

/*
 * Returns the target of a symbolic link, or NULL if the path is no link, as for a tablespace that is a
 * directory in pg_tblspc itself.
 */
static char *
link_target(const char *path)
{
	char		target[MAXPGPATH];
	ssize_t		length = readlink(path, target, sizeof(target));

	if (length < 0 || length >= (ssize_t) sizeof(target))
		return NULL;
	return pnstrdup(target, length);
}

/* Returns the path of the old database's pg_tblspc, which may have been set aside. */
static const char *
old_tablespaces(void)
{
	return exists(REJOIN_FORMER "/" TABLESPACES) ? REJOIN_FORMER "/" TABLESPACES : TABLESPACES;
}

/* Returns the targets of all links in the given pg_tblspc, which are the locations of the tablespaces. */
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
 * Returns the location at which the old database has a tablespace.  Returns NULL if it has no such tablespace,
 * if that is kept in a substitute folder of the data directory (a stand-in), or if the location is not
 * accessible.
 */
static char *
own_place(Oid oid)
{
	char	   *place = link_target(psprintf("%s/%u", old_tablespaces(), oid));

	if (place == NULL || tablespace_place_is_stand_in(place) || access(place, R_OK | W_OK | X_OK) != 0)
		return NULL;
	return place;
}

static bool
is_in_list(List *places, const char *place)
{
	ListCell   *cell;

	foreach(cell, places)
	{
		if (strcmp(lfirst(cell), place) == 0)
			return true;
	}
	return false;
}

/*
 * Chooses the location for one of the leader's tablespaces in a clone.  A tablespace that this server
 * already has stays at its location, whatever the leader's path is.  Otherwise it gets the leader's
 * path if that is usable here and not needed for another tablespace, and else a substitute folder in
 * the data directory (a stand-in).  So a clone also moves a tablespace out of such a folder once the
 * path exists.
 */
char *
rejoin_files_place_of_copy(const TablespacePlace *wanted, List *leaders_places)
{
	char	   *own = own_place(wanted->oid);
	ListCell   *cell;

	if (own != NULL)
		return own;
	foreach(cell, leaders_places)
	{
		own = own_place(((TablespacePlace *) lfirst(cell))->oid);
		if (own != NULL && strcmp(own, wanted->path) == 0)
			return tablespace_place_stand_in(wanted->oid);
	}

	/*
	 * The leader's path is usable if it is free, or if it is only occupied by
	 * an old tablespace of this server that the leader no longer has.
	 */
	if (tablespace_place_obstacle(wanted->path) == NULL ||
		(is_in_list(list_places(old_tablespaces()), wanted->path) && access(wanted->path, R_OK | W_OK | X_OK) == 0))
		return wanted->path;
	return tablespace_place_stand_in(wanted->oid);
}

List *
rejoin_files_own_places(void)
{
	return list_places(old_tablespaces());
}

void
rejoin_files_add_tablespaces(List *leaders_places)
{
	ListCell   *cell;

	foreach(cell, leaders_places)
	{
		const TablespacePlace *wanted = lfirst(cell);

		if (!exists(psprintf(REJOIN_FORMER "/" TABLESPACES "/%u", wanted->oid)))
			tablespace_place_create(REJOIN_FORMER "/" TABLESPACES, wanted->oid, wanted->path);
	}
}

/*
 * For each link in the given pg_tblspc that leads to a base backup's copy of a tablespace, which lies
 * in the subdirectory REJOIN_COPY of a location, moves the copy up into the location itself, and
 * changes the link to that.
 */
static void
lift_copied_tablespaces(const char *tablespaces)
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
			move_content(copy, place, PART_LOCATION, "");

		/*
		 * The location may be on another disk than the link.  So the move is
		 * made durable first, lest a power failure keep the new link without
		 * the moved files.
		 */
		remove_from(place, REJOIN_COPY);
		remove_path(new_link);
		if (symlink(place, new_link) != 0)
			exit_on_file_error("create symbolic link", new_link);
		move(new_link, path);
	}
	sync_directory(tablespaces);
}

/* ----------
 * Before anything changes
 * ----------
 */

char *
rejoin_files_check_replace(void)
{
	char	   *problem = database_walk("", TABLESPACE_VERSION_DIRECTORY, ODD_FOR_CLONE);

	/* After a failed rewind, the links to the tablespaces are set aside. */
	return problem != NULL ? problem : database_walk(REJOIN_FORMER, TABLESPACE_VERSION_DIRECTORY, ODD_READ_ONLY);
}

/* Returns a clause if pg_rewind could not write in pg_wal or in a tablespace's location; otherwise NULL. */
static char *
check_rewind_can_write(const char *place)
{
	if (access(place, R_OK | W_OK | X_OK) != 0)
		return psprintf("\"%s\" cannot be written (%s)", place, strerror(errno));
	return file_obstacles_rewind_target(place);
}

char *
rejoin_files_check_rewind(void)
{
	char	   *problem = database_walk("", TABLESPACE_VERSION_DIRECTORY, ODD_FOR_REWIND);
	ListCell   *cell;

	foreach(cell, lcons(XLOGDIR, list_places(TABLESPACES)))
	{
		if (problem == NULL)
			problem = check_rewind_can_write(lfirst(cell));
	}
	for (const char *const *name = DATABASE_FILES; *name != NULL && problem == NULL; name++)
	{
		if (is_directory(*name))
			problem = file_obstacles_rewind_target(*name);
	}
	return problem != NULL ? problem : file_obstacles_rewind_target("global");
}

char *
rejoin_files_check_former(void)
{
	return database_walk(REJOIN_FORMER, TABLESPACE_VERSION_DIRECTORY, ODD_FOR_REWIND);
}

/* ----------
 * Out, and in
 * ----------
 */

/*
 * Copies a file into REJOIN_FORMER, the directory in which the old data is set aside for a rewind,
 * unless it is there already.  The copy is made under another name first, because after a crash half
 * of a file would be taken for the whole.
 */
static void
copy_aside(const char *path)
{
	char	   *aside = psprintf(REJOIN_FORMER "/%s", path);
	char	   *half = psprintf("%s.new", aside);

	if (exists(aside))
		return;
	remove_path(half);
	copy_file(unconstify(char *, path), half);
	fsync_fname(half, false);
	move(half, aside);
}

/*
 * Removes the caches of backup programs from pg_wal.  Before a rewind, a program that still fetches ahead could remove
 * a file that pg_rewind has listed, which is fatal to that.  After a rewind, the caches are those of the source.
 */
static void
remove_archiver_caches(void)
{
	ListCell   *cell;

	foreach(cell, list_names(XLOGDIR))
	{
		if (database_names_is_archiver_cache(lfirst(cell)))
			remove_part(psprintf(XLOGDIR "/%s", (char *) lfirst(cell)), PART_SCRATCH);
	}
	sync_directory(XLOGDIR);
}

void
rejoin_files_set_aside(void)
{
	static const char link_to_wal[] = REJOIN_FORMER "/" XLOGDIR;

	make_directory(REJOIN_FORMER);
	sync_directory(".");
	make_directory(REJOIN_FORMER "/global");
	for (int i = 0; i < lengthof(emptied); i++)
		make_directory(psprintf(REJOIN_FORMER "/%s", emptied[i]));
	for (const char *const *name = DATABASE_FILES; *name != NULL; name++)
	{
		char	   *aside = psprintf(REJOIN_FORMER "/%s", *name);

		/*
		 * If an interrupted run has moved this entry already, anything of
		 * that name that has appeared since is not part of the database.
		 */
		if (exists(aside))
			remove_from_data(*name);
		else if (exists(*name))
			move(*name, aside);
	}
	sync_directory(REJOIN_FORMER);
	move_content("global", REJOIN_FORMER "/global", PART_GLOBAL, file_name(CONTROL_FILE));
	copy_aside(CONTROL_FILE);
	copy_aside("PG_VERSION");
	remove_archiver_caches();

	/*
	 * pg_wal is not moved, as it may be a file system of its own.  The
	 * directory with the data that is set aside gets a link to it, which
	 * pg_rewind follows.
	 */
	if (!exists(link_to_wal))
	{
		if (symlink(psprintf("%s/" XLOGDIR, DataDir), link_to_wal) != 0)
			exit_on_file_error("create symbolic link", link_to_wal);
	}
	sync_directory(REJOIN_FORMER "/global");
	sync_directory(REJOIN_FORMER);
	sync_directory(".");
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

	remove_from(".", REJOIN_COPY);
	remove_from(XLOGDIR, REJOIN_COPY);
	foreach(cell, list_places(old_tablespaces()))
	{
		/*
		 * This runs before the checks.  No copy goes where none can be
		 * written.
		 */
		if (access(lfirst(cell), R_OK | W_OK | X_OK) == 0)
			remove_from(lfirst(cell), REJOIN_COPY);
	}
	foreach(cell, leaders_places)
	{
		remove_from(rejoin_files_place_of_copy(lfirst(cell), leaders_places), REJOIN_COPY);
	}
}

/*
 * Syncs the directories in which pg_basebackup has created its own.  For a tablespace these are all parents of
 * its location, because pg_basebackup creates each of them that is missing.
 */
void
rejoin_files_sync_copy(void)
{
	ListCell   *cell;

	foreach(cell, list_places(REJOIN_COPY "/" TABLESPACES))
	{
		char	   *path = lfirst(cell);
		char	   *slash;

		while ((slash = strrchr(path, '/')) != NULL)
		{
			*slash = '\0';
			if (access(psprintf("%s/.", path), W_OK) == 0)
				sync_directory(psprintf("%s/.", path));
		}
	}
	sync_directory(XLOGDIR);
	sync_directory(".");
}

/* Durably removes the database's files from the tablespaces to which the given pg_tblspc has links. */
static void
clear_tablespaces(const char *tablespaces)
{
	ListCell   *cell;

	foreach(cell, list_places(tablespaces))
	{
		remove_part(psprintf("%s/" TABLESPACE_VERSION_DIRECTORY, (char *) lfirst(cell)), PART_DATABASES);
		sync_directory(lfirst(cell));
	}
}

void
rejoin_files_drop_former(void)
{
	clear_tablespaces(REJOIN_FORMER "/" TABLESPACES);
	remove_part(REJOIN_FORMER "/base", PART_DATABASES);
	sync_directory(REJOIN_FORMER);
}

void
rejoin_files_clear(void)
{
	clear_tablespaces(old_tablespaces());
	remove_former();
	for (const char *const *name = DATABASE_FILES; *name != NULL; name++)
		remove_from_data(*name);
	sync_directory(".");
	remove_content("global", PART_GLOBAL, file_name(CONTROL_FILE));
	remove_content(XLOGDIR, PART_WAL, REJOIN_COPY);
}

void
rejoin_files_return(const char *directory)
{
	char	   *control = psprintf("%s/" CONTROL_FILE, directory);

	Assert(strcmp(directory, REJOIN_FORMER) == 0 || strcmp(directory, REJOIN_COPY) == 0);
	lift_copied_tablespaces(psprintf("%s/" TABLESPACES, directory));
	for (const char *const *name = DATABASE_FILES; *name != NULL; name++)
	{
		char	   *path = psprintf("%s/%s", directory, *name);

		if (!exists(path))
			continue;
		if (!is_directory(path) || !is_directory(*name))
			remove_from_data(*name);
		move_entry(directory, ".", PART_DATA_DIRECTORY, *name);
	}
	sync_directory(".");
	sync_directory(directory);
	if (exists(control))
	{
		move_content(psprintf("%s/global", directory), "global", PART_GLOBAL, file_name(CONTROL_FILE));
		move(control, CONTROL_FILE);
	}
	sync_directory("global");
	if (exists(XLOGDIR "/" REJOIN_COPY))
		move_content(XLOGDIR "/" REJOIN_COPY, XLOGDIR, PART_WAL, "");
	remove_from(XLOGDIR, REJOIN_COPY);
	remove_archiver_caches();

	/*
	 * Make sure that pg_stat_tmp exists.  An older version of pg_leader may
	 * have begun this rejoin, and have moved that directory aside.
	 */
	make_directory("pg_stat_tmp");
	if (strcmp(directory, REJOIN_FORMER) == 0)
		remove_former();
	else
		remove_path(directory);
	sync_directory(".");
}
