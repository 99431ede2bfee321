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

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/server_files.h"
#include "datatype/timestamp.h"
#include "failover/archive/archive_gap.h"
#include "shared/shared_state.h"
#include "storage/fd.h"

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

const char *
archive_gap_watch(ArchiveProgress *progress)
{
	SegmentRange *gap = &progress->gap;

	if (gap->begin >= gap->end)
		return "";
	narrow_gap(gap);
	if (gap->begin >= gap->end)
		ereport(LOG,
				(errmsg("the gap in the archive is closed")));
	else if ((int64) time(NULL) - progress->gap_since_s >= SECS_PER_DAY || is_backed_up())
		progress->first = Max(progress->first, gap->end);
	else
		return psprintf("The archive may lack the WAL from %X/%X to %X/%X: take a new base backup, "
						"unless a node that has this WAL is going to archive it.",
						LSN_FORMAT_ARGS((XLogRecPtr) gap->begin * wal_segment_size),
						LSN_FORMAT_ARGS((XLogRecPtr) gap->end * wal_segment_size));
	gap->begin = gap->end = 0;
	return "";
}
