/*-------------------------------------------------------------------------
 *
 * tablespace_place.c
 *		Where on this host a tablespace can be.
 *
 * Runs in recovery, and in the postmaster during a rejoin.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "common/file_perm.h"
#include "common/relpath.h"
#include "failover/data/tablespace_place.h"
#include "miscadmin.h"
#include "storage/fd.h"

/* Ends the path of data that is replayed for a rewind: see rejoin/rejoin_files.h. */
#define SET_ASIDE	"/pg_leader.former"

/* Data that is set aside returns, and its folder is removed; but its links stay as they are. */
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

/* Even an empty version directory is taken: its server may be on the same host. */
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

/* Returns why that has failed, or NULL. */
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
 * After a restart, a rewind or a clone, recovery can meet the creation again.  If the
 * link leads nowhere by then, nothing is lost by another: all that was ever put into the
 * tablespace is still to be replayed.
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
