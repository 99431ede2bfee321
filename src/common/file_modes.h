/*-------------------------------------------------------------------------
 *
 * file_modes.h
 *		Who may read the files of a server.
 *
 * For the server and for pg_leaderctl.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FILE_MODES_H
#define PG_LEADER_FILE_MODES_H

/*
 * Makes the permissions of a copied directory match this server's, since pg_basebackup takes group access from
 * its source.  Unless the directory has pg_dir_create_mode already, this sets that mode, or
 * pg_file_create_mode, on all that is in it, following symbolic links.  Returns false, with errno set, on
 * failure.
 */
extern bool file_modes_adjust(const char *directory);

/*
 * Returns "mode", the mode of a file at the absolute "path", without the rights of those who cannot reach the
 * file because a directory above it keeps them out.
 */
extern mode_t file_modes_effective(const char *path, mode_t mode);

#endif							/* PG_LEADER_FILE_MODES_H */
