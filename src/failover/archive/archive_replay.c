/*-------------------------------------------------------------------------
 *
 * archive_replay.c
 *		Applies the primary's reports on the archive while a standby replays them.
 *
 * Runs in the startup process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_control.h"
#include "failover/archive/archive_held.h"
#include "failover/archive/archive_progress.h"
#include "failover/archive/archive_replay.h"
#include "failover/wal/timelines.h"
#include "guc_values.h"
#include "internals/redo_hook.h"
#include "utils/memutils.h"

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
archive_replay_install(void)
{
	redo_hook_after(REDO_LOGICAL_MESSAGE, redo_message);
	redo_hook_before(REDO_CHECKPOINT, redo_checkpoint);
}
