/*-------------------------------------------------------------------------
 *
 * launcher.c
 *		Starts receiver, ticker and sender together, and restarts them
 *		together.  Also starts the hook runner.
 *
 * Runs in the launcher, a static worker, which also keeps the nodes'
 * addresses (addresses.c) and, on a witness, their names (name_watch.c).  Waits for nothing but its latch and
 * SharedState.lock; on a member of a replicated database, it also looks at the
 * configuration files and at standby.signal, and keeps the watch of failover/server/dismissal.c.
 *
 * The three workers, called the pipeline, are one Raft node.  When one of them
 * exits, the launcher terminates the others, waits until all have exited, and
 * starts them again, with a new session and the state from disk.  An exit is
 * noticed as follows:
 *
 *	worker ends		the postmaster tells the launcher, by SIGUSR1.  Its
 *					neighbours find their queue detached, and end as well.
 *	launcher ends	on its way out it revokes the lease and asks the
 *					postmaster to end its workers.  Its successor, a second
 *					later, waits until their slots in shared memory are empty.
 *	worker killed	the postmaster restarts the whole server, as for any
 *					process with shared memory.
 *	postmaster dies	each notices by itself.
 *
 * The hook runner is not part of the pipeline: its exit affects no other
 * worker, and it is restarted alone.  It never takes a worker slot that the
 * pipeline needs: it starts only while the pipeline runs, and is terminated
 * when the pipeline finds no slot.  The pipeline keeps the slots that it has
 * got while it waits for the rest.  The failover worker is static, too: see
 * worker_register_static().
 *
 * None of this guards against a second ticker; the lock on the state
 * directory does (state_file.h).
 *
 * The launcher exits with status 1, after which the postmaster restarts it.
 * After status 0 it would not.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "failover/commit/server_needs.h"
#include "failover/guard/standby_signal.h"
#include "failover/guard/preload_keeper.h"
#include "failover/peer/binding.h"
#include "failover/peer/clear_password.h"
#include "failover/lifecycle/start_trial.h"
#include "failover/server/dismissal.h"
#include "guc_values.h"
#include "miscadmin.h"
#include "net/addresses.h"
#include "pgstat.h"
#include "pipeline/name_watch.h"
#include "pipeline/queues.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "process/publication.h"
#include "process/worker.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/pmsignal.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

/*
 * A pipeline that ran for less than SHORT_LIFE_NS counts as failed.  After one
 * failure the next starts at once.  From the second failure in a row on, the
 * delay grows by RESTART_DELAY_NS each time.
 */
#define SHORT_LIFE_NS			(5 * CLOCK_NS_PER_S)
#define RESTART_DELAY_NS		(1 * CLOCK_NS_PER_S)
#define MAX_RESTART_DELAYS		5

/*
 * Intervals for retrying when no background worker slot is free.  Parallel
 * queries free their slots only for moments, so the pipeline retries often at
 * first, and less often later: each time after a ten-thousandth of the time
 * that it has waited.
 */
#define NO_SLOT_INTERVAL_NS		(1 * CLOCK_NS_PER_S)
#define MIN_SLOT_INTERVAL_NS	(5 * CLOCK_NS_PER_MS)
#define SLOT_INTERVAL_DIVISOR	10000

/* Interval for checking whether this node's address can be bound yet. */
#define LISTEN_INTERVAL_NS		(1 * CLOCK_NS_PER_S)

/* Interval for logging again what the launcher is waiting for. */
#define SAY_INTERVAL_NS			(10 * CLOCK_NS_PER_S)

/* Interval for checking whether the previous launcher's workers have exited. */
#define RETRY_INTERVAL_NS		(100 * CLOCK_NS_PER_MS)

/* The state of the pipeline, that is, of receiver, ticker and sender. */
typedef enum Phase
{
	PHASE_ORPHANED,				/* workers of the previous launcher may still
								 * run */
	PHASE_STOPPED,				/* no worker runs */
	PHASE_STARTING,				/* some workers have no slot yet */
	PHASE_RUNNING,
	PHASE_STOPPING				/* the workers were terminated, but some still
								 * run */
} Phase;

static Phase phase = PHASE_ORPHANED;

/*
 * The order in which the workers get their slots.  The ticker comes last, and
 * the others are idle until it runs.
 */
static const WorkerKind pipeline_order[] = {
	WORKER_RECEIVER, WORKER_SENDER, WORKER_TICKER
};

StaticAssertDecl(lengthof(pipeline_order) == PIPELINE_END - PIPELINE_FIRST,
				 "each worker of the pipeline has its turn");

/* The workers' handles, by kind; NULL for a worker that is not started. */
static BackgroundWorkerHandle *children[WORKER_KINDS];
static dsm_segment *segment = NULL;

static uint64 started_ns;		/* RUNNING: since when */
static uint64 start_at_ns;		/* STOPPED, STARTING: when to try next */
static int	short_lives;		/* consecutive pipelines that failed early */
static uint64 waiting_since_ns; /* ORPHANED, STOPPING: when the wait began */
static uint64 say_at_ns;		/* ORPHANED, STOPPING: when to log the wait
								 * next */
static LogLimit no_slot_limit;	/* last_ns is 0 unless slots are missing */
static uint64 no_slot_since_ns;

/* State of the hook runner.  Its handle is in children[]. */
static struct
{
	uint64		started_ns;		/* when it was started last; 0: never */
	uint64		start_at_ns;	/* not running: when to start it */
	int			short_lives;	/* consecutive runners that exited early */
	LogLimit	slot_limit;		/* last_ns is 0 unless a slot is missing */
}			hook_runner;

/*
 * Returns the delay before restarting workers that ran for life_ns.  *count is
 * the number of consecutive early exits, and is updated.
 */
static uint64
restart_delay_ns(uint64 life_ns, int *count)
{
	if (life_ns >= SHORT_LIFE_NS)
	{
		*count = 0;
		return 0;
	}
	(*count)++;
	return Min(*count - 1, MAX_RESTART_DELAYS) * RESTART_DELAY_NS;
}

/*
 * Revokes the present lease, because the election worker (ticker) that held it has exited or is
 * about to.  The lease would run out by itself, but later.
 */
static void
revoke_lease(void)
{
	LeaseCell  *lease = &shared_state->lease;

	lease_cell_revoke(lease, lease_cell_term(lease));
}

static void
terminate_pipeline(void)
{
	for (int kind = PIPELINE_FIRST; kind < PIPELINE_END; kind++)
	{
		if (children[kind] != NULL)
			TerminateBackgroundWorker(children[kind]);
	}
}

static void
terminate_hook_runner(void)
{
	if (children[WORKER_HOOK_RUNNER] != NULL)
		TerminateBackgroundWorker(children[WORKER_HOOK_RUNNER]);
}

/* Exit callback: revokes the lease, and terminates the launcher's children and workers. */
static void
end_launcher(int code, Datum argument)
{
	/* An error may have been raised while a lock was held. */
	LWLockReleaseAll();

	revoke_lease();
	addresses_end();
	name_watch_end();
	binding_end_watch();
	start_trial_end_watch();
	if (PostmasterIsAlive())
	{
		terminate_pipeline();
		terminate_hook_runner();
	}
}

/* The pipeline: receiver, ticker and sender. */

static bool
has_ended(WorkerKind kind)
{
	pid_t		pid;

	return GetBackgroundWorkerPid(children[kind], &pid) == BGWH_STOPPED;
}

static void
stop_pipeline(uint64 now_ns)
{
	revoke_lease();
	terminate_pipeline();
	phase = PHASE_STOPPING;
	waiting_since_ns = now_ns;
	say_at_ns = now_ns + SAY_INTERVAL_NS;
}

static void
report_no_slot(uint64 now_ns)
{
	int			missing = 0;
	uint64		suppressed;

	if (no_slot_limit.last_ns == 0)
		no_slot_since_ns = now_ns;
	if (!worker_may_log(&no_slot_limit, now_ns, &suppressed))
		return;
	for (int kind = PIPELINE_FIRST; kind < PIPELINE_END; kind++)
		missing += children[kind] == NULL;
	ereport(WARNING,
			(errcode(ERRCODE_INSUFFICIENT_RESOURCES),
			 errmsg("no background worker slot is free for pg_leader"),
			 errdetail("This node takes no part in elections until %d more are free.",
					   missing),
			 errhint("Increase max_worker_processes.")));
}

/*
 * In PHASE_STARTING, registers each of the receiver, the sender and the ticker that has no
 * background worker slot yet.  Workers that have a slot keep it and wait.  If they gave it back,
 * the parallel queries of a busy server would take it, and the node would never have all its slots
 * at the same time.
 */
static void
fill_pipeline(uint64 now_ns)
{
	for (int i = 0; i < lengthof(pipeline_order); i++)
	{
		WorkerKind	kind = pipeline_order[i];
		BackgroundWorker worker;

		if (children[kind] != NULL)
			continue;
		worker_describe(kind, &worker);
		worker.bgw_main_arg = UInt32GetDatum(dsm_segment_handle(segment));
		worker.bgw_notify_pid = MyProcPid;
		if (!RegisterDynamicBackgroundWorker(&worker, &children[kind]))
		{
			children[kind] = NULL;
			report_no_slot(now_ns);
			terminate_hook_runner();
			start_at_ns = now_ns +
				Min(Max((now_ns - no_slot_since_ns) / SLOT_INTERVAL_DIVISOR,
						MIN_SLOT_INTERVAL_NS), NO_SLOT_INTERVAL_NS);
			return;
		}
	}
	phase = PHASE_RUNNING;
	started_ns = now_ns;

	if (no_slot_limit.last_ns != 0)
	{
		ereport(LOG,
				(errmsg("pg_leader has background worker slots again, after %.1f s",
						(now_ns - no_slot_since_ns) / (double) CLOCK_NS_PER_S)));
		memset(&no_slot_limit, 0, sizeof(no_slot_limit));
	}
}

/*
 * In PHASE_STOPPED, begins to start the pipeline (receiver, ticker and sender), provided that this
 * node's address can be bound.
 */
static void
start_pipeline(uint64 now_ns)
{
	if (!addresses_can_listen(now_ns))
	{
		start_at_ns = now_ns + LISTEN_INTERVAL_NS;
		return;
	}

	/*
	 * Shared memory may still hold a lease that the previous workers have
	 * left.
	 */
	revoke_lease();

	segment = queues_create();
	phase = PHASE_STARTING;
	started_ns = start_at_ns = now_ns;
}

/*
 * In PHASE_STARTING or PHASE_RUNNING, stops all of the receiver, the ticker and the sender if one
 * of them has exited.
 */
static void
watch_pipeline(uint64 now_ns)
{
	for (int kind = PIPELINE_FIRST; kind < PIPELINE_END; kind++)
	{
		if (children[kind] != NULL && has_ended(kind))
		{
			ereport(LOG,
					(errmsg("pg_leader %s has ended, restarting all workers of pg_leader",
							worker_name(kind))));
			stop_pipeline(now_ns);
			return;
		}
	}
}

/*
 * In PHASE_STOPPING, reaps the workers that have exited.  After the last one,
 * schedules the next start.
 */
static void
await_deaths(uint64 now_ns)
{
	for (int kind = PIPELINE_FIRST; kind < PIPELINE_END; kind++)
	{
		if (children[kind] == NULL || !has_ended(kind))
			continue;
		pfree(children[kind]);
		children[kind] = NULL;
	}

	for (int kind = PIPELINE_FIRST; kind < PIPELINE_END; kind++)
	{
		if (children[kind] == NULL)
			continue;
		if (now_ns >= say_at_ns)
		{
			ereport(LOG,
					(errmsg("pg_leader has waited for %.0f s for its %s to end",
							(now_ns - waiting_since_ns) / (double) CLOCK_NS_PER_S,
							worker_name(kind)),
					 errdetail("Its workers start again when all of them have ended.")));
			say_at_ns = now_ns + SAY_INTERVAL_NS;
		}
		return;
	}

	/*
	 * Revoke the lease again, now that no worker is left that could extend
	 * it.
	 */
	revoke_lease();
	dsm_detach(segment);
	segment = NULL;

	phase = PHASE_STOPPED;
	start_at_ns = now_ns + restart_delay_ns(waiting_since_ns - started_ns, &short_lives);
}

/*
 * In PHASE_ORPHANED, moves on to PHASE_STOPPED once no worker of the previous
 * launcher is running.
 */
static void
await_orphans(uint64 now_ns)
{
	bool		is_first = (waiting_since_ns == 0);
	const char *orphan = NULL;

	if (is_first)
	{
		waiting_since_ns = now_ns;
		say_at_ns = now_ns + SAY_INTERVAL_NS;
	}

	for (int kind = PIPELINE_FIRST; kind < PIPELINE_END; kind++)
	{
		uint32		pid = pg_atomic_read_u32(&shared_state->workers[kind].pid);

		if (pid == 0)
			continue;
		orphan = worker_name(kind);

		/*
		 * The previous launcher has terminated all workers that it knew of,
		 * but an error may have made it miss one that it had just registered.
		 */
		if (is_first)
			(void) kill(pid, SIGTERM);
	}

	if (orphan == NULL)
	{
		phase = PHASE_STOPPED;
		start_at_ns = now_ns;
	}
	else if (now_ns >= say_at_ns)
	{
		ereport(LOG,
				(errmsg("pg_leader has waited for %.0f s for its former %s to end",
						(now_ns - waiting_since_ns) / (double) CLOCK_NS_PER_S,
						orphan)));
		say_at_ns = now_ns + SAY_INTERVAL_NS;
	}
}

static void
advance_pipeline(uint64 now_ns)
{
	if (phase == PHASE_ORPHANED)
		await_orphans(now_ns);
	if (phase == PHASE_STOPPED && now_ns >= start_at_ns && addresses_ready())
		start_pipeline(now_ns);
	if (phase == PHASE_STARTING || phase == PHASE_RUNNING)
		watch_pipeline(now_ns);
	if (phase == PHASE_STARTING && now_ns >= start_at_ns)
		fill_pipeline(now_ns);
	if (phase == PHASE_STOPPING)
		await_deaths(now_ns);
}

/*
 * The hook runner
 */

static void
start_hook_runner(uint64 now_ns)
{
	BackgroundWorker worker;
	uint64		suppressed;

	worker_describe(WORKER_HOOK_RUNNER, &worker);
	worker.bgw_notify_pid = MyProcPid;
	if (RegisterDynamicBackgroundWorker(&worker, &children[WORKER_HOOK_RUNNER]))
	{
		if (hook_runner.slot_limit.last_ns != 0)
			ereport(LOG,
					(errmsg("pg_leader's hook runner has a background worker slot again")));
		memset(&hook_runner.slot_limit, 0, sizeof(hook_runner.slot_limit));
		hook_runner.started_ns = now_ns;
		return;
	}

	children[WORKER_HOOK_RUNNER] = NULL;
	hook_runner.start_at_ns = now_ns + NO_SLOT_INTERVAL_NS;
	if (worker_may_log(&hook_runner.slot_limit, now_ns, &suppressed))
		ereport(WARNING,
				(errcode(ERRCODE_INSUFFICIENT_RESOURCES),
				 errmsg("no background worker slot is free for pg_leader's hook runner"),
				 errdetail("Elections continue, but pg_leader.on_leader_change is not run until a slot is free."),
				 errhint("Increase max_worker_processes.")));
}

/*
 * Reaps the hook runner, the worker that runs pg_leader.on_leader_change, after its exit, and
 * schedules the next one: at once, unless it has exited early several times in a row.
 */
static void
reap_hook_runner(uint64 now_ns)
{
	pfree(children[WORKER_HOOK_RUNNER]);
	children[WORKER_HOOK_RUNNER] = NULL;
	hook_runner.start_at_ns = now_ns +
		restart_delay_ns(now_ns - hook_runner.started_ns, &hook_runner.short_lives);
	if (phase == PHASE_RUNNING)
		ereport(LOG,
				(errmsg("pg_leader hook runner has ended, restarting it")));
}

/*
 * Reaps the hook runner, the worker that runs pg_leader.on_leader_change, if it has exited.  Starts
 * one if none runs while the election workers do.
 */
static void
advance_hook_runner(uint64 now_ns)
{
	uint32		other_pid;

	if (children[WORKER_HOOK_RUNNER] != NULL && has_ended(WORKER_HOOK_RUNNER))
		reap_hook_runner(now_ns);
	if (children[WORKER_HOOK_RUNNER] != NULL || phase != PHASE_RUNNING ||
		now_ns < hook_runner.start_at_ns)
		return;

	/*
	 * Wait for the previous launcher's hook runner to exit, or two hooks
	 * could run at a time.  That launcher has terminated it, unless it was
	 * only just starting, so signal it again.
	 */
	other_pid = pg_atomic_read_u32(&shared_state->workers[WORKER_HOOK_RUNNER].pid);
	if (other_pid != 0)
	{
		if (hook_runner.started_ns == 0)
			(void) kill(other_pid, SIGTERM);
		hook_runner.start_at_ns = now_ns + RETRY_INTERVAL_NS;
		return;
	}
	start_hook_runner(now_ns);
}

/*
 * The loop
 */

/* Returns when the launcher next has work to do for which its latch will not be set. */
static uint64
next_deadline(uint64 now_ns)
{
	uint64		deadline_ns = addresses_next_deadline();

	if (phase == PHASE_ORPHANED)
		deadline_ns = Min(deadline_ns, now_ns + RETRY_INTERVAL_NS);
	if (phase == PHASE_STARTING ||
		(phase == PHASE_STOPPED && addresses_ready()))
		deadline_ns = Min(deadline_ns, start_at_ns);
	if (phase == PHASE_STOPPING)
		deadline_ns = Min(deadline_ns, say_at_ns);
	if (phase == PHASE_RUNNING && children[WORKER_HOOK_RUNNER] == NULL)
		deadline_ns = Min(deadline_ns, hook_runner.start_at_ns);
	return deadline_ns;
}

/*
 * Runs the periodic checks of the configuration files, standby.signal, the nodes' names and their logins, and
 * sleeps until the latch is set, the socket of addresses.c is readable, or work is due.
 */
static void
wait_for_something(uint64 now_ns)
{
	int			events = WL_LATCH_SET | WL_POSTMASTER_DEATH;
	int			happened;
	pgsocket	socket = addresses_socket();
	long		timeout_ms = worker_timeout_ms(now_ns, next_deadline(now_ns));

	if (guc_failover || guc_witness)
	{
		long		files_ms = preload_keeper_watch();
		long		needs_ms = server_needs_watch();
		long		trial_ms = start_trial_watch();
		long		signal_ms = standby_signal_watch();
		long		names_ms = guc_witness ? name_watch() : files_ms;
		long		binding_ms = binding_watch();
		long		publication_ms = publication_watch();

		clear_password_watch();
		needs_ms = Min(Min(needs_ms, trial_ms), Min(binding_ms, publication_ms));
		files_ms = Min(Min(files_ms, signal_ms), Min(names_ms, needs_ms));
		timeout_ms = timeout_ms < 0 ? files_ms : Min(timeout_ms, files_ms);
	}
	if (timeout_ms >= 0)
		events |= WL_TIMEOUT;

	/* WaitLatch() is cheaper, as it keeps its set of events between calls. */
	if (socket == PGINVALID_SOCKET)
		happened = WaitLatch(MyLatch, events, timeout_ms, PG_WAIT_EXTENSION);
	else
		happened = WaitLatchOrSocket(MyLatch, events | WL_SOCKET_READABLE, socket, timeout_ms, PG_WAIT_EXTENSION);

	/*
	 * Exit, which revokes the lease.  Backends may outlive the postmaster by
	 * seconds, and must not rely on the lease meanwhile.
	 */
	if (happened & WL_POSTMASTER_DEATH)
		proc_exit(1);
	ResetLatch(MyLatch);
}

/* Main function of the launcher. */
void
pg_leader_launcher_main(Datum main_arg)
{
	worker_begin(WORKER_LAUNCHER);
	before_shmem_exit(end_launcher, (Datum) 0);

	/* The previous launcher may have exited without revoking the lease. */
	revoke_lease();
	if (guc_failover)
		dismissal_watch();
	addresses_begin();

	while (!ShutdownRequestPending)
	{
		uint64		now_ns = clock_now_ns();
		bool		is_running;

		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
			addresses_look_again();
			if (guc_failover || guc_witness)
				start_trial_observe_reload();
		}

		/*
		 * Restart the receiver, the ticker and the sender if this node's
		 * address has changed, since the receiver binds its socket only when
		 * it starts.
		 */
		is_running = phase == PHASE_STARTING || phase == PHASE_RUNNING;
		if (addresses_advance(now_ns, is_running) && is_running)
			stop_pipeline(now_ns);
		advance_pipeline(now_ns);
		advance_hook_runner(now_ns);
		wait_for_something(now_ns);
	}
	proc_exit(1);
}
