/*-------------------------------------------------------------------------
 *
 * spare_segment.c
 *		Keeps an empty WAL segment ready on a standby, for the next timeline.
 *
 * The failover worker writes the spare; that worker or the walreceiver installs it.  Its blocks
 * are written, not just reserved: a sparse segment would make each commit's sync slower,
 * and a full disk a PANIC.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "common/file_utils.h"
#include "common/server_files.h"
#include "failover/wal/spare_segment.h"
#include "internals/wal_locks.h"
#include "port/clock.h"
#include "storage/fd.h"

/*
 * The spare segment is written in pieces of this size, so that the failover worker never keeps an election
 * waiting for long.  It is the smallest possible size of a segment.
 */
#define PIECE_SIZE			(1024 * 1024)

/* The spare segment.  Its name has the prefix of temporary files, which pg_rewind does not copy. */
#define SPARE_FILE		XLOGDIR "/" SCRATCH_PREFIX "_spare"

/* The name of the spare segment until all of it is on disk. */
#define PARTIAL_FILE	SPARE_FILE ".new"

/* No spare is written unless the disk has room for this many segments. */
#define LEAST_FREE_SEGMENTS	8

#define RETRY_NS		(60 * CLOCK_NS_PER_S)

static bool
has_spare(void)
{
	struct stat found;

	return stat(SPARE_FILE, &found) == 0 && found.st_size == wal_segment_size;
}

static bool
has_room(void)
{
	struct statvfs disk;

	return statvfs(XLOGDIR, &disk) == 0 &&
		(uint64) disk.f_bavail * disk.f_frsize >= (uint64) LEAST_FREE_SEGMENTS * wal_segment_size;
}

/*
 * Writes and syncs one piece of zeros at the given offset of the spare WAL segment that is being
 * prepared.  The first piece truncates any file that an earlier worker has left.  Logs a failure, and
 * returns false.
 */
static bool
write_piece(int offset)
{
	char	   *zeros = palloc0(PIECE_SIZE);
	int			fd = OpenTransientFile(PARTIAL_FILE,
									   O_WRONLY | PG_BINARY | (offset == 0 ? O_CREAT | O_TRUNC : 0));
	bool		is_written;

	if (fd >= 0)
		errno = ENOSPC;			/* a short write does not set errno */
	is_written = fd >= 0 && pwrite(fd, zeros, PIECE_SIZE, offset) == PIECE_SIZE && pg_fsync(fd) == 0;
	if (!is_written)
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", PARTIAL_FILE)));
	if (fd >= 0)
		(void) CloseTransientFile(fd);
	pfree(zeros);
	return is_written;
}

bool
spare_segment_prepare(uint64 now_ns)
{
	static int	written = 0;
	static uint64 due_ns = 0;

	/*
	 * Without wal_init_zero, PostgreSQL does not fill new segments, so a
	 * segment that is prepared in advance would save no time.
	 */
	if (!wal_init_zero || now_ns < due_ns || has_spare())
		return false;
	if (has_room() && write_piece(written))
	{
		written += PIECE_SIZE;
		if (written < wal_segment_size)
			return true;
		written = 0;
		if (durable_rename(PARTIAL_FILE, SPARE_FILE, LOG) == 0)
			return false;
	}
	(void) unlink(PARTIAL_FILE);
	written = 0;
	due_ns = now_ns + RETRY_NS;
	return false;
}

void
spare_segment_install(TimeLineID timeline, XLogSegNo segment)
{
	char		path[MAXPGPATH];

	if (!has_spare())
		return;
	XLogFilePath(path, timeline, segment, wal_segment_size);

	/* A restartpoint must not recycle a file to this name meanwhile. */
	wal_locks_block_new_segments();
	if (access(path, F_OK) != 0 && errno == ENOENT)
	{
		/*
		 * If the rename could not be made durable, remove the file again: WAL
		 * must not be written to a file whose name may not be on disk.
		 */
		if (durable_rename(SPARE_FILE, path, LOG) != 0)
			(void) unlink(path);
	}
	wal_locks_unblock_new_segments();
}
