/*-------------------------------------------------------------------------
 *
 * conflicts.c
 *		Cancels the queries, and ends the pauses, that hold up replay on a standby.
 *
 * PostgreSQL connects to another primary, or promotes, only when it has replayed all WAL that it has
 * received.  So after a change of leader, no query or pause may hold up replay.  The same means keep a
 * standby within pg_leader.max_replay_lag.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "access/transam.h"
#include "access/xlogrecovery.h"
#include "failover/replay/conflicts.h"
#include "failover/replay/stalled_clients.h"
#include "internals/process_table.h"
#include "internals/recovery_conflict.h"
#include "port/clock.h"

/*
 * Queries are canceled only after replay has stood still for this long, since most recovery conflicts
 * end by themselves within that time.
 */
#define GRACE_NS			(50 * CLOCK_NS_PER_MS)

/*
 * If other queries are to be spared, only those with the oldest snapshot are canceled until replay has
 * been blocked for this long.
 */
#define SPARING_NS			(300 * CLOCK_NS_PER_MS)

/*
 * Once replay has been blocked for this long, backends are terminated instead of canceled.  A backend
 * that is blocked in sending to its client ignores a cancellation.
 */
#define TERMINATE_NS		CLOCK_NS_PER_S

/* Programs get longer than clients, because a healthy archive_command can take some seconds. */
#define PROGRAM_NS			(10 * CLOCK_NS_PER_S)

#define LOG_INTERVAL_NS		(60 * CLOCK_NS_PER_S)

static void
terminate(pid_t pid)
{
	if (process_table_find_backend(pid) >= 0)
		(void) kill(pid, SIGTERM);
}

/* Cancels a backend's query, or terminates the backend if replay has been blocked for too long. */
static void
cancel(pid_t pid, ConflictKind kind, uint64 blocked_ns)
{
	if (blocked_ns < TERMINATE_NS)
		recovery_conflict_cancel(pid, kind);
	else
		terminate(pid);
}

static void
cancel_lock_holders(uint64 blocked_ns)
{
	List	   *holders = recovery_conflict_list_lock_holders();
	ListCell   *cell;

	foreach(cell, holders)
	{
		cancel(lfirst_int(cell), CONFLICT_WITH_LOCK, blocked_ns);
	}
}

bool
replay_is_blocked(void)
{
	ConflictKind kind;

	return recovery_conflict_awaits_lock() || recovery_conflict_find_sleeper(&kind) != 0 ||
		recovery_conflict_awaits_pin() || recovery_conflict_awaits_barrier();
}

/* Returns the oldest xmin among the processes that have a database, or an invalid ID if none has a snapshot. */
static TransactionId
oldest_snapshot(void)
{
	TransactionId oldest = InvalidTransactionId;

	for (int i = 0; i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);

		if (OidIsValid(process.database))
			oldest = TransactionIdOlder(oldest, process.xmin);
	}
	return oldest;
}

/*
 * Cancels the queries that may be the cause of a recovery conflict of that kind.  Only the startup
 * process knows which snapshots conflict, but they are the oldest of their database, so with
 * "is_sparing" the oldest ones are tried first.  Of the backends that are signaled about a buffer pin,
 * only its holder reacts.  A tablespace conflicts with every transaction.
 */
static void
cancel_readers(ConflictKind kind, uint64 blocked_ns, bool is_sparing)
{
	bool		takes_all = !is_sparing || blocked_ns >= SPARING_NS || kind != CONFLICT_WITH_SNAPSHOT;
	TransactionId oldest = oldest_snapshot();

	for (int i = 0; i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);

		if (OidIsValid(process.database) && (takes_all || process.xmin == oldest) &&
			(TransactionIdIsValid(process.xmin) || kind == CONFLICT_WITH_TABLESPACE))
			cancel(process.pid, kind, blocked_ns);
	}
}

/*
 * Terminates the programs of COPY and archive_command, along with the processes that wait for them.  Each of those
 * leads a process group.  The postmaster starts another archiver, which repeats the command.
 */
static void
terminate_programs(void)
{
	for (int i = 0; i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);

		if (!recovery_conflict_awaits_program(&process))
			continue;
		ereport(LOG,
				(errmsg("terminating process %d, which holds up recovery while it waits for a program",
						(int) process.pid)));
		(void) kill(-process.pid, SIGTERM);
	}
}

/*
 * Cancels the queries that hold up replay, if replay has not advanced for GRACE_NS, without waiting
 * for max_standby_streaming_delay.  The caller repeats this until replay moves on.  With "is_sparing",
 * the queries with the oldest snapshot are tried first.
 *
 * The wait for a barrier is timed by itself, since replay stands still before each promotion.
 */
static void
end_conflicts(bool is_sparing)
{
	static XLogRecPtr replayed = InvalidXLogRecPtr;
	static uint64 still_since_ns = 0;
	static uint64 barrier_since_ns = 0;
	static uint64 terminated_ns = 0;
	static uint64 looked_ns = 0;
	uint64		now_ns = clock_now_ns();
	ConflictKind kind = CONFLICT_WITH_BUFFER_PIN;
	pid_t		sleeper_pid = recovery_conflict_find_sleeper(&kind);

	if (GetXLogReplayRecPtr(NULL) != replayed || now_ns - looked_ns > TERMINATE_NS)
	{
		replayed = GetXLogReplayRecPtr(NULL);
		still_since_ns = barrier_since_ns = looked_ns = now_ns;
	}
	if (now_ns - looked_ns >= GRACE_NS && HotStandbyActive())
	{
		looked_ns = now_ns;
		cancel_lock_holders(now_ns - still_since_ns);
		if (sleeper_pid != 0 || recovery_conflict_awaits_pin())
			cancel_readers(kind, now_ns - still_since_ns, is_sparing);
		if (!recovery_conflict_awaits_barrier())
			barrier_since_ns = now_ns;
		else
			stalled_clients_watch(barrier_since_ns, TERMINATE_NS, now_ns);
		if (now_ns - barrier_since_ns >= PROGRAM_NS && now_ns - terminated_ns >= TERMINATE_NS)
		{
			terminated_ns = now_ns;
			terminate_programs();
		}
	}

	/*
	 * Wake the startup process with a signal.  While it waits for a conflict
	 * to end, it sleeps for up to a second, and not on its latch.
	 */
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
