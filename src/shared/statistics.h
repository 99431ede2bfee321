/*-------------------------------------------------------------------------
 *
 * statistics.h
 *		What the workers have counted, since the statistics were last reset.
 *
 * The workers' counters only grow while the server runs, and no worker ever
 * waits for those who read or reset them: a reset keeps what they were at that
 * moment, and a reader subtracts it, so that no increment is lost.  Maxima
 * are set to 0.  Any backend.
 *
 * Locks: the baseline's, shared to read and exclusive to reset; inside it,
 * SharedState.lock.
 *
 *-------------------------------------------------------------------------
 */
#ifndef PG_LEADER_STATISTICS_H
#define PG_LEADER_STATISTICS_H

#include "datatype/timestamp.h"
#include "raft/raft.h"
#include "storage/lwlock.h"
#include "wire/wire.h"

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

typedef struct Statistics
{
	Totals		totals;			/* since reset_at */
	uint64		inbox_max;		/* messages; likewise */
	uint64		outbox_max;
	uint64		state_write_max_ns;
	uint64		late_max_ns;
	uint64		hook_run_max_ns;
	TimestampTz reset_at;		/* or the server's start */
} Statistics;

extern void statistics_read(Statistics *statistics);
extern void statistics_reset(void);

#endif							/* PG_LEADER_STATISTICS_H */
