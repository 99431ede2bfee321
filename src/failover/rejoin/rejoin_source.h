/*-------------------------------------------------------------------------
 *
 * rejoin_source.h
 *		Asks another node's server whether data can be taken from it.
 *
 * For the postmaster before recovery, and for the child of rejoin_room.c.  The postmaster can use libpq here, as it
 * re-executes itself afterwards.  Connecting and each query have a time limit.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_REJOIN_SOURCE_H
#define PG_LEADER_REJOIN_SOURCE_H

#include "common/clone_room.h"
#include "failover/wal/wal_history.h"
#include "members/peers.h"
#include "nodes/pg_list.h"
#include "process/client.h"
#include "raft/raft.h"

/* Another node's server, from which this node might be rewound or cloned. */
typedef struct RejoinSource
{
	int			node_id;
	PeerName	name;
	int			port;
	int		   *timeouts;		/* the count of timeouts, which is in the plan
								 * so that it outlasts a restart */
	int			round;			/* that of the plan */
	bool		is_awaited;		/* it was too busy for the last attempt */

	/* Set by rejoin_source_identify(). */
	bool		is_primary;
	RaftPosition position;		/* the end of its WAL */
	List	   *history;
	char	   *conninfo;		/* connection string for this server */

	/* Set by rejoin_source_check_rewind() and by rejoin_source_inspect(). */
	List	   *places;			/* a TablespacePlace for each of its
								 * tablespaces that has a location */

	/* Set by rejoin_source_identify() and by rejoin_source_check_rewind(). */
	bool		is_busy;		/* the last error is transient; for the first,
								 * only a lack of walsenders counts */
	bool		may_stay_busy;	/* a lasting fault would look the same */

	/* Set by rejoin_source_inspect(). */
	CloneSizes	sizes;
	char	   *obstacle;		/* why a base backup would fail, or NULL */
} RejoinSource;

/* Returns for how many seconds the source may send nothing before it is given up. */
extern int	rejoin_source_timeout_s(const RejoinSource *source);

/* Counts a timeout of the source, which doubles that limit for the next attempt. */
extern void rejoin_source_observe_timeout(const RejoinSource *source);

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

/* Tells the source that a rewind waits for it, so that its note says so.  Returns whether its server answers. */
extern bool rejoin_source_tell_wait(const RejoinSource *source);

/*
 * Prepares for a clone: asks the source for its tablespaces and their sizes, and gives source->conninfo the
 * name by which the clone's progress is found.  Both stay empty if the source cannot be asked.
 */
extern void rejoin_source_inspect(RejoinSource *source);

/*
 * Returns whether "standby" is in this node's zone, and has come as far as primary->position, for which this
 * waits a few seconds.  See common/clone_standby.h.
 */
extern bool rejoin_source_is_near(const RejoinSource *standby, const RejoinSource *primary);

/*
 * rejoin_source_watch() opens a session at a primary, which the caller has to close with client_close().
 * rejoin_source_is_alive() returns whether that server still answers there as a primary.
 */
extern Client rejoin_source_watch(const RejoinSource *primary);
extern bool rejoin_source_is_alive(Client *session);

#endif							/* PG_LEADER_REJOIN_SOURCE_H */
