/*-------------------------------------------------------------------------
 *
 * rejoin_source.h
 *		Asks another node's server whether data can be taken from it.
 *
 * Postmaster only, before recovery.  It can use libpq, as it re-executes itself
 * afterwards.  Connecting and each query have a time limit.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_SOURCE_H
#define PG_LEADER_REJOIN_SOURCE_H

#include "failover/wal/wal_history.h"
#include "members/peers.h"
#include "nodes/pg_list.h"
#include "raft/raft.h"

typedef struct RejoinSource
{
	int			node_id;
	PeerName	name;
	int			port;
	int		   *timeouts;		/* in the plan, to outlast a restart */

	/* Set by rejoin_source_identify(). */
	bool		is_primary;
	RaftPosition position;		/* the end of its WAL */
	List	   *history;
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

#endif							/* PG_LEADER_REJOIN_SOURCE_H */
