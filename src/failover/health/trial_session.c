/*-------------------------------------------------------------------------
 *
 * trial_session.c
 *		A background worker that does what a client's session does first: it starts, and it writes to the log.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <poll.h>
#include <unistd.h>

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_db_role_setting.h"
#include "failover/commit/commits.h"
#include "failover/health/kernel_counters.h"
#include "failover/health/trial_session.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/log_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#define SIGNS		(&shared_state->session_signs)

/* A line that takes longer would let a session run no more than five logged statements a second. */
#define SLOW_LINE_NS	(200 * CLOCK_NS_PER_MS)

/* A session normally starts in a few milliseconds.  Few clients are willing to wait much longer than this. */
#define SLOW_START_NS	CLOCK_NS_PER_S

/* A process that waits for a processor also waits for others that do, as for the holders of locks. */
#define PROCESSES_OF_START	4

/* In place of an outcome, until the worker runs. */
#define NOT_BEGUN		PG_UINT32_MAX

#define WORKER_TYPE		"pg_leader trial session"

static pg_atomic_uint32 *
outcome_of(const TrialPlan *plan)
{
	return OidIsValid(plan->target.database) ? &SIGNS->target_outcome : &SIGNS->trial_outcome;
}

/* ----------
 * The worker
 * ----------
 */

static TrialPlan own_plan;

/*
 * Says what an error of the trial means for the host.  The trial runs no user's code, so a user can make it fail in
 * three ways only: by using up what sessions share, by being in its way, and by the settings of a role or database.
 * Any other error is the host's, whatever it is.
 */
static HealthTrial
classify_error(const ErrorData *error)
{
	int			class = ERRCODE_TO_CATEGORY(error->sqlerrcode);

	if (class == ERRCODE_INSUFFICIENT_RESOURCES)
		return HEALTH_TRIAL_EXHAUSTED;
	if (class == ERRCODE_OPERATOR_INTERVENTION || class == ERRCODE_TRANSACTION_ROLLBACK ||
		error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE)
		return HEALTH_TRIAL_VOID;

	/* That catalog is open for just as long as its settings are applied. */
	if (IsTransactionState() && compat_holds_shared_catalog(DbRoleSettingRelationId, AccessShareLock))
		return HEALTH_TRIAL_VOID;

	/* A target that is not reached was dropped, or is not replayed yet. */
	if (OidIsValid(own_plan.target.database) && !OidIsValid(MyDatabaseId))
		return HEALTH_TRIAL_VOID;
	return HEALTH_TRIAL_FAILS;
}

static bool
watch_error(ErrorData *error)
{
	if (error->elevel >= ERROR && !proc_exit_inprogress)
		pg_atomic_write_u32(outcome_of(&own_plan), classify_error(error));
	return true;
}

/* Neither a role's nor a database's value replaces one that is set in this way. */
static void
fix_setting(const char *name, const char *value)
{
	SetConfigOption(name, value, PGC_SUSET, PGC_S_OVERRIDE);
}

/* Either database may have been dropped. */
static void
choose_next_database(int code, Datum argument)
{
	if (!OidIsValid(MyDatabaseId))
		(void) pg_atomic_fetch_add_u32(&SIGNS->trial_database, 1);
}

static void
start_in_any_database(void)
{
	static const char *const databases[] = {"postgres", "template1"};
	uint32		choice = pg_atomic_read_u32(&SIGNS->trial_database) % lengthof(databases);

	/* The server's value counts, not one that the database's owner has set. */
	fix_setting("local_preload_libraries", GetConfigOption("local_preload_libraries", false, false));
	on_shmem_exit(choose_next_database, (Datum) 0);
	BackgroundWorkerInitializeConnection(databases[choice], NULL, BGWORKER_BYPASS_ALLOWCONN);
	StartTransactionCommand();

	/* Each client's role is looked up, by name and by OID; this one was not. */
	(void) get_role_oid(GetUserNameFromId(GetUserId(), false), true);
	process_session_preload_libraries();
	CommitTransactionCommand();
}

/*
 * The trial does not log in as the role, whose privileges and limits are no faults.  It applies the role's settings
 * for the sake of session_preload_libraries, which only a superuser can set.
 */
static void
start_in_target(SessionTarget target)
{
	Relation	settings;
	Snapshot	snapshot;

	fix_setting("local_preload_libraries", "");
	BackgroundWorkerInitializeConnectionByOid(target.database, InvalidOid, BGWORKER_BYPASS_ALLOWCONN);
	StartTransactionCommand();
	settings = table_open(DbRoleSettingRelationId, AccessShareLock);
	snapshot = RegisterSnapshot(GetCatalogSnapshot(DbRoleSettingRelationId));

	/* Each OID that the target can stand for. */
	for (uint64 role = target.role; role <= OID_MAX; role += 1 << RAFT_ROLE_OID_BITS)
	{
		ApplySetting(snapshot, MyDatabaseId, (Oid) role, settings, PGC_S_DATABASE_USER);
		ApplySetting(snapshot, InvalidOid, (Oid) role, settings, PGC_S_USER);
	}
	UnregisterSnapshot(snapshot);
	table_close(settings, AccessShareLock);
	process_session_preload_libraries();
	CommitTransactionCommand();
}

/*
 * A full pipe may still take a short line, in the rest of its last page, while the sessions' lines wait.  So the trial
 * first waits until a line of any length would be taken.
 */
static HealthTrial
write_line(void)
{
	struct pollfd output = {.fd = STDERR_FILENO,.events = POLLOUT};
	uint64		began_ns = clock_now_ns();

	pg_atomic_write_u32(outcome_of(&own_plan), HEALTH_TRIAL_LOGGING);
	while (poll(&output, 1, -1) < 0 && errno == EINTR)
		CHECK_FOR_INTERRUPTS();
	ereport(LOG,
			(errmsg("node %d checks that its server log accepts lines", guc_node_id)));
	return clock_now_ns() - began_ns < SLOW_LINE_NS ? HEALTH_TRIAL_WORKS : HEALTH_TRIAL_LOGS_SLOWLY;
}

bool
trial_session_is_late(uint64 excused_ns)
{
	return GetCurrentTimestamp() - MyStartTimestamp >= (int64) ((SLOW_START_NS + excused_ns) / CLOCK_NS_PER_US);
}

/* Time on a processor does not count, as users can bloat the catalogs, and nor does the wait for one. */
static bool
has_started_slowly(void)
{
	ProcessorTimes times = kernel_counters_processor();

	return trial_session_is_late(times.used_ns + PROCESSES_OF_START * times.waited_ns);
}

void
pg_leader_trial_main(Datum main_arg)
{
	HealthTrial outcome = HEALTH_TRIAL_WORKS;

	memcpy(&own_plan, MyBgworkerEntry->bgw_extra, sizeof(own_plan));
	pg_atomic_write_u32(outcome_of(&own_plan), HEALTH_TRIAL_STARTING);

	/* The hook sees only what goes to the log. */
	fix_setting("log_min_messages", "error");
	log_hook_add_filter(watch_error);

	/*
	 * A wait for standbys or for a client's lock must not look like a start
	 * that hangs.
	 */
	commits_exempt_worker();
	fix_setting("lock_timeout", "200ms");
	fix_setting("client_encoding", "SQL_ASCII");
	if (COMPAT_HAS_TRANSACTION_TIMEOUT)
		fix_setting("transaction_timeout", "0");
	BackgroundWorkerUnblockSignals();
	if (OidIsValid(own_plan.target.database))
		start_in_target(own_plan.target);
	else if (own_plan.starts)
	{
		start_in_any_database();
		if (has_started_slowly())
			outcome = HEALTH_TRIAL_STARTS_SLOWLY;
	}
	if (own_plan.logs && outcome == HEALTH_TRIAL_WORKS)
		outcome = write_line();
	pg_atomic_write_u32(outcome_of(&own_plan), outcome);
	proc_exit(0);
}

void
trial_session_note_exit(void)
{
	uint32		expected = NOT_BEGUN;

	if (MyBgworkerEntry == NULL || shared_state == NULL || strcmp(MyBgworkerEntry->bgw_type, WORKER_TYPE) != 0)
		return;
	memcpy(&own_plan, MyBgworkerEntry->bgw_extra, sizeof(own_plan));
	(void) pg_atomic_compare_exchange_u32(outcome_of(&own_plan), &expected, HEALTH_TRIAL_STARTING);
}

/* ----------
 * The ticker
 * ----------
 */

bool
trial_session_begin(Trial *trial, TrialPlan plan)
{
	BackgroundWorker worker = {
		.bgw_type = WORKER_TYPE,
		.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
		.bgw_start_time = BgWorkerStart_ConsistentState,
		.bgw_restart_time = BGW_NEVER_RESTART,
		.bgw_library_name = "pg_leader",
		.bgw_function_name = "pg_leader_trial_main"
	};
	MemoryContext former = MemoryContextSwitchTo(TopMemoryContext);

	snprintf(worker.bgw_name, sizeof(worker.bgw_name), WORKER_TYPE ", node %d", guc_node_id);
	memcpy(worker.bgw_extra, &plan, sizeof(plan));
	trial->plan = plan;
	trial->began_ns = clock_now_ns();
	pg_atomic_write_u32(outcome_of(&plan), NOT_BEGUN);
	if (!RegisterDynamicBackgroundWorker(&worker, &trial->handle))
		trial->handle = NULL;
	MemoryContextSwitchTo(former);
	return trial->handle != NULL;
}

bool
trial_session_reap(Trial *trial)
{
	pid_t		pid;

	if (trial->handle == NULL || GetBackgroundWorkerPid(trial->handle, &pid) != BGWH_STOPPED)
		return false;
	pfree(trial->handle);
	trial->handle = NULL;
	return true;
}

HealthTrial
trial_session_outcome(const Trial *trial)
{
	uint32		outcome = pg_atomic_read_u32(outcome_of(&trial->plan));

	/*
	 * The postmaster refuses a worker if connections have taken all of its
	 * places for children.
	 */
	if (outcome == NOT_BEGUN)
		return trial->handle == NULL ? HEALTH_TRIAL_EXHAUSTED : HEALTH_TRIAL_STARTING;

	/*
	 * A worker that has ended without a word has failed before it could
	 * speak.
	 */
	if (trial->handle == NULL && outcome == HEALTH_TRIAL_STARTING)
		return trial->plan.starts ? HEALTH_TRIAL_FAILS : HEALTH_TRIAL_VOID;
	return (HealthTrial) outcome;
}
