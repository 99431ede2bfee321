/*-------------------------------------------------------------------------
 *
 * forked_wal.c
 *		Finds the WAL that a standby of this host has beyond a fork.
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
#include "bin/setup/forked_wal.h"
#include "catalog/pg_control.h"

typedef struct WalCursor
{
	const char *directory;
	int64		segment_bytes;
	uint32		timeline;
	uint64		position;
	union
	{
		XLogPageHeaderData header;
		char		bytes[XLOG_BLCKSZ];
	}			page;
	uint64		loaded;			/* the address of that page; 0: none */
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
		ctl_fail(psprintf("could not read file \"%s\": %m", path), "It may have commits that the cluster lacks.", NULL);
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

ForkedWal
ctl_forked_wal_read(const char *directory, int64 segment_bytes, uint32 timeline, uint64 fork)
{
	WalCursor	cursor = {directory, segment_bytes, timeline, fork};
	ForkedWal	wal = {0};
	uint64		previous = fork - Min(fork, segment_bytes);

	for (;;)
	{
		uint64		begin = cursor.position;
		XLogRecord	record;

		if (!take_bytes(&cursor, (char *) &record, SizeOfXLogRecord) ||
			record.xl_tot_len < SizeOfXLogRecord || record.xl_prev < previous || record.xl_prev >= begin ||
			!take_bytes(&cursor, NULL, MAXALIGN64(record.xl_tot_len) - SizeOfXLogRecord))
			break;
		wal.exists = true;
		wal.commits += is_commit(&record);
		previous = begin;
		if (record.xl_rmid == RM_XLOG_ID && (record.xl_info & ~XLR_INFO_MASK) == XLOG_SWITCH)
			cursor.position = TYPEALIGN64(segment_bytes, cursor.position);
	}

	/* The first record's header may be damaged, or its file lost. */
	if (!wal.exists)
		wal.exists = goes_on_at_next(&cursor, fork, XLOG_BLCKSZ) || goes_on_at_next(&cursor, fork, segment_bytes);
	return wal;
}
