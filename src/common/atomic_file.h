/*-------------------------------------------------------------------------
 *
 * atomic_file.h
 *		Creates or replaces a small file atomically, so that no reader ever sees a part of it.
 *
 * The bytes go into a temporary file, which is synced and renamed into place; then the directory is
 * synced.  Whenever the process or the power fails, the path leads to the old file or to the new one.
 *
 * Both the server and pg_leaderctl use this, so nothing here reports an error.  A function returns
 * NULL on success.  On failure it sets errno and returns a verb for the step that failed, for a
 * message like "could not %s file \"%s\": %m".  It then leaves no descriptor open, and no temporary
 * file.  The old file is still in place, unless a sync after the rename has failed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ATOMIC_FILE_H
#define PG_LEADER_ATOMIC_FILE_H

#include <limits.h>

/* Flag: sync nothing.  After a power failure, the file may be empty. */
#define ATOMIC_FILE_NO_SYNC			0x01

/*
 * Flag: other processes may write the file at the same time, so the temporary file gets a unique name.  Without
 * this flag, the temporary file is "path.tmp", and replaces any such file that a crash has left.
 */
#define ATOMIC_FILE_CONCURRENT		0x02

/*
 * Flags for files that people maintain.  With any of the three, a symbolic link is followed, and the new file
 * gets the old one's mode, and as much of its owner and group as this process may set.  They differ in whether
 * it is an error that the owner or group cannot be kept; with the first, it never is.
 */
#define ATOMIC_FILE_KEEP_MODE		0x04
#define ATOMIC_FILE_KEEP_READERS	0x08	/* an error if the old owner might
											 * lose access */
#define ATOMIC_FILE_KEEP_OWNER		0x10	/* always an error */

/* Flag: sync even if the server runs with fsync = off. */
#define ATOMIC_FILE_ALWAYS_SYNC		0x20

/*
 * Creates or replaces the file with the given bytes.  A new file gets pg_file_create_mode, or 0600 with
 * ATOMIC_FILE_CONCURRENT.
 */
extern const char *atomic_file_write(const char *path, const void *bytes, size_t size, int flags);

typedef struct AtomicFile
{
	int			fd;				/* the open temporary file */
	int			directory_fd;	/* the directory that relative paths start
								 * from */
	int			flags;
	char		path[PATH_MAX];
	char		temporary[PATH_MAX];
} AtomicFile;

/*
 * These do the work of atomic_file_write() in two steps, for a caller that names the temporary file, or whose
 * bytes depend on that file.  "temporary" may be NULL.  If atomic_file_begin() succeeds, the caller has to call
 * atomic_file_finish(), atomic_file_install() or atomic_file_cancel().
 */
extern const char *atomic_file_begin(AtomicFile *file, const char *path, const char *temporary, int flags);
extern const char *atomic_file_finish(AtomicFile *file, const void *bytes, size_t size);

/*
 * Like atomic_file_begin(), but the paths are relative to an open directory.  This is for a caller that has
 * locked the directory, which may have been moved since.  Only the flags about syncing apply.
 */
extern const char *atomic_file_begin_at(AtomicFile *file, int directory_fd, const char *path,
										const char *temporary, int flags);

/*
 * Like atomic_file_finish(), but stops after the rename.  The caller has to sync the directory, and close
 * file->fd.
 */
extern const char *atomic_file_install(AtomicFile *file, const void *bytes, size_t size);

/* Closes and removes the temporary file, and leaves errno unchanged. */
extern void atomic_file_cancel(AtomicFile *file);

#endif							/* PG_LEADER_ATOMIC_FILE_H */
