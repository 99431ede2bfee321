/*-------------------------------------------------------------------------
 *
 * shared_fixture.h
 *		The shared memory of a server, for unit tests that run without one: the
 *		real shared_state.c, on a clock that the test sets.
 *
 * For one source file of a program only, behind cmocka.h.  The test is a
 * process of node SELF of three; it publishes what the ticker would.
 *
 *-------------------------------------------------------------------------
 */
#ifndef SHARED_FIXTURE_H
#define SHARED_FIXTURE_H

#include "internals/shmem_hook.h"
#include "port/clock.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "postmaster/postmaster.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/shmem.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#define SELF				0
#define NODE_COUNT			3
#define SELF_PORT			5432
#define PEER_PORT			6000	/* and the peer's id */
#define TICKER_PID			4711

/* The time, by clock.h. */
static uint64 now_ns;

/* What the code under test holds. */
static int	locks_taken;

/* The server frees with a memory context what was allocated in it. */
extern const char *__asan_default_options(void);

const char *
__asan_default_options(void)
{
	return "detect_leaks=0";
}

/* What it needs of the server. */
int			PostPortNumber = SELF_PORT;
BackendType MyBackendType = B_BG_WORKER;
int			MyProcPid;
Oid			MyDatabaseId = InvalidOid;
volatile sig_atomic_t InterruptPending = false;
LWLockPadded *MainLWLockArray;

void
shmem_hook_on_request(ShmemCallback request)
{
}

/* Shared memory is created at once. */
void
shmem_hook_on_startup(ShmemCallback startup)
{
	startup();
}

uint64_t
clock_now_ns(void)
{
	return now_ns;
}

void
clock_begin(void)
{
}

TimestampTz
GetCurrentTimestamp(void)
{
	return (TimestampTz) (now_ns / CLOCK_NS_PER_US);
}

void
ProcessInterrupts(void)
{
}

MemoryContext
AllocSetContextCreateInternal(MemoryContext parent, const char *name,
							  Size minContextSize, Size initBlockSize,
							  Size maxBlockSize)
{
	return NULL;
}

void
MemoryContextReset(MemoryContext context)
{
}

void
RequestAddinShmemSpace(Size size)
{
}

void
RequestNamedLWLockTranche(const char *tranche_name, int num_lwlocks)
{
}

LWLockPadded *
GetNamedLWLockTranche(const char *tranche_name)
{
	static LWLockPadded locks[3];

	return locks;
}

void *
ShmemInitStruct(const char *name, Size size, bool *foundPtr)
{
	*foundPtr = false;
	return calloc(1, size);
}

bool
LWLockAcquire(LWLock *lock, LWLockMode mode)
{
	locks_taken++;
	return true;
}

bool
LWLockConditionalAcquire(LWLock *lock, LWLockMode mode)
{
	return LWLockAcquire(lock, mode);
}

void
LWLockRelease(LWLock *lock)
{
	assert_true(locks_taken > 0);
	locks_taken--;
}

void
ConditionVariableInit(ConditionVariable *cv)
{
}

void
ConditionVariableBroadcast(ConditionVariable *cv)
{
}

void
SetLatch(Latch *latch)
{
}

/* The server starts, with a ticker that has published nothing yet. */
static void
shared_fixture_begin(void)
{
	static LWLockPadded main_locks[NUM_FIXED_LWLOCKS];

	locks_taken = 0;
	MainLWLockArray = main_locks;
	now_ns = 1000 * CLOCK_NS_PER_S;
	guc_node_id = SELF;
	guc_peers.count = NODE_COUNT;
	shared_state_install_hooks();
	pg_atomic_write_u32(&shared_state->workers[WORKER_TICKER].pid, TICKER_PID);
	for (int id = 0; id < NODE_COUNT; id++)
		shared_state->published.peers[id].advertised_port = PEER_PORT + id;
}

static void
shared_fixture_end(void)
{
	int			held = locks_taken;

	/* First what the next test needs, as a check that fails does not return. */
	locks_taken = 0;
	free(shared_state);
	shared_state_forget();
	assert_int_equal(held, 0);
}

/* The server is in that state of its life cycle. */
static pg_attribute_unused()
void
shared_fixture_enter(ServerState state)
{
	pg_atomic_uint32 *gates = &shared_state->failover.gates;

	shared_state->lifecycle.state = state;
	pg_atomic_write_u32(gates, lifecycle_gates(state, pg_atomic_read_u32(gates)));
}

/* The ticker tells that it lives. */
static void
shared_fixture_refresh(void)
{
	shared_state->published.published_ns = now_ns;
}

/*
 * The ticker publishes that this node knows that leader, of that term; of
 * itself, that it holds the lease for so long.  RAFT_NO_NODE: there is none,
 * and the node's own term is that.
 */
static pg_attribute_unused()
void
shared_fixture_publish(int32 leader_id, uint64 term, uint64 lease_ns)
{
	PublishedState *published = &shared_state->published;
	RaftView   *view = &published->raft;
	PublishedState former = *published;
	uint64		old_term = view->lease_term;

	if (old_term != 0 && (lease_ns == 0 || old_term != term))
		lease_cell_revoke(&shared_state->lease, old_term);
	memset(view, 0, sizeof(*view));
	view->term = term;
	view->role = leader_id == SELF ? RAFT_LEADER : RAFT_FOLLOWER;
	view->role_reason = leader_id == RAFT_NO_NODE ?
		RAFT_REASON_ELECTION_TIMEOUT : RAFT_REASON_HEARTBEAT;
	view->leader_id = view->acting_leader = leader_id;
	view->leader_term = leader_id == RAFT_NO_NODE ? 0 : term;
	view->timings.heartbeat_interval_ns = 100 * CLOCK_NS_PER_MS;
	if (leader_id == SELF && lease_ns == 0)
		view->acting_leader = RAFT_NO_NODE;
	if (lease_ns != 0)
	{
		view->lease_term = term;
		view->lease_end_ns = now_ns + lease_ns;
		lease_cell_raise(&shared_state->lease, term, view->lease_end_ns);
	}
	published->leader_changes = published_leader_changes(&former, view);
	published->valid = true;
	published->ticker_pid = TICKER_PID;
	shared_fixture_refresh();
}

#endif							/* SHARED_FIXTURE_H */
