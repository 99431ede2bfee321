/*-------------------------------------------------------------------------
 *
 * counters.h
 *		What each worker counts, and keeps for its successor.
 *
 * Each worker writes its own; others read the atomics, and set maxima to 0
 * (shared_state.h).  They only grow while the server runs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COUNTERS_H
#define PG_LEADER_COUNTERS_H

#include "datatype/timestamp.h"
#include "port/atomics.h"
#include "raft/raft.h"
#include "storage/lwlock.h"
#include "wire/wire.h"

/* Counted by the receiver. */
typedef struct ReceiverCounters
{
	pg_atomic_uint64 datagrams; /* received, whatever became of them */
	pg_atomic_uint64 by_type[RAFT_MESSAGE_TYPE_LAST + 1];	/* handed to the ticker,
															 * by RaftMessageType */
	pg_atomic_uint64 by_peer[RAFT_MAX_NODES];	/* likewise, by sender */
	pg_atomic_uint64 inbox_max; /* greatest number of messages in the inbox */
	pg_atomic_uint64 dropped[WIRE_DROP_REASONS];	/* by WireDrop */

	/*
	 * Why a peer's datagrams were last refused (WireDrop, WIRE_OK if they
	 * were not) and when, by clock.h: so that the views can say why a peer is
	 * not counted.
	 */
	pg_atomic_uint32 peer_drop[RAFT_MAX_NODES];
	pg_atomic_uint64 peer_drop_ns[RAFT_MAX_NODES];
} ReceiverCounters;

/* Counted by the ticker. */
typedef struct TickerCounters
{
	pg_atomic_uint64 outbox_full;	/* messages dropped before the sender */
	pg_atomic_uint64 outbox_max;	/* greatest number of messages in the
									 * outbox */
	pg_atomic_uint64 state_writes;
	pg_atomic_uint64 state_write_ns;	/* total */
	pg_atomic_uint64 state_write_max_ns;
	pg_atomic_uint64 late_max_ns;	/* longest time it woke too late */
} TickerCounters;

/* Counted by the sender. */
typedef struct SenderCounters
{
	pg_atomic_uint64 datagrams; /* handed to the network */
	pg_atomic_uint64 by_type[RAFT_MESSAGE_TYPE_LAST + 1];	/* by RaftMessageType */
	pg_atomic_uint64 by_peer[RAFT_MAX_NODES];	/* by addressee */
	pg_atomic_uint64 errors;	/* refused by it */
	pg_atomic_uint64 exit_resignation;	/* resignations sent at the end */
} SenderCounters;

/* Room for a RaftRole's or RaftReason's words. */
#define LEADER_CHANGE_WORD_SIZE	64

typedef struct LeaderChange
{
	uint64		sequence;		/* 0: there are none yet; grows with each
								 * change, by more if some were too brief to
								 * be seen */
	int32		leader_id;		/* RAFT_NO_NODE: none is known */
	int32		leader_port;	/* its PostgreSQL port; 0: not known */
	uint64		term;			/* the leader's; without one, this node's or
								 * the last leader's, whichever is greater */
	char		role[LEADER_CHANGE_WORD_SIZE];	/* this node's */
	char		reason[LEADER_CHANGE_WORD_SIZE];	/* why it changed */

	int32		old_leader;		/* last leader that the listener was told of
								 * before; RAFT_NO_NODE: none */
	uint64		skipped;		/* changes since then of which it was not */
} LeaderChange;

/*
 * What a listener has to know of its predecessor.  It alone writes this;
 * another one begins only when it has ended.
 */
typedef struct LeaderListener
{
	LeaderChange newest;
	uint64		seen_changes;	/* published.leader_changes up to which
								 * "newest" has it all */
	uint64		begun_sequence; /* of the change that it has begun last */
	uint64		finished_sequence;	/* and finished */
} LeaderListener;

/* What the hook runner has been told, and its counters. */
typedef struct HookState
{
	TimestampTz start;			/* when sequence numbers began at 1 */
	LeaderListener listener;

	pg_atomic_uint64 runs;		/* begun, repetitions included */
	pg_atomic_uint64 failures;	/* ended with a status other than 0, time-outs
								 * included; or could not begin */
	pg_atomic_uint64 timeouts;	/* ended as they took too long */
	pg_atomic_uint64 retries;	/* repetitions of failed ones */
	pg_atomic_uint64 skipped;	/* changes that no run has told of, as newer
								 * ones came */
	pg_atomic_uint64 run_ns;	/* total time of all runs */
	pg_atomic_uint64 run_max_ns;	/* of the longest */
	pg_atomic_uint64 last_run_ns;	/* of the last one that has ended */
	pg_atomic_uint32 last_status;	/* its exit status, as a shell tells it */
	pg_atomic_uint64 last_sequence; /* what it told of */
} HookState;

/* What the ticker tells of the algorithm log. */
typedef struct LoggerState
{
	pg_atomic_uint32 pid;		/* of the child that writes it; 0: none runs */
	pg_atomic_uint64 lost;		/* events that are not in it */
	uint64		untold;			/* of these, those that no line tells of yet */
} LoggerState;

/*
 * Whatever is counted and only grows while the server runs: nothing but
 * uint64s, so that one can be subtracted from another.  Times in nanoseconds.
 */
typedef struct Totals
{
	RaftCounters core;
	uint64		pipeline_starts;
	uint64		datagrams_received;
	uint64		received_by_type[RAFT_MESSAGE_TYPE_LAST + 1];
	uint64		received_by_peer[RAFT_MAX_NODES];
	uint64		dropped[WIRE_DROP_REASONS];
	uint64		datagrams_sent;
	uint64		sent_by_type[RAFT_MESSAGE_TYPE_LAST + 1];
	uint64		sent_by_peer[RAFT_MAX_NODES];
	uint64		send_errors;
	uint64		exit_resignation;
	uint64		outbox_full;
	uint64		state_writes;
	uint64		state_write_ns;
	uint64		hook_runs;
	uint64		hook_failures;
	uint64		hook_timeouts;
	uint64		hook_retries;
	uint64		hook_skipped;
	uint64		hook_run_ns;
	uint64		log_events_lost;
} Totals;

/* Where the statistics that users see begin. */
typedef struct Baseline
{
	LWLock	   *lock;			/* guards the rest */
	TimestampTz reset_at;
	Totals		totals;			/* as they were then */
} Baseline;

/*
 * Raise a maximum, whose only other writer is whoever resets it to 0: a value
 * that was compared before the reset may be left out or stay, as if it had
 * come just before or after.
 */
static inline void
counters_raise(pg_atomic_uint64 *maximum, uint64 value)
{
	if (value > pg_atomic_read_u64(maximum))
		pg_atomic_write_u64(maximum, value);
}

#endif							/* PG_LEADER_COUNTERS_H */
