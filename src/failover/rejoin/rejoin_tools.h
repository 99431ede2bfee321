/*-------------------------------------------------------------------------
 *
 * rejoin_tools.h
 *		Runs PostgreSQL's own programs on the data of a server that is down.
 *
 * Postmaster only, before recovery.  Each line of a program's output goes to the server log.
 * The functions return NULL on success, and otherwise a message.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_TOOLS_H
#define PG_LEADER_REJOIN_TOOLS_H

#include "failover/rejoin/rejoin_source.h"

/*
 * Brings the database in the given directory into the shut-down state that pg_rewind demands of its target.
 * It must not be started afterwards.  "timeline" is the database's own, which the source has left at "fork".
 */
extern char *rejoin_tools_recover(const char *directory, TimeLineID timeline, XLogRecPtr fork);

/*
 * Runs pg_rewind on the database in the given directory.  After an error that database is unusable, unless
 * *is_untouched is set, which means that pg_rewind has changed nothing.  Also sets source->is_busy.
 */
extern char *rejoin_tools_rewind(const char *directory, RejoinSource *source,
								 bool *is_untouched);

/*
 * Takes a base backup into "directory", with its WAL in "wal_directory".  "tablespaces" has the arguments of
 * pg_basebackup's option -T.  A backup of another database system is an error.  On success, *history is set to
 * the backup's timeline history.
 */
extern char *rejoin_tools_copy(const char *directory, const char *wal_directory,
							   List *tablespaces, const RejoinSource *source,
							   List **history);

/* Sleeps between two attempts.  This is a function of its own so that unit tests can replace it. */
extern void rejoin_tools_pause(int seconds);

#endif							/* PG_LEADER_REJOIN_TOOLS_H */
