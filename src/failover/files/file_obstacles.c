/*-------------------------------------------------------------------------
 *
 * file_obstacles.c
 *		Finds the files that would make pg_rewind or pg_basebackup fail.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/database_names.h"
#include "common/file_utils.h"
#include "common/relpath.h"
#include "failover/files/file_obstacles.h"
#include "failover/server/conninfo.h"
#include "internals/session_hook.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"

/* The program, and the side of it, whose access to the files is simulated. */
typedef enum Reader
{
	/*
	 * The source of pg_basebackup skips pg_wal, links and special files; see
	 * sendDir() in basebackup.c.
	 */
	CLONE_SOURCE,

	/*
	 * The source of pg_rewind lists all directories, follows links, and tries
	 * to read a socket as a file.
	 */
	REWIND_SOURCE,
	REWIND_TARGET
} Reader;

/*
 * Returns whether a name is that of a temporary file, or of a directory whose files neither pg_rewind nor
 * pg_basebackup copies.
 */
static bool
is_excluded(const char *name)
{
	static const char *const names[] = {
		"pg_dynshmem", "pg_notify", "pg_replslot", "pg_serial", "pg_snapshots", "pg_stat_tmp",
		"pg_subtrans"
	};

	for (int i = 0; i < lengthof(names); i++)
	{
		if (strcmp(name, names[i]) == 0)
			return true;
	}
	return strncmp(name, PG_TEMP_FILE_PREFIX, strlen(PG_TEMP_FILE_PREFIX)) == 0;
}

/*
 * Returns a clause about the error in errno for that path.  Returns NULL if the file does not exist, which is
 * no obstacle, since a running server removes files all the time.
 */
static char *
describe_error(const char *path, Reader reader)
{
	if (errno == ENOENT)
		return NULL;
	return psprintf("\"%s\" cannot be %s (%s)", strncmp(path, "./", 2) == 0 ? path + 2 : path,
					reader == REWIND_TARGET ? "written" : "read", strerror(errno));
}

static char *check_directory(const char *path, Reader reader, bool is_copied);

/*
 * Checks one entry of a directory, recursively.  Returns a clause about the first file that would make
 * pg_rewind or pg_basebackup fail, or NULL.  "is_copied" is false within a directory that the program
 * only lists, without reading its files, or that is removed beforehand.
 */
static char *
check_entry(const char *directory, const char *name, Reader reader, bool is_copied)
{
	char		path[MAXPGPATH];
	struct stat found;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	is_copied = is_copied && !(reader == REWIND_TARGET ? database_names_is_archiver_cache(name) : is_excluded(name));
	if (reader == CLONE_SOURCE && (!is_copied || strcmp(path, "./" XLOGDIR) == 0))
		return NULL;
	if (reader == CLONE_SOURCE && strcmp(directory, "./pg_tblspc") == 0)
		strlcat(path, "/" TABLESPACE_VERSION_DIRECTORY, sizeof(path));
	if ((reader == REWIND_SOURCE ? stat(path, &found) : lstat(path, &found)) != 0)
		return describe_error(path, reader);
	if (S_ISDIR(found.st_mode))
		return check_directory(path, reader, is_copied);

	/*
	 * A file that is not copied is no obstacle.  Nor are the symbolic links
	 * that pg_leader creates as standby.signal and recovery.conf, which lead
	 * to a device that reads as an empty file.  If standby.signal is a socket
	 * instead, that ends with a backup; check_function() deals with it.
	 */
	if (!is_copied || ((S_ISCHR(found.st_mode) || S_ISSOCK(found.st_mode)) &&
					   (strcmp(path, "./" STANDBY_SIGNAL_FILE) == 0 || strcmp(path, "./recovery.conf") == 0)))
		return NULL;
	if (reader == REWIND_SOURCE && S_ISSOCK(found.st_mode) && strncmp(name, ".s.PGSQL.", strlen(".s.PGSQL.")) == 0)
		return psprintf("unix_socket_directories puts the socket \"%s\" into the data directory", path + 2);
	if (!S_ISREG(found.st_mode))
		return reader == REWIND_SOURCE ? psprintf("\"%s\" is not a regular file", path + 2) : NULL;
	return access(path, reader == REWIND_TARGET ? R_OK | W_OK : R_OK) == 0 ? NULL : describe_error(path, reader);
}

/*
 * Checks a directory and all that is in it.  Returns a clause about the first file that would make
 * pg_rewind or pg_basebackup fail, or NULL.  A loop of symbolic links does not recurse for ever, as it
 * ends with ELOOP.
 */
static char *
check_directory(const char *path, Reader reader, bool is_copied)
{
	DIR		   *directory = NULL;
	struct dirent *entry;
	char	   *problem = NULL;

	if (access(path, reader == REWIND_TARGET ? R_OK | W_OK | X_OK : R_OK | X_OK) != 0 ||
		(directory = opendir(path)) == NULL)
		return describe_error(path, reader);
	/* cppcheck-suppress readdirCalled; there is one thread */
	while (problem == NULL && (entry = readdir(directory)) != NULL)
	{
		const char *name = entry->d_name;

		/*
		 * Skip the files of relations if the server runs: it can evidently
		 * use them, and there can be millions.
		 */
		if ((reader != REWIND_TARGET || IsUnderPostmaster) && entry->d_type == DT_REG &&
			name[strspn(name, "0123456789._fsmv")] == '\0' && !IsXLogFileName(name))
			continue;
		if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
			problem = check_entry(path, name, reader, is_copied);
	}
	closedir(directory);
	return problem;
}

char *
file_obstacles_clone_source(void)
{
	return check_directory(".", CLONE_SOURCE, true);
}

char *
file_obstacles_rewind_source(void)
{
	return check_directory(".", REWIND_SOURCE, true);
}

char *
file_obstacles_rewind_target(const char *directory)
{
	return check_directory(directory, REWIND_TARGET, true);
}

/* ----------
 * In the source's backends
 * ----------
 */

/*
 * Runs in a backend before it executes a function.  If the function is the one by which a rejoining node's
 * pg_rewind reads files, raises an error if some file would make the rewind fail or hang.  Each session checks
 * that once.
 *
 * pg_rewind reads files by SQL, to which a named pipe looks like an empty file.  A backend that opens
 * a named pipe cannot be terminated, and the server can then neither stop nor hand its role over to a
 * standby.  Only the source itself can see the type of the file.
 *
 * PostgreSQL has already checked the privilege to call the function, so the error shows file names to no other
 * user.
 */
static void
check_function(Oid function)
{
	static bool has_passed = false;
	struct stat guard;
	char	   *obstacle;
	char	   *of_clone;

	if (function != F_PG_READ_BINARY_FILE_TEXT_INT8_INT8_BOOL ||
		has_passed || strcmp(application_name, REJOIN_APPLICATION_NAME) != 0)
		return;

	/*
	 * While two kinds of backup overlap, standby.signal is a socket.  The
	 * SQLSTATE makes the other node try again, instead of taking a clone.
	 */
	if (lstat(STANDBY_SIGNAL_FILE, &guard) == 0 && S_ISSOCK(guard.st_mode))
		ereport(ERROR,
				(errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				 errmsg("could not serve a rewind while a base backup overlaps another backup")));
	obstacle = file_obstacles_rewind_source();

	/*
	 * By this SQLSTATE the other node knows that a base backup would fail
	 * too.
	 */
	if (obstacle != NULL && (of_clone = file_obstacles_clone_source()) != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_IO_ERROR),
				 errmsg("cannot be the source of a rewind or a clone because %s", of_clone)));
	if (obstacle != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot be the source of a rewind because %s", obstacle)));
	has_passed = true;
}

void
file_obstacles_install(void)
{
	session_hook_before_function(check_function);
}
