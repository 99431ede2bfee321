/*-------------------------------------------------------------------------
 *
 * file_modes.h
 *		Who may read the files of a server.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FILE_MODES_H
#define PG_LEADER_FILE_MODES_H

/*
 * pg_basebackup takes group access from its source.  If the directory does not have
 * pg_dir_create_mode, this sets that, or pg_file_create_mode, on all that is in it, and in
 * the directories that it links to.  False, with errno: it could not.
 */
extern bool file_modes_adjust(const char *directory);

/* The mode of a file at that absolute path, without the rights that a directory above it denies. */
extern mode_t file_modes_effective(const char *path, mode_t mode);

#endif							/* PG_LEADER_FILE_MODES_H */
