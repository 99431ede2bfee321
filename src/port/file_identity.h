/*-------------------------------------------------------------------------
 *
 * file_identity.h
 *		What tells a file from its copies: inode number and birth time.
 *
 * Whoever restores a backup, or moves data to another host, makes a copy.  Where
 * the file system knows no birth time, a copy that got the number of the file that
 * it replaces is taken for it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FILE_IDENTITY_H
#define PG_LEADER_FILE_IDENTITY_H

#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

typedef struct FileIdentity
{
	uint64_t	inode;
	uint64_t	birth_ns;		/* 0: not known */
} FileIdentity;

/* Of an open file; false and errno if that failed. */
static inline bool
file_identity_read(int fd, FileIdentity *identity)
{
	struct statx found;

	if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &found) != 0)
		return false;
	identity->inode = found.stx_ino;
	identity->birth_ns = 0;
	if (found.stx_mask & STATX_BTIME)
		identity->birth_ns = (uint64_t) found.stx_btime.tv_sec * UINT64_C(1000000000) +
			found.stx_btime.tv_nsec;
	return true;
}

/* Is it another file than the one that was noted? */
static inline bool
file_identity_differs(const FileIdentity *noted, const FileIdentity *found)
{
	return noted->inode != found->inode ||
		(noted->birth_ns != found->birth_ns && noted->birth_ns != 0 &&
		 found->birth_ns != 0);
}

#endif							/* PG_LEADER_FILE_IDENTITY_H */
