/*-------------------------------------------------------------------------
 *
 * standby_limits.c
 *		Lets a standby run with lower limits than its primary.
 *
 * Runs in the postmaster and the startup process.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/twophase.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "clock.h"
#include "compat.h"
#include "failover/standby_limits.h"
#include "miscadmin.h"
#include "replication/walsender.h"
#include "shared/shared_state.h"
#include "storage/ipc.h"
#include "storage/lock.h"
#include "storage/shmem.h"
#include "utils/guc.h"

/*
 * The primary's value would not always be enough: the WAL can be older than the last
 * change.  Each restart repeats some replay, so the steps are large.
 */
#define GROWTH_FACTOR		4
#define GROWTH_MIN			64
#define GROWTH_MAX			65536

/* Followed by a setting's name, it passes that setting's new value through exec(). */
#define RAISED_VARIABLE		"PG_LEADER_RAISED_"

#define RESTART_WAIT_NS		(60 * CLOCK_NS_PER_S)
#define RESTART_POLL_US		10000

typedef enum StandbyLimit
{
	LIMIT_CONNECTIONS,
	LIMIT_WORKERS,
	LIMIT_WAL_SENDERS,
	LIMIT_PREPARED,
	LIMIT_LOCKS,
	LIMIT_NONE
} StandbyLimit;

const char *const standby_limit_names[STANDBY_LIMIT_COUNT] = {
	[LIMIT_CONNECTIONS] = "max_connections",
	[LIMIT_WORKERS] = "max_worker_processes",
	[LIMIT_WAL_SENDERS] = "max_wal_senders",
	[LIMIT_PREPARED] = "max_prepared_transactions",
	[LIMIT_LOCKS] = "max_locks_per_transaction"
};

static int *const own_values[STANDBY_LIMIT_COUNT] = {
	[LIMIT_CONNECTIONS] = &MaxConnections,
	[LIMIT_WORKERS] = &max_worker_processes,
	[LIMIT_WAL_SENDERS] = &max_wal_senders,
	[LIMIT_PREPARED] = &max_prepared_xacts,
	[LIMIT_LOCKS] = &max_locks_per_xact
};

/* The untranslated error of each table that overflows, and the setting that enlarges it. */
static const char *const overflow_messages[STANDBY_LIMIT_COUNT] = {
	[LIMIT_CONNECTIONS] = "too many KnownAssignedXids",
	[LIMIT_PREPARED] = "maximum number of prepared transactions reached",
	[LIMIT_LOCKS] = "out of shared memory"
};

/* In shared memory; only the startup process sets it. */
static volatile StandbyLimit *exhausted;

static void (*server_redo) (XLogReaderState *record);
static emit_log_hook_type previous_emit_log = NULL;

/* ----------
 * Skipping PostgreSQL's check
 * ----------
 */

/*
 * Recovery begins by comparing the settings with this copy of pg_control.  It also writes
 * the copy to disk, so the file has the lower values until the primary's change again.
 */
static void
lower_control_file(void)
{
	bool		found;
	ControlFileData *control = ShmemInitStruct("Control File", sizeof(ControlFileData), &found);
	int		   *const required[STANDBY_LIMIT_COUNT] = {
		[LIMIT_CONNECTIONS] = &control->MaxConnections,
		[LIMIT_WORKERS] = &control->max_worker_processes,
		[LIMIT_WAL_SENDERS] = &control->max_wal_senders,
		[LIMIT_PREPARED] = &control->max_prepared_xacts,
		[LIMIT_LOCKS] = &control->max_locks_per_xact
	};
	bool		is_lowered = false;

	if (!found)
		elog(FATAL, "could not find the control file in shared memory");
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
	{
		is_lowered |= *required[i] > *own_values[i];
		*required[i] = Min(*required[i], *own_values[i]);
	}

	/*
	 * A promotion writes the settings to WAL only if they differ from these.
	 * Standbys without pg_leader need that record to lower theirs.
	 */
	if (is_lowered && control->MaxConnections == MaxConnections)
		control->MaxConnections--;
}

/* The check is repeated for each change on the primary, but only by a hot standby. */
static void
redo_unchecked(XLogReaderState *record)
{
	bool		is_hot_standby = EnableHotStandby;

	if ((XLogRecGetInfo(record) & ~XLR_INFO_MASK) == XLOG_PARAMETER_CHANGE)
		EnableHotStandby = false;
	server_redo(record);
	EnableHotStandby = is_hot_standby;
}

/* ----------
 * Overflows
 * ----------
 */

static StandbyLimit
find_exhausted_limit(const ErrorData *error)
{
	if (MyBackendType != B_STARTUP || error->elevel != FATAL || error->message_id == NULL)
		return LIMIT_NONE;
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
	{
		if (overflow_messages[i] != NULL && strcmp(error->message_id, overflow_messages[i]) == 0 &&
			*own_values[i] < GROWTH_MAX)
			return i;
	}
	return LIMIT_NONE;
}

/*
 * If the startup process exited with its error, the server would shut down.  So it waits
 * here until the failover worker's restart ends it.
 */
static void
await_restart(StandbyLimit limit)
{
	uint64		deadline_ns = clock_now_ns() + RESTART_WAIT_NS;

	ereport(LOG,
			(errmsg("recovery needs a higher %s than %d", standby_limit_names[limit], *own_values[limit]),
			 errdetail("The server will restart in place with a higher value.")));

	/* The worker may need one of them.  The full table was left unchanged. */
	LWLockReleaseAll();
	*exhausted = limit;
	ConditionVariableBroadcast(&shared_state->changed);
	while (clock_now_ns() < deadline_ns)
	{
		ProcessStartupProcInterrupts();
		pg_usleep(RESTART_POLL_US);
	}
}

static void
catch_overflow(ErrorData *error)
{
	StandbyLimit limit = find_exhausted_limit(error);

	if (limit != LIMIT_NONE)
		await_restart(limit);
	if (previous_emit_log != NULL)
		previous_emit_log(error);
}

bool
standby_limits_need_restart(void)
{
	return *exhausted != LIMIT_NONE;
}

static char *
raised_variable(StandbyLimit limit)
{
	return psprintf(RAISED_VARIABLE "%s", standby_limit_names[limit]);
}

/* Postmaster, just before it discards shared memory. */
static void
remember_overflow(int code, Datum argument)
{
	StandbyLimit limit = *exhausted;
	int			value;

	/* A process that crashed may have overwritten it. */
	if ((unsigned int) limit >= STANDBY_LIMIT_COUNT)
		return;
	value = Min(Max(*own_values[limit] * GROWTH_FACTOR, GROWTH_MIN), GROWTH_MAX);
	(void) setenv(raised_variable(limit), psprintf("%d", value), 1);
}

static void
raise_limit(StandbyLimit limit)
{
	const char *name = standby_limit_names[limit];
	const char *value = getenv(raised_variable(limit));

	if (value == NULL || strtol(value, NULL, 10) <= *own_values[limit])
		return;
	ereport(WARNING,
			(errmsg("raising %s from %d to %s", name, *own_values[limit], value),
			 errdetail("The configured value was too low to replay the WAL.  It applies again when you restart the server."),
			 errhint("Set %s to the same value on all nodes.", name)));
	SetConfigOption(name, value, PGC_POSTMASTER, PGC_S_OVERRIDE);
}

/* ----------
 * Setup
 * ----------
 */

void
standby_limits_install(bool is_restart)
{
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
	{
		if (is_restart)
			raise_limit(i);
		else
			(void) unsetenv(raised_variable(i));
	}
	server_redo = RmgrTable[RM_XLOG_ID].rm_redo;
	RmgrTable[RM_XLOG_ID].rm_redo = redo_unchecked;
	previous_emit_log = emit_log_hook;
	emit_log_hook = catch_overflow;
}

Size
standby_limits_size(void)
{
	return sizeof(*exhausted);
}

void
standby_limits_prepare(void)
{
	bool		found;

	exhausted = ShmemInitStruct("pg_leader standby limits", standby_limits_size(), &found);
	*exhausted = LIMIT_NONE;
	on_shmem_exit(remember_overflow, (Datum) 0);
	lower_control_file();
}
