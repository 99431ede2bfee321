/*-------------------------------------------------------------------------
 *
 * switchover.c
 *		A primary hands over to another node while its server runs.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "clock.h"
#include "failover/transition.h"
#include "failover/walsenders.h"
#include "failover/worker/archive.h"
#include "failover/worker/switchover.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/bgwriter.h"
#include "postmaster/interrupt.h"
#include "shared/shared_state.h"
#include "storage/latch.h"
#include "storage/lwlock.h"
#include "storage/proc.h"
#include "storage/procarray.h"

#define LOOK_INTERVAL_MS		1

/* Sessions and successor have so long; then the primary takes writes again. */
#define PATIENCE_NS				(5 * CLOCK_NS_PER_S)

/*
 * So long, at most, all new snapshots wait: for the successor's last flush, and
 * for its word that it has it, which comes with a heartbeat.
 */
#define QUIESCE_NS				(2 * CLOCK_NS_PER_S)

/* Who has asked for it hears of the new leader, if there is one by then. */
#define ANSWER_NS				(2 * CLOCK_NS_PER_S)
#define LAST_ANSWER_MS			20

static void
look_later(long wait_ms)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, wait_ms,
					 PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
}

int
switchover_count_sessions(int signal_number)
{
	pid_t		spared = lifecycle_read().requester;
	int			count = 0;

	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		PGPROC	   *process = &ProcGlobal->allProcs[i];
		pid_t		pid = process->pid;

		/* Of a process that has ended, the server keeps both. */
		if (pid == 0 || pid == spared || process->databaseId == InvalidOid ||
			walsenders_include(pid) || BackendPidGetProc(pid) != process)
			continue;
		count++;
		if (signal_number != 0)
			(void) kill(pid, signal_number);
	}
	return count;
}

static bool
end_sessions(uint64 deadline_ns)
{
	/* Clients may connect again at once, and stay. */
	while (switchover_count_sessions(SIGTERM) > 0)
	{
		if (clock_now_ns() > deadline_ns || ShutdownRequestPending)
			return false;
		look_later(LOOK_INTERVAL_MS);
	}
	return true;
}

/*
 * It has resigned: PostgreSQL ends what is left and starts anew, as after a crash.
 * Nothing may be written before that, so the lock stays as it is.
 */
static void
demote(void)
{
	PublishedState *published = palloc(sizeof(*published));
	uint64		deadline_ns = clock_now_ns() + ANSWER_NS;

	(void) transition_make(SET_OF(ON_DEPOSED));
	while (clock_now_ns() < deadline_ns &&
		   lifecycle_read().requester != 0)
		look_later(LOOK_INTERVAL_MS);
	while (clock_now_ns() < deadline_ns && shared_state_read(published) &&
		   published->raft.leader_id == RAFT_NO_NODE)
		look_later(LOOK_INTERVAL_MS);

	/* The answer is on its way to the client. */
	look_later(LAST_ANSWER_MS);
	ereport(LOG,
			(errmsg("restarting this server as a standby"),
			 errdetail("Leadership was handed over.")));
	_exit(2);
}

/*
 * Where the last record ends.  If that is the end of a page, PostgreSQL says where
 * the next one would begin, behind a page header that nobody has written.
 */
static XLogRecPtr
end_of_wal(void)
{
	XLogRecPtr	next = GetXLogInsertRecPtr();

	if (XLogSegmentOffset(next, wal_segment_size) == SizeOfXLogLongPHD)
		return next - SizeOfXLogLongPHD;
	if (next % XLOG_BLCKSZ == SizeOfXLogShortPHD)
		return next - SizeOfXLogShortPHD;
	return next;
}

/*
 * No record may follow those that the successor has.  Who writes needs a snapshot,
 * or is a checkpoint, and one has just been made.  Returns if it has come to
 * nothing in time.
 */
static void
quiesce(void)
{
	PublishedState *published = palloc(sizeof(*published));
	uint64		deadline_ns = clock_now_ns() + QUIESCE_NS;

	LWLockAcquire(ProcArrayLock, LW_EXCLUSIVE);
	while (clock_now_ns() < deadline_ns)
	{
		Lifecycle	life = lifecycle_read();
		XLogRecPtr	end = end_of_wal();

		if (shared_state_read(published) && published->raft.must_stop)
			demote();
		if (!life.wants_switchover)
			break;
		XLogFlush(end);
		if (walsenders_flushed_by(life.successor) >= end)
			(void) transition_make(SET_OF(ON_SUCCESSOR_READY));
		look_later(LOOK_INTERVAL_MS);
	}
	LWLockRelease(ProcArrayLock);
	pfree(published);
}

bool
switchover_carry_out(void)
{
	if (!lifecycle_read().wants_switchover)
		return false;

	/* Clients go on meanwhile. */
	RequestCheckpoint(CHECKPOINT_IMMEDIATE | CHECKPOINT_FORCE | CHECKPOINT_WAIT);
	(void) transition_make(SET_OF(ON_SWITCHOVER));
	if (end_sessions(clock_now_ns() + PATIENCE_NS))
	{
		archive_report();
		quiesce();
	}
	(void) transition_make(SET_OF(ON_SWITCHOVER_FAILED));
	return true;
}
