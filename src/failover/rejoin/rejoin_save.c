/*-------------------------------------------------------------------------
 *
 * rejoin_save.c
 *		Saves a copy of the WAL that a rejoin discards.
 *
 * Runs in the postmaster.  Files are copied, not linked, as recovery and pg_rewind
 * write to them in place.  An error must not end the server, which can still start with
 * its old data.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/file_utils.h"
#include "failover/rejoin/rejoin_save.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_scan.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "storage/fd.h"

/*
 * Each directory of saved WAL has a name with this prefix.  Base backups skip such names, so the copies stay
 * on this node.  PostgreSQL removes files with that prefix only from its own temporary directories.
 */
#define NAME_PREFIX			PG_TEMP_FILE_PREFIX "."

/*
 * A directory of saved WAL has this name while it is being filled or removed, so that a crash leaves no
 * partial one under a real name.
 */
#define INCOMPLETE			REJOIN_SAVED "/" PG_TEMP_FILE_PREFIX "_incomplete"

#define COPY_BUFFER_SIZE	(64 * 1024)

/* ----------
 * The size limit of what is saved
 * ----------
 */

/* Logs the error in errno for an action on that path, and returns false. */
static bool
log_file_error(const char *action, const char *path)
{
	ereport(LOG,
			(errcode_for_file_access(),
			 errmsg("could not %s \"%s\": %m", action, path)));
	return false;
}

static bool
remove_incomplete(void)
{
	if (access(INCOMPLETE, F_OK) != 0)
		return true;
	return rmtree(INCOMPLETE, true);
}

/* Returns the size of a file, or 0 if it has none. */
static int64
size_of(const char *path)
{
	struct stat file;

	return lstat(path, &file) == 0 && S_ISREG(file.st_mode) ? file.st_size : 0;
}

/* Returns the size of all files in a directory of saved WAL. */
static int64
measure_directory(const char *path)
{
	DIR		   *directory = AllocateDir(path);
	struct dirent *entry;
	int64		bytes = 0;

	while ((entry = ReadDirExtended(directory, path, LOG)) != NULL)
	{
		char		file[MAXPGPATH];

		join_path_components(file, path, entry->d_name);
		bytes += IsXLogFileName(entry->d_name) ? wal_segment_size : size_of(file);
	}
	FreeDir(directory);
	return bytes;
}

/*
 * Removes the oldest directories of saved WAL until at most "allowed" bytes are left.  Returns false if it
 * cannot.
 */
static bool
make_room(int64 allowed)
{
	for (;;)
	{
		DIR		   *directory = AllocateDir(REJOIN_SAVED);
		struct dirent *entry;
		char	   *oldest = NULL;
		int64		bytes = 0;

		while ((entry = ReadDirExtended(directory, REJOIN_SAVED, LOG)) != NULL)
		{
			char	   *path = psprintf(REJOIN_SAVED "/%s", entry->d_name);

			if (strncmp(entry->d_name, NAME_PREFIX, strlen(NAME_PREFIX)) != 0)
				continue;
			bytes += measure_directory(path);
			if (oldest == NULL || strcmp(path, oldest) < 0)
				oldest = path;
		}
		FreeDir(directory);
		if (bytes <= allowed)
			return true;
		ereport(LOG,
				(errmsg("removing saved WAL in \"%s\" to stay within pg_leader.max_saved_wal_size",
						oldest)));
		if (rename(oldest, INCOMPLETE) != 0)
			return log_file_error("rename directory", oldest);
		if (!remove_incomplete())
			return false;
	}
}

/* ----------
 * Copying
 * ----------
 */

/* Copies the rest of one open file to another, and syncs that.  Returns false, with errno set, if it cannot. */
static bool
copy_content(int from, int to)
{
	static char buffer[COPY_BUFFER_SIZE];
	ssize_t		length;

	while ((length = read(from, buffer, sizeof(buffer))) > 0)
	{
		/* A short write does not set errno. */
		errno = ENOSPC;
		if (write(to, buffer, length) != length)
			return false;
	}
	return length == 0 && pg_fsync(to) == 0;
}

/*
 * Copies a file of pg_wal into INCOMPLETE, the temporary directory in which discarded WAL is being
 * saved.  Logs a failure, and returns false.
 */
static bool
copy_wal_file(const char *name)
{
	char	   *path = psprintf(XLOGDIR "/%s", name);
	int			from = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	int			to;
	bool		is_copied;

	if (from < 0)
		return log_file_error("open file", path);
	to = OpenTransientFile(psprintf(INCOMPLETE "/%s", name), O_WRONLY | O_CREAT | O_EXCL | PG_BINARY);
	is_copied = to >= 0 && copy_content(from, to);
	if (!is_copied)
		(void) log_file_error("save file", path);
	if (to >= 0)
		(void) CloseTransientFile(to);
	(void) CloseTransientFile(from);
	return is_copied;
}

/*
 * Copies the listed segments, and the history file unless that is NULL, into a new directory, which gets the name
 * "path" only when it is complete.  Logs a failure, and returns false.
 */
static bool
copy_wal(List *history, const XLogSegNo *segments, int count, const char *history_file, const char *path)
{
	if (MakePGDirectory(INCOMPLETE) != 0)
		return log_file_error("create directory", INCOMPLETE);
	if (history_file != NULL)
	{
		if (!copy_wal_file(history_file))
			return false;
	}
	for (int i = 0; i < count; i++)
	{
		if (!copy_wal_file(wal_files_name(history, segments[i])))
			return false;
	}
	fsync_fname(INCOMPLETE, true);
	if (rename(INCOMPLETE, path) != 0)
		return log_file_error("rename directory", INCOMPLETE);
	return true;
}

/* Like copy_wal(), but first removes older saved WAL until at most "allowed" bytes are left. */
static bool
make_room_and_copy_wal(List *history, const XLogSegNo *segments, int count, const char *history_file,
					   const char *path, int64 allowed)
{
	if (!remove_incomplete())
		return false;
	if (!make_room(allowed))
		return false;
	if (count == 0)
		return true;
	return copy_wal(history, segments, count, history_file, path);
}

/*
 * Durably saves the listed segments in the directory "path", unless that exists already.  It first removes
 * older saved WAL, so that at most "limit" bytes are kept in all.  Returns false if it cannot.
 *
 * The last history file repeats all earlier ones, so only that is saved.  The commits can be listed without it, so
 * it does not take the place of a segment.
 */
static bool
store_segments(List *history, const XLogSegNo *segments, int count, int64 limit,
			   const char *path)
{
	int64		room = limit - (int64) count * wal_segment_size;
	char		name[MAXFNAMELEN];
	int64		history_size;

	TLHistoryFileName(name, wal_history_timeline(history));
	history_size = size_of(psprintf(XLOGDIR "/%s", name));
	if (history_size > room)
		history_size = 0;
	if (MakePGDirectory(REJOIN_SAVED) != 0 && errno != EEXIST)
		return log_file_error("create directory", REJOIN_SAVED);
	if (access(path, F_OK) != 0)
	{
		if (!make_room_and_copy_wal(history, segments, count, history_size > 0 ? name : NULL, path,
									room - history_size))
		{
			(void) remove_incomplete();
			return false;
		}
	}
	fsync_fname(REJOIN_SAVED, true);
	fsync_fname(".", true);
	return true;
}

/* ----------
 * What is saved
 * ----------
 */

/*
 * Returns the path of the directory in which the WAL that one rewind or clone discards is saved.  Its
 * name begins with the time at which that was planned, so that the names sort by age.
 */
static char *
directory_path(int64 planned_at_s, XLogRecPtr from)
{
	time_t		time = (time_t) planned_at_s;
	struct tm	parts = {0};

	(void) gmtime_r(&time, &parts);
	return psprintf(REJOIN_SAVED "/" NAME_PREFIX "%04d%02d%02dT%02d%02d%02dZ_%X-%X",
					parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday,
					parts.tm_hour, parts.tm_min, parts.tm_sec, LSN_FORMAT_ARGS(from));
}

/*
 * Returns the number of commits in the listed segments, from the given position on.  After a gap or a
 * damaged record, reading goes on with the next segment.  *has_failed is set to whether a file could
 * not be read, in which case there may be more commits.
 */
static uint64
count_commits(List *history, XLogRecPtr from, const XLogSegNo *segments, int count, bool *has_failed)
{
	uint64		commits = 0;

	*has_failed = false;
	for (int i = 0; i < count; i++)
	{
		WalScan		scan;

		if (from >= (segments[i] + 1) * wal_segment_size)
			continue;
		scan = wal_scan_records(history, Max(from, segments[i] * wal_segment_size),
								(segments[count - 1] + 1) * wal_segment_size);
		commits += scan.commits;
		*has_failed |= scan.has_failed;
		from = scan.end;
	}
	return commits;
}

/*
 * Saves the WAL that a rewind or clone will discard, from the given position on, in the directory
 * "path", as far as pg_leader.max_saved_wal_size allows, and logs the result.  Returns false if a copy
 * that has or may have commits could not be written.
 */
static bool
save_wal_from(const RejoinLoss *loss, XLogRecPtr from, const char *path)
{
	List	   *history = loss->history;
	int64		limit = (int64) guc_max_saved_wal_mb * 1024 * 1024;
	XLogSegNo  *segments;
	int			total = loss->has_own_wal ? wal_scan_segments(history, from, &segments) : 0;
	int			count = (int) Min(total, limit / wal_segment_size);
	uint64		all_commits;
	uint64		commits;
	bool		has_unread_wal;

	if (total == 0)
	{
		ereport(LOG,
				(errmsg("node %d has no WAL beyond the fork to save", guc_node_id)));
		return true;
	}
	commits = all_commits = count_commits(history, from, segments, total, &has_unread_wal);

	/*
	 * If not all segments fit, those next to the fork from the leader's
	 * history are saved, as they continue what the new data has.  If the fork
	 * is unknown, the newest segments are saved instead.
	 */
	if (loss->is_fork_unknown)
		segments += total - count;
	if (count < total)
		commits = count_commits(history, from, segments, count, &has_unread_wal);
	if (!store_segments(history, segments, count, limit, path))
	{
		bool		may_have_commits = commits > 0 || has_unread_wal;

		ereport(WARNING,
				(errmsg("node %d could not save the WAL that a rejoin discards", guc_node_id),
				 errdetail("Commits in that WAL: " UINT64_FORMAT ".%s", all_commits,
						   has_unread_wal ? "  There may be more, as a part of it could not be read." : ""),
				 !may_have_commits ? 0 :
				 has_unread_wal ? errhint("Make the file readable that the log names above.") :
				 errhint("Make room in the data directory.  To discard these commits without a copy, "
						 "lower pg_leader.max_saved_wal_size.")));
		return !may_have_commits;
	}
	if (count > 0)
	{
		from = Max(from, segments[0] * wal_segment_size);
		ereport(LOG,
				(errmsg("node %d saved the WAL that it discards in \"%s/%s\"",
						guc_node_id, DataDir, path),
				 errdetail("Commits in the saved WAL: " UINT64_FORMAT ".  It starts at %X/%X in segment %s.%s",
						   commits, LSN_FORMAT_ARGS(from), wal_files_name(history, segments[0]),
						   loss->is_fork_unknown ?
						   "  The fork is not known, so the leader may have some of these commits." : "")));
	}
	if (count < total)
		ereport(WARNING,
				(errmsg("node %d saved only %d of %d WAL segments because of pg_leader.max_saved_wal_size",
						guc_node_id, count, total),
				 errdetail("Commits that were not saved: " UINT64_FORMAT ".", all_commits - commits)));
	return true;
}

bool
rejoin_save_wal(const RejoinLoss *loss, int64 planned_at_s)
{
	static char reported[MAXPGPATH];
	XLogRecPtr	from = loss->is_fork_unknown ? InvalidXLogRecPtr : loss->fork;
	char	   *path = directory_path(planned_at_s, from);

	Assert(!IsUnderPostmaster);
	if (strcmp(path, reported) != 0)
	{
		if (!save_wal_from(loss, from, path))
			return false;
	}
	strlcpy(reported, path, sizeof(reported));
	return true;
}
