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

#include "failover/wal/wal_history.h"
#include "nodes/pg_list.h"
#include "peers.h"
#include "raft/raft.h"

/* ----------------------------------------------------------------
 * Asks another node's server whether data can be taken from it.
 *
 * Postmaster only, before recovery.  It can use libpq, as it executes itself anew
 * afterwards.  Connecting and each query have a time limit.
 * ----------------------------------------------------------------
 */

typedef struct RejoinSource
{
	int			node_id;
	PeerName	name;
	int			port;
	int		   *timeouts;		/* in the plan, to outlast a restart */

	/* Set by rejoin_source_identify(). */
	bool		is_primary;
	RaftPosition position;		/* the end of its WAL */
	WalHistory	history;
	char	   *conninfo;		/* of one host, without the password */
	char	   *password;		/* or NULL */

	/* Set by rejoin_source_check_rewind(). */
	List	   *places;			/* as by rejoin_source_places() */
	bool		is_busy;		/* the error is of a kind that passes */
} RejoinSource;

/* For how long it may send nothing; 0: no limit.  Each timeout that is noted doubles that. */
extern int	rejoin_source_timeout_s(const RejoinSource *source);
extern void rejoin_source_note_timeout(const RejoinSource *source);

/* Returns NULL, or why no server of this database system answers there. */
extern char *rejoin_source_identify(RejoinSource *source);

/*
 * Returns NULL, or why pg_rewind would fail with that source, would not help, or would
 * leave unreadable data.  Waits for the checkpoint that follows a promotion.
 */
extern char *rejoin_source_check_rewind(RejoinSource *source, XLogRecPtr fork);

/* A TablespacePlace for each of its tablespaces; NIL also if it cannot be asked. */
extern List *rejoin_source_places(const RejoinSource *source);

/* ----------------------------------------------------------------
 * Runs PostgreSQL's own programs on the data of a server that is down.
 * ----------------------------------------------------------------
 */

/*
 * Make the database in that directory a target that pg_rewind accepts; it must not be
 * started afterwards.  "timeline" is its own, which the source has left at "fork".
 */
extern char *rejoin_tools_recover(const char *directory, TimeLineID timeline, XLogRecPtr fork);

/* After an error the directory is of no use any more, unless it "is_untouched". */
extern char *rejoin_tools_rewind(const char *directory, const RejoinSource *source,
								 bool *is_untouched);

/*
 * A base backup into "directory", WAL into another one; "tablespaces" as -T has it.  It
 * is an error if it turns out to be of another database system.  "history" is the copy's.
 */
extern char *rejoin_tools_copy(const char *directory, const char *wal_directory,
							   List *tablespaces, const RejoinSource *source,
							   WalHistory *history);

extern void rejoin_tools_pause(int seconds);

#endif							/* PG_LEADER_REJOIN_TOOLS_H */
