/*-------------------------------------------------------------------------
 *
 * state_writes.c
 *		Schedules the ticker's writes of the state file, and handles their
 *		results.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "guc_values.h"
#include "pipeline/former_cluster.h"
#include "pipeline/membership_addresses.h"
#include "pipeline/state_writes.h"
#include "port/clock.h"
#include "process/worker.h"
#include "report/diagnosis.h"
#include "shared/shared_state.h"
#include "state/slow_syncs.h"
#include "state/state_process.h"

/*
 * The interval for checking that the state file is still in place, and the
 * time by which that check may be late.  The slack lets a heartbeat wake the
 * ticker first, so that the check needs no wake-up of its own.
 */
#define STORAGE_CHECK_NS		CLOCK_NS_PER_S
#define STORAGE_SLACK_NS		(200 * CLOCK_NS_PER_MS)

/*
 * The second copy of a record is written after this delay plus twice the
 * duration of the first write.  Most records are votes, which are soon
 * followed by the leader's first heartbeat.  That causes another record, which
 * should not have to wait for the copy.
 */
#define MIRROR_DELAY_NS			(50 * CLOCK_NS_PER_MS)

/* A renewal of the record that takes longer than this is logged. */
#define SLOW_RENEWAL_NS			(5 * CLOCK_NS_PER_S)

typedef struct StateWrites
{
	uint64		mirror_at_ns;	/* when to update the state file's other slot;
								 * 0: it is up to date */
	bool		file_lost;		/* the state file was deleted or replaced */
	uint64		storage_checked_ns;
	LogLimit	write_limit;	/* messages about failed writes */
	uint64		renewal_ns;		/* when the latest renewal began */
	LogLimit	renewal_limit;	/* messages about failed and slow renewals */
	SlowSyncs	syncs;			/* durations of the renewals' syncs */
} StateWrites;

static StateWrites writes;

void
state_writes_begin(uint64 now_ns)
{
	writes.storage_checked_ns = now_ns;
}

void
state_writes_persist(Drive *drive, void (*keep_alive) (void))
{
	uint64		begin_ns = clock_now_ns();
	uint64		end_ns;
	bool		written;
	int			write_errno;
	uint64		suppressed;

	former_cluster_remember(&drive->durable.membership);
	written = state_process_write(&drive->durable, membership_addresses_complete(&drive->durable.membership)->addresses,
								  keep_alive, drive_keep_alive_interval_ns(drive));
	write_errno = errno;
	end_ns = clock_now_ns();

	if (written)
	{
		TickerCounters *counters = &shared_state->ticker;
		uint64		took_ns = end_ns - begin_ns;

		pg_atomic_fetch_add_u64(&counters->state_writes, 1);
		pg_atomic_fetch_add_u64(&counters->state_write_ns, took_ns);
		counters_raise(&counters->state_write_max_ns, took_ns);

		writes.mirror_at_ns = end_ns + MIRROR_DELAY_NS + 2 * took_ns;
		drive_written(drive, took_ns);
		return;
	}

	if (write_errno == ESTALE)
		writes.file_lost = true;
	else if (worker_may_log(&writes.write_limit, end_ns, &suppressed))
	{
		errno = write_errno;
		ereport(LOG,
				(errcode_for_file_access(),
				 errmsg("could not write state file \"%s\": %m",
						state_process_path()),
				 errdetail("Node %d neither leads nor votes until a write succeeds.",
						   guc_node_id)));
	}
	drive_write_failed(drive);
}

/*
 * Logs that a renewal, the periodic rewrite of the state file, has failed or is slow, at a limited
 * rate.  Nothing depends on a renewal, so the node goes on as before.
 */
static void
report_renewal(StateRenewal renewal, uint64 now_ns)
{
	int			write_errno = errno;
	uint64		suppressed;

	if (!worker_may_log(&writes.renewal_limit, now_ns, &suppressed))
		return;
	errno = write_errno;
	ereport(LOG,
			(renewal == STATE_RENEWAL_FAILED ?
			 errmsg("could not renew state file \"%s\": %m", state_process_path()) :
			 errmsg("renewal of state file \"%s\" has not finished after %s",
					state_process_path(), diagnosis_duration(writes.renewal_ns, now_ns)),
			 errdetail("If node %d is restored from a recent snapshot, its peers might not notice.",
					   guc_node_id)));
}

void
state_writes_renew(Drive *drive, uint64 now_ns)
{
	StateRenewal renewal = state_process_renewal();
	RaftDurable record;

	switch (renewal)
	{
		case STATE_RENEWAL_NONE:
			if (drive_renew(drive, &record))
			{
				writes.renewal_ns = now_ns;
				state_process_renew(&record);
			}
			break;
		case STATE_RENEWAL_UNDER_WAY:
			if (now_ns - writes.renewal_ns >= SLOW_RENEWAL_NS)
				report_renewal(renewal, now_ns);
			break;
		case STATE_RENEWAL_DONE:
			slow_syncs_observe(&writes.syncs, state_process_sync_ns(), now_ns);
			drive_renewed(drive);
			break;
		case STATE_RENEWAL_FAILED:
			if (errno == ESTALE)
				writes.file_lost = true;
			else
				report_renewal(renewal, now_ns);
			break;
	}
}

uint64
state_writes_slow_sync_ns(uint64 now_ns)
{
	return slow_syncs_duration_ns(&writes.syncs, now_ns);
}

/*
 * Replaces storage_ns in an acknowledgement by the duration of recent syncs.  The Raft core's own
 * figure comes from the writes of its last votes, which may be months old.
 */
void
state_writes_tell(RaftMessage *message)
{
	uint64		sync_ns;

	if (message->type != RAFT_MESSAGE_HEARTBEAT_ACK)
		return;
	sync_ns = slow_syncs_least_ns(&writes.syncs, clock_now_ns());
	if (sync_ns != 0)
		message->storage_ns = sync_ns;
}

bool
state_writes_file_is_in_place(uint64 now_ns)
{
	if (!writes.file_lost && now_ns - writes.storage_checked_ns >= STORAGE_CHECK_NS)
	{
		writes.storage_checked_ns = now_ns;
		state_process_check();
	}
	return !writes.file_lost && state_process_in_place();
}

void
state_writes_mirror(uint64 now_ns)
{
	if (writes.mirror_at_ns == 0 || now_ns < writes.mirror_at_ns)
		return;
	writes.mirror_at_ns = state_process_mirror() ? 0 : now_ns + MIRROR_DELAY_NS;
}

uint64
state_writes_next_deadline(void)
{
	uint64		check_ns = writes.storage_checked_ns + STORAGE_CHECK_NS + STORAGE_SLACK_NS;

	return writes.mirror_at_ns != 0 ? Min(check_ns, writes.mirror_at_ns) : check_ns;
}
