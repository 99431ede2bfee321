/*-------------------------------------------------------------------------
 *
 * timelines.c
 *		Keeps the numbers of timelines equal to those of terms, and records which timeline this server's
 *		data has joined.
 *
 * Runs in the postmaster before recovery, in the startup process, in the walreceiver and in the failover
 * worker; the latter two never call timelines_join() at the same time.
 *
 *-------------------------------------------------------------------------
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE				/* statx() */
#endif

#include "postgres.h"

#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_history.h"
#include "miscadmin.h"
#include "process/marker_file.h"
#include "storage/fd.h"

TimeLineID
timelines_read_marker(Marker *marker)
{
	(void) marker_file_read(TIMELINE_FILE, marker);
	if (marker->number > PG_UINT32_MAX)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("invalid timeline in file \"%s\"", TIMELINE_FILE)));
	return (TimeLineID) marker->number;
}

TimeLineID
timelines_joined(void)
{
	Marker		marker;

	return timelines_read_marker(&marker);
}

/*
 * Stores the timeline as the number in TIMELINE_FILE, unless that has a later one.  The rest of that
 * file's line is origin.c's record of who has written the data, and is preserved.
 */
void
timelines_join(TimeLineID timeline)
{
	Marker		marker;

	Assert(MyBackendType == B_WAL_RECEIVER || MyBackendType == B_BG_WORKER);
	if (timeline > timelines_read_marker(&marker))
		marker_file_write(TIMELINE_FILE, timeline, marker.rest);
}

/*
 * Returns the timeline in the name of a segment, a partial segment or a history file, and 0 for any other
 * name.
 */
static TimeLineID
timeline_of_file(const char *name)
{
	if (!IsXLogFileName(name) && !IsPartialXLogFileName(name) &&
		!IsTLHistoryFileName(name))
		return 0;
	return wal_files_timeline_of(name);
}

/*
 * Returns the greater of the timeline that pg_leader has recorded for this data and those in
 * pg_control.  A primary that crashed right after its promotion may not have recorded its new
 * timeline, but its checkpoint shows that timeline.
 */
TimeLineID
timelines_of_data(void)
{
	TimeLineID	joined = timelines_joined();
	bool		is_sound;
	ControlFileData *control = get_controlfile(DataDir, &is_sound);

	return Max(joined, Max(control->checkPointCopy.ThisTimeLineID, control->minRecoveryPointTLI));
}

void
timelines_clean(void)
{
	TimeLineID	joined = timelines_joined();
	struct dirent *entry;
	DIR		   *directory;
	int			count = 0;

	Assert(!IsUnderPostmaster);

	/*
	 * No timeline is recorded if pg_leader has never managed this database.
	 * All of its files then count as its own.
	 */
	if (joined == 0)
		return;
	joined = timelines_of_data();
	directory = AllocateDir(XLOGDIR);
	while ((entry = ReadDir(directory, XLOGDIR)) != NULL)
	{
		char		path[MAXPGPATH];

		if (timeline_of_file(entry->d_name) <= joined)
			continue;
		snprintf(path, sizeof(path), XLOGDIR "/%s", entry->d_name);
		if (unlink(path) != 0)
			ereport(FATAL,
					(errcode_for_file_access(),
					 errmsg("could not remove file \"%s\": %m", path)));
		XLogArchiveCleanup(entry->d_name);
		count++;
	}
	FreeDir(directory);
	if (count == 0)
		return;
	fsync_fname(XLOGDIR, true);
	ereport(LOG,
			(errmsg("pg_leader removed %d files of timelines that this server has not joined",
					count),
			 errdetail("Its data belongs to timeline %u.", joined)));
}

TimeLineID
timelines_abandon_unjoined(TimeLineID target)
{
	TimeLineID	reached;
	XLogRecPtr	replayed = GetXLogReplayRecPtr(&reached);
	XLogRecPtr	begin = InvalidXLogRecPtr;
	TimeLineID	joined;

	if (reached >= target)
		return target;

	/* Without a record, all files count as the data's own. */
	joined = timelines_joined();
	if (joined == 0)
		return reached;

	/*
	 * A timeline is joined before its first record has arrived whole.  But a
	 * backup may have that record from a server whose WAL went further.
	 */
	joined = Min(joined, target);
	if (joined > reached && timelines_include(joined, reached, replayed, &begin) && begin <= replayed)
		reached = joined;

	/*
	 * The promotion reads the last record again, and would prefer a later
	 * timeline's file, which may end before that record.
	 */
	for (TimeLineID timeline = Max(reached, joined) + 1; timeline <= target; timeline++)
	{
		char		path[MAXPGPATH];

		XLogFilePath(path, timeline, replayed / wal_segment_size, wal_segment_size);
		if (access(path, F_OK) == 0 || errno != ENOENT)
			(void) durable_unlink(path, FATAL);
	}
	return reached;
}

int
timelines_reserve(TimeLineID present, TimeLineID next)
{
	int			count = 0;

	for (TimeLineID timeline = present + 1; timeline < next; timeline++)
	{
		char		comment[64];

		if (existsTimeLineHistory(timeline))
			continue;
		snprintf(comment, sizeof(comment),
				 "# pg_leader: no database followed a leader of term %u\n", timeline);
		writeTimeLineHistoryFile(timeline, comment, (int) strlen(comment));
		count++;
	}
	return count;
}

/*
 * Returns the content of a timeline's history file, or NULL if there is no such file.  Any other failure is an
 * error.
 */
static char *
read_history_file(TimeLineID timeline)
{
	char		path[MAXPGPATH];
	char	   *text;

	TLHistoryFilePath(path, timeline);
	text = wal_history_text(path);
	if (text == NULL && errno != ENOENT)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	return text;
}

/*
 * Derives the ancestors' history files from that of the timeline which pg_leader has recorded for this
 * data.  The unused timeline numbers between them get history files that hold only a comment.  A
 * history file consists of its parent's file, an empty line, and a line that names the parent.  So
 * each ancestor's file can be recreated byte for byte, as an archive requires.
 */
void
timelines_complete(void)
{
	TimeLineID	joined = timelines_joined();
	char	   *text = read_history_file(joined);
	TimeLineID	previous = 1;

	if (text == NULL)
		return;
	for (const char *line = text; *line != '\0';)
	{
		TimeLineID	ancestor = *line == '\n' ? 0 : (TimeLineID) strtoul(line, NULL, 10);

		/*
		 * The ancestor's file is all that precedes this line, less exactly
		 * one newline, since that file may itself end with an empty line.
		 */
		int			length = (int) (line - text) - 1;

		line += strcspn(line, "\n");
		line += *line == '\n';
		if (ancestor < previous || ancestor >= joined)
			continue;
		(void) timelines_reserve(previous, ancestor);
		if (length > 0 && !existsTimeLineHistory(ancestor))
			writeTimeLineHistoryFile(ancestor, text, length);
		previous = ancestor;
	}
	(void) timelines_reserve(previous, joined);
	pfree(text);
}

bool
timelines_include(TimeLineID timeline, TimeLineID of_position, XLogRecPtr position,
				  XLogRecPtr *begin)
{
	List	   *history = readTimeLineHistory(timeline);
	bool		is_included = false;
	ListCell   *cell;

	foreach(cell, history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);

		if (entry->tli == timeline && begin != NULL)
			*begin = entry->begin;
		if (entry->tli == of_position &&
			(XLogRecPtrIsInvalid(entry->end) || position <= entry->end))
			is_included = true;
	}
	list_free_deep(history);
	return is_included;
}
