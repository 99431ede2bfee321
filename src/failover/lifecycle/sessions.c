/*-------------------------------------------------------------------------
 *
 * sessions.c
 *		Counts and signals the sessions of a primary that is about to hand over or stop.
 *
 * The process table is read without a lock.  A slightly stale value at worst denies a transaction its time to
 * finish, or makes the caller check once more.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "failover/lifecycle/sessions.h"
#include "internals/process_table.h"
#include "internals/wal_sender.h"
#include "shared/shared_state.h"
#include "storage/lock.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

typedef struct WatchedTransaction
{
	pid_t		pid;
	LocalTransactionId id;
	bool		is_counted;
} WatchedTransaction;

/* The transaction that sessions_watch_transactions() last saw at each index of the process table. */
static WatchedTransaction *watched = NULL;

/*
 * Returns whether the process at that index of the process table could write, and so is a session in the sense
 * of sessions.h.  The process "requester", which has asked for the switchover, does not count.  The entry of a
 * process that has exited keeps its process ID and its database, so the process has to be found among the live
 * backends too.
 */
static bool
is_session(int index, const ServerProcess *process, pid_t requester)
{
	return process->pid != 0 && process->pid != requester && OidIsValid(process->database) &&
		!wal_sender_exists(process->pid) && process_table_find_backend(process->pid) == index;
}

static bool
is_of_kind(const ServerProcess *process, SessionKind kind)
{
	if (kind == SESSIONS_IN_TRANSACTION)
		return LocalTransactionIdIsValid(process->transaction);
	return kind == SESSIONS_ALL ||
		(wait_event_class(process->wait_event) != PG_WAIT_LWLOCK && process->wait_event != WAIT_EVENT_SYNC_REP);
}

int
sessions_signal(SessionKind kind, int signal_number)
{
	pid_t		requester = lifecycle_read().switchover.requester;
	int			count = 0;

	for (int i = 0; i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);

		if (!is_of_kind(&process, kind) || !is_session(i, &process, requester))
			continue;
		count++;
		if (signal_number != 0)
			(void) kill(process.pid, signal_number);
	}
	return count;
}

bool
sessions_requester_is_done(void)
{
	int			index = process_table_find_backend(lifecycle_read().switchover.requester);

	return index < 0 || process_table_read(index).wait_event == WAIT_EVENT_CLIENT_READ;
}

bool
sessions_end_requester(void)
{
	int			index = process_table_find_backend(lifecycle_read().switchover.requester);
	ServerProcess process;

	if (index < 0)
		return false;
	process = process_table_read(index);
	return process.pid != 0 && kill(process.pid, SIGTERM) == 0 && is_of_kind(&process, SESSIONS_UNBLOCKED);
}

void
sessions_watch_transactions(bool only_new)
{
	pid_t		requester = lifecycle_read().switchover.requester;

	if (watched == NULL)
		watched = MemoryContextAllocZero(TopMemoryContext, process_table_size() * sizeof(*watched));
	for (int i = 0; i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);
		WatchedTransaction present = {process.pid, process.transaction};

		present.is_counted = LocalTransactionIdIsValid(present.id) && !process.is_autovacuum &&
			!(only_new && watched[i].pid == present.pid && watched[i].id == present.id) &&
			is_session(i, &process, requester);
		watched[i] = present;
	}
}

int
sessions_count_watched(void)
{
	int			count = 0;

	for (int i = 0; watched != NULL && i < process_table_size(); i++)
	{
		ServerProcess process = process_table_read(i);

		if (watched[i].is_counted && watched[i].pid == process.pid && watched[i].id == process.transaction)
			count++;
	}
	return count;
}
