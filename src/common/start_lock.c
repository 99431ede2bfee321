/*-------------------------------------------------------------------------
 *
 * start_lock.c
 *		The lock by which pg_leaderctl keeps a node from starting while it works on the data directory.
 *
 *-------------------------------------------------------------------------
 */
#include "c.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/start_lock.h"

/*
 * Opens the file, and applies a command of fcntl() to all of it.  Returns the file, or -1.  The lock belongs to the
 * open file, because one of the process would end whenever the process reads PG_VERSION and closes it.
 */
static int
open_and_apply(const char *data_directory, int command, struct flock *lock)
{
	char		path[MAXPGPATH];
	int			fd;
	int			error;

	snprintf(path, sizeof(path), "%s/PG_VERSION", data_directory);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fcntl(fd, command, lock) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

int
start_lock_take(const char *data_directory)
{
	struct flock lock = {.l_type = F_RDLCK,.l_whence = SEEK_SET};

	return open_and_apply(data_directory, F_OFD_SETLK, &lock);
}

bool
start_lock_is_taken(const char *data_directory)
{
	struct flock lock = {.l_type = F_WRLCK,.l_whence = SEEK_SET};
	int			fd = open_and_apply(data_directory, F_OFD_GETLK, &lock);

	if (fd < 0)
		return false;
	close(fd);
	return lock.l_type != F_UNLCK;
}
