/*-------------------------------------------------------------------------
 *
 * archive.c
 *		Keeps the archive complete across changes of the primary.
 *
 * Runs in the failover worker, except for archive_install() and archive_prepare().  A worker that is restarted
 * repeats what its predecessor did, which at worst archives some files twice.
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
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "failover/archive/archive.h"
#include "failover/archive/archive_backlog.h"
#include "failover/archive/archive_gap.h"
#include "failover/archive/archive_held.h"
#include "failover/archive/archive_inherit.h"
#include "failover/archive/archive_orphans.h"
#include "failover/archive/archive_progress.h"
#include "failover/archive/archive_replay.h"
#include "failover/archive/archive_retry.h"
#include "failover/fetch/archive_restore.h"
#include "failover/retention/wal_retention.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_files.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"

#define LOOK_INTERVAL_MS	1000

/*
 * The shorter interval between checks.  It applies before replay has begun, for up to HURRY_NS while a
 * new primary archives its history files one after the other, and for as long as it finds them in the archive.
 */
#define HURRY_INTERVAL_MS	50
#define HURRY_NS			(5 * CLOCK_NS_PER_S)

/*
 * How much unarchived WAL a standby keeps at most, in multiples of max_wal_size, unless
 * max_slot_wal_keep_size is set.
 */
#define WAL_SIZES_KEPT		4

/* What this primary has archived, and since when it has been in charge of the archive; 0 if it is not. */
static ArchiveProgress progress;
static uint64 primary_since_ns = 0;

void
archive_install(void)
{
	archive_restore_install();
	archive_replay_install();
}

/* ----------
 * Standbys
 * ----------
 */

/*
 * Keeps restartpoints from removing the segments from "first" on, but no more than max_slot_wal_keep_size, or a
 * multiple of max_wal_size if that is not set.  Returns the range of replayed segments that is kept.  This is
 * needed because restartpoints ignore the archive status, unless archive_mode is "always".
 */
static SegmentRange
keep_unarchived(XLogSegNo first, XLogRecPtr replayed)
{
	uint64		limit_mb = max_slot_wal_keep_size_mb >= 0 ? (uint64) max_slot_wal_keep_size_mb :
	(uint64) max_wal_size_mb * WAL_SIZES_KEPT;
	XLogSegNo	limit = limit_mb * 1024 * 1024 / wal_segment_size;
	SegmentRange kept = {.end = replayed / wal_segment_size};

	kept.begin = wal_retention_keep_unarchived(Max(first, kept.end > limit ? kept.end - limit : 1));
	return kept;
}

/*
 * Does the periodic work of a standby: corrects the archive status, and keeps or fetches the segments that
 * the primary has not archived.  Returns the milliseconds until the next call.
 */
static long
watch_standby(void)
{
	static ArchiveProgress scanned;
	static TimeLineID scanned_timeline = 0;
	TimeLineID	timeline;
	XLogRecPtr	replayed = GetXLogReplayRecPtr(&timeline);
	List	   *history;
	ArchiveProgress known;
	SegmentRange kept;
	const char *problem = "";
	const char *backlog;

	/* Replay has yet to begin. */
	if (XLogRecPtrIsInvalid(replayed))
		return HURRY_INTERVAL_MS;
	history = readTimeLineHistory(timeline);
	known = archive_progress_read(history);
	if (timeline != scanned_timeline || memcmp(&known, &scanned, sizeof(known)) != 0)
		(void) archive_inherit_scan(timeline, history, &known, false);
	scanned = known;
	scanned_timeline = timeline;
	archive_orphans_step(&known);
	kept = keep_unarchived(known.segment, replayed);

	/*
	 * If no primary's report on the archive has been replayed, no segment is
	 * known to be unarchived, so fetch none.
	 */
	if (known.segment == 0)
		kept.begin = kept.end = 0;
	backlog = archive_backlog_watch(history, kept);
	if (XLogArchivingAlways())
		problem = archive_retry_step(timeline);
	failover_note_set(NOTE_ARCHIVE, backlog[0] != '\0' ? backlog : problem);
	return LOOK_INTERVAL_MS;
}

/* ----------
 * Primaries
 * ----------
 */

/*
 * Stores a first report on what is archived, for a server that has so far run as a primary without failover.
 * The unarchived part begins at the first file that PostgreSQL has yet to archive, so that the files which are
 * already archived are not offered again; the archive might refuse them.
 *
 * The status files of a standby mean nothing, so this is done only for a primary.  And it is done before
 * recovery, because only then does the control file tell which of the two the server was.
 */
void
archive_prepare(void)
{
	bool		is_sound;
	const ControlFileData *control = get_controlfile(DataDir, &is_sound);
	ArchiveProgress begun = {.timeline = control->checkPointCopy.ThisTimeLineID,.author = RAFT_NO_NODE};
	List	   *history;
	char		name[MAXFNAMELEN];

	if (!XLogArchivingActive() || timelines_joined() != 0 || access(BACKUP_LABEL_FILE, F_OK) == 0 ||
		(control->state != DB_SHUTDOWNED && control->state != DB_IN_PRODUCTION))
		return;
	history = readTimeLineHistory(begun.timeline);

	/*
	 * Skip the segments from the checkpoint on that are already archived.
	 * After a crash, the archiver may be ahead of the last checkpoint.
	 */
	for (begun.segment = control->checkPoint / wal_segment_size;; begun.segment++)
	{
		XLogFileName(name, begun.timeline, begun.segment, wal_segment_size);
		if (access(psprintf(XLOGDIR "/archive_status/%s.done", name), F_OK) != 0)
			break;
	}
	for (XLogSegNo segment = begun.segment - 1; segment > 0; segment--)
	{
		XLogFileName(name, wal_files_timeline(history, segment), segment, wal_segment_size);
		if (access(psprintf(XLOGDIR "/%s", name), F_OK) != 0)
			break;
		if (XLogArchiveIsBusy(name))
			begun.segment = segment;
	}
	begun.first = begun.segment;
	for (; begun.history_files < begun.timeline; begun.history_files++)
	{
		TLHistoryFileName(name, begun.history_files + 1);
		if (XLogArchiveIsBusy(name))
			break;
	}
	archive_progress_store(&begun);
}

/*
 * Takes charge of the archive on a new primary: hands the inherited files to the archiver, and finds any
 * unarchived segments that this server lacks.
 */
static void
take_over(TimeLineID timeline, List *history)
{
	XLogSegNo	own = ((TimeLineHistoryEntry *) linitial(history))->begin / wal_segment_size;
	XLogSegNo	first;

	progress = archive_progress_read(history);
	archive_held_settle(&progress, true, true);
	first = archive_inherit_scan(timeline, history, &progress, true);

	/*
	 * If no primary's report on the archive was ever replayed, no segment is
	 * known to be archived.  Begin with the first inherited segment, or else
	 * with the first of this timeline.
	 */
	if (progress.segment == 0)
		progress.first = progress.segment = first != 0 ? first : own;
	archive_gap_find(&progress, history, own);
	progress.timeline = timeline;
	progress.author = guc_node_id;

	/*
	 * Stop keeping WAL as a standby does.  On a primary, the archive status
	 * protects the unarchived files.
	 */
	(void) wal_retention_keep_unarchived(0);
}

/*
 * Publishes, for monitoring, how many complete segments wait to be archived, and the age of the oldest.  The
 * age is taken from the file's modification time, which is also right for a segment that a former primary has
 * written.
 */
static void
publish_queue(List *history)
{
	XLogSegNo	current = GetFlushRecPtr(NULL) / wal_segment_size;
	ArchiveQueue queue = {.segments = current - Min(progress.segment, current)};
	char		path[MAXPGPATH];
	struct stat oldest;

	XLogFilePath(path, wal_files_timeline(history, progress.segment), progress.segment,
				 wal_segment_size);
	if (queue.segments > 0 && stat(path, &oldest) == 0)
		queue.oldest_s = oldest.st_mtime;
	LIFECYCLE_SET(archive_queue, queue);
}

/*
 * Advances "progress" past the files that have been archived, and writes it into the WAL, as a report for the
 * standbys, if it has changed.  The report is also repeated in each new segment, for standbys that were cloned
 * meanwhile.
 *
 * A segment that is not in pg_wal is passed over too: it was either removed after it was archived, or was
 * already missing when this server became the primary.
 */
static void
report_progress(List *history)
{
	static ArchiveProgress reported;
	static XLogSegNo reported_in = 0;
	XLogSegNo	current = GetFlushRecPtr(NULL) / wal_segment_size;

	while (progress.history_files < progress.timeline &&
		   !archive_inherit_is_history_pending(progress.history_files + 1, NULL))
		progress.history_files++;
	for (; progress.segment < current; progress.segment++)
	{
		char		name[MAXFNAMELEN];

		XLogFileName(name, wal_files_timeline(history, progress.segment), progress.segment,
					 wal_segment_size);
		if (XLogArchiveIsBusy(name))
			break;
	}
	if (current > reported_in || memcmp(&progress, &reported, sizeof(progress)) != 0)
		reported_in = archive_progress_write(&progress) / wal_segment_size;
	reported = progress;
}

/*
 * Does the periodic work of a primary: retries the files that the archive has refused, tracks the unarchived
 * segments that this server lacks, and reports the progress of archiving to the standbys.  Returns the
 * milliseconds until the next call.
 */
static long
watch_primary(void)
{
	TimeLineID	timeline = GetWALInsertionTimeLine();
	List	   *history = readTimeLineHistory(timeline);
	const char *problem;
	const char *gap;

	if (primary_since_ns == 0)
	{
		take_over(timeline, history);
		primary_since_ns = clock_now_ns();
	}
	problem = archive_retry_step(timeline);
	archive_held_settle(&progress, false, true);
	archive_orphans_step(&progress);
	gap = archive_gap_watch(&progress, history);
	failover_note_set(NOTE_ARCHIVE, problem[0] != '\0' ? problem : gap);
	archive_inherit_offer_comments(timeline, &progress);
	report_progress(history);
	publish_queue(history);
	if (archive_retry_is_in_run())
		return HURRY_INTERVAL_MS;
	return progress.history_files < timeline && clock_now_ns() - primary_since_ns < HURRY_NS ?
		HURRY_INTERVAL_MS : LOOK_INTERVAL_MS;
}

/*
 * Does the periodic work while archive_mode is off, which is only to report unarchived segments that are still
 * preserved ("held") from the time when it was on.  Returns the milliseconds until the next call.
 */
static long
watch_held(void)
{
	const ArchiveProgress unknown = {0};

	archive_orphans_step(&unknown);
	return LOOK_INTERVAL_MS;
}

void
archive_report(void)
{
	if (primary_since_ns != 0)
		report_progress(readTimeLineHistory(progress.timeline));
}

long
archive_watch(void)
{
	static uint64 due_ns = 0;
	bool		is_open = lifecycle_has(GATE_OPEN);
	bool		is_standby = RecoveryInProgress() &&
	(lifecycle_has(GATE_RECEIVE) || !lifecycle_has(GATE_POSITION));
	uint64		now_ns = clock_now_ns();
	long		wait_ms;

	if (!is_standby)
		archive_backlog_cancel();

	/*
	 * Do nothing in the states between standby and primary, so that a
	 * promotion never waits for this work.
	 */
	if (!is_open && !is_standby)
		return LOOK_INTERVAL_MS;
	if (now_ns < due_ns && (!is_open || primary_since_ns != 0 || !XLogArchivingActive()))
		return (long) ((due_ns - now_ns) / CLOCK_NS_PER_MS) + 1;
	wait_ms = !XLogArchivingActive() ? watch_held() : is_open ? watch_primary() : watch_standby();
	due_ns = now_ns + wait_ms * CLOCK_NS_PER_MS;
	if (wait_ms != LOOK_INTERVAL_MS)
		return wait_ms;
	due_ns = clock_next_multiple_ns(now_ns, LOOK_INTERVAL_MS * CLOCK_NS_PER_MS);
	return (long) ((due_ns - now_ns) / CLOCK_NS_PER_MS) + 1;
}
