/*-------------------------------------------------------------------------
 *
 * bulk_writers.c
 *		Ends the sessions that keep the standbys of a primary with a trouble from catching up.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "failover/health/bulk_writers.h"
#include "failover/health/kernel_counters.h"
#include "failover/server/dismissal.h"
#include "guc_values.h"
#include "internals/process_table.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "storage/lock.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

/*
 * A transaction works if it has used this much processor time since it was first seen.  That is far more than a
 * short one needs.  A session that has only waited for a disk since then is therefore spared.
 */
#define WORK_NS		(10 * CLOCK_NS_PER_MS)

/* The transaction that was last seen at one index of the process table. */
typedef struct SeenTransaction
{
	pid_t		pid;
	LocalTransactionId id;
	uint64		since_ns;		/* when it was first seen */
	uint64		used_ns;		/* the processor time of its process by then */
	bool		is_ended;		/* its session has been told to exit */
} SeenTransaction;

static SeenTransaction *transactions = NULL;

/*
 * Returns whether a process runs, or waits only for the server's storage.  In particular, a commit that is paced or
 * waits for the standbys has written its WAL, and to end it would leave its outcome unknown.
 */
static bool
is_busy(uint32 wait_event)
{
	uint32		event_class = wait_event_class(wait_event);

	return wait_event == 0 || event_class == PG_WAIT_IO || event_class == PG_WAIT_LWLOCK;
}

static bool
is_bulk_writer(const SeenTransaction *seen, const ServerProcess *process, uint64 long_ns, uint64 now_ns)
{
	return now_ns - seen->since_ns >= long_ns && is_busy(process->wait_event) &&
		seen->used_ns != 0 && kernel_counters_used_ns(seen->pid) >= seen->used_ns + WORK_NS;
}

static void
end_session(SeenTransaction *seen)
{
	seen->is_ended = true;
	if (kill(seen->pid, SIGTERM) == 0)
		ereport(LOG,
				(errmsg("node %d terminates the session with PID %d, so that its standbys can catch up",
						guc_node_id, (int) seen->pid),
				 errdetail("The node is giving way, and the session's transaction has outlasted "
						   "pg_leader.switchover_drain_timeout.")));
}

void
bulk_writers_watch(bool ends, uint64 long_ns, uint64 now_ns)
{
	if (transactions == NULL)
		transactions = MemoryContextAllocZero(TopMemoryContext, MaxConnections * sizeof(*transactions));
	for (int i = 0; i < MaxConnections; i++)
	{
		ServerProcess process = process_table_read(i);
		SeenTransaction *seen = &transactions[i];

		if (!LocalTransactionIdIsValid(process.transaction) || !dismissal_is_enlisted(i, process.pid))
			continue;
		if (seen->pid != process.pid || seen->id != process.transaction)
		{
			SeenTransaction first = {process.pid, process.transaction, now_ns, kernel_counters_used_ns(process.pid)};

			*seen = first;
		}
		else if (ends && !seen->is_ended && is_bulk_writer(seen, &process, long_ns, now_ns))
			end_session(seen);
	}
}
