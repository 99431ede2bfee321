/*-------------------------------------------------------------------------
 *
 * spare_segment.c
 *		An empty WAL segment that a standby keeps ready for the next timeline.
 *
 * The failover worker writes it; the worker or the walreceiver installs it.  Its blocks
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
#include "failover/wal/spare_segment.h"
#include "internals/wal_locks.h"
#include "port/clock.h"
#include "storage/fd.h"

/*
 * No segment is smaller than this.  The spare one is written in such pieces, as the worker must not
 * keep an election waiting.
 */
#define PIECE_SIZE			(1024 * 1024)

/* pg_rewind does not copy names with this prefix. */
#define SPARE_FILE		XLOGDIR "/" PG_TEMP_FILE_PREFIX ".pg_leader_spare"

/* Its name until all of it is on disk. */
#define PARTIAL_FILE	SPARE_FILE ".new"

/* The spare is not worth the last room on a disk. */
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

/* The first piece replaces what an earlier worker has left. */
static bool
write_piece(int offset)
{
	char	   *zeros = palloc0(PIECE_SIZE);
	int			fd = OpenTransientFile(PARTIAL_FILE,
									   O_WRONLY | PG_BINARY | (offset == 0 ? O_CREAT | O_TRUNC : 0));
	bool		is_written;

	if (fd >= 0)
		errno = ENOSPC;			/* for a short write */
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

	/* Without wal_init_zero, PostgreSQL creates a segment in no time. */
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
		/* WAL must not be written to a file whose name may not be on disk. */
		if (durable_rename(SPARE_FILE, path, LOG) != 0)
			(void) unlink(path);
	}
	wal_locks_unblock_new_segments();
}
