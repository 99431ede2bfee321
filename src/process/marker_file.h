/*-------------------------------------------------------------------------
 *
 * marker_file.h
 *		Reads and writes marker files, whose contents show whether they are copies.
 *
 * A marker file is one line of text: a number, the identity of the file itself (its inode and time of
 * creation), and any further text, called the rest.  The identity shows whether the file is a copy.
 * In a copied data directory, a marker's contents are about another server.
 *
 * No locks are taken, so only one process at a time may write a file.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_MARKER_FILE_H
#define PG_LEADER_MARKER_FILE_H

#define MARKER_MAX_LENGTH		2048

typedef struct Marker
{
	uint64		number;
	bool		is_copy;
	int			rest_offset;
	char		rest[MARKER_MAX_LENGTH];
} Marker;

/*
 * Reads a marker file into *marker.  Returns false if the file does not exist, and raises an error if
 * it cannot be read.
 */
extern bool marker_file_read(const char *path, Marker *marker);

/* Creates or replaces a marker file, durably and atomically.  Raises an error on failure. */
extern void marker_file_write(const char *path, uint64 number, const char *rest);

/*
 * Durably overwrites the rest of a marker file's line, in place, with a text that is no shorter than
 * the old one.  The line must stay within 512 bytes, which a disk writes atomically.  Raises an error
 * on failure.
 */
extern void marker_file_update(const char *path, const char *rest);

#endif							/* PG_LEADER_MARKER_FILE_H */
