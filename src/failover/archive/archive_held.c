/*-------------------------------------------------------------------------
 *
 * archive_held.c
 *		Unarchived segments of which this server may have the only copy.
 *
 * The directories are all the state that there is.  While the startup process changes
 * them, the failover worker's child only removes files that have no other name.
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
#include "failover/archive/archive_held.h"
#include "failover/data/progress.h"
#include "failover/data/timelines.h"
#include "failover/slots/slot_table.h"
#include "failover/wal/wal_files.h"
#include "miscadmin.h"
#include "storage/fd.h"

#define IN_WAL			XLOGDIR "/" HELD_DIRECTORY_NAME

/* pg_rewind skips names with that prefix only below the top. */
#define IN_DATA_PARENT	"pg_leader.unarchived"
#define IN_DATA			IN_DATA_PARENT "/pgsql_tmp.wal"

/* A copy has this name until it is complete. */
#define NEW_FILE		"new"

static const char *const directories[] = {IN_WAL, IN_DATA};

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

static bool
make_directory(const char *parent, const char *path)
{
	if (MakePGDirectory(path) != 0 && errno != EEXIST)
		return fail("create directory", path);
	return sync_directory(parent);
}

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
	const		HeldSegment *a = lfirst(one);
	const		HeldSegment *b = lfirst(other);

	return (a->number > b->number) - (a->number < b->number);
}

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

List *
archive_held_list(void)
{
	List	   *segments = NIL;

	for (int i = 0; i < lengthof(directories); i++)
		segments = append_segments(segments, directories[i]);
	list_sort(segments, compare_segments);
	return segments;
}

/* NIL: its file is missing, so nothing can be said. */
static List *
read_history(TimeLineID timeline)
{
	List	   *history = readTimeLineHistory(Max(timeline, 1));

	return timeline == 1 || list_length(history) > 1 ? history : NIL;
}

/* After a start or a rewind, replay begins on an ancestor of the data's timeline. */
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

static bool
is_on_history(const HeldSegment * segment, List *history)
{
	return history != NIL && segment->timeline == wal_files_timeline(history, segment->number);
}

/* With "always", each node may have an archive of its own, of which no primary can tell. */
static bool
is_orphan(const HeldSegment * segment, const ArchiveProgress *report)
{
	return XLogArchivingAlways() || archive_progress_lacks(report, segment->number);
}

List *
archive_held_orphans(const ArchiveProgress *known)
{
	List	   *segments = archive_held_list();
	List	   *history = segments != NIL ? history_of_data() : NIL;
	List	   *orphans = NIL;
	ListCell   *cell;

	foreach(cell, segments)
	{
		HeldSegment *segment = lfirst(cell);

		if (!segment->is_linked && is_orphan(segment, known) && is_on_history(segment, history))
			orphans = lappend(orphans, segment);
	}
	return orphans;
}

/* ----------
 * Holding
 * ----------
 */

/* Some file systems have no links. */
static void
hold(List *segments)
{
	ListCell   *cell;

	if (segments == NIL || !make_directory(XLOGDIR, IN_WAL))
		return;
	foreach(cell, segments)
	{
		const		HeldSegment *segment = lfirst(cell);

		if (access(psprintf(IN_DATA "/%s", segment->name), F_OK) != 0 &&
			link(segment->path, psprintf(IN_WAL "/%s", segment->name)) != 0 && errno != EEXIST &&
			!copy_to(IN_WAL, segment->path, segment->name))
			(void) fail("hold file", segment->path);
	}
	(void) sync_directory(IN_WAL);
}

static bool
has_status(const HeldSegment * segment, const char *suffix)
{
	char		path[MAXPGPATH];

	StatusFilePath(path, segment->name, suffix);
	return access(path, F_OK) == 0;
}

/* Another server may have written the rest, under the names of the cluster's segments. */
static bool
is_committed(const HeldSegment * segment)
{
	RaftPosition committed = progress_read_committed();

	return segment->timeline <= committed.timeline && segment->number < committed.lsn / wal_segment_size;
}

/* An earlier start has not known that the data is foreign. */
static void
release_foreign(void)
{
	ListCell   *cell;

	foreach(cell, archive_held_list())
	{
		const		HeldSegment *segment = lfirst(cell);

		if (segment->is_linked && !is_committed(segment))
			(void) durable_unlink(segment->path, FATAL);
	}
}

void
archive_held_collect(HeldOccasion occasion)
{
	bool		is_foreign = occasion == HELD_OF_FOREIGN_DATA;
	List	   *unarchived = NIL;
	const ControlFileData *control;
	bool		is_sound;
	TimeLineID	timeline;
	List	   *history;
	ListCell   *cell;

	if (is_foreign)
		release_foreign();

	/* With "always", the archive status protects the files of a standby, too. */
	if (occasion == HELD_AT_START && XLogArchivingAlways())
		return;

	/* After a rewind or a restore, pg_wal is a copy of another server's. */
	if (!XLogArchivingActive() || access(BACKUP_LABEL_FILE, F_OK) == 0)
		return;
	control = get_controlfile(DataDir, &is_sound);
	timeline = timelines_of_data();
	history = read_history(timeline);
	foreach(cell, append_segments(NIL, XLOGDIR))
	{
		HeldSegment *segment = lfirst(cell);

		/* A deferred file has no status, like one that is being written. */
		bool		is_complete = has_status(segment, ".ready") || segment->timeline < timeline ||
		segment->number < control->checkPointCopy.redo / wal_segment_size;

		if (is_complete && !has_status(segment, ".done") && is_on_history(segment, history) &&
			(!is_foreign || is_committed(segment)) &&
			wal_files_is_segment_of(segment->path, segment->number, control->system_identifier))
			unarchived = lappend(unarchived, segment);
	}
	hold(unarchived);
}

/* The former primary may be gone for ever, and the new one a recent clone. */
void
archive_held_adopt(const ArchiveProgress *former, const ArchiveProgress *report)
{
	List	   *orphans = NIL;
	List	   *history;
	ListCell   *cell;

	/* With "always", this server's own archiver has them. */
	if (!XLogArchivingActive() || XLogArchivingAlways() ||
		former->segment == 0 || former->timeline == report->timeline)
		return;
	history = read_history(report->timeline);
	foreach(cell, append_segments(NIL, XLOGDIR))
	{
		HeldSegment *segment = lfirst(cell);

		if (segment->number >= former->segment && is_orphan(segment, report) && is_on_history(segment, history) &&
			wal_files_is_segment(segment->path, segment->number))
			orphans = lappend(orphans, segment);
	}
	hold(orphans);
}

char *
archive_held_evacuate(void)
{
	List	   *segments = append_segments(NIL, IN_WAL);
	char	   *problem = pstrdup("the data directory cannot take the WAL that is not archived");
	ListCell   *cell;

	if (segments != NIL && !(make_directory(".", IN_DATA_PARENT) && make_directory(IN_DATA_PARENT, IN_DATA)))
		return problem;
	foreach(cell, segments)
	{
		const		HeldSegment *segment = lfirst(cell);
		uint64		remaining = list_length(segments) - foreach_current_index(cell);

		if (rename(segment->path, psprintf(IN_DATA "/%s", segment->name)) == 0)
			continue;
		if (remaining * wal_segment_size > wal_files_room(IN_DATA, 0) ||
			!copy_to(IN_DATA, segment->path, segment->name) || durable_unlink(segment->path, WARNING) != 0)
			return problem;
	}
	return access(IN_DATA, F_OK) != 0 || sync_directory(IN_DATA) ? NULL : problem;
}

/* ----------
 * Releasing
 * ----------
 */

/* By recovery after a restart, or by a user's replication slot. */
static XLogSegNo
first_needed(void)
{
	SlotList	slots = slot_table_read();
	XLogRecPtr	first;
	TimeLineID	timeline;

	GetOldestRestartPoint(&first, &timeline);
	for (int i = 0; i < slots.count; i++)
	{
		if (!XLogRecPtrIsInvalid(slots.slots[i].entry.restart_lsn))
			first = Min(first, slots.slots[i].entry.restart_lsn);
	}
	return first / wal_segment_size;
}

static bool
is_linked(const HeldSegment * segment)
{
	struct stat file;

	return stat(segment->path, &file) == 0 && file.st_nlink > 1;
}

/*
 * A file that was recycled meanwhile is overwritten from its beginning, so the copy is
 * sound if the original still is afterwards.
 */
static bool
part_from_wal(const HeldSegment * segment)
{
	char	   *copy = psprintf("%s/" NEW_FILE, segment->directory);

	if (!wal_files_is_segment(segment->path, segment->number))
		return false;
	if (segment->is_linked && segment->number < first_needed() && access(path_in_wal(segment->name), F_OK) == 0 &&
		durable_unlink(path_in_wal(segment->name), WARNING) == 0)
		XLogArchiveCleanup(segment->name);
	if (!is_linked(segment) ||
		(wal_files_copy(segment->path, copy, wal_segment_size) &&
		 wal_files_is_segment(segment->path, segment->number) &&
		 durable_rename(copy, segment->path, WARNING) == 0))
		return true;
	(void) unlink(copy);
	return false;
}

/* There a primary archives it, and a standby keeps it, like any other. */
static bool
give_back(const HeldSegment * segment)
{
	char	   *path = path_in_wal(segment->name);

	return wal_files_is_segment(path, segment->number) ||
		(part_from_wal(segment) && link(segment->path, path) == 0 && sync_directory(XLOGDIR));
}

/* Not by rmtree(), which would also take files that could not be listed. */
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
	(void) rmdir(IN_DATA_PARENT);
}

void
archive_held_settle(const ArchiveProgress *report, bool is_succeeded, bool is_checkpoint)
{
	List	   *segments = archive_held_list();
	List	   *history = segments != NIL ? history_of_data() : NIL;
	ListCell   *cell;

	foreach(cell, segments)
	{
		const		HeldSegment *segment = lfirst(cell);
		bool		is_own = is_orphan(segment, report);

		if ((history != NIL && !is_on_history(segment, history)) ||
			(!is_own && archive_progress_confirms(report, segment->number)) ||
			(!is_own && is_succeeded && give_back(segment)))
			(void) durable_unlink(segment->path, LOG);
		else if (segment->is_linked && (is_own || is_checkpoint))
			(void) part_from_wal(segment);
	}
	for (int i = 0; i < lengthof(directories); i++)
		remove_empty(directories[i]);
}
