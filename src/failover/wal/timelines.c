/*-------------------------------------------------------------------------
 *
 * timelines.c
 *		Timelines that are terms: the numbers that nobody has used, and which
 *		timeline this server's data has joined.
 *
 * Runs in the postmaster before recovery, in the walreceiver and in the failover
 * worker; of the latter two only one at a time joins a timeline.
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
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_history.h"
#include "miscadmin.h"
#include "process/marker_file.h"
#include "storage/fd.h"

TimeLineID
timelines_joined(void)
{
	Marker		marker;

	return marker_file_read(TIMELINE_FILE, &marker) ? (TimeLineID) marker.number : 0;
}

/* The rest of the line is origin.c's. */
void
timelines_join(TimeLineID timeline)
{
	Marker		marker;

	(void) marker_file_read(TIMELINE_FILE, &marker);
	if (timeline > marker.number)
		marker_file_write(TIMELINE_FILE, timeline, marker.rest);
}

/* The timeline to which a file of pg_wal belongs; 0: to none. */
static TimeLineID
timeline_of_file(const char *name)
{
	if (!IsXLogFileName(name) && !IsPartialXLogFileName(name) &&
		!IsTLHistoryFileName(name))
		return 0;
	return wal_files_timeline_of(name);
}

/*
 * A primary that ended right after its promotion may not have noted it, but its
 * checkpoint shows it.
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

	/* A database that nobody has managed yet has joined what it has. */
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

/* NULL if there is no such file. */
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
 * A history file is its parent's, an empty line, and a line that names the parent.  So
 * the ancestors' files can be made again byte for byte, as an archive requires.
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

		/* The ancestor's own file may end with an empty line, too. */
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
