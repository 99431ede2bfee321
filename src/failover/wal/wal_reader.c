/*-------------------------------------------------------------------------
 *
 * wal_reader.c
 *		Reads pages and records from the files in pg_wal, and reports why a read has stopped.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "failover/wal/wal_files.h"
#include "failover/wal/wal_reader.h"
#include "internals/compat.h"
#include "storage/fd.h"

/*
 * Records why the present read cannot go on, and returns false.  xlogreader.c sometimes asks for
 * a further page after one could not be read, so an I/O error is never replaced by a later result.
 */
static bool
stop(WalReader *reader, WalReadResult result, const char *problem)
{
	if (reader->result != WAL_READ_FAILED)
	{
		reader->result = result;
		reader->problem = problem;
	}
	return false;
}

/*
 * Records the error in errno as the reason why the read cannot go on, and returns false.  Only a file
 * that does not exist is known to have no WAL.
 */
static bool
stop_at_error(WalReader *reader)
{
	int			error_number = errno;
	const char *problem = psprintf("could not read file \"%s\": %m", reader->path);

	if (reader->result != WAL_READ_FAILED)
		reader->error_number = error_number;
	return stop(reader, error_number == ENOENT ? WAL_READ_MISSING : WAL_READ_FAILED, problem);
}

static void
close_segment(WalReader *reader)
{
	if (reader->is_open)
		(void) CloseTransientFile(reader->fd);
	reader->is_open = false;
}

/* Returns the timeline under which the reader looks for a segment, or 0 if a function names its files. */
static TimeLineID
timeline_of(const WalReader *reader, XLogSegNo segment)
{
	return reader->history != NIL ? wal_files_timeline(reader->history, segment) : reader->timeline;
}

/* Opens the file of a segment, unless it is open already.  Returns false if it cannot. */
static bool
open_segment(WalReader *reader, XLogSegNo segment)
{
	if (reader->is_open && reader->segment == segment)
		return true;
	close_segment(reader);
	if (reader->segment_path != NULL)
		reader->segment_path(reader->path, segment);
	else
		XLogFilePath(reader->path, timeline_of(reader, segment), segment, wal_segment_size);
	reader->segment = segment;
	reader->fd = OpenTransientFile(reader->path, O_RDONLY | PG_BINARY);
	reader->is_open = reader->fd >= 0;
	return reader->is_open || stop_at_error(reader);
}

/*
 * Reads one whole page.  Returns false if it cannot.  The kernel also returns fewer bytes than were
 * asked for if only the second part of a page is unreadable, so a short read is continued until it
 * meets either that error or the end of the file.
 */
static bool
read_page(WalReader *reader, XLogRecPtr address, char *buffer)
{
	off_t		offset = XLogSegmentOffset(address, wal_segment_size);

	if (!open_segment(reader, address / wal_segment_size))
		return false;
	for (ssize_t done = 0; done < XLOG_BLCKSZ;)
	{
		ssize_t		length = pread(reader->fd, buffer + done, XLOG_BLCKSZ - done, offset + done);

		if (length < 0)
			return stop_at_error(reader);
		if (length == 0)
			return stop(reader, WAL_READ_MISSING, psprintf("file \"%s\" is too short", reader->path));
		done += length;
	}
	return true;
}

/*
 * The page_read callback of xlogreader.c.  Returns how many bytes of the page lie before the
 * position at which the caller has asked the reader to stop, if any.  Returns -1 if the first "needed"
 * bytes cannot be supplied.
 */
static int
supply_page(XLogReaderState *state, XLogRecPtr address, int needed, XLogRecPtr record, char *buffer)
{
	WalReader  *reader = state->private_data;
	XLogRecPtr	limit = XLogRecPtrIsInvalid(reader->limit) ? PG_UINT64_MAX : reader->limit;

	reader->last_page = Max(reader->last_page, address);

	/* xlogreader.c names the file by this timeline in its error messages. */
	state->seg.ws_tli = timeline_of(reader, address / wal_segment_size);
	if (address + needed > limit)
	{
		(void) stop(reader, WAL_READ_AT_LIMIT, "record extends beyond the received WAL");
		return -1;
	}
	return read_page(reader, address, buffer) ? (int) Min(limit - address, XLOG_BLCKSZ) : -1;
}

/* Prepares for a call of xlogreader.c: forgets the last result, and allocates the state on first use. */
static XLogReaderState *
prepare_read(WalReader *reader)
{
	XLogReaderRoutine routine = {.page_read = supply_page};

	reader->result = WAL_READ_OK;
	if (reader->record == NULL)
		reader->record = XLogReaderAllocate(wal_segment_size, NULL, &routine, reader);
	if (reader->record == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OUT_OF_MEMORY),
				 errmsg("out of memory")));
	return reader->record;
}

/*
 * Sets the result of a call of xlogreader.c, and returns "is_found".  If that call has found no record
 * although it got every page that it asked for, the content is invalid.  "error" is its message, or NULL.
 */
static bool
finish_read(WalReader *reader, bool is_found, const char *error)
{
	if (is_found)
		reader->result = WAL_READ_OK;
	else if (reader->result == WAL_READ_OK)
		(void) stop(reader, WAL_READ_INVALID, error != NULL ? pstrdup(error) : "invalid record");
	return is_found;
}

void
wal_reader_begin(WalReader *reader, XLogRecPtr position)
{
	XLogBeginRead(prepare_read(reader), position);
}

bool
wal_reader_find(WalReader *reader, XLogRecPtr position)
{
	XLogRecPtr	found = compat_find_next_record(prepare_read(reader), position);

	return finish_read(reader, !XLogRecPtrIsInvalid(found), NULL);
}

bool
wal_reader_next(WalReader *reader)
{
	char	   *error = NULL;
	bool		is_found = XLogReadRecord(prepare_read(reader), &error) != NULL;

	return finish_read(reader, is_found, error);
}

bool
wal_reader_page(WalReader *reader, XLogRecPtr address, char *buffer)
{
	reader->result = WAL_READ_OK;
	return read_page(reader, address, buffer);
}

void
wal_reader_close(WalReader *reader)
{
	close_segment(reader);
	if (reader->record != NULL)
		XLogReaderFree(reader->record);
	reader->record = NULL;
}

void
wal_reader_report_failure(const WalReader *reader, int elevel)
{
	errno = reader->error_number;
	ereport(elevel,
			(errcode_for_file_access(),
			 errmsg_internal("%s", reader->problem)));
}
