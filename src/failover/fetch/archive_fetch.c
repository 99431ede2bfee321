/*-------------------------------------------------------------------------
 *
 * archive_fetch.c
 *		Lets a standby fetch from the archive the WAL that its leader has removed.
 *
 * Runs in the walreceiver; archive_fetch_prepare(), in the postmaster.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "access/xlogrecovery.h"
#include "common/controldata_utils.h"
#include "failover/fetch/archive_fetch.h"
#include "failover/fetch/archive_restore.h"
#include "failover/fetch/wal_fetch.h"
#include "failover/wal/timelines.h"
#include "failover/wal/wal_files.h"
#include "internals/wal_locks.h"
#include "internals/wal_receiver.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "process/job.h"
#include "replication/walsender.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/latch.h"

/*
 * A segment is restored to this file first.  Recovery itself uses the same name, and so removes a leftover
 * file when it ends.
 */
#define FETCHED_FILE		XLOGDIR "/RECOVERYXLOG"

#define LOOK_INTERVAL_MS	1000

/*
 * Runs restore_command for one file, and waits for it while handling the walreceiver's interrupts.  Returns
 * RESTORE_RUNNING if the command was canceled because it took longer than wal_receiver_timeout.
 */
static RestoreResult
restore(const char *name, const char *path)
{
	uint64		deadline_ns = clock_now_ns() + wal_receiver_timeout_ms() * CLOCK_NS_PER_MS;
	Job			call = {0};
	RestoreResult result;

	if (!archive_restore_begin(&call, name, path))
		return RESTORE_FAILED;
	do
	{
		if (wal_receiver_timeout_ms() > 0 && clock_now_ns() > deadline_ns)
		{
			archive_restore_cancel(&call);
			ereport(LOG,
					(errmsg("restore_command for file \"%s\" did not finish within wal_receiver_timeout",
							name)));
			return RESTORE_RUNNING;
		}
		CHECK_FOR_INTERRUPTS();
		if (ShutdownRequestPending)
			ereport(FATAL,
					(errcode(ERRCODE_ADMIN_SHUTDOWN),
					 errmsg("terminating walreceiver process due to administrator command")));
		(void) WaitLatchOrSocket(MyLatch,
								 WL_LATCH_SET | WL_SOCKET_READABLE | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
								 call.socket, LOOK_INTERVAL_MS, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
		result = archive_restore_poll(&call);
	} while (result == RESTORE_RUNNING);
	return result;
}

/*
 * Returns whether the segment file that was fetched from the archive begins with the same bytes that
 * this server has already replayed of that segment, if any.  Recovery will prefer the fetched file to
 * the local one, so it must have all of that WAL, which this node may have confirmed.
 */
static bool
has_replayed_part(TimeLineID timeline, XLogSegNo segment)
{
	TimeLineID	replayed_timeline;
	XLogRecPtr	replayed = GetXLogReplayRecPtr(&replayed_timeline);
	off_t		length = XLogSegmentOffset(replayed, wal_segment_size);
	char		path[MAXPGPATH];
	char		replayed_path[MAXPGPATH];

	if (!XLByteInSeg(replayed, segment, wal_segment_size) || length == 0)
		return true;
	XLogFilePath(path, timeline, segment, wal_segment_size);
	XLogFilePath(replayed_path, replayed_timeline, segment, wal_segment_size);
	return wal_files_match(FETCHED_FILE, replayed_path, length) ||
		wal_files_match(FETCHED_FILE, path, length);
}

/*
 * Restores one segment from the archive, verifies it, and durably installs it in pg_wal.  Returns
 * false if the archive lacks the segment, or if the file does not fit.  *checked remembers the last
 * timeline whose history file in the archive was verified.
 */
static bool
fetch_segment(TimeLineID *checked, TimeLineID timeline, XLogSegNo segment)
{
	char		name[MAXFNAMELEN];
	char		path[MAXPGPATH];

	XLogFileName(name, timeline, segment, wal_segment_size);
	XLogFilePath(path, timeline, segment, wal_segment_size);
	if (!wal_fetch_from_archive(restore, checked, timeline, segment, FETCHED_FILE))
		return false;
	if (!wal_files_is_segment(FETCHED_FILE, segment) || !has_replayed_part(timeline, segment))
	{
		ereport(WARNING,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("file \"%s\" from the archive does not continue this server's WAL", name)));
		return false;
	}

	/*
	 * Sync the file, and rename it while the checkpointer cannot recycle
	 * another file to the same name.
	 */
	fsync_fname(FETCHED_FILE, false);
	wal_locks_block_new_segments();
	(void) durable_rename(FETCHED_FILE, path, ERROR);
	wal_locks_unblock_new_segments();
	XLogArchiveForceDone(name);
	WalSndRqstFileReload();

	/*
	 * All WAL that precedes the fork of this timeline is on disk now, so
	 * record that the data now belongs to this timeline, as the streaming
	 * code does.
	 */
	timelines_join(timeline);
	ereport(LOG, (errmsg("restored log file \"%s\" from archive", name)));
	return true;
}

void
archive_fetch_wal(TimeLineID timeline)
{
	XLogRecPtr	replayed = GetXLogReplayRecPtr(NULL);
	XLogRecPtr	wanted;
	XLogRecPtr	end;
	TimeLineID	checked = 0;
	List	   *history;
	bool		is_sound;

	if (!archive_restore_is_configured())
		return;
	failover_note_set(NOTE_STANDBY, "It fetches WAL from the archive, as its leader has removed it.");
	wanted = wal_receiver_status().requested_lsn;

	/*
	 * Fetch up to max_wal_size beyond the requested position, or beyond the
	 * checkpoint record if that is later: a restored backup replays nothing
	 * before it has read its checkpoint.
	 */
	end = Max(wanted, get_controlfile(DataDir, &is_sound)->checkPoint) +
		(uint64) max_wal_size_mb * 1024 * 1024;
	history = readTimeLineHistory(timeline);
	for (XLogSegNo segment = (XLogRecPtrIsInvalid(replayed) ? wanted : replayed) / wal_segment_size;
		 segment <= end / wal_segment_size; segment++)
	{
		if (!fetch_segment(&checked, wal_files_timeline(history, segment), segment))
			break;
	}
	(void) unlink(FETCHED_FILE);
}

/* Returns whether the data directory has a backup label that pg_rewind has written. */
static bool
is_rewound(void)
{
	FILE	   *label = AllocateFile(BACKUP_LABEL_FILE, "r");
	char		line[MAXPGPATH];
	bool		is_found = false;

	if (label == NULL)
		return false;
	while (!is_found && fgets(line, sizeof(line), label) != NULL)
		is_found = strcmp(line, "BACKUP METHOD: pg_rewind\n") == 0;
	FreeFile(label);
	return is_found;
}

void
archive_fetch_prepare(void)
{
	List	   *history;
	ListCell   *cell;
	bool		is_sound;

	/*
	 * Only data that pg_rewind has just rewound is prepared for fetching from
	 * the archive.  That is done even without a restore_command, because one
	 * may have been set while the rewind ran, and removed since.
	 */
	if (!is_rewound())
		return;
	history = readTimeLineHistory(get_controlfile(DataDir, &is_sound)->minRecoveryPointTLI);
	foreach(cell, history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);
		XLogSegNo	fork = entry->end / wal_segment_size;
		char		path[MAXPGPATH];

		if (XLogRecPtrIsInvalid(entry->end))
			continue;
		XLogFilePath(path, wal_files_timeline(history, fork), fork, wal_segment_size);
		if (access(path, F_OK) == 0)
			continue;
		XLogFilePath(path, entry->tli, fork, wal_segment_size);
		if (access(path, F_OK) == 0)
			(void) durable_unlink(path, FATAL);
	}
}
