/*-------------------------------------------------------------------------
 *
 * rejoin_files.h
 *		Moves the files of the database within the data directory, so that a rewound or cloned database can
 *		take the old one's place.
 *
 * pg_rewind and pg_basebackup treat a data directory as a whole, and would also replace the node's
 * configuration, logs and vote.  So they work on subdirectories of their own.  What the postmaster needs in
 * order to start stays in place: PG_VERSION, global/pg_control, and its PID file.
 *
 * Postmaster only, in the data directory.  Each function can be called again after it was interrupted, and
 * ereport(FATAL)s if a file cannot be moved.  When a function returns, its changes are on disk, so that the
 * plan can record the step.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_FILES_H
#define PG_LEADER_REJOIN_FILES_H

#include "common/server_files.h"
#include "failover/files/tablespace_place.h"
#include "nodes/pg_list.h"

/*
 * These return a clause that names an obstacle, or NULL.  The first finds what keeps any other database from
 * taking this one's place.  The second finds files on which pg_rewind would fail, or which it would remove
 * although they are not part of the database.  A backend may call these two as well.
 */
extern char *rejoin_files_check_replace(void);
extern char *rejoin_files_check_rewind(void);

/* Moves the database into REJOIN_FORMER, where pg_rewind can work on it. */
extern void rejoin_files_set_aside(void);

/* Returns a clause about a foreign file that pg_rewind would remove from the data that is set aside, or NULL. */
extern char *rejoin_files_check_former(void);

/*
 * Creates, in the database that was set aside, those of the leader's tablespaces that it lacks.  Otherwise
 * pg_rewind would insist on the leader's paths, and could fail halfway.
 */
extern void rejoin_files_add_tablespaces(List *leaders_places);

/*
 * Prepares for a base backup, by removing what an interrupted one has left.  The list has a TablespacePlace
 * for each of the leader's tablespaces, as far as they are known.
 */
extern void rejoin_files_prepare_copy(List *leaders_places);

/* Returns the locations of the old database's tablespaces. */
extern List *rejoin_files_own_places(void);

/* Returns the directory in which a clone will put "wanted", which is one of the leader's tablespaces. */
extern char *rejoin_files_place_of_copy(const TablespacePlace *wanted, List *leaders_places);

/*
 * Removes the tables of the database in REJOIN_FORMER, to make room for a clone.  This is only for data that a
 * failed rewind has made useless.  The links to its tablespaces stay, so that the clone gets the same places.
 */
extern void rejoin_files_drop_former(void);

/* Returns the directory into which pg_basebackup is to write its WAL. */
extern char *rejoin_files_copy_of_wal(void);

/*
 * Syncs the parents of the directories that pg_basebackup has created.  It syncs their contents itself, but
 * not their own names.
 */
extern void rejoin_files_sync_copy(void);

/*
 * Removes the old database, once a complete copy is there.  Foreign files and volumes for temporary files stay where
 * they are, and rejoin_files_return() puts the new database around them.
 */
extern void rejoin_files_clear(void);

/*
 * Moves the database that lies in REJOIN_FORMER or REJOIN_COPY into the data directory, and removes that
 * subdirectory.
 */
extern void rejoin_files_return(const char *directory);

#endif							/* PG_LEADER_REJOIN_FILES_H */
