/*-------------------------------------------------------------------------
 *
 * archive_orphans.c
 *		Archives the *orphans*: the segments that this server has preserved, and that the primary lacks.
 *
 * Runs in the failover worker, and in a child of that worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "common/server_files.h"
#include "failover/archive/archive_command.h"
#include "failover/archive/archive_held.h"
#include "failover/archive/archive_orphans.h"
#include "failover/fetch/archive_restore.h"
#include "failover/wal/wal_files.h"
#include "guc_values.h"
#include "internals/archiver.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/periodic.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

/* An attempt is given up when one file has taken STALL_NS.  The next attempt follows after PAUSE_NS. */
#define STALL_NS			(300 * CLOCK_NS_PER_S)

#define PAUSE_NS			(10 * CLOCK_NS_PER_S)

/* Where the archive's version of a file is put, for comparison. */
#define FOUND_FILE			WAL_COMPARED_PREFIX "_held"

/* The name that a copy of a segment for pg_wal has until it is complete.  pg_rewind does not copy such a name. */
#define NEW_FILE			WAL_FROM_HELD

/* What the child is to archive. */
typedef struct SendJob
{
	uint64		system_identifier;
	XLogSegNo	first_for_slots;	/* the first that a replication slot needs */
	List	   *segments;		/* of HeldSegment */
} SendJob;

/* The child sends this to the worker before it archives a segment, and again when it has succeeded. */
typedef struct SendReport
{
	XLogSegNo	segment;
	bool		is_archived;
} SendReport;

static SendJob next_job;
static SendReport last_report;

/* The segments that the children of this worker have archived, as a list of SegmentRange. */
static List *archived = NIL;

/* ----------
 * The child
 * ----------
 */

/*
 * Returns the path of the file that flags a held segment as unsure: an attempt to archive it
 * may have left a damaged file of its name in the archive.
 */
static char *
unsure_path(const HeldSegment *segment)
{
	return psprintf("%s/" HELD_STATUS_NAME "/%s.doubtful", segment->directory, segment->name);
}

/*
 * Copies a segment that is preserved ("held") outside pg_wal to "path", its place in pg_wal.  Logs a failure,
 * and returns false.
 *
 * A hard link will not do, because PostgreSQL may recycle the file, and so overwrite the only copy.  Nor will a
 * symbolic link, because a program such as rsync would archive the link itself.
 */
static bool
copy_into_wal(const HeldSegment *segment, const char *path, const SendJob *job)
{
	/*
	 * A segment that a slot lacks is left to slot_repair.c, which would take
	 * the temporary copy for a lasting one.
	 */
	if (segment->number >= job->first_for_slots)
	{
		ereport(LOG,
				(errmsg("could not copy held file \"%s\" into \"%s\" while a replication slot lacks it",
						segment->path, XLOGDIR),
				 errhint("Use %%p in archive_command, or advance or drop the slot.")));
		return false;
	}
	if (wal_files_copy(segment->path, NEW_FILE, wal_segment_size) && durable_rename(NEW_FILE, path, LOG) == 0)
		return true;
	(void) unlink(NEW_FILE);
	return false;
}

/*
 * Passes a preserved ("held") segment to an archive_command that has no %p, and so looks for the file in
 * pg_wal.  Returns whether the segment was archived.  If pg_wal lacks it, a copy is put there for that time.
 *
 * Nothing keeps a restartpoint from removing or recycling that file meanwhile.  A command, such as a pipeline,
 * may succeed all the same, so its success counts only if the file is still there afterwards.  If it is not,
 * the segment is also flagged as unsure, for the later attempts.
 */
static bool
offer_in_wal(const HeldSegment *segment, const SendJob *job)
{
	char	   *path = psprintf(XLOGDIR "/%s", segment->name);
	bool		is_missing = access(path, F_OK) != 0;
	bool		is_archived;

	if (is_missing ? !copy_into_wal(segment, path, job) : !wal_files_match(path, segment->path, -1))
		return false;
	is_archived = archive_restore_run_other(XLogArchiveCommand, segment->name, segment->path);
	if (!wal_files_is_segment_of(path, segment->number, job->system_identifier))
	{
		(void) close(BasicOpenFile(unsure_path(segment), O_WRONLY | O_CREAT));
		ereport(WARNING,
				(errmsg("file \"%s\" was removed while archive_command was running", path),
				 errdetail("The command may have archived an incomplete file.  The segment will be offered again."),
				 errhint("Use %%p in archive_command.")));
		return false;
	}

	/*
	 * If a checkpoint has handed the copy to the archiver, it has to stay, as
	 * the archiver may be running the same command.
	 */
	if (is_missing && !XLogArchiveIsReady(segment->name) && unlink(path) == 0)
		XLogArchiveCleanup(segment->name);
	return is_archived;
}

/*
 * Passes a preserved ("held") segment to archive_command or archive_library, and returns whether it was
 * accepted.  An error in the library is logged, and counts as a refusal.
 */
static bool
offer(const HeldSegment *segment, const SendJob *job)
{
	MemoryContext context = CurrentMemoryContext;
	volatile bool is_archived = false;

	if (!archiver_has_library() && archive_command_takes_only_name(XLogArchiveCommand))
		return offer_in_wal(segment, job);
	if (!archiver_has_library())
		return XLogArchiveCommand[0] != '\0' &&
			archive_restore_run_other(XLogArchiveCommand, segment->name, segment->path);
	PG_TRY();
	{
		is_archived = archiver_call_library(segment->name, segment->path);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		EmitErrorReport();
		FlushErrorState();
	}
	PG_END_TRY();
	return is_archived;
}

/*
 * Tries to archive a preserved ("held") segment.  Returns true if the archive has accepted it, or if
 * the archive returns an equal file; archive_retry.h accepts the same evidence.
 *
 * A command may succeed merely because the archive has a file of that name.  So if an earlier attempt may have
 * left a damaged one there, and the archive can be read, only an equal file counts.
 */
static bool
archive_segment(const HeldSegment *segment, const SendJob *job)
{
	char	   *status = psprintf("%s/" HELD_STATUS_NAME, segment->directory);
	char	   *ready = psprintf("%s/%s.ready", status, segment->name);
	const char *fetch = archive_command_for_refused(segment->name, segment->path);
	bool		is_archived;

	(void) MakePGDirectory(status);
	(void) close(BasicOpenFile(ready, O_WRONLY | O_CREAT));
	is_archived = offer(segment, job);
	(void) unlink(ready);
	if (fetch != NULL && (!is_archived || access(unsure_path(segment), F_OK) == 0))
	{
		bool		is_found;

		(void) unlink(FOUND_FILE);
		is_found = archive_restore_run_other(fetch, segment->name, FOUND_FILE);
		is_archived = is_found && wal_files_match(FOUND_FILE, segment->path, -1);
		(void) unlink(FOUND_FILE);
		if (is_found && !is_archived)
			ereport(WARNING,
					(errmsg("the archive has a different file \"%s\"", segment->name),
					 errhint("Move that file out of the archive.")));
	}
	return is_archived;
}

/*
 * The main function of the child: archives the given segments in order and removes the preserved copy of each,
 * until one fails.
 */
static void
run_child(int socket, const void *argument)
{
	const SendJob *job = argument;
	ListCell   *cell;

	foreach(cell, job->segments)
	{
		const HeldSegment *segment = lfirst(cell);
		SendReport	report = {.segment = segment->number};

		if (!child_process_send(socket, &report, sizeof(report)))
			return;
		if (!wal_files_is_segment_of(segment->path, segment->number, job->system_identifier))
		{
			ereport(WARNING,
					(errcode(ERRCODE_DATA_CORRUPTED),
					 errmsg("could not archive held file \"%s\" because it is damaged or unreadable", segment->path),
					 errhint("Remove it, and take a new base backup.")));
			return;
		}
		if (!archive_segment(segment, job))
		{
			ereport(WARNING,
					(errmsg("could not archive held file \"%s\"", segment->path),
					 archive_command_for_comparison() != NULL ? 0 :
					 errhint("If the archive has that file already, set restore_command to have it compared.")));
			return;
		}
		report.is_archived = true;
		(void) child_process_send(socket, &report, sizeof(report));
		ereport(LOG,
				(errmsg("archived held file \"%s\"", segment->name)));
		if (!XLogArchivingAlways() && access(psprintf(XLOGDIR "/%s", segment->name), F_OK) == 0)
			XLogArchiveForceDone(segment->name);
		(void) durable_unlink(segment->path, LOG);
	}
}

/* ----------
 * The worker
 * ----------
 */

/*
 * Lists the orphans for the next child, and returns whether there are any.  The list begins after the segment that
 * was tried last, and has the earlier ones at the end, so that a segment which always fails does not hold up all
 * others.
 */
static bool
prepare_attempt(const void *known)
{
	List	   *orphans = XLogArchivingActive() ? archive_held_orphans(known) : NIL;
	List	   *earlier = NIL;
	ListCell   *cell;

	if (orphans == NIL)
		return false;
	next_job.system_identifier = GetSystemIdentifier();
	next_job.first_for_slots = archive_held_first_for_slots();
	next_job.segments = NIL;
	foreach(cell, orphans)
	{
		HeldSegment *segment = lfirst(cell);

		if (segment->number <= last_report.segment)
			earlier = lappend(earlier, segment);
		else
			next_job.segments = lappend(next_job.segments, segment);
	}
	next_job.segments = list_concat(next_job.segments, earlier);
	return true;
}

/* Adds a segment to the list of those that have been archived. */
static void
observe_archived(XLogSegNo segment)
{
	MemoryContext context = MemoryContextSwitchTo(TopMemoryContext);
	SegmentRange *range = archived != NIL ? llast(archived) : NULL;

	if (range == NULL || range->end != segment)
	{
		range = palloc(sizeof(*range));
		range->begin = segment;
		archived = lappend(archived, range);
	}
	range->end = segment + 1;
	MemoryContextSwitchTo(context);
}

static uint64
take_report(const void *report, const void *context)
{
	last_report = *(const SendReport *) report;
	if (last_report.is_archived)
		observe_archived(last_report.segment);
	return PERIODIC_GOES_ON;
}

static void
end_attempt(PeriodicMiss how, const void *context)
{
	if (how == PERIODIC_NOT_STARTED)
		ereport(LOG,
				(errmsg("could not start a process to archive held files: %m")));
}

/*
 * Publishes how many consecutive segments at the beginning of the primary's gap this worker has archived.  The
 * gap is the range of unarchived segments that the primary lacks.  The primary closes its gap from the
 * beginning, so that several nodes can share the work.
 */
static void
tell_primary(SegmentRange gap)
{
	XLogSegNo	end = gap.begin;
	XLogSegNo	former_end;

	do
	{
		ListCell   *cell;

		former_end = end;
		foreach(cell, archived)
		{
			const SegmentRange *range = lfirst(cell);

			if (range->begin <= end && end < range->end)
				end = range->end;
		}
	} while (end != former_end);
	peer_status_set_archived(&shared_state->failover.status_table, guc_node_id, gap.begin, end - gap.begin);
}

void
archive_orphans_step(const ArchiveProgress *known)
{
	static TimestampTz reload_time = 0;
	static Periodic attempt = {
		.plan = {
			.title = "archive",
			.end = CHILD_ENDS_AT_ONCE,
			.output_fd = STDERR_FILENO,
			.run = run_child,
			.argument = &next_job
		},
		.report_size = sizeof(SendReport),
		.stall_ns = STALL_NS,
		.first_pause_ns = PAUSE_NS,
		.longest_pause_ns = PAUSE_NS,
		.prepare = prepare_attempt,
		.take = take_report,
		.miss = end_attempt
	};

	/*
	 * Try again at once after a reload, since the operator may have repaired
	 * the archive.
	 */
	if (reload_time != PgReloadTime)
		periodic_ask(&attempt, 0);
	reload_time = PgReloadTime;
	(void) periodic_advance(&attempt, known);
	tell_primary(known->gap);
	failover_note_set(NOTE_HELD_WAL, archive_held_describe(known));
}
