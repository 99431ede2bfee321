/*-------------------------------------------------------------------------
 *
 * shared_state.c
 *		Creates what the processes of pg_leader share in main shared memory, and copies it for
 *		those who read it.
 *
 * The postmaster creates it when the server starts, and again after a crash
 * restart; every process uses it.  Locks: see shared_state.h.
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

/* Name of the segment and of the tranche of locks. */
#define SHARED_STATE_NAME	"pg_leader"

/* Locks of the tranche: SharedState.lock, ControlSlot.lock, Baseline.lock. */
#define SHARED_STATE_LOCKS	3

/*
 * How long a backend holds back for a waiting writer.  With a limit, the views
 * keep working if the writer waits for a process that has been stopped.
 */
#define YIELD_MS			20

/*
 * The ticker wakes and publishes every second, or twice in a heartbeat if that
 * is longer.  If it has not for so long, it hangs, for example in a write to
 * a sick disk, and what it published is history.
 */
#define PUBLISH_LATE_NS			(5 * CLOCK_NS_PER_S)

SharedState *shared_state = NULL;

static bool serves_clients = false;

/* ----------
 * Creation
 * ----------
 */

static void
request_memory(void)
{
	RequestAddinShmemSpace(MAXALIGN(sizeof(SharedState)));
	RequestNamedLWLockTranche(SHARED_STATE_NAME, SHARED_STATE_LOCKS);
}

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
	pg_atomic_init_u32(&state->session_signs.started, 0);
	pg_atomic_init_u32(&state->session_signs.failed, 0);
	pg_atomic_init_u32(&state->session_signs.commits, 0);
	pg_atomic_init_u64(&state->session_signs.failed_target, 0);
	pg_atomic_init_u64(&state->session_signs.logged_bytes, 0);
	pg_atomic_init_u64(&state->session_signs.line_ns, 0);
	pg_atomic_init_u64(&state->session_signs.early_line_ns, 0);
	pg_atomic_init_u32(&state->session_signs.trial_database, 0);
	pg_atomic_init_u32(&state->session_signs.trial_outcome, 0);
	pg_atomic_init_u32(&state->session_signs.target_outcome, 0);
}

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
	/* Those that serve no clients are few, and a failover depends on them. */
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

	/* A node may be added before the caller looks at the peers. */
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

void
shared_state_wake_ticker(void)
{
	Latch	   *latch = *(Latch *volatile *) &shared_state->ticker_latch;

	if (latch != NULL)
		SetLatch(latch);
}

bool
shared_state_read_addresses(uint64 *changes, KnownAddresses *copy)
{
	/* Most calls end here: names rarely move. */
	if (pg_atomic_read_u64(&shared_state->addresses_changes) == *changes)
		return false;

	shared_state_lock_shared();
	*copy = shared_state->addresses;
	*changes = pg_atomic_read_u64(&shared_state->addresses_changes);
	shared_state_unlock();
	return true;
}

/* ----------
 * The life cycle
 * ----------
 */

Lifecycle
lifecycle_read(void)
{
	Lifecycle	copy;

	shared_state_lock_shared();
	copy = shared_state->lifecycle;
	shared_state_unlock();
	return copy;
}

/* Changes are rare, so all writers share one bit of waiting_writers. */
Lifecycle *
lifecycle_lock(void)
{
	(void) shared_state_lock_exclusive(WORKER_FAILOVER, true);
	return &shared_state->lifecycle;
}

bool
lifecycle_has(uint32 gate)
{
	return (pg_atomic_read_u32(&shared_state->failover.gates) & gate) != 0;
}

WriteStatus
lifecycle_write_status(void)
{
	uint32		gates = pg_atomic_read_u32(&shared_state->failover.gates);

	if ((gates & (GATE_OPENING | GATE_WRITE)) == 0 ||
		lease_cell_valid_term(&shared_state->lease, NULL) == 0)
		return WRITES_REFUSED;
	if ((gates & GATE_ENDING) != 0)
		return WRITES_ENDING;
	return (gates & GATE_WRITE) != 0 ? WRITES_TAKEN : WRITES_DEFERRED;
}

/* Messages of libpq's have several lines, and monitoring may read only one. */
static void
append_to_line(char line[SHARED_NOTE_SIZE], const char *text)
{
	int			length = (int) strlen(line);

	for (; *text != '\0' && length < SHARED_NOTE_SIZE - 1; text++)
	{
		if (*text != '\t')
			line[length++] = *text == '\n' ? ' ' : *text;
	}
	line[length] = '\0';
}

void
failover_note_post(NoteTopic topic, PostedNote note)
{
	StoredNote	present = failover_note_read(topic);
	StoredNote	next = {.code = note.code,.login_failure = note.login_failure};

	append_to_line(next.sentence, note.text);
	next.text_length = (int) strlen(next.sentence);
	if (note.detail != NULL)
	{
		append_to_line(next.sentence, NOTE_SEPARATOR);
		append_to_line(next.sentence, note.detail);
	}
	if (next.code == present.code && next.text_length == present.text_length &&
		strcmp(next.sentence, present.sentence) == 0)
		return;
	(void) lifecycle_lock();
	shared_state->failover_notes[topic] = next;
	shared_state_unlock();
}

StoredNote
failover_note_read(NoteTopic topic)
{
	StoredNote	note;

	shared_state_lock_shared();
	note = shared_state->failover_notes[topic];
	shared_state_unlock();
	return note;
}

/* Not a table, so that the compiler notices a topic without a code. */
static FindingCode
code_of_topic(NoteTopic topic)
{
	switch (topic)
	{
		case NOTE_STANDBY:
			return FINDING_NOT_FOLLOWING;
		case NOTE_CONFIGURATION:
			return FINDING_CONFIGURATION_LOST;
		case NOTE_SHARED_CONFIG:
			return FINDING_CONFIG_REFUSED;
		case NOTE_PROPOSAL:
			return FINDING_CONFIG_UNCONFIRMED;
		case NOTE_SERVICE:
			return FINDING_CANNOT_SERVE;
		case NOTE_LOGIN:
			return FINDING_LOGIN_FAILED;
		case NOTE_DIFFERENCE:
			return FINDING_LIMITS_DIFFER;
		case NOTE_SWITCHOVER:
			return FINDING_SWITCHOVER_WAITING;
		case NOTE_RESTART:
			return FINDING_RESTART_IN_PROGRESS;
		case NOTE_KEPT_WAL:
			return FINDING_WAL_NOT_KEPT;
		case NOTE_SLOT_COPIES:
			return FINDING_SLOT_NOT_COPIED;
		case NOTE_SLOT_WAL:
			return FINDING_SLOT_LACKS_WAL;
		case NOTE_UNUSED_SLOTS:
			return FINDING_SLOT_UNUSED;
		case NOTE_TABLESPACES:
			return FINDING_TABLESPACE_MOVED;
		case NOTE_REJOIN:
			return FINDING_REJOIN_AT_RISK;
		case NOTE_HTTP:
			return FINDING_HTTP_NOT_LISTENING;
		case NOTE_HELD_WAL:
			return FINDING_WAL_HELD;
		case NOTE_ARCHIVE:
			return FINDING_ARCHIVE_PROBLEM;
	}
	pg_unreachable();
}

void
failover_note_set(NoteTopic topic, const char *sentence)
{
	PostedNote	note = {code_of_topic(topic), sentence};

	failover_note_post(topic, note);
}

void
failover_note_get(NoteTopic topic, char sentence[SHARED_NOTE_SIZE])
{
	StoredNote	note = failover_note_read(topic);

	memcpy(sentence, note.sentence, SHARED_NOTE_SIZE);
}

/* ----------
 * Statistics since the last reset
 *
 * Runs in any backend.  Locks: see shared_state.h.
 * ----------
 */

#define TOTALS_WORDS	(sizeof(Totals) / sizeof(uint64))

StaticAssertDecl(sizeof(Totals) % sizeof(uint64) == 0,
				 "totals must be nothing but uint64s");

static void
copy_counters(uint64 *copies, pg_atomic_uint64 *counters, int count)
{
	for (int i = 0; i < count; i++)
		copies[i] = pg_atomic_read_u64(&counters[i]);
}

/* All that was counted since the server's start. */
static void
read_totals(Totals *totals)
{
	ReceiverCounters *receiver = &shared_state->receiver;
	TickerCounters *ticker = &shared_state->ticker;
	SenderCounters *sender = &shared_state->sender;
	HookState  *hook = &shared_state->hook;

	shared_state_lock_shared();
	totals->core = shared_state->published.counters;
	shared_state_unlock();

	copy_counters(&totals->pipeline_starts,
				  &shared_state->workers[WORKER_TICKER].starts, 1);

	copy_counters(&totals->datagrams_received, &receiver->datagrams, 1);
	copy_counters(totals->received_by_type, receiver->by_type,
				  lengthof(receiver->by_type));
	copy_counters(totals->received_by_peer, receiver->by_peer,
				  RAFT_MAX_NODES);
	copy_counters(totals->dropped, receiver->dropped, WIRE_DROP_REASONS);

	copy_counters(&totals->datagrams_sent, &sender->datagrams, 1);
	copy_counters(totals->sent_by_type, sender->by_type,
				  lengthof(sender->by_type));
	copy_counters(totals->sent_by_peer, sender->by_peer, RAFT_MAX_NODES);
	copy_counters(&totals->send_errors, &sender->errors, 1);
	copy_counters(&totals->exit_resignation, &sender->exit_resignation, 1);

	copy_counters(&totals->outbox_full, &ticker->outbox_full, 1);
	copy_counters(&totals->state_writes, &ticker->state_writes, 1);
	copy_counters(&totals->state_write_ns, &ticker->state_write_ns, 1);

	copy_counters(&totals->hook_runs, &hook->runs, 1);
	copy_counters(&totals->hook_failures, &hook->failures, 1);
	copy_counters(&totals->hook_timeouts, &hook->timeouts, 1);
	copy_counters(&totals->hook_retries, &hook->retries, 1);
	copy_counters(&totals->hook_skipped, &hook->skipped, 1);
	copy_counters(&totals->hook_run_ns, &hook->run_ns, 1);

	copy_counters(&totals->log_events_lost, &shared_state->logger.lost, 1);
}

void
statistics_read(Statistics *statistics)
{
	Baseline   *baseline = &shared_state->baseline;
	uint64	   *words = (uint64 *) &statistics->totals;
	const uint64 *base = (const uint64 *) &baseline->totals;

	/* The lock is held throughout: else a reset in between would go below 0. */
	LWLockAcquire(baseline->lock, LW_SHARED);
	read_totals(&statistics->totals);
	for (size_t i = 0; i < TOTALS_WORDS; i++)
		words[i] -= base[i];
	statistics->reset_at = baseline->reset_at;

	copy_counters(&statistics->inbox_max, &shared_state->receiver.inbox_max, 1);
	copy_counters(&statistics->outbox_max, &shared_state->ticker.outbox_max, 1);
	copy_counters(&statistics->state_write_max_ns,
				  &shared_state->ticker.state_write_max_ns, 1);
	copy_counters(&statistics->late_max_ns,
				  &shared_state->ticker.late_max_ns, 1);
	copy_counters(&statistics->hook_run_max_ns,
				  &shared_state->hook.run_max_ns, 1);
	LWLockRelease(baseline->lock);
}

void
statistics_reset(void)
{
	Baseline   *baseline = &shared_state->baseline;

	LWLockAcquire(baseline->lock, LW_EXCLUSIVE);
	read_totals(&baseline->totals);
	pg_atomic_write_u64(&shared_state->receiver.inbox_max, 0);
	pg_atomic_write_u64(&shared_state->ticker.outbox_max, 0);
	pg_atomic_write_u64(&shared_state->ticker.state_write_max_ns, 0);
	pg_atomic_write_u64(&shared_state->ticker.late_max_ns, 0);
	pg_atomic_write_u64(&shared_state->hook.run_max_ns, 0);
	baseline->reset_at = GetCurrentTimestamp();
	LWLockRelease(baseline->lock);
}
