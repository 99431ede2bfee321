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
	is_late = trial_session_is_late(0);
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
	trial_session_note_exit();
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

/* The state of the trial sessions that test the server as a whole. */
static struct
{
	Trial		trial;
	bool		counts;			/* the trial began after the last reset, so
								 * its result is valid */
	bool		is_owed;		/* the leader has asked for a trial, and no
								 * result is valid yet */
	uint32		count;
	uint32		seen_started;	/* number of started sessions at the last poll */
	uint32		seen_failed;
	bool		doubts_start;
	bool		doubts_log;
	HealthTrial outcome;		/* result of the last trial */
	uint64		ended_ns;
}			general;

/* The state of the trial sessions that test one particular database and role, the target. */
static struct
{
	Trial		trial;
	bool		counts;			/* the trial began after the last reset, so
								 * its result is valid */
	uint64		tried_ns;
	SessionTarget target;
	XLogRecPtr	received;		/* end of the received WAL when the leader
								 * asked for the trial */
	bool		is_given;		/* the leader has named the target */
	bool		is_due;
	bool		awaits_worker;
	bool		fails;
}			suspect;

void
session_probe_reset(bool is_doubted, SessionTarget asked)
{
	general.counts = false;
	general.seen_started = pg_atomic_read_u32(&SIGNS->started);
	general.seen_failed = pg_atomic_read_u32(&SIGNS->failed);
	general.doubts_start = general.doubts_log = general.is_owed = is_doubted;
	general.outcome = HEALTH_TRIAL_WORKS;

	pg_atomic_write_u64(&SIGNS->failed_target, 0);
	suspect.counts = false;
	suspect.target = asked;
	suspect.fails = OidIsValid(asked.database);
	suspect.received = suspect.fails ? wal_receiver_flushed(NULL, NULL) : InvalidXLogRecPtr;
	suspect.is_given = is_doubted;
}

bool
session_probe_has_logged(uint64 now_ns)
{
	uint64		line_ns = pg_atomic_read_u64(&SIGNS->line_ns);

	return line_ns > general.trial.began_ns && clock_elapsed_ns(line_ns, now_ns) < LOGGED_RECENT_NS;
}

static bool
is_failed_start(HealthTrial outcome)
{
	return outcome == HEALTH_TRIAL_FAILS || outcome == HEALTH_TRIAL_STARTS_SLOWLY || outcome == HEALTH_TRIAL_EXHAUSTED;
}

/*
 * Records the result of a finished trial session, a background worker that tests whether any session
 * can start and log.  If it has failed to start, the suspicion ("doubt") that sessions cannot start
 * stays, so that the trial is repeated.
 */
static void
conclude_general(uint64 now_ns)
{
	HealthTrial outcome = trial_session_outcome(&general.trial);

	general.count++;
	if (!general.counts)
		return;
	general.is_owed = false;
	general.outcome = outcome;
	general.ended_ns = now_ns;
	general.doubts_start &= is_failed_start(outcome) || !general.trial.plan.starts;

	/*
	 * On a standby that the leader has asked to test itself, repeat a trial
	 * session that did not succeed.  A standby may have no clients whose
	 * failures would cause another trial.
	 */
	general.doubts_log |= suspect.is_given && outcome != HEALTH_TRIAL_WORKS;
}

/*
 * Drives the trial sessions, background workers that test whether any session can start and log.  It
 * collects a finished trial, and updates the suspicions ("doubts") that sessions cannot start or log
 * from what clients' sessions have recorded.  With "begin", it starts a trial if there is a doubt.
 */
static void
poll_general(bool begin, bool stands_still, uint64 now_ns)
{
	uint32		started = pg_atomic_read_u32(&SIGNS->started);
	uint32		failed = pg_atomic_read_u32(&SIGNS->failed);
	uint64		early_line_ns = pg_atomic_read_u64(&SIGNS->early_line_ns);
	bool		has_ended = trial_session_reap(&general.trial);

	if (has_ended)
		conclude_general(now_ns);
	if (started != general.seen_started)
		general.doubts_start = false;
	else if (failed != general.seen_failed)
		general.doubts_start = true;
	general.seen_started = started;
	general.seen_failed = failed;
	if (!general.doubts_start && is_failed_start(general.outcome))
		general.outcome = HEALTH_TRIAL_WORKS;
	if (early_line_ns != 0 && clock_elapsed_ns(early_line_ns, now_ns) >= EARLY_LINE_NS)
	{
		pg_atomic_write_u64(&SIGNS->early_line_ns, 0);
		general.doubts_log = true;
	}
	general.doubts_log |= stands_still;

	if (begin && (general.doubts_start || general.doubts_log) && general.trial.handle == NULL && !has_ended)
	{
		TrialPlan	plan = {.starts = general.doubts_start,.logs = general.doubts_log};

		general.counts = trial_session_begin(&general.trial, plan);
		general.doubts_log &= !general.counts;

		/* Without a free worker slot, nothing can be found out. */
		general.is_owed &= general.counts;
	}
}

/*
 * Returns the state of the trial sessions, which test whether any session can start and log: the last
 * result if that is a failure and still holds, and otherwise the progress of the running trial, or
 * HEALTH_TRIAL_WORKS if none runs.
 */
static HealthTrial
general_state(bool is_recent)
{
	if (general.outcome == HEALTH_TRIAL_FAILS || (general.outcome == HEALTH_TRIAL_EXHAUSTED && is_recent))
		return general.outcome;
	if (general.trial.handle == NULL)
		return HEALTH_TRIAL_WORKS;

	/*
	 * A running trial session that is past its start is writing to the log.
	 * That includes one that has met an error, which it logs before it exits.
	 */
	return trial_session_outcome(&general.trial) == HEALTH_TRIAL_STARTING ?
		HEALTH_TRIAL_STARTING : HEALTH_TRIAL_LOGGING;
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
 * Drives the trial sessions, background workers that test whether sessions of one database and role
 * can start: collects a finished trial, and starts the next when it is due.  An inconclusive result
 * must not cause a failover.  So it counts as a success on the leader, and as a failure on a standby
 * that the leader has asked for the test.
 */
static void
poll_suspect(bool begin)
{
	if (trial_session_reap(&suspect.trial) && suspect.counts)
	{
		HealthTrial outcome = trial_session_outcome(&suspect.trial);

		suspect.fails = suspect.is_given ? outcome != HEALTH_TRIAL_WORKS : outcome == HEALTH_TRIAL_FAILS;
		suspect.tried_ns = suspect.trial.began_ns;
	}
	suspect.is_due |= begin;
	if (!suspect.is_due || suspect.trial.handle != NULL || awaits_replay())
		return;
	if (!suspect.is_given && !suspect.fails && !suspect.awaits_worker)
	{
		uint64		failed = pg_atomic_exchange_u64(&SIGNS->failed_target, 0);

		suspect.target.database = (Oid) (failed >> 32);
		suspect.target.role = (Oid) (failed % (1 << RAFT_ROLE_OID_BITS));
	}
	if (OidIsValid(suspect.target.database))
	{
		TrialPlan	plan = {.starts = true,.target = suspect.target};

		suspect.counts = trial_session_begin(&suspect.trial, plan);
	}

	/*
	 * If no worker could be started, try again at the next poll.  The other
	 * trial session, which tests the server as a whole, may have taken the
	 * last worker slot.
	 */
	suspect.is_due = suspect.awaits_worker = OidIsValid(suspect.target.database) && suspect.trial.handle == NULL;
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
	probe.trial = general_state(is_recent);
	probe.starts_slowly = general.outcome == HEALTH_TRIAL_STARTS_SLOWLY;
	probe.logs_slowly = general.outcome == HEALTH_TRIAL_LOGS_SLOWLY && is_recent;
	probe.trials = general.count;
	probe.is_under_way = general.is_owed || general.trial.handle != NULL || suspect.trial.handle != NULL ||
		awaits_replay();
	if (suspect.fails)
		probe.failing_target = suspect.target;
	probe.target_tried_ns = suspect.tried_ns;
	return probe;
}

StartProbeResult
session_probe_poll_start(bool begin, bool is_doubted)
{
	const TrialPlan plan = {.starts = true};
	uint32		failed = pg_atomic_read_u32(&SIGNS->failed);
	StartProbeResult result = {0};

	if (trial_session_reap(&general.trial) && general.trial.plan.starts)
	{
		result.has_ended = true;
		result.outcome = trial_session_outcome(&general.trial);
	}
	else if (begin && general.trial.handle == NULL && (is_doubted || failed != general.seen_failed))
	{
		general.seen_failed = failed;
		(void) trial_session_begin(&general.trial, plan);
	}
	if (general.trial.handle != NULL && general.trial.plan.starts)
		result.starting_since_ns = general.trial.began_ns;
	return result;
}
