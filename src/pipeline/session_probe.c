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

#include "access/table.h"
#include "access/xact.h"
#include "access/xlogrecovery.h"
#include "catalog/pg_db_role_setting.h"
#include "clock.h"
#include "config.h"
#include "failover/data/position.h"
#include "libpq/libpq-be.h"
#include "miscadmin.h"
#include "pipeline/session_probe.h"
#include "postmaster/bgworker.h"
#include "replication/walreceiver.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/proc.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#define FAILOVER	(&shared_state->failover)
#define STARTS		(&shared_state->session_starts)

typedef enum TargetOutcome
{
	TARGET_UNREACHED = 0,
	TARGET_FAILS,
	TARGET_WORKS
} TargetOutcome;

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
	if (!is_starting_for_client())
		return;
	(void) pg_atomic_fetch_add_u32(&STARTS->failed, 1);
	if (OidIsValid(MyDatabaseId))
		pg_atomic_write_u64(&STARTS->failed_target, MAKE_TARGET(MyDatabaseId, GetSessionUserId()));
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

static void
try_any_database(void)
{
	static const char *const databases[] = {"postgres", "template1"};
	uint32		choice = pg_atomic_read_u32(&STARTS->trial_database) % lengthof(databases);

	/* The server's value counts, not one that the database's owner has set. */
	SetConfigOption("local_preload_libraries", GetConfigOption("local_preload_libraries", false, false), PGC_USERSET, PGC_S_OVERRIDE);
	on_shmem_exit(choose_next_database, (Datum) 0);
	BackgroundWorkerInitializeConnection(databases[choice], NULL, BGWORKER_BYPASS_ALLOWCONN);
	StartTransactionCommand();

	/* Each client's role is looked up, by name and by OID; this one was not. */
	(void) get_role_oid(GetUserNameFromId(GetUserId(), false), true);
	process_session_preload_libraries();
	CommitTransactionCommand();
	report_start();
}

static void
report_outcome(int code, Datum argument)
{
	if (OidIsValid(MyDatabaseId))
		pg_atomic_write_u32(&STARTS->target_outcome, has_started ? TARGET_WORKS : TARGET_FAILS);
}

/*
 * It does not log in as the role, whose privileges and limits are no faults.  And it leaves
 * out local_preload_libraries, by which any user could make it fail at will.  The other
 * settings of the role apply.
 */
static void
try_target(SessionTarget target)
{
	Relation	settings;
	Snapshot	snapshot;

	SetConfigOption("local_preload_libraries", "", PGC_USERSET, PGC_S_OVERRIDE);
	on_shmem_exit(report_outcome, (Datum) 0);
	BackgroundWorkerInitializeConnectionByOid(TARGET_DATABASE(target), InvalidOid, BGWORKER_BYPASS_ALLOWCONN);
	StartTransactionCommand();
	settings = table_open(DbRoleSettingRelationId, AccessShareLock);
	snapshot = RegisterSnapshot(GetCatalogSnapshot(DbRoleSettingRelationId));

	/* Each OID that the target can stand for. */
	for (uint64 role = TARGET_ROLE(target); role <= OID_MAX; role += 1 << RAFT_ROLE_OID_BITS)
	{
		ApplySetting(snapshot, MyDatabaseId, (Oid) role, settings, PGC_S_DATABASE_USER);
		ApplySetting(snapshot, InvalidOid, (Oid) role, settings, PGC_S_USER);
	}
	UnregisterSnapshot(snapshot);
	table_close(settings, AccessShareLock);
	process_session_preload_libraries();
	CommitTransactionCommand();
	has_started = true;
}

void
pg_leader_trial_main(Datum main_arg)
{
	SessionTarget target;

	memcpy(&target, MyBgworkerEntry->bgw_extra, sizeof(target));

	/* A client may hold a lock. */
	SetConfigOption("lock_timeout", "0", PGC_USERSET, PGC_S_OVERRIDE);
#if PG_VERSION_NUM >= 170000
	SetConfigOption("transaction_timeout", "0", PGC_USERSET, PGC_S_OVERRIDE);
#endif
	BackgroundWorkerUnblockSignals();
	if (target == 0)
		try_any_database();
	else
		try_target(target);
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

static struct
{
	BackgroundWorkerHandle *trial;
	uint64		began_ns;		/* 0: before the last reset */
	uint64		tried_ns;
	SessionTarget id;
	XLogRecPtr	received;		/* when the leader asked */
	bool		is_given;		/* by the leader */
	bool		is_due;
	bool		awaits_worker;
	bool		fails;
}			suspect;

/* NULL: no worker is free. */
static BackgroundWorkerHandle *
begin_trial(SessionTarget target)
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
	BackgroundWorkerHandle *handle;

	snprintf(worker.bgw_name, sizeof(worker.bgw_name), "pg_leader trial session, node %d", config_node_id);
	memcpy(worker.bgw_extra, &target, sizeof(target));
	if (!RegisterDynamicBackgroundWorker(&worker, &handle))
		handle = NULL;
	MemoryContextSwitchTo(former);
	return handle;
}

/* True once for each trial. */
static bool
reap_trial(BackgroundWorkerHandle **handle)
{
	pid_t		pid;

	if (*handle == NULL || GetBackgroundWorkerPid(*handle, &pid) != BGWH_STOPPED)
		return false;
	pfree(*handle);
	*handle = NULL;
	return true;
}

static void
reset_doubt(bool is_doubted)
{
	seen_started = pg_atomic_read_u32(&STARTS->succeeded);
	seen_failed = pg_atomic_read_u32(&STARTS->failed);
	has_doubt = is_doubted;
	trial_has_failed = false;
}

void
session_probe_reset(bool is_doubted, SessionTarget asked)
{
	reset_doubt(is_doubted);
	pg_atomic_write_u64(&STARTS->failed_target, 0);
	suspect.began_ns = 0;
	suspect.id = asked;
	suspect.received = asked != 0 ? GetWalRcvFlushRecPtr(NULL, NULL) : InvalidXLogRecPtr;
	suspect.is_given = is_doubted;
	suspect.fails = asked != 0;
}

/* Or a trial would succeed only because the setting that makes it fail has yet to be replayed. */
static bool
awaits_replay(void)
{
	return suspect.received != InvalidXLogRecPtr && position_caught_up(GetXLogReplayRecPtr(NULL)) < suspect.received;
}

/*
 * If a trial does not find its database, that was dropped, or the fault is a general one.
 * But a standby may not have replayed its creation.
 */
static void
poll_suspect(bool begin)
{
	if (reap_trial(&suspect.trial) && suspect.began_ns != 0)
	{
		uint32		outcome = pg_atomic_read_u32(&STARTS->target_outcome);

		suspect.fails = suspect.is_given ? outcome != TARGET_WORKS : outcome == TARGET_FAILS;
		suspect.tried_ns = suspect.began_ns;
	}
	suspect.is_due |= begin;
	if (!suspect.is_due || suspect.trial != NULL || awaits_replay())
		return;
	if (!suspect.is_given && !suspect.fails && !suspect.awaits_worker)
		suspect.id = pg_atomic_exchange_u64(&STARTS->failed_target, 0);
	if (suspect.id != 0)
	{
		pg_atomic_write_u32(&STARTS->target_outcome, TARGET_UNREACHED);
		suspect.began_ns = clock_now_ns();
		suspect.trial = begin_trial(suspect.id);
	}

	/* The other trial may have taken the last worker. */
	suspect.is_due = suspect.awaits_worker = suspect.id != 0 && suspect.trial == NULL;
}

SessionProbe
session_probe_poll(bool begin, uint64 recent_ns)
{
	/* First, as a trial counts its start before it ends. */
	bool		has_ended = reap_trial(&trial);
	uint64		failed_ns = pg_atomic_read_u64(&FAILOVER->startup_failed_ns);
	SessionProbe probe;

	if (pg_atomic_read_u32(&STARTS->succeeded) != seen_started)
		reset_doubt(false);
	else if (pg_atomic_read_u32(&STARTS->failed) != seen_failed)
		has_doubt = true;
	if (has_ended)
		trial_has_failed = has_doubt && seen_started == started_before_trial;
	if (begin && has_doubt && trial == NULL && !has_ended)
	{
		started_before_trial = seen_started;
		trial = begin_trial(0);
	}
	poll_suspect(begin);
	probe.is_under_way = trial != NULL || suspect.trial != NULL || awaits_replay();
	probe.fails = trial_has_failed || (failed_ns != 0 && clock_elapsed_ns(failed_ns, clock_now_ns()) < recent_ns);
	probe.failing_target = suspect.fails ? suspect.id : 0;
	probe.target_tried_ns = suspect.tried_ns;
	return probe;
}
