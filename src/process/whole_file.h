/*-------------------------------------------------------------------------
 *
 * whole_file.h
 *		Reads and writes small files in one piece.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WHOLE_FILE_H
#define PG_LEADER_WHOLE_FILE_H

/*
 * Returns the contents of a file in palloc'd memory, and sets *size to their length.  Returns NULL if
 * the file does not exist, and raises an error if it cannot be read.
 */
extern char *whole_file_read(const char *path, size_t *size);

/*
 * Creates or replaces a file durably and atomically, by writing "path.tmp" and renaming it.  Raises an
 * error on failure.
 */
extern void whole_file_write(const char *path, const char *bytes, size_t size);

#endif							/* PG_LEADER_WHOLE_FILE_H */
