/*-------------------------------------------------------------------------
 *
 * forked_wal.c
 *		Finds the WAL that a standby of this host has beyond a fork, or has yet to replay.
 *
 * Pages and records are recognized by the positions in their headers, which the old contents of a recycled file
 * cannot have.  Checksums are not verified, since a damaged record is no end of WAL.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres_fe.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/xact.h"
#include "access/xlog_internal.h"
#include "bin/lib/directory.h"
#include "bin/lib/steps.h"
#include "bin/node/forked_wal.h"
#include "catalog/pg_control.h"

/* From 1970 to 2000, from which PostgreSQL counts. */
#define EPOCH_OFFSET_US		((POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) * USECS_PER_DAY)

/* How much of a record is needed to recognize a target, or to read a checkpoint. */
#define BODY_BYTES	(SizeOfXLogRecordDataHeaderShort + Max(sizeof(xl_restore_point), sizeof(CheckPoint)))

typedef struct WalCursor
{
	const char *directory;
	int64		segment_bytes;
	uint32		timeline;
	uint64		position;
	uint64		previous;		/* the preceding record begins no earlier */
	union
	{
		XLogPageHeaderData header;
		char		bytes[XLOG_BLCKSZ];
	}			page;
	uint64		loaded;			/* the address of that page; 0: none */
	uint64		begin;			/* of the record that is being read */
} WalCursor;

uint32
ctl_forked_wal_next_timeline(const char *directory, uint32 timeline)
{
	for (char **name = ctl_directory_list(directory); *name; name++)
	{
		uint32		found = IsXLogFileName(*name) ? (uint32) strtoul(pnstrdup(*name, 8), NULL, 16) : 0;

		if (found > timeline)
			return found;
	}
	return 0;
}

/* Reads the page at an address, and returns whether it has been written as that page. */
static bool
load_page(WalCursor *cursor, uint64 address)
{
	char		name[MAXFNAMELEN];
	char	   *path;
	ssize_t		length = 1;
	int			fd;

	if (cursor->loaded != 0 && cursor->loaded == address)
		return true;
	XLogFileName(name, cursor->timeline, address / cursor->segment_bytes, cursor->segment_bytes);
	path = psprintf("%s/%s", cursor->directory, name);
	memset(&cursor->page, 0, sizeof(cursor->page));
	fd = open(path, O_RDONLY | O_CLOEXEC);
	for (ssize_t done = 0; fd >= 0 && length > 0 && done < XLOG_BLCKSZ; done += length)
		length = pread(fd, cursor->page.bytes + done, XLOG_BLCKSZ - done,
					   (off_t) (address % cursor->segment_bytes) + done);
	if (fd < 0 ? errno != ENOENT : length < 0)
	{
		int			error = errno;

		ctl_fail(psprintf("could not read file \"%s\": %m", path), "It may have commits that the cluster lacks.",
				 ctl_steps_hint_for_file(error));
	}
	if (fd >= 0)
		close(fd);
	pfree(path);
	cursor->loaded = cursor->page.header.xlp_pageaddr == address ? address : 0;
	return cursor->loaded != 0;
}

/* Advances by so many bytes of records, and copies them unless "bytes" is NULL.  Returns false if a page is missing. */
static bool
take_bytes(WalCursor *cursor, char *bytes, uint64 count)
{
	for (uint64 done = 0; done < count;)
	{
		uint64		address = cursor->position - cursor->position % XLOG_BLCKSZ;
		uint64		offset;
		uint64		length;

		if (!load_page(cursor, address))
			return false;

		/* A crash has torn this record, and another begins on this page. */
		if (address > cursor->begin && (cursor->page.header.xlp_info & XLP_FIRST_IS_OVERWRITE_CONTRECORD))
		{
			cursor->begin = address;
			return false;
		}
		offset = Max(cursor->position - address, XLogPageHeaderSize(&cursor->page.header));
		length = Min(count - done, XLOG_BLCKSZ - offset);
		if (bytes)
			memcpy(bytes + done, cursor->page.bytes + offset, length);
		cursor->position = address + offset + length;
		done += length;
	}
	return true;
}

/* Returns whether the first page at a multiple of "size" after the fork is written, and shows the end of a record. */
static bool
goes_on_at_next(WalCursor *cursor, uint64 fork, uint64 size)
{
	return load_page(cursor, fork - fork % size + size) &&
		cursor->page.header.xlp_rem_len <= XLOG_BLCKSZ - XLogPageHeaderSize(&cursor->page.header);
}

static bool
is_commit(const XLogRecord *record)
{
	uint8		operation = record->xl_info & XLOG_XACT_OPMASK;

	return record->xl_rmid == RM_XACT_ID &&
		(operation == XLOG_XACT_COMMIT || operation == XLOG_XACT_PREPARE || operation == XLOG_XACT_COMMIT_PREPARED);
}

/*
 * Advances by one record, and copies its header, and up to "size" of the bytes that follow.  Returns false, and stays
 * where it is, if there is no whole record.
 */
static bool
take_record(WalCursor *cursor, XLogRecord *record, char *body, uint64 size)
{
	uint64		begin = cursor->begin = cursor->position;
	bool		has_header = take_bytes(cursor, (char *) record, SizeOfXLogRecord) &&
	record->xl_tot_len >= SizeOfXLogRecord && record->xl_prev >= cursor->previous && record->xl_prev < begin;
	uint64		length = has_header ? MAXALIGN64(record->xl_tot_len) - SizeOfXLogRecord : 0;
	uint64		copied = Min(size, length);

	if (!has_header || !take_bytes(cursor, body, copied) || !take_bytes(cursor, NULL, length - copied))
	{
		cursor->position = cursor->begin;
		return cursor->begin > begin && take_record(cursor, record, body, size);
	}
	cursor->previous = begin;
	if (record->xl_rmid == RM_XLOG_ID && (record->xl_info & ~XLR_INFO_MASK) == XLOG_SWITCH)
		cursor->position = TYPEALIGN64(cursor->segment_bytes, cursor->position);
	return true;
}

ForkedWal
ctl_forked_wal_read(const char *directory, int64 segment_bytes, uint32 timeline, uint64 fork)
{
	WalCursor	cursor = {directory, segment_bytes, timeline, fork, fork - Min(fork, segment_bytes)};
	ForkedWal	wal = {0};
	XLogRecord	record;

	while (take_record(&cursor, &record, NULL, 0))
	{
		wal.exists = true;
		wal.commits += is_commit(&record);
	}

	/* The first record's header may be damaged, or its file lost. */
	if (!wal.exists)
		wal.exists = goes_on_at_next(&cursor, fork, XLOG_BLCKSZ) || goes_on_at_next(&cursor, fork, segment_bytes);
	return wal;
}

/* Like take_record(), but goes on with the next timeline at the end of one. */
static bool
take_any_record(WalCursor *cursor, XLogRecord *record, char *body, uint64 size)
{
	while (cursor->timeline != 0 && !take_record(cursor, record, body, size))
	{
		cursor->timeline = ctl_forked_wal_next_timeline(cursor->directory, cursor->timeline);
		cursor->loaded = 0;
	}
	return cursor->timeline != 0;
}

/* Returns where the data of a commit or an abort begins, after the headers; NULL for any other record. */
static const uint8 *
data_of_end(const XLogRecord *record, const char *bytes)
{
	const uint8 *body = (const uint8 *) bytes;
	uint8		operation = record->xl_info & XLOG_XACT_OPMASK;

	if (record->xl_rmid != RM_XACT_ID ||
		(operation != XLOG_XACT_COMMIT && operation != XLOG_XACT_COMMIT_PREPARED &&
		 operation != XLOG_XACT_ABORT && operation != XLOG_XACT_ABORT_PREPARED))
		return NULL;
	if (*body == XLR_BLOCK_ID_ORIGIN)
		body += 1 + sizeof(uint16);
	if (*body == XLR_BLOCK_ID_TOPLEVEL_XID)
		body += 1 + sizeof(TransactionId);
	return body + (*body == XLR_BLOCK_ID_DATA_SHORT ? SizeOfXLogRecordDataHeaderShort : SizeOfXLogRecordDataHeaderLong);
}

/* Returns the time of a commit or an abort since 1970; otherwise 0. */
static int64
time_of_end(const XLogRecord *record, const char *body)
{
	const uint8 *data = data_of_end(record, body);
	TimestampTz ended;

	if (!data)
		return 0;
	memcpy(&ended, data, sizeof(ended));
	return ended + EPOCH_OFFSET_US;
}

/*
 * Returns whether the record that the cursor has just taken ends that transaction.  The ID of a prepared one is sought
 * from the record's end, as the fields before it differ between versions.  Only its name and its origin may follow it.
 */
static bool
ends_transaction(const WalCursor *cursor, const XLogRecord *record, const char *body, TransactionId xid)
{
	const uint8 *data = data_of_end(record, body);
	uint32		flags = 0;
	char		tail[sizeof(xid) + GIDSIZE];
	uint64		length;
	size_t		end;
	WalCursor	again;

	if (data && (record->xl_info & XLOG_XACT_HAS_INFO))
		memcpy(&flags, data + sizeof(TimestampTz), sizeof(flags));
	if (!(flags & XACT_XINFO_HAS_TWOPHASE))
		return data && record->xl_xid == xid;
	length = record->xl_tot_len - ((flags & XACT_XINFO_HAS_ORIGIN) ? sizeof(xl_xact_origin) : 0);
	end = Min(length, sizeof(tail));
	again = *cursor;
	again.position = cursor->begin;
	if (!take_bytes(&again, NULL, length - end) || !take_bytes(&again, tail, end))
		return false;
	if (flags & XACT_XINFO_HAS_GID)
	{
		/* The name has no zero, but the ID before it need not have one. */
		for (end--; end > sizeof(xid) && tail[end - 1] != '\0'; end--)
		{
			if (memcmp(tail + end - sizeof(xid), &xid, sizeof(xid)) == 0)
				return true;
		}
	}
	return memcmp(tail + end - sizeof(xid), &xid, sizeof(xid)) == 0;
}

static bool
is_xlog_record(const XLogRecord *record, uint8 kind)
{
	return record->xl_rmid == RM_XLOG_ID && (record->xl_info & ~XLR_INFO_MASK) == kind;
}

/* Returns whether a recovery would stop at the record that the cursor has just taken. */
static bool
is_stop(const WalCursor *cursor, const XLogRecord *record, const char *body, const WalTarget *target)
{
	const char *point = body + SizeOfXLogRecordDataHeaderShort + offsetof(xl_restore_point, rp_name);

	if (target->name[0] != '\0')
		return is_xlog_record(record, XLOG_RESTORE_POINT) && strncmp(point, target->name, MAXFNAMELEN) == 0;
	if (target->xid != 0)
		return ends_transaction(cursor, record, body, target->xid);
	if (target->lsn == 0)
		return time_of_end(record, body) > target->time_us - target->is_exclusive;

	/* The position of a page's first record is after the page's header. */
	return cursor->begin + (cursor->begin % cursor->segment_bytes == 0 ? SizeOfXLogLongPHD :
							cursor->begin % XLOG_BLCKSZ == 0 ? SizeOfXLogShortPHD : 0) >= target->lsn;
}

/*
 * Looks for a target from the checkpoint backwards, as far as that WAL is still there.  PostgreSQL begins later, and
 * would stop for a time or a position at the first record that it meets.
 */
static TargetPlace
find_before_checkpoint(const char *directory, const CtlControl *control, const WalTarget *target)
{
	WalCursor	cursor = {directory, control->segment_bytes, control->checkpoint_timeline, control->checkpoint};
	int64		known_since_s = control->checkpoint_s;
	char		body[BODY_BYTES] = {0};
	XLogRecord	record;

	for (uint64 wanted = control->checkpoint; take_record(&cursor, &record, body, sizeof(body)) &&
		 cursor.previous == wanted; cursor.previous = 0, cursor.position = wanted = record.xl_prev)
	{
		CheckPoint	checkpoint;

		if (target->lsn != 0)
			return record.xl_prev >= target->lsn ? TARGET_PASSED : TARGET_NOT_FOUND;
		if (is_stop(&cursor, &record, body, target))
			return TARGET_PASSED;
		if (target->time_us != 0 && time_of_end(&record, body) != 0)
			return TARGET_NOT_FOUND;
		if (!is_xlog_record(&record, XLOG_CHECKPOINT_ONLINE) && !is_xlog_record(&record, XLOG_CHECKPOINT_SHUTDOWN))
			continue;
		memcpy(&checkpoint, body + SizeOfXLogRecordDataHeaderShort, sizeof(checkpoint));
		known_since_s = checkpoint.time;
		if (target->xid != 0 && checkpoint.oldestActiveXid != 0 &&
			(int32) (target->xid - checkpoint.oldestActiveXid) < 0)
			return TARGET_PASSED;
	}
	if (target->lsn != 0 && target->lsn < control->checkpoint)
		return TARGET_PASSED;
	return target->time_us != 0 && target->time_us < known_since_s * USECS_PER_SEC ?
		TARGET_MAYBE_PASSED : TARGET_NOT_FOUND;
}

TargetPlace
ctl_forked_wal_find_target(const char *directory, const CtlControl *control, const WalTarget *target)
{
	WalCursor	cursor = {directory, control->segment_bytes, control->checkpoint_timeline, control->checkpoint};
	TargetPlace earlier = find_before_checkpoint(directory, control, target);
	bool		stops_before = target->time_us != 0 || (target->is_exclusive && target->name[0] == '\0');
	char		body[BODY_BYTES] = {0};
	XLogRecord	record;

	/* A later restore point may have the name of an earlier one. */
	if (earlier != TARGET_NOT_FOUND && target->name[0] == '\0')
		return earlier;
	while (take_any_record(&cursor, &record, body, sizeof(body)))
	{
		if (is_stop(&cursor, &record, body, target))
			return (stops_before ? cursor.position > control->min_recovery_point :
					cursor.position >= control->min_recovery_point) ? TARGET_AHEAD : TARGET_PASSED;
	}
	return earlier;
}

WalEnding
ctl_forked_wal_ending(const char *directory, const CtlControl *control)
{
	WalCursor	cursor = {directory, control->segment_bytes, control->checkpoint_timeline, control->checkpoint};
	char		body[BODY_BYTES] = {0};
	WalEnding	ending = {.timeline = cursor.timeline,.end = cursor.position};
	XLogRecord	record;

	while (take_any_record(&cursor, &record, body, sizeof(body)))
	{
		ending.last_transaction_us = Max(ending.last_transaction_us, time_of_end(&record, body));
		ending.is_shutdown = is_xlog_record(&record, XLOG_CHECKPOINT_SHUTDOWN);
		ending.is_replayed = cursor.position == control->min_recovery_point ||
			(ending.is_shutdown && cursor.begin == control->checkpoint &&
			 control->min_recovery_point < cursor.position);
		ending.timeline = cursor.timeline;
		ending.end = cursor.position;
	}
	return ending;
}
