/*-------------------------------------------------------------------------
 *
 * whole_file.c
 *		Reads and writes small files in one piece.
 *
 * These functions close the file before they raise an error, because their callers catch errors outside of a
 * transaction, where no abort would close it.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/atomic_file.h"
#include "process/whole_file.h"
#include "storage/fd.h"
#include "utils/memutils.h"

char *
whole_file_read(const char *path, size_t *size)
{
	int			fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	char	   *bytes = NULL;
	struct stat status;
	int			problem = 0;

	if (fd < 0 && errno == ENOENT)
		return NULL;
	if (fd < 0 || fstat(fd, &status) != 0)
		problem = errno;
	else
	{
		*size = status.st_size;
		if (AllocSizeIsValid(*size))
			bytes = palloc_extended(*size, MCXT_ALLOC_NO_OOM);
		errno = bytes == NULL ? ENOMEM : EIO;	/* a short read does not set
												 * errno */
		if (bytes == NULL || read(fd, bytes, *size) != (ssize_t) *size)
			problem = errno;
	}
	if (fd >= 0)
		(void) CloseTransientFile(fd);
	errno = problem;
	if (problem != 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	return bytes;
}

void
whole_file_write(const char *path, const char *bytes, size_t size)
{
	const char *failed = atomic_file_write(path, bytes, size, 0);

	if (failed != NULL)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not %s file \"%s\": %m", failed, path)));
}
