/*-------------------------------------------------------------------------
 *
 * failover_state.h
 *		The shared state of pg_leader.failover that every commit, or every piece of WAL, has to read
 *		or write, and that is therefore accessed without a lock.
 *
 * The rest of that state is in lifecycle_state.h.  All of it is reset whenever the server starts, or
 * restarts in place.
 *
 *	field				written by			read by
 *	gates				transition_make()	any
 *	ticker_has_led		ticker				failover worker
 *	turned_ns			failover worker		ticker
 *	granted_timeline	ticker				any
 *	acknowledgement target, incarnation	ticker			walreceiver
 *	leaving				failover worker, and the walreceiver when it has left
 *	taken				walreceiver			ticker
 *	unjoined_timeline	walreceiver			ticker
 *	target_timeline		startup process		walreceiver
 *	is_consistent		failover worker		ticker, walreceiver
 *	without_quorum		ticker				any
 *	stranding			failover worker		backends
 *	wal_keep_mb			failover worker		checkpointer
 *	wal_probes			ticker and failover worker, in turns
 *	followers, incarnations	walsenders		any
 *	proofs_made			walreceiver			walreceiver
 *	proofs_taken		walsenders			walsenders
 *	rules				ticker				any
 *	table				see peer_status.h
 *	loaded				see loaded_state.h
 *	own_lsn, committed	any					any
 *	consumer_withheld_ns	consumers			any
 *	doubt, abandoned	any					any
 *	has_unconfirmed		any					any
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
 * The state of a WAL probe, by which the ticker asks the failover worker what this server's WAL
 * holds just before a given position.
 *
 * The ticker must not wait for a disk, so it asks, and checks for the answer later.  There is no
 * lock: while the state is WAL_PROBE_ASKED, the probe's other fields belong to the failover worker,
 * and otherwise to the ticker.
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
	RaftPosition position;		/* not beyond the end of this server's WAL */

	/* The remaining fields are the failover worker's answer. */
	bool		is_on_history;	/* this server's timeline history contains the
								 * position */
	uint32		digest;			/* of the WAL before it; 0: pg_wal does not
								 * have that WAL */
	bool		is_base_backup; /* this server's data is a base backup that
								 * has never run as a primary */
} WalProbe;

/* The last proof of identity that the leader has accepted from a node's walreceiver. */
typedef struct TakenProof
{
	uint64		session;		/* session of the node that made the proof */
	uint32		serial;
} TakenProof;

/*
 * The state by which commits are slowed to the pace of the standbys' replay.  See
 * failover/replay/commit_pace.c.
 */
typedef struct CommitPace
{
	pg_atomic_uint64 rate;		/* set by the ticker, in bytes per second; 0:
								 * no pacing */
	pg_atomic_uint64 replayed;	/* replay position of the standby that sets
								 * the pace */
	pg_atomic_uint32 waiting;	/* commits that are waiting now */
	pg_atomic_uint64 spent_until_ns;	/* the time after this has not been
										 * used to pay for WAL */
	pg_atomic_uint64 passed_at_ns;	/* when the last commit finished its wait */

	/* The remaining fields are for monitoring. */
	pg_atomic_uint64 waited_at_ns;	/* when a commit last waited; 0: never */
	pg_atomic_uint64 paced_commits;
	pg_atomic_uint64 paced_ns;
} CommitPace;

/* A promoted leader is "stranded" when it has long waited for standbys to confirm its first record. */
typedef enum Stranding
{
	STRANDED_NOT = 0,
	STRANDED_IN_DOUBT,			/* it has commits that a failover might lose */
	STRANDED_READABLE			/* a quorum has had all of its commits */
} Stranding;

typedef struct FailoverState
{
	/*
	 * The GATE_ bits that say what the life cycle's current state permits.
	 * They change together with that state, under SharedState.lock.
	 */
	pg_atomic_uint32 gates;

	/*
	 * Whether this node was the leader at the end of the last pass of the
	 * ticker's main loop.
	 */
	pg_atomic_uint32 ticker_has_led;

	/* When the failover worker last began a pass of its main loop. */
	pg_atomic_uint64 turned_ns;

	/*
	 * The timeline to which the ticker has allowed the server to be promoted,
	 * or 0.  Once this is set, the server no longer counts as a standby, even
	 * if the promotion fails.
	 */
	pg_atomic_uint64 granted_timeline;

	/*
	 * The leader and term whose WAL this standby may confirm, as a packed
	 * RaftAckTarget.
	 */
	pg_atomic_uint64 ack_target;

	/*
	 * This node's incarnation when ack_target was last set.  It is written
	 * before ack_target.
	 */
	pg_atomic_uint64 incarnation;

	/*
	 * The STREAM_ID() of a WAL stream that has to end because another node
	 * leads now.
	 */
	pg_atomic_uint64 leaving;

	/*
	 * The end of the WAL that the walreceiver has read from its stream,
	 * whether or not it is on disk yet; 0 if it has read none since the
	 * stream began.
	 */
	pg_atomic_uint64 taken;

	/*
	 * The WAL between these two positions is the beginning of a single record
	 * that is not complete yet; see position_observe_incomplete().
	 */
	pg_atomic_uint64 incomplete_begin;
	pg_atomic_uint64 incomplete_end;

	/*
	 * The first timeline from which WAL was streamed before the server has
	 * durably recorded that it joined that timeline, or 0.  Positions from
	 * that timeline on are provisional.
	 */
	pg_atomic_uint32 unjoined_timeline;

	/* The timeline at which recovery aims, or 0 if it is not known yet. */
	pg_atomic_uint32 target_timeline;

	/* Set to 1 once recovery has made the data consistent; see position.h. */
	pg_atomic_uint32 is_consistent;

	/*
	 * The WAL position up to which this primary has written with
	 * commit_quorum off; 0 if it never has.
	 */
	pg_atomic_uint64 without_quorum;

	/*
	 * The local TCP port of the connection by which the ticker probes its own
	 * server; 0 if there is none.
	 */
	pg_atomic_uint32 probe_port;

	/* By node ID, the walsender that serves the node; 0 if none does. */
	pg_atomic_uint32 followers[RAFT_MAX_NODES];

	/*
	 * By node ID, the incarnation of the node that its walsender serves.  It
	 * is set together with "followers", under SharedState.lock, before the
	 * stream begins.
	 */
	pg_atomic_uint64 incarnations[RAFT_MAX_NODES];

	/*
	 * The serial number of the last proof of identity that this node's
	 * walreceiver has made, and by node ID the last proof that this node has
	 * accepted.  Both are guarded by SharedState.lock.  See
	 * failover/peer/member_name.h.
	 */
	uint32		proofs_made;
	TakenProof	proofs_taken[RAFT_MAX_NODES];

	/*
	 * The rule by which standbys count for commits is rules[rule_changes %
	 * 2]. The ticker writes a new rule into the other element, so no reader
	 * has to wait for it.
	 */
	pg_atomic_uint64 rule_changes;
	RaftCommitRule rules[2];

	/*
	 * By node ID, the probe of what this server's WAL holds at that node's
	 * position.
	 */
	WalProbe	wal_probes[RAFT_MAX_NODES];

	/* The status that the nodes report to each other about their servers. */
	PeerStatusTable status_table;

	LoadedState loaded;

	/*
	 * For walsenders_committed(): the WAL position from which it starts
	 * counting the standbys' copies, and the commit position that it last
	 * found.
	 */
	pg_atomic_uint64 own_lsn;
	pg_atomic_uint64 committed;

	/*
	 * Broadcast when "committed", or the published commit position, may have
	 * advanced.  The walsenders of consumers wait on it.
	 */
	ConditionVariable committed_changed;

	/*
	 * When a consumer of WAL last found that it had waited a long time for
	 * the commit position; 0 if none has.
	 */
	pg_atomic_uint64 consumer_withheld_ns;

	/*
	 * The number of backends that still wait for the confirmation of a commit
	 * although their clients were disconnected.
	 */
	pg_atomic_uint32 abandoned;

	/*
	 * The end of the newest commit that other sessions can see although it is
	 * not acknowledged, so that a failover may still lose it; 0 if there is
	 * none.
	 */
	pg_atomic_uint64 doubt;

	/* 1 once any commit has done without a quorum; see unconfirmed.h. */
	pg_atomic_uint32 has_unconfirmed;

	/* A Stranding, which means nothing once the server has GATE_OPEN. */
	pg_atomic_uint32 stranding;

	/* How much WAL checkpoints keep even if wal_keep_size is less. */
	pg_atomic_uint32 wal_keep_mb;

	CommitPace	pace;
} FailoverState;

/* Identifies a WAL stream by the walreceiver's process ID and the node from which it streams. */
#define STREAM_ID(pid, node_id)	((uint64) (uint32) (pid) << 32 | (uint32) (node_id))

/* Initializes the state when shared memory is created. */
extern void failover_state_init(FailoverState *state);

/*
 * Sets the leader and term whose WAL this standby may confirm from now on.  Ticker only.  If the
 * walreceiver still confirms a flush to the previous target, that flush was published before this
 * function returned.
 */
extern void failover_state_set_ack_target(FailoverState *state,
										  const RaftAckTarget *ack_target);

/*
 * Returns the leader and term whose WAL this standby may confirm.  The walreceiver calls this after
 * it has published a flush.
 */
extern RaftAckTarget failover_state_ack_target(FailoverState *state);

/*
 * Sets the rule by which standbys count for commits from now on.  Ticker only.  This is a full
 * memory barrier.
 */
extern void failover_state_set_rule(FailoverState *state, const RaftCommitRule *rule);

/*
 * Returns the commit rule that is in force, after a full memory barrier.  Under the initial rule,
 * nothing counts as committed.  The result points to a static copy, which the next call may change.
 */
extern const RaftCommitRule *failover_state_rule(FailoverState *state);

#endif							/* PG_LEADER_FAILOVER_STATE_H */
