/*-------------------------------------------------------------------------
 *
 * archive.c
 *		Keeps the archive complete across changes of the primary.
 *
 * Runs in the failover worker, except for archive_prepare() and the section on replay.  A worker that is
 * restarted repeats what its predecessor did, which at worst archives some files twice.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_control.h"
#include "common/controldata_utils.h"
#include "common/server_files.h"
#include "datatype/timestamp.h"
#include "failover/archive/archive.h"
#include "failover/archive/archive_held.h"
#include "failover/archive/archive_progress.h"
#include "failover/archive/archive_retry.h"
#include "failover/fetch/archive_restore.h"
#include "failover/fetch/wal_fetch.h"
#include "failover/retention/wal_retention.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_files.h"
#include "guc_values.h"
#include "internals/redo_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/job.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "utils/memutils.h"

#define LOOK_INTERVAL_MS	1000

/*
 * The shorter interval between checks.  It applies before replay has begun, and for up to HURRY_NS while a
 * new primary archives its history files one after the other.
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

/* ----------
 * Replay
 * ----------
 */

/*
 * Returns whether a report on what is archived comes from another node that became the primary after this server
 * last was.  Only such a report shows that its author has the segments that this server keeps for the archive.
 * An earlier primary may since have released its files, relying on this server having them.
 */
static bool
is_successor(const ArchiveProgress *report)
{
	return report->author != RAFT_NO_NODE && report->author != guc_node_id &&
		report->timeline >= timelines_joined();
}

/*
 * Returns the primary's last stored report on what is archived, as far as it is valid for the timeline that is
 * being replayed.
 */
static ArchiveProgress
read_replayed(void)
{
	TimeLineID	timeline;

	(void) GetCurrentReplayRecPtr(&timeline);
	return archive_progress_read(readTimeLineHistory(timeline));
}

/*
 * Applies the primary's report on the archive: preserves ("holds") the unarchived segments that the primary
 * lacks, releases those that this server need not keep any longer, and then stores the report.  If this is
 * interrupted, recovery replays the record again.
 */
static void
replay_report(XLogReaderState *record)
{
	ArchiveProgress former = read_replayed();
	ArchiveProgress report = archive_progress_decode(record, &former);

	archive_held_adopt(&former, &report);
	archive_held_settle(&report, is_successor(&report), false);
	archive_progress_store(&report);
}

/*
 * Unarchived segments are preserved ("held") by hard links to their files in pg_wal.  This gives them files of
 * their own if the checkpoint record can lead to a restartpoint, which might recycle the shared files.  That is
 * not so for the checkpoint from which recovery has begun, at which no restartpoint is made.
 */
static void
replay_checkpoint(XLogReaderState *record)
{
	const CheckPoint *checkpoint = (const CheckPoint *) XLogRecGetData(record);
	ArchiveProgress known;
	XLogRecPtr	redo;
	TimeLineID	timeline;

	GetOldestRestartPoint(&redo, &timeline);
	known = read_replayed();
	archive_held_settle(&known, is_successor(&known), checkpoint->redo > redo);
}

/*
 * Runs an action for a WAL record in a temporary memory context, because the startup process never frees its
 * memory.
 */
static void
replay_with(void (*action) (XLogReaderState *record), XLogReaderState *record)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "pg_leader archive", ALLOCSET_DEFAULT_SIZES);
	MemoryContext former = MemoryContextSwitchTo(context);

	action(record);
	MemoryContextSwitchTo(former);
	MemoryContextDelete(context);
}

/* Runs after a logical message is replayed, and applies it if it is the primary's report on the archive. */
static void
redo_message(XLogReaderState *record)
{
	if (archive_progress_is_report(record))
		replay_with(replay_report, record);
}

/* Runs before a checkpoint record is replayed, after which a restartpoint may remove or recycle WAL. */
static void
redo_checkpoint(XLogReaderState *record)
{
	replay_with(replay_checkpoint, record);
}

void
archive_install(void)
{
	archive_restore_install();
	redo_hook_after(REDO_LOGICAL_MESSAGE, redo_message);
	redo_hook_before(REDO_CHECKPOINT, redo_checkpoint);
}

/* ----------
 * Files of earlier timelines
 * ----------
 */

/*
 * Hands a file that this new primary has inherited to the archiver.
 *
 * Its status is cleared first.  A standby marks all that it receives as archived, unless it has an archiver of
 * its own, and pg_basebackup does so even then.  A history file that has only a comment, as a placeholder for a
 * skipped timeline, is not handed over yet; see offer_comments().
 */
static void
inherit(const char *name)
{
	XLogArchiveCleanup(name);
	if (!wal_files_is_comment(name))
		archive_retry_offer(name);
}

/*
 * Corrects the archive status of the files in pg_wal, according to "known", the last report of a primary on what
 * is archived.  On a primary, this also hands the unarchived files of earlier timelines to the archiver, and
 * returns the first segment among them, or 0.
 *
 * The status needs correcting because a checkpoint would archive any segment that has none, such as the partial
 * one at the end of a timeline, and because a former primary or a rewind leaves ".ready" for files that have
 * been archived since.
 */
static XLogSegNo
survey(TimeLineID timeline, List *history, const ArchiveProgress *known, bool is_primary)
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

/* ----------
 * The backlog of a clone
 *
 * A clone has no WAL from before its base backup.  If the archive is behind, the clone could not archive that
 * WAL after a promotion.  So a child of the failover worker fetches it from the leader, into a directory of
 * its own.  Only the worker moves the files into pg_wal, so none appears there during or after a promotion.
 * ----------
 */

/*
 * Where the child puts the fetched segments.  pg_rewind does not copy a directory with such a name, and
 * removes it from its target.
 */
#define DIRECTORY			XLOGDIR "/pgsql_tmp.backlog"
#define NEW_FILE			DIRECTORY "/new"

/*
 * For how long segments must be missing before they are fetched, and before that is reported.  The delay is
 * needed because any clone seems to lack segments until it replays the primary's next report.
 */
#define FETCH_AFTER_NS		(1 * CLOCK_NS_PER_S)
#define NOTE_AFTER_NS		(3 * CLOCK_NS_PER_S)

/* An attempt to fetch is given up when no segment has arrived for this long. */
#define STALL_NS			(60 * CLOCK_NS_PER_S)

/* While attempts fetch nothing, the pause between them doubles, within these bounds. */
#define FIRST_PAUSE_NS		(5 * CLOCK_NS_PER_S)
#define LONGEST_PAUSE_NS	(60 * CLOCK_NS_PER_S)

/* What the child is to fetch, and from which node. */
typedef struct Fetch
{
	WalSource	source;
	List	   *history;
	SegmentRange missing;
} Fetch;

static Job	attempt;
static int32 source = RAFT_NO_NODE;
static uint64 stalled_at_ns;

/*
 * False once the directory for fetched segments is known to be gone.  It starts as true, because a power
 * failure may have left the directory behind.
 */
static bool may_have_directory = true;

/*
 * The main function of the child: fetches the missing segments from the leader, until one fails.  A segment
 * gets its final name only when it is complete and synced.
 */
static void
fetch_backlog(int socket, const void *argument)
{
	const Fetch *fetch = argument;

	if (MakePGDirectory(DIRECTORY) != 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not create directory \"%s\": %m", DIRECTORY)));
	for (XLogSegNo segment = fetch->missing.begin; segment < fetch->missing.end; segment++)
	{
		TimeLineID	timeline = wal_files_timeline(fetch->history, segment);
		char		name[MAXFNAMELEN];
		const char *error;

		XLogFileName(name, timeline, segment, wal_segment_size);
		if ((error = wal_fetch_from_node(&fetch->source, timeline, segment, NEW_FILE, NULL)) != NULL)
		{
			ereport(LOG,
					(errmsg("could not fetch segment %s from node %d: %s", name, fetch->source.probe.node_id, error)));
			break;
		}
		if (durable_rename(NEW_FILE, psprintf(DIRECTORY "/%s", name), LOG) != 0)
			break;
	}
	wal_fetch_close();
}

/* Starts a child that fetches the missing segments from the present leader. */
static void
begin_attempt(List *history, SegmentRange missing, const PublishedState *published)
{
	Fetch		fetch = {.history = history,.missing = missing};
	const ChildPlan plan = {
		.title = "backlog",
		.end = CHILD_ENDS_AT_ONCE,
		.output_fd = STDERR_FILENO,
		.run = fetch_backlog,
		.argument = &fetch
	};

	source = published->raft.leader_id;
	wal_fetch_prepare(&fetch.source, published, source, "pg_leader backlog");
	job_back_off(&attempt, FIRST_PAUSE_NS, LONGEST_PAUSE_NS);
	stalled_at_ns = clock_now_ns() + STALL_NS;
	may_have_directory = true;
	ereport(LOG,
			(errmsg("fetching the WAL from %X/%X to %X/%X from node %d",
					LSN_FORMAT_ARGS((XLogRecPtr) missing.begin * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) missing.end * wal_segment_size), source),
			 errdetail("It is not known to be archived, and this standby does not have it.")));
	if (!job_start(&attempt, &plan))
		ereport(LOG,
				(errmsg("could not start a process to fetch WAL: %m")));
}

/*
 * Stops the child that fetches segments, and removes its directory.  If the child has not exited yet, the
 * removal is left to a later call.  The worker need not call this at its exit, which ends the child too.
 */
static void
cancel_backlog(void)
{
	job_stop(&attempt);
	if (!job_is_idle(&attempt) || !may_have_directory)
		return;
	if (access(DIRECTORY, F_OK) == 0)
		(void) rmtree(DIRECTORY, true);
	may_have_directory = false;
}

/*
 * Moves the missing segments that the child has fetched into pg_wal, and sets their archive status.  This
 * uses link(), because unlike rename() it never overwrites a file.
 */
static void
take_segments(List *history, SegmentRange missing)
{
	for (XLogSegNo segment = missing.begin; segment < missing.end; segment++)
	{
		char		name[MAXFNAMELEN];
		char		fetched[MAXPGPATH];
		char		path[MAXPGPATH];

		XLogFileName(name, wal_files_timeline(history, segment), segment, wal_segment_size);
		snprintf(fetched, sizeof(fetched), DIRECTORY "/%s", name);
		snprintf(path, sizeof(path), XLOGDIR "/%s", name);
		if (!wal_files_is_segment(fetched, segment))
			continue;
		stalled_at_ns = clock_now_ns() + STALL_NS;
		if (link(fetched, path) == 0)
		{
			attempt.pause_ns = 0;
			if (XLogArchivingAlways())
				XLogArchiveNotify(name);
			else
				XLogArchiveForceDone(name);
		}
		else if (errno != EEXIST)
			ereport(LOG,
					(errcode_for_file_access(),
					 errmsg("could not link file \"%s\" to \"%s\": %m", fetched, path)));
		(void) unlink(fetched);
	}
}

/*
 * Takes the segments that the running child has fetched into pg_wal, and ends the attempt if the child has
 * exited or stalled.
 */
static void
watch_attempt(List *history, SegmentRange missing)
{
	char		nothing;
	bool		has_ended = job_receive(&attempt, &nothing, 1) == JOB_HAS_ENDED;

	take_segments(history, missing);
	if (has_ended || clock_now_ns() >= stalled_at_ns)
		cancel_backlog();
}

/*
 * Watches the attempt to fetch the missing segments, or begins one if it is due and there is a leader to
 * fetch from.
 */
static void
fetch_missing(List *history, SegmentRange missing)
{
	PublishedState *published = palloc(sizeof(*published));
	int32		leader;

	if (!shared_state_read(published))
		return;
	leader = published->raft.leader_id;
	if (attempt.is_running)
		watch_attempt(history, missing);
	else if (!may_have_directory && clock_now_ns() >= attempt.retry_at_ns && leader != RAFT_NO_NODE &&
			 leader != guc_node_id && published->peers[leader].advertised_port != 0)
		begin_attempt(history, missing, published);

	/*
	 * Stop fetching from a node that no longer leads.  It may be gone, or its
	 * shutdown may be waiting for this stream to end.
	 */
	if (!attempt.is_running || leader != source)
		cancel_backlog();
}

/*
 * Sees to it that pg_wal has the "wanted" segments, which are unarchived and precede the replay position, by
 * fetching those that are missing from the leader.  Returns a sentence for the node's status note if some have
 * been missing for a while, and otherwise "".
 */
static const char *
watch_backlog(List *history, SegmentRange wanted)
{
	/*
	 * The segments that were found in pg_wal before, and need not be looked
	 * for again.
	 */
	static SegmentRange present;
	static uint64 missing_since_ns = 0;
	SegmentRange missing = wanted;

	if (!attempt.is_running)
		cancel_backlog();
	if (wanted.begin >= present.begin)
		missing.begin = Max(wanted.begin, present.end);
	if (wal_files_find_missing(history, &missing) && missing_since_ns == 0)
		missing_since_ns = clock_now_ns();
	if (missing.begin < missing.end && clock_now_ns() - missing_since_ns >= FETCH_AFTER_NS)
	{
		fetch_missing(history, missing);
		(void) wal_files_find_missing(history, &missing);
	}
	present.begin = wanted.begin;
	present.end = missing.begin;
	if (missing.begin >= missing.end)
	{
		missing_since_ns = 0;
		cancel_backlog();
		return "";
	}
	if (clock_now_ns() - missing_since_ns < NOTE_AFTER_NS)
		return "";
	return psprintf("It has yet to fetch the WAL from %X/%X to %X/%X, which is not archived: "
					"a switchover to it would leave a gap in the archive.",
					LSN_FORMAT_ARGS((XLogRecPtr) missing.begin * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) missing.end * wal_segment_size));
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
	static ArchiveProgress surveyed;
	static TimeLineID surveyed_timeline = 0;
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
	if (timeline != surveyed_timeline || memcmp(&known, &surveyed, sizeof(known)) != 0)
		(void) survey(timeline, history, &known, false);
	surveyed = known;
	surveyed_timeline = timeline;
	archive_held_step(&known);
	kept = keep_unarchived(known.segment, replayed);

	/*
	 * If no primary's report on the archive has been replayed, no segment is
	 * known to be unarchived, so fetch none.
	 */
	if (known.segment == 0)
		kept.begin = kept.end = 0;
	backlog = watch_backlog(history, kept);
	if (XLogArchivingAlways())
		problem = archive_retry_step(timeline);
	failover_note_set(NOTE_ARCHIVE, backlog[0] != '\0' ? backlog : problem);
	return LOOK_INTERVAL_MS;
}

/* ----------
 * The gap: WAL that the archive may lack, and that the primary lacks too
 *
 * A gap passes from primary to primary, until the nodes that hold its segments have archived them.  There may
 * be no such node, but a later base backup does not need that WAL.  So the gap is given up, and no longer
 * reported, when a base backup is taken from this server.  It is also given up after a day in any case, since
 * a backup of a standby or a snapshot cannot be seen from here.  Even then its segments never count as
 * archived.
 * ----------
 */

/*
 * Looks for unarchived segments before "end" that this new primary does not have, and records them as a gap in
 * the archive, with a warning.  The primary's report to its standbys has room for only one gap, so any gap of an
 * earlier primary is widened to include them.
 */
static void
check_gap(List *history, XLogSegNo end)
{
	SegmentRange found = {progress.segment, end};

	if (!wal_files_find_missing(history, &found))
		return;
	ereport(WARNING,
			(errmsg("the archive may lack the WAL from %X/%X to %X/%X",
					LSN_FORMAT_ARGS((XLogRecPtr) found.begin * wal_segment_size),
					LSN_FORMAT_ARGS((XLogRecPtr) found.end * wal_segment_size)),
			 errdetail("The former primary is not known to have archived it, and this server does not have it."),
			 errhint("A node that has it will archive it.  If there is none, take a new base backup.")));
	if (progress.gap.begin < progress.gap.end)
	{
		found.begin = Min(found.begin, progress.gap.begin);
		found.end = Max(found.end, progress.gap.end);
	}
	progress.gap = found;
	progress.gap_since_s = (int64) time(NULL);
}

/*
 * Returns whether a backup history file in pg_wal belongs to a user's backup, and not to a clone by
 * pg_leader, as its label shows.  The file is empty at first; until it has its label, the result is false.
 */
static bool
is_users_backup(const char *name)
{
	FILE	   *file = AllocateFile(psprintf(XLOGDIR "/%s", name), "r");
	char		line[MAXPGPATH];
	bool		is_users = false;

	if (file == NULL)
		return false;
	while (fgets(line, sizeof(line), file) != NULL)
	{
		if (strncmp(line, "LABEL: ", strlen("LABEL: ")) == 0)
			is_users = strcmp(line, "LABEL: " ARCHIVE_CLONE_LABEL "\n") != 0;
	}
	FreeFile(file);
	return is_users;
}

/*
 * Returns whether a user has taken a base backup of this server on its current timeline.  That shows by the
 * backup's history file, which stays in pg_wal until the next backup ends.
 */
static bool
is_backed_up(void)
{
	DIR		   *directory = AllocateDir(XLOGDIR);
	struct dirent *entry;
	bool		is_found = false;

	while (!is_found && (entry = ReadDir(directory, XLOGDIR)) != NULL)
	{
		TimeLineID	timeline;
		XLogSegNo	segment;

		if (!IsBackupHistoryFileName(entry->d_name))
			continue;
		XLogFromFileName(entry->d_name, &timeline, &segment, wal_segment_size);
		is_found = timeline == GetWALInsertionTimeLine() && is_users_backup(entry->d_name);
	}
	FreeDir(directory);
	return is_found;
}

/*
 * Moves the beginning of a gap in the archive past the segments that the nodes report to have archived from
 * copies that they had kept.
 */
static void
narrow_gap(SegmentRange *gap)
{
	for (int32 id = 0; id < RAFT_MAX_NODES; id++)
	{
		uint64		count;
		XLogSegNo	begin = peer_status_archived(&shared_state->failover.status_table, id, &count);

		if (begin <= gap->begin && gap->begin < begin + count)
			gap->begin = begin + count;
	}
}

/*
 * Narrows the gap in the archive, the unarchived segments that this primary lacks, as other nodes archive them.
 * Stops tracking the gap after a base backup or a day.  Returns a sentence for the node's status note while a
 * gap remains, and otherwise "".
 */
static const char *
watch_gap(void)
{
	SegmentRange *gap = &progress.gap;

	if (gap->begin >= gap->end)
		return "";
	narrow_gap(gap);
	if (gap->begin >= gap->end)
		ereport(LOG,
				(errmsg("the gap in the archive is closed")));
	else if ((int64) time(NULL) - progress.gap_since_s >= SECS_PER_DAY || is_backed_up())
		progress.first = Max(progress.first, gap->end);
	else
		return psprintf("The archive may lack the WAL from %X/%X to %X/%X: take a new base backup, "
						"unless a node that has this WAL is going to archive it.",
						LSN_FORMAT_ARGS((XLogRecPtr) gap->begin * wal_segment_size),
						LSN_FORMAT_ARGS((XLogRecPtr) gap->end * wal_segment_size));
	gap->begin = gap->end = 0;
	return "";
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
	first = survey(timeline, history, &progress, true);

	/*
	 * If no primary's report on the archive was ever replayed, no segment is
	 * known to be archived.  Begin with the first inherited segment, or else
	 * with the first of this timeline.
	 */
	if (progress.segment == 0)
		progress.first = progress.segment = first != 0 ? first : own;
	check_gap(history, own);
	progress.timeline = timeline;
	progress.author = guc_node_id;

	/*
	 * Stop keeping WAL as a standby does.  On a primary, the archive status
	 * protects the unarchived files.
	 */
	(void) wal_retention_keep_unarchived(0);
}

/*
 * Returns whether the history file of a timeline has yet to be archived.  If so, and unless "is_comment" is
 * NULL, *is_comment is set to whether the file is a placeholder that has only a comment.
 */
static bool
is_history_pending(TimeLineID timeline, bool *is_comment)
{
	char		name[MAXFNAMELEN];

	TLHistoryFileName(name, timeline);
	if (!XLogArchiveIsBusy(name))
		return false;
	if (is_comment != NULL)
		*is_comment = wal_files_is_comment(name);
	return true;
}

/*
 * Hands the history files that have only a comment, which are placeholders for skipped timelines, to the
 * archiver, each as soon as that is safe.
 *
 * A restore tries the timelines in ascending order until a history file is missing, and fails if the last one
 * found is a comment.  So a comment is archived only once all later files are, or while the comment just below
 * it is still missing, and so hides it.  A later file that the archive has refused is not waited for: if the
 * archive lacks that file, it is tried again as soon as the comment is accepted.
 */
static void
offer_comments(TimeLineID timeline)
{
	bool		are_later_done = true;

	if (is_history_pending(timeline, NULL))
		return;
	for (TimeLineID earlier = timeline - 1; earlier > progress.history_files; earlier--)
	{
		char		name[MAXFNAMELEN];
		bool		is_comment;
		bool		is_hidden = false;

		if (!is_history_pending(earlier, &is_comment))
			continue;
		(void) is_history_pending(earlier - 1, &is_hidden);
		TLHistoryFileName(name, earlier);
		if (is_comment && (are_later_done || is_hidden))
			archive_retry_offer(name);
		if (!archive_retry_is_deferred(name))
			are_later_done = false;
	}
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
		   !is_history_pending(progress.history_files + 1, NULL))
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
	archive_held_step(&progress);
	gap = watch_gap();
	failover_note_set(NOTE_ARCHIVE, problem[0] != '\0' ? problem : gap);
	offer_comments(timeline);
	report_progress(history);
	publish_queue(history);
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

	archive_held_step(&unknown);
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
		cancel_backlog();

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
