/*-------------------------------------------------------------------------
 *
 * rejoin_tools.h
 *		Runs PostgreSQL's own programs on the data of a server that is down.
 *
 * Postmaster only, before recovery.  What a program says goes to the server log, a
 * line each.  The functions return NULL, or the last error.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_TOOLS_H
#define PG_LEADER_REJOIN_TOOLS_H

#include "failover/rejoin/rejoin_source.h"

/*
 * Make the database in that directory a target that pg_rewind accepts; it must not be
 * started afterwards.  "timeline" is its own, which the source has left at "fork".
 */
extern char *rejoin_tools_recover(const char *directory, TimeLineID timeline, XLogRecPtr fork);

/* After an error the directory is of no use any more, unless it "is_untouched".  Sets source->is_busy. */
extern char *rejoin_tools_rewind(const char *directory, RejoinSource *source,
								 bool *is_untouched);

/*
 * A base backup into "directory", WAL into another one; "tablespaces" as -T has it.  It
 * is an error if it turns out to be of another database system.  "history" is the copy's.
 */
extern char *rejoin_tools_copy(const char *directory, const char *wal_directory,
							   List *tablespaces, const RejoinSource *source,
							   List **history);

extern void rejoin_tools_pause(int seconds);

#endif							/* PG_LEADER_REJOIN_TOOLS_H */
