/*-------------------------------------------------------------------------
 *
 * atomic_file.h
 *		Creates or replaces a small file, so that it is never there in part.
 *
 * The bytes go into a temporary file, which is synced and renamed into place; then
 * the directory is synced.  Whenever the process or the power fails, the path leads
 * to the old file or to the new one.
 *
 * For the server and for pg_leaderctl, so nothing here reports an error.  A function
 * returns NULL, or sets errno and returns what it could not do, for a message like
 * "could not %s file \"%s\": %m".  It then leaves nothing open, and no temporary
 * file.  The old file is still in place, unless a sync after the rename has failed.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_ATOMIC_FILE_H
#define PG_LEADER_ATOMIC_FILE_H

#include <limits.h>

/* Sync nothing: after a power failure, the file may be empty. */
#define ATOMIC_FILE_NO_SYNC			0x01

/*
 * Others may write the file at the same time, so the temporary file gets a name of its
 * own.  Otherwise it is "path.tmp", and replaces the one that a crash has left.
 */
#define ATOMIC_FILE_CONCURRENT		0x02

/*
 * For files that people maintain.  With any of these, a symbolic link is followed, and an
 * existing file passes on its mode, and as much of its owner and group as this process
 * may give.  They differ in what else is an error.
 */
#define ATOMIC_FILE_KEEP_MODE		0x04
#define ATOMIC_FILE_KEEP_READERS	0x08	/* the owner might lose access */
#define ATOMIC_FILE_KEEP_OWNER		0x10	/* owner or group would change */

/* Sync even if the server runs with fsync = off. */
#define ATOMIC_FILE_ALWAYS_SYNC		0x20

/* A file that is new gets pg_file_create_mode, or 0600 if it is ATOMIC_FILE_CONCURRENT. */
extern const char *atomic_file_write(const char *path, const void *bytes, size_t size, int flags);

typedef struct AtomicFile
{
	int			fd;				/* of the temporary file */
	int			directory_fd;	/* where relative paths begin */
	int			flags;
	char		path[PATH_MAX];
	char		temporary[PATH_MAX];
} AtomicFile;

/*
 * The same in two steps, for a caller that names the temporary file (or passes NULL), or
 * whose bytes depend on it.  If the first succeeds, one of the others has to follow.
 */
extern const char *atomic_file_begin(AtomicFile *file, const char *path, const char *temporary, int flags);
extern const char *atomic_file_finish(AtomicFile *file, const void *bytes, size_t size);

/* Begin in a directory that the caller has locked, wherever that is by now.  Only the flags for syncs apply. */
extern const char *atomic_file_begin_at(AtomicFile *file, int directory_fd, const char *path, const char *temporary, int flags);

/* Finish only as far as the rename.  The caller takes over file->fd, and syncs the directory. */
extern const char *atomic_file_install(AtomicFile *file, const void *bytes, size_t size);

/* Leaves errno as it is. */
extern void atomic_file_cancel(AtomicFile *file);

#endif							/* PG_LEADER_ATOMIC_FILE_H */
