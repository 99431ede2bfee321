/*-------------------------------------------------------------------------
 *
 * database_names.h
 *		The one list of what belongs to a database: the names that PostgreSQL or pg_leader creates.
 *
 * Code that replaces a database moves or deletes only these.  A name that is missing here counts as foreign, which
 * costs a clone instead of a rewind, or a refused upgrade, but never a file.
 *
 * The temporary files and caches of backup programs count too, as those programs do without them.
 *
 * The functions are pure.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_DATABASE_NAMES_H
#define PG_LEADER_DATABASE_NAMES_H

/* What is in the way of a new database, and cannot be removed, is renamed with this prefix.  Base backups skip it. */
#define LEFT_PREFIX		"pgsql_tmp.left."

/* What an entry of a directory is.  For a directory, that decides which names belong into it. */
typedef enum DatabasePart
{
	PART_FOREIGN,				/* neither PostgreSQL's nor pg_leader's */
	PART_FILE,
	PART_SCRATCH,				/* a temporary file, or a directory with
								 * nothing else */
	PART_OF_SERVER,				/* is in the data directory for a server, but
								 * stays when the database is replaced */

	/* The rest are directories. */
	PART_DATA_DIRECTORY,
	PART_GLOBAL,
	PART_DATABASES,				/* "base", or a version's directory in a
								 * tablespace */
	PART_DATABASE,
	PART_TEMPORARY,				/* pgsql_tmp */
	PART_TABLESPACES,			/* pg_tblspc */
	PART_LOCATION,				/* of a tablespace */
	PART_NUMBERED,				/* pg_xact and the like */
	PART_MULTIXACT,
	PART_LOGICAL,
	PART_DECODING,				/* the subdirectories of pg_logical */
	PART_SLOTS,
	PART_SLOT,
	PART_SNAPSHOTS,
	PART_STATISTICS,
	PART_WAL,
	PART_ARCHIVE_STATUS,
	PART_SUMMARIES
} DatabasePart;

/* Returns what an entry of that name is, in a directory that is "parent". */
extern DatabasePart database_names_classify(DatabasePart parent, const char *name);

/* Returns whether an entry of pg_wal is the cache of a program that archives and restores WAL. */
extern bool database_names_is_archiver_cache(const char *name);

/*
 * These return the entries of a data directory that a clone replaces, and those that a major upgrade exchanges, besides
 * the contents of pg_wal.  "global" is the first, and NULL the last.
 */
extern const char *const *database_names_of_clone(void);
extern const char *const *database_names_of_version(void);

#endif							/* PG_LEADER_DATABASE_NAMES_H */
