/*-------------------------------------------------------------------------
 *
 * published_state.h
 *		The state that the ticker and the launcher publish to all processes of the server.
 *
 * Each of the two structs has one writer, and is guarded by SharedState.lock.  Readers take copies,
 * by the functions of shared_state.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PUBLISHED_STATE_H
#define PG_LEADER_PUBLISHED_STATE_H

#include "datatype/timestamp.h"
#include "members/peers.h"
#include "raft/raft.h"
#include "shared/replay_forecast.h"
#include "shared/room_report.h"

/*
 * Buffer size for a sentence in shared memory, such as the description of a problem with the state
 * file.
 */
#define SHARED_NOTE_SIZE		256

/*
 * Buffer size for the description of a few conflicts between the nodes of a new cluster, with the
 * remedy.
 */
#define CONFLICT_NOTE_SIZE		512

/*
 * The state that the views show.  It is a snapshot of the core, which the ticker takes after each
 * change has become durable.
 */
typedef struct PublishedState
{
	bool		valid;			/* false until a ticker has published */
	int			ticker_pid;		/* the ticker that published this; if it has
								 * exited, the node is down */
	RaftView	raft;
	RaftCounters counters;		/* summed over all tickers since the server's
								 * start */
	TimestampTz since;			/* raft.since_ns as wall-clock time */
	uint64		published_ns;	/* when this was published */
	uint64		leader_changes; /* see published_leader_changes(); never
								 * decreases while the server runs */
	bool		settings_in_force;	/* false: the settings conflict, so
									 * raft.timings has older values */
	char		settings_detail[SHARED_NOTE_SIZE];	/* describes that conflict */
	int			room_errno;		/* why no disk space could be reserved for the
								 * next member list; or 0 */
	uint64		slow_sync_ns;	/* how long a sync of the state file takes; 0:
								 * the disk is not slow */
	char		state_note[SHARED_NOTE_SIZE];	/* what was wrong with the
												 * state file, or empty */
	char		conflict_note[CONFLICT_NOTE_SIZE];	/* why a new cluster does
													 * not form, or empty */

	/*
	 * The greatest commit position that a primary has sent since the server's
	 * start, on that primary's timeline, or all zero if there is none.  This
	 * node's own WAL may end before it.
	 */
	RaftPosition committed;
	ReplayForecast replay;
	RoomReport	room;			/* free space and IDs; only with a replicated
								 * database */
	TimestampTz session_starts[RAFT_MAX_NODES]; /* when this node accepted
												 * each peer's current session */
	RaftPeerView peers[RAFT_MAX_NODES];
} PublishedState;

/*
 * Returns the value of leader_changes to publish with a new view.  It is one more than in the
 * previous state if the acting leader, or that leader's term, has changed.
 */
static inline uint64
published_leader_changes(const PublishedState *former, const RaftView *view)
{
	int32		leader_id = former->valid ? former->raft.acting_leader : RAFT_NO_NODE;

	return former->leader_changes +
		(view->acting_leader != leader_id ||
		 (leader_id != RAFT_NO_NODE &&
		  view->leader_term != former->raft.leader_term) ? 1 : 0);
}

/* The nodes' resolved addresses, which the launcher publishes. */
typedef struct KnownAddresses
{
	PeerAddress nodes[RAFT_MAX_NODES];	/* by node id */
	PeerAddress listen;			/* where the receiver binds: this node's
								 * address, or pg_leader.listen_addresses */
	char		note[SHARED_NOTE_SIZE]; /* a problem with this node's address,
										 * as a phrase; or empty */
} KnownAddresses;


#endif							/* PG_LEADER_PUBLISHED_STATE_H */
