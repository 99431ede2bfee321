/*-------------------------------------------------------------------------
 *
 * former_data.c
 *		Sets aside the old data that "setup" replaces, and puts it back if no new data arrives.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "bin/lib/directory.h"
#include "bin/lib/files.h"
#include "bin/lib/path.h"
#include "bin/lib/steps.h"
#include "bin/node/former_data.h"
#include "bin/node/held_wal.h"
#include "bin/node/rules.h"
#include "bin/output/hint.h"
#include "bin/output/say.h"
#include "bin/server/postmaster.h"
#include "common/database_walk.h"
#include "common/file_utils.h"
#include "common/mount_point.h"
#include "pqexpbuffer.h"

/*
 * Added to the data directory's path, this names the file that records the moves.  The file has a line for
 * CtlFormerData.suffix, one for CtlFormerData.kept, and three for each CtlFormerVolume.
 */
#define RECORD_SUFFIX	".replacing"

/* ----------
 * Planning
 * ----------
 */

/* A link to a mount point does not count as one, since it can be moved like any file. */
static DirectoryFacts
examine_directory(const char *path)
{
	DirectoryFacts facts = {.is_link = ctl_file_read_link(path) != NULL};

	facts.is_mount_point = !facts.is_link && mount_point_is(path);
	facts.has_writable_parent = access(ctl_path_parent(path), W_OK) == 0;
	return facts;
}

char *
ctl_former_data_path(const CtlFormerData *former)
{
	return psprintf("%s%s", former->local->data_directory, former->suffix);
}

/*
 * Fails if a volume, or something that the user has put among the files of the database, would move away with them.
 * It would be lost when the former data is deleted, as the command advises.
 */
static void
verify_layout(const CtlLocal *local)
{
	const char *wal = ctl_local_data_file(local, "pg_wal");
	char	   *others;
	const char *finding = database_walk_on(local->data_directory, "PG_", ODD_FOR_JOIN, &others);

	/* Files beside the WAL stay only if that is on a volume. */
	if (!finding && !ctl_file_read_link(wal))
		finding = database_walk_part(wal, PART_WAL, ODD_FOREIGN | ODD_UNREADABLE);
	if (finding)
		ctl_fail(psprintf("cannot replace the data, as %s", finding), others, ctl_hint(HINT_MOVE_OUT_OF_DATA));
}

CtlFormerData *
ctl_former_data_plan(const CtlLocal *local, const char *state_directory)
{
	CtlFormerData *former = pg_malloc0(sizeof(CtlFormerData));
	const char *kept = state_directory ? ctl_path_within(local->data_directory, state_directory) : NULL;
	time_t		now = time(NULL);
	struct tm	parts;
	char		suffix[32];

	ctl_held_wal_check(local);
	if (!ctl_rules_may_set_aside(examine_directory(local->data_directory),
								 examine_directory(ctl_local_data_file(local, "pg_wal")),
								 ctl_path_within(local->data_directory, local->node_directory) != NULL))
		ctl_fail(psprintf("cannot rename data directory \"%s\"", local->data_directory),
				 "It or its pg_wal is a mount point, or it holds the node directory, or its parent is not writable.",
				 ctl_hint(HINT_REINIT_OR_EMPTY));
	verify_layout(local);
	ctl_held_wal_warn_of_queue(local);
	strftime(suffix, sizeof(suffix), ".old.%Y%m%dT%H%M%SZ", gmtime_r(&now, &parts));
	former->local = local;
	former->suffix = pg_strdup(suffix);
	while (ctl_file_exists(ctl_former_data_path(former)))
		former->suffix = psprintf("%s_", former->suffix);
	former->kept = kept ? pnstrdup(kept, strcspn(kept, "/")) : "";
	return former;
}

static bool
is_tablespace(const char *name)
{
	return database_names_classify(PART_LOCATION, name) == PART_DATABASES;
}

static bool
is_of_wal(const char *name)
{
	return database_names_classify(PART_WAL, name) != PART_FOREIGN;
}

/*
 * Returns whether an entry of a data directory belongs to the database server.  All others belong to the host, as
 * when a server is rewound or cloned to follow the primary again.
 */
static bool
is_of_server(const char *name)
{
	return database_names_classify(PART_DATA_DIRECTORY, name) != PART_FOREIGN;
}

/* Returns whether "name", in the directory that "link" points to, is a part of the WAL or of the tablespace. */
static bool
is_part_of_volume(const char *link, const char *name)
{
	return strcmp(link, "pg_wal") == 0 ? is_of_wal(name) : is_tablespace(name);
}

/* Returns whether a path in /proc leads to that file.  The process may have ended, or be another user's. */
static bool
process_path_leads_to(const char *of_process, const char *path)
{
	struct stat reached;
	struct stat wanted;

	return stat(of_process, &reached) == 0 && ctl_file_stat(path, &wanted) && reached.st_dev == wanted.st_dev &&
		reached.st_ino == wanted.st_ino;
}

/*
 * Returns whether another running server of this host uses the directory that "link" points to.  That happens
 * if this data directory is a copy, which has the links of its source.
 */
static bool
is_used_by_other_server(const CtlLocal *local, const char *link)
{
	for (char **process = ctl_directory_list("/proc"); *process; process++)
	{
		const char *directory = psprintf("/proc/%s/cwd", *process);

		if (process_path_leads_to(ctl_path(directory, link), ctl_local_data_file(local, link)) &&
			!process_path_leads_to(directory, local->data_directory) &&
			ctl_file_look(ctl_path(directory, "postmaster.pid")) != CTL_ABSENT)
			return true;
	}
	return false;
}

static void
append_volume(CtlFormerData *former, CtlFormerVolume volume)
{
	CtlFormerVolume **end = &former->volumes;

	while (*end)
		end = &(*end)->next;
	*end = pg_malloc(sizeof(CtlFormerVolume));
	**end = volume;
}

/*
 * Plans to make room for a new base backup in the directory to which "link" leads, which is pg_wal or a
 * tablespace's link in the old data directory.  Returns the directory that the backup is to fill, or NULL if
 * the link leads to no outside directory that this server alone uses.  pg_basebackup needs an empty directory.
 * If the link's target has other files, or cannot be set aside, the backup gets a subdirectory of it.
 */
const char *
ctl_former_data_vacate(CtlFormerData *former, const char *link)
{
	const CtlLocal *local = former->local;
	const char *target = ctl_file_read_link(ctl_local_data_file(local, link));
	CtlFormerVolume volume = {.link = link,.target = target,.place = target};
	bool		has_other_files = false;
	int			tablespaces = 0;

	Assert(strcmp(link, "pg_wal") == 0 || path_is_prefix_of_path("pg_tblspc", link));
	if (!target || ctl_path_within(local->data_directory, target) || is_used_by_other_server(local, link))
		return NULL;
	if (access(target, W_OK) != 0)
		ctl_fail(psprintf("cannot use \"%s\", to which \"%s\" leads: %m", target, ctl_local_data_file(local, link)),
				 NULL, ctl_hint(HINT_MOUNT_OR_UNLINK));
	for (char **name = ctl_directory_list(target); *name; name++)
	{
		const char *path = ctl_path(target, *name);

		/* A directory has to be writable to get another parent. */
		if (is_part_of_volume(link, *name) && !ctl_directory_is_writable(path) && errno != ENOTDIR)
			pg_fatal("cannot write to directory \"%s\": %m", path);
		has_other_files |= !is_part_of_volume(link, *name);
		tablespaces += is_tablespace(*name);
	}
	if (tablespaces > 1)
		ctl_fail(psprintf("\"%s\" holds tablespaces of several versions of PostgreSQL", target), NULL,
				 ctl_hint(HINT_MAP_TABLESPACE));
	if (!ctl_rules_may_rename(examine_directory(target)) || has_other_files)
	{
		volume.place = ctl_path(target, strrchr(link, '/') ? strrchr(link, '/') + 1 : link);
		if (ctl_directory_list(volume.place)[0])
			pg_fatal("directory \"%s\" is not empty", volume.place);
	}
	append_volume(former, volume);
	return volume.place;
}

/* ----------
 * Moving
 * ----------
 */

void
ctl_former_data_clear(const char *directory)
{
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		if (is_tablespace(*name) || is_of_wal(*name))
			ctl_file_remove(ctl_path(directory, *name));
	}
}

static char *
record_path(const CtlLocal *local)
{
	return psprintf("%s" RECORD_SUFFIX, local->data_directory);
}

CtlFormerData *
ctl_former_data_read(const CtlLocal *local)
{
	char	   *rest = ctl_file_read(record_path(local), NULL);
	CtlFormerData *former;

	if (!rest)
		return NULL;
	former = pg_malloc0(sizeof(CtlFormerData));
	former->local = local;
	former->suffix = strsep(&rest, "\n");
	former->kept = strsep(&rest, "\n");
	while (rest && *rest != '\0')
	{
		CtlFormerVolume volume = {0};

		volume.link = strsep(&rest, "\n");
		volume.target = strsep(&rest, "\n");
		volume.place = strsep(&rest, "\n");
		append_volume(former, volume);
	}

	/* "rest" is NULL if a line is missing, or lacks its end. */
	if (!rest || former->suffix[0] != '.')
		pg_fatal("file \"%s\" is damaged", record_path(local));
	return former;
}

/*
 * Returns the directory in which the old files of an external pg_wal or tablespace are kept while the data
 * directory is being replaced.
 */
static char *
aside_path(const CtlFormerData *former, const CtlFormerVolume *volume)
{
	return psprintf("%s%s", volume->place, former->suffix);
}

/*
 * Fails if an interrupted run has set the old data directory aside, but the directory with its old WAL or
 * tablespace files, on another volume, is missing.  A volume that is not mounted looks empty, and would
 * otherwise be taken to have nothing to move back.
 */
void
ctl_former_data_check_volumes(const CtlFormerData *former)
{
	for (const CtlFormerVolume *volume = former->volumes; volume; volume = volume->next)
	{
		if (ctl_file_exists(ctl_former_data_path(former)) && !ctl_file_exists(aside_path(former, volume)))
			ctl_fail(psprintf("directory \"%s\" is missing", aside_path(former, volume)),
					 psprintf("An interrupted run has moved %s there.", volume->link),
					 ctl_hint_with(HINT_MOUNT_OR_DELETE, ctl_former_data_path(former)));
	}
}

/*
 * Removes the directories that were made on the volumes of pg_wal and the tablespaces in order to replace the
 * data.  They are empty once the old data is back in its place.
 */
static void
remove_empty_volume_directories(const CtlFormerData *former)
{
	for (const CtlFormerVolume *volume = former->volumes; volume; volume = volume->next)
	{
		(void) rmdir(aside_path(former, volume));
		if (strcmp(volume->place, volume->target) != 0)
			(void) rmdir(volume->place);
	}
}

/* Moves the old WAL and tablespaces aside on their volumes, or back, and points the old data's links at them. */
static void
move_volumes(const CtlFormerData *former, bool is_back)
{
	/* A later run has to know of these moves. */
	Assert(ctl_file_exists(record_path(former->local)));
	for (const CtlFormerVolume *volume = former->volumes; volume; volume = volume->next)
	{
		const char *aside = aside_path(former, volume);
		const char *from = is_back ? aside : volume->target;
		const char *to = is_back ? volume->target : aside;

		for (char **name = ctl_directory_list(from); *name; name++)
		{
			if (is_part_of_volume(volume->link, *name))
				ctl_file_rename(ctl_path(from, *name), ctl_path(to, *name));
		}
		ctl_file_write_link(ctl_path(ctl_former_data_path(former), volume->link), to);
	}
}

/*
 * Fails if a server runs in the data directory that has just been renamed.  One that does not load pg_leader can
 * start up to that moment.
 */
static void
refuse_started_server(const CtlFormerData *former)
{
	CtlLocal	renamed = *former->local;

	renamed.data_directory = ctl_former_data_path(former);
	if (ctl_postmaster_is_running(&renamed))
		ctl_fail("the server was started while its data was being replaced", NULL, ctl_hint(HINT_STOP_STARTER));
}

void
ctl_former_data_set_aside(const CtlFormerData *former)
{
	PQExpBuffer text = createPQExpBuffer();

	Assert(ctl_postmaster_is_kept_stopped());

	/*
	 * Check again that this node keeps no WAL segments which the archive may
	 * lack.  The server may have set some aside since the command's first
	 * check.
	 */
	ctl_held_wal_check(former->local);
	appendPQExpBuffer(text, "%s\n%s\n", former->suffix, former->kept);
	for (const CtlFormerVolume *volume = former->volumes; volume; volume = volume->next)
		appendPQExpBuffer(text, "%s\n%s\n%s\n", volume->link, volume->target, volume->place);
	ctl_file_write(record_path(former->local), text->data);
	for (const CtlFormerVolume *volume = former->volumes; volume; volume = volume->next)
		ctl_directory_make(aside_path(former, volume));
	ctl_file_rename(former->local->data_directory, ctl_former_data_path(former));
	refuse_started_server(former);
	move_volumes(former, false);
}

/*
 * Moves the old data directory, which was renamed to make room for new data, back to its place, and removes
 * the file that records those moves.  The data is not moved if the user has deleted it meanwhile, or has put
 * other data in its place.
 */
void
ctl_former_data_put_back(const CtlFormerData *former)
{
	const char *directory = former->local->data_directory;

	if (ctl_file_exists(ctl_former_data_path(former)) && !ctl_directory_list(directory)[0])
	{
		ctl_say("putting the former data back into \"%s\"", directory);
		move_volumes(former, true);
		ctl_file_rename(ctl_former_data_path(former), directory);
	}
	if (!ctl_file_exists(ctl_former_data_path(former)))
		remove_empty_volume_directories(former);
	ctl_file_remove(record_path(former->local));
}

/*
 * Gives "to" an empty directory, a copy of a symbolic link, or a hard link to a file, according to the mode of "from".
 * Linux refuses a hard link to another user's symbolic link.  Returns false, and sets errno, on failure.
 */
static bool
link_entry(const char *from, const char *to, mode_t mode)
{
	char		target[PATH_MAX] = "";

	if (S_ISDIR(mode))
		return mkdir(to, S_IRWXU) == 0;
	if (S_ISLNK(mode))
		return readlink(from, target, sizeof(target) - 1) > 0 && symlink(target, to) == 0;
	return link(from, to) == 0;
}

/*
 * Copies a file or a directory tree by hard links, which take no space and leave the old data intact.  A
 * failure is only a warning.
 */
static void
link_tree(const char *from, const char *to)
{
	struct stat found;
	bool		is_linked = false;

	if (lstat(from, &found) == 0)
		is_linked = link_entry(from, to, found.st_mode);
	if (!is_linked)
		pg_log_warning("could not take over \"%s\": %m", from);
	else if (S_ISDIR(found.st_mode))
	{
		for (char **name = ctl_directory_list_in_reach(from); *name; name++)
			link_tree(ctl_path(from, *name), ctl_path(to, *name));
		(void) chmod(to, (found.st_mode & ALLPERMS) | S_IRWXU);
		(void) fsync_fname(to, true);
	}
}

void
ctl_former_data_keep_files(const CtlFormerData *former, const char *copy, bool are_all)
{
	const char *directory = ctl_former_data_path(former);

	for (char **name = ctl_directory_list(copy); *name; name++)
	{
		if (!is_of_server(*name) && (are_all || ctl_file_exists(ctl_path(directory, *name))))
			ctl_file_remove(ctl_path(copy, *name));
	}
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		if (!is_of_server(*name) && strcmp(*name, former->kept) != 0)
			link_tree(ctl_path(directory, *name), ctl_path(copy, *name));
	}
	(void) fsync_fname(copy, true);
}

void
ctl_former_data_give_up(const CtlFormerData *former)
{
	const char *kept = ctl_path(ctl_former_data_path(former), former->kept);

	if (former->kept[0] != '\0' && ctl_file_exists(kept))
	{
		ctl_file_remove(ctl_local_data_file(former->local, former->kept));
		ctl_file_rename(kept, ctl_local_data_file(former->local, former->kept));
	}
	ctl_say("renamed the former data directory to \"%s\"; delete it when you no longer need it",
			ctl_former_data_path(former));
	for (const CtlFormerVolume *volume = former->volumes; volume; volume = volume->next)
		ctl_say("its %s is in \"%s\"", volume->link, aside_path(former, volume));
	ctl_file_remove(record_path(former->local));
}
