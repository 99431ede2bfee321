/*-------------------------------------------------------------------------
 *
 * fork_segments.c
 *		The WAL files of timelines that begin and end in one segment.
 *
 * A walsender reads the end of a timeline from the next timeline's file, even if that
 * timeline ends in the same segment.  A primary may lack this file: a server that
 * archives renames it to ".partial" when it is promoted, and a base backup has only the
 * last timeline's.  A standby or pg_receivewal that has missed two changes of primary
 * would be told that the segment was removed, although a later file has the same WAL.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <unistd.h>

#include "access/timeline.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "access/xlogarchive.h"
#include "common/file_utils.h"
#include "failover/archive/archive_files.h"
#include "failover/wal/fork_segments.h"
#include "storage/fd.h"

/* pg_rewind does not copy names with this prefix. */
#define NEW_FILE		XLOGDIR "/" PG_TEMP_FILE_PREFIX ".pg_leader_fork"

/* No segment is smaller than this. */
#define PIECE_SIZE		(1024 * 1024)

/* A whole segment: "length" bytes of the source, and zeros.  False: errno says why. */
static bool
copy_beginning(int source, int target, int length)
{
	char	   *piece = palloc(PIECE_SIZE);
	bool		is_copied = true;

	for (int offset = 0; is_copied && offset < wal_segment_size; offset += PIECE_SIZE)
	{
		int			valid = Max(0, Min(length - offset, PIECE_SIZE));

		memset(piece, 0, PIECE_SIZE);
		errno = EIO;			/* for a short read */
		if (pread(source, piece, valid, offset) != valid)
			return false;
		errno = ENOSPC;			/* for a short write */
		is_copied = pwrite(target, piece, PIECE_SIZE, offset) == PIECE_SIZE;
	}
	return is_copied;
}

/* A link would not do: files are recycled. */
static void
write_segment(const char *name, const char *source_path, int length)
{
	int			source = OpenTransientFile(source_path, O_RDONLY | PG_BINARY);
	int			target = source < 0 ? -1 :
	OpenTransientFile(NEW_FILE, O_WRONLY | O_CREAT | O_TRUNC | PG_BINARY);
	bool		is_copied = target >= 0 && copy_beginning(source, target, length);

	if (!is_copied)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not copy file \"%s\" to \"%s\": %m", source_path, NEW_FILE)));
	if (source >= 0)
		(void) CloseTransientFile(source);
	if (target >= 0)
		(void) CloseTransientFile(target);

	/* The status comes first, or a checkpoint would have the file archived. */
	if (is_copied)
		XLogArchiveForceDone(name);
	if (!is_copied || durable_rename(NEW_FILE, psprintf(XLOGDIR "/%s", name), LOG) != 0)
		(void) unlink(NEW_FILE);
}

void
fork_segments_complete(TimeLineID timeline)
{
	List	   *history = readTimeLineHistory(timeline);
	ListCell   *cell;

	foreach(cell, history)
	{
		const TimeLineHistoryEntry *entry = lfirst(cell);
		XLogSegNo	segment = entry->begin / wal_segment_size;
		char		name[MAXFNAMELEN];
		char		source[MAXPGPATH];

		if (entry->tli == timeline || entry->end / wal_segment_size != segment)
			continue;
		XLogFileName(name, entry->tli, segment, wal_segment_size);
		XLogFilePath(source, archive_files_timeline(history, segment), segment, wal_segment_size);
		if (access(psprintf(XLOGDIR "/%s", name), F_OK) != 0 && archive_files_is_segment(source, segment))
			write_segment(name, source, (int) (entry->end % wal_segment_size));
	}
}
