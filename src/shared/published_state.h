/*-------------------------------------------------------------------------
 *
 * published_state.h
 *		What ticker and launcher tell all processes of the server.
 *
 * Each has one writer, and is guarded by SharedState.lock: readers take
 * copies, by the functions of shared_state.h.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_PUBLISHED_STATE_H
#define PG_LEADER_PUBLISHED_STATE_H

#include "datatype/timestamp.h"
#include "members/peers.h"
#include "raft/raft.h"
#include "shared/room_report.h"

/* Room for a sentence, of what the state file was found to be for example. */
#define SHARED_NOTE_SIZE		256

/* Room for a few conflicts between the nodes of a new cluster, and the remedy. */
#define CONFLICT_NOTE_SIZE		512

/* Why a standby is not waited for; the worst last. */
typedef enum ReplayHalt
{
	HALT_NONE = 0,
	HALT_PAUSED,
	HALT_STUCK,
	HALT_NO_RECEIPT
} ReplayHalt;

/* How long a failover would wait for one standby. */
typedef struct ReplayWait
{
	int32		node_id;
	bool		is_for_receipt; /* that stage is slower than replay */
	uint64		backlog;		/* bytes to replay, received or not */
	double		rate;			/* of that stage, in bytes per second; 0: not
								 * known */
	double		lag;			/* seconds; negative: not known */
} ReplayWait;

/* Is the wait longer than it should be? */
typedef enum ReplayExcess
{
	EXCESS_NONE = 0,
	EXCESS_RECENT,
	EXCESS_PRESENT
} ReplayExcess;

/* The replay that a failover from this primary would wait for; see failover/replay/replay_lag.c. */
typedef struct ReplayForecast
{
	uint8		halts[RAFT_MAX_NODES];	/* of the voters */
	bool		has_successor;	/* otherwise, the rest is zero */
	int32		successor;
	int32		pacer;			/* for whom commits are paced, or RAFT_NO_NODE */
	ReplayWait	slowest;
	uint64		syncs_ns;		/* of the election and the promotion */
	ReplayExcess excess;
	ReplayWait	excessive;		/* the last wait that was too long */
} ReplayForecast;

/*
 * The published state: what views show.  A snapshot of the core, taken by
 * the ticker after each change has become durable.
 */
typedef struct PublishedState
{
	bool		valid;			/* false until a ticker has published */
	int			ticker_pid;		/* who published this; if that ticker does not
								 * run any more, the node is down */
	RaftView	raft;
	RaftCounters counters;		/* of all tickers since the server's start */
	TimestampTz since;			/* raft.since_ns as wall-clock time */
	uint64		published_ns;	/* when this was published */
	uint64		leader_changes; /* see published_leader_changes(); never goes
								 * back while the server runs */
	bool		settings_in_force;	/* false: the settings contradict each
									 * other, raft.timings are older */
	char		settings_detail[SHARED_NOTE_SIZE];	/* why not */
	int			room_errno;		/* why no room is reserved for the next member
								 * list; 0: it is */
	uint64		slow_sync_ns;	/* how long a sync of the state file takes; 0:
								 * the disk is not slow */
	char		state_note[SHARED_NOTE_SIZE];	/* what was wrong with the
												 * state file, or empty */
	char		conflict_note[CONFLICT_NOTE_SIZE];	/* why a new cluster does
													 * not form, or empty */
	RaftPosition committed;		/* the greatest commit position that a primary
								 * has sent since the server's start, on that
								 * primary's timeline; all zero: none.  This
								 * node's own WAL may end before it */
	ReplayForecast replay;
	RoomReport	room;			/* on a member of a replicated database */
	TimestampTz session_starts[RAFT_MAX_NODES]; /* when this node accepted
												 * each peer's present
												 * session, if it has */
	RaftPeerView peers[RAFT_MAX_NODES];
} PublishedState;

/*
 * leader_changes with that new view: one more if the acting leader differs, or
 * the term in which it leads.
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

/* What the launcher tells of addresses. */
typedef struct KnownAddresses
{
	PeerAddress nodes[RAFT_MAX_NODES];	/* by node id */
	PeerAddress listen;			/* where the receiver binds: this node's own
								 * or that of pg_leader.listen_addresses */
	char		note[SHARED_NOTE_SIZE]; /* what is wrong with this node's own,
										 * or empty: a phrase as diagnosis.h's */
} KnownAddresses;


#endif							/* PG_LEADER_PUBLISHED_STATE_H */
