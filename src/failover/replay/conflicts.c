/*-------------------------------------------------------------------------
 *
 * conflicts.c
 *		Ends what holds up replay on a standby.
 *
 * PostgreSQL asks for another stream, and promotes, only when it has replayed all that it has
 * received.  So after a change of leader, no query or pause may hold that up.  The same means
 * keep a standby within pg_leader.max_replay_lag.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/transam.h"
#include "access/xlogrecovery.h"
#include "failover/replay/conflicts.h"
#include "port/clock.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "storage/procsignal.h"
#include "utils/wait_event.h"

/* Most conflicts end by themselves within that time. */
#define GRACE_NS			(50 * CLOCK_NS_PER_MS)

/* For so long, only the oldest snapshots are canceled, if others are to be spared. */
#define SPARING_NS			(300 * CLOCK_NS_PER_MS)

/* A backend that is blocked in sending to its client ignores a cancellation. */
#define TERMINATE_NS		CLOCK_NS_PER_S

#define LOG_INTERVAL_NS		(60 * CLOCK_NS_PER_S)

static void
cancel(int pid, ProcSignalReason reason, uint64 blocked_ns)
{
	if (blocked_ns < TERMINATE_NS)
		(void) SendProcSignal(pid, reason, -1);
	else if (BackendPidGetProc(pid) != NULL)
		(void) kill(pid, SIGTERM);
}

/* On a standby, only replay asks for an exclusive lock on a relation. */
static void
cancel_lock_holders(uint64 blocked_ns)
{
	const LockData *data = GetLockStatusData();

	for (int i = 0; i < data->nelements; i++)
	{
		const LockInstanceData *wanted = &data->locks[i];

		if (wanted->waitLockMode != AccessExclusiveLock ||
			wanted->locktag.locktag_type != LOCKTAG_RELATION)
			continue;
		for (int j = 0; j < data->nelements; j++)
		{
			const LockInstanceData *held = &data->locks[j];

			if (held->pid != wanted->pid && held->holdMask != 0 &&
				memcmp(&held->locktag, &wanted->locktag, sizeof(LOCKTAG)) == 0)
				cancel(held->pid, PROCSIG_RECOVERY_CONFLICT_LOCK, blocked_ns);
		}
	}
}

/* The startup process, if it sleeps until certain transactions have ended. */
static const PGPROC *
find_sleeper(ProcSignalReason *reason)
{
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const PGPROC *process = &ProcGlobal->allProcs[i];
		uint32		event = process->wait_event_info;

		if (process->pid == 0 || (event != WAIT_EVENT_RECOVERY_CONFLICT_SNAPSHOT &&
								  event != WAIT_EVENT_RECOVERY_CONFLICT_TABLESPACE))
			continue;
		*reason = event == WAIT_EVENT_RECOVERY_CONFLICT_SNAPSHOT ?
			PROCSIG_RECOVERY_CONFLICT_SNAPSHOT : PROCSIG_RECOVERY_CONFLICT_TABLESPACE;
		return process;
	}
	return NULL;
}

/* Of the processes without a database, only the startup process waits for a relation. */
bool
replay_is_held(void)
{
	ProcSignalReason reason;

	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const PGPROC *process = &ProcGlobal->allProcs[i];

		if (process->pid != 0 && !OidIsValid(process->databaseId) &&
			process->wait_event_info == (PG_WAIT_LOCK | LOCKTAG_RELATION))
			return true;
	}
	return find_sleeper(&reason) != NULL || GetStartupBufferPinWaitBufId() >= 0;
}

static TransactionId
oldest_snapshot(void)
{
	TransactionId oldest = InvalidTransactionId;

	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const PGPROC *process = &ProcGlobal->allProcs[i];

		if (process->pid != 0 && OidIsValid(process->databaseId))
			oldest = TransactionIdOlder(oldest, process->xmin);
	}
	return oldest;
}

/*
 * Which snapshots conflict, only the startup process knows, but they are the oldest of their
 * database.  Of those that are told of a buffer pin, only its holder takes notice.  A tablespace
 * conflicts with every transaction.
 */
static void
cancel_readers(ProcSignalReason reason, uint64 blocked_ns, bool is_sparing)
{
	bool		takes_all = !is_sparing || blocked_ns >= SPARING_NS || reason != PROCSIG_RECOVERY_CONFLICT_SNAPSHOT;
	TransactionId oldest = oldest_snapshot();

	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const PGPROC *process = &ProcGlobal->allProcs[i];
		int			pid = process->pid;
		TransactionId xmin = process->xmin;

		if (pid != 0 && OidIsValid(process->databaseId) && (takes_all || xmin == oldest) &&
			(TransactionIdIsValid(xmin) || reason == PROCSIG_RECOVERY_CONFLICT_TABLESPACE))
			cancel(pid, reason, blocked_ns);
	}
}

/* Nobody can wait for max_standby_streaming_delay now. */
static void
end_conflicts(bool is_sparing)
{
	static XLogRecPtr replayed = InvalidXLogRecPtr;
	static uint64 still_since_ns = 0;
	static uint64 looked_ns = 0;
	uint64		now_ns = clock_now_ns();
	ProcSignalReason reason = PROCSIG_RECOVERY_CONFLICT_BUFFERPIN;
	const PGPROC *sleeper = find_sleeper(&reason);
	int			sleeper_pid = sleeper != NULL ? sleeper->pid : 0;

	if (GetXLogReplayRecPtr(NULL) != replayed || now_ns - looked_ns > TERMINATE_NS)
	{
		replayed = GetXLogReplayRecPtr(NULL);
		still_since_ns = looked_ns = now_ns;
	}
	if (now_ns - looked_ns >= GRACE_NS && HotStandbyActive())
	{
		looked_ns = now_ns;
		cancel_lock_holders(now_ns - still_since_ns);
		if (sleeper != NULL || GetStartupBufferPinWaitBufId() >= 0)
			cancel_readers(reason, now_ns - still_since_ns, is_sparing);
	}

	/* It sleeps for up to a second, and not on its latch. */
	if (sleeper_pid != 0)
		(void) kill(sleeper_pid, SIGUSR1);
}

void
replay_cancel_holders(void)
{
	static uint64 logged_ns = 0;
	uint64		now_ns = clock_now_ns();

	if (logged_ns == 0 || now_ns - logged_ns >= LOG_INTERVAL_NS)
	{
		logged_ns = now_ns;
		ereport(LOG,
				(errmsg("canceling queries that hold up replay, because of pg_leader.max_replay_lag on the primary"),
				 errdetail("A failover would have to wait for replay on this standby."),
				 errhint("Run long queries on a replica, or turn on hot_standby_feedback.")));
	}
	end_conflicts(true);
}

void
replay_unblock(void)
{
	end_conflicts(false);
	if (GetRecoveryPauseState() == RECOVERY_NOT_PAUSED)
		return;
	SetRecoveryPause(false);
	ereport(LOG,
			(errmsg("resuming replay, which was paused"),
			 errdetail("This server has to follow another leader, or to lead.")));
}
