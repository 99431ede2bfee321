/*-------------------------------------------------------------------------
 *
 * marker_file.c
 *		Reads and writes marker files, whose contents show whether they are copies.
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
