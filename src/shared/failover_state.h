/*-------------------------------------------------------------------------
 *
 * failover_state.h
 *		The fences of pg_leader.failover: what every commit, or every piece of WAL, has
 *		to read or write, and so takes no lock.
 *
 * All else is in lifecycle.h.  All of it belongs to one life of the server.
 *
 *	field				written by			read by
 *	gates				transition_make()	any
 *	ticker_has_led		ticker				failover worker
 *	granted_timeline	ticker				any
 *	acknowledgement target, incarnation	ticker			walreceiver
 *	leaving				failover worker, and the walreceiver when it has left
 *	taken				walreceiver			ticker
 *	unjoined_timeline	walreceiver			ticker
 *	is_consistent		failover worker		ticker, walreceiver
 *	without_quorum		ticker				any
 *	wal_probes			ticker and failover worker, in turns
 *	followers, incarnations	walsenders		any
 *	proofs_made			walreceiver			walreceiver
 *	proofs_taken		walsenders			walsenders
 *	rules				ticker				any
 *	table				see peer_status.h
 *	loaded				see loaded_state.h
 *	own_lsn, committed	any					any
 *	consumer_held_ns	consumers			any
 *	doubt, abandoned	any					any
 *	pace				ticker, backends	any
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_FAILOVER_STATE_H
#define PG_LEADER_FAILOVER_STATE_H

#include "port/atomics.h"
#include "raft/raft.h"
#include "shared/loaded_state.h"
#include "shared/peer_status.h"
#include "storage/condition_variable.h"

/*
 * The ticker's question "what does this server's WAL hold just before that
 * position?", and the failover worker's answer.
 *
 * The ticker must not wait for a disk, so it asks, and looks again later.  No
 * locks: while the state is WAL_PROBE_ASKED the other fields belong to the
 * failover worker, and otherwise to the ticker.
 */
typedef enum WalProbeState
{
	WAL_PROBE_UNUSED = 0,
	WAL_PROBE_ASKED,
	WAL_PROBE_ANSWERED
} WalProbeState;

typedef struct WalProbe
{
	pg_atomic_uint32 state;		/* a WalProbeState */
	RaftPosition position;		/* not beyond this server's own */

	/* The answer. */
	bool		is_on_history;	/* this server's timeline contains it */
	uint32		digest;			/* 0: pg_wal does not have that WAL */
	bool		is_base_backup; /* this server's data is a base backup that
								 * has never run as a primary */
} WalProbe;

typedef struct TakenProof
{
	uint64		session;		/* of the node that has made it */
	uint32		serial;
} TakenProof;

/* See failover/replay/commit_pace.c. */
typedef struct CommitPace
{
	pg_atomic_uint64 rate;		/* the ticker's; bytes per second, or 0 */
	pg_atomic_uint64 replayed;	/* by the standby that sets it */
	pg_atomic_uint32 waiting;	/* commits */
	pg_atomic_uint64 spent_until_ns;	/* later time has paid for no WAL */
	pg_atomic_uint64 passed_at_ns;	/* when the last commit went on */

	/* For monitoring. */
	pg_atomic_uint64 waited_at_ns;	/* when one last waited; 0: never */
	pg_atomic_uint64 paced_commits;
	pg_atomic_uint64 paced_ns;
} CommitPace;

typedef struct FailoverState
{
	/* Those of the life cycle's state; changed under the lock, with it. */
	pg_atomic_uint32 gates;

	/* Was this node the leader at the end of the ticker's last turn? */
	pg_atomic_uint32 ticker_has_led;

	/*
	 * The timeline to which the server may be promoted; 0: none.  From then
	 * on it is no standby, whatever becomes of the promotion.
	 */
	pg_atomic_uint64 granted_timeline;

	/* Whose records this standby may confirm: a packed RaftAckTarget. */
	pg_atomic_uint64 ack_target;

	/*
	 * This node's own, as of the last acknowledgement target; written before
	 * that.
	 */
	pg_atomic_uint64 incarnation;

	/* The STREAM_ID() of a stream that is to end, as another node leads. */
	pg_atomic_uint64 leaving;

	/*
	 * Where the WAL ends that the walreceiver has taken from its stream, on
	 * disk or not yet; 0: none since the stream began.
	 */
	pg_atomic_uint64 taken;

	/*
	 * The WAL from one to the other is the beginning of a single record; see
	 * position_note_incomplete().
	 */
	pg_atomic_uint64 incomplete_begin;
	pg_atomic_uint64 incomplete_end;

	/* The first timeline that was streamed but not joined yet; 0: none. */
	pg_atomic_uint32 unjoined_timeline;

	/* 1: recovery has made the data consistent; see position.h. */
	pg_atomic_uint32 is_consistent;

	/* Up to where this primary has written with commit_quorum off; 0: never. */
	pg_atomic_uint64 without_quorum;

	/* From which TCP port the ticker probes its own server; 0: from none. */
	pg_atomic_uint32 probe_port;

	/* By node id: the walsender that serves it; 0: none does. */
	pg_atomic_uint32 followers[RAFT_MAX_NODES];

	/*
	 * By node id: which incarnation that walsender serves.  Both are set
	 * together under the lock, before the stream begins.
	 */
	pg_atomic_uint64 incarnations[RAFT_MAX_NODES];

	/*
	 * Both under the lock.  The serial number of this node's last proof; by
	 * node id, the last one that was taken.  See
	 * failover/peer/member_name.h.
	 */
	uint32		proofs_made;
	TakenProof	proofs_taken[RAFT_MAX_NODES];

	/*
	 * rules[rule_changes % 2] is in force.  The ticker writes the other one,
	 * so no reader has to wait for it.
	 */
	pg_atomic_uint64 rule_changes;
	RaftCommitRule rules[2];

	/* By node id: what this server's WAL holds at that node's position. */
	WalProbe	wal_probes[RAFT_MAX_NODES];

	/* What the nodes tell each other about their servers. */
	PeerStatusTable status_table;

	LoadedState loaded;

	/* For walsenders_committed(): where it starts counting, and its result. */
	pg_atomic_uint64 own_lsn;
	pg_atomic_uint64 committed;

	/*
	 * For consumers: broadcast when that, or the published one, may have
	 * grown.
	 */
	ConditionVariable committed_changed;

	/* When a consumer last found that it had waited for long; 0: none has. */
	pg_atomic_uint64 consumer_held_ns;

	/* How many processes hold a commit whose client was disconnected. */
	pg_atomic_uint32 abandoned;

	/*
	 * Where the newest commit ends that is visible but not acknowledged, and
	 * may be lost; 0: there is none.
	 */
	pg_atomic_uint64 doubt;

	CommitPace	pace;
} FailoverState;

#define STREAM_ID(pid, node_id)	((uint64) (uint32) (pid) << 32 | (uint32) (node_id))

/* The creation of shared memory, once. */
extern void failover_state_init(FailoverState *state);

/*
 * Ticker: from now on this standby confirms only these records.  Every flush
 * that is confirmed all the same has been published before this returns.
 */
extern void failover_state_set_ack_target(FailoverState *state,
										  const RaftAckTarget *ack_target);

/* Walreceiver, after a flush was published. */
extern RaftAckTarget failover_state_ack_target(FailoverState *state);

/* Ticker: commits count by this rule from now on.  A full barrier. */
extern void failover_state_set_rule(FailoverState *state, const RaftCommitRule *rule);

/*
 * The rule in force, after a full barrier; by the first, nothing is committed.  The
 * result is this process's copy, which the next call may change.
 */
extern const RaftCommitRule *failover_state_rule(FailoverState *state);

#endif							/* PG_LEADER_FAILOVER_STATE_H */
