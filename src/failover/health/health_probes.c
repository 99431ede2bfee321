/*-------------------------------------------------------------------------
 *
 * health_probes.c
 *		Runs the probes of this node's server, and turns their results into samples for health.h.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <time.h>

#include "access/xlog.h"
#include "failover/health/connection_probe.h"
#include "failover/health/health_probes.h"
#include "failover/health/load.h"
#include "failover/health/probe_times.h"
#include "guc_values.h"
#include "internals/process_table.h"
#include "internals/wal_locks.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "postmaster/interrupt.h"
#include "shared/members.h"
#include "shared/shared_state.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

/*
 * The probes run at this interval, but at least PROBES_PER_LIMIT times within pg_leader.stall_timeout.
 */
#define PROBE_INTERVAL_NS		(2 * CLOCK_NS_PER_S)
#define PROBES_PER_LIMIT		5

/*
 * The disk is probed at this shorter interval while its speed is of interest: when commits are slow,
 * or the leader has asked.
 */
#define TIMED_INTERVAL_NS		(400 * CLOCK_NS_PER_MS)

/*
 * The duration of a sync is the mean of up to LATEST_SYNCS recent measurements.  It is unknown until
 * there are LEAST_SYNCS.
 */
#define LEAST_SYNCS				3
#define LATEST_SYNCS			8

/* What is remembered from sample to sample of each process slot that a client's session can occupy. */
typedef struct SessionSlot
{
	pid_t		pid;
	uint64		cpu_ns;			/* processor time used by the last sample; 0:
								 * it was not measured then */
} SessionSlot;

static SessionSlot *slots = NULL;
static CountedProcess *counted = NULL;
static int	counted_count;

static bool answers_leader;
static uint64 probed_ns;
static uint64 disk_probed_ns;
static uint64 timed_until_ns;	/* the speed of disk and network is measured
								 * until this time */
static uint64 rounds_before;	/* the disk probe's count of rounds at
								 * health_probes_begin() */
static uint64 rounds_seen;
static ProbeTimes sync_times;
static DiskLoad disk_load;

/*
 * Returns whether the session in that process slot has used no processor time since the last sample.
 * The caller passes "is_of_interest" for a session that has no wait event, and the result is true only
 * if the caller has passed it for both samples.  Such a session is blocked on something that
 * PostgreSQL does not track, such as a write to the log.
 */
static bool
stands_still(SessionSlot *slot, bool is_of_interest)
{
	uint64		former_ns = slot->cpu_ns;
	clockid_t	clock;
	struct timespec used;

	slot->cpu_ns = 0;
	if (is_of_interest && clock_getcpuclockid(slot->pid, &clock) == 0 && clock_gettime(clock, &used) == 0)
		slot->cpu_ns = used.tv_sec * CLOCK_NS_PER_S + used.tv_nsec;
	return former_ns != 0 && former_ns == slot->cpu_ns;
}

/*
 * Reads the wait events of the server's processes into the sample, and lists the processes in
 * "counted".  Returns whether a session is blocked without a wait event shortly after some session has
 * begun to write a message to the server log.
 *
 * A hanging write of WAL is told by wait events.  Unflushed WAL would be no evidence, because the WAL
 * of an open transaction may stay unflushed for a long time.
 */
static bool
observe_processes(HealthSample *sample)
{
	bool		has_logged = session_probe_has_logged(sample->now_ns);
	bool		one_stands_still = false;

	counted_count = 0;
	for (int i = 0; i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);
		uint32		event = process.wait_event;
		pid_t		pid = process.pid;
		bool		awaits_wal = event == WAIT_EVENT_WAL_WRITE || event == WAIT_EVENT_WAL_SYNC ||
		wal_locks_is_write_wait(event);

		if (pid == 0)
			continue;
		counted[counted_count].pid = pid;
		counted[counted_count++].is_session = OidIsValid(process.database);
		sample->awaits_wal |= awaits_wal;
		if (event == WAIT_EVENT_WAL_WRITE || event == WAIT_EVENT_WAL_SYNC ||
			event == WAIT_EVENT_WAL_INIT_WRITE || event == WAIT_EVENT_WAL_INIT_SYNC)
			sample->wal_io += (uint64) event * (i + 1);
		if (event == WAIT_EVENT_CHECKPOINTER_MAIN)
			sample->checkpointer_is_idle = true;
		if (i >= MaxConnections)
			continue;

		sample->has_new_session |= slots[i].pid != pid;
		sample->committing += awaits_wal || event == WAIT_EVENT_SYNC_REP;
		slots[i].pid = pid;
		one_stands_still |= stands_still(&slots[i], has_logged && event == 0);
	}
	return one_stands_still;
}

/*
 * Polls the child process that makes test writes to the disks, and copies its results into the sample.
 * With "begin", it also starts the next round of test writes.
 */
static void
observe_disk(HealthProbes *probes, HealthSample *sample, bool begin)
{
	const DiskProbe *disk = probes->disk = disk_probe_poll(begin, counted, counted_count);

	if (disk->rounds != rounds_seen)
	{
		LoadCounters counters = disk->counters;

		rounds_seen = disk->rounds;

		/*
		 * Add the size of the log messages, because the kernel's counters
		 * miss what is sent to syslog.
		 */
		counters.written += pg_atomic_read_u64(&shared_state->session_signs.logged_bytes);
		counters.wal = sample->flushed;
		counters.commits = sample->commits;
		load_count_disk(&disk_load, &counters);
		probes->knows_load = counters.at_ns != 0;
		if (disk->sync_ns != 0)
			probe_times_add(&sync_times, disk->sync_ns);
	}
	sample->lacks_room = peer_status_room(&shared_state->failover.status_table, guc_node_id) == RAFT_ROOM_NONE;
	sample->disk_steps = disk->steps;
	sample->awaits_disk = disk->is_under_way;
	sample->is_wal_disk = disk->is_wal_disk;
	sample->is_tablespace = disk->is_tablespace;
	sample->disk_fails = disk->error != 0;
	sample->failed_tablespaces = disk->failed_tablespaces;
	sample->is_stopping = disk->is_stopping;
	sample->sync_ms = probe_times_mean_ms(&sync_times, LEAST_SYNCS, LATEST_SYNCS);
	sample->disk_is_busy = !answers_leader && load_disk_is_busy(&disk_load, sample->now_ns);
}

int
health_probes_confirmations(void)
{
	return guc_commit_quorum ? members_confirmations_needed() : 0;
}

void
health_probes_sample(HealthProbes *probes, const RaftNode *node, uint64 now_ns, uint64 limit_ns)
{
	HealthSample sample = {.now_ns = now_ns,.ends_sessions = ShutdownRequestPending};
	bool		is_due = now_ns - probed_ns >= Min(PROBE_INTERVAL_NS, limit_ns / PROBES_PER_LIMIT);
	bool		is_timed;
	bool		disk_is_due;
	bool		one_stands_still;

	if (slots == NULL)
	{
		slots = MemoryContextAllocZero(TopMemoryContext, MaxConnections * sizeof(SessionSlot));
		counted = MemoryContextAllocZero(TopMemoryContext, process_table_size() * sizeof(CountedProcess));
	}
	if (answers_leader || health_commits_are_slow(&probes->health))
		timed_until_ns = now_ns + limit_ns;
	is_timed = now_ns < timed_until_ns;
	disk_is_due = is_due || (is_timed && now_ns - disk_probed_ns >= TIMED_INTERVAL_NS);
	if (is_due)
		probed_ns = now_ns;
	if (disk_is_due)
		disk_probed_ns = now_ns;

	one_stands_still = observe_processes(&sample);
	if (RecoveryInProgress())
	{
		sample.awaits_wal = false;
		sample.committing = 0;
	}
	else
		sample.flushed = GetFlushRecPtr(NULL);
	sample.commits = pg_atomic_read_u32(&shared_state->session_signs.commits);
	observe_disk(probes, &sample, disk_is_due);
	sample.connection = connection_probe_poll(is_due);

	/*
	 * The result of a trial session, which tests whether sessions can start
	 * and log, stays valid for half of limit_ns.  A fault has to last for all
	 * of limit_ns to make the primary resign, so a single result is not
	 * enough.
	 */
	probes->session = session_probe_poll(is_due, one_stands_still, limit_ns / 2);
	sample.trial = probes->session.trial;
	sample.trials = probes->session.trials;
	sample.target_fails = OidIsValid(probes->session.failing_target.database);

	probes->link = link_probe_poll(node, is_timed, health_probes_confirmations());
	sample.link_ms = probes->link.link_ms - Min(probes->link.link_ms, probes->link.usual_ms);

	sample.standbys_are_slow = probes->standbys_are_slow;
	health_observe(&probes->health, &sample, limit_ns);
	if (probes->complete_ns == 0 && probes->disk->rounds != rounds_before && !probes->session.is_under_way &&
		sample.connection != HEALTH_CONNECTION_IGNORED && sample.connection != HEALTH_CONNECTION_UNREACHED)
		probes->complete_ns = now_ns;
}

void
health_probes_begin(HealthProbes *probes, bool is_asked, SessionTarget asked)
{
	memset(probes, 0, sizeof(*probes));
	memset(&sync_times, 0, sizeof(sync_times));
	memset(&disk_load, 0, sizeof(disk_load));
	answers_leader = is_asked;
	probed_ns = timed_until_ns = 0;
	probes->disk = disk_probe_poll(false, NULL, 0);
	rounds_before = rounds_seen = probes->disk->rounds;
	disk_probe_rest();
	connection_probe_end();
	session_probe_reset(is_asked, asked);
	(void) link_probe_poll(NULL, false, 0);
}
