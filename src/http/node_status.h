/*-------------------------------------------------------------------------
 *
 * node_status.h
 *		What this node is at one moment, for all answers of the HTTP endpoint.
 *
 * It is read from shared memory, without a database connection.  Also before recovery
 * is consistent, and on a witness.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_NODE_STATUS_H
#define PG_LEADER_NODE_STATUS_H

#include "access/xlogdefs.h"
#include "common/tags.h"
#include "shared/lifecycle_state.h"
#include "sql/sql_database.h"

typedef struct NodeStatus
{
	const char *version;		/* pg_leader's */
	const char *scope;			/* pg_leader.cluster_name */
	const char *name;			/* by node_status_name() */
	Tags		tags;
	uint64		now_ns;
	ServerState state;			/* with pg_leader.failover */

	/*
	 * NULL while the postmaster works alone, as in a rejoin.  There is no
	 * shared memory then, and all fields below are zero.
	 */
	const PublishedState *published;
	bool		is_live;		/* by shared_state_is_live() */
	int32		leader_id;		/* that acts; RAFT_NO_NODE: none is known */
	TimestampTz leader_seen_at; /* when one last was; 0: no ticker has run */
	bool		is_paused;		/* automatic failover */
	bool		pending_restart;	/* a changed setting needs one */

	bool		is_running;		/* the server accepts connections */
	bool		is_stopping;
	bool		in_recovery;
	bool		is_leader;		/* it holds the lease */
	bool		is_primary;		/* pg_leader lets it accept writes */
	bool		is_refusing;	/* PostgreSQL lacks the space or the IDs for
								 * them */
	bool		is_replica;		/* a standby that is fit for reads */
	bool		is_promoting;	/* it was one until its election just now */
	bool		is_streaming;	/* from the leader */
	bool		is_quorum;		/* a standby that counts for commits */
	bool		is_sync;		/* and every commit waits for it */

	TimeLineID	timeline;
	XLogRecPtr	lsn;			/* flushed; in recovery, received */

	/* In recovery. */
	XLogRecPtr	replayed_lsn;
	uint64		replay_backlog; /* bytes, without an incomplete record */
	TimestampTz replayed_at;	/* of the last transaction; 0: none */
	bool		is_replay_paused;
	StandbyFacts standby;		/* with pg_leader.failover */
} NodeStatus;

/* Postmaster, in _PG_init(). */
extern void node_status_set_version(const char *version);

/* HTTP worker: at its start, and after each reload. */
extern void node_status_note_settings(void);

/* The postmaster's child: the state to report without shared memory. */
extern void node_status_set_state(ServerState state);

/* Allocates in the current memory context. */
extern void node_status_read(NodeStatus *status);

/* What Patroni's consumers know a member by; as with Patroni, its application_name. */
extern char *node_status_name(int32 node_id);

/* Does that node's standby count for commits?  Does each commit wait for it? */
extern bool node_status_is_quorum(int32 node_id);
extern bool node_status_is_sync(int32 node_id);

#endif							/* PG_LEADER_NODE_STATUS_H */
