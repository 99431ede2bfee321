/*-------------------------------------------------------------------------
 *
 * archive_inherit.c
 *		Hands the unarchived files of earlier timelines to the archiver of a new primary.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "failover/archive/archive_inherit.h"
#include "failover/archive/archive_retry.h"
#include "failover/wal/wal_files.h"
#include "storage/fd.h"

/*
 * Hands a file that this new primary has inherited to the archiver.
 *
 * Its status is cleared first.  A standby marks all that it receives as archived, unless it has an archiver of
 * its own, and pg_basebackup does so even then.  A history file that has only a comment, as a placeholder for a
 * skipped timeline, is not handed over yet; see archive_inherit_offer_comments().
 */
static void
inherit(const char *name)
{
	XLogArchiveCleanup(name);
	if (!wal_files_is_comment(name))
		archive_retry_offer(name);
}

XLogSegNo
archive_inherit_scan(TimeLineID timeline, List *history, const ArchiveProgress *known, bool is_primary)
{
	DIR		   *directory = AllocateDir(XLOGDIR);
	struct dirent *entry;
	XLogSegNo	first = 0;

	while ((entry = ReadDir(directory, XLOGDIR)) != NULL)
	{
		const char *name = entry->d_name;
		TimeLineID	of_file;
		XLogSegNo	segment = 0;
		bool		is_archived;

		if (IsXLogFileName(name))
			XLogFromFileName(name, &of_file, &segment, wal_segment_size);
		else if (IsTLHistoryFileName(name))
			of_file = (TimeLineID) strtoul(name, NULL, 16);
		else
			continue;
		if (of_file > timeline || (of_file == timeline && is_primary))
			continue;
		is_archived = segment != 0 ? archive_progress_confirms(known, segment) : of_file <= known->history_files;

		if (segment != 0 && of_file != wal_files_timeline(history, segment))
			XLogArchiveForceDone(name);
		else if (is_archived && !XLogArchivingAlways())
			XLogArchiveForceDone(name);
		else if (is_archived || !is_primary || (segment != 0 && segment < known->segment))
			continue;
		else if (segment == 0)
			inherit(name);
		else if (wal_files_may_be_segment(psprintf(XLOGDIR "/%s", name), segment, GetSystemIdentifier()))
		{
			inherit(name);
			first = first == 0 ? segment : Min(first, segment);
		}
		else
			XLogArchiveForceDone(name);
	}
	FreeDir(directory);
	return first;
}

bool
archive_inherit_is_history_pending(TimeLineID timeline, bool *is_comment)
{
	char		name[MAXFNAMELEN];

	TLHistoryFileName(name, timeline);
	if (!XLogArchiveIsBusy(name))
		return false;
	if (is_comment != NULL)
		*is_comment = wal_files_is_comment(name);
	return true;
}

void
archive_inherit_offer_comments(TimeLineID timeline, const ArchiveProgress *progress)
{
	bool		are_later_done = true;

	if (archive_inherit_is_history_pending(timeline, NULL))
		return;
	for (TimeLineID earlier = timeline - 1; earlier > progress->history_files; earlier--)
	{
		char		name[MAXFNAMELEN];
		bool		is_comment;
		bool		is_hidden = false;

		if (!archive_inherit_is_history_pending(earlier, &is_comment))
			continue;
		(void) archive_inherit_is_history_pending(earlier - 1, &is_hidden);
		TLHistoryFileName(name, earlier);
		if (is_comment && (are_later_done || is_hidden))
			archive_retry_offer(name);
		if (!archive_retry_is_deferred(name))
			are_later_done = false;
	}
}
