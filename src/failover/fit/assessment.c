/*-------------------------------------------------------------------------
 *
 * assessment.c
 *		How well would this host fit as the primary?
 *
 * Replication makes the data equal, but not the hosts.  An election has no time to ask, so each node
 * with data assesses itself beforehand, in the background.  The result becomes the node's own
 * findings, and its RaftMisfit, which the leader compares with those of the other nodes
 * (common/readiness.h).  An assessment has two parts, which the failover worker starts and never
 * waits for:
 *
 *	files		the programs, files and libraries that the settings name.  A child process looks for
 *				them (host_files.c), and reads the shell commands without running them (shell_needs.c).
 *	catalogs	the locales, collation versions, libraries and tablespaces that the databases need.  A
 *				background worker for each database looks for them (catalog_round.c, catalog_visit.c).
 *
 * Both are made at a start and after a reload.  They are repeated at intervals, as a host changes
 * without notice.  The interval of the catalogs grows with the number of databases, so the cost does
 * not, and it is much longer while no transaction writes.  Templates serve no client, and a visit would
 * make autovacuum process them, so they are visited only for a check, or while something is lacking.
 *
 * The misfit also covers the certificate and the values of settings, which failover/compare watches.
 *
 * A check has no probes of its own for these things.  It asks for a new assessment, and waits for
 * the result (sql/sql_assessment.c).
 *
 * A part that cannot be finished leaves its earlier result in force.
 *
 *-------------------------------------------------------------------------
 */
#include "postgres.h"

#include "access/xlog.h"
#include "access/xlogrecovery.h"
#include "failover/compare/compare.h"
#include "failover/fit/assessment.h"
#include "failover/fit/catalog_round.h"
#include "failover/fit/fit_list.h"
#include "failover/fit/host_files.h"
#include "guc_values.h"
#include "port/clock.h"
#include "process/child_process.h"
#include "utils/timestamp.h"

/* What is not urgent keeps out of a failover's way. */
#define SETTLED_NS				(500 * CLOCK_NS_PER_MS)

/* The files are checked at the short interval while one is lacking, and otherwise at the long one. */
#define SHORT_INTERVAL_NS		(10 * CLOCK_NS_PER_S)
#define CHILD_INTERVAL_NS		(60 * CLOCK_NS_PER_S)

#define CHILD_LIMIT_NS			(30 * CLOCK_NS_PER_S)

/* A child's report sets no latch. */
#define CHILD_POLL_MS			20

static Job	files_job;
static uint64 files_began_ns = 0;	/* of the last child; 0: there was none */
static uint64 files_found_ns = 0;	/* the same of the last that has reported */
static FitList files_found;

static CatalogRound catalogs;
static FitList former_round;

/* Have both parts been finished once?  A server without a free worker slot goes by the files alone. */
static bool is_assessed = false;

/* A part that began before these times is out of date. */
static uint64 reloaded_ns = 0;
static uint64 asked_ns = 0;

/* ----------
 * The files
 * ----------
 */

static void
run_files(int socket, const void *argument)
{
	static FitList found;

	host_files_check(&found);
	(void) child_process_send(socket, &found, sizeof(found));
}

static void
take_files(uint64 now_ns)
{
	FitList    *report = palloc(sizeof(FitList));
	JobNews		news = job_receive(&files_job, report, sizeof(FitList));

	if (news == JOB_HAS_REPORTED)
	{
		files_found = *report;
		files_found_ns = files_began_ns;
	}
	if (news != JOB_IS_SILENT || now_ns - files_began_ns >= CHILD_LIMIT_NS)
		job_stop(&files_job);
}

static long
watch_files(uint64 now_ns)
{
	static const ChildPlan plan = {.title = "files",.end = CHILD_ENDS_AT_ONCE,.run = run_files};
	uint64		interval_ns;

	if (files_job.is_running)
		take_files(now_ns);
	interval_ns = files_found.count == 0 && files_found_ns == files_began_ns ? CHILD_INTERVAL_NS : SHORT_INTERVAL_NS;
	if (job_is_idle(&files_job) &&
		(files_began_ns <= Max(reloaded_ns, asked_ns) || now_ns - files_began_ns >= interval_ns))
	{
		files_began_ns = now_ns;
		(void) job_start(&files_job, &plan);
	}
	return !job_is_idle(&files_job) && now_ns - files_began_ns < CLOCK_NS_PER_S ? CHILD_POLL_MS : TURN_IDLE_MS;
}

/* ----------
 * The catalogs
 * ----------
 */

/* A check replaces a round that nobody waits for.  Others are finished first, or checks could starve each other. */
static long
watch_catalogs(const Turn *turn)
{
	static uint64 ended_ns = 0;
	static bool is_awaited = false;
	const FitProgress *progress = &catalogs.progress;
	bool		is_under_way = progress->began_ns != 0 && !progress->is_complete;
	bool		is_asked = asked_ns > progress->began_ns;
	bool		is_calm = (turn->life.state == SERVER_PRIMARY || turn->life.state == SERVER_STREAMING) &&
	clock_elapsed_ns(turn->life.since_ns, turn->now_ns) >= SETTLED_NS;
	bool		is_due;

	if (RecoveryInProgress() && !HotStandbyActive())
		return TURN_WATCH_MS;
	is_due = reloaded_ns > progress->began_ns || turn->now_ns - ended_ns >= catalog_round_interval_ns(&catalogs);
	if (is_under_way ? is_asked && !is_awaited : is_asked || progress->began_ns == 0 || (is_calm && is_due))
	{
		catalog_round_begin(&catalogs, is_asked || catalogs.found.count + former_round.count > 0, turn->now_ns);
		is_awaited = is_asked;
	}
	if (progress->is_complete)
		return TURN_IDLE_MS;

	catalog_round_advance(&catalogs, turn->now_ns);
	if (progress->is_complete)
	{
		ended_ns = turn->now_ns;
		if (progress->missed_count == 0 || catalogs.found.count > former_round.count)
			former_round = catalogs.found;
	}
	return progress->is_complete ? TURN_URGENT_MS : progress->lacks_slot && !is_awaited ? TURN_IDLE_MS : TURN_WATCH_MS;
}

/* ----------
 * The result
 * ----------
 */

/* What a round finds counts at once.  That something is no longer lacking is known only at its end. */
static void
summarize_catalogs(FitList *summary)
{
	FitList    *recent = palloc0(sizeof(FitList));

	fit_list_summarize(summary, &former_round);
	fit_list_summarize(recent, &catalogs.found);
	for (int i = 0; i < recent->count; i++)
	{
		int			known = 0;

		while (known < summary->count && summary->items[known].code != recent->items[i].code)
			known++;
		if (known == summary->count)
			summary->items[summary->count++] = recent->items[i];
	}
}

static void
log_change(const FitList *summary)
{
	static RaftMisfit logged = RAFT_MISFIT_NONE;
	Findings	findings = {0};

	if (fit_list_misfit(summary) == logged)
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

/* A worker that was restarted leaves the result of the former one until it has its own. */
static void
publish(void)
{
	FitState   *fit = &shared_state->fit;
	FitList    *summary = palloc0(sizeof(FitList));
	bool		has_result;

	is_assessed |= (catalogs.progress.is_complete || catalogs.progress.lacks_slot) && files_found_ns != 0;
	summarize_catalogs(summary);
	fit_list_summarize(summary, &files_found);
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

/* That nothing is lacking is told only once it is known.  This worker alone writes the summary. */
static void
tell_misfit(void)
{
	RaftMisfit	misfit = raft_misfit_sum(fit_list_misfit(&shared_state->fit.summary), compare_misfit());

	if (is_assessed || misfit > RAFT_MISFIT_NONE)
		peer_status_set_misfit(&shared_state->failover.status_table, guc_node_id, misfit);
}

/* What has cured the primary, such as REINDEX, may have cured its standbys.  Until they know, they are not ready. */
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
	bool		was_busy = files_job.is_running || !catalogs.progress.is_complete;
	long		wait_ms;
	long		catalogs_ms;

	if (has_leader_recovered() || reload_time != PgReloadTime)
		reloaded_ns = turn->now_ns - 1;
	reload_time = PgReloadTime;

	/* A request that is later than the start of this turn has set the latch. */
	shared_state_lock_shared();
	if (shared_state->fit.asked_ns < turn->now_ns)
		asked_ns = shared_state->fit.asked_ns;
	shared_state_unlock();

	wait_ms = watch_files(turn->now_ns);
	catalogs_ms = watch_catalogs(turn);
	if (was_busy || !catalogs.progress.is_complete)
		publish();
	tell_misfit();
	return Min(wait_ms, catalogs_ms);
}

void
assessment_describe(Findings *findings)
{
	const FitList *shared = &shared_state->fit.summary;
	FitList    *summary = palloc(sizeof(FitList));

	shared_state_lock_shared();
	summary->count = shared->count;
	memcpy(summary->items, shared->items, shared->count * sizeof(FitItem));
	shared_state_unlock();
	fit_list_report_own(summary, findings, guc_node_id);
	pfree(summary);
}
