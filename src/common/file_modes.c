/*-------------------------------------------------------------------------
 *
 * file_modes.c
 *		Who may read the files of a server.
 *
 *-------------------------------------------------------------------------
 */
#ifndef FRONTEND
#include "postgres.h"
#else
#include "postgres_fe.h"
#endif

#include <ftw.h>
#include <limits.h>
#include <sys/stat.h>

#include "common/file_modes.h"
#include "common/file_perm.h"

#define OPEN_DIRECTORIES	8

/*
 * A callback of nftw() that gives a file or directory the server's mode.  A directory keeps S_ISGID, by which
 * it passes its group on.  An unreadable directory is skipped, since a volume may have a lost+found that
 * belongs to root.
 */
static int
adjust(const char *path, const struct stat *found, int kind, struct FTW *place)
{
	if (kind == FTW_D)
		return chmod(path, pg_dir_create_mode | (found->st_mode & S_ISGID));
	return kind == FTW_F ? chmod(path, pg_file_create_mode) : 0;
}

bool
file_modes_adjust(const char *directory)
{
	struct stat found;

	if (stat(directory, &found) != 0)
		return false;
	return (found.st_mode & ACCESSPERMS) == (mode_t) pg_dir_create_mode ||
		nftw(directory, adjust, OPEN_DIRECTORIES, 0) == 0;
}

mode_t
file_modes_effective(const char *path, mode_t mode)
{
	char		directory[PATH_MAX];
	struct stat found;

	if (realpath(path, directory) == NULL)
		strlcpy(directory, path, sizeof(directory));
	while (strlen(directory) > 1)
	{
		get_parent_directory(directory);
		if (stat(directory, &found) != 0)
			continue;
		if ((found.st_mode & (S_IXGRP | S_IXOTH)) == 0)
			mode &= S_IRWXU;
		else if ((found.st_mode & S_IXOTH) == 0)
			mode &= ~S_IRWXO;
	}
	return mode & DEFFILEMODE;
}
