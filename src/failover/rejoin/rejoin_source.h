/*-------------------------------------------------------------------------
 *
 * rejoin_source.h
 *		Asks another node's server whether data can be taken from it.
 *
 * Postmaster only, before recovery.  The postmaster can use libpq here, as it re-executes
 * itself afterwards.  Connecting and each query have a time limit.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_SOURCE_H
#define PG_LEADER_REJOIN_SOURCE_H

#include "failover/wal/wal_history.h"
#include "members/peers.h"
#include "nodes/pg_list.h"
#include "raft/raft.h"

/* Another node's server, from which this node might be rewound or cloned. */
typedef struct RejoinSource
{
	int			node_id;
	PeerName	name;
	int			port;
	int		   *timeouts;		/* the count of timeouts, which is in the plan
								 * so that it outlasts a restart */

	/* Set by rejoin_source_identify(). */
	bool		is_primary;
	RaftPosition position;		/* the end of its WAL */
	List	   *history;
	char	   *conninfo;		/* connection string for this server, without
								 * the password */
	char	   *password;		/* NULL: none is given */

	/* Set by rejoin_source_check_rewind(). */
	List	   *places;			/* its tablespaces, as from
								 * rejoin_source_places() */
	bool		is_busy;		/* the last error is transient */
} RejoinSource;

/* Returns for how many seconds the source may send nothing before it is given up. */
extern int	rejoin_source_timeout_s(const RejoinSource *source);

/* Counts a timeout of the source, which doubles that limit for the next attempt. */
extern void rejoin_source_note_timeout(const RejoinSource *source);

/*
 * Asks the source for its role, its WAL position and its timeline history, and stores them in *source.
 * Returns NULL, or why no server of this database system answers there.
 */
extern char *rejoin_source_identify(RejoinSource *source);

/*
 * Returns NULL, or why pg_rewind would fail with that source, would not help, or would
 * leave unreadable data.  Waits for the checkpoint that follows a promotion.
 */
extern char *rejoin_source_check_rewind(RejoinSource *source, XLogRecPtr fork);

/*
 * Returns a TablespacePlace for each of the source's tablespaces that has a location.  Returns NIL also if the
 * source cannot be asked.
 */
extern List *rejoin_source_places(const RejoinSource *source);

#endif							/* PG_LEADER_REJOIN_SOURCE_H */
