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
#include "access/xloginsert.h"
#include "failover/archive/archive_progress.h"
#include "replication/message.h"
#include "storage/fd.h"

#define PROGRESS_FILE		"pg_leader.archived"
#define MESSAGE_PREFIX		"pg_leader.archived"

static void (*server_redo) (XLogReaderState *record);

/* Neither synced nor checked: an older value, or none, is safe. */
static void
store(const void *progress)
{
	int			fd = OpenTransientFile(PROGRESS_FILE, O_WRONLY | O_CREAT | PG_BINARY);

	if (fd < 0)
		return;
	if (write(fd, progress, sizeof(ArchiveProgress)) < 0)
		elog(DEBUG1, "could not write file \"%s\": %m", PROGRESS_FILE);
	CloseTransientFile(fd);
}

static void
redo_message(XLogReaderState *record)
{
	const xl_logical_message *message = (xl_logical_message *) XLogRecGetData(record);

	server_redo(record);
	if (message->dbId == InvalidOid && strcmp(message->message, MESSAGE_PREFIX) == 0 &&
		message->message_size >= sizeof(ArchiveProgress))
		store(message->message + message->prefix_size);
}

void
archive_progress_install(void)
{
	server_redo = RmgrTable[RM_LOGICALMSG_ID].rm_redo;
	RmgrTable[RM_LOGICALMSG_ID].rm_redo = redo_message;
}

ArchiveProgress
archive_progress_read(List *history)
{
	const ArchiveProgress unknown = {.history_files = 1};
	ArchiveProgress progress;
	int			fd = OpenTransientFile(PROGRESS_FILE, O_RDONLY | PG_BINARY);
	bool		is_read = fd >= 0 && read(fd, &progress, sizeof(progress)) == sizeof(progress);
	XLogRecPtr	fork;

	if (fd >= 0)
		CloseTransientFile(fd);
	if (!is_read || !tliInHistory(progress.timeline, history))
		return unknown;

	/* What a former primary has archived beyond the fork is of no use. */
	fork = tliSwitchPoint(progress.timeline, history, NULL);
	if (!XLogRecPtrIsInvalid(fork))
		progress.segment = Min(progress.segment, fork / wal_segment_size);
	return progress;
}

XLogRecPtr
archive_progress_write(const ArchiveProgress *progress)
{
	static char prefix[] = MESSAGE_PREFIX;
	xl_logical_message message = {
		.dbId = InvalidOid,
		.prefix_size = sizeof(prefix),
		.message_size = sizeof(*progress)
	};
	XLogRecPtr	end;

	XLogBeginInsert();
	XLogRegisterData((char *) &message, SizeOfLogicalMessage);
	XLogRegisterData(prefix, sizeof(prefix));
	XLogRegisterData((char *) unconstify(ArchiveProgress *, progress), sizeof(*progress));

	/* Or archive_timeout would switch segments for ever on an idle server. */
	XLogSetRecordFlags(XLOG_MARK_UNIMPORTANT);
	end = XLogInsert(RM_LOGICALMSG_ID, XLOG_LOGICAL_MESSAGE);
	XLogSetAsyncXactLSN(end);
	store(progress);
	return end;
}
