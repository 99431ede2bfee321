/*-------------------------------------------------------------------------
 *
 * archive_gap.c
 *		Tracks the *gap*: WAL that the archive may lack, and that the primary lacks too.
 *
 * Runs in the failover worker of a primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/server_files.h"
#include "datatype/timestamp.h"
#include "failover/archive/archive_command.h"
#include "failover/archive/archive_gap.h"
#include "failover/fetch/archive_restore.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "utils/timestamp.h"

/* Where a segment of the gap is put when the archive returns it.  pg_rewind does not copy such a name. */
#define FOUND_FILE			WAL_FOR_GAP

/* How long the archive may take for one segment, and the pause after it has not returned one. */
#define SEARCH_LIMIT_NS		(300 * CLOCK_NS_PER_S)
#define SEARCH_PAUSE_NS		(60 * CLOCK_NS_PER_S)

/* The command that asks the archive for a segment of the gap. */
static Job	search;

/* While that command runs, its deadline; otherwise, when the next one is due. */
static uint64 search_due_ns = 0;

/* The segment that the command asks for.  The archive has returned all segments of the gap before this one. */
static XLogSegNo sought = 0;

void
archive_gap_find(ArchiveProgress *progress, List *history, XLogSegNo end)
{
	SegmentRange found = {progress->segment, end};

	if (!wal_files_find_missing(history, &found))
		return;
	ereport(WARNING,
			(errmsg("the archive may lack the WAL from %X/%X to %X/%X",
					LSN_FORMAT_ARGS((XLogRecPtr) found.begin * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) found.end * wal_segment_size)),
			 errdetail("The former primary is not known to have archived it, and this server does not have it."),
			 errhint("A node that has it will archive it.  If there is none, take a new base backup.")));
	if (progress->gap.begin < progress->gap.end)
	{
		found.begin = Min(found.begin, progress->gap.begin);
		found.end = Max(found.end, progress->gap.end);
	}
	progress->gap = found;
	progress->gap_since_s = (int64) time(NULL);
}

/*
 * Returns whether a backup history file in pg_wal belongs to a user's backup, and not to a clone by
 * pg_leader, as its label shows.  The file is empty at first; until it has its label, the result is false.
 */
static bool
is_users_backup(const char *name)
{
	FILE	   *file = AllocateFile(psprintf(XLOGDIR "/%s", name), "r");
	char		line[MAXPGPATH];
	bool		is_users = false;

	if (file == NULL)
		return false;
	while (fgets(line, sizeof(line), file) != NULL)
	{
		if (strncmp(line, "LABEL: ", strlen("LABEL: ")) == 0)
			is_users = strcmp(line, "LABEL: " ARCHIVE_CLONE_LABEL "\n") != 0;
	}
	FreeFile(file);
	return is_users;
}

/*
 * Returns whether a user has taken a base backup of this server on its current timeline.  That shows by the
 * backup's history file, which stays in pg_wal until the next backup ends.
 */
static bool
is_backed_up(void)
{
	DIR		   *directory = AllocateDir(XLOGDIR);
	struct dirent *entry;
	bool		is_found = false;

	while (!is_found && (entry = ReadDir(directory, XLOGDIR)) != NULL)
	{
		TimeLineID	timeline;
		XLogSegNo	segment;

		if (!IsBackupHistoryFileName(entry->d_name))
			continue;
		XLogFromFileName(entry->d_name, &timeline, &segment, wal_segment_size);
		is_found = timeline == GetWALInsertionTimeLine() && is_users_backup(entry->d_name);
	}
	FreeDir(directory);
	return is_found;
}

/*
 * Moves the beginning of a gap in the archive past the segments that the nodes report to have archived from
 * copies that they had kept.
 */
static void
narrow_gap(SegmentRange *gap)
{
	for (int32 id = 0; id < RAFT_MAX_NODES; id++)
	{
		uint64		count;
		XLogSegNo	begin = peer_status_archived(&shared_state->failover.status_table, id, &count);

		if (begin <= gap->begin && gap->begin < begin + count)
			gap->begin = begin + count;
	}
}

/* Cancels the command that asks the archive for a segment, if it runs, and removes the file that it has fetched. */
static void
end_search(void)
{
	if (search.is_running)
		archive_restore_cancel(&search);
	(void) unlink(FOUND_FILE);
}

/*
 * Asks the archive for the segments of the gap, one at a time and without waiting, and returns the first that
 * it has not returned so far.  A former primary may have archived some after its last report, and since no node
 * holds those, none would ever report them.
 */
static XLogSegNo
search_archive(SegmentRange gap, List *history)
{
	static TimestampTz reload_time = 0;
	const char *command;

	if (search.is_running)
	{
		RestoreResult result = archive_restore_poll(&search);
		bool		is_found = result == RESTORE_FOUND && wal_files_is_segment(FOUND_FILE, sought);

		if (result == RESTORE_RUNNING && clock_now_ns() < search_due_ns)
			return Max(sought, gap.begin);
		end_search();
		sought += is_found;
		search_due_ns = is_found ? 0 : clock_now_ns() + SEARCH_PAUSE_NS;
	}
	sought = Max(sought, gap.begin);

	/* After a reload, ask at once: the operator may have filled the gap. */
	if (sought < gap.end && (clock_now_ns() >= search_due_ns || reload_time != PgReloadTime) &&
		job_is_idle(&search) && (command = archive_command_for_comparison()) != NULL)
	{
		reload_time = PgReloadTime;
		(void) unlink(FOUND_FILE);
		search_due_ns = clock_now_ns() +
			(archive_restore_begin_other(&search, command, wal_files_name(history, sought), FOUND_FILE) ?
			 SEARCH_LIMIT_NS : SEARCH_PAUSE_NS);
	}
	return sought;
}

const char *
archive_gap_watch(ArchiveProgress *progress, List *history)
{
	SegmentRange *gap = &progress->gap;
	XLogSegNo	missing;

	/* Reap a canceled command, which may outlast the gap. */
	(void) job_is_idle(&search);
	if (gap->begin >= gap->end)
		return "";
	narrow_gap(gap);
	missing = search_archive(*gap, history);
	if (gap->begin >= gap->end)
		ereport(LOG,
				(errmsg("the gap in the archive is closed")));
	else if (missing >= gap->end)
	{
		ereport(LOG,
				(errmsg("the archive has the WAL that it was suspected to lack")));
		progress->first = Max(progress->first, gap->end);
	}
	else if ((int64) time(NULL) - progress->gap_since_s >= SECS_PER_DAY || is_backed_up())
		progress->first = Max(progress->first, gap->end);
	else
		return psprintf("The archive may lack the WAL from %X/%X to %X/%X: take a new base backup, "
						"unless a node that has this WAL is going to archive it.",
						LSN_FORMAT_ARGS((XLogRecPtr) missing * wal_segment_size),
						LSN_FORMAT_ARGS((XLogRecPtr) gap->end * wal_segment_size));
	end_search();
	gap->begin = gap->end = 0;
	return "";
}
