/*-------------------------------------------------------------------------
 *
 * database_walk.h
 *		Finds what lies among the files of a database without being a part of it.
 *
 * Whoever moves or deletes a database looks here first.  Nothing is changed, and the server may be running.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATABASE_WALK_H
#define PG_LEADER_DATABASE_WALK_H

#include "common/database_names.h"

/* What a walk can look for. */
typedef enum DatabaseOddity
{
	ODD_BESIDE = 0x01,			/* a foreign entry of pg_wal, or of a
								 * tablespace's location */
	ODD_FOREIGN = 0x02,			/* one within a directory of the database;
								 * also a tablespace that lies there */
	ODD_LINK = 0x04,			/* a part that is a symbolic link, other than
								 * pg_wal and the tablespaces */
	ODD_MOUNT = 0x08,			/* likewise, a part that is a mount point */
	ODD_TEMPORARY_VOLUME = 0x10,	/* a mount point or link for temporary
									 * files, which no copy of the database
									 * has to fill */
	ODD_READ_ONLY = 0x20,		/* "global", pg_wal, or a tablespace's
								 * location or directory cannot be written */
	ODD_FALSE_TABLESPACE = 0x40,	/* a file in pg_tblspc, at which every
									 * recovery of PostgreSQL fails */
	ODD_HOST_VOLUME = 0x80,		/* a mount point among the other entries of
								 * the data directory, or below them */
	ODD_UNREADABLE = 0x100		/* a part that cannot be read, and so may hide
								 * any of these */
} DatabaseOddity;

/*
 * What each way to replace a database cannot handle.  A clone in place works around foreign files, but has to write
 * in the directories that stay.  "setup" and "upgrade" move whole directories, and "upgrade" also makes hard links.
 * "setup" also moves the data directory itself.  pg_rewind removes whatever its source lacks, and fails halfway if that
 * is a mount point.  A failed read does not rule a rewind out, since a clone would then delete more.
 */
#define ODD_FOR_CLONE		(ODD_MOUNT | ODD_READ_ONLY | ODD_FALSE_TABLESPACE)
#define ODD_FOR_MOVE		(ODD_MOUNT | ODD_FOREIGN | ODD_TEMPORARY_VOLUME)
#define ODD_FOR_JOIN		(ODD_FOR_MOVE | ODD_HOST_VOLUME | ODD_UNREADABLE)
#define ODD_FOR_UPGRADE		(ODD_FOR_MOVE | ODD_LINK | ODD_UNREADABLE)
#define ODD_FOR_REWIND		(ODD_FOR_MOVE | ODD_LINK | ODD_BESIDE | ODD_READ_ONLY)

/*
 * Walks all of a database, including pg_wal and the tablespaces.  Returns a clause that names the first finding of
 * the "wanted" kinds, or NULL.  "directory" is the data directory, or "" for the working directory.  In a tablespace's
 * location, only the entry whose name begins with "space" is this server's.
 */
extern char *database_walk(const char *directory, const char *space, int wanted);

/* Does the same, but goes on, and sets *others to sentences about further findings, or to NULL if there are none. */
extern char *database_walk_on(const char *directory, const char *space, int wanted, char **others);

/* Does the same for one part of a database, which need not exist.  It follows no link to a tablespace. */
extern char *database_walk_part(const char *path, DatabasePart part, int wanted);

/* Returns what an entry of a directory is, by its name and its type. */
extern DatabasePart database_walk_classify(DatabasePart parent, const char *directory, const char *name);

#endif							/* PG_LEADER_DATABASE_WALK_H */
