/*-------------------------------------------------------------------------
 *
 * archive_progress.c
 *		How standbys learn what the primary has archived.
 *
 * The startup process writes the file on a standby, the failover worker on a primary.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/server_files.h"
#include "failover/archive/archive_progress.h"
#include "failover/wal/wal_message.h"
#include "raft/raft.h"
#include "replication/message.h"
#include "storage/fd.h"

#define MESSAGE_PREFIX		"pg_leader.archived"

/* The size of a report of version 0.3. */
#define OLD_SIZE			offsetof(ArchiveProgress, first)

/*
 * Returns the first segment that is not archived yet, counting those of the gap, which the primary lacks and has
 * skipped.  That is the value of the field "without_gap".
 */
static XLogSegNo
end_without_gap(const ArchiveProgress *progress)
{
	return progress->gap.begin < progress->gap.end ? Min(progress->gap.begin, progress->segment) :
		progress->segment;
}

/*
 * Returns the primary's report on the archive that is stored in the given bytes, which may have been written by
 * version 0.3 of pg_leader.
 *
 * That version skips the segments that a new primary lacks, without saying so.  Its report therefore confirms no
 * segment by itself.  It also overwrites only the beginning of the file, so a file of full length is recognized
 * as its work if the first field disagrees with the rest.
 */
static ArchiveProgress
parse(const void *bytes, size_t length)
{
	ArchiveProgress progress = {0};

	memcpy(&progress, bytes, Min(length, sizeof(progress)));
	if (length < sizeof(progress) || progress.without_gap != end_without_gap(&progress))
	{
		memset((char *) &progress + OLD_SIZE, 0, sizeof(progress) - OLD_SIZE);
		progress.first = progress.segment = progress.without_gap;
		progress.author = RAFT_NO_NODE;
	}
	return progress;
}

/*
 * Overwrites this server's copy of the primary's report on what is archived.  The file is not synced, and errors
 * are ignored, because an older report, or none at all, only makes some files be archived again.
 */
void
archive_progress_store(const ArchiveProgress *progress)
{
	int			fd = OpenTransientFile(ARCHIVED_FILE, O_WRONLY | O_CREAT | PG_BINARY);
	ArchiveProgress stored = *progress;

	if (fd < 0)
		return;
	stored.without_gap = end_without_gap(progress);
	if (write(fd, &stored, sizeof(stored)) < 0)
		elog(DEBUG1, "could not write file \"%s\": %m", ARCHIVED_FILE);
	CloseTransientFile(fd);
}

bool
archive_progress_is_report(XLogReaderState *record)
{
	size_t		size;

	return wal_message_payload(record, MESSAGE_PREFIX, &size) != NULL && size >= OLD_SIZE;
}

ArchiveProgress
archive_progress_decode(XLogReaderState *record, const ArchiveProgress *former)
{
	const xl_logical_message *message = (xl_logical_message *) XLogRecGetData(record);
	ArchiveProgress report = parse(message->message + message->prefix_size, message->message_size);
	XLogSegNo	own;

	if (report.author != RAFT_NO_NODE || former->segment == 0)
		return report;

	/*
	 * Work out which segments a report from pg_leader 0.3 confirms as
	 * archived.  Such a primary has really archived the segments that it has
	 * written itself.  But it may lack any that it has inherited, and may
	 * skip those in any report.  So if this report passes inherited segments,
	 * nothing before them counts as confirmed.
	 */
	own = ((TimeLineHistoryEntry *) linitial(readTimeLineHistory(report.timeline)))->begin / wal_segment_size;
	report.first = former->segment < Min(report.segment, own) ?
		Max(former->first, Min(report.segment, own)) : former->first;
	report.gap = former->gap;
	report.gap_since_s = former->gap_since_s;
	return report;
}

ArchiveProgress
archive_progress_read(List *history)
{
	const ArchiveProgress unknown = {.history_files = 1,.author = RAFT_NO_NODE};
	ArchiveProgress progress;
	int			fd = OpenTransientFile(ARCHIVED_FILE, O_RDONLY | PG_BINARY);
	ssize_t		length = fd >= 0 ? read(fd, &progress, sizeof(progress)) : 0;
	XLogRecPtr	fork;

	if (fd >= 0)
		CloseTransientFile(fd);
	if (length < (ssize_t) OLD_SIZE || !tliInHistory(progress.timeline, history))
		return unknown;
	progress = parse(&progress, length);

	/*
	 * If the report is of an earlier timeline, cut it off at the fork.  What
	 * its primary has archived beyond that is not part of this history.
	 */
	fork = tliSwitchPoint(progress.timeline, history, NULL);
	if (!XLogRecPtrIsInvalid(fork))
		progress.segment = Min(progress.segment, fork / wal_segment_size);
	return progress;
}

XLogRecPtr
archive_progress_write(const ArchiveProgress *progress)
{
	ArchiveProgress written = *progress;
	XLogRecPtr	end;

	written.without_gap = end_without_gap(progress);
	end = wal_message_insert(MESSAGE_PREFIX, &written, sizeof(written));
	XLogSetAsyncXactLSN(end);
	archive_progress_store(progress);
	return end;
}
