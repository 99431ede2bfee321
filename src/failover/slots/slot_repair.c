/*-------------------------------------------------------------------------
 *
 * slot_repair.c
 *		The child process that completes the files of replication slots.
 *
 * The slot that is least behind comes first.  Its segments are fetched from the oldest on,
 * so no room is wasted if that one is lost.  But the oldest enters pg_wal last: without
 * the mapping files, a logical consumer would decode with the wrong catalog rows.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "clock.h"
#include "failover/archive/archive_restore.h"
#include "failover/rejoin/rejoin_checks.h"
#include "failover/slots/slot_mappings.h"
#include "failover/slots/slot_repair.h"
#include "failover/wal/wal_files.h"
#include "process/child_process.h"
#include "storage/copydir.h"
#include "storage/fd.h"

/* pg_rewind does not copy what has such a name, and removes it from its target. */
#define DIRECTORY			XLOGDIR "/pgsql_tmp.slots"
#define FIRST_FILE			DIRECTORY "/first"
#define NEXT_FILE			DIRECTORY "/next"
#define COPIED_FILE			DIRECTORY "/copied"

#define REPORT_INTERVAL_NS	(100 * CLOCK_NS_PER_MS)
#define BYTES_PER_MB		((uint64) 1024 * 1024)

static const RepairJob *job;
static int	worker_socket;
static RepairReport report;
static int	present_source;

/* The segment that waits in FIRST_FILE; 0: none. */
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

/* ----------
 * Files
 * ----------
 */

static void
segment_path(char path[MAXPGPATH], XLogSegNo segment)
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

/* The status comes first, or a checkpoint would have the file archived again. */
static void
install_file(const char *fetched, TimeLineID timeline, XLogSegNo segment)
{
	char		name[MAXFNAMELEN];
	char		path[MAXPGPATH];

	XLogFileName(name, timeline, segment, wal_segment_size);
	XLogFilePath(path, timeline, segment, wal_segment_size);
	XLogArchiveForceDone(name);
	(void) durable_rename(fetched, path, ERROR);
}

/*
 * A walsender reads the end of a timeline from the next timeline's file, even if that
 * timeline ends in the same segment.  A link would not do: files are recycled.
 */
static void
install_segment(char *fetched, XLogSegNo segment)
{
	TimeLineID	last = wal_files_timeline(job->history, segment);
	ListCell   *cell;

	foreach(cell, job->history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);
		char		copied[] = COPIED_FILE;

		if (entry->tli < last && entry->begin / wal_segment_size == segment)
		{
			copy_file(fetched, copied);
			install_file(copied, entry->tli, segment);
		}
	}
	install_file(fetched, last, segment);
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

/* Another server may have archived a timeline of the same number, and its history first. */
static bool
restore_segment(TimeLineID timeline, XLogSegNo segment, const char *path)
{
	static TimeLineID checked = 1;
	char		name[MAXFNAMELEN];
	char		own_history[MAXPGPATH];

	TLHistoryFileName(name, timeline);
	TLHistoryFilePath(own_history, timeline);
	if (timeline != checked && archive_restore_run(name, path) && !wal_files_match(path, own_history, -1))
		return false;
	checked = timeline;
	XLogFileName(name, timeline, segment, wal_segment_size);
	return archive_restore_run(name, path);
}

/* Returns why that source does not supply it, or NULL.  After the members comes the archive. */
static const char *
ask_source(int index, XLogSegNo segment, const char *path)
{
	TimeLineID	timeline = wal_files_timeline(job->history, segment);
	const char *error = NULL;

	report.source = index < job->source_count ? job->sources[index].probe.node_id : RAFT_NO_NODE;
	send_report();
	if (index < job->source_count)
		error = slot_download_segment(&job->sources[index], timeline, segment, path, report_progress);
	else if (!restore_segment(timeline, segment, path))
		error = "restore_command has failed";
	if (error == NULL && !wal_files_is_segment_of(path, segment, job->system_identifier))
		error = "the file is not that segment";
	if (error == NULL)
		return NULL;
	slot_download_close();
	return report.source == RAFT_NO_NODE ? psprintf("archive: %s", error) :
		psprintf("node %d: %s", report.source, error);
}

/* The source of the last segment probably has the next one, too. */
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

/* Fetch what is missing from that segment up to report.present_from. */
static void
fetch_segments(XLogSegNo first)
{
	char		next_file[] = NEXT_FILE;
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
			install_segment(next_file, segment);
	}
	slot_download_close();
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

/* The newest first. */
static int
compare_needs(const void *one, const void *other)
{
	const SlotNeed *a = one;
	const SlotNeed *b = other;
	XLogSegNo	a_segment = a->restart_lsn / wal_segment_size;
	XLogSegNo	b_segment = b->restart_lsn / wal_segment_size;

	return (a_segment < b_segment) - (a_segment > b_segment);
}

/* Slots that begin in the same segment are completed together. */
static void
complete_slots(void)
{
	char		first_file[] = FIRST_FILE;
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
			install_segment(first_file, withheld);
		withheld = 0;
		report.complete_from = first * wal_segment_size;
	}
}

void
slot_repair_run(int socket, const void *argument)
{
	MemoryContext context = CurrentMemoryContext;

	wal_files_begin_child();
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
		rejoin_checks_copy_text(report.failure, CopyErrorData()->message, sizeof(report.failure));
		FlushErrorState();
	}
	PG_END_TRY();
	slot_download_close();
	report.is_final = true;
	send_report();
}
