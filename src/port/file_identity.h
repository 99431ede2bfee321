/*-------------------------------------------------------------------------
 *
 * file_identity.h
 *		Tells a file from its copies by its inode number and birth time.
 *
 * Restoring a backup, or moving data to another host, makes a copy.  On a file system without birth
 * times, a copy that gets the inode number of the file that it replaces is taken for that file.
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
	uint64_t	birth_ns;		/* 0 if the file system has no birth times */
} FileIdentity;

/* Reads the identity of an open file.  Returns false and sets errno on failure. */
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

/*
 * Returns true if the two identities belong to different files.  Birth times are compared only if both
 * are known.
 */
static inline bool
file_identity_differs(const FileIdentity *noted, const FileIdentity *found)
{
	return noted->inode != found->inode ||
		(noted->birth_ns != found->birth_ns && noted->birth_ns != 0 &&
		 found->birth_ns != 0);
}

#endif							/* PG_LEADER_FILE_IDENTITY_H */
