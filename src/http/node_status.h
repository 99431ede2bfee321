/*-------------------------------------------------------------------------
 *
 * node_status.h
 *		A snapshot of this node's state, from which all responses of the HTTP endpoint are made.
 *
 * It is read from shared memory, without a database connection.  So it is also available before
 * recovery is consistent, and on a witness.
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
	const char *version;		/* the version of pg_leader */
	const char *scope;			/* pg_leader.cluster_name */
	const char *name;			/* as node_status_name() gives it */
	Tags		tags;
	uint64		now_ns;
	ServerState state;			/* valid only with pg_leader.failover */

	/*
	 * NULL while the postmaster runs without its usual children, as during a
	 * rejoin.  There is no shared memory then, and the fields below are not
	 * filled in.
	 */
	const PublishedState *published;
	bool		is_live;		/* the result of shared_state_is_live() */
	int32		leader_id;		/* the acting leader; RAFT_NO_NODE: none is
								 * known */
	TimestampTz leader_seen_at; /* when this node last knew a leader; 0: no
								 * ticker has run */
	bool		is_paused;		/* automatic failover is paused */
	bool		pending_restart;	/* a changed setting needs a restart */

	bool		is_running;		/* the server accepts connections */
	bool		is_stopping;
	bool		in_recovery;
	bool		is_leader;		/* this node holds the leader's lease */
	bool		is_primary;		/* pg_leader lets this server accept writes */
	bool		is_refusing;	/* PostgreSQL lacks the space or the IDs for
								 * writes */
	bool		is_replica;		/* this is a standby that is fit for reads */
	bool		is_promoting;	/* it was such a standby, and has just been
								 * elected */
	bool		is_streaming;	/* this standby streams from the leader */
	bool		is_quorum;		/* this standby can confirm commits */
	bool		is_sync;		/* every commit waits for this standby */

	TimeLineID	timeline;
	XLogRecPtr	lsn;			/* end of the flushed WAL; in recovery, of the
								 * received WAL */

	/* The remaining fields are set only in recovery. */
	XLogRecPtr	replayed_lsn;
	uint64		replay_backlog; /* bytes that are not replayed, not counting
								 * an incomplete record */
	TimestampTz replayed_at;	/* time of the last replayed transaction; 0:
								 * none */
	bool		is_replay_paused;
	StandbyFacts standby;		/* valid only with pg_leader.failover */
} NodeStatus;

/* Sets the version of pg_leader that the responses report.  To be called from _PG_init(). */
extern void node_status_set_version(const char *version);

/*
 * Finds out whether a changed setting needs a restart.  The HTTP worker calls this at its start, and
 * after each reload.
 */
extern void node_status_observe_settings(void);

/*
 * Sets the server state that is reported while there is no shared memory.  For the postmaster's child
 * that answers HTTP then.
 */
extern void node_status_set_state(ServerState state);

/* Fills in *status with the node's current state.  It allocates in the current memory context. */
extern void node_status_read(NodeStatus *status);

/*
 * Returns the name under which a member appears in Patroni's interface.  As with Patroni, that is the
 * application_name of its standby.
 */
extern char *node_status_name(int32 node_id);

/*
 * node_status_is_quorum() returns whether that node's standby can confirm commits, and
 * node_status_is_sync() whether every commit has to wait for it.
 */
extern bool node_status_is_quorum(int32 node_id);
extern bool node_status_is_sync(int32 node_id);

#endif							/* PG_LEADER_NODE_STATUS_H */
