/*-------------------------------------------------------------------------
 *
 * rejoin_files.h
 *		Which files of a data directory are the database, and how others take
 *		their place.
 *
 * pg_rewind and pg_basebackup treat a data directory as one, and would replace the
 * node's configuration, logs and vote as well.  So they work on directories of their
 * own inside of it.  What the postmaster needs to start stays behind: PG_VERSION,
 * global/pg_control, its PID file.
 *
 * Postmaster only, in the data directory.  Each function can be called again after
 * it was interrupted, and ereport(FATAL)s if a file cannot be moved.  When it returns,
 * what it has done is on disk, so that the plan can record it.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_FILES_H
#define PG_LEADER_REJOIN_FILES_H

#include "nodes/pg_list.h"

#define REJOIN_FORMER		"pg_leader.former"	/* the old data, being rewound */
#define REJOIN_COPY			"pg_leader.copy"	/* a base backup */

/*
 * Why no other database can take this one's place, and why pg_rewind would fail on it or
 * would remove files that are not the database's: a clause, or NULL.
 */
extern char *rejoin_files_check_replace(void);
extern char *rejoin_files_check_rewind(void);

/* Set the database aside, for pg_rewind. */
extern void rejoin_files_set_aside(void);

/*
 * Give it the leader's tablespaces that it lacks.  pg_rewind would insist on the leader's
 * paths, and fail halfway.
 */
extern void rejoin_files_add_tablespaces(List *leaders_places);

/*
 * Make room for a base backup: remove what an interrupted one has left.  The list has
 * a TablespacePlace for each of the leader's tablespaces, as far as they are known.
 */
extern void rejoin_files_prepare_copy(List *leaders_places);

/*
 * Where the tablespaces are, as "leader's=own/pg_leader.copy" for pg_basebackup, and
 * where it is to write WAL.
 */
extern List *rejoin_files_tablespaces(List *leaders_places);
extern char *rejoin_files_copy_of_wal(void);

/* pg_basebackup syncs what is in its directories, but not their own names. */
extern void rejoin_files_sync_copy(void);

/*
 * Remove the old database; a copy is there, whole.  Other files in pg_wal and in the
 * tablespaces' places stay.
 */
extern void rejoin_files_clear(void);

/* The database that lies in one of the two directories becomes the server's. */
extern void rejoin_files_return(const char *directory);

#endif							/* PG_LEADER_REJOIN_FILES_H */
