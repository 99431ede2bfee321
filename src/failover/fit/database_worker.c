/*-------------------------------------------------------------------------
 *
 * database_worker.c
 *		How the failover worker has work done within a database, by a short-lived background worker.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "failover/commit/commits.h"
#include "failover/fit/database_worker.h"
#include "failover/server/conninfo.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"

/*
 * While a worker waits for a lock, its own locks and its snapshot may hold up a session or replay.  So it
 * gives up after this time, before a session would detect a deadlock.
 */
#define LOCK_WAIT		"500ms"

static void (*hand_over_result) (void);

BackgroundWorkerHandle *
database_worker_start(const char *type, const char *function, const void *order, size_t order_size)
{
	BackgroundWorker worker = {
		.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
		.bgw_start_time = BgWorkerStart_ConsistentState,
		.bgw_restart_time = BGW_NEVER_RESTART,
		.bgw_library_name = "pg_leader",
		.bgw_notify_pid = MyProcPid
	};
	BackgroundWorkerHandle *handle = NULL;
	MemoryContext previous = MemoryContextSwitchTo(TopMemoryContext);

	strlcpy(worker.bgw_name, type, sizeof(worker.bgw_name));
	strlcpy(worker.bgw_type, type, sizeof(worker.bgw_type));
	strlcpy(worker.bgw_function_name, function, sizeof(worker.bgw_function_name));
	memcpy(worker.bgw_extra, order, order_size);
	if (!RegisterDynamicBackgroundWorker(&worker, &handle))
		handle = NULL;
	MemoryContextSwitchTo(previous);
	return handle;
}

/*
 * An exit callback that has the worker publish its result.  It then makes the exit status 0, because the
 * postmaster would log any other status.
 */
static void
finish(int code, Datum argument)
{
	hand_over_result();
	if (code != 0)
		proc_exit(0);
}

void
database_worker_connect(Oid database, int entrance, void (*hand_over) (void))
{
	static const char *const entrances[DATABASE_WORKER_ENTRANCES] = {"postgres", "template1", "template0"};

	hand_over_result = hand_over;
	before_shmem_exit(finish, (Datum) 0);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();

	for (const ConnstrItem *setting = conninfo_session_settings; setting->keyword != NULL; setting++)
		SetConfigOption(setting->keyword, setting->value, PGC_USERSET, PGC_S_OVERRIDE);
	SetConfigOption("lock_timeout", LOCK_WAIT, PGC_USERSET, PGC_S_OVERRIDE);

	/*
	 * Without this, pg_stat_statements would evict the users' entries to make
	 * room for this worker's queries in each database.
	 */
	SetConfigOption("compute_query_id", "off", PGC_SUSET, PGC_S_OVERRIDE);
	commits_exempt_worker();

	if (OidIsValid(database))
		BackgroundWorkerInitializeConnectionByOid(database, InvalidOid, BGWORKER_BYPASS_ALLOWCONN);
	else
		BackgroundWorkerInitializeConnection(entrances[entrance], NULL, BGWORKER_BYPASS_ALLOWCONN);
}
