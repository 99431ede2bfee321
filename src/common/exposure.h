/*-------------------------------------------------------------------------
 *
 * exposure.h
 *		Tells whether a server gives a file away to the roles that may copy its data.
 *
 * A base backup has the files of the data directory and of the tablespaces.  pg_read_binary_file(), which the
 * nodes' role needs for pg_rewind, also reads log_directory, and follows all symbolic links.  The secret signs
 * changes of the shared configuration, so neither of them may reach it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_EXPOSURE_H
#define PG_LEADER_EXPOSURE_H

/*
 * Returns NULL if the file or directory is out of reach, and otherwise a phrase such as "is within the data
 * directory".  "path" need not exist.  It and "data_directory" must be absolute.
 */
extern const char *exposure_of(const char *path, const char *data_directory, const char *log_directory);

#endif							/* PG_LEADER_EXPOSURE_H */
