/*-------------------------------------------------------------------------
 *
 * health_probes.c
 *		Runs the probes of this node's server, and turns their results into samples for health.h.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "failover/health/connection_probe.h"
#include "failover/health/health_probes.h"
#include "failover/health/kernel_counters.h"
#include "guc_values.h"
#include "internals/process_table.h"
#include "internals/wal_locks.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

/*
 * The probes run at this interval, but at least PROBES_PER_LIMIT times within pg_leader.stall_timeout.
 */
#define PROBE_INTERVAL_NS		(2 * CLOCK_NS_PER_S)
#define PROBES_PER_LIMIT		5

/* What is remembered from sample to sample of each process slot that a client's session can occupy. */
typedef struct SessionSlot
{
	pid_t		pid;
	uint64		cpu_ns;			/* processor time used by the last sample; 0:
								 * it was not measured then */
} SessionSlot;

static SessionSlot *slots = NULL;
static uint64 probed_ns;
static uint64 rounds_before;	/* the disk probe's count of rounds at
								 * health_probes_begin() */

/*
 * Returns whether the session in that process slot has used no processor time since the last sample.
 * The result is true only if the caller has passed "is_of_interest" for both samples.
 */
static bool
stands_still(SessionSlot *slot, bool is_of_interest)
{
	uint64		former_ns = slot->cpu_ns;

	slot->cpu_ns = is_of_interest ? kernel_counters_used_ns(slot->pid) : 0;
	return former_ns != 0 && former_ns == slot->cpu_ns;
}

/*
 * Reads the wait events of the server's processes into the sample and into probes->committing.  Returns
 * whether a session is blocked without a wait event shortly after some session has begun to write a
 * message to the server log.
 *
 * A hanging write of WAL is told by wait events.  Unflushed WAL would be no evidence, because the WAL
 * of an open transaction may stay unflushed for a long time.  A change in the I/O calls that are in
 * progress on WAL shows that one of them has ended.
 */
static bool
observe_processes(HealthProbes *probes, HealthSample *sample)
{
	HealthWrite *wal = &sample->writes[HEALTH_WAL_WRITE];
	bool		has_logged = session_probe_has_logged(sample->now_ns);
	bool		one_stands_still = false;

	probes->committing = 0;
	for (int i = 0; i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);
		uint32		event = process.wait_event;
		pid_t		pid = process.pid;
		bool		writes_wal = event == WAIT_EVENT_WAL_WRITE || event == WAIT_EVENT_WAL_SYNC;
		bool		makes_segment = event == WAIT_EVENT_WAL_INIT_WRITE || event == WAIT_EVENT_WAL_INIT_SYNC;
		bool		awaits_wal = writes_wal || wal_locks_is_write_wait(event) || (makes_segment && i < MaxConnections);
		bool		awaits_lwlock = wait_event_class(event) == PG_WAIT_LWLOCK && !awaits_wal;

		if (pid == 0)
			continue;
		wal->is_waiting |= awaits_wal;

		/*
		 * Unlike a test write, a segment that is new or has holes waits for
		 * the file system's journal.
		 */
		wal->is_overtaken |= writes_wal && wal_init_zero && probes->disk->is_wal_quick;
		if (writes_wal || makes_segment)
			wal->steps += (uint64) event * (i + 1);
		if (event == WAIT_EVENT_CHECKPOINTER_MAIN)
			sample->checkpointer_is_idle = true;
		if (i >= MaxConnections)
			continue;

		sample->has_new_session |= slots[i].pid != pid;
		probes->committing += awaits_wal || event == WAIT_EVENT_SYNC_REP;
		slots[i].pid = pid;
		sample->awaits_standbys |= event == WAIT_EVENT_SYNC_REP;
		if (stands_still(&slots[i], awaits_lwlock || (has_logged && event == 0)))
		{
			sample->awaits_lwlock |= awaits_lwlock;
			one_stands_still |= !awaits_lwlock;
		}
	}
	return one_stands_still;
}

/*
 * Polls the children that make test writes, and completes the sample with what each waiting write's own
 * volume has done.  With "begin", it also starts the next round of test writes.
 */
static void
observe_disks(HealthProbes *probes, HealthSample *sample, bool begin)
{
	const DiskProbe *disk = probes->disk = disk_probe_poll(begin);
	HealthWrite *wal = &sample->writes[HEALTH_WAL_WRITE];
	bool		is_primary = !RecoveryInProgress();
	XLogRecPtr	flushed = is_primary ? GetFlushRecPtr(NULL) : InvalidXLogRecPtr;

	wal->is_waiting &= is_primary;
	wal->steps += flushed;
	wal->device_bytes = wal->is_waiting ? kernel_counters_written(disk->wal_device) : 0;
	for (int i = 0; i < HEALTH_TEST_WRITES; i++)
	{
		const DiskProgress *child = &disk->children[i];
		HealthWrite *write = &sample->writes[i];

		if (!child->is_under_way)
			continue;
		write->is_waiting = true;
		write->is_in_tablespace = child->write.is_in_tablespace;
		write->steps = child->steps;
		if (child->write.device != 0 && child->write.device == disk->wal_device)
			write->flushed = flushed;
		write->device_bytes = kernel_counters_written(child->write.device);
	}
	sample->lacks_room = peer_status_room(&shared_state->failover.status_table, guc_node_id) == RAFT_ROOM_NONE;
	sample->disk_fails = disk->round.error != 0;
	sample->failed_tablespaces = disk->round.failed_tablespaces;
	sample->is_stopping = disk->is_stopping;
}

void
health_probes_sample(HealthProbes *probes, uint64 now_ns, uint64 limit_ns)
{
	SessionSigns *signs = &shared_state->session_signs;
	HealthSample sample = {.now_ns = now_ns,.ends_sessions = ShutdownRequestPending};
	bool		is_due = now_ns - probed_ns >= Min(PROBE_INTERVAL_NS, limit_ns / PROBES_PER_LIMIT);
	bool		one_stands_still;

	if (slots == NULL)
		slots = MemoryContextAllocZero(TopMemoryContext, MaxConnections * sizeof(SessionSlot));
	if (is_due)
		probed_ns = now_ns;

	one_stands_still = observe_processes(probes, &sample);
	observe_disks(probes, &sample, is_due);
	sample.commits = pg_atomic_read_u32(&signs->commits);
	sample.starts = pg_atomic_read_u32(&signs->started) + pg_atomic_read_u32(&signs->late);
	sample.logged_ns = pg_atomic_read_u64(&signs->finished_line_ns);
	sample.awaits_last_commits = sample.ends_sessions && lifecycle_read().awaits_last_commits;
	sample.connection = connection_probe_poll(is_due);

	/*
	 * The result of a canary session, which tests whether sessions can start
	 * and log, stays valid for half of limit_ns.  A fault has to last for all
	 * of limit_ns to make the primary resign, so a single result is not
	 * enough.
	 */
	probes->session = session_probe_poll(is_due, one_stands_still, limit_ns / 2);
	sample.canary = probes->session.canary;
	sample.canaries = probes->session.canaries;
	sample.target_fails = OidIsValid(probes->session.failing_target.database);

	health_observe(&probes->health, &sample, limit_ns);
	if (probes->complete_ns == 0 && probes->disk->rounds != rounds_before && !probes->session.is_under_way &&
		sample.connection != HEALTH_CONNECTION_IGNORED && sample.connection != HEALTH_CONNECTION_UNREACHED)
		probes->complete_ns = now_ns;
}

void
health_probes_begin(HealthProbes *probes, bool is_asked, SessionTarget asked)
{
	memset(probes, 0, sizeof(*probes));
	probed_ns = 0;
	probes->disk = disk_probe_poll(false);
	rounds_before = probes->disk->rounds;
	disk_probe_rest();
	connection_probe_end();
	session_probe_reset(is_asked, asked);
}
