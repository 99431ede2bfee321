/*-------------------------------------------------------------------------
 *
 * failover_state.h
 *		What the processes of a server share for its replicated database
 *		(pg_leader.failover).
 *
 * All of it belongs to one life of the server: shared memory is new after each
 * start, and a server that was asked for promotion never becomes a standby again
 * without one.
 *
 *	field				written by			read by
 *	allegiance			ticker				walreceiver
 *	following			walreceiver			any
 *	leaving				failover worker, and the walreceiver when it has left
 *	taken				walreceiver			ticker
 *	unjoined_timeline	walreceiver			ticker
 *	problem				walreceiver, or the failover worker if none runs
 *												any, changes counted
 *	is_held				failover worker		walreceiver
 *	idle_receiver		walreceiver			failover worker
 *	asked_timeline		failover worker, and the ticker when it has answered
 *	granted_timeline	ticker				any
 *	origin, is_copy		postmaster, then the failover worker
 *	is_checked			failover worker		any
 *	has_successor		failover worker		postmaster
 *	rejoin_need			walreceiver			failover worker
 *	is_astray			walreceiver			failover worker
 *	missed_timeline		walreceiver			failover worker
 *	is_wal_damaged		failover worker		failover worker
 *	lacking_at			walreceiver			walreceiver
 *	mark				failover worker, and the ticker when it has done it
 *	is_open				failover worker		any
 *	without_quorum		ticker				any
 *	successor			ticker				failover worker
 *	requester			ticker, and the session itself
 *	is_closing, is_closed	failover worker	any
 *	wal_probes			ticker and failover worker, in turns
 *	followers			walsenders			any
 *	own_lsn, committed	any					any
 *	doubt, abandoned	any					any
 *
 * Atomics, but for "problem"; no locks.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FAILOVER_STATE_H
#define PG_LEADER_FAILOVER_STATE_H

#include "port/atomics.h"
#include "raft/raft.h"
#include "shared/change_count.h"
#include "shared/published_state.h"
#include "shared/wal_probe.h"

/* The node has to note durably how far its data had come, before it changes. */
typedef enum MarkRequest
{
	MARK_NOT_WANTED = 0,
	MARK_WANTED,
	MARK_DONE
} MarkRequest;

typedef struct FailoverState
{
	/* Whose records this standby may confirm: a packed RaftAllegiance. */
	pg_atomic_uint64 allegiance;

	/*
	 * Which walreceiver follows whom: FOLLOWING(process id, node id).  It
	 * outlives the process.
	 */
	pg_atomic_uint64 following;

	/* Such a pair that is to end, as there is another leader. */
	pg_atomic_uint64 leaving;

	/*
	 * Where the WAL ends that the walreceiver has taken from its stream, on
	 * disk or not yet; 0: none since the stream began.
	 */
	pg_atomic_uint64 taken;

	/* The first timeline that was streamed but not joined yet; 0: none. */
	pg_atomic_uint32 unjoined_timeline;

	/* Why this standby does not follow the leader, a sentence; or empty. */
	ChangeCount problem_changes;
	char		problem[SHARED_NOTE_SIZE];

	/*
	 * Likewise what the archive needs an operator for; by the failover
	 * worker.
	 */
	ChangeCount archive_problem_changes;
	char		archive_problem[SHARED_NOTE_SIZE];

	/* 1: this standby receives nothing, as it is about to be promoted. */
	pg_atomic_uint32 is_held;

	/*
	 * The walreceiver that waits for somebody to follow; 0: none does.  One
	 * waits only when all WAL of the node itself has been replayed.
	 */
	pg_atomic_uint32 idle_receiver;

	/*
	 * The worker asks whether the server may be promoted to that timeline,
	 * and the ticker sets it to 0 with its answer.  Once it is granted the
	 * server is no standby any more, whatever becomes of the promotion.
	 */
	pg_atomic_uint64 asked_timeline;
	pg_atomic_uint64 granted_timeline;	/* 0: none */

	/* What is known against the data: an Origin of failover/origin_rules.h. */
	pg_atomic_uint32 origin;

	/* 1: the data may be incomplete, so the ticker has to mark it. */
	pg_atomic_uint32 is_copy;

	/* 1: the data has passed failover/worker/data_check.h, and has a position. */
	pg_atomic_uint32 is_checked;

	/* 1: another node has taken over from this primary, or could. */
	pg_atomic_uint32 has_successor;

	/* Why this standby cannot follow: a RejoinNeed of failover/postmaster/rejoin.h. */
	pg_atomic_uint32 rejoin_need;

	/* 1: recovery waits for a timeline that the leader's has not grown from. */
	pg_atomic_uint32 is_astray;

	/* A timeline whose beginning recovery has read past; 0: none. */
	pg_atomic_uint32 missed_timeline;

	/* 1: this standby cannot replay all that it has received. */
	pg_atomic_uint32 is_wal_damaged;

	/*
	 * 1 + what had been replayed when the leader had removed WAL that this
	 * standby needs; 0: it never had.  An archive may have it.
	 */
	pg_atomic_uint64 lacking_at;

	/* A MarkRequest: the data is about to be replaced. */
	pg_atomic_uint32 mark;

	/* 1: the first record of the own timeline is committed. */
	pg_atomic_uint32 is_open;

	/* Up to where this primary has written with commit_quorum off; 0: never. */
	pg_atomic_uint64 without_quorum;

	/*
	 * A planned end of this leadership: 1 + the node that is to take over, 0:
	 * none; and the session that has asked for it, until it has its answer.
	 */
	pg_atomic_uint32 successor;
	pg_atomic_uint32 requester;
	pg_atomic_uint32 is_closing;	/* 1: clients write nothing more */
	pg_atomic_uint32 is_closed; /* 1: nobody does, and the successor has all */

	/* By node id: the walsender that serves it; 0: none does. */
	pg_atomic_uint32 followers[RAFT_MAX_NODES];

	/* By node id: what this server's WAL holds at that node's position. */
	WalProbe	wal_probes[RAFT_MAX_NODES];

	/* For walsenders_committed(): where it starts counting, and its result. */
	pg_atomic_uint64 own_lsn;
	pg_atomic_uint64 committed;

	/* How many processes hold a commit whose client was disconnected. */
	pg_atomic_uint32 abandoned;

	/*
	 * Where the newest commit ends that is visible, though its client was not
	 * told of it, and that may be lost; 0: there is none.
	 */
	pg_atomic_uint64 doubt;
} FailoverState;

#define FOLLOWING(pid, node_id)	((uint64) (uint32) (pid) << 32 | (uint32) (node_id))
#define FOLLOWING_PID(word)		((pid_t) ((word) >> 32))
#define FOLLOWING_NODE(word)	((int32) (uint32) (word))

/* The creation of shared memory, once. */
extern void failover_state_init(FailoverState *state);

/*
 * Ticker: from now on this standby confirms only these records.  Every flush
 * that is confirmed all the same has been published before this returns.
 */
extern void failover_state_set_allegiance(FailoverState *state,
										  const RaftAllegiance *allegiance);

/* Walreceiver, after a flush was published. */
extern RaftAllegiance failover_state_allegiance(FailoverState *state);

/* Walreceiver; and any process, which gets a copy. */
extern void failover_state_tell_problem(FailoverState *state, const char *problem);
extern void failover_state_read_problem(FailoverState *state,
										char problem[SHARED_NOTE_SIZE]);

/*
 * The session with that process id, which may have asked this primary to hand
 * over, has its answer: the server need not wait for it any more.
 */
extern void failover_state_release(FailoverState *state, int session);

#endif							/* PG_LEADER_FAILOVER_STATE_H */
