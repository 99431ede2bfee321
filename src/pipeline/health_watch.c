/*-------------------------------------------------------------------------
 *
 * health_watch.c
 *		A leader whose server cannot serve clients gives way, if a node in a
 *		better state can take over.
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
#include "pipeline/session_probe.h"
#include "postmaster/interrupt.h"
#include "shared/members.h"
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

#define STATUS_TABLE	(&shared_state->failover.status_table)

typedef enum Watch
{
	WATCH_NONE,
	WATCH_AS_LEADER,
	WATCH_FOR_LEADER
} Watch;

static Watch watch = WATCH_NONE;
static uint64 began_ns;
static uint64 rounds_before;	/* of the disk probe */
static bool has_all_results;	/* each probe has had one in this watch */
static Health health;
static SessionProbe session;
static SessionTarget asked_target;	/* by the leader */
static uint64 bettered_ns;		/* see awaits_last_trial() */
static uint64 probed_ns;
static char logged[SHARED_NOTE_SIZE];	/* of the problem that lasts, or empty */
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

	/* So one failure alone never lasts for the limit. */
	SessionProbe trials = session_probe_poll(is_due, limit_ns / 2);
	HealthSample sample = {
		.now_ns = now_ns,
		.disk_steps = disk->steps,
		.awaits_disk = disk->is_under_way,
		.is_wal_disk = disk->is_wal_disk,
		.is_tablespace = disk->is_tablespace,
		.disk_fails = disk->error != 0,
		.failed_tablespaces = disk->failed_tablespaces,
		.connection = connection_probe_poll(is_due),
		.sessions_fail = trials.fails,
		.target_fails = trials.failing_target != 0,
		.is_stopping = disk->is_stopping,
		.ends_sessions = ShutdownRequestPending
	};

	session = trials;
	if (is_due)
		probed_ns = now_ns;
	observe_processes(&sample);
	if (RecoveryInProgress())
		sample.awaits_wal = false;
	else
		sample.flushed = GetFlushRecPtr(NULL);
	health_observe(&health, &sample);
	if (disk->rounds != rounds_before && !session.is_under_way &&
		sample.connection != HEALTH_CONNECTION_IGNORED && sample.connection != HEALTH_CONNECTION_UNREACHED)
		has_all_results = true;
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
			return "It accepts no connections: new sessions fail to start.";
		case HEALTH_TARGET_FAILS:
			return psprintf("Some or all new sessions fail to start in the database with OID %u.",
							TARGET_DATABASE(session.failing_target));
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

/* A server that stops is of no use, whatever its successor's state. */
static bool
needs_comparison(HealthFault fault)
{
	return fault != HEALTH_OK && fault != HEALTH_SHUTDOWN_HANGS && fault != HEALTH_SMART_SHUTDOWN;
}

/* Why none of the possible successors would help, a sentence; NULL: one would. */
static const char *
compare_successors(const Drive *drive)
{
	const char *obstacle = "It stays the leader because its successors have such a fault too.";

	for (int32 id = 0; id < members_count(); id++)
	{
		RaftPeerView peer;

		if (id == config_node_id || !raft_peer_view(drive->node, id, &peer) || !peer.is_eligible)
			continue;
		if (peer_status_is_healthier(STATUS_TABLE, id))
			return NULL;
		if (pg_atomic_read_u32(&STATUS_TABLE->verdicts[id]) == VERDICT_PENDING)
			obstacle = "It stays the leader until a successor has checked its own server.";
	}
	return obstacle;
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
	return needs_comparison(fault) ? compare_successors(drive) : NULL;
}

/*
 * A target may fail by a setting in the catalogs, whose correction a standby can notice
 * first.  So it has to fail once more after a successor was found to be better.
 */
static bool
awaits_last_trial(bool would_give_way, uint64 now_ns)
{
	if (!would_give_way)
		bettered_ns = 0;
	else if (bettered_ns == 0)
		bettered_ns = now_ns;
	return would_give_way && session.target_tried_ns <= bettered_ns;
}

/* The note of a primary that has resigned stays until it restarts. */
static void
change_watch(Watch next, const RaftView *view, uint64 now_ns)
{
	watch = next;
	began_ns = now_ns;
	probed_ns = 0;
	rounds_before = disk_probe_poll(false)->rounds;
	has_all_results = false;
	memset(&health, 0, sizeof(health));
	logged[0] = '\0';
	disk_probe_rest();
	connection_probe_end();
	session_probe_reset(next == WATCH_FOR_LEADER, asked_target);
	pg_atomic_write_u32(&STATUS_TABLE->own_severity, 0);
	pg_atomic_write_u32(&STATUS_TABLE->verdicts[config_node_id], VERDICT_PENDING);
	if (!view->must_stop)
		failover_note_set(NOTE_SERVICE, "");
}

/*
 * A fault counts at once here, as one that passes only makes the leader wait.  It takes two
 * samples to show, so the verdict comes one after the results.
 */
static void
watch_for_leader(uint64 now_ns, uint64 limit_ns)
{
	bool		is_checked = has_all_results || now_ns - began_ns >= limit_ns;
	const DiskProbe *disk = observe(now_ns, limit_ns);

	if (is_checked)
		pg_atomic_write_u32(&STATUS_TABLE->verdicts[config_node_id], 1 + health_severity(&health, health_fault(&health, 1)));
	failover_note_set(NOTE_SERVICE, describe(health_fault(&health, limit_ns / 2), disk));
}

static void
watch_as_leader(Drive *drive, DatabaseCarryOut carry_out, uint64 now_ns, uint64 limit_ns)
{
	const DiskProbe *disk = observe(now_ns, limit_ns);
	HealthFault fault = health_fault(&health, limit_ns);

	/* The others are asked early, so that their answers are there in time. */
	HealthFault compared = fault != HEALTH_OK ? fault : health_fault(&health, limit_ns / 4);
	const char *obstacle = NULL;
	const char *problem;
	const char *note;

	pg_atomic_write_u32(&STATUS_TABLE->own_severity, needs_comparison(compared) ? health_severity(&health, compared) : 0);
	pg_atomic_write_u64(&STATUS_TABLE->own_target, compared == HEALTH_TARGET_FAILS ? session.failing_target : 0);
	if (fault != HEALTH_OK)
		obstacle = find_obstacle(drive, fault);
	if (awaits_last_trial(fault == HEALTH_TARGET_FAILS && obstacle == NULL, now_ns))
		obstacle = "It stays the leader until it has tried once more.";

	/* The note tells of it earlier. */
	problem = describe(fault != HEALTH_OK ? fault : health_fault(&health, limit_ns / 2), disk);
	note = obstacle == NULL ? problem : psprintf("%s  %s", problem, obstacle);
	failover_note_set(NOTE_SERVICE, note);

	if (fault == HEALTH_OK)
	{
		if (logged[0] != '\0' && !health.last.is_stopping)
			ereport(LOG,
					(errmsg("node %d can serve clients again", config_node_id)));
	}
	else if (obstacle != NULL)
	{
		if (strncmp(note, logged, sizeof(logged) - 1) != 0)
			ereport(LOG,
					(errmsg("node %d cannot serve clients", config_node_id),
					 errdetail("%s", note)));
	}
	else if (fault != HEALTH_SMART_SHUTDOWN)
		resign(drive, carry_out, problem);
	else if (!has_hastened_shutdown)
		hasten_shutdown();
	strlcpy(logged, fault == HEALTH_OK ? "" : note, sizeof(logged));
}

void
health_watch(Drive *drive, DatabaseCarryOut carry_out)
{
	const RaftView *view = &drive->view;
	uint64		now_ns = clock_now_ns();
	uint64		limit_ns = config_stall_timeout_ms == 0 ? REPORT_LIMIT_NS : database_stall_timeout_ns(view);
	Watch		wanted = WATCH_NONE;
	SessionTarget former_target = asked_target;

	if (view->role == RAFT_LEADER)
		wanted = WATCH_AS_LEADER;
	else if (view->leader_id != RAFT_NO_NODE && pg_atomic_read_u32(&STATUS_TABLE->is_asked) != 0)
		wanted = WATCH_FOR_LEADER;
	asked_target = wanted == WATCH_FOR_LEADER ? pg_atomic_read_u64(&STATUS_TABLE->asked_target) : 0;
	if (wanted != watch || asked_target != former_target)
		change_watch(wanted, view, now_ns);

	if (watch == WATCH_NONE || now_ns - health.last.now_ns < SAMPLE_INTERVAL_NS)
		return;
	if (watch == WATCH_FOR_LEADER)
		watch_for_leader(now_ns, limit_ns);
	else if (now_ns - view->since_ns >= FIRST_SAMPLE_NS)
		watch_as_leader(drive, carry_out, now_ns, limit_ns);
}
