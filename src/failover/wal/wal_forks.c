/*-------------------------------------------------------------------------
 *
 * wal_forks.c
 *		Keeps the partial files that changes of timeline leave in pg_wal, but only those of the latest changes.
 *
 * Runs in the failover worker, and in its child that fetches WAL for slots.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "access/xlogrecovery.h"
#include "common/server_files.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_forks.h"
#include "failover/wal/wal_history.h"
#include "internals/control_file.h"
#include "internals/summarizer.h"
#include "miscadmin.h"
#include "postmaster/pgarch.h"
#include "storage/fd.h"

/* The temporary file of wal_forks_complete().  pg_rewind does not copy names with this prefix. */
#define NEW_FORK_FILE		XLOGDIR "/" SCRATCH_PREFIX "_fork"

/* The files of so many former timelines are kept, whatever the settings and the disk say. */
#define LEAST_KEPT			3

static TimeLineID
oldest_kept_timeline(List *history)
{
	uint64		bytes = Min((uint64) max_wal_size_mb * 1024 * 1024 / 2, wal_files_room(XLOGDIR, 0));
	uint64		kept = Max(bytes / wal_segment_size, LEAST_KEPT);
	const TimeLineHistoryEntry *entry = list_nth(history, (int) Min(kept, (uint64) list_length(history) - 1));

	return summarizer_needs_each_timeline() ? 0 : entry->tli;
}

/*
 * A primary may lack these files: a server that archives renames one to ".partial" when it is promoted, and a base
 * backup has only the last timeline's file.  They are copied instead of linked, because PostgreSQL recycles files
 * and overwrites them.
 */
bool
wal_forks_write(List *history, XLogSegNo segment, const char *source, const char *new_file)
{
	TimeLineID	oldest = oldest_kept_timeline(history);
	ListCell   *cell;

	foreach(cell, history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);
		char		path[MAXPGPATH];
		bool		is_written;

		if (entry->tli < oldest)
			break;
		XLogFilePath(path, entry->tli, segment, wal_segment_size);
		if (entry->begin / wal_segment_size != segment || entry->tli >= wal_files_timeline(history, segment) ||
			access(path, F_OK) == 0)
			continue;
		is_written = wal_files_copy(source, new_file, (int) (entry->end % wal_segment_size));
		if (is_written)
			is_written = wal_files_install(new_file, entry->tli, segment, LOG);
		if (!is_written)
		{
			(void) unlink(new_file);
			return false;
		}
	}
	return true;
}

void
wal_forks_complete(TimeLineID timeline)
{
	List	   *history = readTimeLineHistory(timeline);
	TimeLineID	oldest = oldest_kept_timeline(history);
	ListCell   *cell;

	foreach(cell, history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);
		XLogSegNo	segment = entry->begin / wal_segment_size;
		char		source[MAXPGPATH];

		if (entry->tli < oldest)
			break;
		if (entry->tli == timeline || entry->end / wal_segment_size != segment)
			continue;
		XLogFilePath(source, wal_files_timeline(history, segment), segment, wal_segment_size);
		if (wal_files_is_segment(source, segment))
			(void) wal_forks_write(history, segment, source, NEW_FORK_FILE);
	}
}

/*
 * Returns the timeline that the crash recovery before a rewind would follow.  That knows no later one, and on a
 * standby it can be long past.
 */
static TimeLineID
timeline_of_control_file(void)
{
	ControlFileData control = control_file_read();

	return Max(control.checkPointCopy.ThisTimeLineID, control.minRecoveryPointTLI);
}

/*
 * Returns whether a file of pg_wal is superseded, and of no use to a walsender: either its timeline is before
 * "oldest", or it was renamed to ".partial" for the archive.
 */
static bool
is_superseded_and_unused(const char *name, List *history, TimeLineID oldest)
{
	TimeLineID	timeline;
	XLogSegNo	segment;

	if (!IsXLogFileName(name) && !IsPartialXLogFileName(name))
		return false;
	XLogFromFileName(name, &timeline, &segment, wal_segment_size);
	if (timeline >= oldest && !IsPartialXLogFileName(name))
		return false;
	return timeline < wal_files_timeline(history, segment) &&
		wal_files_is_segment(psprintf(XLOGDIR "/%s", wal_files_name(history, segment)), segment);
}

/*
 * Returns whether a superseded file is left to the archiver, because it may still be waiting for it.
 *
 * Each promotion adds a ".partial" file, so only those of the latest timelines wait for an archive that is behind.
 * Recovery never reads one, and its WAL reaches the archive with the file that has superseded it.
 */
static bool
is_left_to_archiver(const char *name, List *history)
{
	const TimeLineHistoryEntry *oldest = list_nth(history, LEAST_KEPT);
	char		path[MAXPGPATH];

	if (IsPartialXLogFileName(name) && wal_files_timeline_of(name) < oldest->tli)
		return false;
	StatusFilePath(path, name, ".ready");
	return access(path, F_OK) == 0 || errno != ENOENT;
}

void
wal_forks_trim(void)
{
	static TimeLineID trimmed = 0;
	TimeLineID	timeline;
	TimeLineID	oldest;
	TimeLineID	recovered;
	List	   *history;
	DIR		   *directory;
	struct dirent *entry;

	Assert(MyBackendType == B_BG_WORKER);

	/*
	 * A standby receives a new timeline's file from its beginning.  Only
	 * replay shows that it has all older WAL.
	 */
	if (RecoveryInProgress())
		(void) GetXLogReplayRecPtr(&timeline);
	else
		timeline = GetWALInsertionTimeLine();
	if (timeline == trimmed)
		return;
	trimmed = timeline;
	history = wal_history_read(XLOGDIR, timeline);
	if (list_length(history) <= LEAST_KEPT + 1)
		return;

	oldest = oldest_kept_timeline(history);
	recovered = timeline_of_control_file();
	directory = AllocateDir(XLOGDIR);
	while ((entry = ReadDirExtended(directory, XLOGDIR, LOG)) != NULL)
	{
		const char *path;

		if (!is_superseded_and_unused(entry->d_name, history, oldest) ||
			wal_files_timeline_of(entry->d_name) == recovered || is_left_to_archiver(entry->d_name, history))
			continue;
		path = psprintf(XLOGDIR "/%s", entry->d_name);
		if (unlink(path) == 0)
			XLogArchiveCleanup(entry->d_name);
		else if (errno != ENOENT)
			ereport(LOG,
					(errcode_for_file_access(),
					 errmsg("could not remove file \"%s\": %m", path)));
	}
	FreeDir(directory);

	/* An archiver that was working on a removed file gives up for a minute. */
	PgArchWakeup();
}
