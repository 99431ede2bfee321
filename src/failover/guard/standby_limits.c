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

#include <unistd.h>

#include "access/twophase.h"
#include "access/xlog.h"
#include "access/xlog_internal.h"
#include "catalog/pg_control.h"
#include "common/server_files.h"
#include "failover/guard/standby_limits.h"
#include "internals/compat.h"
#include "internals/control_file.h"
#include "internals/log_hook.h"
#include "internals/redo_hook.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "process/marker_file.h"
#include "replication/walsender.h"
#include "shared/shared_state.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "storage/lock.h"
#include "storage/shmem.h"
#include "utils/guc.h"

/*
 * How a limit grows when even the primary's value has proved too low.  Each restart repeats some replay, so
 * the steps are large.
 */
#define GROWTH_FACTOR		4
#define GROWTH_MIN			64
#define GROWTH_MAX			65536

/* The prefix of the environment variables, one for each setting, that pass raised values through exec(). */
#define RAISED_VARIABLE		"PG_LEADER_RAISED_"

#define LIMITS_FORMAT		1

/* How long the startup process waits for the restart after an overflow, and how often it checks for interrupts. */
#define RESTART_WAIT_NS		(60 * CLOCK_NS_PER_S)
#define RESTART_POLL_US		10000

const char *const standby_limit_names[STANDBY_LIMIT_COUNT] = {
	[LIMIT_CONNECTIONS] = "max_connections",
	[LIMIT_WORKERS] = "max_worker_processes",
	[LIMIT_WAL_SENDERS] = "max_wal_senders",
	[LIMIT_PREPARED] = "max_prepared_transactions",
	[LIMIT_LOCKS] = "max_locks_per_transaction"
};

/*
 * Returns the value that this server has for one of the settings that size a standby's shared tables, such as
 * max_connections.
 */
static int
own_value(StandbyLimit limit)
{
	const int	values[STANDBY_LIMIT_COUNT] = {
		[LIMIT_CONNECTIONS] = MaxConnections,
		[LIMIT_WORKERS] = max_worker_processes,
		[LIMIT_WAL_SENDERS] = max_wal_senders,
		[LIMIT_PREPARED] = max_prepared_xacts,
		[LIMIT_LOCKS] = max_locks_per_xact
	};

	return values[limit];
}

typedef struct SharedLimits
{
	/* The limit whose table has overflowed, or LIMIT_NONE. */
	StandbyLimit exhausted;

	/* The primary's limits, according to the WAL that has been replayed. */
	int			announced[STANDBY_LIMIT_COUNT];
} SharedLimits;

/* Points into shared memory.  Once recovery runs, only the startup process writes there. */
static volatile SharedLimits *limits;

/* ----------
 * Skipping PostgreSQL's check
 * ----------
 */

/* Removes the file that keeps the primary's values of max_connections and the related limits, if it exists. */
static void
forget_announced(void)
{
	if (access(LIMITS_FILE, F_OK) == 0)
		(void) durable_unlink(LIMITS_FILE, LOG);
}

/*
 * Determines the values of max_connections and the related limits that the primary has announced in the WAL,
 * from pg_control and LIMITS_FILE.  Then writes that file if pg_control is going to have lower values, and
 * otherwise removes it.
 *
 * The file is ignored if the server has last run as a primary, since it has then announced its own values after
 * the file was written.
 */
static void
recall_announced(void)
{
	DBState		state = control_file_shared_state();
	Marker		marker;
	char	   *place = marker.rest;
	bool		needs_file = false;
	char	   *text = "";

	if (state == DB_SHUTDOWNED || state == DB_SHUTDOWNING || state == DB_IN_PRODUCTION ||
		!marker_file_read(LIMITS_FILE, &marker) || marker.is_copy || marker.number != LIMITS_FORMAT)
		marker.rest[0] = '\0';
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
	{
		int			noted = (int) strtol(place, &place, 10);

		limits->announced[i] = Max(control_file_limit(i), noted);
		needs_file |= limits->announced[i] > Min(control_file_limit(i), own_value(i));
		text = psprintf("%s %d", text, limits->announced[i]);
	}
	if (!needs_file)
		forget_announced();
	else if (strcmp(text, marker.rest) != 0)
		marker_file_write(LIMITS_FILE, LIMITS_FORMAT, text);
}

/*
 * Calls recall_announced(), and only logs its errors, because a full disk must not keep the server from
 * starting.  The values of pg_control serve as the fallback.
 */
static void
try_to_recall_announced(void)
{
	MemoryContext context = CurrentMemoryContext;

	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
		limits->announced[i] = control_file_limit(i);
	PG_TRY();
	{
		recall_announced();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		EmitErrorReport();
		FlushErrorState();
	}
	PG_END_TRY();
}

/*
 * Lowers the primary's max_connections and related limits in the shared copy of pg_control to this server's own
 * values.  Recovery begins by comparing the settings with that copy, so its check passes.  Recovery also writes
 * the copy to disk, so the file has the lower values until the primary's limits change again.
 */
static void
lower_control_file(void)
{
	bool		is_lowered = false;

	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
	{
		is_lowered |= control_file_limit(i) > own_value(i);
		control_file_set_limit(i, Min(control_file_limit(i), own_value(i)));
	}

	/*
	 * A promotion writes the settings to WAL only if they differ from those
	 * in pg_control.  Standbys without pg_leader need that record before they
	 * can lower their own settings, so make sure that one value differs.
	 */
	if (is_lowered && control_file_limit(LIMIT_CONNECTIONS) == MaxConnections)
		control_file_set_limit(LIMIT_CONNECTIONS, MaxConnections - 1);
}

/*
 * Runs after a record with the primary's new values of max_connections and the related limits has been replayed,
 * and notes these limits.  pg_control now has them too, so the file that kept the previous ones is removed.
 */
static void
observe_announced(XLogReaderState *record)
{
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
		limits->announced[i] = control_file_limit(i);
	forget_announced();
}

/* ----------
 * Overflows
 * ----------
 */

/*
 * Returns whether an error reports the overflow of the table in shared memory that the given setting sizes.
 *
 * The tables of locks and of prepared transactions name their setting in the hint, whatever its wording and
 * language.  The error code alone is not enough: other failures to get memory have it too, and no higher limit
 * would help with those.  The table of running transactions can be recognized only by its message, which is
 * never translated.
 */
static bool
is_overflow(const ErrorData *error, StandbyLimit limit)
{
	if (limit == LIMIT_CONNECTIONS)
		return error->message != NULL && strstr(error->message, "too many KnownAssignedXids") != NULL;
	return error->sqlerrcode == ERRCODE_OUT_OF_MEMORY && error->hint != NULL &&
		strstr(error->hint, standby_limit_names[limit]) != NULL;
}

/*
 * If the error is an overflow of a table in shared memory that is about to end the startup process, returns the
 * setting, such as max_connections, that has to be raised.  Returns LIMIT_NONE for other errors, and if the
 * setting cannot grow any more.
 */
static StandbyLimit
find_exhausted_limit(const ErrorData *error)
{
	if (MyBackendType != B_STARTUP || error->elevel != FATAL)
		return LIMIT_NONE;
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
	{
		if (is_overflow(error, i) && own_value(i) < GROWTH_MAX)
			return i;
	}
	return LIMIT_NONE;
}

/*
 * Tells the failover worker that a limit such as max_connections is too low, and waits in the startup process
 * until the worker's restart ends that process.  If the startup process exited with its error instead, the
 * server would shut down.  Returns, and so lets that happen, if no restart comes in time.
 */
static void
await_restart(StandbyLimit limit)
{
	uint64		deadline_ns = clock_now_ns() + RESTART_WAIT_NS;

	ereport(LOG,
			(errmsg("recovery needs a higher %s than %d", standby_limit_names[limit], own_value(limit)),
			 errdetail("The server will restart in place with a higher value.")));

	/*
	 * Release all LWLocks, as the failover worker may need one.  That is
	 * safe, since the failed insertion has left the table unchanged.
	 */
	LWLockReleaseAll();
	limits->exhausted = limit;
	shared_state_announce_change();
	while (clock_now_ns() < deadline_ns)
	{
		ProcessStartupProcInterrupts();
		pg_usleep(RESTART_POLL_US);
	}
}

/*
 * A filter of log messages, which makes the startup process wait for a restart when it reports that a setting
 * such as max_connections is too low for replay.
 */
static bool
catch_overflow(ErrorData *error)
{
	StandbyLimit limit = find_exhausted_limit(error);

	if (limit != LIMIT_NONE)
		await_restart(limit);
	return true;
}

bool
standby_limits_need_restart(void)
{
	return limits->exhausted != LIMIT_NONE;
}

/*
 * Returns the name of the environment variable that passes the raised value of a setting such as max_connections
 * to the next start.
 */
static char *
raised_variable(StandbyLimit limit)
{
	return psprintf(RAISED_VARIABLE "%s", standby_limit_names[limit]);
}

/*
 * Stores in the environment the value that a limit such as max_connections is to have after the postmaster has
 * re-executed itself.
 */
static void
remember(StandbyLimit limit, int value)
{
	(void) setenv(raised_variable(limit), psprintf("%d", Min(value, GROWTH_MAX)), 1);
}

/*
 * Arranges for a limit such as max_connections to be raised to the primary's value at the restart.  Returns
 * false, and does nothing, if that value is no higher than this server's.
 */
static bool
remember_announced(StandbyLimit limit)
{
	if (Min(limits->announced[limit], GROWTH_MAX) <= own_value(limit))
		return false;
	remember(limit, limits->announced[limit]);
	return true;
}

/*
 * Forgets the values to which max_connections and the related limits were raised for replay, if an operator has
 * asked for this restart, directly or by a switchover, so that the configured values apply again.  Runs in the
 * postmaster when it discards shared memory.
 */
static void
forget_raised(int code, Datum argument)
{
	const Lifecycle *life = &shared_state->lifecycle;

	if (limits->exhausted != LIMIT_NONE || (life->restart_request == ON_NOTHING && life->state != SERVER_HANDED_OVER))
		return;
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
		(void) unsetenv(raised_variable(i));
}

/*
 * If a table in shared memory has overflowed during replay, chooses higher values of max_connections or the
 * related limits for the restart.  Runs in the postmaster, just before it discards shared memory.
 */
static void
remember_overflow(int code, Datum argument)
{
	StandbyLimit limit = limits->exhausted;
	bool		is_raised = false;

	/*
	 * The range check covers LIMIT_NONE, and garbage that a crashed process
	 * may have left in shared memory.
	 */
	if ((unsigned int) limit >= STANDBY_LIMIT_COUNT || remember_announced(limit))
		return;

	/*
	 * The exhausted limit already has the primary's value.  But the size of a
	 * table depends on the other limits too, so try raising those first.
	 */
	for (int i = 0; i < STANDBY_LIMIT_COUNT; i++)
		is_raised |= remember_announced(i);
	if (!is_raised)
		remember(limit, Max(own_value(limit) * GROWTH_FACTOR, GROWTH_MIN));
}

/* Overrides a setting with the higher value that was stored in the environment before the restart, if any. */
static void
raise_limit(StandbyLimit limit)
{
	const char *name = standby_limit_names[limit];
	const char *value = getenv(raised_variable(limit));

	if (value == NULL || strtol(value, NULL, 10) <= own_value(limit))
		return;
	ereport(WARNING,
			(errmsg("raising %s from %d to %s", name, own_value(limit), value),
			 errdetail("The configured value was too low to replay the WAL.  "
					   "It applies again when you restart the server."),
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
	redo_hook_accept_higher_limits();
	redo_hook_after(REDO_PARAMETER_CHANGE, observe_announced);
	log_hook_see_all_warnings();
	log_hook_add_filter(catch_overflow);
}

Size
standby_limits_size(void)
{
	return sizeof(*limits);
}

void
standby_limits_prepare(void)
{
	bool		found;

	control_file_attach();
	limits = ShmemInitStruct("pg_leader standby limits", standby_limits_size(), &found);
	limits->exhausted = LIMIT_NONE;
	on_shmem_exit(remember_overflow, (Datum) 0);
	on_shmem_exit(forget_raised, (Datum) 0);
	try_to_recall_announced();
	lower_control_file();
}
