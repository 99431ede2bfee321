/*-------------------------------------------------------------------------
 *
 * slot_repair.c
 *		The child that restores the WAL and the mapping files which replication slots lack.
 *
 * The slot that is least behind is repaired first.  Its segments are fetched from the oldest on, so no space
 * is wasted if the oldest is lost.  But the oldest is moved into pg_wal last, after the mapping files are
 * rebuilt: without those, a logical consumer would decode with the wrong catalog rows.
 *
 * The child may be killed at any time, and has no shared memory.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/server_files.h"
#include "failover/fetch/archive_restore.h"
#include "failover/fetch/wal_fetch.h"
#include "failover/server/note_text.h"
#include "failover/slots/slot_mappings.h"
#include "failover/slots/slot_repair.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_forks.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "storage/fd.h"

/*
 * The directory for segments that are being fetched.  pg_rewind does not copy names that begin with
 * "pgsql_tmp", and removes them from its target.
 */
#define DIRECTORY			WAL_FOR_SLOTS
#define FIRST_FILE			DIRECTORY "/first"
#define NEXT_FILE			DIRECTORY "/next"
#define COPIED_FILE			DIRECTORY "/copied"

#define REPORT_INTERVAL_NS	(100 * CLOCK_NS_PER_MS)
#define BYTES_PER_MB		((uint64) 1024 * 1024)

static const RepairJob *job;
static int	worker_socket;
static int	present_source;
static RepairReport report;

/* The segment that has been fetched into FIRST_FILE, but is not yet moved into pg_wal; 0: none. */
static XLogSegNo withheld = 0;

static void
send_report(void)
{
	if (!child_process_send(worker_socket, &report, sizeof(report)))
		_exit(0);
}

static void
report_progress(void)
{
	static uint64 sent_ns = 0;

	if (clock_now_ns() - sent_ns < REPORT_INTERVAL_NS)
		return;
	sent_ns = clock_now_ns();
	send_report();
}

/*
 * Sets "path" to the file of a segment, which is FIRST_FILE for the one that is fetched but withheld from
 * pg_wal.  It also reports progress to the worker.
 */
static void
segment_path(char *path, XLogSegNo segment)
{
	if (segment == withheld)
		strlcpy(path, FIRST_FILE, MAXPGPATH);
	else
		XLogFilePath(path, wal_files_timeline(job->history, segment), segment, wal_segment_size);
	report_progress();
}

static bool
has_segment(XLogSegNo segment)
{
	char		path[MAXPGPATH];

	segment_path(path, segment);
	return wal_files_is_segment_of(path, segment, job->system_identifier);
}

/*
 * Moves a fetched file into pg_wal as that segment, and first writes the files of the older timelines
 * that end in it.
 */
static void
install_segment(const char *fetched, XLogSegNo segment)
{
	if (!wal_forks_write(job->history, segment, fetched, COPIED_FILE))
		ereport(ERROR,
				(errmsg("could not write the files of the timelines that end in a fetched segment")));
	(void) wal_files_install(fetched, wal_files_timeline(job->history, segment), segment, ERROR);
}

void
slot_repair_clean(void)
{
	if (access(DIRECTORY, F_OK) == 0)
		(void) rmtree(DIRECTORY, true);
}

/* ----------
 * Sources
 * ----------
 */

/*
 * Fetches a segment into "path" from the source with that index.  The index after the last member
 * stands for the archive.  Returns NULL on success, and otherwise a message that names the source and
 * says why it has failed.
 */
static const char *
ask_source(int index, XLogSegNo segment, const char *path)
{
	static TimeLineID checked = 0;
	TimeLineID	timeline = wal_files_timeline(job->history, segment);
	const char *error = NULL;

	report.source = index < job->source_count ? job->sources[index].probe.node_id : RAFT_NO_NODE;
	send_report();
	if (index < job->source_count)
		error = wal_fetch_from_node(&job->sources[index], timeline, segment, path, report_progress);
	else if (!wal_fetch_from_archive(archive_restore_run, &checked, timeline, segment, path))
		error = "restore_command has failed";
	if (error == NULL && !wal_files_is_segment_of(path, segment, job->system_identifier))
		error = "the file is not that segment";
	if (error == NULL)
		return NULL;
	wal_fetch_close();
	return report.source == RAFT_NO_NODE ? psprintf("archive: %s", error) :
		psprintf("node %d: %s", report.source, error);
}

/*
 * Fetches a segment into "path", and raises an error if no source has it.  The sources are asked in
 * turn, beginning with the one that has supplied the previous segment, since that probably has this
 * one too.
 */
static void
fetch_segment(XLogSegNo segment, const char *path)
{
	int			count = job->source_count + archive_restore_is_configured();
	char		name[MAXFNAMELEN];
	const char *errors[RAFT_MAX_NODES + 1];
	StringInfoData text;

	for (int i = 0; i < count; i++)
	{
		errors[present_source] = ask_source(present_source, segment, path);
		if (errors[present_source] == NULL)
			return;
		present_source = (present_source + 1) % count;
	}
	XLogFileName(name, wal_files_timeline(job->history, segment), segment, wal_segment_size);
	initStringInfo(&text);
	for (int i = 0; i < count; i++)
		appendStringInfo(&text, "%s%s", i > 0 ? "; " : "", errors[i]);
	ereport(ERROR,
			(errmsg("no other node supplies segment %s (%s)", name, count > 0 ? text.data : "none is available")));
}

/* ----------
 * One slot
 * ----------
 */

/*
 * Raises an error if keeping the WAL from segment "first" on would exceed max_slot_wal_keep_size, or
 * the missing segments would not fit on the disk.
 */
static void
check_room(XLogSegNo first, uint64 missing)
{
	if (max_slot_wal_keep_size_mb >= 0 &&
		job->end / wal_segment_size - first > max_slot_wal_keep_size_mb * BYTES_PER_MB / wal_segment_size)
		ereport(ERROR,
				(errmsg("the slot is further behind than max_slot_wal_keep_size")));
	if (missing * wal_segment_size > wal_files_room(XLOGDIR, 0))
		ereport(ERROR,
				(errmsg("the disk of pg_wal is short of space")));
}

/*
 * Fetches the segments that are missing from "first" up to report.present_from, and lowers that to
 * "first".  The oldest fetched segment is left in FIRST_FILE, for the caller to install.
 */
static void
fetch_segments(XLogSegNo first)
{
	uint64		missing = 0;

	while (report.present_from > first && has_segment(report.present_from - 1))
		report.present_from--;
	for (XLogSegNo segment = first; segment < report.present_from; segment++)
		missing += !has_segment(segment);
	if (missing == 0)
		return;
	report.is_fetching = true;
	check_room(first, missing);
	if (MakePGDirectory(DIRECTORY) != 0 && errno != EEXIST)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not create directory \"%s\": %m", DIRECTORY)));
	for (XLogSegNo segment = first; segment < report.present_from; segment++)
	{
		if (has_segment(segment))
			continue;
		fetch_segment(segment, withheld == 0 ? FIRST_FILE : NEXT_FILE);
		if (withheld == 0)
			withheld = segment;
		else
			install_segment(NEXT_FILE, segment);
	}
	wal_fetch_close();
	ereport(LOG,
			(errmsg("fetched the WAL from %X/%X to %X/%X for a replication slot",
					LSN_FORMAT_ARGS((XLogRecPtr) withheld * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) report.present_from * wal_segment_size))));
	report.source = RAFT_NO_NODE;
	report.present_from = first;
}

/* ----------
 * All slots
 * ----------
 */

/* A qsort() comparator that orders SlotNeeds by the segment of their restart_lsn, the newest first. */
static int
compare_needs(const void *one, const void *other)
{
	const SlotNeed *a = one;
	const SlotNeed *b = other;
	XLogSegNo	a_segment = a->restart_lsn / wal_segment_size;
	XLogSegNo	b_segment = b->restart_lsn / wal_segment_size;

	return (a_segment < b_segment) - (a_segment > b_segment);
}

/*
 * Fetches the missing segments, and rebuilds the logical rewrite mapping files, for all slots of the job,
 * beginning with the slot that is least behind.  Slots that begin in the same segment are completed together.
 */
static void
complete_slots(void)
{
	XLogRecPtr	mapped_from = job->end;

	qsort(job->needs, job->need_count, sizeof(SlotNeed), compare_needs);
	for (int i = 0; i < job->need_count;)
	{
		XLogSegNo	first = job->needs[i].restart_lsn / wal_segment_size;
		XLogRecPtr	logical = mapped_from;

		for (; i < job->need_count && job->needs[i].restart_lsn / wal_segment_size == first; i++)
		{
			if (job->needs[i].is_logical)
				logical = Min(logical, job->needs[i].restart_lsn);
		}
		fetch_segments(first);
		slot_mappings_rebuild(logical, mapped_from, segment_path);
		mapped_from = logical;
		if (withheld != 0)
			install_segment(FIRST_FILE, withheld);
		withheld = 0;
		report.complete_from = first * wal_segment_size;
	}
}

void
slot_repair_run(int socket, const void *argument)
{
	MemoryContext context = CurrentMemoryContext;

	job = argument;
	worker_socket = socket;
	present_source = job->first_source;
	report.source = RAFT_NO_NODE;
	report.present_from = job->end / wal_segment_size;
	report.complete_from = PG_UINT64_MAX;
	PG_TRY();
	{
		complete_slots();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		note_text_copy(report.failure, CopyErrorData()->message, sizeof(report.failure));
		FlushErrorState();
	}
	PG_END_TRY();
	wal_fetch_close();
	report.is_final = true;
	send_report();
}
