/*-------------------------------------------------------------------------
 *
 * renewal.c
 *		Renews on a new primary the statistics by which autovacuum chooses its tables.
 *
 * PostgreSQL does not replicate its cumulative statistics.  On a new primary, autovacuum would therefore know
 * nothing of the dead and the inserted rows that the former primaries have left.  One autovacuum_naptime after
 * each promotion, the failover worker begins a *pass* through all tables of all databases.  Background
 * workers do the work, one at a time (renewal_worker.c).
 *
 * An ANALYZE can change plans, so what has lost nothing is left alone.  That is true of the tables and databases
 * that were created after the promotion, and of a whole server that has kept its statistics (kept_statistics.h).
 *
 * After a major upgrade, the planner lacks statistics too.  The first pass then begins at once, and also analyzes
 * those tables without statistics that autovacuum never would.
 *
 * The work has the lowest priority.  A worker is ended as soon as a session waits for one of its locks, and
 * that table is *postponed*, as is one that is locked, fails, or takes too long.  Further passes return to the
 * postponed tables, at growing intervals.  When a pass leaves none, nothing more is done until the next
 * promotion.
 *
 * The progress is not stored, because a server that crashes or restarts is promoted anew before it is a primary
 * again.  A failover worker that restarts begins another pass, which skips the tables that are done.
 *
 * Runs in the failover worker.  It reads without a lock those fields of RenewalState that no other process
 * changes.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include <signal.h>
#include <unistd.h>

#include "access/xlogrecovery.h"
#include "common/server_files.h"
#include "failover/fit/database_worker.h"
#include "failover/room/room_rules.h"
#include "failover/vacuum/renewal.h"
#include "failover/vacuum/renewal_worker.h"
#include "guc_values.h"
#include "internals/process_table.h"
#include "port/clock.h"
#include "process/worker.h"
#include "utils/array.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

/* The interval between two passes begins at one autovacuum_naptime, and doubles this often. */
#define MOST_INTERVAL_DOUBLINGS	6

/*
 * In the first pass a table may take this long, so that one table cannot hold up all others.  The limit
 * doubles with each pass, at most MOST_LIMIT_DOUBLINGS times, so that the largest table is finished too.
 */
#define TABLE_LIMIT_NAPTIMES	10
#define MOST_LIMIT_DOUBLINGS	10

/* At most this many waiting sessions are examined at a time, because each examination locks the lock table. */
#define MOST_EXAMINED_WAITERS	20

/* After a worker, its worker slot stays free for this fraction of the time that the worker has run. */
#define REST_DIVISOR			10

/* One pass through the tables of a range of databases. */
typedef struct Pass
{
	bool		is_under_way;
	RenewalPlace place;			/* where the next worker begins */
	Oid			last_database;
	int			postponed_count;	/* tables, and whole databases */
	Oid			first_postponed;	/* the range of databases that have those */
	Oid			last_postponed;
} Pass;

/* The background worker that is running, if "handle" is set. */
typedef struct RunningWorker
{
	BackgroundWorkerHandle *handle;
	uint64		began_ns;
	bool		is_stopped;		/* it has been told to exit */
	bool		is_suspended;	/* for a reason that is unrelated to its table */
} RunningWorker;

static Pass pass = {.last_postponed = OID_MAX};
static RunningWorker running;
static int	ended_passes = 0;
static int	renewed_count = 0;

/* How many tables and databases the last complete pass has postponed. */
static int	left_count = 0;

/* When this process first saw the server as the primary, or else when the last pass began or ended. */
static uint64 changed_ns = 0;

/* No worker is started before this time. */
static uint64 rest_until_ns = 0;

static uint64
naptime_ns(void)
{
	return strtoul(GetConfigOption("autovacuum_naptime", false, false), NULL, 10) * CLOCK_NS_PER_S;
}

/* Returns whether the settings ask for a renewal.  Autovacuum does not run without track_counts. */
static bool
is_enabled(void)
{
	return guc_renew_statistics && strcmp(GetConfigOption("autovacuum", false, false), "on") == 0 &&
		strcmp(GetConfigOption("track_counts", false, false), "on") == 0;
}

/* ----------
 * Making way
 * ----------
 */

/*
 * Returns whether the server has something more urgent to do than to renew statistics: it lacks the lease,
 * disk space or transaction IDs, a switchover is being prepared, or pg_leader needs a worker slot for the election
 * or for a user's check.
 */
static bool
has_other_work(const Turn *turn)
{
	const FitState *fit = &shared_state->fit;
	bool		check_lacks_slot;

	if (turn->life.state != SERVER_PRIMARY ||
		room_rules_refuses_writes(&turn->published.room.volumes, &turn->published.room.ids) ||
		(turn->life.switchover.goal >= SWITCHOVER_PREPARE && turn->life.switchover.verdict == SWITCHOVER_PENDING))
		return true;
	for (WorkerKind kind = PIPELINE_FIRST; kind < PIPELINE_END; kind++)
	{
		if (shared_state_worker_pid(kind) == 0)
			return true;
	}
	shared_state_lock_shared();
	check_lacks_slot = fit->present.progress.lacks_slot && fit->asked_ns > fit->finished.progress.began_ns;
	shared_state_unlock();
	return check_lacks_slot && running.handle != NULL;
}

/*
 * Returns whether a process waits for a kind of lock that a renewing worker holds for long: on a table, on a
 * database, or on its own transaction, for which CREATE INDEX CONCURRENTLY waits.
 */
static bool
may_wait_for_worker(const ServerProcess *process)
{
	const char *event;

	if (wait_event_class(process->wait_event) != PG_WAIT_LOCK)
		return false;
	event = pgstat_get_wait_event(process->wait_event);
	return strcmp(event, "relation") == 0 || strcmp(event, "object") == 0 || strcmp(event, "virtualxid") == 0;
}

/*
 * Returns the ID of a process that waits for a lock of the process "worker", or 0 if none was found.  If many
 * processes wait for locks, each call examines some, and the next call goes on from there.
 */
static pid_t
find_blocked_process(pid_t worker)
{
	static int	index = 0;
	int			examined = 0;

	for (int i = 0; i < process_table_size() && examined < MOST_EXAMINED_WAITERS; i++)
	{
		ServerProcess process = process_table_read(index);
		ArrayType  *blockers;

		index = (index + 1) % process_table_size();
		if (!may_wait_for_worker(&process))
			continue;
		examined++;
		blockers = DatumGetArrayTypeP(DirectFunctionCall1(pg_blocking_pids, Int32GetDatum(process.pid)));
		for (int n = 0; ARR_NDIM(blockers) > 0 && n < ARR_DIMS(blockers)[0]; n++)
		{
			if (((const int32 *) ARR_DATA_PTR(blockers))[n] == worker)
				return process.pid;
		}
	}
	return 0;
}

/*
 * Terminates the running worker, whose process ID is "pid", if it may not work now, if it holds up another
 * process, or if its table has taken too long.
 */
static void
stop_if_in_the_way(pid_t pid, bool may_work, uint64 now_ns)
{
	uint64		limit_ns = TABLE_LIMIT_NAPTIMES * naptime_ns();
	pid_t		blocked;

	if (!may_work)
		running.is_suspended = true;
	else if (pid != 0 && (blocked = find_blocked_process(pid)) != 0)
		ereport(LOG,
				(errmsg("interrupting the renewal of statistics because process %d waits for a lock", (int) blocked)));
	else if ((now_ns - running.began_ns) >> Min(ended_passes, MOST_LIMIT_DOUBLINGS) >= limit_ns)
		ereport(LOG,
				(errmsg("interrupting the renewal of statistics because a table takes too long"),
				 errdetail("The table gets more time after the other tables.")));
	else
		return;
	running.is_stopped = true;
	TerminateBackgroundWorker(running.handle);
}

/* ----------
 * Passes
 * ----------
 */

/* Begins a pass through all databases, or through those in which the previous pass has postponed something. */
static void
begin_pass(uint64 now_ns)
{
	Pass		next = {
		.is_under_way = true,
		.place = {.database = Max(pass.first_postponed, 1) - 1,.seeks_next = true},
		.last_database = pass.last_postponed
	};

	if (ended_passes == 0)
		ereport(LOG,
				(errmsg("renewing the statistics that autovacuum needs on a new primary")));
	pass = next;
	changed_ns = now_ns;
}

/* Ends a pass through the databases, and with it the whole renewal unless the pass has postponed something. */
static void
end_pass(uint64 now_ns)
{
	pass.is_under_way = false;
	left_count = pass.postponed_count;
	ended_passes++;
	changed_ns = now_ns;
	if (left_count > 0)
		return;
	if (shared_state->renewal.is_upgraded)
		(void) unlink(UNANALYZED_FILE);
	(void) lifecycle_lock();
	shared_state->renewal.is_finished = true;
	shared_state_unlock();
	ereport(LOG,
			(errmsg("finished renewing the statistics that autovacuum needs"),
			 errdetail("Tables that were analyzed or vacuumed: %d.", renewed_count)));
}

/* Leaves "count" tables of the current database, or that whole database, to the next pass. */
static void
postpone(int count)
{
	if (count == 0)
		return;
	if (pass.postponed_count == 0)
		pass.first_postponed = pass.place.database;
	pass.last_postponed = pass.place.database;
	pass.postponed_count += count;
}

/* Advances the pass through the databases by the report of the worker that has just exited. */
static void
take_report(const RenewalReport *report, uint64 now_ns)
{
	RenewalPlace *place = &pass.place;

	renewed_count += report->renewed_count;
	postpone(report->skipped_count);
	place->done_through = report->done_through;
	if (report->outcome == RENEWAL_DATABASE_DONE)
	{
		memset(place, 0, sizeof(*place));
		place->database = report->next_database;
		if (!OidIsValid(place->database) || place->database > pass.last_database)
			end_pass(now_ns);
	}
	else if (report->outcome == RENEWAL_TO_BE_CONTINUED || running.is_suspended)
		return;
	else if (OidIsValid(report->table))
	{
		postpone(1);
		place->done_through = report->table;
	}
	else if (!place->seeks_next)
	{
		/* The database cannot be entered now, or has been dropped. */
		postpone(1);
		place->seeks_next = true;
	}
	else if (++place->entrance == DATABASE_WORKER_ENTRANCES)
	{
		/* The databases cannot be listed, so all remaining ones are left. */
		postpone(1);
		pass.last_postponed = pass.last_database;
		end_pass(now_ns);
	}
}

/* Takes the report of the running worker if that has exited, and otherwise stops it if it is in the way. */
static void
watch_worker(bool may_work, uint64 now_ns)
{
	RenewalReport report;
	pid_t		pid = 0;

	if (GetBackgroundWorkerPid(running.handle, &pid) != BGWH_STOPPED)
	{
		if (!running.is_stopped)
			stop_if_in_the_way(pid, may_work, now_ns);
		return;
	}
	shared_state_lock_shared();
	report = shared_state->renewal.report;
	shared_state_unlock();
	take_report(&report, now_ns);
	rest_until_ns = now_ns + (now_ns - running.began_ns) / REST_DIVISOR;
	pfree(running.handle);
	memset(&running, 0, sizeof(running));
}

/*
 * Begins this process's wait for the first pass.  A renewing worker that an earlier failover worker has left is
 * terminated, since nobody would make it give up its locks.
 */
static void
begin_renewal(uint64 now_ns)
{
	RenewalState *state = &shared_state->renewal;
	pid_t		orphan;

	(void) lifecycle_lock();
	state->worker_number++;
	orphan = state->worker_pid;
	shared_state_unlock();
	if (orphan != 0)
		(void) kill(orphan, SIGTERM);
	changed_ns = now_ns;
}

/*
 * Returns whether the next pass through the databases is due.  A reload ends the wait for a repeated pass, so
 * that an operator who has removed an obstacle can see the result.
 */
static bool
is_pass_due(uint64 now_ns)
{
	static TimestampTz reload_time = 0;
	bool		has_reloaded = reload_time != PgReloadTime;

	reload_time = PgReloadTime;
	if (ended_passes == 0)
		return shared_state->renewal.is_upgraded || now_ns - changed_ns >= naptime_ns();
	return has_reloaded || now_ns - changed_ns >= naptime_ns() << Min(ended_passes - 1, MOST_INTERVAL_DOUBLINGS);
}

/*
 * Returns the sentence of the finding about a renewal that is not finished, or "" if that is no news yet.  It
 * quotes no name and no error, as those belong to other databases than that of the reader.
 */
static const char *
describe_renewal(bool lacks_slot, uint64 now_ns)
{
	if (lacks_slot)
		return "It cannot renew the statistics for autovacuum, as no background worker slot is free.";
	if (left_count > 0)
		return psprintf("It has postponed renewing the statistics for autovacuum in %d %s.",
						left_count, left_count == 1 ? "table or database" : "tables or databases");
	if (pass.is_under_way && now_ns - changed_ns >= naptime_ns())
		return psprintf("It is still renewing the statistics for autovacuum; tables so far: %d.", renewed_count);
	return "";
}

/*
 * Returns whether the server is the primary, or has been so long enough for an earlier failover worker to have
 * begun the renewal.
 */
static bool
has_begun(const Turn *turn)
{
	return turn->life.state == SERVER_PRIMARY || shared_state->renewal.worker_number != 0;
}

void
renewal_observe_promotion(void)
{
	RenewalState *state = &shared_state->renewal;
	TimestampTz now = GetCurrentTimestamp();
	FullTransactionId first_xid = ReadNextFullTransactionId();
	TimeLineID	replayed;

	if (state->since != 0)
		return;

	/* Any other primary would have begun a timeline of its own. */
	(void) GetXLogReplayRecPtr(&replayed);
	(void) lifecycle_lock();
	state->since = now;
	state->first_xid = first_xid;
	state->is_finished = replayed == state->kept_timeline;
	shared_state_unlock();
}

long
renewal_watch(const Turn *turn)
{
	uint64		now_ns = turn->now_ns;
	bool		may_work;
	bool		lacks_slot = false;

	if (shared_state->renewal.is_finished || !has_begun(turn))
		return TURN_IDLE_MS;
	if (changed_ns == 0)
		begin_renewal(now_ns);

	may_work = is_enabled() && !has_other_work(turn);
	if (running.handle != NULL)
		watch_worker(may_work, now_ns);
	else if (may_work && !pass.is_under_way && is_pass_due(now_ns))
		begin_pass(now_ns);

	if (may_work && pass.is_under_way && running.handle == NULL)
	{
		if (now_ns < rest_until_ns)
			return Min(worker_timeout_ms(now_ns, rest_until_ns), TURN_IDLE_MS);
		running.handle = renewal_worker_start(pass.place);
		running.began_ns = now_ns;
		lacks_slot = running.handle == NULL;
	}
	failover_note_set(NOTE_STATISTICS, is_enabled() ? describe_renewal(lacks_slot, now_ns) : "");
	return running.handle != NULL ? TURN_WATCH_MS : TURN_IDLE_MS;
}
