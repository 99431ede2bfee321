/*-------------------------------------------------------------------------
 *
 * archive_send.c
 *		Archives the held segments that no primary has.
 *
 * Nothing is stored.  A child that is killed at worst archives a file twice, and a worker
 * that ends at worst leaves the primary in doubt.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "clock.h"
#include "config.h"
#include "failover/archive/archive_held.h"
#include "failover/archive/archive_restore.h"
#include "failover/archive/archive_send.h"
#include "fmgr.h"
#include "postmaster/pgarch.h"
#include "process/job.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#if PG_VERSION_NUM >= 160000
#include "archive/archive_module.h"
#endif

/* An attempt ends when one file has taken so long. */
#define STALL_NS			(300 * CLOCK_NS_PER_S)

#define PAUSE_NS			(10 * CLOCK_NS_PER_S)

/* Where restore_command puts what it finds. */
#define FOUND_FILE			XLOGDIR "/pg_leader.found_held"

typedef struct SendJob
{
	uint64		system_identifier;
	List	   *segments;		/* of HeldSegment */
}			SendJob;

/* Sent before and after each segment. */
typedef struct SendReport
{
	XLogSegNo	segment;
	bool		is_archived;
}			SendReport;

static Job attempt;
static uint64 due_ns = 0;		/* of the next report, or attempt */
static SendReport last_report;

/* The SegmentRanges that this worker has archived. */
static List *archived = NIL;

/* ----------
 * The child
 * ----------
 */

/* As the archiver calls it, but anew for each file. */
static bool
call_library(const char *name, const char *path)
{
	ArchiveModuleInit init = (ArchiveModuleInit)
	load_external_function(XLogArchiveLibrary, "_PG_archive_module_init", true, NULL);
	bool		is_archived;

#if PG_VERSION_NUM >= 160000
	const		ArchiveModuleCallbacks *module = init();
	ArchiveModuleState state = {0};

	if (module->startup_cb != NULL)
		module->startup_cb(&state);
	is_archived = (module->check_configured_cb == NULL || module->check_configured_cb(&state)) &&
		module->archive_file_cb(&state, name, path);
	if (module->shutdown_cb != NULL)
		module->shutdown_cb(&state);
#else
	ArchiveModuleCallbacks module = {0};

	init(&module);
	is_archived = (module.check_configured_cb == NULL || module.check_configured_cb()) &&
		module.archive_file_cb(name, path);
	if (module.shutdown_cb != NULL)
		module.shutdown_cb();
#endif
	return is_archived;
}

static bool
offer(const HeldSegment * segment)
{
	MemoryContext context = CurrentMemoryContext;
	volatile bool is_archived = false;

	if (XLogArchiveLibrary[0] == '\0')
		return XLogArchiveCommand[0] != '\0' &&
			archive_restore_run_other(XLogArchiveCommand, segment->name, segment->path);
	PG_TRY();
	{
		is_archived = call_library(segment->name, segment->path);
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

/* The same evidence counts as in archive_retry.h. */
static bool
archive_segment(const HeldSegment * segment)
{
	char	   *status = psprintf("%s/" HELD_STATUS_NAME, segment->directory);
	char	   *ready = psprintf("%s/%s.ready", status, segment->name);
	bool		is_archived;

	(void) MakePGDirectory(status);
	(void) close(BasicOpenFile(ready, O_WRONLY | O_CREAT));
	is_archived = offer(segment);
	(void) unlink(ready);
	if (!is_archived && archive_restore_is_configured())
	{
		is_archived = archive_restore_run(segment->name, FOUND_FILE) && wal_files_match(FOUND_FILE, segment->path, -1);
		(void) unlink(FOUND_FILE);
	}
	return is_archived;
}

static void
run_child(int socket, const void *argument)
{
	const		SendJob *job = argument;
	ListCell   *cell;

	wal_files_begin_child();
	foreach(cell, job->segments)
	{
		const		HeldSegment *segment = lfirst(cell);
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
		if (!archive_segment(segment))
		{
			ereport(WARNING,
					(errmsg("could not archive held file \"%s\"", segment->path),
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

/* After the one that has failed last, or that would hold up all others. */
static void
begin_attempt(List *orphans)
{
	SendJob		job = {.system_identifier = GetSystemIdentifier()};
	const ChildPlan plan = {
		.title = "archive",
		.end = CHILD_ENDS_AT_ONCE,
		.output_fd = STDERR_FILENO,
		.run = run_child,
		.argument = &job
	};
	List	   *earlier = NIL;
	ListCell   *cell;

	foreach(cell, orphans)
	{
		HeldSegment *segment = lfirst(cell);

		if (segment->number <= last_report.segment)
			earlier = lappend(earlier, segment);
		else
			job.segments = lappend(job.segments, segment);
	}
	job.segments = list_concat(job.segments, earlier);
	if (!job_start(&attempt, &plan))
		ereport(LOG,
				(errmsg("could not start a process to archive held files: %m")));
	due_ns = clock_now_ns() + (attempt.is_running ? STALL_NS : PAUSE_NS);
}

static void
note_archived(XLogSegNo segment)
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

static void
watch_attempt(void)
{
	SendReport	report;
	JobNews		news;

	while ((news = job_receive(&attempt, &report, sizeof(report))) == JOB_HAS_REPORTED)
	{
		last_report = report;
		due_ns = clock_now_ns() + STALL_NS;
		if (report.is_archived)
			note_archived(report.segment);
	}
	if (news == JOB_IS_SILENT && clock_now_ns() < due_ns)
		return;
	job_stop(&attempt);
	due_ns = clock_now_ns() + PAUSE_NS;
}

/* The primary closes its gap from the beginning, as several nodes may share the work. */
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
	peer_status_set_archived(&shared_state->failover.status_table, config_node_id, gap.begin, end - gap.begin);
}

/* A file that is only a second name in pg_wal is no news. */
static const char *
describe(void)
{
	const char *directory = NULL;
	int			count = 0;
	ListCell   *cell;

	foreach(cell, archive_held_list())
	{
		const		HeldSegment *segment = lfirst(cell);

		if (!segment->is_linked && count++ == 0)
			directory = segment->directory;
	}
	if (count == 0)
		return "";
	return psprintf("It holds %d WAL segment%s in \"%s\" that the archive may lack: %s.",
					count, count == 1 ? "" : "s", directory,
					XLogArchivingActive() ? "keep this node until they are archived; if that lasts, the server log says why" :
					"turn on archive_mode");
}

void
archive_send_step(const ArchiveProgress *known)
{
	static TimestampTz reload_time = 0;
	List	   *orphans;

	if (attempt.is_running)
		watch_attempt();

	/* The operator may have repaired the archive. */
	if (job_is_idle(&attempt) && (clock_now_ns() >= due_ns || reload_time != PgReloadTime) &&
		XLogArchivingActive() && (orphans = archive_held_orphans(known)) != NIL)
	{
		reload_time = PgReloadTime;
		begin_attempt(orphans);
	}
	tell_primary(known->gap);
	failover_note_set(NOTE_HELD_WAL, describe());
}
