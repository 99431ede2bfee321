/*-------------------------------------------------------------------------
 *
 * marker_file.h
 *		Small files that are read and written in one piece.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MARKER_FILE_H
#define PG_LEADER_MARKER_FILE_H

/* ----------
 * A small text file that knows whether it is the one that was written: in a copied data
 * directory, what it says is another server's
 *
 * It has a number, the file's own identity, and the rest of the line.  No locks:
 * one process at a time writes a file.
 * ----------
 */

#define MARKER_MAX_LENGTH		2048

typedef struct Marker
{
	uint64		number;
	bool		is_copy;
	int			rest_offset;
	char		rest[MARKER_MAX_LENGTH];
} Marker;

/* False: there is no such file.  ereport(ERROR)s if it cannot be read. */
extern bool marker_file_read(const char *path, Marker *marker);

/* Durably, and whole: a new file takes the old one's place.  Or ereport(ERROR)s. */
extern void marker_file_write(const char *path, uint64 number, const char *rest);

/*
 * Durably replace the rest of the line by a text that is no shorter.  The line must
 * stay within 512 bytes, which a disk writes in one piece.  Or ereport(ERROR)s.
 */
extern void marker_file_update(const char *path, const char *rest);

/* ----------
 * Reads and writes a small file in one piece
 * ----------
 */

/* NULL: there is no such file.  ereport(ERROR)s if it cannot be read. */
extern char *whole_file_read(const char *path, size_t *size);

/* Durably and atomically, by way of "path.tmp".  Or ereport(ERROR)s. */
extern void whole_file_write(const char *path, const char *bytes, size_t size);

#endif							/* PG_LEADER_MARKER_FILE_H */
