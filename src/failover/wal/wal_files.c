/*-------------------------------------------------------------------------
 *
 * wal_files.c
 *		The segments in pg_wal: their names, their checks, and the room for them.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "common/file_utils.h"
#include "failover/wal/wal_files.h"
#include "storage/fd.h"

#define COMMENT_BEGIN		"# pg_leader: "

/* The name of a file in pg_wal begins with this many hexadecimal digits of its timeline. */
#define TIMELINE_DIGITS		8

/* A segment is copied in pieces of this size, which is the smallest possible size of a segment. */
#define PIECE_SIZE			(1024 * 1024)

/*
 * Reads the first "length" bytes of a file.  Returns the size of the file, 0 if it does not exist or is shorter
 * than that, or -1 if it cannot be read.
 */
static off_t
read_beginning(const char *path, void *bytes, int length)
{
	int			fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	ssize_t		count;
	off_t		size;

	if (fd < 0)
		return errno == ENOENT ? 0 : -1;
	count = read(fd, bytes, length);
	size = count == length ? lseek(fd, 0, SEEK_END) : Min(count, 0);
	CloseTransientFile(fd);
	return size;
}

TimeLineID
wal_files_timeline(List *history, XLogSegNo segment)
{
	return tliOfPointInHistory((segment + 1) * wal_segment_size - 1, history);
}

char *
wal_files_name(List *history, XLogSegNo segment)
{
	char	   *name = palloc(MAXFNAMELEN);

	XLogFileName(name, wal_files_timeline(history, segment), segment, wal_segment_size);
	return name;
}

/* Returns whether a file has the size and the header of that segment, or "if_unreadable" if it cannot be read. */
static bool
check_segment(const char *path, XLogSegNo segment, uint64 system_identifier, bool if_unreadable)
{
	XLogLongPageHeaderData header;
	off_t		size = read_beginning(path, &header, sizeof(header));

	if (size < 0)
		return if_unreadable;
	return size == wal_segment_size &&
		header.std.xlp_pageaddr == segment * wal_segment_size &&
		header.xlp_sysid == system_identifier;
}

bool
wal_files_may_be_segment(const char *path, XLogSegNo segment, uint64 system_identifier)
{
	return check_segment(path, segment, system_identifier, true);
}

bool
wal_files_is_segment_of(const char *path, XLogSegNo segment, uint64 system_identifier)
{
	return check_segment(path, segment, system_identifier, false);
}

bool
wal_files_is_segment(const char *path, XLogSegNo segment)
{
	return wal_files_is_segment_of(path, segment, GetSystemIdentifier());
}

/* Returns whether pg_wal has the complete file of a segment of that history. */
static bool
has_segment(List *history, XLogSegNo segment)
{
	char		path[MAXPGPATH];

	XLogFilePath(path, wal_files_timeline(history, segment), segment, wal_segment_size);
	return wal_files_is_segment(path, segment);
}

bool
wal_files_find_missing(List *history, SegmentRange *range)
{
	while (range->begin < range->end && has_segment(history, range->begin))
		range->begin++;
	while (range->begin < range->end && has_segment(history, range->end - 1))
		range->end--;
	return range->begin < range->end;
}

bool
wal_files_is_comment(const char *name)
{
	char		path[MAXPGPATH];
	char		text[sizeof(COMMENT_BEGIN)] = "";

	snprintf(path, sizeof(path), XLOGDIR "/%s", name);
	return IsTLHistoryFileName(name) && read_beginning(path, text, sizeof(text) - 1) > 0 &&
		strcmp(text, COMMENT_BEGIN) == 0;
}

bool
wal_files_match(const char *path, const char *other_path, off_t length)
{
	int			fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	int			other_fd = OpenTransientFile(other_path, O_RDONLY | PG_BINARY);
	bool		matches = fd >= 0 && other_fd >= 0;
	off_t		offset = 0;

	while (matches && offset != length)
	{
		char		bytes[XLOG_BLCKSZ];
		char		other_bytes[XLOG_BLCKSZ];
		size_t		wanted = length < 0 ? XLOG_BLCKSZ : Min(XLOG_BLCKSZ, length - offset);
		ssize_t		count = read(fd, bytes, wanted);

		matches = count >= 0 && read(other_fd, other_bytes, wanted) == count &&
			memcmp(bytes, other_bytes, count) == 0 && (count > 0 || length < 0);
		if (count == 0)
			break;
		offset += count;
	}
	if (fd >= 0)
		CloseTransientFile(fd);
	if (other_fd >= 0)
		CloseTransientFile(other_fd);
	return matches;
}

/*
 * Returns how many bytes of extra WAL may be kept on the disk of "path": half of what is left of its
 * free space and the "reusable" bytes after max_wal_size has been subtracted.  Only a checkpoint frees
 * WAL, and up to max_wal_size more is written until the next one.  The other half is left for the
 * tables, which grow along with the WAL.
 */
uint64
wal_files_room(const char *path, uint64 reusable)
{
	struct statvfs disk;
	uint64		room = reusable + (statvfs(path, &disk) == 0 ? (uint64) disk.f_bavail * disk.f_frsize : 0);

	return (room - Min(room, (uint64) max_wal_size_mb * 1024 * 1024)) / 2;
}

/*
 * Fills "target" with the first "length" bytes of "source", followed by zeros up to the size of a segment.
 * Returns false, with errno set, if it cannot.
 */
static bool
copy_beginning(int source, int target, int length)
{
	char	   *piece = palloc(PIECE_SIZE);
	bool		is_copied = true;

	for (int offset = 0; is_copied && offset < wal_segment_size; offset += PIECE_SIZE)
	{
		int			valid = Max(0, Min(length - offset, PIECE_SIZE));

		memset(piece, 0, PIECE_SIZE);
		errno = EIO;			/* a short read does not set errno */
		if (pread(source, piece, valid, offset) != valid)
			is_copied = false;
		else
		{
			errno = ENOSPC;		/* a short write does not set errno */
			is_copied = pwrite(target, piece, PIECE_SIZE, offset) == PIECE_SIZE;
		}
	}
	if (is_copied)
		pfree(piece);
	return is_copied;
}

bool
wal_files_copy(const char *source_path, const char *path, int length)
{
	int			source = OpenTransientFile(source_path, O_RDONLY | PG_BINARY);
	int			target = source < 0 ? -1 : OpenTransientFile(path, O_WRONLY | O_CREAT | O_TRUNC | PG_BINARY);
	bool		is_copied = target >= 0 && copy_beginning(source, target, length);

	if (!is_copied)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not copy file \"%s\" to \"%s\": %m", source_path, path)));
	if (source >= 0)
		(void) CloseTransientFile(source);
	if (target >= 0)
		(void) CloseTransientFile(target);
	return is_copied;
}

bool
wal_files_install(const char *path, TimeLineID timeline, XLogSegNo segment, int elevel)
{
	char		name[MAXFNAMELEN];

	/*
	 * Mark the segment as archived before it gets its name, or a checkpoint
	 * could have it archived again.
	 */
	XLogFileName(name, timeline, segment, wal_segment_size);
	XLogArchiveForceDone(name);
	return durable_rename(path, psprintf(XLOGDIR "/%s", name), elevel) == 0;
}

TimeLineID
wal_files_timeline_of(const char *name)
{
	char		digits[TIMELINE_DIGITS + 1];

	strlcpy(digits, name, sizeof(digits));
	return (TimeLineID) strtoul(digits, NULL, 16);
}

void
wal_files_start_writeback(void)
{
	DIR		   *directory = AllocateDir(XLOGDIR);
	struct dirent *entry;

	while ((entry = ReadDirExtended(directory, XLOGDIR, DEBUG1)) != NULL)
	{
		char		path[MAXPGPATH];
		int			fd;

		snprintf(path, sizeof(path), XLOGDIR "/%s", entry->d_name);
		if (!IsXLogFileName(entry->d_name) || (fd = OpenTransientFile(path, O_RDONLY | PG_BINARY)) < 0)
			continue;

		/*
		 * Only start the writes.  As this call does not wait for them, it
		 * leaves any write error for a later fsync() to report.
		 */
		(void) sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
		(void) CloseTransientFile(fd);
	}
	FreeDir(directory);
}
