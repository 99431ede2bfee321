/*-------------------------------------------------------------------------
 *
 * state_io.h
 *		Reads, writes and syncs of the files in the state directory.
 *
 * Plain system calls; all report failure through errno.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATE_IO_H
#define PG_LEADER_STATE_IO_H

#include <unistd.h>

#include "utils/wait_event.h"

/* Keeps errno. */
static inline void
close_fd(int *fd)
{
	int			save_errno = errno;

	if (*fd >= 0)
		(void) close(*fd);
	*fd = -1;
	errno = save_errno;
}

/* Read up to "size" bytes from the beginning; returns how many there are, or -1. */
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

/* Write all of it, or return false with errno. */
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
			errno = ENOSPC;		/* nothing else stops a write short */
		if (written <= 0)
			return false;
		bytes += written;
		length -= (size_t) written;
		offset += written;
	}
	return true;
}

/* fdatasync() or fsync(), whatever the server's settings say. */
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

/* As in the server, a file system that cannot sync directories will do. */
static inline bool
sync_directory(int fd)
{
	return sync_fd(fd, fsync) || errno == EBADF || errno == EINVAL;
}

#endif							/* PG_LEADER_STATE_IO_H */
