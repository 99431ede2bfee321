/*-------------------------------------------------------------------------
 *
 * health_watch.c
 *		A leader whose server cannot serve clients gives way, if another node
 *		can take over.
 *
 * Runs in the ticker.  Collects observations for health.c, and acts on its
 * verdict.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/xlog.h"
#include "clock.h"
#include "config.h"
#include "miscadmin.h"
#include "pipeline/connection_probe.h"
#include "pipeline/disk_probe.h"
#include "pipeline/health_watch.h"
#include "postmaster/interrupt.h"
#include "shared/shared_state.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

#define SAMPLE_INTERVAL_NS		(150 * CLOCK_NS_PER_MS)

/* The probes' processes and syncs would slow down the promotion. */
#define FIRST_SAMPLE_NS			CLOCK_NS_PER_S

/* Probes run this often, and at least so many times within the limit. */
#define PROBE_INTERVAL_NS		(2 * CLOCK_NS_PER_S)
#define PROBES_PER_LIMIT		5

/* With pg_leader.stall_timeout off, a fault is still reported after this time. */
#define REPORT_LIMIT_NS			(10 * CLOCK_NS_PER_S)

static Health health;
static uint64 probed_ns;
static char logged[SHARED_NOTE_SIZE];	/* the problem that lasts, or empty */
static bool has_hastened_shutdown;

/*
 * PostgreSQL's own calls can hang while the probe's do not.  Unflushed WAL would
 * be no evidence: that of an open transaction may stay so for a long time.
 */
static void
observe_processes(HealthSample *sample)
{
	static pid_t *sessions = NULL;

	if (sessions == NULL)
		sessions = MemoryContextAllocZero(TopMemoryContext, MaxConnections * sizeof(pid_t));
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const volatile PGPROC *process = &ProcGlobal->allProcs[i];
		uint32		event = process->wait_event_info;
		pid_t		pid = process->pid;

		if (pid == 0)
			continue;
		if (i < MaxConnections && sessions[i] != pid)
		{
			sessions[i] = pid;
			sample->has_new_session = true;
		}
		if (event == WAIT_EVENT_WAL_WRITE || event == WAIT_EVENT_WAL_SYNC ||
			event == (PG_WAIT_LWLOCK | WALWriteLock->tranche))
			sample->awaits_wal = true;
		if (event == WAIT_EVENT_WAL_WRITE || event == WAIT_EVENT_WAL_SYNC ||
			event == WAIT_EVENT_WAL_INIT_WRITE || event == WAIT_EVENT_WAL_INIT_SYNC)
			sample->wal_io += (uint64) event * (i + 1);
		if (event == WAIT_EVENT_CHECKPOINTER_MAIN)
			sample->checkpointer_is_idle = true;
	}
}

static const DiskProbe *
observe(uint64 now_ns, uint64 limit_ns)
{
	bool		is_due = now_ns - probed_ns >= Min(PROBE_INTERVAL_NS, limit_ns / PROBES_PER_LIMIT);
	const DiskProbe *disk = disk_probe_poll(is_due);
	uint64		failed_ns = pg_atomic_read_u64(&shared_state->failover.startup_failed_ns);
	HealthSample sample = {
		.now_ns = now_ns,
		.disk_steps = disk->steps,
		.awaits_disk = disk->is_under_way,
		.is_wal_disk = disk->is_wal_disk,
		.disk_fails = disk->error != 0,
		.connection = connection_probe_poll(is_due),

		/* So one failure alone never lasts for the limit. */
		.sessions_fail = failed_ns != 0 && clock_elapsed_ns(failed_ns, now_ns) < limit_ns / 2,
		.is_stopping = disk->is_stopping,
		.ends_sessions = ShutdownRequestPending
	};

	if (is_due)
		probed_ns = now_ns;
	observe_processes(&sample);
	if (RecoveryInProgress())
		sample.awaits_wal = false;
	else
		sample.flushed = GetFlushRecPtr(NULL);
	health_observe(&health, &sample);
	return disk;
}

/* A sentence. */
static const char *
describe(HealthFault fault, const DiskProbe *disk)
{
	switch (fault)
	{
		case HEALTH_OK:
			break;
		case HEALTH_DISK_FAILS:
			return psprintf("It cannot write to directory \"%.120s\": %s.",
							disk->failed_directory, strerror(disk->error));
		case HEALTH_DISK_HANGS:
			return psprintf("The disk of directory \"%.120s\" does not respond.", disk->directory);
		case HEALTH_WAL_HANGS:
			return "A write of WAL does not finish.";
		case HEALTH_NO_CONNECTIONS:
			if (health.last.connection == HEALTH_CONNECTION_REFUSED)
				return "It accepts no connections: its port is closed.";
			if (health.last.connection == HEALTH_CONNECTION_NO_PROCESS)
				return "It accepts no connections: the postmaster cannot start a process.";
			return "It accepts no connections: the postmaster does not respond.";
		case HEALTH_SESSIONS_FAIL:
			return "It accepts no connections: new sessions cannot read its files.";
		case HEALTH_SHUTDOWN_HANGS:
			return "It accepts no connections: its shutdown makes no progress.";
		case HEALTH_SMART_SHUTDOWN:
			return "It accepts no connections: it is in a smart shutdown.";
	}
	return "";
}

/* A fast shutdown is a switchover: the successor gets all WAL. */
static void
hasten_shutdown(void)
{
	has_hastened_shutdown = true;
	(void) kill(PostmasterPid, SIGINT);
	ereport(LOG,
			(errmsg("node %d changes its smart shutdown to a fast shutdown", config_node_id),
			 errdetail("It accepts no connections, and another node can take over.")));
}

/* The log comes last, as it may be on the disk that hangs. */
static void
resign(Drive *drive, DatabaseCarryOut carry_out, const char *problem)
{
	RaftInput	input = {RAFT_INPUT_STEP_DOWN};
	RaftResult	result;

	input.of.reason = RAFT_REASON_UNHEALTHY;
	result = drive_feed(drive, &input);
	carry_out();
	if (result == RAFT_OK)
		ereport(LOG,
				(errmsg("node %d resigns because it cannot serve clients", config_node_id),
				 errdetail("%s", problem)));
}

/* Why this leader cannot give way, a sentence; NULL: it can. */
static const char *
find_obstacle(const Drive *drive, HealthFault fault)
{
	const RaftPosition nothing = {0, 0};
	RaftPosition needed = database_needed_position(&drive->view);

	if (config_stall_timeout_ms == 0)
		return "It stays the leader because pg_leader.stall_timeout is 0.";
	if (drive->view.is_paused)
		return "It stays the leader because the cluster is paused.";
	if (!raft_is_replaceable(drive->node, fault == HEALTH_SMART_SHUTDOWN ? &nothing : &needed))
		return "It stays the leader because no other node can take over.";
	return NULL;
}

/* The note of a primary that has resigned stays until it restarts. */
static void
stop_watching(const RaftView *view)
{
	if (health.last.now_ns == 0)
		return;
	memset(&health, 0, sizeof(health));
	logged[0] = '\0';
	connection_probe_end();
	if (!view->must_stop)
		failover_note_set(NOTE_SERVICE, "");
}

void
health_watch(Drive *drive, DatabaseCarryOut carry_out)
{
	uint64		now_ns = clock_now_ns();
	uint64		limit_ns = config_stall_timeout_ms == 0 ? REPORT_LIMIT_NS :
	database_stall_timeout_ns(&drive->view);
	const DiskProbe *disk;
	const char *obstacle = NULL;
	const char *problem;
	HealthFault fault;

	if (drive->view.role != RAFT_LEADER)
	{
		stop_watching(&drive->view);
		return;
	}

	if (now_ns - drive->view.since_ns < FIRST_SAMPLE_NS ||
		now_ns - health.last.now_ns < SAMPLE_INTERVAL_NS)
		return;
	disk = observe(now_ns, limit_ns);
	fault = health_fault(&health, limit_ns);
	if (fault != HEALTH_OK)
		obstacle = find_obstacle(drive, fault);

	/* The note tells of it earlier. */
	problem = describe(fault != HEALTH_OK ? fault : health_fault(&health, limit_ns / 2), disk);
	failover_note_set(NOTE_SERVICE, obstacle == NULL ? problem : psprintf("%s  %s", problem, obstacle));

	if (fault == HEALTH_OK)
	{
		if (logged[0] != '\0' && !health.last.is_stopping)
			ereport(LOG,
					(errmsg("node %d can serve clients again", config_node_id)));
	}
	else if (obstacle != NULL)
	{
		if (strcmp(problem, logged) != 0)
			ereport(LOG,
					(errmsg("node %d cannot serve clients", config_node_id),
					 errdetail("%s  %s", problem, obstacle)));
	}
	else if (fault != HEALTH_SMART_SHUTDOWN)
		resign(drive, carry_out, problem);
	else if (!has_hastened_shutdown)
		hasten_shutdown();
	strlcpy(logged, fault == HEALTH_OK ? "" : problem, sizeof(logged));
}
