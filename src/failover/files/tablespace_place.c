/*-------------------------------------------------------------------------
 *
 * tablespace_place.c
 *		Chooses the directory in which this host keeps a tablespace.
 *
 * Runs in the startup process, and in the postmaster during a rejoin;
 * tablespace_place_watch(), in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "commands/tablespace.h"
#include "common/file_perm.h"
#include "common/relpath.h"
#include "common/server_files.h"
#include "failover/files/tablespace_place.h"
#include "internals/redo_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/fd.h"

/* The end of DataDir while a single-user server replays old data for a rewind; see rejoin/rejoin_files.h. */
#define SET_ASIDE	"/" REJOIN_FORMER

/* ----------
 * Choosing the place
 * ----------
 */

/*
 * Returns the node's real data directory.  That differs from DataDir in the single-user server that
 * replays data which was set aside in a subdirectory for a rewind.  That data is moved back afterwards
 * and the subdirectory is removed, but its tablespace links are not changed, so they must not lead
 * into the subdirectory.
 */
static char *
home_directory(void)
{
	const char *name = strrchr(DataDir, '/');

	return name != NULL && strcmp(name, SET_ASIDE) == 0 ? pnstrdup(DataDir, name - DataDir) : DataDir;
}

static char *
version_directory(const char *place)
{
	return psprintf("%s/%s", place, TABLESPACE_VERSION_DIRECTORY);
}

char *
tablespace_place_stand_in(Oid oid)
{
	return psprintf("%s/" TABLESPACE_STAND_INS "/%u", home_directory(), oid);
}

bool
tablespace_place_is_stand_in(const char *path)
{
	return strstr(path, "/" TABLESPACE_STAND_INS "/") != NULL;
}

/*
 * Returns why a directory is unusable as the location of a new tablespace, or NULL.  A location that
 * has the directory of this PostgreSQL version counts as being in use even if that directory is empty,
 * because another server on the same host may own it.
 */
const char *
tablespace_place_obstacle(const char *location)
{
	struct stat found;

	if (tablespace_place_is_stand_in(location))
		return "it is part of another node's data directory";
	if (stat(psprintf("%s/.", location), &found) != 0)
		return strerror(errno);
	if (found.st_uid != geteuid())
		return "it belongs to another user";
	if (access(location, R_OK | W_OK | X_OK) != 0)
		return strerror(errno);
	if (lstat(version_directory(location), &found) == 0)
		return "it is in use as a tablespace";
	return NULL;
}

/*
 * Prepares a location for a new tablespace: sets its permissions, and durably creates the directory of this
 * PostgreSQL version in it.  Returns why that has failed, or NULL.
 */
static const char *
take_location(const char *location)
{
	const char *obstacle = tablespace_place_obstacle(location);

	if (obstacle != NULL)
		return obstacle;
	if (chmod(location, pg_dir_create_mode) != 0 || MakePGDirectory(version_directory(location)) != 0)
		return strerror(errno);
	fsync_fname(location, true);
	return NULL;
}

/* Creates a directory unless it exists, and syncs its parent. */
static void
make_directory(const char *path, const char *parent)
{
	if (MakePGDirectory(path) != 0 && errno != EEXIST)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not create directory \"%s\": %m", path)));
	fsync_fname(parent, true);
}

/*
 * Creates a tablespace's directory and link, unless the link already leads to a usable directory.
 *
 * After a restart, a rewind or a clone, recovery can replay the same creation again.  If the link leads
 * nowhere by then, replacing it loses nothing, because all that was ever put into the tablespace is still to
 * be replayed.
 */
void
tablespace_place_create(const char *links, Oid oid, const char *location)
{
	char	   *link = psprintf("%s/%u", links, oid);
	const char *place = location;
	const char *obstacle;

	if (access(version_directory(link), W_OK | X_OK) == 0)
		return;
	if ((obstacle = take_location(location)) != NULL)
	{
		char	   *stand_ins = psprintf("%s/" TABLESPACE_STAND_INS, home_directory());

		place = tablespace_place_stand_in(oid);
		ereport(WARNING,
				(errmsg("could not use directory \"%s\" for tablespace %u: %s", location, oid, obstacle),
				 errdetail("This server keeps the tablespace in \"%s\".", place),
				 errhint("Provide the directory, then move the tablespace there or clone this node again.")));
		make_directory(stand_ins, home_directory());
		make_directory(place, stand_ins);
		make_directory(version_directory(place), place);
	}
	if ((remove(link) != 0 && errno != ENOENT) || symlink(place, link) != 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not create symbolic link \"%s\": %m", link)));
	fsync_fname(links, true);
}

/* ----------
 * Replay of CREATE TABLESPACE, also on a host that lacks the location
 * ----------
 */

#define LOOK_INTERVAL_NS	CLOCK_NS_PER_S

/*
 * Replays the creation of a tablespace.  Returns false, to leave that to PostgreSQL, for a tablespace without a
 * location: that one is in pg_tblspc itself, on any host.
 */
static bool
redo_tablespace(XLogReaderState *record)
{
	const xl_tblspc_create_rec *creation = (const xl_tblspc_create_rec *) XLogRecGetData(record);

	if (creation->ts_path[0] == '\0')
		return false;
	tablespace_place_create(TABLESPACE_LINKS, creation->ts_id, creation->ts_path);
	return true;
}

void
tablespace_place_install(void)
{
	redo_hook_instead(REDO_CREATE_TABLESPACE, redo_tablespace);
}

/*
 * Returns a sentence about the tablespaces that are kept in the data directory instead of at their locations,
 * or "" if there are none.  This reads only the links, so that a volume that hangs does not block the failover
 * worker.
 */
static const char *
describe_stand_ins(void)
{
	DIR		   *links = AllocateDir(TABLESPACE_LINKS);
	struct dirent *entry;
	Oid			first = InvalidOid;
	int			count = 0;

	while (links != NULL && (entry = ReadDirExtended(links, TABLESPACE_LINKS, LOG)) != NULL)
	{
		char		target[MAXPGPATH] = "";

		if (readlink(psprintf(TABLESPACE_LINKS "/%s", entry->d_name), target, sizeof(target) - 1) < 0 ||
			!tablespace_place_is_stand_in(target))
			continue;
		if (count++ == 0 || atooid(entry->d_name) < first)
			first = atooid(entry->d_name);
	}
	FreeDir(links);
	if (count == 0)
		return "";
	return psprintf("It keeps tablespace %u%s in its data directory, under " TABLESPACE_STAND_INS
					", as this host could not use the location.",
					first, count > 1 ? psprintf(" and %d more", count - 1) : "");
}

void
tablespace_place_watch(void)
{
	static uint64 due_ns = 0;

	if (clock_now_ns() < due_ns)
		return;
	due_ns = clock_next_multiple_ns(clock_now_ns(), LOOK_INTERVAL_NS);
	failover_note_set(NOTE_TABLESPACES, describe_stand_ins());
}
