/*-------------------------------------------------------------------------
 *
 * sessions.c
 *		The sessions of a primary that is about to close.
 *
 * PGPROC is read without a lock.  A value that is a moment old costs a transaction its
 * time to finish, or the caller one more look.
 *
 * Runs in the failover worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>

#include "failover/lifecycle/sessions.h"
#include "failover/server/walsenders.h"
#include "internals/compat.h"
#include "shared/shared_state.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "utils/wait_event.h"

#define WAIT_CLASS_MASK		0xFF000000U

typedef struct WatchedTransaction
{
	pid_t		pid;
	LocalTransactionId id;
	bool		is_counted;
} WatchedTransaction;

/* By the place of its PGPROC. */
static WatchedTransaction *watched = NULL;

static bool
is_session(const PGPROC *process, pid_t pid, pid_t requester)
{
	/* The PGPROC of a process that has ended keeps both fields. */
	return pid != 0 && pid != requester && OidIsValid(process->databaseId) &&
		!walsenders_include(pid) && BackendPidGetProc(pid) == process;
}

static bool
is_of_kind(const PGPROC *process, SessionKind kind)
{
	if (kind == SESSIONS_IN_TRANSACTION)
		return LocalTransactionIdIsValid(compat_local_transaction_id(process));
	return kind == SESSIONS_ALL || (process->wait_event_info & WAIT_CLASS_MASK) != PG_WAIT_LWLOCK;
}

int
sessions_signal(SessionKind kind, int signal_number)
{
	pid_t		requester = lifecycle_read().switchover.requester;
	int			count = 0;

	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const PGPROC *process = &ProcGlobal->allProcs[i];
		pid_t		pid = process->pid;

		if (!is_of_kind(process, kind) || !is_session(process, pid, requester))
			continue;
		count++;
		if (signal_number != 0)
			(void) kill(pid, signal_number);
	}
	return count;
}

bool
sessions_requester_is_done(void)
{
	const PGPROC *process = BackendPidGetProc(lifecycle_read().switchover.requester);

	return process == NULL || process->wait_event_info == WAIT_EVENT_CLIENT_READ;
}

void
sessions_watch_transactions(bool only_new)
{
	pid_t		requester = lifecycle_read().switchover.requester;

	if (watched == NULL)
		watched = MemoryContextAllocZero(TopMemoryContext, ProcGlobal->allProcCount * sizeof(*watched));
	for (uint32 i = 0; i < ProcGlobal->allProcCount; i++)
	{
		const PGPROC *process = &ProcGlobal->allProcs[i];
		WatchedTransaction present = {process->pid, compat_local_transaction_id(process)};

		present.is_counted = LocalTransactionIdIsValid(present.id) &&
			(process->statusFlags & PROC_IS_AUTOVACUUM) == 0 &&
			!(only_new && watched[i].pid == present.pid && watched[i].id == present.id) &&
			is_session(process, present.pid, requester);
		watched[i] = present;
	}
}

int
sessions_count_watched(void)
{
	int			count = 0;

	for (uint32 i = 0; watched != NULL && i < ProcGlobal->allProcCount; i++)
	{
		const PGPROC *process = &ProcGlobal->allProcs[i];

		if (watched[i].is_counted && watched[i].pid == process->pid &&
			watched[i].id == compat_local_transaction_id(process))
			count++;
	}
	return count;
}
