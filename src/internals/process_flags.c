/*-------------------------------------------------------------------------
 *
 * process_flags.c
 *		Changes the variables in which PostgreSQL keeps the state of the calling process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <unistd.h>

#include "access/xact.h"
#include "internals/process_flags.h"
#include "miscadmin.h"
#include "postmaster/postmaster.h"
#include "storage/ipc.h"
#include "storage/pg_shmem.h"
#include "storage/proc.h"
#include "tcop/pquery.h"
#include "utils/timeout.h"
#include "utils/wait_event.h"

#if PG_VERSION_NUM >= 180000
#include "storage/aio_internal.h"
#endif

void
process_flags_set_read_only(bool is_read_only)
{
	XactReadOnly = is_read_only;
}

void
process_flags_request_exit(void)
{
	ProcDiePending = true;
	InterruptPending = true;
}

void
process_flags_request_cancel(void)
{
	QueryCancelPending = true;
	InterruptPending = true;
}

bool
process_flags_is_in_statement(void)
{
	return ActivePortal != NULL;
}

bool
process_flags_take_cancel(void)
{
	if (!QueryCancelPending)
		return false;
	QueryCancelPending = false;
	return true;
}

void
process_flags_end_transaction_timeout(void)
{
#if PG_VERSION_NUM >= 170000
	if (get_timeout_active(TRANSACTION_TIMEOUT))
		disable_timeout(TRANSACTION_TIMEOUT, false);
	TransactionTimeoutPending = false;
#endif
}

uint32
process_flags_count_holds(void)
{
	return InterruptHoldoffCount;
}

bool
process_flags_set_exiting(bool is_exiting)
{
	bool		was_exiting = proc_exit_inprogress;

	proc_exit_inprogress = is_exiting;
	return was_exiting;
}

void
process_flags_leave_server(void)
{
	PG_exception_stack = NULL;
	error_context_stack = NULL;
	on_exit_reset();
	emit_log_hook = NULL;
	MyProcPid = getpid();
	pgstat_reset_wait_event_storage();
	MyProc = NULL;
#if PG_VERSION_NUM >= 180000

	/*
	 * Otherwise closing a file would look for the parent's I/O in shared
	 * memory.
	 */
	pgaio_my_backend = NULL;
#endif
	PGSharedMemoryDetach();
}

/*
 * Makes the postmaster's children believe that it has died, by closing its end
 * of the pipe that they watch.
 */
void
process_flags_feign_postmaster_death(void)
{
	if (postmaster_alive_fds[POSTMASTER_FD_OWN] >= 0)
		close(postmaster_alive_fds[POSTMASTER_FD_OWN]);
}
