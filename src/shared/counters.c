/*-------------------------------------------------------------------------
 *
 * counters.c
 *		What each worker counts, and keeps for its successor.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "shared/counters.h"
#include "utils/timestamp.h"

/* Set "count" counters to 0. */
static void
init_counters(pg_atomic_uint64 *counters, int count)
{
	for (int i = 0; i < count; i++)
		pg_atomic_init_u64(&counters[i], 0);
}

static void
init_receiver_counters(ReceiverCounters *receiver)
{
	init_counters(&receiver->datagrams, 1);
	init_counters(receiver->by_type, lengthof(receiver->by_type));
	init_counters(receiver->by_peer, RAFT_MAX_NODES);
	init_counters(&receiver->inbox_max, 1);
	init_counters(receiver->dropped, WIRE_DROP_REASONS);
	init_counters(receiver->peer_drop_ns, RAFT_MAX_NODES);
	for (int i = 0; i < RAFT_MAX_NODES; i++)
		pg_atomic_init_u32(&receiver->peer_drop[i], WIRE_OK);
}

static void
init_ticker_counters(TickerCounters *ticker)
{
	init_counters(&ticker->outbox_full, 1);
	init_counters(&ticker->outbox_max, 1);
	init_counters(&ticker->state_writes, 1);
	init_counters(&ticker->state_write_ns, 1);
	init_counters(&ticker->state_write_max_ns, 1);
	init_counters(&ticker->late_max_ns, 1);
}

static void
init_sender_counters(SenderCounters *sender)
{
	init_counters(&sender->datagrams, 1);
	init_counters(sender->by_type, lengthof(sender->by_type));
	init_counters(sender->by_peer, RAFT_MAX_NODES);
	init_counters(&sender->errors, 1);
	init_counters(&sender->exit_resignation, 1);
}

static void
init_hook_state(HookState *hook)
{
	hook->start = GetCurrentTimestamp();
	leader_change_init(&hook->listener);
	init_counters(&hook->runs, 1);
	init_counters(&hook->failures, 1);
	init_counters(&hook->timeouts, 1);
	init_counters(&hook->retries, 1);
	init_counters(&hook->skipped, 1);
	init_counters(&hook->run_ns, 1);
	init_counters(&hook->run_max_ns, 1);
	init_counters(&hook->last_run_ns, 1);
	pg_atomic_init_u32(&hook->last_status, 0);
	init_counters(&hook->last_sequence, 1);
}

void
counters_init(ReceiverCounters *receiver, TickerCounters *ticker,
			  SenderCounters *sender, HookState *hook, LoggerState *logger)
{
	init_receiver_counters(receiver);
	init_ticker_counters(ticker);
	init_sender_counters(sender);
	init_hook_state(hook);
	pg_atomic_init_u32(&logger->pid, 0);
	init_counters(&logger->lost, 1);
}
