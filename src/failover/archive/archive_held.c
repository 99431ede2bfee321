/*-------------------------------------------------------------------------
 *
 * archive_held.c
 *		Protects the unarchived segments of which this server may have the only copy.
 *
 * The two directories of held segments are all the state that there is.  The startup process and the failover
 * worker's child can work on them at the same time, because the child only removes files that cannot be
 * recycled.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "access/xlogrecovery.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "failover/archive/archive_held.h"
#include "failover/slots/slot_table.h"
#include "failover/wal/progress.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_files.h"
#include "internals/summarizer.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/guc.h"

#define IN_WAL			XLOGDIR "/" HELD_DIRECTORY_NAME

/* The name that a copy of a segment has until it is complete. */
#define NEW_FILE		"new"

static const char *const directories[] = {IN_WAL, HELD_IN_DATA};

/*
 * True if the postmaster has forced wal_recycle off, which lasts until it exits.  The user's own wal_recycle
 * = off is not relied on, because a reload could change it.
 */
static bool is_recycling_off = false;

/* Warns that an action on a file has failed with errno, and returns false. */
static bool
fail(const char *action, const char *path)
{
	ereport(WARNING,
			(errcode_for_file_access(),
			 errmsg("could not %s \"%s\": %m", action, path),
			 errdetail("WAL that is not archived may be lost.")));
	return false;
}

static char *
path_in_wal(const char *name)
{
	return psprintf(XLOGDIR "/%s", name);
}

static bool
sync_directory(const char *path)
{
	return fsync_fname_ext(path, true, false, WARNING) == 0;
}

/* Durably creates a directory in "parent", unless it exists.  Returns false, after a warning, on failure. */
static bool
make_directory(const char *parent, const char *path)
{
	if (MakePGDirectory(path) != 0 && errno != EEXIST)
		return fail("create directory", path);
	return sync_directory(parent);
}

/* Returns whether the file system of a directory has space for that many more segments. */
static bool
has_room(const char *directory, uint64 segments)
{
	return segments * wal_segment_size <= wal_files_room(directory, 0);
}

/* Durably copies the segment at "path" into "directory", under the given name.  Returns false on failure. */
static bool
copy_to(const char *directory, const char *path, const char *name)
{
	char	   *copy = psprintf("%s/" NEW_FILE, directory);

	if (wal_files_copy(path, copy, wal_segment_size) &&
		durable_rename(copy, psprintf("%s/%s", directory, name), WARNING) == 0)
		return true;
	(void) unlink(copy);
	return false;
}

/* ----------
 * What is held
 * ----------
 */

static int
compare_segments(const ListCell *one, const ListCell *other)
{
	const HeldSegment *a = lfirst(one);
	const HeldSegment *b = lfirst(other);

	return (a->number > b->number) - (a->number < b->number);
}

/*
 * Appends a HeldSegment for each WAL segment in the directory "path", which need not exist, and returns the
 * list.
 */
static List *
append_segments(List *segments, const char *path)
{
	DIR		   *directory;
	struct dirent *entry;

	if (access(path, F_OK) != 0)
		return segments;
	directory = AllocateDir(path);
	while ((entry = ReadDirExtended(directory, path, LOG)) != NULL)
	{
		HeldSegment *segment = palloc(sizeof(*segment));
		struct stat file;

		segment->directory = path;
		segment->name = pstrdup(entry->d_name);
		segment->path = psprintf("%s/%s", path, entry->d_name);
		if (!IsXLogFileName(entry->d_name) || stat(segment->path, &file) != 0)
			continue;
		XLogFromFileName(entry->d_name, &segment->timeline, &segment->number, wal_segment_size);
		segment->is_linked = file.st_nlink > 1;
		segments = lappend(segments, segment);
	}
	FreeDir(directory);
	return segments;
}

/*
 * Returns the unarchived segments that are preserved ("held") in either of the two directories for that purpose,
 * the oldest first.
 */
static List *
list_held(void)
{
	List	   *segments = NIL;

	for (int i = 0; i < lengthof(directories); i++)
		segments = append_segments(segments, directories[i]);
	list_sort(segments, compare_segments);
	return segments;
}

/* Returns the history of a timeline, or NIL if its history file is missing, so that its ancestors are not known. */
static List *
read_history(TimeLineID timeline)
{
	List	   *history = readTimeLineHistory(Max(timeline, 1));

	return timeline == 1 || list_length(history) > 1 ? history : NIL;
}

/*
 * Returns the history of the timeline that this server's data belongs to, or NIL.  The timeline of replay
 * alone will not do, because after a start or a rewind, replay begins on an ancestor of the data's timeline.
 */
static List *
history_of_data(void)
{
	TimeLineID	timeline = 0;

	if (RecoveryInProgress())
		(void) GetXLogReplayRecPtr(&timeline);
	else
		timeline = GetWALInsertionTimeLine();
	return read_history(Max(timeline, timelines_joined()));
}

/* Returns whether a segment file is of the timeline from which recovery along "history" would read that segment. */
static bool
is_on_history(const HeldSegment *segment, List *history)
{
	return history != NIL && segment->timeline == wal_files_timeline(history, segment->number);
}

/*
 * Returns whether this server has to archive a preserved ("held") segment itself, because the primary lacks it.
 * With archive_mode = always that is true of every segment, since each node may have an archive of its own,
 * about which the primary's report says nothing.
 */
static bool
is_orphan(const HeldSegment *segment, const ArchiveProgress *report)
{
	return XLogArchivingAlways() || archive_progress_lacks(report, segment->number);
}

/*
 * Returns whether PostgreSQL may overwrite a preserved ("held") segment, because it is a hard link that shares
 * its file with a name in pg_wal.  With recycling off, the file is safe only if it still has its original name
 * there: an earlier start may already have recycled it under another.
 */
static bool
is_exposed(const HeldSegment *segment)
{
	return segment->is_linked && !(is_recycling_off && access(path_in_wal(segment->name), F_OK) == 0);
}

List *
archive_held_orphans(const ArchiveProgress *known)
{
	List	   *segments = list_held();
	List	   *history = segments != NIL ? history_of_data() : NIL;
	List	   *orphans = NIL;
	ListCell   *cell;

	foreach(cell, segments)
	{
		HeldSegment *segment = lfirst(cell);

		if (!is_exposed(segment) && is_orphan(segment, known) && is_on_history(segment, history))
			orphans = lappend(orphans, segment);
	}
	return orphans;
}

const char *
archive_held_describe(const ArchiveProgress *known)
{
	const char *directory = NULL;
	int			count = 0;
	ListCell   *cell;

	foreach(cell, list_held())
	{
		const HeldSegment *segment = lfirst(cell);

		if ((!segment->is_linked || is_orphan(segment, known)) && count++ == 0)
			directory = segment->directory;
	}
	if (count == 0)
		return "";
	return psprintf("It holds %d WAL segment%s in \"%s\" that the archive may lack: %s.",
					count, count == 1 ? "" : "s", directory,
					XLogArchivingActive() ?
					"keep this node until they are archived; if that lasts, the server log says why" :
					"turn on archive_mode");
}

/* ----------
 * Holding
 * ----------
 */

/*
 * Preserves ("holds") the given segments of pg_wal for the archive, by linking them into the directory of held
 * segments.  A segment is copied if the link fails, as some file systems have no hard links.  Returns whether
 * all of them are durably held.
 */
static bool
hold(List *segments)
{
	bool		are_held = true;
	ListCell   *cell;

	if (segments == NIL)
		return true;
	if (!make_directory(XLOGDIR, IN_WAL))
		return false;
	foreach(cell, segments)
	{
		const HeldSegment *segment = lfirst(cell);

		if (access(psprintf(HELD_IN_DATA "/%s", segment->name), F_OK) != 0 &&
			link(segment->path, psprintf(IN_WAL "/%s", segment->name)) != 0 && errno != EEXIST &&
			!(has_room(IN_WAL, 1) && copy_to(IN_WAL, segment->path, segment->name)))
			are_held = fail("hold file", segment->path);
	}
	return sync_directory(IN_WAL) && are_held;
}

/* Returns whether pg_wal/archive_status has a file with that suffix for the segment. */
static bool
has_status(const HeldSegment *segment, const char *suffix)
{
	char		path[MAXPGPATH];

	StatusFilePath(path, segment->name, suffix);
	return access(path, F_OK) == 0;
}

/*
 * Returns whether a segment lies wholly before the last commit position that this server has recorded.  If a
 * server outside the cluster has written to this data, only such segments are the cluster's.  That server may
 * have written the later ones, under the same names.
 */
static bool
is_committed(const HeldSegment *segment)
{
	RaftPosition committed = progress_read_committed();

	return segment->timeline <= committed.timeline && segment->number < committed.lsn / wal_segment_size;
}

/*
 * Removes the segments that are preserved ("held") for the archive, but may contain foreign WAL, that is, WAL
 * written outside the cluster.  An earlier start may have preserved them, before the data was known to be
 * foreign.  Returns false if one could not be removed.
 */
static bool
release_foreign(void)
{
	ListCell   *cell;

	foreach(cell, list_held())
	{
		const HeldSegment *segment = lfirst(cell);

		if (segment->is_linked && !is_committed(segment) && durable_unlink(segment->path, WARNING) != 0)
			return false;
	}
	return true;
}

/*
 * Preserves ("holds") the complete segments in pg_wal that are not known to be archived, by hard links in
 * another directory.  Returns false if one could not be held.
 */
static bool
hold_unarchived(HeldOccasion occasion)
{
	bool		is_foreign = occasion == HELD_OF_FOREIGN_DATA;
	bool		has_report = access(ARCHIVED_FILE, F_OK) == 0;
	List	   *unarchived = NIL;
	const ControlFileData *control;
	bool		is_sound;
	TimeLineID	timeline;
	List	   *history;
	ListCell   *cell;

	/*
	 * With archive_mode = always, a start needs to hold nothing, because the
	 * archive status protects the files of a standby too.
	 */
	if (occasion == HELD_AT_START && XLogArchivingAlways())
		return true;

	/*
	 * Hold nothing without an archive.  Nor after a rewind or a restore, as
	 * pg_wal is then a copy of another server's.
	 */
	if (!XLogArchivingActive() || access(BACKUP_LABEL_FILE, F_OK) == 0)
		return true;
	control = get_controlfile(DataDir, &is_sound);
	timeline = timelines_of_data();
	history = read_history(timeline);
	foreach(cell, append_segments(NIL, XLOGDIR))
	{
		HeldSegment *segment = lfirst(cell);

		/*
		 * A segment without a status file may be one whose archiving was
		 * deferred (archive_retry.h).  But a segment that is still being
		 * written has no status either, nor has any from before a primary
		 * first archived.  So it counts only if it is complete, and a
		 * primary's report on the archive is stored here.
		 */
		bool		is_complete = segment->timeline < timeline ||
		segment->number < control->checkPointCopy.redo / wal_segment_size;
		bool		is_due = has_status(segment, ".ready") || (is_complete && has_report);

		if (is_due && !has_status(segment, ".done") && is_on_history(segment, history) &&
			(!is_foreign || is_committed(segment)) &&
			wal_files_may_be_segment(segment->path, segment->number, control->system_identifier))
			unarchived = lappend(unarchived, segment);
	}
	return hold(unarchived);
}

/*
 * Turns wal_recycle off if there is no space to copy the preserved ("held") segments that share their files with
 * pg_wal, since recycling would overwrite them.
 */
static void
protect_links(void)
{
	uint64		count = 0;
	ListCell   *cell;

	foreach(cell, list_held())
		count += ((const HeldSegment *) lfirst(cell))->is_linked;
	if (has_room(XLOGDIR, count))
		return;
	SetConfigOption("wal_recycle", "off", PGC_POSTMASTER, PGC_S_OVERRIDE);
	is_recycling_off = true;
	ereport(LOG,
			(errmsg("wal_recycle is off until the next restart"),
			 errdetail("There is no room to copy the WAL that is not archived.")));
}

char *
archive_held_collect(HeldOccasion occasion)
{
	bool		is_taken;

	if (occasion == HELD_OF_FOREIGN_DATA && !release_foreign())
		return pstrdup("held WAL that is not the cluster's could not be removed");
	is_taken = hold_unarchived(occasion);
	if (occasion == HELD_AT_START)
		protect_links();
	return is_taken ? NULL : pstrdup("the WAL that is not archived could not be held");
}

/*
 * Preserves ("holds") the unarchived segments that a new report on the archive shows the primary to lack.  This
 * standby may have the last copies: the former primary may be gone for ever, and the new one may be a recent
 * clone.
 */
void
archive_held_adopt(const ArchiveProgress *former, const ArchiveProgress *report)
{
	List	   *orphans = NIL;
	List	   *history;
	ListCell   *cell;

	/*
	 * There is nothing to do with archive_mode = always, where this server's
	 * own archiver takes care of the segments.  Nor is there unless the
	 * report comes from a new primary, or names more segments that the
	 * primary is not going to archive.
	 */
	if (!XLogArchivingActive() || XLogArchivingAlways() || former->segment == 0 ||
		(former->timeline == report->timeline && former->first >= report->first))
		return;
	history = read_history(report->timeline);
	foreach(cell, append_segments(NIL, XLOGDIR))
	{
		HeldSegment *segment = lfirst(cell);

		if (segment->number >= former->segment && is_orphan(segment, report) && is_on_history(segment, history) &&
			wal_files_may_be_segment(segment->path, segment->number, GetSystemIdentifier()))
			orphans = lappend(orphans, segment);
	}
	(void) hold(orphans);
}

char *
archive_held_evacuate(void)
{
	List	   *segments = append_segments(NIL, IN_WAL);
	char	   *problem = pstrdup("the data directory cannot take the WAL that is not archived");
	ListCell   *cell;

	if (segments != NIL && !(make_directory(".", HELD_IN_DATA_PARENT) &&
							 make_directory(HELD_IN_DATA_PARENT, HELD_IN_DATA)))
		return problem;
	foreach(cell, segments)
	{
		const HeldSegment *segment = lfirst(cell);
		uint64		remaining = list_length(segments) - foreach_current_index(cell);

		if (rename(segment->path, psprintf(HELD_IN_DATA "/%s", segment->name)) == 0)
			continue;
		if (!has_room(HELD_IN_DATA, remaining) ||
			!copy_to(HELD_IN_DATA, segment->path, segment->name) || durable_unlink(segment->path, WARNING) != 0)
			return problem;
	}
	return access(HELD_IN_DATA, F_OK) != 0 || sync_directory(HELD_IN_DATA) ? NULL : problem;
}

/* ----------
 * Releasing
 * ----------
 */

XLogSegNo
archive_held_first_for_slots(void)
{
	SlotList	slots = slot_table_read();
	XLogRecPtr	first = PG_UINT64_MAX;

	for (int i = 0; i < slots.count; i++)
	{
		if (!XLogRecPtrIsInvalid(slots.slots[i].entry.restart_lsn))
			first = Min(first, slots.slots[i].entry.restart_lsn);
	}
	return first / wal_segment_size;
}

/*
 * Returns the first segment that pg_wal still has to keep, for recovery after a restart or for a replication
 * slot.
 */
static XLogSegNo
first_needed(void)
{
	XLogRecPtr	first;
	TimeLineID	timeline;

	/*
	 * With the WAL summarizer on, all segments are needed.  It begins at the
	 * oldest file after each start, and a missing segment stops it.
	 */
	if (summarizer_is_on())
		return 0;
	GetOldestRestartPoint(&first, &timeline);
	return Min(first / wal_segment_size, archive_held_first_for_slots());
}

/* Returns whether the file of a held segment has a second hard link at this moment. */
static bool
is_linked(const HeldSegment *segment)
{
	struct stat file;

	return stat(segment->path, &file) == 0 && file.st_nlink > 1;
}

/*
 * Gives a file of its own to a segment that is preserved ("held") by a hard link, so that recycling in pg_wal
 * cannot overwrite it, and returns whether it has one now.  The name in pg_wal is removed if nothing needs it,
 * and otherwise the file is copied.  With "is_urgent", the copy is tried even if it takes the last free space.
 *
 * A file that is recycled meanwhile is overwritten from its beginning.  So the copy is sound if the original
 * still has the right header afterwards.
 */
static bool
part_from_wal(const HeldSegment *segment, bool is_urgent)
{
	char	   *copy = psprintf("%s/" NEW_FILE, segment->directory);

	if (!wal_files_may_be_segment(segment->path, segment->number, GetSystemIdentifier()))
		return false;
	if (segment->is_linked && segment->number < first_needed() && access(path_in_wal(segment->name), F_OK) == 0 &&
		durable_unlink(path_in_wal(segment->name), WARNING) == 0)
		XLogArchiveCleanup(segment->name);
	if (!is_linked(segment) ||
		(is_exposed(segment) && (is_urgent || has_room(segment->directory, 1)) &&
		 wal_files_copy(segment->path, copy, wal_segment_size) &&
		 wal_files_is_segment(segment->path, segment->number) &&
		 durable_rename(copy, segment->path, WARNING) == 0))
		return true;
	(void) unlink(copy);
	return false;
}

/*
 * Makes sure that pg_wal has a segment that was preserved ("held") in another directory, by linking it back if
 * necessary, and returns whether it has.  In pg_wal, a primary archives the segment, and a standby keeps it,
 * like any other.
 */
static bool
give_back(const HeldSegment *segment)
{
	char	   *path = path_in_wal(segment->name);

	return wal_files_is_segment(path, segment->number) ||
		(part_from_wal(segment, true) && link(segment->path, path) == 0 && sync_directory(XLOGDIR));
}

/*
 * Removes a directory of preserved ("held") segments if it has no segments left.  rmtree() is not used on the
 * directory itself, as it would also remove segments that merely could not be listed.
 */
static void
remove_empty(const char *directory)
{
	char	   *status = psprintf("%s/" HELD_STATUS_NAME, directory);

	if (access(directory, F_OK) != 0 || append_segments(NIL, directory) != NIL)
		return;
	if (access(status, F_OK) == 0)
		(void) rmtree(status, true);
	(void) unlink(psprintf("%s/" NEW_FILE, directory));
	(void) rmdir(directory);
	(void) rmdir(HELD_IN_DATA_PARENT);
}

void
archive_held_settle(const ArchiveProgress *report, bool is_succeeded, bool is_checkpoint)
{
	List	   *segments = list_held();
	List	   *history = segments != NIL ? history_of_data() : NIL;
	ListCell   *cell;

	foreach(cell, segments)
	{
		const HeldSegment *segment = lfirst(cell);
		bool		is_own = is_orphan(segment, report);

		if ((history != NIL && !is_on_history(segment, history)) ||
			(!is_own && archive_progress_confirms(report, segment->number)) ||
			(!is_own && is_succeeded && give_back(segment)))
			(void) durable_unlink(segment->path, LOG);
		else if (segment->is_linked && (is_own || is_checkpoint))
			(void) part_from_wal(segment, is_checkpoint);
	}
	for (int i = 0; i < lengthof(directories); i++)
		remove_empty(directories[i]);
}
