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
#include "failover/wal/position.h"
#include "failover/wal/wal_tail.h"
#include "storage/fd.h"

/* A power failure does not tear a write of this size, as PostgreSQL assumes, too. */
#define SECTOR_SIZE		512

typedef struct ReceivedWal
{
	TimeLineID	timeline;
	XLogRecPtr	end;
	bool		is_exhausted;	/* it ends within the record */
	char	   *read_error;
	XLogRecPtr	last_page;		/* that the reader has asked for */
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

	wal->read_error = NULL;
	wal->last_page = Max(wal->last_page, page);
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

static XLogReaderState *
make_reader(ReceivedWal *wal)
{
	XLogReaderRoutine routine = {.page_read = read_page};
	XLogReaderState *reader = XLogReaderAllocate(wal_segment_size, NULL, &routine, wal);

	if (reader == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OUT_OF_MEMORY),
				 errmsg("out of memory")));
	return reader;
}

static WalTail
examine(XLogRecPtr replayed, ReceivedWal wal, char **damage)
{
	XLogReaderState *reader;
	char	   *error;
	WalTail		tail;

	if (wal.end <= replayed)
		return WAL_TAIL_EMPTY;

	reader = make_reader(&wal);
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
	TimeLineID	replayed_timeline;
	ReceivedWal wal = {0};
	WalTail		tail;

	wal.end = position_received(&replayed, &wal.timeline);

	/* A restored backup replays nothing before its checkpoint has arrived. */
	if (XLogRecPtrIsInvalid(replayed))
		return WAL_TAIL_EMPTY;
	tail = examine(replayed, wal, damage);
	if (tail == WAL_TAIL_EMPTY && GetXLogReplayRecPtr(&replayed_timeline) == replayed &&
		replayed_timeline == wal.timeline)
		position_note_incomplete(replayed, wal.end);
	return tail;
}

WalTail
wal_tail_examine_to(const RaftPosition *end, char **damage)
{
	ReceivedWal wal = {.timeline = (TimeLineID) end->timeline,.end = end->lsn};

	return examine(GetXLogReplayRecPtr(NULL), wal, damage);
}

/*
 * Is there the header of the record that follows the replayed one?  A standby writes into
 * recycled files, so it may as well be that of an old record.
 */
static bool
has_next_header(XLogReaderState *reader, XLogRecPtr replayed)
{
	XLogRecPtr	begin = skip_page_header(replayed);
	uint32		offset = begin % XLOG_BLCKSZ;
	PGAlignedXLogBlock page;
	XLogRecPtr	previous;
	char	   *error;

	/* The link vouches for the length only if both were written at once. */
	if (offset % SECTOR_SIZE + offsetof(XLogRecord, xl_prev) + sizeof(previous) > SECTOR_SIZE ||
		read_page(reader, begin - offset, XLOG_BLCKSZ, begin, page.data) < 0)
		return false;
	memcpy(&previous, page.data + offset + offsetof(XLogRecord, xl_prev), sizeof(previous));
	if (previous >= replayed || !XRecOffIsValid(previous))
		return false;
	XLogBeginRead(reader, previous);
	return XLogReadRecord(reader, &error) != NULL && reader->EndRecPtr == replayed;
}

/*
 * The reader asks for a page only if the record goes on there, and has checked the headers
 * of those before.  So no record ends before the last page that it asks for, provided that
 * the length is real; otherwise this node would claim commits that it lacks.  The header
 * of a page that continues the record shows that.
 *
 * Data may be marked because that very length is damaged, and reaching the bound would
 * clear the mark.  So nothing less will do then, unless the bound is the first page's end.
 */
void
wal_tail_recover(const RaftDataMark *mark, bool has_all_commits)
{
	ReceivedWal wal = {.end = PG_UINT64_MAX};
	XLogRecPtr	replayed = GetXLogReplayRecPtr(&wal.timeline);
	XLogRecPtr	begin = skip_page_header(replayed);
	XLogRecPtr	first_page = begin - begin % XLOG_BLCKSZ;
	XLogRecPtr	end;
	XLogReaderState *reader;
	char	   *error;

	if (XLogRecPtrIsInvalid(replayed))
		return;
	reader = make_reader(&wal);
	XLogBeginRead(reader, begin);
	end = XLogReadRecord(reader, &error) == NULL ? wal.last_page : first_page;
	if (mark->is_set && end == first_page + XLOG_BLCKSZ && end != mark->bound.lsn)
		end = first_page;
	if (end > first_page + XLOG_BLCKSZ ||
		(end > first_page && (has_all_commits || has_next_header(reader, replayed))))
		position_note_incomplete(replayed, end);
	XLogReaderFree(reader);
}
