/*-------------------------------------------------------------------------
 *
 * worker.c
 *		What every worker of pg_leader does at its start and at its end.
 *
 * Runs in all workers, except that the registration of the static workers runs in the postmaster.  No
 * locks are needed: a worker's slot consists of two atomic variables, which only that worker writes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "auth/auth.h"
#include "guc_values.h"
#include "internals/worker_slots.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "process/log_relay.h"
#include "process/worker.h"
#include "replication/logicallauncher.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "utils/guc.h"
#include "utils/resowner.h"

/* Seconds until the postmaster restarts a static worker that has exited. */
#define STATIC_RESTART_S	1

/* A LogLimit lets one message through in this time. */
#define LOG_INTERVAL_NS		(60 * CLOCK_NS_PER_S)

/* The shortest time slice that Linux grants. */
#define SLICE_NS	100000

/* struct sched_attr of sched_setattr(2), which older C libraries lack. */
typedef struct SchedulingAttributes
{
	uint32		size;
	uint32		policy;
	uint64		flags;
	int32		nice;
	uint32		priority;
	uint64		runtime_ns;		/* under the normal policy, the time slice */
	uint64		deadline_ns;
	uint64		period_ns;
} SchedulingAttributes;

/* The workers' names, indexed by WorkerKind. */
static const char *const worker_names[WORKER_KINDS] = {
	"launcher", "receiver", "ticker", "sender", "hook runner",
	"failover worker", "HTTP worker"
};

/* The names of the workers' main functions, by which the server finds them; indexed by WorkerKind. */
static const char *const entry_points[WORKER_KINDS] = {
	"pg_leader_launcher_main", "pg_leader_receiver_main",
	"pg_leader_ticker_main", "pg_leader_sender_main",
	"pg_leader_hook_runner_main", "pg_leader_failover_main",
	"pg_leader_http_main"
};

static const char *const resource_owner_names[WORKER_KINDS] = {
	"pg_leader launcher", "pg_leader receiver", "pg_leader ticker",
	"pg_leader sender", "pg_leader hook runner", "pg_leader failover worker",
	"pg_leader HTTP worker"
};

/*
 * Sets the latch on SIGUSR1.  The postmaster sends that signal when a worker has started or exited,
 * but by default a worker without a database connection ignores it.
 */
static void
handle_sigusr1(SIGNAL_ARGS)
{
	int			saved_errno = errno;

	SetLatch(MyLatch);
	errno = saved_errno;
}

/*
 * An exit callback that removes this worker's process ID from the slot that its kind of worker has
 * in shared memory.
 */
static void
clear_slot(int code, Datum argument)
{
	WorkerSlot *slot = &shared_state->workers[DatumGetInt32(argument)];
	uint32		own_pid = MyProcPid;

	/*
	 * Leave the slot alone if a new worker of this kind has taken it already.
	 */
	(void) pg_atomic_compare_exchange_u32(&slot->pid, &own_pid, 0);
}

/*
 * Asks the kernel for a short time slice, so that this worker is scheduled sooner after a wakeup.
 *
 * When a postmaster dies, all of its processes wake up together, and each needs milliseconds to
 * exit.  The worker that sends datagrams needs only microseconds to notify the other nodes of that
 * death, but would have to wait behind them.  From Linux 6.12 on, a process with a shorter time
 * slice runs earlier; it gets no more processor time, and needs no privilege.
 *
 * The nice value is not changed.  Nothing happens if the kernel lacks the feature, or if an
 * operator has chosen another scheduling policy than the normal one.
 */
static void
shorten_time_slice(void)
{
	SchedulingAttributes attributes = {0};

	/*
	 * Do nothing under a seccomp filter, such as systemd's SystemCallFilter,
	 * which may kill a process for the system calls below.
	 */
	if (prctl(PR_GET_SECCOMP) != 0)
		return;
	if (syscall(SYS_sched_getattr, 0, &attributes, sizeof(attributes), 0) != 0 ||
		attributes.policy != SCHED_OTHER)
		return;
	attributes.runtime_ns = SLICE_NS;
	(void) syscall(SYS_sched_setattr, 0, &attributes, 0);
}

void
worker_begin(WorkerKind kind)
{
	WorkerSlot *slot = &shared_state->workers[kind];

	pqsignal(SIGTERM, SignalHandlerForShutdownRequest);
	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGUSR1, handle_sigusr1);
	BackgroundWorkerUnblockSignals();
	if (kind == WORKER_RECEIVER || kind == WORKER_TICKER || kind == WORKER_SENDER)
	{
		shorten_time_slice();
		log_relay_begin();
	}

	/*
	 * PostgreSQL needs a resource owner to track shared memory segments, wait
	 * event sets and HMAC contexts.
	 */
	CurrentResourceOwner = ResourceOwnerCreate(NULL,
											   resource_owner_names[kind]);

	/*
	 * Remove the process ID from this worker's slot in shared memory late in
	 * the exit.  The worker's queues and other resources must be gone by the
	 * time that the slot shows the worker as gone.
	 */
	on_shmem_exit(clear_slot, Int32GetDatum(kind));
	slot->latch = MyLatch;
	pg_atomic_write_u32(&slot->pid, MyProcPid);
	pg_atomic_fetch_add_u64(&slot->starts, 1);
}

void
worker_set_up_wire(WireConfig *wire)
{
	memset(wire, 0, sizeof(WireConfig));
	wire->fingerprint = guc_fingerprint;
	wire->name_fingerprint = wire_fingerprint(0, guc_cluster_name);
	wire->node_id = guc_node_id;
	wire->node_count = guc_peers.count;

	/*
	 * Read the secret file again: the secrets that were inherited from the
	 * postmaster are those of the server's start.
	 */
	auth_reload(guc_secret_file, DEBUG1);
	auth_set_up_wire(wire);
}

void
worker_wake(WorkerKind kind)
{
	uint32		pid = pg_atomic_read_u32(&shared_state->workers[kind].pid);

	if (pid != 0)
		(void) kill(pid, SIGUSR1);
}

long
worker_timeout_ms(uint64 now_ns, uint64 deadline_ns)
{
	uint64		wait_ms;

	if (deadline_ns == UINT64_MAX)
		return -1;
	if (deadline_ns <= now_ns)
		return 0;
	wait_ms = (deadline_ns - now_ns - 1) / CLOCK_NS_PER_MS + 1;
	return (long) Min(wait_ms, (uint64) INT_MAX);
}

int
worker_count(void)
{
	return WORKER_KINDS - !guc_failover - (guc_http_name.port == 0);
}

const char *
worker_name(WorkerKind kind)
{
	return worker_names[kind];
}

void
worker_describe(WorkerKind kind, BackgroundWorker *worker)
{
	memset(worker, 0, sizeof(*worker));
	snprintf(worker->bgw_name, sizeof(worker->bgw_name),
			 "pg_leader %s, node %d", worker_names[kind], guc_node_id);
	snprintf(worker->bgw_type, sizeof(worker->bgw_type),
			 "pg_leader %s", worker_names[kind]);
	worker->bgw_flags = BGWORKER_SHMEM_ACCESS;
	worker->bgw_start_time = BgWorkerStart_PostmasterStart;
	worker->bgw_restart_time = BGW_NEVER_RESTART;
	strlcpy(worker->bgw_library_name, "pg_leader",
			sizeof(worker->bgw_library_name));
	strlcpy(worker->bgw_function_name, entry_points[kind],
			sizeof(worker->bgw_function_name));
}

/* Registers a worker that the postmaster starts and restarts.  Warns if no slot is free. */
static void
register_static(WorkerKind kind)
{
	BackgroundWorker worker;

	worker_describe(kind, &worker);
	worker.bgw_restart_time = STATIC_RESTART_S;
	if (worker_slots_register(&worker))
		return;
	ereport(WARNING,
			(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
			 errmsg("too many background workers, so pg_leader runs without its %s", worker_names[kind]),
			 errhint("Increase max_worker_processes.")));
}

/*
 * Registers the launcher, which starts the other workers, and if they are configured, the failover
 * worker and the HTTP worker.  They are static workers, which the postmaster starts.
 *
 * A static worker keeps its slot while it restarts, unless it exits with status 0.  The failover
 * worker is static because it must never lack a slot: its node could win an election, and then not
 * be promoted.  A node that lacks another worker is simply not elected.
 */
void
worker_register_static(void)
{
	register_static(WORKER_LAUNCHER);
	if (guc_failover)
		register_static(WORKER_FAILOVER);
	if (guc_http_name.port != 0)
		register_static(WORKER_HTTP);
}

int
worker_count_least_slots(void)
{
	return worker_count() + (max_logical_replication_workers > 0);
}

int
worker_count_needed_slots(void)
{
	BackgroundWorker model;
	int			taken;

	worker_describe(WORKER_LAUNCHER, &model);
	taken = worker_slots_count_taken(&model);
	return taken < 0 ? worker_count_least_slots() : taken + (PIPELINE_END - PIPELINE_FIRST) + 1;
}

bool
worker_may_log(LogLimit *limit, uint64 now_ns, uint64 *suppressed)
{
	if (limit->last_ns != 0 && now_ns - limit->last_ns < LOG_INTERVAL_NS)
	{
		limit->suppressed++;
		return false;
	}
	*suppressed = limit->suppressed;
	limit->suppressed = 0;
	limit->last_ns = now_ns;
	return true;
}
