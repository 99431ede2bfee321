/*-------------------------------------------------------------------------
 *
 * switchover.c
 *		A primary that gives up leadership on purpose: it writes nothing more,
 *		its successor gets all that there is, and only then it goes.
 *
 * Runs in the failover worker; shutdown_may_exit(), in all workers.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <unistd.h>

#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "clock.h"
#include "config.h"
#include "failover/walsenders.h"
#include "failover/worker/archive.h"
#include "failover/worker/switchover.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/bgwriter.h"
#include "postmaster/interrupt.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/latch.h"
#include "storage/lwlock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/pidfile.h"

#define LOOK_INTERVAL_MS		1

/* Sessions and successor have so long; then the primary takes writes again. */
#define PATIENCE_NS				(5 * CLOCK_NS_PER_S)

/*
 * So long, at most, all new snapshots wait: for the successor's last flush, and
 * for its word that it has it, which comes with a heartbeat.
 */
#define STILL_NS				(2 * CLOCK_NS_PER_S)

/* Who has asked for it hears of the new leader, if there is one by then. */
#define ANSWER_NS				(2 * CLOCK_NS_PER_S)
#define LAST_ANSWER_MS			20

#define LAUNCHER_ENDS_NS		CLOCK_NS_PER_S

/* A postmaster that stops has told all of its processes by then. */
#define ALL_ARE_TOLD_NS			CLOCK_NS_PER_S

static void
look_later(long wait_ms)
{
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, wait_ms,
					 PG_WAIT_EXTENSION);
	ResetLatch(MyLatch);
}

/*
 * How many processes could write: sessions, autovacuum and other extensions'
 * workers.  With a signal, it is sent to each.
 */
static int
count_sessions(int signal_number)
{
	pid_t		spared = (pid_t) pg_atomic_read_u32(&shared_state->failover.requester);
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
	while (count_sessions(SIGTERM) > 0)
	{
		if (clock_now_ns() > deadline_ns || ShutdownRequestPending)
			return false;
		look_later(LOOK_INTERVAL_MS);
	}
	return true;
}

/* 1 + the node that is to take over; 0: none. */
static int32
successor(void)
{
	return (int32) pg_atomic_read_u32(&shared_state->failover.successor);
}

/*
 * It has resigned: PostgreSQL ends what is left and starts anew, as after a crash.
 * Nothing may be written before that, so the lock stays as it is.
 */
static void
leave_leadership(void)
{
	PublishedState *published = palloc(sizeof(*published));
	uint64		deadline_ns = clock_now_ns() + ANSWER_NS;

	while (clock_now_ns() < deadline_ns &&
		   pg_atomic_read_u32(&shared_state->failover.requester) != 0)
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
stand_still(void)
{
	FailoverState *failover = &shared_state->failover;
	PublishedState *published = palloc(sizeof(*published));
	uint64		deadline_ns = clock_now_ns() + STILL_NS;

	LWLockAcquire(ProcArrayLock, LW_EXCLUSIVE);
	while (clock_now_ns() < deadline_ns && successor() != 0)
	{
		XLogRecPtr	end = end_of_wal();

		XLogFlush(end);
		if (walsenders_flushed_by(successor() - 1) >= end)
		{
			pg_atomic_write_u32(&failover->is_closed, 1);
			shared_state_wake_ticker();
		}
		if (shared_state_read(published) && published->raft.must_stop)
			leave_leadership();
		look_later(LOOK_INTERVAL_MS);
	}
	pg_atomic_write_u32(&failover->is_closed, 0);
	LWLockRelease(ProcArrayLock);
	pfree(published);
}

bool
switchover_carry_out(void)
{
	FailoverState *failover = &shared_state->failover;

	if (successor() == 0)
		return false;

	/* Clients go on meanwhile. */
	RequestCheckpoint(CHECKPOINT_IMMEDIATE | CHECKPOINT_FORCE | CHECKPOINT_WAIT);
	pg_atomic_write_u32(&failover->is_closing, 1);
	if (end_sessions(clock_now_ns() + PATIENCE_NS))
	{
		archive_report();
		stand_still();
	}
	pg_atomic_write_u32(&failover->is_closing, 0);
	return true;
}

bool
shutdown_is_deferred(void)
{
	return config_failover && pg_atomic_read_u32(&shared_state->failover.is_open) != 0;
}

bool
shutdown_has_closed(void)
{
	return shutdown_is_deferred() &&
		pg_atomic_read_u32(&shared_state->failover.is_closed) != 0;
}

bool
shutdown_may_exit(void)
{
	return !shutdown_is_deferred() || shutdown_has_closed() ||
		shared_state_worker_pid(WORKER_FAILOVER) == 0;
}

/* The postmaster notes it before it tells the first of its processes. */
static bool
has_shutdown_begun(void)
{
	FILE	   *file = AllocateFile("postmaster.pid", "r");
	char		line[MAXPGPATH + 1];
	int			number = 0;

	if (file == NULL)
		return false;
	while (number < LOCK_FILE_LINE_PM_STATUS && fgets(line, sizeof(line), file) != NULL)
		number++;
	(void) FreeFile(file);
	return number == LOCK_FILE_LINE_PM_STATUS && strcmp(line, PM_STATUS_STOPPING "\n") == 0;
}

bool
shutdown_is_under_way(void)
{
	uint64		deadline_ns = clock_now_ns() + ALL_ARE_TOLD_NS;

	if (!has_shutdown_begun())
		return false;
	while (!ShutdownRequestPending && clock_now_ns() < deadline_ns)
		look_later(LOOK_INTERVAL_MS);
	return ShutdownRequestPending;
}

/*
 * Does the server stop?  The launcher ends at once then, and no other one comes;
 * otherwise only this process was told to end.
 */
static bool
is_stopping(void)
{
	uint64		deadline_ns = clock_now_ns() + LAUNCHER_ENDS_NS;

	while (shared_state_worker_pid(WORKER_LAUNCHER) != 0)
	{
		if (clock_now_ns() > deadline_ns)
			return false;
		look_later(LOOK_INTERVAL_MS);
	}
	return true;
}

void
shutdown_close_primary(void)
{
	static const WorkerKind others[] = {WORKER_RECEIVER, WORKER_TICKER, WORKER_SENDER};
	FailoverState *failover = &shared_state->failover;

	if (pg_atomic_read_u32(&failover->is_open) == 0 || !is_stopping())
		return;
	while (count_sessions(0) > 0)
	{
		if (shared_state_worker_pid(WORKER_LAUNCHER) != 0)
			return;
		look_later(LOOK_INTERVAL_MS);
	}
	RequestCheckpoint(CHECKPOINT_IMMEDIATE | CHECKPOINT_FORCE | CHECKPOINT_WAIT);
	archive_report();
	pg_atomic_write_u32(&failover->is_closed, 1);

	/* They know that they are to end, and look again. */
	for (int i = 0; i < lengthof(others); i++)
	{
		pid_t		pid = (pid_t) shared_state_worker_pid(others[i]);

		if (pid != 0)
			(void) kill(pid, SIGTERM);
	}
}
