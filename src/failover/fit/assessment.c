/*-------------------------------------------------------------------------
 *
 * assessment.c
 *		Finds out what this host lacks that it would need as the primary.
 *
 * Replication makes the data equal, but not the hosts.  An election has no time to examine a host, so
 * each node with data assesses itself beforehand, in the background.  The result becomes the node's
 * own findings, and its *misfit* (RaftMisfit), a number that says how much is lacking.  The leader
 * compares the misfits of all nodes (common/readiness.h).  An assessment has two parts, which the
 * failover worker starts and never waits for:
 *
 * - The files: the programs, files and libraries that the settings name.  A child process looks for
 *   them (host_files.c), and parses the shell commands without running them (shell_needs.c).
 * - The catalogs: the locales, collation versions, libraries and tablespaces that the databases need.
 *   A background worker *visits* one database to look for them (catalog_visit.c), and a *round* visits
 *   all databases in turn (catalog_round.c).
 *
 * Both parts run at server start and after a reload.  They are repeated at intervals, because a host
 * can change without notice.  The interval between rounds grows with the number of databases, so that
 * the cost does not, and it is much longer while no transaction writes.  Template databases serve no
 * client, and a visit would make autovacuum process them, so those of superusers are visited only for a
 * user's check, or while the catalogs add to the misfit.
 *
 * The misfit counts only what an administrator has configured or created, so that no other role can choose
 * the next primary.  What other roles need is only reported; catalog_visit.c draws the line.
 *
 * The misfit also covers the certificate and the values of settings, which failover/compare watches, and
 * collations that differ from the last primary's (collations.c).
 *
 * "pg_leaderctl check" has no probes of its own for these things.  It asks for a new assessment, and
 * waits for the result (sql/sql_assessment.c).
 *
 * If the files or a database cannot be examined, their previous faults stay in the misfit.  Once the result for the
 * files is stale (process/periodic.h), its findings are hidden, and a node without any fault counts as not assessed.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/compare/compare.h"
#include "failover/fit/assessment.h"
#include "failover/fit/catalog_round.h"
#include "failover/fit/collations.h"
#include "failover/fit/fit_list.h"
#include "failover/fit/host_files.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "process/periodic.h"
#include "utils/timestamp.h"

/*
 * A periodic round begins only after the server has been a primary, or a streaming standby, for this
 * long, so that the round does not slow down a failover.
 */
#define SETTLED_NS				(500 * CLOCK_NS_PER_MS)

/*
 * The files are checked at the short interval while one is lacking or the last check has not reported,
 * and otherwise at the long interval.
 */
#define SHORT_INTERVAL_NS		(10 * CLOCK_NS_PER_S)
#define CHILD_INTERVAL_NS		(60 * CLOCK_NS_PER_S)

/*
 * A reload ends a check of the files that has lasted this long, since the check may hang on a path that the settings
 * no longer name.  The time doubles until there is a result, so that frequent reloads cannot starve a slow check.
 */
#define FIRST_PATIENCE_NS		CLOCK_NS_PER_S

static uint64 patience_ns = FIRST_PATIENCE_NS;
static uint64 files_found_ns = 0;	/* start time of the last child that has
									 * reported */
static FitList files_found;

static CatalogRound catalogs;

/*
 * True once both the files and the catalogs have been checked.  If the server has no free worker slot
 * for the catalogs, the check of the files alone suffices.
 */
static bool is_assessed = false;

/*
 * The times of the last reload, and of the last request by a user's check.  A check of the files or
 * catalogs that began before either time is out of date.
 */
static uint64 reloaded_ns = 0;
static uint64 asked_ns = 0;

/* When this node, being elected, began to wait for a round that has seen all WAL; 0: it never has. */
static uint64 drained_ns = 0;

/* ----------
 * The files
 * ----------
 */

/*
 * The main function of a child process: checks that this host has the programs, files and libraries
 * that the settings name, and sends the list of what is lacking to the failover worker.
 */
static void
run_files(int socket, const void *argument)
{
	static FitList found;

	host_files_check(&found);
	(void) child_process_send(socket, &found, sizeof(found));
}

static uint64 take_files(const void *report, const void *context);

static bool
prepare_files(const void *context)
{
	return true;
}

/* Drops the items, which are the findings.  The causes stay, or a check that hangs would improve the node's rank. */
static void
forget_files(void)
{
	files_found.count = 0;
}

static Periodic files_check = {
	.plan = {.title = "files",.end = CHILD_ENDS_AT_ONCE,.run = run_files},
	.report_size = sizeof(FitList),
	.check = PERIODIC_FILES,
	.first_pause_ns = SHORT_INTERVAL_NS,
	.longest_pause_ns = SHORT_INTERVAL_NS,
	.prepare = prepare_files,
	.take = take_files,
	.forget = forget_files
};

static uint64
take_files(const void *report, const void *context)
{
	files_found = *(const FitList *) report;
	files_found_ns = files_check.schedule.began_ns;
	patience_ns = FIRST_PATIENCE_NS;
	return files_found.count == 0 ? CHILD_INTERVAL_NS : SHORT_INTERVAL_NS;
}

/* Drives the check of the files, and returns the milliseconds until the next call is due. */
static long
watch_files(uint64 now_ns)
{
	uint64		began_ns = files_check.schedule.began_ns;

	if (began_ns <= Max(reloaded_ns, asked_ns))
		periodic_ask(&files_check, 0);
	if (periodic_is_running(&files_check) && began_ns <= reloaded_ns &&
		clock_elapsed_ns(began_ns, now_ns) >= patience_ns)
	{
		periodic_restart(&files_check);
		patience_ns *= 2;
	}
	return periodic_advance(&files_check, NULL);
}

/* ----------
 * The catalogs
 * ----------
 */

/*
 * Drives the check that this host has the locales, libraries and tablespaces that the catalogs name.
 * A "round" checks all databases in turn.  This begins a round if one is due, and advances the round
 * that is under way.  Returns the milliseconds until the next call is due.
 *
 * A user's request for a check restarts a running round only if no earlier request is waiting for that
 * round.  An awaited round is finished first, because requests could otherwise starve each other.
 */
static long
watch_catalogs(const Turn *turn)
{
	static uint64 ended_ns = 0;
	static bool is_awaited = false;
	const FitProgress *progress = &catalogs.progress;
	bool		is_under_way = progress->began_ns != 0 && !progress->is_complete;
	bool		is_asked = Max(asked_ns, drained_ns) > progress->began_ns;
	bool		is_calm = (turn->life.state == SERVER_PRIMARY || turn->life.state == SERVER_STREAMING ||
						   (turn->life.state == SERVER_DRAINING && collations_differ())) &&
	clock_elapsed_ns(turn->life.since_ns, turn->now_ns) >= SETTLED_NS;
	bool		is_lacking = catalogs.found.cause_count + catalogs.settled.cause_count > 0;
	bool		is_due;

	if (RecoveryInProgress() && !HotStandbyActive())
		return TURN_WATCH_MS;
	is_due = turn->now_ns - ended_ns >= catalog_round_interval_ns(&catalogs) ||
		(reloaded_ns > progress->began_ns && (is_lacking || turn->now_ns - reloaded_ns >= TURN_RELOAD_DELAY_NS));
	if (is_under_way ? is_asked && !is_awaited : is_asked || progress->began_ns == 0 || (is_calm && is_due))
	{
		catalog_round_begin(&catalogs, is_asked || is_lacking, turn->now_ns);
		is_awaited = is_asked;
	}
	if (progress->is_complete)
		return TURN_IDLE_MS;

	catalog_round_advance(&catalogs, turn->now_ns);
	if (!catalogs.progress.is_complete)
		return progress->lacks_slot && !is_awaited ? TURN_IDLE_MS : TURN_WATCH_MS;
	ended_ns = turn->now_ns;
	return TURN_URGENT_MS;
}

/* ----------
 * The result
 * ----------
 */

/*
 * Logs a message if the summary's misfit, a number that says how much this host lacks to be the
 * primary, differs from the one that was last logged.
 */
static void
log_change(const FitList *summary)
{
	static RaftMisfit logged = RAFT_MISFIT_NONE;
	Findings	findings = {0};

	if (fit_list_misfit(summary) == logged || periodic_is_stale(PERIODIC_FILES))
		return;
	logged = fit_list_misfit(summary);
	fit_list_report_own(summary, &findings, guc_node_id);
	if (logged == RAFT_MISFIT_NONE)
		ereport(LOG,
				(errmsg("this server has all that a primary needs again")));
	else
		ereport(LOG,
				(errmsg("this server lacks something that a primary needs"),
				 errdetail("Its note says: %s.", findings_note(&findings))));
}

/*
 * Copies to shared memory what this host has been found to lack, of the things that the settings and
 * the catalogs name.  If the failover worker has been restarted, the summary of the previous worker
 * stays there until this one has a complete result, or a worse one.
 */
static void
publish(uint64 now_ns)
{
	FitState   *fit = &shared_state->fit;
	FitList    *summary = palloc0(sizeof(FitList));
	bool		has_result;

	is_assessed |= (catalogs.progress.is_complete || catalogs.progress.lacks_slot) &&
		(files_found_ns != 0 || periodic_is_stale(PERIODIC_FILES));
	catalog_round_summarize(&catalogs, summary, now_ns);
	fit_list_summarize(summary, &files_found);
	collations_set_used(catalogs.collation_sources | (catalogs.progress.is_complete ? 0 : collations_used()));
	has_result = is_assessed || fit_list_misfit(summary) > fit_list_misfit(&fit->summary);

	(void) lifecycle_lock();
	fit->files_ns = files_found_ns;
	fit->files = files_found;
	fit->present.progress = catalogs.progress;
	fit->present.found = catalogs.found;
	if (catalogs.progress.is_complete)
		fit->finished = fit->present;
	if (has_result)
		fit->summary = *summary;
	shared_state_unlock();

	if (has_result)
		log_change(summary);
}

/*
 * Stores this node's misfit, a number that says how much its host lacks to be the primary, in the
 * status table, from which it is sent to the other nodes.  "Nothing is lacking" is stored only after
 * the examination of the host is complete.  The summary is read without a lock, because only this
 * worker writes it.
 */
static void
tell_misfit(void)
{
	PeerStatusTable *status_table = &shared_state->failover.status_table;
	RaftMisfit	misfit = raft_misfit_sum(fit_list_misfit(&shared_state->fit.summary), compare_misfit());

	if (collations_differ())
		misfit = raft_misfit_sum(misfit, RAFT_MISFIT_ORDER);
	if (misfit <= RAFT_MISFIT_NONE && (periodic_is_stale(PERIODIC_FILES) || periodic_is_stale(PERIODIC_CERTIFICATES)))
		misfit = RAFT_MISFIT_UNASSESSED;
	if (is_assessed || misfit > RAFT_MISFIT_NONE)
		peer_status_set_misfit(status_table, guc_node_id, misfit);
	else if (peer_status_misfit(status_table, guc_node_id) >= RAFT_MISFIT_ORDER)
		peer_status_set_misfit(status_table, guc_node_id, RAFT_MISFIT_UNASSESSED);
}

/*
 * Returns whether the leader's misfit, a number that says how much its host lacks, has dropped since
 * the last call, after it had reported a missing library or worse.  A repair on the primary, such as
 * REINDEX, is replicated and may have repaired this standby too.  The standby should then examine its
 * own host again, since it does not count as ready for a failover until it has.
 */
static bool
has_leader_recovered(void)
{
	static RaftMisfit known = RAFT_MISFIT_UNTOLD;
	RaftMisfit	former = known;

	known = peer_status_leader_misfit(&shared_state->failover.status_table);
	return former >= RAFT_MISFIT_LIBRARY && known < former;
}

long
assessment_watch(const Turn *turn)
{
	static TimestampTz reload_time = 0;
	bool		was_stale = periodic_is_stale(PERIODIC_FILES);
	bool		was_busy = periodic_is_running(&files_check) || !catalogs.progress.is_complete;
	long		wait_ms;
	long		catalogs_ms;

	/* A restarted worker begins with what its predecessor has found. */
	if (files_check.schedule.began_ns == 0)
		files_found = shared_state->fit.files;
	if (has_leader_recovered() || reload_time != PgReloadTime)
		reloaded_ns = turn->now_ns - 1;
	reload_time = PgReloadTime;

	/*
	 * A user's request for a new examination of this host that was made after
	 * this iteration began is left for the next iteration.  It has set the
	 * latch, so that iteration follows at once.
	 */
	shared_state_lock_shared();
	if (shared_state->fit.asked_ns < turn->now_ns)
		asked_ns = shared_state->fit.asked_ns;
	shared_state_unlock();

	wait_ms = watch_files(turn->now_ns);
	catalogs_ms = watch_catalogs(turn);
	if (was_busy || !catalogs.progress.is_complete || was_stale != periodic_is_stale(PERIODIC_FILES))
		publish(turn->now_ns);
	tell_misfit();
	return Min(wait_ms, catalogs_ms);
}

bool
assessment_allows_promotion(const Turn *turn)
{
	static XLogRecPtr drained_lsn = InvalidXLogRecPtr;
	const FitProgress *progress = &catalogs.progress;
	uint64		term = turn->published.raft.promote_to;
	bool		is_allowed = !collations_have_other_source() || collations_is_named(term);

	collations_set_withheld_term(!is_allowed && collations_differ() ? term : 0);
	if (is_allowed)
		return true;

	/* The last WAL may have made a database use the library that differs. */
	if (drained_lsn != GetXLogReplayRecPtr(NULL))
	{
		drained_lsn = GetXLogReplayRecPtr(NULL);
		drained_ns = turn->now_ns;
	}
	return !collations_differ() && progress->began_ns >= drained_ns && (progress->is_complete || progress->lacks_slot);
}

void
assessment_describe(Findings *findings)
{
	const FitList *shared = &shared_state->fit.summary;
	FitList    *summary = palloc(sizeof(FitList));

	shared_state_lock_shared();
	memcpy(summary, shared, fit_list_size(shared));
	shared_state_unlock();
	fit_list_report_own(summary, findings, guc_node_id);
	pfree(summary);
	collations_describe(findings);
}
