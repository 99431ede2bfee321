/*-------------------------------------------------------------------------
 *
 * session_probe.c
 *		Finds out whether sessions can start and log on this node's server, without waiting.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlogrecovery.h"
#include "failover/health/session_probe.h"
#include "failover/wal/position.h"
#include "internals/client_port.h"
#include "internals/log_hook.h"
#include "internals/process_table.h"
#include "internals/wal_receiver.h"
#include "miscadmin.h"
#include "port/clock.h"
#include "shared/shared_state.h"

#define SIGNS		(&shared_state->session_signs)

/*
 * For this long after a session has begun a log message, the ticker looks for blocked sessions.  A
 * session that is blocked on the log is found within this time.
 */
#define LOGGED_RECENT_NS	(3 * CLOCK_NS_PER_S)

/*
 * The ticker cannot see a backend until that has its process slot.  If such a backend has begun a log
 * message, and no session has started or exited within this time, the log is suspected of blocking.
 */
#define EARLY_LINE_NS		(2 * CLOCK_NS_PER_S)

/* ----------
 * Clients' sessions
 * ----------
 */

static bool has_started = false;

static bool
serves_client(void)
{
	return MyBackendType == B_BACKEND && client_port_exists() && shared_state != NULL;
}

/*
 * A transaction callback that counts the commits that have written, including those of subscriptions
 * and other background workers, and the start of a client's session.  A session starts in its first
 * transaction, so the first commit marks the start.  A late start also counts as a failed one.
 */
static void
watch_transaction(XactEvent event, void *arg)
{
	bool		is_late;

	if ((event != XACT_EVENT_COMMIT && event != XACT_EVENT_PREPARE) || shared_state == NULL)
		return;
	if (TransactionIdIsValid(GetTopTransactionIdIfAny()) && MyBackendType != B_AUTOVAC_WORKER)
		(void) pg_atomic_fetch_add_u32(&SIGNS->commits, 1);
	if (has_started || !serves_client())
		return;
	has_started = true;
	is_late = canary_session_is_late(0);
	pg_atomic_write_u64(&SIGNS->early_line_ns, 0);
	(void) pg_atomic_fetch_add_u32(is_late ? &SIGNS->late : &SIGNS->started, 1);
	if (is_late)
		(void) pg_atomic_fetch_add_u32(&SIGNS->failed, 1);
}

/*
 * Runs at the exit of every process.  If it is a client's backend that has received a startup packet
 * but never finished starting, counts a failed start, and records its database and role.  This is an
 * atexit() handler because a backend inherits those from the postmaster, unlike PostgreSQL's own exit
 * callbacks.
 */
static void
watch_exit(void)
{
	canary_session_observe_exit();
	if (has_started || !client_port_exists() || shared_state == NULL)
		return;
	pg_atomic_write_u64(&SIGNS->early_line_ns, 0);
	if (!serves_client() || client_port_user() == NULL)
		return;
	(void) pg_atomic_fetch_add_u32(&SIGNS->failed, 1);
	if (OidIsValid(MyDatabaseId))
		pg_atomic_write_u64(&SIGNS->failed_target, (uint64) MyDatabaseId << 32 | GetSessionUserId());
}

/*
 * A log hook that records in shared memory when a client's backend is about to write a message to the
 * log.  PostgreSQL has no hook for when the write is done, but the next message shows that it is.
 */
static void
watch_line(const ErrorData *line)
{
	static uint64 former_ns = 0;
	uint64		none = 0;

	if (!line->output_to_server || !client_port_exists() || shared_state == NULL)
		return;
	if (former_ns > pg_atomic_read_u64(&SIGNS->finished_line_ns))
		pg_atomic_write_u64(&SIGNS->finished_line_ns, former_ns);
	former_ns = clock_now_ns();
	if (process_table_has_self())
		pg_atomic_write_u64(&SIGNS->line_ns, former_ns);
	else if (!has_started)
		(void) pg_atomic_compare_exchange_u64(&SIGNS->early_line_ns, &none, former_ns);
}

void
session_probe_install(void)
{
	if (atexit(watch_exit) != 0)
		elog(FATAL, "could not register an exit handler");
	RegisterXactCallback(watch_transaction, NULL);
	log_hook_add_observer(watch_line);
}

/* ----------
 * The ticker
 * ----------
 */

/* The state of the canary sessions that test the server as a whole. */
static struct
{
	Canary		canary;
	bool		counts;			/* the canary began after the last reset, so
								 * its result is valid */
	bool		is_owed;		/* the leader has asked for a canary, and no
								 * result is valid yet */
	uint32		count;
	uint32		seen_started;	/* number of started sessions at the last poll */
	uint32		seen_failed;
	bool		suspects_start;
	bool		suspects_log;
	HealthCanary outcome;		/* result of the last canary */
	uint64		ended_ns;
}			general;

/* The state of the canary sessions that test one particular database and role, the target. */
static struct
{
	Canary		canary;
	bool		counts;			/* the canary began after the last reset, so
								 * its result is valid */
	uint64		tried_ns;
	SessionTarget target;
	XLogRecPtr	received;		/* end of the received WAL when the leader
								 * asked for the canary */
	bool		is_given;		/* the leader has named the target */
	bool		is_due;
	bool		awaits_worker;
	bool		fails;
}			suspect;

void
session_probe_reset(bool is_suspected, SessionTarget asked)
{
	general.counts = false;
	general.seen_started = pg_atomic_read_u32(&SIGNS->started);
	general.seen_failed = pg_atomic_read_u32(&SIGNS->failed);
	general.suspects_start = general.suspects_log = general.is_owed = is_suspected;
	general.outcome = HEALTH_CANARY_WORKS;

	pg_atomic_write_u64(&SIGNS->failed_target, 0);
	suspect.counts = false;
	suspect.target = asked;
	suspect.fails = OidIsValid(asked.database);
	suspect.received = suspect.fails ? wal_receiver_flushed(NULL, NULL) : InvalidXLogRecPtr;
	suspect.is_given = is_suspected;
}

bool
session_probe_has_logged(uint64 now_ns)
{
	uint64		line_ns = pg_atomic_read_u64(&SIGNS->line_ns);

	return line_ns > general.canary.began_ns && clock_elapsed_ns(line_ns, now_ns) < LOGGED_RECENT_NS;
}

static bool
is_failed_start(HealthCanary outcome)
{
	return outcome == HEALTH_CANARY_FAILS || outcome == HEALTH_CANARY_STARTS_SLOWLY ||
		outcome == HEALTH_CANARY_EXHAUSTED;
}

/*
 * Records the result of a finished canary session, a background worker that tests whether any session
 * can start and log.  If it has failed to start, the suspicion that sessions cannot start
 * stays, so that the canary is repeated.
 */
static void
conclude_general(uint64 now_ns)
{
	HealthCanary outcome = canary_session_outcome(&general.canary);

	general.count++;
	if (!general.counts)
		return;
	general.is_owed = false;
	general.outcome = outcome;
	general.ended_ns = now_ns;
	general.suspects_start &= is_failed_start(outcome) || !general.canary.plan.starts;

	/*
	 * On a standby that the leader has asked to test itself, repeat a canary
	 * session that did not succeed.  A standby may have no clients whose
	 * failures would cause another canary.
	 */
	general.suspects_log |= suspect.is_given && outcome != HEALTH_CANARY_WORKS;
}

/*
 * Drives the canary sessions, background workers that test whether any session can start and log.  It
 * collects a finished canary, and updates the suspicions that sessions cannot start or log
 * from what clients' sessions have recorded.  With "begin", it starts a canary if there is a suspicion.
 */
static void
poll_general(bool begin, bool stands_still, uint64 now_ns)
{
	uint32		started = pg_atomic_read_u32(&SIGNS->started);
	uint32		failed = pg_atomic_read_u32(&SIGNS->failed);
	uint64		early_line_ns = pg_atomic_read_u64(&SIGNS->early_line_ns);
	bool		has_ended = canary_session_reap(&general.canary);

	if (has_ended)
		conclude_general(now_ns);
	if (started != general.seen_started)
		general.suspects_start = false;
	else if (failed != general.seen_failed)
		general.suspects_start = true;
	general.seen_started = started;
	general.seen_failed = failed;
	if (!general.suspects_start && is_failed_start(general.outcome))
		general.outcome = HEALTH_CANARY_WORKS;
	if (early_line_ns != 0 && clock_elapsed_ns(early_line_ns, now_ns) >= EARLY_LINE_NS)
	{
		pg_atomic_write_u64(&SIGNS->early_line_ns, 0);
		general.suspects_log = true;
	}
	general.suspects_log |= stands_still;

	if (begin && (general.suspects_start || general.suspects_log) && general.canary.handle == NULL && !has_ended)
	{
		CanaryPlan	plan = {.starts = general.suspects_start,.logs = general.suspects_log};

		general.counts = canary_session_begin(&general.canary, plan);
		general.suspects_log &= !general.counts;

		/* Without a free worker slot, nothing can be found out. */
		general.is_owed &= general.counts;
	}
}

/*
 * Returns the state of the canary sessions, which test whether any session can start and log: the last
 * result if that is a failure and still holds, and otherwise the progress of the running canary, or
 * HEALTH_CANARY_WORKS if none runs.
 */
static HealthCanary
general_state(bool is_recent)
{
	if (general.outcome == HEALTH_CANARY_FAILS || (general.outcome == HEALTH_CANARY_EXHAUSTED && is_recent))
		return general.outcome;
	if (general.canary.handle == NULL)
		return HEALTH_CANARY_WORKS;

	/*
	 * A running canary session that is past its start is writing to the log.
	 * That includes one that has met an error, which it logs before it exits.
	 */
	return canary_session_outcome(&general.canary) == HEALTH_CANARY_STARTING ?
		HEALTH_CANARY_STARTING : HEALTH_CANARY_LOGGING;
}

/*
 * Returns whether this standby has yet to replay the WAL that it had when the leader asked it to test
 * whether sessions of a certain database and role can start.  The test has to wait for that.
 * Otherwise it could succeed only because the setting that makes sessions fail has not been replayed
 * yet.
 */
static bool
awaits_replay(void)
{
	return suspect.received != InvalidXLogRecPtr && position_caught_up(GetXLogReplayRecPtr(NULL)) < suspect.received;
}

/*
 * Drives the canary sessions, background workers that test whether sessions of one database and role
 * can start: collects a finished canary, and starts the next when it is due.  An inconclusive result
 * must not cause a failover.  So it counts as a success on the leader, and as a failure on a standby
 * that the leader has asked for the test.
 */
static void
poll_suspect(bool begin)
{
	if (canary_session_reap(&suspect.canary) && suspect.counts)
	{
		HealthCanary outcome = canary_session_outcome(&suspect.canary);

		suspect.fails = suspect.is_given ? outcome != HEALTH_CANARY_WORKS : outcome == HEALTH_CANARY_FAILS;
		suspect.tried_ns = suspect.canary.began_ns;
	}
	suspect.is_due |= begin;
	if (!suspect.is_due || suspect.canary.handle != NULL || awaits_replay())
		return;
	if (!suspect.is_given && !suspect.fails && !suspect.awaits_worker)
	{
		uint64		failed = pg_atomic_exchange_u64(&SIGNS->failed_target, 0);

		suspect.target.database = (Oid) (failed >> 32);
		suspect.target.role = (Oid) (failed % (1 << RAFT_ROLE_OID_BITS));
	}
	if (OidIsValid(suspect.target.database))
	{
		CanaryPlan	plan = {.starts = true,.target = suspect.target};

		suspect.counts = canary_session_begin(&suspect.canary, plan);
	}

	/*
	 * If no worker could be started, try again at the next poll.  The other
	 * canary session, which tests the server as a whole, may have taken the
	 * last worker slot.
	 */
	suspect.is_due = suspect.awaits_worker = OidIsValid(suspect.target.database) && suspect.canary.handle == NULL;
}

SessionProbe
session_probe_poll(bool begin, bool stands_still, uint64 recent_ns)
{
	uint64		now_ns = clock_now_ns();
	SessionProbe probe = {0};
	bool		is_recent;

	poll_general(begin, stands_still, now_ns);
	poll_suspect(begin);
	is_recent = now_ns - general.ended_ns < recent_ns;
	probe.canary = general_state(is_recent);
	probe.starts_slowly = general.outcome == HEALTH_CANARY_STARTS_SLOWLY;
	probe.logs_slowly = general.outcome == HEALTH_CANARY_LOGS_SLOWLY && is_recent;
	probe.canaries = general.count;
	probe.is_under_way = general.is_owed || general.canary.handle != NULL || suspect.canary.handle != NULL ||
		awaits_replay();
	if (suspect.fails)
		probe.failing_target = suspect.target;
	probe.target_tried_ns = suspect.tried_ns;
	return probe;
}

StartProbeResult
session_probe_poll_start(bool begin, bool is_suspected)
{
	const CanaryPlan plan = {.starts = true};
	uint32		failed = pg_atomic_read_u32(&SIGNS->failed);
	StartProbeResult result = {0};

	if (canary_session_reap(&general.canary) && general.canary.plan.starts)
	{
		result.has_ended = true;
		result.outcome = canary_session_outcome(&general.canary);
	}
	else if (begin && general.canary.handle == NULL && (is_suspected || failed != general.seen_failed))
	{
		general.seen_failed = failed;
		(void) canary_session_begin(&general.canary, plan);
	}
	if (general.canary.handle != NULL && general.canary.plan.starts)
		result.starting_since_ns = general.canary.began_ns;
	return result;
}
