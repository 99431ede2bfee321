/*-------------------------------------------------------------------------
 *
 * canary_session.c
 *		The canary session: a background worker that does what a client's session does first, which is
 *		to start and to write to the log.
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
#include "failover/health/canary_session.h"
#include "guc_values.h"
#include "internals/compat.h"
#include "internals/log_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#define SIGNS		(&shared_state->session_signs)

/*
 * Writing a line to the log counts as slow from this duration on.  At that speed, a session could run
 * only five logged statements a second.
 */
#define SLOW_LINE_NS	(200 * CLOCK_NS_PER_MS)

/*
 * The start of a session counts as slow from this duration on.  It normally takes a few milliseconds,
 * and few clients are willing to wait much longer than this.
 */
#define SLOW_START_NS	CLOCK_NS_PER_S

/*
 * A starting session's wait for a processor is multiplied by this before it is deducted from its time.
 * The session also waits for other processes, such as holders of locks, which wait for a processor
 * too.
 */
#define PROCESSES_OF_START	4

/* The value of a canary's outcome in shared memory until its worker runs. */
#define NOT_BEGUN		PG_UINT32_MAX

#define WORKER_TYPE		"pg_leader trial session"

/*
 * Returns the shared variable for the outcome of a canary session, which tests whether sessions can
 * start.  Trials with and without a target database have separate ones.
 */
static pg_atomic_uint32 *
outcome_of(const CanaryPlan *plan)
{
	return OidIsValid(plan->target.database) ? &SIGNS->target_outcome : &SIGNS->canary_outcome;
}

/* ----------
 * The worker
 * ----------
 */

static CanaryPlan own_plan;

/*
 * Returns the outcome of a canary session, which tests whether sessions can start, for an error that it
 * has met.  The canary runs no user's code, so a user can make it fail in three ways only: by using up
 * a resource that sessions share, by blocking or canceling it, and through the settings of a role or
 * database.  Any other error is a fault of the host.
 */
static HealthCanary
classify_error(const ErrorData *error)
{
	int			class = ERRCODE_TO_CATEGORY(error->sqlerrcode);

	if (class == ERRCODE_INSUFFICIENT_RESOURCES)
		return HEALTH_CANARY_EXHAUSTED;
	if (class == ERRCODE_OPERATOR_INTERVENTION || class == ERRCODE_TRANSACTION_ROLLBACK ||
		error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE)
		return HEALTH_CANARY_VOID;

	/*
	 * pg_db_role_setting is locked only while its settings are applied, so
	 * the error comes from a user's setting.
	 */
	if (IsTransactionState() && compat_holds_shared_catalog(DbRoleSettingRelationId, AccessShareLock))
		return HEALTH_CANARY_VOID;

	/*
	 * If this canary session has not reached its target database, that
	 * database has been dropped, or its creation is not replayed yet.
	 */
	if (OidIsValid(own_plan.target.database) && !OidIsValid(MyDatabaseId))
		return HEALTH_CANARY_VOID;
	return HEALTH_CANARY_FAILS;
}

/*
 * A log filter that records the meaning of an error as the outcome of this canary session, which tests
 * whether sessions can start.  It lets all messages pass.
 */
static bool
watch_error(ErrorData *error)
{
	if (error->elevel >= ERROR && !proc_exit_inprogress)
		pg_atomic_write_u32(outcome_of(&own_plan), classify_error(error));
	return true;
}

/* Sets a parameter in such a way that neither a role's nor a database's setting can override it. */
static void
fix_setting(const char *name, const char *value)
{
	SetConfigOption(name, value, PGC_SUSET, PGC_S_OVERRIDE);
}

/*
 * An exit callback: if this worker, which tests whether sessions can start, has not reached its
 * database, makes the next one use the other of "postgres" and "template1".  Either of them may have
 * been dropped.
 */
static void
choose_next_database(int code, Datum argument)
{
	if (!OidIsValid(MyDatabaseId))
		(void) pg_atomic_fetch_add_u32(&SIGNS->canary_database, 1);
}

/* Goes through the steps of a session's start, in the database "postgres" or "template1". */
static void
start_in_any_database(void)
{
	static const char *const databases[] = {"postgres", "template1"};
	uint32		choice = pg_atomic_read_u32(&SIGNS->canary_database) % lengthof(databases);

	/*
	 * Use the server's value of local_preload_libraries, and not one that the
	 * database's owner has set.
	 */
	fix_setting("local_preload_libraries", GetConfigOption("local_preload_libraries", false, false));
	on_shmem_exit(choose_next_database, (Datum) 0);
	BackgroundWorkerInitializeConnection(databases[choice], NULL, BGWORKER_BYPASS_ALLOWCONN);
	StartTransactionCommand();

	/*
	 * Look up the role by OID and by name.  A client's login does both, but a
	 * background worker's start does not.
	 */
	(void) get_role_oid(GetUserNameFromId(GetUserId(), false), true);
	process_session_preload_libraries();
	CommitTransactionCommand();
}

/*
 * Goes through the steps of a session's start in the target's database, with the settings of the
 * target's role.  This test does not log in as that role, since the role's privileges and limits are
 * no faults of the host.  It applies the role's settings for the sake of session_preload_libraries,
 * which only a superuser can set.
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

	/*
	 * target.role lacks the two highest bits of the role's OID, so apply the
	 * settings of all four OIDs that it can stand for.
	 */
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
 * Writes a line to the server log, and returns whether that was quick or slow.  A full pipe may still
 * accept a short line, in the rest of its last page, while the sessions' longer lines block.  So this
 * test first waits until poll() says that a line of any length would be accepted.
 */
static HealthCanary
write_line(void)
{
	struct pollfd output = {.fd = STDERR_FILENO,.events = POLLOUT};
	uint64		began_ns = clock_now_ns();

	pg_atomic_write_u32(outcome_of(&own_plan), HEALTH_CANARY_LOGGING);
	while (poll(&output, 1, -1) < 0 && errno == EINTR)
		CHECK_FOR_INTERRUPTS();
	ereport(LOG,
			(errmsg("node %d checks that its server log accepts lines", guc_node_id)));
	return clock_now_ns() - began_ns < SLOW_LINE_NS ? HEALTH_CANARY_WORKS : HEALTH_CANARY_LOGS_SLOWLY;
}

bool
canary_session_is_late(uint64 excused_ns)
{
	return GetCurrentTimestamp() - MyStartTimestamp >= (int64) ((SLOW_START_NS + excused_ns) / CLOCK_NS_PER_US);
}

/*
 * Returns whether this canary session, a worker that imitates a client's session, has taken too long to
 * start.  Its processor time is not counted, because users can raise that by bloating the catalogs.
 * Nor is the time that it has waited for a processor.
 */
static bool
has_started_slowly(void)
{
	ProcessorTimes times = kernel_counters_processor();

	return canary_session_is_late(times.used_ns + PROCESSES_OF_START * times.waited_ns);
}

/*
 * The main function of a canary session, the background worker that tests whether a session can start
 * and write to the log.  It records its progress and its outcome in shared memory.
 */
void
pg_leader_trial_main(Datum main_arg)
{
	HealthCanary outcome = HEALTH_CANARY_WORKS;

	memcpy(&own_plan, MyBgworkerEntry->bgw_extra, sizeof(own_plan));
	pg_atomic_write_u32(outcome_of(&own_plan), HEALTH_CANARY_STARTING);

	/*
	 * The log hook sees only messages that go to the server log, so make sure
	 * that errors do.
	 */
	fix_setting("log_min_messages", "error");
	log_hook_add_filter(watch_error);

	/*
	 * Keep this test session from waiting for standbys, or for long on a
	 * client's lock, since that would look like a start that hangs.
	 */
	commits_exempt_worker();
	fix_setting("lock_timeout", "200ms");
	fix_setting("client_encoding", "SQL_ASCII");
	if (COMPAT_HAS_TRANSACTION_TIMEOUT)
		fix_setting("transaction_timeout", "0");

	/*
	 * The default handler exits at any instruction, and may leave a lock or
	 * the entry in the process array behind.
	 */
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	if (OidIsValid(own_plan.target.database))
		start_in_target(own_plan.target);
	else if (own_plan.starts)
	{
		start_in_any_database();
		if (has_started_slowly())
			outcome = HEALTH_CANARY_STARTS_SLOWLY;
	}
	if (own_plan.logs && outcome == HEALTH_CANARY_WORKS)
		outcome = write_line();
	pg_atomic_write_u32(outcome_of(&own_plan), outcome);
	proc_exit(0);
}

void
canary_session_observe_exit(void)
{
	uint32		expected = NOT_BEGUN;

	if (MyBgworkerEntry == NULL || shared_state == NULL || strcmp(MyBgworkerEntry->bgw_type, WORKER_TYPE) != 0)
		return;
	memcpy(&own_plan, MyBgworkerEntry->bgw_extra, sizeof(own_plan));
	(void) pg_atomic_compare_exchange_u32(outcome_of(&own_plan), &expected, HEALTH_CANARY_STARTING);
}

/* ----------
 * The ticker
 * ----------
 */

bool
canary_session_begin(Canary *canary, CanaryPlan plan)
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
	canary->plan = plan;
	canary->began_ns = clock_now_ns();
	pg_atomic_write_u32(outcome_of(&plan), NOT_BEGUN);
	if (!RegisterDynamicBackgroundWorker(&worker, &canary->handle))
		canary->handle = NULL;
	MemoryContextSwitchTo(former);
	return canary->handle != NULL;
}

bool
canary_session_reap(Canary *canary)
{
	pid_t		pid;

	if (canary->handle == NULL || GetBackgroundWorkerPid(canary->handle, &pid) != BGWH_STOPPED)
		return false;
	pfree(canary->handle);
	canary->handle = NULL;
	return true;
}

HealthCanary
canary_session_outcome(const Canary *canary)
{
	uint32		outcome = pg_atomic_read_u32(outcome_of(&canary->plan));

	/*
	 * If the worker has ended without ever having run, the postmaster has
	 * refused to fork it, as it does when connections have taken all of its
	 * slots for children.
	 */
	if (outcome == NOT_BEGUN)
		return canary->handle == NULL ? HEALTH_CANARY_EXHAUSTED : HEALTH_CANARY_STARTING;

	/*
	 * A worker that has exited without recording an outcome has failed before
	 * it could report an error.
	 */
	if (canary->handle == NULL && outcome == HEALTH_CANARY_STARTING)
		return canary->plan.starts ? HEALTH_CANARY_FAILS : HEALTH_CANARY_VOID;
	return (HealthCanary) outcome;
}
