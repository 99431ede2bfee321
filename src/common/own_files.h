/*-------------------------------------------------------------------------
 *
 * own_files.h
 *		The one table of pg_leader's own files, with their fates in a clone, an upgrade, an undo and "leave".
 *
 * A new file needs its name in server_files.h, a row in own_files.c, and a place in docs/reference/files.md, which a
 * test compares.  The functions are pure.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_OWN_FILES_H
#define PG_LEADER_OWN_FILES_H

typedef enum OwnPlace
{
	IN_DATA_DIRECTORY,
	IN_STATE_DIRECTORY,
	IN_NODE_DIRECTORY
} OwnPlace;

/*
 * The fates.  A file that has none for some event stays as it is, unless it lies in a directory of the database, which
 * a clone or an upgrade replaces as a whole.
 */

/* A rewind or a clone replaces it along with the database. */
#define CLONE_REPLACES		0x01

/* It belongs to the server that is cloned, so "setup" removes it from the copy. */
#define CLONE_OMITS			0x02

/* A running server writes it again in an emptied data directory.  It does not count as data, and is removed. */
#define CLONE_CLEARS		0x04

/* It does not count as data either, but is not removed unseen. */
#define CLONE_TOLERATES		0x08

/* A major upgrade sets it aside with the old database. */
#define UPGRADE_REPLACES	0x10

/* A major upgrade copies it into the new database. */
#define UPGRADE_COPIES		0x20

/* A failed "setup" removes it, if the server's first start as a node has created it. */
#define UNDO_REMOVES		0x40

/* A failed "setup" removes it, unless the data has been a node's before. */
#define UNDO_FORGETS		0x80

#define LEAVE_REMOVES		0x100

typedef struct OwnFile
{
	OwnPlace	place;
	const char *path;			/* relative to that; a final "*" stands for
								 * any rest of the name */
	int			fates;
} OwnFile;

/* The table has fewer rows than this, and ends with a row without a path. */
#define OWN_FILES_MAX		80

extern const OwnFile own_files[OWN_FILES_MAX];

/* Returns whether a path is that of the row, or the temporary one under which that file is written. */
extern bool own_files_match(const OwnFile *file, const char *path);

/* Returns the row for a path, or NULL if the file is not pg_leader's. */
extern const OwnFile *own_files_find(OwnPlace place, const char *path);

/* Returns whether a path is that of a file with any of these fates. */
extern bool own_files_has_fate(OwnPlace place, const char *path, int fates);

#endif							/* PG_LEADER_OWN_FILES_H */
