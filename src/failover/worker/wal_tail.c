/*-------------------------------------------------------------------------
 *
 * wal_tail.c
 *		Examines the WAL that a standby has received but not replayed.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogreader.h"
#include "access/xlogrecovery.h"
#include "failover/position.h"
#include "failover/worker/wal_tail.h"
#include "storage/fd.h"

typedef struct ReceivedWal
{
	TimeLineID	timeline;
	XLogRecPtr	end;
	bool		is_exhausted;	/* it ends within the record */
	char	   *read_error;
} ReceivedWal;

/* The server's own callbacks do not read beyond what has been replayed. */
static int
read_page(XLogReaderState *reader, XLogRecPtr page, int needed, XLogRecPtr record,
		  char *buffer)
{
	ReceivedWal *wal = reader->private_data;
	char		path[MAXPGPATH];
	ssize_t		length = -1;
	int			fd;

	if (page + needed > wal->end)
	{
		/* The replication protocol splits a record only between pages. */
		if (wal->end % XLOG_BLCKSZ == 0)
			wal->is_exhausted = true;
		else
			wal->read_error = pstrdup("record extends beyond the received WAL");
		return -1;
	}
	XLogFilePath(path, wal->timeline, page / wal_segment_size, wal_segment_size);
	fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	if (fd >= 0)
		length = pread(fd, buffer, XLOG_BLCKSZ, XLogSegmentOffset(page, wal_segment_size));

	/* A lack of descriptors or memory says nothing about the WAL. */
	if (length < 0 && errno != ENOENT && errno != EIO)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	if (length < 0)
		wal->read_error = psprintf("could not read file \"%s\": %m", path);
	else if (length < XLOG_BLCKSZ)
		wal->read_error = psprintf("file \"%s\" is too short", path);
	if (fd >= 0)
		(void) CloseTransientFile(fd);
	return wal->read_error != NULL ? -1 : (int) Min(wal->end - page, XLOG_BLCKSZ);
}

static XLogRecPtr
skip_page_header(XLogRecPtr position)
{
	if (XLogSegmentOffset(position, wal_segment_size) == 0)
		return position + SizeOfXLogLongPHD;
	return position % XLOG_BLCKSZ == 0 ? position + SizeOfXLogShortPHD : position;
}

static WalTail
examine(XLogRecPtr replayed, ReceivedWal wal, char **damage)
{
	XLogReaderRoutine routine = {.page_read = read_page};
	XLogReaderState *reader;
	char	   *error;
	WalTail		tail;

	if (wal.end <= replayed)
		return WAL_TAIL_EMPTY;

	reader = XLogReaderAllocate(wal_segment_size, NULL, &routine, &wal);
	if (reader == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OUT_OF_MEMORY),
				 errmsg("out of memory")));
	XLogBeginRead(reader, skip_page_header(replayed));

	/* If replay has moved on meanwhile, the files may have changed. */
	if (XLogReadRecord(reader, &error) != NULL || GetXLogReplayRecPtr(NULL) != replayed)
		tail = WAL_TAIL_REPLAYABLE;
	else if (wal.is_exhausted)
		tail = WAL_TAIL_EMPTY;
	else
	{
		if (wal.read_error != NULL)
			error = wal.read_error;
		tail = WAL_TAIL_DAMAGED;
		*damage = psprintf("It has received WAL up to %X/%X, but cannot replay beyond %X/%X: %s.",
						   LSN_FORMAT_ARGS(wal.end), LSN_FORMAT_ARGS(replayed),
						   error != NULL ? error : "invalid record");
	}
	XLogReaderFree(reader);
	return tail;
}

WalTail
wal_tail_examine(char **damage)
{
	XLogRecPtr	replayed;
	ReceivedWal wal = {0};

	wal.end = position_received(&replayed, &wal.timeline);

	/* A restored backup replays nothing before its checkpoint has arrived. */
	return XLogRecPtrIsInvalid(replayed) ? WAL_TAIL_EMPTY : examine(replayed, wal, damage);
}

WalTail
wal_tail_examine_to(const RaftPosition *end, char **damage)
{
	ReceivedWal wal = {.timeline = (TimeLineID) end->timeline,.end = end->lsn};

	return examine(GetXLogReplayRecPtr(NULL), wal, damage);
}
