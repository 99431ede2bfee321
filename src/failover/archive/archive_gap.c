/*-------------------------------------------------------------------------
 *
 * archive_gap.c
 *		WAL that the archive may lack, and that this server lacks too.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "clock.h"
#include "failover/archive/archive_files.h"
#include "failover/archive/archive_gap.h"
#include "storage/fd.h"

#define NOTE_NS				(24 * 3600 * CLOCK_NS_PER_S)

/* What this primary has found, and until when the note says so; 0: it does not. */
static SegmentRange gap;
static uint64 note_until_ns = 0;

static bool
has_segment(List *history, XLogSegNo segment)
{
	char		path[MAXPGPATH];

	XLogFilePath(path, archive_files_timeline(history, segment), segment, wal_segment_size);
	return archive_files_is_segment(path, segment);
}

bool
archive_gap_find(List *history, SegmentRange *range)
{
	while (range->begin < range->end && has_segment(history, range->begin))
		range->begin++;
	while (range->begin < range->end && has_segment(history, range->end - 1))
		range->end--;
	return range->begin < range->end;
}

void
archive_gap_check(List *history, XLogSegNo begin, XLogSegNo end)
{
	gap.begin = begin;
	gap.end = end;
	if (!archive_gap_find(history, &gap))
		return;
	note_until_ns = clock_now_ns() + NOTE_NS;
	ereport(WARNING,
			(errmsg("the archive may lack the WAL from %X/%X to %X/%X",
					LSN_FORMAT_ARGS((XLogRecPtr) gap.begin * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) gap.end * wal_segment_size)),
			 errdetail("The former primary is not known to have archived it, and this server does not have it."),
			 errhint("Take a new base backup.")));
}

/* A backup history file is empty at first, and has its label once it is written. */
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
			is_users = strcmp(line, "LABEL: " ARCHIVE_GAP_CLONE_LABEL "\n") != 0;
	}
	FreeFile(file);
	return is_users;
}

/* The history file of a backup stays in pg_wal until the next backup ends. */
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

const char *
archive_gap_describe(void)
{
	if (clock_now_ns() >= note_until_ns || is_backed_up())
	{
		note_until_ns = 0;
		return "";
	}
	return psprintf("The archive may lack the WAL from %X/%X to %X/%X: take a new base backup.",
					LSN_FORMAT_ARGS((XLogRecPtr) gap.begin * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) gap.end * wal_segment_size));
}
