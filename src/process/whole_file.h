/*-------------------------------------------------------------------------
 *
 * whole_file.h
 *		Reads and writes a small file in one piece.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_WHOLE_FILE_H
#define PG_LEADER_WHOLE_FILE_H

/* NULL: there is no such file.  ereport(ERROR)s if it cannot be read. */
extern char *whole_file_read(const char *path, size_t *size);

/* Durably and atomically, by way of "path.tmp".  Or ereport(ERROR)s. */
extern void whole_file_write(const char *path, const char *bytes, size_t size);

#endif							/* PG_LEADER_WHOLE_FILE_H */
