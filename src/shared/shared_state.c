/*-------------------------------------------------------------------------
 *
 * shared_state.c
 *		Creates the state that the processes of pg_leader share in main shared memory, and copies it
 *		for readers.
 *
 * The postmaster creates the state when the server starts, and again after a crash.  Every process
 * uses it.  For the locks, see shared_state.h.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "internals/shmem_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/shmem.h"
#include "utils/timestamp.h"

/* The name of the shared memory segment, and of the tranche of LWLocks. */
#define SHARED_STATE_NAME	"pg_leader"

/* The number of locks in the tranche: SharedState.lock, ControlSlot.lock and Baseline.lock. */
#define SHARED_STATE_LOCKS	3

/*
 * The longest time for which a backend delays its read in favor of a waiting writer.  The limit
 * keeps the views working if the writer itself waits for a stopped process.
 */
#define YIELD_MS			20

/*
 * The age at which the published state counts as stale, unless three heartbeat intervals are
 * longer.  The ticker publishes every second, or every half heartbeat interval if that is longer.
 * If it has not for this long, it hangs, for example in a write to a failing disk.
 */
#define PUBLISH_LATE_NS			(5 * CLOCK_NS_PER_S)

SharedState *shared_state = NULL;

static bool serves_clients = false;

/* ----------
 * Creation
 * ----------
 */

/* Requests the shared memory and the locks, at the server's start. */
static void
request_memory(void)
{
	RequestAddinShmemSpace(MAXALIGN(sizeof(SharedState)));
	RequestNamedLWLockTranche(SHARED_STATE_NAME, SHARED_STATE_LOCKS);
}

/* Initializes an array of atomic counters to 0. */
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
	change_init(&receiver->source_changes);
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
	hook->listener.newest.leader_id = RAFT_NO_NODE;
	hook->listener.newest.old_leader = RAFT_NO_NODE;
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

/* Initializes all of the newly allocated shared state. */
static void
init_state(SharedState *state)
{
	LWLockPadded *locks = GetNamedLWLockTranche(SHARED_STATE_NAME);

	clock_begin();
	memset(state, 0, sizeof(*state));

	lease_cell_init(&state->lease);
	for (int i = 0; i < WORKER_KINDS; i++)
	{
		pg_atomic_init_u32(&state->workers[i].pid, 0);
		pg_atomic_init_u64(&state->workers[i].starts, 0);
	}
	state->lock = &locks[0].lock;
	pg_atomic_init_u32(&state->waiting_writers, 0);
	pg_atomic_init_u64(&state->addresses_changes, 0);
	ConditionVariableInit(&state->changed);
	change_init(&state->members.changes);
	change_init(&state->names.changes);
	pg_atomic_init_u32(&state->names.renames, 0);

	control_slot_init(&state->control, &locks[1].lock);
	init_receiver_counters(&state->receiver);
	init_ticker_counters(&state->ticker);
	init_sender_counters(&state->sender);
	init_hook_state(&state->hook);
	pg_atomic_init_u32(&state->logger.pid, 0);
	init_counters(&state->logger.lost, 1);
	state->baseline.lock = &locks[2].lock;
	state->baseline.reset_at = GetCurrentTimestamp();
	history_init(&state->history);
	state->lifecycle.since = GetCurrentTimestamp();
	state->lifecycle.since_ns = state->lifecycle.progress_ns = clock_now_ns();
	failover_state_init(&state->failover);
	pg_atomic_init_u32(&state->stale_checks, 0);
	pg_atomic_init_u64(&state->leaving_cluster, 0);
	pg_atomic_init_u32(&state->departed_peer, 0);
	pg_atomic_init_u32(&state->session_signs.started, 0);
	pg_atomic_init_u32(&state->session_signs.late, 0);
	pg_atomic_init_u32(&state->session_signs.failed, 0);
	pg_atomic_init_u32(&state->session_signs.commits, 0);
	pg_atomic_init_u64(&state->session_signs.failed_target, 0);
	pg_atomic_init_u64(&state->session_signs.finished_line_ns, 0);
	pg_atomic_init_u64(&state->session_signs.line_ns, 0);
	pg_atomic_init_u64(&state->session_signs.early_line_ns, 0);
	pg_atomic_init_u32(&state->session_signs.canary_database, 0);
	pg_atomic_init_u32(&state->session_signs.canary_outcome, 0);
	pg_atomic_init_u32(&state->session_signs.target_outcome, 0);
}

/* Allocates and initializes the shared state, or attaches to it if it exists already. */
static void
create_state(void)
{
	bool		found;

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	shared_state = ShmemInitStruct(SHARED_STATE_NAME, sizeof(SharedState),
								   &found);
	if (!found)
		init_state(shared_state);
	members_attach(&shared_state->members);
	LWLockRelease(AddinShmemInitLock);
}

void
shared_state_install_hooks(void)
{
	shmem_hook_on_request(request_memory);
	shmem_hook_on_startup(create_state);
}

void
shared_state_forget(void)
{
	shared_state = NULL;
	members_attach(NULL);
}

/* ----------
 * What ticker and launcher publish
 * ----------
 */

uint32
shared_state_worker_pid(WorkerKind kind)
{
	return pg_atomic_read_u32(&shared_state->workers[kind].pid);
}

bool
shared_state_is_live(const PublishedState *state)
{
	uint64		limit_ns = Max(PUBLISH_LATE_NS,
							   3 * state->raft.timings.heartbeat_interval_ns);

	return state->valid && state->ticker_pid != 0 &&
		(uint32) state->ticker_pid == shared_state_worker_pid(WORKER_TICKER) &&
		clock_elapsed_ns(state->published_ns, clock_now_ns()) <= limit_ns;
}

void
shared_state_serve_clients(void)
{
	serves_clients = true;
}

void
shared_state_lock_shared(void)
{
	/*
	 * Backends and the HTTP worker first yield, for up to YIELD_MS, to
	 * processes that wait to take the lock exclusively.  The other workers do
	 * not, because they are few, and a failover depends on them.
	 */
	if (OidIsValid(MyDatabaseId) || serves_clients)
	{
		for (int ms = 0; ms < YIELD_MS &&
			 pg_atomic_read_u32(&shared_state->waiting_writers) != 0; ms++)
			pg_usleep(1000L);
	}
	LWLockAcquire(shared_state->lock, LW_SHARED);
}

bool
shared_state_lock_exclusive(WorkerKind writer, bool wait)
{
	uint32		bit = 1U << writer;

	if (!LWLockConditionalAcquire(shared_state->lock, LW_EXCLUSIVE))
	{
		pg_atomic_fetch_or_u32(&shared_state->waiting_writers, bit);
		if (!wait)
			return false;
		LWLockAcquire(shared_state->lock, LW_EXCLUSIVE);
	}
	pg_atomic_fetch_and_u32(&shared_state->waiting_writers, ~bit);
	return true;
}

void
shared_state_unlock(void)
{
	LWLockRelease(shared_state->lock);
}

bool
shared_state_read(PublishedState *copy)
{
	size_t		size;

	shared_state_lock_shared();
	size = offsetof(PublishedState, peers) + members_count() * sizeof(RaftPeerView);
	memcpy(copy, &shared_state->published, size);
	shared_state_unlock();

	/*
	 * Zero the remaining peers, because a node may be added before the caller
	 * looks at them.
	 */
	memset((char *) copy + size, 0, sizeof(*copy) - size);
	return copy->valid;
}

int32
shared_state_acting_leader(uint64 above_term)
{
	PublishedState published;
	int32		leader_id = RAFT_NO_NODE;

	(void) shared_state_read(&published);
	if (shared_state_is_live(&published) &&
		published.raft.leader_term > above_term)
		leader_id = published.raft.acting_leader;
	if (leader_id == guc_node_id &&
		lease_cell_valid_term(&shared_state->lease, NULL) <= above_term)
		return RAFT_NO_NODE;
	return leader_id;
}

static void
set_latch_of(WorkerKind kind)
{
	Latch	   *latch = *(Latch *volatile *) &shared_state->workers[kind].latch;
	uint32		pid = shared_state_worker_pid(kind);

	if (latch != NULL && pid != 0 && pid != (uint32) MyProcPid)
		SetLatch(latch);
}

void
shared_state_wake_ticker(void)
{
	set_latch_of(WORKER_TICKER);
}

void
shared_state_announce_change(void)
{
	/* A worker that starts now is either seen below, or sees the change. */
	pg_memory_barrier();
	set_latch_of(WORKER_FAILOVER);
	set_latch_of(WORKER_HOOK_RUNNER);
	ConditionVariableBroadcast(&shared_state->changed);
}

bool
shared_state_read_addresses(uint64 *changes, KnownAddresses *copy)
{
	/*
	 * The nodes' addresses rarely change, so most calls return here without
	 * the lock.
	 */
	if (pg_atomic_read_u64(&shared_state->addresses_changes) == *changes)
		return false;

	shared_state_lock_shared();
	*copy = shared_state->addresses;
	*changes = pg_atomic_read_u64(&shared_state->addresses_changes);
	shared_state_unlock();
	return true;
}
