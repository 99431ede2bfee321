/*-------------------------------------------------------------------------
 *
 * config_sync.c
 *		The shared configuration: settings and authentication rules that apply to all nodes.
 *
 * It is stored in the database "postgres", so a change is a commit: a quorum has it before any node
 * sees it, and it is wherever the data is.  Each node fetches it from the primary by SQL, rather than
 * from its own copy of the data, so that a change also reaches a node whose replay is stuck.  A node
 * compares contents, not versions, because a restore can turn versions back.  A witness has a database
 * of its own, and takes no part.
 *
 * A bad value would reach all nodes at once, and only a cluster that works could revert it.  So there
 * are four lines of defense:
 *
 *	1. Before the commit, the primary checks each value, makes a trial start with its own files, and
 *	   tries the new values in one session.  pg_leaderctl has all other nodes do the same.
 *	2. Before it changes a file, each node makes these trials again.
 *	3. After the reload, the files are *on probation*.  The node logs in to its own server as the other
 *	   nodes and its administrator would, and restores the previous files if that works less well
 *	   than before.  It does the same if the probation was interrupted.  A change by pg_leaderctl is a
 *	   *proposal*, which expires unless a new login confirms it.  Its probation lasts until then, so
 *	   each node reverts it by its own clock, even if it can reach no other node.
 *	4. A start with new values is good only when the node takes part in the cluster again.  Otherwise
 *	   the server restarts with earlier values.
 *
 * A node that refuses a change in step 2 or 3 has the primary undo it, by another commit.  A node that
 * was down at the time of the change does not, because applications may rely on the change by now.  It
 * runs on with what it has, and says so in its note.
 *
 * The primary reloads after each change.  The other nodes see that in its heartbeats, and fetch then,
 * as they do at each start, reload and change of leader, and once a minute.  The same session
 * fetches the nodes' names (report/node_names.h), as a login costs more than all of its queries.
 *
 *	backends			sql/sql_config.c		makes a change
 *						sql/sql_config_view.c	shows it, and its state on this node
 *						sql/sql_config_store.c	how it is stored, and how a proposal expires
 *	failover worker		this file				when to fetch, and what to report
 *	its child			config_apply.c			steps 2 and 3
 *	backends, child		config_fetch.c			asks a server for the configuration
 *						config_check.c			steps 1 and 2, with config_session.c
 *	worker, postmaster	config_start.c			step 4, with lifecycle/startup.c
 *	child, postmaster	config_files.c			the files
 *
 * pg_leaderctl's side is in bin/config.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/shared_config/config_apply.h"
#include "failover/shared_config/config_rules.h"
#include "failover/shared_config/config_start.h"
#include "failover/shared_config/config_sync.h"
#include "guc_values.h"
#include "port/clock.h"
#include "postmaster/postmaster.h"
#include "process/child_process.h"
#include "process/periodic.h"
#include "report/node_names.h"
#include "shared/shared_state.h"
#include "utils/timestamp.h"

/*
 * A fetch waits until the server's state has been unchanged for SETTLED_NS, so that it does not slow
 * down a failover.  But it waits for LONGEST_DELAY_NS at most, because a bad value may be the reason
 * why the state never settles.
 */
#define SETTLED_NS			(500 * CLOCK_NS_PER_MS)
#define LONGEST_DELAY_NS	(5 * CLOCK_NS_PER_S)

#define INTERVAL_NS			(60 * CLOCK_NS_PER_S)
#define FIRST_RETRY_NS		CLOCK_NS_PER_S

/* The interval in a cluster that has no shared configuration, where only the names of the nodes can change. */
#define UNSHARED_INTERVAL_NS	(10 * INTERVAL_NS)

/*
 * The child is started at this interval while an unconfirmed change is on probation, or a start with
 * new values awaits its verdict.
 */
#define WATCH_INTERVAL_NS	CLOCK_NS_PER_S

/*
 * An unconfirmed change is reported in the note only after this time, since pg_leaderctl usually
 * confirms its change sooner.
 */
#define UNCONFIRMED_NS		(3 * CLOCK_NS_PER_S)

/*
 * A failure to fetch is reported only after this many in a row, because a single one may come from a
 * primary that has just begun to stop.
 */
#define FAILURES_TO_REPORT	3

static Periodic sync_child;
static int	failures = 0;

/* The input of the child, which is renewed in each turn. */
static SyncTask next_task;

/* Since when a run has been put off because the server's state has not settled; 0: none has. */
static uint64 put_off_ns = 0;

/*
 * The change that is on probation.  A restarted worker has lost this, so its child then restores the
 * previous files, and installs the change anew.
 */
static Probation probation;
static uint64 probation_since_ns;
static StartLogins start_logins;

/* Puts a problem with the shared configuration into the node's status note, and logs it if it is new. */
static void
post(FindingCode code, const char *text, const char *detail)
{
	PostedNote	note = {code, text, detail};
	StoredNote	former = failover_note_read(NOTE_SHARED_CONFIG);

	if (strncmp(former.sentence, text, strlen(text)) != 0)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("node %d does not have the shared configuration", guc_node_id),
				 errdetail_internal("%s: %s", text, detail)));
	failover_note_post(NOTE_SHARED_CONFIG, note);
}

/*
 * Replaces the failover worker's record of the configuration change that is on probation, that is,
 * installed but not yet confirmed, by the one that its child process reports, and logs if the child
 * has reverted that change.  If the child has died, the report is empty, and the worker forgets its
 * record: such a child may have left other files on probation than the worker knows of.
 */
static void
take_news_of_probation(const SyncReport *report)
{
	if (report->is_taken_back)
		ereport(WARNING,
				(errcode(ERRCODE_CONFIG_FILE_ERROR),
				 errmsg("taking back version %lld of the shared configuration, which has not been confirmed",
						(long long) probation.version)));
	if (probation.end_ns == 0 || probation.version != report->probation.version)
		probation_since_ns = clock_now_ns();
	probation = report->probation;
}

/*
 * Updates the node's status note about a change of the shared configuration that expires unless its
 * author confirms it.  All nodes wait for the same confirmation, so only the primary reports it.
 */
static void
observe_proposal(const Turn *turn)
{
	uint64		left_ns = clock_elapsed_ns(turn->now_ns, probation.end_ns);

	if (probation.end_ns == 0 || turn->life.state != SERVER_PRIMARY ||
		clock_elapsed_ns(probation_since_ns, turn->now_ns) < UNCONFIRMED_NS)
		failover_note_set(NOTE_PROPOSAL, "");
	else
		failover_note_set(NOTE_PROPOSAL,
						  psprintf("Version " INT64_FORMAT " of the shared configuration is not confirmed yet, "
								   "and expires in %d s.", probation.version, (int) (left_ns / CLOCK_NS_PER_S) + 1));
}

/*
 * Takes the results of the child process's test logins, and publishes whether this server start with
 * new shared settings has succeeded, once the child has acted on that verdict.
 */
static void
take_news_of_start(const SyncReport *report)
{
	Lifecycle  *life;

	start_logins = report->logins;
	if (start_logins.session == PROBE_WORKS)
		LIFECYCLE_SET(has_admitted_session, true);
	if (!report->is_start_judged)
		return;
	life = lifecycle_lock();
	life->is_start_judged = true;
	life->has_start_failed = report->must_restart;
	shared_state_unlock();
}

/*
 * Updates the node's status note and the log by what a run of the child has found, and returns the interval until
 * the next one.
 */
static uint64
conclude(const SyncReport *report, const Turn *turn)
{
	bool		is_shared = report->is_shared || (report->version < 0 && turn->life.has_shared_config);
	uint64		interval_ns = is_shared ? INTERVAL_NS : UNSHARED_INTERVAL_NS;

	take_news_of_probation(report);
	take_news_of_start(report);
	config_rules_log_news(pstrdup(report->news_of_rules));

	/*
	 * The pauses between retries grow longer if the cluster is not known to
	 * have a shared configuration, because a cluster that was set up by hand
	 * may never admit this login.
	 */
	sync_child.longest_pause_ns = interval_ns;
	if (report->version < 0 && report->problem[0] != '\0')
	{
		if (++failures >= FAILURES_TO_REPORT && is_shared)
			post(FINDING_CONFIG_NOT_FETCHED, "It cannot update its shared configuration", report->problem);
		return PERIODIC_RETRY;
	}
	if (report->version < 0)
		return interval_ns;

	failures = 0;
	if (report->is_refused)
		post(FINDING_CONFIG_REFUSED,
			 psprintf("It refuses version " INT64_FORMAT " of the shared configuration", report->version),
			 report->problem);
	else
		failover_note_set(NOTE_SHARED_CONFIG, "");
	if (!report->is_refused && report->version > 0 && report->version != turn->life.config_version)
		ereport(LOG,
				(errmsg("node %d has version %lld of the shared configuration",
						guc_node_id, (long long) report->version)));
	LIFECYCLE_SET(config_version, report->version);
	return interval_ns;
}

static uint64
take_report(const void *child_report, const void *turn)
{
	const SyncReport *report = child_report;

	node_names_publish(&report->names);
	return conclude(report, turn);
}

/* A child that was stopped has a finding of its own, and one that was never started has changed nothing. */
static void
miss_report(PeriodicMiss how, const void *turn)
{
	SyncReport	report = {.version = -1};

	if (how == PERIODIC_EXITED)
		strlcpy(report.problem, "the process that tried it has failed", sizeof(report.problem));
	if (how != PERIODIC_NOT_STARTED)
		(void) conclude(&report, turn);
}

static void
forget_report(void)
{
	failover_note_set(NOTE_SHARED_CONFIG, "");
}

/*
 * Collects the input for the child process that fetches the shared configuration, and updates the
 * verdict on whether a start with new settings has succeeded.  The leader is named as the source only
 * once it is the primary, because before its promotion it may not have replayed the last change.
 */
static SyncTask
make_task(const Turn *turn)
{
	SyncTask	task = {
		.accepts_sessions = !RecoveryInProgress() || HotStandbyActive(),
		.probation = probation,
		.is_start_open = config_start_is_open(turn),
		.logins = start_logins
	};

	if (task.is_start_open)
		task.start_verdict = config_start_judge(turn, &start_logins);
	if (members_role(guc_node_id) == RAFT_NODE_NONE)
		return task;
	task.own_host = members_address(guc_node_id)->host;
	if (turn->life.state == SERVER_PRIMARY)
	{
		task.primary_host = task.own_host;
		task.primary_port = PostPortNumber;
	}
	else if ((turn->life.state == SERVER_STREAMING || turn->life.state == SERVER_CATCHING_UP) &&
			 turn->leader_id != RAFT_NO_NODE &&
			 turn->published.peers[turn->leader_id].data_state == RAFT_DATA_PRIMARY)
	{
		task.primary_host = members_address(turn->leader_id)->host;
		task.primary_port = turn->published.peers[turn->leader_id].advertised_port;
	}
	return task;
}

/*
 * Returns whether something has changed since the last call that calls for a new fetch of the shared
 * configuration, such as a reload here or on the primary, a renamed node, or a change of leader.
 */
static bool
has_news(const Turn *turn, const SyncTask *task)
{
	static uint64 known[7];
	const uint64 present[lengthof(known)] = {
		PgReloadTime, turn->published.raft.leader_term, task->accepts_sessions, task->primary_port,
		task->start_verdict, pg_atomic_read_u32(&shared_state->names.renames),
		turn->leader_id == RAFT_NO_NODE ? 0 :
		peer_status_read(&shared_state->failover.status_table, turn->leader_id).conditions & CONDITION_RELOADS
	};
	bool		differs = memcmp(known, present, sizeof(known)) != 0;

	memcpy(known, present, sizeof(known));
	return differs;
}

/*
 * Returns whether the child process that maintains the shared configuration has to run every second:
 * an installed change may yet expire or be confirmed, or a server start with new settings needs test
 * logins or has a verdict to be acted on.
 */
static bool
needs_watching(const SyncTask *task)
{
	if (task->probation.end_ns != 0)
		return true;
	return task->is_start_open &&
		(task->start_verdict != START_UNDECIDED || task->primary_host != NULL ||
		 (task->accepts_sessions && (task->logins.session != PROBE_WORKS || task->logins.replication != PROBE_WORKS)));
}

/*
 * Returns whether a run that is due may begin.  The first test login of a start is not put off, because
 * until it has worked, a crash counts against the settings.
 */
static bool
prepare_run(const void *context)
{
	const Turn *turn = context;
	const SyncTask *task = &next_task;
	bool		is_urgent = task->is_start_open && task->accepts_sessions && task->logins.session == PROBE_UNTRIED;

	if (put_off_ns == 0)
		put_off_ns = turn->now_ns;
	if (turn->life.has_start_failed ||
		(!is_urgent && clock_elapsed_ns(turn->life.since_ns, turn->now_ns) < SETTLED_NS &&
		 turn->now_ns - put_off_ns < LONGEST_DELAY_NS))
		return false;
	put_off_ns = 0;
	return true;
}

static Periodic sync_child = {
	.plan = {.title = "configuration",.end = CHILD_ENDS_AT_ONCE,.run = config_apply_run,.argument = &next_task},
	.report_size = sizeof(SyncReport),
	.check = PERIODIC_CONFIGURATION,
	.first_pause_ns = FIRST_RETRY_NS,
	.longest_pause_ns = INTERVAL_NS,
	.prepare = prepare_run,
	.take = take_report,
	.miss = miss_report,
	.forget = forget_report
};

long
config_sync_watch(const Turn *turn)
{
	long		wait_ms;

	observe_proposal(turn);
	next_task = make_task(turn);
	if (has_news(turn, &next_task) ||
		(needs_watching(&next_task) && !periodic_is_running(&sync_child) &&
		 clock_elapsed_ns(sync_child.schedule.began_ns, turn->now_ns) >= WATCH_INTERVAL_NS))
		periodic_ask(&sync_child, 0);
	wait_ms = periodic_advance(&sync_child, turn);
	return put_off_ns != 0 ? Min(wait_ms, TURN_WATCH_MS) : wait_ms;
}
