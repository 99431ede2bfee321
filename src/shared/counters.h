/*-------------------------------------------------------------------------
 *
 * counters.h
 *		The workers' counters, and the state that a worker leaves for the next process of its kind.
 *
 * Each worker writes only its own counters.  Other processes read the atomic ones, and may reset
 * the maxima to 0 (statistics.h).  All other counters only grow while the server runs.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_COUNTERS_H
#define PG_LEADER_COUNTERS_H

#include "datatype/timestamp.h"
#include "port/atomics.h"
#include "raft/raft.h"
#include "shared/change_count.h"
#include "storage/lwlock.h"
#include "wire/wire.h"

/* Holds a numeric IPv6 address with its scope and its port. */
#define DROP_SOURCE_SIZE	80

/* The last message that has neither this node's secret nor the address of a peer. */
typedef struct Stranger
{
	uint64		at_ns;			/* 0: there was none */
	char		host[DROP_SOURCE_SIZE];
} Stranger;

/* Counted by the receiver. */
typedef struct ReceiverCounters
{
	pg_atomic_uint64 datagrams; /* all received, even if dropped later */
	pg_atomic_uint64 by_type[RAFT_MESSAGE_TYPE_LAST + 1];	/* handed to the ticker,
															 * by RaftMessageType */
	pg_atomic_uint64 by_peer[RAFT_MAX_NODES];	/* handed to the ticker, by
												 * sender */
	pg_atomic_uint64 inbox_max; /* greatest number of messages in the inbox */
	pg_atomic_uint64 dropped[WIRE_DROP_REASONS];	/* by WireDrop */

	/*
	 * For each peer, the reason for which its datagram was last dropped (a
	 * WireDrop, or WIRE_OK if none was), and the time of that by clock.h. The
	 * views use these to explain why a peer is not heard.
	 */
	pg_atomic_uint32 peer_drop[RAFT_MAX_NODES];
	pg_atomic_uint64 peer_drop_ns[RAFT_MAX_NODES];

	/*
	 * For WIRE_DROP_ADDRESS, the address of a recent datagram with a valid
	 * signature, or empty.  That is only a hint, as anybody who has recorded
	 * such a datagram can send it again from an address of their choice.
	 */
	ChangeCount source_changes;
	char		peer_source[RAFT_MAX_NODES][DROP_SOURCE_SIZE];
	Stranger	stranger;		/* also guarded by source_changes */
} ReceiverCounters;

/* Counted by the ticker. */
typedef struct TickerCounters
{
	pg_atomic_uint64 outbox_full;	/* messages dropped as the outbox was full */
	pg_atomic_uint64 outbox_max;	/* greatest number of messages in the
									 * outbox */
	pg_atomic_uint64 state_writes;
	pg_atomic_uint64 state_write_ns;	/* total time of these writes */
	pg_atomic_uint64 state_write_max_ns;
	pg_atomic_uint64 late_max_ns;	/* the most by which it overslept a
									 * deadline */
} TickerCounters;

/* Counted by the sender. */
typedef struct SenderCounters
{
	pg_atomic_uint64 datagrams; /* handed to the network */
	pg_atomic_uint64 by_type[RAFT_MESSAGE_TYPE_LAST + 1];	/* by RaftMessageType */
	pg_atomic_uint64 by_peer[RAFT_MAX_NODES];	/* by addressee */
	pg_atomic_uint64 errors;	/* datagrams that the network refused */
	pg_atomic_uint64 exit_resignation;	/* resignations sent when the sender
										 * exited */
} SenderCounters;

/* Buffer size for the name of a RaftRole or a RaftReason. */
#define LEADER_CHANGE_WORD_SIZE	64

/* A change of the leader, as it is delivered to a listener (hook/leader_change.h). */
typedef struct LeaderChange
{
	uint64		sequence;		/* 0: no change yet; grows by more than 1 if
								 * changes were too brief to be seen */
	int32		leader_id;		/* RAFT_NO_NODE: none is known */
	int32		leader_port;	/* its PostgreSQL port; 0: not known */
	uint64		term;			/* the leader's term; without a leader, the
								 * greater of this node's and the last
								 * leader's */
	char		role[LEADER_CHANGE_WORD_SIZE];	/* this node's role */
	char		reason[LEADER_CHANGE_WORD_SIZE];	/* why that role last
													 * changed */

	int32		old_leader;		/* the last leader that was delivered to the
								 * listener before; or RAFT_NO_NODE */
	uint64		skipped;		/* changes since then that were not delivered */
} LeaderChange;

/*
 * The progress of a worker that acts on changes of the leader.  It is in shared memory so that the
 * worker's next process can continue from there.  Only that worker writes it, and its processes
 * never overlap.
 */
typedef struct LeaderListener
{
	LeaderChange newest;
	uint64		seen_changes;	/* published.leader_changes when "newest" was
								 * recorded */
	uint64		begun_sequence; /* number of the change that was begun last */
	uint64		finished_sequence;	/* number of the one that was finished
									 * last */
} LeaderListener;

/* The hook runner's progress through the changes of the leader, and its counters. */
typedef struct HookState
{
	TimestampTz start;			/* when sequence numbers began at 1 */
	LeaderListener listener;

	pg_atomic_uint64 runs;		/* runs begun, including retries */
	pg_atomic_uint64 failures;	/* runs that returned a status other than 0,
								 * timed out, or could not start */
	pg_atomic_uint64 timeouts;	/* runs that exceeded the time limit */
	pg_atomic_uint64 retries;	/* retries of failed runs */
	pg_atomic_uint64 skipped;	/* changes that were superseded before they
								 * got a run */
	pg_atomic_uint64 run_ns;	/* total time of all runs */
	pg_atomic_uint64 run_max_ns;	/* duration of the longest run */
	pg_atomic_uint64 last_run_ns;	/* duration of the last finished run */
	pg_atomic_uint32 last_status;	/* that run's exit status */
	pg_atomic_uint64 last_sequence; /* number of that run's change */
} HookState;

/* The state of the algorithm log, as the ticker publishes it. */
typedef struct LoggerState
{
	pg_atomic_uint32 pid;		/* the child that writes the log; 0: none runs */
	pg_atomic_uint64 lost;		/* events that could not be logged */
	uint64		untold;			/* lost events that the log has not reported
								 * yet */
} LoggerState;

/*
 * A copy of all counters that only grow while the server runs.  It must consist of nothing but
 * uint64s, because one copy is subtracted from another word by word.  Times are in nanoseconds.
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

/*
 * The counters' values at the last reset, which are subtracted from the statistics that users see.
 */
typedef struct Baseline
{
	LWLock	   *lock;			/* guards the other fields */
	TimestampTz reset_at;
	Totals		totals;			/* the counters at reset_at */
} Baseline;

/*
 * Raises *maximum to "value" if that is greater.  The only other writer is a reset of the
 * statistics to 0, so no atomic exchange is needed: in a race, the value is either lost or kept, as
 * if it had come just before or after the reset.
 */
static inline void
counters_raise(pg_atomic_uint64 *maximum, uint64 value)
{
	if (value > pg_atomic_read_u64(maximum))
		pg_atomic_write_u64(maximum, value);
}

#endif							/* PG_LEADER_COUNTERS_H */
