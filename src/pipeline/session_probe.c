/*-------------------------------------------------------------------------
 *
 * session_probe.c
 *		Finds out whether sessions can start on the own server, without waiting.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

/* As in connection_probe.c. */
#undef ENABLE_GSS
#undef USE_OPENSSL
#undef USE_SSL

#include "access/xact.h"
#include "clock.h"
#include "config.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "pipeline/session_probe.h"
#include "postmaster/bgworker.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#define FAILOVER	(&shared_state->failover)
#define STARTS		(&shared_state->session_starts)

/* ----------
 * Clients' sessions
 * ----------
 */

static emit_log_hook_type previous_emit_log = NULL;
static bool has_started = false;

static bool
is_starting_for_client(void)
{
	return !has_started && MyBackendType == B_BACKEND && MyProcPort != NULL &&
		MyProcPort->user_name != NULL && shared_state != NULL;
}

static void
report_start(void)
{
	has_started = true;
	pg_atomic_write_u64(&FAILOVER->startup_failed_ns, 0);
	(void) pg_atomic_fetch_add_u32(&STARTS->succeeded, 1);
}

/* The first transaction is the one in which a session starts. */
static void
watch_transaction(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_COMMIT && is_starting_for_client())
		report_start();
}

/* Unlike the server's own callbacks, this one is inherited from the postmaster. */
static void
watch_exit(void)
{
	if (is_starting_for_client())
		(void) pg_atomic_fetch_add_u32(&STARTS->failed, 1);
}

/*
 * For a server that has no worker to spare for a trial.  From when a backend has its slot
 * until it has its line of pg_hba.conf, it does the same for every client.
 */
static void
watch_error(ErrorData *error)
{
	if (error->elevel == FATAL && is_starting_for_client() && MyProc != NULL && MyProcPort->hba == NULL &&
		error->sqlerrcode != ERRCODE_TOO_MANY_CONNECTIONS &&
		ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_OPERATOR_INTERVENTION)
		pg_atomic_write_u64(&FAILOVER->startup_failed_ns, clock_now_ns());
	if (previous_emit_log != NULL)
		previous_emit_log(error);
}

void
session_probe_install(void)
{
	if (atexit(watch_exit) != 0)
		elog(FATAL, "could not register an exit handler");
	RegisterXactCallback(watch_transaction, NULL);
	previous_emit_log = emit_log_hook;
	emit_log_hook = watch_error;
}

/* ----------
 * The trial session
 * ----------
 */

/* Either database may have been dropped. */
static void
choose_next_database(int code, Datum argument)
{
	if (!OidIsValid(MyDatabaseId))
		(void) pg_atomic_fetch_add_u32(&STARTS->trial_database, 1);
}

void
pg_leader_trial_main(Datum main_arg)
{
	static const char *const databases[] = {"postgres", "template1"};
	uint32		choice = pg_atomic_read_u32(&STARTS->trial_database) % lengthof(databases);

	/* A client may hold a lock. */
	SetConfigOption("lock_timeout", "0", PGC_USERSET, PGC_S_OVERRIDE);
#if PG_VERSION_NUM >= 170000
	SetConfigOption("transaction_timeout", "0", PGC_USERSET, PGC_S_OVERRIDE);
#endif
	on_shmem_exit(choose_next_database, (Datum) 0);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(databases[choice], NULL, BGWORKER_BYPASS_ALLOWCONN);
	StartTransactionCommand();
	process_session_preload_libraries();
	CommitTransactionCommand();
	report_start();
	proc_exit(0);
}

/* ----------
 * The ticker
 * ----------
 */

static BackgroundWorkerHandle *trial = NULL;
static uint32 started_before_trial;
static uint32 seen_started;
static uint32 seen_failed;
static bool has_doubt;
static bool trial_has_failed;

static void
begin_trial(void)
{
	BackgroundWorker worker = {
		.bgw_type = "pg_leader trial session",
		.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
		.bgw_start_time = BgWorkerStart_ConsistentState,
		.bgw_restart_time = BGW_NEVER_RESTART,
		.bgw_library_name = "pg_leader",
		.bgw_function_name = "pg_leader_trial_main"
	};
	MemoryContext former = MemoryContextSwitchTo(TopMemoryContext);

	snprintf(worker.bgw_name, sizeof(worker.bgw_name), "pg_leader trial session, node %d", config_node_id);
	started_before_trial = seen_started;
	if (!RegisterDynamicBackgroundWorker(&worker, &trial))
		trial = NULL;
	MemoryContextSwitchTo(former);
}

void
session_probe_reset(bool is_doubted)
{
	seen_started = pg_atomic_read_u32(&STARTS->succeeded);
	seen_failed = pg_atomic_read_u32(&STARTS->failed);
	has_doubt = is_doubted;
	trial_has_failed = false;
}

SessionProbe
session_probe_poll(bool begin, uint64 recent_ns)
{
	pid_t		pid;

	/* First, as a trial counts its start before it ends. */
	bool		has_ended = trial != NULL && GetBackgroundWorkerPid(trial, &pid) == BGWH_STOPPED;
	uint64		failed_ns = pg_atomic_read_u64(&FAILOVER->startup_failed_ns);
	SessionProbe probe;

	if (pg_atomic_read_u32(&STARTS->succeeded) != seen_started)
		session_probe_reset(false);
	else if (pg_atomic_read_u32(&STARTS->failed) != seen_failed)
		has_doubt = true;
	if (has_ended)
	{
		pfree(trial);
		trial = NULL;
		trial_has_failed = has_doubt && seen_started == started_before_trial;
	}
	if (begin && has_doubt && trial == NULL && !has_ended)
		begin_trial();
	probe.is_under_way = trial != NULL;
	probe.fails = trial_has_failed || (failed_ns != 0 && clock_elapsed_ns(failed_ns, clock_now_ns()) < recent_ns);
	return probe;
}
