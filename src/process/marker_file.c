/*-------------------------------------------------------------------------
 *
 * marker_file.c
 *		Reads and writes small files in one piece.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/atomic_file.h"
#include "internals/compat.h"
#include "port/file_identity.h"
#include "process/marker_file.h"
#include "storage/fd.h"
#include "utils/memutils.h"

/* ----------
 * Marker files, whose contents show whether they are copies
 * ----------
 */

bool
marker_file_read(const char *path, Marker *marker)
{
	char		text[MARKER_MAX_LENGTH] = "";
	char	   *rest;
	int			fd = OpenTransientFile(path, O_RDONLY | PG_BINARY);
	FileIdentity noted;
	FileIdentity found;

	memset(marker, 0, sizeof(*marker));
	if (fd < 0 && errno == ENOENT)
		return false;
	if (fd < 0 || read(fd, text, sizeof(text) - 1) < 0 || !file_identity_read(fd, &found))
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not read file \"%s\": %m", path)));
	CloseTransientFile(fd);

	marker->number = strtou64(text, &rest, 10);
	noted.inode = strtou64(rest, &rest, 10);
	noted.birth_ns = strtou64(rest, &rest, 10);
	marker->rest_offset = (int) (rest - text);
	rest[strcspn(rest, "\n")] = '\0';
	strlcpy(marker->rest, rest, sizeof(marker->rest));
	marker->is_copy = file_identity_differs(&noted, &found);
	return true;
}

void
marker_file_write(const char *path, uint64 number, const char *rest)
{
	AtomicFile	file;
	FileIdentity identity;
	const char *failed = atomic_file_begin(&file, path, NULL, 0);

	if (failed == NULL && !file_identity_read(file.fd, &identity))
	{
		atomic_file_cancel(&file);
		failed = "stat";
	}
	if (failed == NULL)
	{
		char		text[MARKER_MAX_LENGTH];

		snprintf(text, sizeof(text), UINT64_FORMAT " " UINT64_FORMAT " " UINT64_FORMAT "%s\n",
				 number, identity.inode, identity.birth_ns, rest);
		failed = atomic_file_finish(&file, text, strlen(text));
	}
	if (failed != NULL)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not %s file \"%s\": %m", failed, path)));
}

void
marker_file_update(const char *path, const char *rest)
{
	Marker		marker;
	char		text[MARKER_MAX_LENGTH];
	int			length = snprintf(text, sizeof(text), "%s\n", rest);
	int			fd;

	(void) marker_file_read(path, &marker);
	fd = OpenTransientFile(path, O_WRONLY | PG_BINARY);
	if (fd >= 0)
		errno = ENOSPC;			/* a short write does not set errno */
	if (fd < 0 || pwrite(fd, text, length, marker.rest_offset) != length ||
		pg_fsync(fd) != 0 || CloseTransientFile(fd) != 0)
		ereport(ERROR,
				(errcode_for_file_access(),
				 errmsg("could not write file \"%s\": %m", path)));
}

/* ----------
 * Any other small file
 *
 * These functions close the file before they raise an error, because their callers catch errors
 * outside of a transaction, where no abort would close it.
 * ----------
 */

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
