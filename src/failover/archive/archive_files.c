/*-------------------------------------------------------------------------
 *
 * archive_files.c
 *		What the files of pg_wal are to the archive.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "failover/archive/archive_files.h"
#include "storage/fd.h"

#define COMMENT_BEGIN		"# pg_leader: "

/* Returns the size of the file, or -1 if it does not have "length" bytes. */
static off_t
read_beginning(const char *path, void *bytes, int length)
{
	int			fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	off_t		size;

	if (fd < 0)
		return -1;
	size = read(fd, bytes, length) == length ? lseek(fd, 0, SEEK_END) : -1;
	CloseTransientFile(fd);
	return size;
}

TimeLineID
archive_files_timeline(List *history, XLogSegNo segment)
{
	return tliOfPointInHistory((segment + 1) * wal_segment_size - 1, history);
}

bool
archive_files_is_segment_of(const char *path, XLogSegNo segment, uint64 system_identifier)
{
	XLogLongPageHeaderData header;

	return read_beginning(path, &header, sizeof(header)) == wal_segment_size &&
		header.std.xlp_pageaddr == segment * wal_segment_size &&
		header.xlp_sysid == system_identifier;
}

bool
archive_files_is_segment(const char *path, XLogSegNo segment)
{
	return archive_files_is_segment_of(path, segment, GetSystemIdentifier());
}

bool
archive_files_is_comment(const char *name)
{
	char		path[MAXPGPATH];
	char		text[sizeof(COMMENT_BEGIN)] = "";

	snprintf(path, sizeof(path), XLOGDIR "/%s", name);
	return IsTLHistoryFileName(name) && read_beginning(path, text, sizeof(text) - 1) >= 0 &&
		strcmp(text, COMMENT_BEGIN) == 0;
}
