/*-------------------------------------------------------------------------
 *
 * state_io.h
 *		Reads, writes and syncs of the files in the state directory.
 *
 * These functions use plain system calls, and all report failure through errno.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_IO_H
#define PG_LEADER_STATE_IO_H

#include <unistd.h>

#include "utils/wait_event.h"

/* Closes *fd if it is open, and sets it to -1, without changing errno. */
static inline void
close_fd(int *fd)
{
	int			save_errno = errno;

	if (*fd >= 0)
		(void) close(*fd);
	*fd = -1;
	errno = save_errno;
}

/*
 * Reads up to "size" bytes from the beginning of the file.  Returns the number of bytes read, or -1
 * with errno set.
 */
static inline ssize_t
read_bytes(int fd, uint8 *bytes, size_t size)
{
	size_t		length = 0;

	while (length < size)
	{
		ssize_t		got = pread(fd, bytes + length, size - length, (off_t) length);

		if (got < 0 && errno == EINTR)
			continue;
		if (got < 0)
			return -1;
		if (got == 0)
			break;
		length += (size_t) got;
	}
	return (ssize_t) length;
}

/* Writes all the bytes at that offset.  Returns false and sets errno on failure. */
static inline bool
write_bytes(int fd, const uint8 *bytes, size_t length, off_t offset)
{
	while (length > 0)
	{
		ssize_t		written;

		pgstat_report_wait_start(PG_WAIT_EXTENSION);
		written = pwrite(fd, bytes, length, offset);
		pgstat_report_wait_end();
		if (written < 0 && errno == EINTR)
			continue;
		if (written == 0)
			errno = ENOSPC;		/* only a full disk writes nothing */
		if (written <= 0)
			return false;
		bytes += written;
		length -= (size_t) written;
		offset += written;
	}
	return true;
}

/*
 * Syncs the file by fdatasync() or fsync(), regardless of the server's setting "fsync".  Returns false
 * and sets errno on failure.
 */
static inline bool
sync_fd(int fd, int (*sync_function) (int fd))
{
	int			result;

	do
	{
		pgstat_report_wait_start(PG_WAIT_EXTENSION);
		result = sync_function(fd);
		pgstat_report_wait_end();
	} while (result != 0 && errno == EINTR);
	return result == 0;
}

/*
 * Syncs a directory, and returns false on failure.  As in the server, it is no failure if the file
 * system cannot sync directories.
 */
static inline bool
sync_directory(int fd)
{
	return sync_fd(fd, fsync) || errno == EBADF || errno == EINVAL;
}

#endif							/* PG_LEADER_STATE_IO_H */
