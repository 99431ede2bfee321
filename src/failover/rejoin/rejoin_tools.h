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
 * *is_untouched is set, which means that pg_rewind has changed nothing.  Also sets source->is_busy and
 * source->may_stay_busy.
 */
extern char *rejoin_tools_rewind(const char *directory, RejoinSource *source,
								 bool *is_untouched);

/* What a base backup is to do, and what has come of it. */
typedef struct RejoinCopy
{
	const RejoinSource *source;
	const RejoinSource *watched;	/* a primary whose loss ends the copy; or
									 * NULL */

	/* Set by rejoin_tools_prepare_copy(). */
	CloneCommand command;

	/* Set by rejoin_tools_copy(). */
	List	   *history;		/* on success, the backup's timeline history */
	int64		busy_s;			/* the time until the last data arrived */
} RejoinCopy;

/*
 * Chooses the places of a base backup, beside the old data, and returns whether they have room for it.  If not, it
 * fills in *shortage.  The source must have been through rejoin_source_inspect().
 */
extern bool rejoin_tools_prepare_copy(RejoinCopy *copy, CloneShortage *shortage);

/* Takes the prepared base backup, into REJOIN_COPY.  A backup of another database system is an error. */
extern char *rejoin_tools_copy(RejoinCopy *copy);

/* Sleeps between two attempts.  This is a function of its own so that unit tests can replace it. */
extern void rejoin_tools_pause(int seconds);

#endif							/* PG_LEADER_REJOIN_TOOLS_H */
